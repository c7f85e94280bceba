"""The CPU time of checkpoints during 10 s with one write each, on a node whose state file is a sparse 100 GiB."""
import os
import time
from pathlib import Path

from core import GIB, Failed, loads
from core.belfry import CHECKPOINT_S, Belfry
from core.servers import cpu_seconds
from core.trial import Figures, Row, Trial

STATE_GIB, WRITES = 100, 10
THREAD = "durable"


def usage(cluster: Belfry) -> tuple[float, float, float, float]:
    """Returns the time, the CPU seconds of the checkpoints' thread and of the node, and the checkpoints so far."""
    (pid,) = cluster.main_pids()
    threads = [task for task in Path(f"/proc/{pid}/task").iterdir() if (task / "comm").read_text().strip() == THREAD]
    if not threads:
        raise Failed(f"the node has no thread named {THREAD}")
    return (time.monotonic(), sum(int((task / "schedstat").read_text().split()[0]) for task in threads) / 1e9,
            cpu_seconds(pid), cluster.nodes[0].metric("belfry_checkpoints_total"))


def checkpoint(trial: Trial) -> Figures:
    with trial.started(trial.belfry(1)) as cluster:
        writes = cluster.writes()
        cluster.nodes[0].stop()
        os.truncate(cluster.state_file(), STATE_GIB * GIB)
        cluster.cluster.start()
        time.sleep(CHECKPOINT_S)  # the start's own checkpoints do not count
        before = usage(cluster)
        loads.paced(cluster.ports, writes, 1, WRITES, connections=1)
        time.sleep(1)
        seconds, thread, node, checkpoints = (now - then for now, then in zip(usage(cluster), before))
        if checkpoints == 0 or cluster.state_file().stat().st_size < STATE_GIB * GIB:
            raise Failed("no checkpoint of the large file was taken")
    yield f"checkpoints of a sparse {STATE_GIB} GiB state, % of a core", 100 * thread / seconds
    yield "the whole node meanwhile, % of a core", 100 * node / seconds


ROWS = [Row("checkpoint", checkpoint, rounds=1, seconds=0)]
