"""Scripted runs. A seed holds for one binary only, so each bug that a search finds is kept here as a script."""
import itertools
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from rig.scenarios import plan
from rig.lab import Unavailable
from rig.scenarios.mishaps import MISHAPS
from rig.simulation import faults
from rig.simulation.lab import impaired_routes, simulated
from rig.simulation.overlap import Injector
from rig.simulation.shape import Shape
from rig.simulation.world import Route
from rig.stage import Stage
from rig.workloads.api import User

Script = Callable[[Stage], None]


@dataclass(frozen=True)
class Scenario:
    shape: Shape | None  # None: the seed draws one
    steps: tuple[str, ...]
    summary: str
    flags: tuple[str, ...] = ()  # for all nodes


DEFAULT_ELECTIONS = Shape(workers=2, partitions=8, election_timeout_ms=200)

# The drill's faults and scenarios run unchanged, except those that need the binary of another release.
SCENARIOS = {name: Scenario(Shape(), (name,), step.__doc__ or "")
             for name, step in (plan.FAULTS | MISHAPS).items() if name != "upgrade"}
SCENARIOS |= {name: Scenario(DEFAULT_ELECTIONS if drill.steps[0] in plan.IMPAIRMENTS else Shape(drill.nodes),
                             drill.steps, drill.summary)
              for name, drill in plan.SCENARIOS.items() if "upgrade" not in drill.steps}
SCENARIOS["single-faults"] = Scenario(None, ("single-faults",), "the second half of a random run, without the first")
SCRIPTS: dict[str, Script] = {}


def scenario(shape: Shape | None, flags: tuple[str, ...] = ()) -> Callable[[Script], Script]:
    def register(script: Script) -> Script:
        name = script.__name__.replace("_", "-")
        SCRIPTS[name] = script
        SCENARIOS[name] = Scenario(shape, (name,), script.__doc__ or "", flags)
        return script
    return register


@scenario(Shape(partitions=1, election_timeout_ms=3000))
def transfer_under_load(stage: Stage) -> None:
    """a leader with entries in flight stops gracefully; no request elsewhere waits for an election"""
    lab = stage.lab
    for disk in (machine.disk for machine in simulated(lab.members)):
        disk.change(sync_extra_s=0.03)  # so that several entries are in flight at most times
    for _ in range(3):
        injector = Injector(stage)
        leader = lab.wait("partition 1 has a leader", lambda: next((m for m in lab.members if 1 in m.leads()), None))
        with stage.traffic.sprint(), injector.inject(faults.stop, leader):
            time.sleep(2.5)
        slowest = max(sample.latency for sample in injector.samples_at_healthy_nodes())
        if slowest > 1.5:
            raise Unavailable(f"the leadership transfer stalled: a request took {slowest:.1f} s")
        lab.wait_healthy()


@scenario(Shape())
def join_during_sign_outs(stage: Stage) -> None:
    """a node joins while the system partition always has uncommitted entries"""
    lab, api, done = stage.lab, stage.traffic.api, threading.Event()

    def sign_in_and_out(name: str) -> None:
        while not done.wait(stage.chance.uniform(0, 0.1)):
            stage.count("sign-outs", api.attempt(User(name), "POST", "/auth/logout").ok)

    stage.traffic.pause()
    names = [api.sign_up(stage.traffic.context.unique()).name for _ in range(40)]
    slow_network = impaired_routes(itertools.product(lab.members, lab.members), Route(delay_s=0.05))
    with slow_network, ThreadPoolExecutor(len(names)) as pool:
        loops = pool.map(sign_in_and_out, names)
        try:
            time.sleep(1)
            lab.members.append(lab.new_machine())
            lab.launch(lab.members[-1])
            lab.wait("the new node is ready", lab.members[-1].is_ready, timeout=10)
        finally:
            done.set()
        list(loops)
