"""What a fault acts on, and how it reports."""
import random
from collections import Counter
from dataclasses import dataclass, field

from rig.lab import Lab
from rig.traffic import Finding, Traffic


@dataclass
class Stage:
    lab: Lab
    traffic: Traffic
    chance: random.Random
    new_binary: str  # what an upgrade installs
    actions: list[str] = field(default_factory=list)
    findings: list[Finding] = field(default_factory=list)
    figures: Counter[str] = field(default_factory=Counter)
    measured: dict[str, float] = field(default_factory=dict)
    restored: tuple[float, float] | None = None  # when the backup was taken that the cluster now runs on
    has_ended: bool = False  # the last step has stopped the cluster for good

    def did(self, action: str, **measured: float) -> None:
        self.actions.append(action)
        self.measured.update(measured)

    def count(self, what: str, number: int = 1) -> None:
        self.figures[what] += number

    def verify_now(self, restored: tuple[float, float] | None = None) -> None:
        """Checks all data in the midst of a fault."""
        self.traffic.pause()
        self.findings += self.traffic.verify(restored)
        self.traffic.resume()
