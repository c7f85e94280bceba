"""One run of either search."""
import random
import re
from collections.abc import Iterator

from explorer import dependencies, facades, oracles
from explorer.atomicity import interrupts, races
from explorer.atomicity.lab import GatedLab
from explorer.atomicity.scene import RESETS
from explorer.atomicity.trials import Trials
from explorer.job import Job, Outcome
from explorer.monitor import Monitor
from explorer.operations import NATIVE, Operation, from_openapi
from explorer.session import Session

# What belongs to the whole cluster has no twin, unless a scene can reset it.
CLUSTER_WIDE = re.compile(r"/v1/cluster/[^{]*$|" + dependencies.EXCLUDED.pattern)


class _UndeclaredCompletion(oracles.Oracle):
    name = "internal error"

    def on_log(self, log: str, exit_status: int | None) -> Iterator[str]:
        yield from re.findall(r'"msg":"internal error in a procedure",?(.*)}', log)


class SearchMonitor(Monitor):
    """Nearly all requests are the same few reads, whose schemas the default search checks."""
    oracle_types = [oracle for oracle in [*oracles.ORACLES, _UndeclaredCompletion]
                    if oracle is not oracles.ResponseSchema]


def choose_writes(job: Job, operations: list[Operation]) -> tuple[list[Operation], list[Operation]]:
    """All that a scene can have, and those of them that the job names."""
    writes = [operation for operation in operations
              if (operation.path in RESETS or not CLUSTER_WIDE.search(operation.name))
              and (operation.method != "GET" or operation.api != NATIVE)]  # a facade's GET may write
    chosen = [operation for operation in writes if re.search(job.only or "", operation.name)]
    if not chosen:
        raise ValueError(f"--only {job.only} matches no operation that writes")
    return writes, chosen


def run(job: Job, outcome: Outcome) -> None:
    lab, rng = GatedLab(job), random.Random(job.seed)
    lab.start()
    lab.wait_sharded()
    gateway = lab.add_gateway() if job.search == "races" else None
    lab.settle()
    operations = from_openapi(lab.document) + [other for other in facades.OPERATIONS if other.api in lab.ports]
    writes, chosen = choose_writes(job, operations)
    monitor = SearchMonitor(job, lab, lab.document, outcome)
    trials = Trials(Session(monitor, operations, rng), lab, rng)
    if gateway:
        races.run(trials, chosen, gateway)
    else:
        interrupts.run(trials, chosen, writes)
    lab.recover()
    if job.nodes < 6:
        monitor.audit_rows()
    monitor.stop_and_verify(compares=False)
