"""A user who sends 20 reads and 20 writes a second, for rows that are in memory, while other work uses the disk."""
import concurrent.futures
import contextlib
import dataclasses
import http.client
import itertools
import multiprocessing
import multiprocessing.connection
import queue
import statistics
import time
from collections.abc import Callable, Iterator

from core import Failed, loads, progress
from core.trial import Figures

REQUESTS_PER_SECOND, CONNECTIONS, WARM_UP_S, ALONE_S = 40, 16, 1, 2
Connection = Callable[[bool], None]  # sends a write if the argument is true, or else a read; raises if that fails


@dataclasses.dataclass
class Sample:
    writes_ms: list[float] = dataclasses.field(default_factory=list)  # from when each was due
    failures: list[str] = dataclasses.field(default_factory=list)


def send_until_told(connect: Callable[[int], Connection], pipe: multiprocessing.connection.Connection) -> None:
    sample, idle = Sample(), queue.SimpleQueue[Connection]()
    for number in range(CONNECTIONS):
        idle.put(connect(number))

    def request(is_write: bool, due: float) -> None:
        connection = idle.get()
        try:
            connection(is_write)
        except (AssertionError, OSError, http.client.HTTPException) as error:
            sample.failures.append(repr(error))
        if is_write:
            sample.writes_ms.append(1000 * (time.monotonic() - due))
        idle.put(connection)
    pipe.send(None)
    threads = concurrent.futures.ThreadPoolExecutor(CONNECTIONS)
    for number, due in enumerate(itertools.count(time.monotonic(), 1 / REQUESTS_PER_SECOND)):
        time.sleep(max(0, due - time.monotonic()))
        threads.submit(request, number % 2 == 0, due)
        if pipe.poll():
            break
    threads.shutdown()
    pipe.send(sample)


class HotUser:
    """Measures its latency alone when it is created."""

    def __init__(self, connect: Callable[[int], Connection]) -> None:
        self.connect, self.sample = connect, Sample()
        for seconds in WARM_UP_S, ALONE_S:
            with self.sending():
                time.sleep(seconds)
        if self.sample.failures:
            raise Failed("a hot request failed on an idle system: " + self.sample.failures[0])
        self.alone_ms = statistics.median(self.sample.writes_ms)

    @contextlib.contextmanager
    def sending(self) -> Iterator[None]:
        """Runs in a process of its own, so that the block's Python code does not delay it."""
        ours, theirs = multiprocessing.Pipe()
        process = multiprocessing.get_context("fork").Process(target=send_until_told, args=(self.connect, theirs))
        process.start()
        theirs.close()
        try:
            ours.recv()
            yield
            ours.send(None)
            self.sample = ours.recv()
        finally:
            process.kill()
            process.join()

    def figures(self, work: str) -> Figures:
        """Of the last block."""
        median = statistics.median(self.sample.writes_ms)
        for failure in self.sample.failures[:3]:
            progress("  a hot request failed: " + failure)
        yield f"{work}: hot write p50, ms", median
        yield f"{work}: hot write p99, ms", loads.percentile(self.sample.writes_ms, 0.99)
        yield f"{work}: hot write p50 over alone", median / self.alone_ms
        yield f"{work}: failed requests", len(self.sample.failures)
