"""Draws a graph of topics, and flows through it. It sends no requests, so tests of the official workers use it too.

A job's body is its whole plan: {"name": …, "steps": [children of the first fork, …]}. After its last fork it succeeds.
"""
import itertools
import random
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

Json = dict[str, Any]
DEPTH_MAX = 4
LIMITS = ("tenant_max_backlog", "max_messages")
LIMIT_COUNTS = (0, 1, 1, 1, 2)  # of a topic


@dataclass
class Station:
    """A topic with its group and its worker."""
    name: str
    slots: int
    settings: Json = field(default_factory=dict)


@dataclass
class Graph:
    stations: list[Station]
    flows: list[Json]  # each like a child of a fork: topic, tenant and body

    def steps(self) -> Iterator[tuple[str, int]]:
        """Each job's name, with each number that its `step` takes."""
        jobs = list(self.flows)
        while jobs:
            body = jobs.pop()["body"]
            jobs += itertools.chain.from_iterable(body["steps"])
            yield from ((body["name"], step) for step in range(len(body["steps"]) + 1))


def footprint(job: Json) -> Counter[str]:
    """The most unfinished jobs that a flow has in each topic, in whichever order they run."""
    most = Counter[str]()
    for children in job["body"]["steps"]:
        most |= sum(map(footprint, children), Counter[str]())
    return most + Counter([job["topic"]])


def _draw_job(chance: random.Random, topics: list[str], tenants: list[str], name: str, place: Json, depth: int) -> Json:
    """The children of a fork have one tenant: among several, those of a full one would be undeliverable."""
    steps = []
    for step in range(chance.choice((1, 1, 2) if depth == 1 else (0, 1)) if depth < DEPTH_MAX else 0):
        tenant = chance.choice(tenants) if chance.random() < 0.1 else place["tenant"]
        steps.append([_draw_job(chance, topics, tenants, f"{name}.{step}.{number}",
                                {"topic": chance.choice(topics), "tenant": tenant}, depth + 1)
                      for number in range(chance.choice((1, 1, 2, 3)))])
    return place | {"body": {"name": name, "steps": steps}}


def draw_graph(chance: random.Random, prefix: str, flows: int, margin: int = 1) -> Graph:
    """Each flow alone fits each limit; `margin` times if the graph has several."""
    stations = [Station(f"{prefix}-{number}", chance.randint(1, 3)) for number in range(chance.randint(1, 4))]
    topics, tenants = [station.name for station in stations], ["a", "b", "c"][:chance.choice((1, 1, 2, 3))]
    entries = chance.sample(topics, chance.randint(1, len(topics)))
    graph = Graph(stations, [_draw_job(chance, topics, tenants, f"{prefix}/{number}",
                                       {"topic": chance.choice(entries), "tenant": chance.choice(tenants)}, 1)
                             for number in range(flows)])
    limits = [(station, limit) for station in stations for limit in chance.sample(LIMITS, chance.choice(LIMIT_COUNTS))]
    for station, limit in limits:
        needed = max(1, *(footprint(flow)[station.name] for flow in graph.flows))
        station.settings[limit] = needed * (margin if len(limits) > 1 else 1) + chance.choice((0, 0, 1, 3))
    return graph
