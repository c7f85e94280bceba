"""The table of belfry's speed relative to the baselines, with a floor and a goal for each ratio."""
from collections.abc import Callable
from typing import NamedTuple

Median = Callable[[str, str], float | None]  # of a figure and a kind of server, over the rounds


class Ratio(NamedTuple):
    title: str
    figure: str
    baselines: tuple[str, ...]  # belfry's figure is divided by the highest of theirs; none: it is a ratio already
    floor: float
    goal: float  # below the floor: less is better

    def value(self, median: Median) -> float | None:
        own = median(self.figure, "belfry")
        others = [median(self.figure, kind) or 0 for kind in self.baselines]
        return own / max(others, default=1) if own and all(others) else None

    def reaches(self, value: float, target: float) -> bool:
        return value >= target if self.goal > self.floor else value <= target


RATIOS = [
    Ratio("publish by 100 / RabbitMQ", "publish by 100, a second", ("rabbitmq",), 7, 10),
    Ratio("publish by 1 / RabbitMQ", "publish by 1, a second", ("rabbitmq",), 3.5, 5),
    Ratio("receive by 100 / RabbitMQ", "receive by 100, a second", ("rabbitmq",), 3, 5),
    Ratio("publish 4 KiB / the faster of RabbitMQ and NATS", "publish 4 KiB, a second", ("rabbitmq", "nats"), 1.1, 2),
    Ratio("publish 64 KiB / the faster of the two", "publish 64 KiB, a second", ("rabbitmq", "nats"), 1, 1.5),
    Ratio("durable write / etcd", "write, a second", ("etcd",), 3.3, 5),
    Ratio("GET per CPU-second / nginx", "GET, a CPU-second", ("nginx",), 0.75, 1),
    Ratio("p99 of hot GETs beside cold reads / alone", "hot GET p99 beside cold reads / alone", (), 3, 1.3),
]


def ratio_row(ratio: Ratio, median: Median) -> tuple[str, ...]:
    value = ratio.value(median)
    targets = "%g" % ratio.floor, "%g" % ratio.goal
    if value is None:
        return ratio.title, "not measured", *targets, ""
    reached = [name for name, target in (("floor", ratio.floor), ("goal", ratio.goal)) if ratio.reaches(value, target)]
    return ratio.title, "%.2f" % value, *targets, reached[-1] if reached else "neither"


def ratio_rows(median: Median) -> list[tuple[str, ...]]:
    return [("ratio of medians", "measured", "floor", "goal", "reached"), *(ratio_row(r, median) for r in RATIOS)]
