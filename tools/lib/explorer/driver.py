"""One run, in the process that the simulation's launcher starts."""
import dataclasses
import json
import os
import random
import re
import socket
import sys
import time
import traceback
from collections.abc import Sequence
from pathlib import Path

from explorer import dependencies, facades, mocks, old_sessions, tactics
from explorer.atomicity import search
from explorer.comparison.monitor import ComparingMonitor
from explorer.comparison.pair import Pair
from explorer.freshness import search as freshness_search
from explorer.generator import Style
from explorer.job import Job, Outcome
from explorer.lab import Lab
from explorer.monitor import Monitor, RunEnded
from explorer.operations import Operation, from_openapi
from explorer.scale import cluster_sizes, strays
from explorer.scale import search as scale_search
from explorer.session import Session
from explorer.viewers import search as viewers_search
from rig.simulation import loopback, world
from rig.simulation.launcher import BINARY, VERDICT_FILE, Verdict

PHASE_REQUESTS = 500
VERIFY_PHASES = 6
QUIET_S = 15  # in which failing background work gets its warning
EXPIRY_S = 40 * 86400


def require_isolation() -> None:
    """The simulated network has no way out, except through the resolver of an outdated library."""
    try:
        socket.getaddrinfo("localhost", None)
    except socket.gaierror:
        return
    raise RuntimeError("the simulation resolves names: cmake --build build --target simulation_shim")


def _area(operation: Operation) -> str:
    return operation.api or operation.path.removeprefix("/v1").split("/")[1]


def run_phase(session: Session, operations: Sequence[Operation], reached: set[Operation], seed: str, end: int) -> None:
    """Concentrates on two areas of the API, in one style, until `end` requests are sent."""
    rng = random.Random(seed)
    areas = [_area(operation) for operation in rng.choices(operations, k=2)]
    weights = [(10 if _area(operation) in areas else 1) * rng.choice([0.2, 1, 3])
               * (1 if operation in reached else 0.1)
               * {"GET": 0.5, "DELETE": 0.4}.get(operation.method, 1) for operation in operations]
    session.style = Style.draw(random.Random(seed + " style"))
    while session.monitor.outcome.requests < end:
        session.rng.seed(rng.random())  # one changed response does not change all later choices
        tactic, = rng.choices(list(tactics.WEIGHTS), list(tactics.WEIGHTS.values()))
        tactic(session, rng.choices(operations, weights)[0])


def run_phases(job: Job, session: Session, operations: Sequence[Operation]) -> None:
    monitor, phase = session.monitor, 0
    can_audit = monitor.lab.lists_rows()
    reached = [operation for operation in operations
               if monitor.outcome.requests < job.requests and tactics.reach(session, operation)]
    session.style = Style()
    for operation in random.Random(job.seed).sample(reached, len(reached)):
        if monitor.outcome.requests < job.requests // 2:
            tactics.sweep(session, operation)
    while monitor.outcome.requests < job.requests:
        phase += 1
        if phase % VERIFY_PHASES == 0:
            if can_audit:
                monitor.audit_rows()
            monitor.stop_and_verify()
            monitor.start()
        end = min(job.requests, monitor.outcome.requests + PHASE_REQUESTS)
        run_phase(session, operations, set(reached), f"{job.seed} {phase}", end)
    time.sleep(QUIET_S)
    monitor.stop_and_verify()
    monitor.start()
    if can_audit:
        monitor.audit_rows()
        session.accounts.delete_half()
        monitor.audit_rows()
    monitor.lab.advance(EXPIRY_S)
    time.sleep(5)
    monitor.stop_and_verify()


def start_nodes(job: Job, outcome: Outcome, partitions: int) -> tuple[Monitor, Lab]:
    """Also returns the lab whose API is explored: in a comparison, the release's."""
    if job.against:
        pair = Pair(BINARY, job.against)
        pair.start()
        return ComparingMonitor(job, pair, outcome), pair.release
    lab = Lab(BINARY, job.nodes, partitions)
    lab.start()
    return Monitor(job, lab, lab.document, outcome), lab


def explore(job: Job, outcome: Outcome) -> None:
    rng = random.Random(job.seed)
    require_isolation()
    mocks.start()
    if job.search == "scale" and job.nodes > 1:
        cluster_sizes.run(job, outcome)
        return
    if job.partitions:
        strays.run(job, outcome)
        return
    if job.search:
        searches = {"scale": scale_search.run, "freshness": freshness_search.run, "old-sessions": old_sessions.run,
                    "viewers": viewers_search.run}
        searches.get(job.search, search.run)(job, outcome)
        return
    monitor, lab = start_nodes(job, outcome, partitions=rng.choice([1, 2, 4]))
    if not monitor.lab.checks_invariants:
        outcome.notes["invariants"] = "this binary cannot check its invariants"
    described = from_openapi(lab.document)
    undescribed = [operation for operation in facades.OPERATIONS if operation.api in lab.ports]
    only = re.compile(job.only or "")
    outcome.described = {operation.name: 0 for operation in described if only.search(operation.name)}
    outcome.undescribed = {operation.name: 0 for operation in undescribed if only.search(operation.name)}
    excluded = dependencies.EXCLUDED_FROM_COMPARISONS if job.against else dependencies.EXCLUDED
    allowed = [operation for operation in described + undescribed if not excluded.search(operation.name)]
    chosen = [operation for operation in allowed if only.search(operation.name)]
    if not chosen:
        raise ValueError(f"--only {job.only} matches no operation")
    run_phases(job, Session(monitor, allowed, rng), chosen)


def main() -> None:
    job, outcome = Job(**json.loads(sys.argv[1])), Outcome()
    loopback.begin(job.seed)
    try:
        explore(job, outcome)
    except RunEnded:
        pass
    except Exception as error:
        traceback.print_exc()
        outcome.findings[repr(error)] = f"the explorer has failed: {error!r} (seed {job.seed})"
    verdict = Verdict(world.digest(), next(iter(outcome.findings.values()), None), details=dataclasses.asdict(outcome))
    Path(VERDICT_FILE).write_text(json.dumps(dataclasses.asdict(verdict)))
    os._exit(0)  # the mocks' threads never end


if __name__ == "__main__":
    main()
