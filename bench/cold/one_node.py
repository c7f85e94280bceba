"""The rows with one server: starts, scans and writes."""
import contextlib
import time
from collections.abc import Iterator

from cold import disk, seed
from cold.belfry import ColdBelfry
from cold.hot_user import HotUser
from cold.postgresql import ColdPostgresql
from cold.systems import CONSUMERS, ColdSystem
from core.requests import Request, send_to
from core.trial import Figures, Trial

PAGE = 4096
DRAINED_MAX = 100_000
BACKGROUND_S = 3  # for the checks that follow a start


@contextlib.contextmanager
def opened(trial: Trial, *flags: str) -> Iterator[ColdSystem]:
    with contextlib.ExitStack() as stack:
        yield ColdPostgresql(trial, stack) if trial.system.peer else ColdBelfry(trial, stack, flags=flags)


def times(work: str, reads: disk.Reads, size: float) -> Figures:
    yield f"{work}: time, s", reads.seconds
    yield f"{work}: time for each GB, s", reads.seconds / size * 1e9
    yield f"{work}: disk reads", reads.count
    yield f"{work}: reads in flight (read time over elapsed)", reads.in_flight


def restart(trial: Trial, work: str, checks_first: bool) -> Figures:
    with opened(trial) as system:
        system.stop()
        if isinstance(system, ColdBelfry):
            if checks_first:
                system.belfry.state_file().with_name("verified").unlink(missing_ok=True)
            system.disks[0].watch(system.belfry.state_file())
        system.make_cold()
        size = system.state_bytes()
        with system.memory_sampled() as memory, system.disks[0].metered() as reads:
            system.start()
    yield from times(work, reads, size)
    yield f"{work}: reads for 15 pages", 15 * reads.count / (size / PAGE)
    yield f"{work}: read with the log, MB", reads.size / 1e6
    if isinstance(system, ColdBelfry):
        yield f"{work}: share of the state file read", reads.watched_size / size
    yield f"{work}: time over the state's at the disk's rate", reads.seconds / (size / disk.BYTES_PER_SECOND)
    yield f"{work}: heap, MiB", max(memory)


def start(trial: Trial) -> Figures:
    return restart(trial, "start with the full check", checks_first=True)


def graceful_start(trial: Trial) -> Figures:
    return restart(trial, "start after a graceful stop", checks_first=False)


def drain(trial: Trial) -> Figures:
    with opened(trial) as system:
        batches = min(system.size.jobs_per_topic, DRAINED_MAX) // (CONSUMERS * seed.BATCH)
        system.make_cold()
        hot = HotUser(system.connect_hot_user)
        with hot.sending(), system.disks[0].metered() as reads:
            system.drain(batches)
    yield "drain a backlog: jobs/s", batches * CONSUMERS * seed.BATCH / reads.seconds
    yield "drain a backlog: disk reads", reads.count
    yield from hot.figures("drain a backlog")


def delete(trial: Trial) -> Figures:
    with opened(trial) as system:
        system.make_cold()
        hot = HotUser(system.connect_hot_user)
        with hot.sending(), system.disks[0].metered() as reads:
            system.delete_topic()
    yield from times("delete a topic", reads, system.size.jobs_per_topic * seed.JOB_BYTES)
    yield from hot.figures("delete a topic")


def backup(trial: Trial) -> Figures:
    with opened(trial) as system:
        system.make_cold()
        size = system.state_bytes()
        with system.memory_sampled() as memory, system.disks[0].metered() as reads:
            system.back_up()
    yield "backup of an idle node: MB/s", size / 1e6 / reads.seconds
    yield from times("backup of an idle node", reads, size)
    yield "backup of an idle node: heap, MiB", max(memory)


def busy_backup(trial: Trial) -> Figures:
    with opened(trial) as system:
        system.make_cold()
        size, hot = system.state_bytes(), HotUser(system.connect_hot_user)
        with hot.sending(), system.disks[0].metered() as reads:
            system.back_up()
    yield from times("backup beside requests", reads, size)
    yield from hot.figures("backup beside requests")


def writes(trial: Trial) -> Figures:
    """Minutes of them, so that flushes and checkpoints are part of it. A burst only loads the indexes once."""
    with opened(trial) as system:
        write = system.prepare_writes()
        system.make_cold()
        size, hot = system.state_bytes(), HotUser(system.connect_hot_user)
        with hot.sending(), system.disks[0].metered() as reads:
            count = write(trial.seconds)
        growth = system.state_bytes() - size
    yield "cold writes/s", count / trial.seconds
    yield "cold writes: disk reads for each", reads.count / count
    yield "cold writes: growth of the file, MB", growth / 1e6
    yield "cold writes: growth of the state for each, bytes", growth / count
    yield "cold writes: reads in flight (read time over elapsed)", reads.in_flight
    yield from hot.figures("cold writes")


def point_reads(trial: Trial) -> Figures:
    with contextlib.ExitStack() as stack:
        system = ColdBelfry(trial, stack)
        port, sample = system.nodes[0].port, seed.sample(system.size)
        gets = [Request("GET", "/v1/reminders/" + reminder, token)
                for (_, reminder), token in zip(sample, seed.tokens([port], [name for name, _ in sample]))]
        system.stop()  # ends the sign-ins' work
        system.start()
        system.make_cold()
        system.wait("the node guards its reads", lambda: system.nodes[0].metric("belfry_state_partly_on_disk"))
        time.sleep(BACKGROUND_S)
        with system.disks[0].metered() as reads:
            send_to([(port, get) for get in gets], 1)
    yield "cold GET: bytes read", reads.size / len(gets)
