"""Start time and idle memory of one node with many reminders."""
import time

from core import loads
from core.belfry import CHECKPOINT_S
from core.flags import AddFlag, positive
from core.trial import Figures, Row, Trial


def add_flags(add: AddFlag) -> None:
    add("--reminders", type=positive, default=1_000_000, metavar="N", help="(%(default)s)")


def starts(trial: Trial) -> Figures:
    with trial.started(trial.belfry(1)) as node:
        stored = 0
        while stored < trial.options.reminders:
            stored += loads.wrk({node.ports[0]: node.writes()}, 1).succeeded
        node.cluster.stop(0)
        yield "start after a graceful stop, ms", 1000 * node.cluster.start()
        time.sleep(CHECKPOINT_S)
        yield "idle memory after a start, MiB", node.memory_mib()
        loads.wrk({node.ports[0]: node.writes()}, 1)
        node.kill(0)
        yield "start after kill -9, ms", 1000 * node.cluster.start()


ROWS = [Row("starts", starts, rounds=1, seconds=0)]
