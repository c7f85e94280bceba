"""The raw figures of all rounds, by row, in a JSON file that later runs extend."""
import dataclasses
import json
import statistics
from pathlib import Path

from core import Failed

BELFRY, BASELINE = "belfry", "baseline"  # the binary under test, and that of --against


def short(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def two_digits(value: float) -> str:
    return short(float(f"{value:.2g}"))


@dataclasses.dataclass
class Measured:
    """One row. Dictionaries of systems are by name."""
    workload: str
    setting: str  # the day, the machine, and flags that change the figures
    versions: dict[str, str] = dataclasses.field(default_factory=dict)
    seconds: dict[str, int] = dataclasses.field(default_factory=dict)  # of a round; 0 if it is not timed
    figures: dict[str, dict[str, list[float]]] = dataclasses.field(default_factory=dict)
    failures: list[str] = dataclasses.field(default_factory=list)
    shortfalls: list[str] = dataclasses.field(default_factory=list)
    setups: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    command: str = ""
    plot: str = ""
    workload_rows: list[str] = dataclasses.field(default_factory=list)  # all that the command measures
    # For a figure that is one statistic of all rounds' samples: that statistic of each round.
    slices: dict[str, dict[str, list[float]]] = dataclasses.field(default_factory=dict)
    steal_percent: float = 0  # of the cores' time, which the host of a virtual machine gave to others

    @property
    def conditions(self) -> str:
        """The setting without the day."""
        return self.setting.partition(", ")[2]

    def median(self, figure: str, system: str) -> float | None:
        values = self.figures.get(figure, {}).get(system)
        return statistics.median(values) if values else None

    def spread(self, figure: str, system: str) -> list[float]:
        """The figure of each round."""
        return self.slices.get(figure, self.figures.get(figure, {})).get(system, [])

    def ratios(self, figure: str, system: str) -> list[float]:
        """belfry's figure over that system's, for each pair of rounds. Empty unless every round has its partner."""
        own, other = (self.figures.get(figure, {}).get(name, []) for name in (BELFRY, system))
        return [a / b for a, b in zip(own, other)] if len(own) == len(other) and all(other) else []

    def rounds(self, system: str) -> int:
        """Those that gave figures."""
        return max((len(systems.get(system, [])) for systems in self.figures.values()), default=0)


def load(path: Path) -> dict[str, Measured]:
    if not path.exists():
        return {}
    try:
        return {name: Measured(**row) for name, row in json.loads(path.read_text()).items()}
    except (ValueError, TypeError, AttributeError) as error:
        raise Failed(f"{path} has no results of bench/run ({error}): delete it, or use another --results") from error


def save(path: Path, rows: dict[str, Measured]) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    new = path.with_name(path.name + ".new")
    new.write_text(json.dumps({name: dataclasses.asdict(row) for name, row in rows.items()}, indent=1) + "\n")
    new.replace(path)
