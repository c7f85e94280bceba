"""Queries, scans, writes and operators' procedures with a state that is larger than memory. Needs root.

In the row `cold`, one of three nodes has a state of four times its memory limit, on the machine's own disk. It gets
paced GETs of one reminder: first alone, then beside paced GETs of random reminders. It fails on an election, or if the
cold reads do not reach the disk.

In all other rows, each server has a memory limit and a disk of 1 ms, 3,000 IOPS and 125 MB/s. The first run of a size
writes its state into ~/.cache/belfry/cold, which takes some minutes."""
import multiprocessing
import os
import re
import time
from pathlib import Path

from cold import disk, one_node, procedures, seed, systems, timers
from core import MIB, Failed, loads
from core.belfry import Belfry
from core.flags import AddFlag, positive
from core.requests import Request, post, send
from core.servers import data_device
from core.trial import Figures, Row, Trial
from peers.postgresql import Postgresql

PROGRAMS = [disk.PROGRAM, timers.PROGRAM, "bench_store_load"]
PAGE, STATE_PER_MEMORY = 4096, 4
CONTENT, PAGES_PER_REMINDER = "<random:7000>", 2
RATE, CONNECTIONS, WARM_UP_S, OVERLAP_S = 1000, 32, 2, 0.5


def add_flags(add: AddFlag) -> None:
    add("--limit-mib", type=positive, default=48, metavar="MIB", help="memory limit in the row `cold` (%(default)s)")
    add("--state-mb", type=positive, default=seed.SMALL_MB, metavar="MB",
        help=f"approximate size of the state in the other rows; the full size is {seed.FULL_MB} (%(default)s)")
    add("--seeded-by", default=seed.RELEASE, metavar="RELEASE",
        help="writes that state; no system of the run may be older (%(default)s)")
    add("--memory-mib", type=positive, metavar="MIB",
        help=f"of each server; default: {systems.SMALL_MEMORY_MIB}, or {systems.FULL_MEMORY_MIB} from 1,000 MB on")
    add("--give-up-s", type=positive, metavar="S", help="a procedure fails after this time; default: 1 s for each MB")


def fill(cluster: Belfry, size: int) -> list[Request]:
    """Returns a GET for each reminder."""
    writes = [post("/v1/reminders", token, {"title": "t", "content": CONTENT}).filled() for token in cluster.tokens()]
    writes *= size // (PAGES_PER_REMINDER * PAGE * len(writes))
    return [Request("GET", "/v1/reminders/" + reminder["id"], write.token)
            for reminder, write in zip(send(cluster.ports, writes), writes)]


def pages_read(cluster: Belfry) -> float:
    counts = Path(f"/proc/{cluster.main_pids()[0]}/io").read_text()
    return int(re.findall(r"^read_bytes: (\d+)", counts, re.M)[0]) / PAGE


def cold(trial: Trial) -> Figures:
    if not data_device().exists():
        raise Failed("TMPDIR must be on a disk")
    with trial.started(trial.belfry()) as cluster, multiprocessing.Pool(1) as pool:
        cluster.limits[0].memory(trial.options.limit_mib)  # from the next start on
        reads, hot = fill(cluster, STATE_PER_MEMORY * trial.options.limit_mib * MIB), cluster.reads()[:1]
        cluster.cluster.stop(0)
        cluster.evict_state()  # a cached page counts for the cgroup that read it first
        cluster.launch(0)
        cluster.settle()
        os.sync()
        ports = cluster.ports[:1]
        loads.paced(ports, hot * len(reads) + reads, RATE, WARM_UP_S, CONNECTIONS)
        terms, alone = cluster.terms(), loads.paced(ports, hot, RATE, trial.seconds, CONNECTIONS)
        before = pages_read(cluster)
        running = pool.apply_async(loads.paced, (ports, reads, RATE, trial.seconds + 2 * OVERLAP_S, CONNECTIONS))
        time.sleep(OVERLAP_S)
        beside, from_disk = loads.paced(ports, hot, RATE, trial.seconds, CONNECTIONS), running.get()
        if pages_read(cluster) - before < from_disk.succeeded:
            raise Failed("the cold GETs were mostly served from memory")
        if cluster.terms() != terms:
            raise Failed("there was an election during the cold reads")
    yield "hot GET alone: p99, ms", alone.p99_ms
    yield f"hot GET beside {RATE} cold reads/s: p99, ms", beside.p99_ms
    yield "hot GET p99 beside cold reads over alone", beside.p99_ms / alone.p99_ms
    yield "cold GET: p99, ms", from_disk.p99_ms


BESIDE_POSTGRESQL = [one_node.graceful_start, one_node.drain, one_node.delete, one_node.backup, one_node.busy_backup]
ALONE = [one_node.start, one_node.point_reads, procedures.replace, procedures.moves, procedures.repair,
         procedures.upgrade, procedures.compaction, procedures.restore, procedures.export, timers.firing,
         timers.expiry]
ROWS = [Row("cold", cold, rounds=3, seconds=3),
        *(Row("cold_" + row.__name__, row, [Postgresql], rounds=1, seconds=0) for row in BESIDE_POSTGRESQL),
        Row("cold_writes", one_node.writes, [Postgresql], rounds=1, seconds=180),
        *(Row("cold_" + row.__name__, row, rounds=1, seconds=0) for row in ALONE)]
