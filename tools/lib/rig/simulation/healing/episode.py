"""What has been done to the cluster since it was last healthy. The events write it, and the oracle reads it."""
import contextlib
from collections.abc import Iterator, Sequence
from typing import Any

from rig import layout
from rig.machine import Machine
from rig.simulation.lab import SimulatedMachine, simulated
from rig.simulation.overlap import Injector
from rig.stage import Stage

PROCESS = frozenset({"process"})
DAMAGED_MAX = 2

Procedure = Iterator[None]  # of the operator; it yields when it can only go on after the repairs


def view(machine: Machine) -> dict[str, Any]:
    """What `belfry nodes` shows there, or nothing."""
    _, page = layout.request(machine, "GET")
    return page if page.get("nodes") else {}


def node_id(machine: Machine) -> str | None:
    with contextlib.suppress(FileNotFoundError, StopIteration):
        return machine.identity()
    return None


class Episode(Injector):
    def __init__(self, stage: Stage) -> None:
        super().__init__(stage)
        self.chance, self.first_members = stage.chance, list(stage.lab.members)
        self.damaged: list[Machine] = []  # also those that may have recovered by now
        self.corrupted: list[Machine] = []
        self.dead: list[Machine] = []  # these three stay so until the repairs
        self.failing: list[Machine] = []
        self.slow: list[Machine] = []
        self.lasting = contextlib.ExitStack()
        self.postponed: list[Procedure] = []
        self.unconfirmed: list[Machine] = []  # their removal has had no definite response yet
        self.has_new_membership = False
        self.is_rotating = False

    def report(self, figure: str, text: str) -> None:
        self.stage.count(figure)
        self.log(text)

    def impaired(self) -> list[Machine]:
        return self.dead + self.failing + self.slow

    def sound(self) -> list[SimulatedMachine]:
        """The members that are to stay, and that have no lasting fault."""
        others = self.impaired() + self.leaving + self.unconfirmed
        return simulated(member for member in self.lab.members if member not in others)

    def choose_victims(self) -> list[SimulatedMachine]:
        """Returns up to two nodes without which every partition keeps a majority, and counts them as damaged."""
        groups = [group for member in self.lab.running() for group in view(member).get("partitions", [])
                  if group.get("voters")]
        candidates = [member for member in self.sound() if member in self.available(PROCESS | {"disk"})]
        victims: list[SimulatedMachine] = []
        for candidate in self.chance.sample(candidates, min(len(candidates), self.chance.choice((1, 2, 2)))):
            if groups and self._can_lose(candidate, groups):
                victims.append(candidate)
                self.damaged.append(candidate)
        return victims

    def _can_lose(self, candidate: Machine, groups: Sequence[dict[str, Any]]) -> bool:
        """Errs on the safe side: any learner may be promoted, and a new membership may lead to three voters."""
        lost = {candidate, *self.damaged}
        staying = [member for member in self.lab.members if member not in self.leaving + self.unconfirmed]
        if len(lost) > (1 if self.has_new_membership else DAMAGED_MAX) or len(staying) < 3:
            return False
        intact = {node_id(member) for member in staying if member not in lost}
        return all(2 * len({*group["voters"], *group.get("learners", [])} - intact) < len(group["voters"])
                   for group in groups)

    def carry_out(self, procedure: Procedure) -> None:
        with contextlib.suppress(StopIteration):
            next(procedure)
            self.postponed.append(procedure)
