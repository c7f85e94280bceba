"""The cost of incremental backups: beside a full backup, with ten times the data, and for each write.

The data is queue messages, and a file of 1 MiB for each 2,000 of them. The change is 1 % of the smaller size.
"""
import contextlib
import os
import resource
import signal
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from core import loads
from core.belfry import CHECKPOINT_S, Belfry
from core.flags import AddFlag, positive
from core.servers import cpu_seconds
from core.trial import Figures, Row, Trial
from harness import wait
from harness.cli import operate, succeeds
from harness.client import ok

MIB = 1 << 20
MESSAGES_PER_MIB = 2000
INTERVAL_S = 5
NO_QUOTAS = ("--quotas", "off")


class Cost(NamedTuple):
    size: int
    cpu_s: float


def add_flags(add: AddFlag) -> None:
    add("--backup-messages", type=positive, default=200_000, metavar="N", help="of the smaller size (%(default)s)")
    add("--backup-write-rate", type=positive, default=2000, metavar="N", help="writes a second (%(default)s)")


@contextlib.contextmanager
def place(trial: Trial) -> Iterator[tuple[Path, list[str]]]:
    """Yields a backup directory with its key, and the flags that write increments there."""
    with tempfile.TemporaryDirectory() as folder:
        succeeds("secret", f"{folder}/key", binary=trial.options.binary)
        yield Path(folder), ["--backup-dir", folder, "--backup-key-file", f"{folder}/key",
                             "--backup-increment-s", str(INTERVAL_S)]


def increments(folder: Path) -> set[Path]:
    return set(folder.glob("increments/*.increment"))


def writers(servers: Belfry) -> Iterator[int]:
    for pid in servers.pids():
        with contextlib.suppress(OSError):  # it has just exited
            if "backup-increments" in Path(f"/proc/{pid}/cmdline").read_text():
                yield pid


def cpu_of(servers: Belfry) -> float:
    """Without the other child processes, whose exit would lower the sum."""
    return sum(map(cpu_seconds, [*servers.main_pids(), *writers(servers)]))


def store(servers: Belfry, queue: loads.Queue, messages: int) -> None:
    queue.load("publish", count=messages, batch=100, publishers=2, warm_up=0, seconds=600)
    for number, left in enumerate(range(messages * MIB // MESSAGES_PER_MIB, 0, -MIB)):
        user = servers.nodes[0].client(servers.tokens()[number % len(servers.tokens())])
        ok(user.post("/v1/files", os.urandom(min(left, MIB)), raw=True))


def full_backup(servers: Belfry, folder: Path) -> Cost:
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    operate(servers.nodes[0], "backup", folder / "full", "--key-file", folder / "key", timeout=600)
    cost = Cost((folder / "full").stat().st_size, sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before)
    (folder / "full").unlink()
    return cost


def costs(trial: Trial, messages: int, change: int) -> tuple[Cost, Cost]:
    """Of a full backup, and of an increment. The latter includes all CPU time of the node meanwhile."""
    with place(trial) as (folder, flags), trial.started(trial.belfry(1, *NO_QUOTAS)) as servers:
        queue = trial.queue(servers)
        store(servers, queue, messages)
        full = full_backup(servers, folder)
        servers.cluster.stop(0)
        servers.nodes[0].flags += flags
        servers.cluster.start()
        earlier = wait("the chain begins", lambda: increments(folder), 600)
        writer, = writers(servers)
        time.sleep(1)
        os.kill(writer, signal.SIGSTOP)  # so that one increment has the whole change
        store(servers, queue, change)
        time.sleep(max(CHECKPOINT_S, INTERVAL_S) + 1)
        before = cpu_of(servers)
        os.kill(writer, signal.SIGCONT)
        increment, = wait("the increment is written", lambda: increments(folder) - earlier)
        return full, Cost(increment.stat().st_size, cpu_of(servers) - before)


def increment_size(trial: Trial) -> Figures:
    messages = trial.options.backup_messages
    full, small = costs(trial, messages, messages // 100)
    _, large = costs(trial, 10 * messages, messages // 100)
    yield "full backup, MiB", full.size / MIB
    yield "full backup, CPU ms", 1000 * full.cpu_s
    yield "increment, % of a full backup's bytes", 100 * small.size / full.size
    yield "increment, % of a full backup's CPU", 100 * small.cpu_s / full.cpu_s
    yield "increment with ten times the data: growth of bytes", large.size / small.size
    yield "increment with ten times the data: growth of CPU", large.cpu_s / small.cpu_s


def cpu_per_write(trial: Trial, servers: Belfry) -> float:
    writes = servers.writes()
    before = cpu_of(servers)
    done = loads.paced(servers.ports, writes, trial.options.backup_write_rate, trial.seconds)
    return (cpu_of(servers) - before) / done.succeeded


def increment_load(trial: Trial) -> Figures:
    with trial.started(trial.belfry()) as servers:
        without = cpu_per_write(trial, servers)
    with place(trial) as (folder, flags), trial.started(trial.belfry(3, *flags)) as servers:
        wait("the chain begins", lambda: increments(folder), 60)
        yield "CPU per write, with increments every 5 s over without", cpu_per_write(trial, servers) / without


ROWS = [Row("increment_size", increment_size, rounds=1, seconds=0),
        Row("increment_load", increment_load, rounds=3, seconds=20)]
