"""One run: measures every operation beside a few strangers, and then beside ten times as many."""
import random
import re
import time

from explorer import facades
from explorer.atomicity.search import CLUSTER_WIDE, SearchMonitor
from explorer.job import Job, Outcome
from explorer.operations import Operation, from_openapi
from explorer.scale import costs
from explorer.scale.costs import Cost
from explorer.scale.lab import MeteredLab
from explorer.scale.trials import Trials
from explorer.session import Session

FEW, MANY = 11, 110
REPEATS = 4  # of an operation that seems to grow
COSTS_FILE = "costs.log"


def _measure_beside_many(trials: Trials, operation: Operation, few: dict[str, Cost], slack: Cost) -> dict[str, Cost]:
    many: dict[str, Cost] = {}
    for _ in range(1 + REPEATS):
        many |= {case: costs.lowest(cost, many.get(case, cost)) for case, cost in trials.measure(operation).items()}
        if all(case in many and not costs.undeclared(case, few[case], many[case], slack) for case in few):
            break
        time.sleep(random.uniform(0, 0.3))  # or periodic work could hit the same case each time
    return many


def _judge(case: str, few: Cost, many: Cost | None, slack: Cost, outcome: Outcome) -> None:
    if many is None:
        outcome.findings[case] = f"{case} fails beside {MANY} strangers, but not beside {FEW}"
        return
    with open(COSTS_FILE, "a") as log:
        print(case, costs.describe(few, few, many), sep="\t", file=log)
    if counters := costs.undeclared(case, few, many, slack):
        outcome.findings[case] = f"{case} grows with strangers: {costs.describe(counters, few, many)}"
    for counter in costs.grown(few, many, slack):
        if entry := costs.declaration_for(case, counter):
            outcome.notes.setdefault(entry.pattern, f"{case}: {costs.describe([counter], few, many)}: {entry.reason}")


def prepare(job: Job, lab: MeteredLab, outcome: Outcome) -> tuple[Trials, list[Operation]]:
    """Also returns the operations to measure."""
    operations = from_openapi(lab.document) + [other for other in facades.OPERATIONS if other.api in lab.ports]
    chosen = [operation for operation in operations if re.search(job.only or "", operation.name)
              and not operation.needs_admin and not CLUSTER_WIDE.search(operation.name)]
    if not chosen:
        raise ValueError(f"--only {job.only} matches no operation of users")
    session = Session(SearchMonitor(job, lab, lab.document, outcome), operations, random.Random(job.seed))
    return Trials(session, lab), chosen


def run(job: Job, outcome: Outcome) -> None:
    lab = MeteredLab(job)
    if not lab.counts_reads:
        outcome.notes["reads"] = "this binary cannot count its reads"
    trials, chosen = prepare(job, lab, outcome)
    trials.populate(FEW)
    baseline = {operation: trials.measure(operation) for operation in chosen}
    trials.populate(MANY)
    trials.deletes_scenes = False
    slack = costs.SLACK if lab.partitions == 1 else costs.SLACK_OF_PLACEMENT
    for operation, few in baseline.items():
        successes = outcome.undescribed if operation in facades.OPERATIONS else outcome.described
        many = _measure_beside_many(trials, operation, few, slack) if few else {}
        successes[operation.name] = len(few)
        for case in few:
            _judge(case, few[case], many.get(case), slack, outcome)
    trials.session.monitor.stop_and_verify(compares=False)
