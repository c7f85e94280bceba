"""What the rows need of a system: seeded servers, each with a memory limit and a slow disk of its own."""
import abc
import concurrent.futures
import contextlib
import subprocess
import threading
from collections.abc import Callable, Iterator, Sequence

from cold import disk, seed
from cold.hot_user import Connection
from core import Failed
from core.servers import Servers
from core.trial import Trial

SMALL_MEMORY_MIB, FULL_MEMORY_MIB = 128, 320
CONSUMERS, WRITERS = 4, 64
POLL_S = 0.1


class ColdSystem(abc.ABC):
    """Its servers are ready once it is created, and end with `stack`. Their disks are fast until make_cold()."""

    def __init__(self, trial: Trial, stack: contextlib.ExitStack, servers: Servers, in_memory: bool = False) -> None:
        self.trial, self.servers, self.in_memory = trial, servers, in_memory
        self.size = seed.Size(trial.options.state_mb, trial.options.seeded_by)
        self.timeout_s = trial.options.give_up_s or max(120, self.size.mb)
        disks = stack.enter_context(contextlib.ExitStack())
        stack.callback(servers.close)
        self.disks = [disks.enter_context(disk.mounted(trial.options.binary, 8 + self.size.mb // 200))
                      for _ in range(servers.count)]
        self.memory_mib = trial.options.memory_mib or (SMALL_MEMORY_MIB if self.size.mb < 1000 else FULL_MEMORY_MIB)
        for limits in () if in_memory else servers.limits:
            limits.memory(self.memory_mib)

    def make_cold(self) -> None:
        for own, limits in zip(self.disks, self.servers.limits):
            if not self.in_memory:
                own.evict()
                limits.reclaim()
            own.set_slow(True)

    @contextlib.contextmanager
    def memory_sampled(self) -> Iterator[list[float]]:
        """The list gets the largest anonymous memory of a server and its commands, in MiB, ten times a second."""
        samples, ended = [0.0], threading.Event()

        def sample() -> None:
            while not ended.wait(POLL_S):
                samples.append(max(limits.anonymous_mib() for limits in self.servers.limits))
        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            sampler = thread.submit(sample)
            try:
                yield samples
            finally:
                ended.set()
            sampler.result()

    def run_limited(self, command: Sequence[str], i: int = 0) -> None:
        """Runs a command within a server's memory limit, and discards its output."""
        try:
            done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                                  text=True, timeout=self.timeout_s, preexec_fn=self.servers.limits[i].enter)
        except subprocess.TimeoutExpired as error:
            raise Failed(str(error)) from error
        if done.returncode != 0:
            raise Failed(f"{' '.join(command)} exited with {done.returncode}: {done.stderr}")

    @abc.abstractmethod
    def state_bytes(self) -> int:
        """Of the first server, without its log."""

    @abc.abstractmethod
    def stop(self) -> None:
        """Stops the first server gracefully."""

    @abc.abstractmethod
    def start(self) -> None:
        """Starts the first server, and waits until it is ready."""

    @abc.abstractmethod
    def connect_hot_user(self, number: int) -> Connection:
        """Opens one of the hot user's connections."""

    @abc.abstractmethod
    def drain(self, batches: int) -> None:
        """Each of CONSUMERS receives and acknowledges so many batches of the first topic."""

    @abc.abstractmethod
    def delete_topic(self) -> None:
        """Returns when the first topic's jobs are erased."""

    @abc.abstractmethod
    def back_up(self) -> None:
        """Makes a full backup, and discards it."""

    @abc.abstractmethod
    def prepare_writes(self) -> Callable[[int], int]:
        """Returns a function that creates dated reminders with a key, for random accounts and for so many seconds. It
        returns their number."""
