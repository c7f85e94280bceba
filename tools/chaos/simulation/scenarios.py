"""Scripted runs. A seed holds for one binary only, so each bug that a search finds is kept here as a script."""
import time
from collections.abc import Callable
from dataclasses import dataclass

from chaos import plan
from chaos.lab import Unavailable
from chaos.simulation import faults
from chaos.simulation.lab import simulated
from chaos.simulation.overlap import Injector
from chaos.simulation.shape import Shape
from chaos.stage import Stage

Script = Callable[[Stage], None]


@dataclass(frozen=True)
class Scenario:
    shape: Shape
    steps: tuple[str, ...]
    summary: str


# The drill's faults and scenarios run unchanged, except those that need the binary of another release.
SCENARIOS = {name: Scenario(Shape(), (name,), step.__doc__ or "")
             for name, step in plan.FAULTS.items() if name != "upgrade"}
SCENARIOS |= {name: Scenario(Shape(drill.nodes), drill.steps, drill.summary)
              for name, drill in plan.SCENARIOS.items() if "upgrade" not in drill.steps}
SCRIPTS: dict[str, Script] = {}


def scenario(shape: Shape) -> Callable[[Script], Script]:
    def register(script: Script) -> Script:
        name = script.__name__.replace("_", "-")
        SCRIPTS[name] = script
        SCENARIOS[name] = Scenario(shape, (name,), script.__doc__ or "")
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
