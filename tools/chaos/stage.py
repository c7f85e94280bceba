"""What a fault acts on, and how it reports."""
import random
from dataclasses import dataclass, field

from chaos.lab import Lab
from chaos.traffic import Finding, Traffic


@dataclass
class Stage:
    lab: Lab
    traffic: Traffic
    chance: random.Random
    new_binary: str  # what an upgrade installs
    actions: list[str] = field(default_factory=list)
    findings: list[Finding] = field(default_factory=list)
    restored: tuple[float, float] | None = None  # when the backup was taken that the cluster now runs on

    def did(self, action: str) -> None:
        self.actions.append(action)
