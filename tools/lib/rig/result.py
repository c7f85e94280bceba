"""The outcome of one run. Times are seconds since its start."""
import math
from collections import Counter
from dataclasses import dataclass, field

CATEGORIES = ("lost", "duplicated", "stale", "inconsistent", "unavailable")


@dataclass(frozen=True)
class Problem:
    category: str
    kind: str
    detail: str


@dataclass
class Step:
    """A fault, and the check of all data after it."""
    fault: str
    began: float
    recovered: float = 0
    checked: float = 0
    actions: list[str] = field(default_factory=list)
    problems: list[Problem] = field(default_factory=list)
    measured: dict[str, float] = field(default_factory=dict)  # the figures that the actions name, for bench/run drills


@dataclass(frozen=True)
class Second:
    """The requests of one second. The latencies are those of the successful ones."""
    succeeded: int
    failed: int
    p50_ms: float | None
    p99_ms: float | None


@dataclass
class Result:
    seed: int
    nodes: int
    version: str
    steps: list[Step] = field(default_factory=list)
    seconds: list[Second] = field(default_factory=list)
    figures: dict[str, int] = field(default_factory=dict)  # what the faults have counted
    acknowledged: dict[str, int] = field(default_factory=dict)
    p50_ms: float | None = None
    p99_ms: float | None = None

    def counts(self) -> dict[str, int]:
        found = Counter(problem.category for step in self.steps for problem in step.problems)
        return {category: found[category] for category in CATEGORIES}

    def passed(self) -> bool:
        return not any(self.counts().values())


def percentile(values: list[float], share: float) -> float:
    return sorted(values)[math.ceil(share * len(values)) - 1]


def percentile_ms(latencies: list[float], share: float) -> float | None:
    return round(1000 * percentile(latencies, share), 1) if latencies else None
