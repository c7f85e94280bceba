"""The row `users`: the CPU time of a realistic load, with and without the work that idle nodes do anyway."""
import asyncio
import math
import time
from collections.abc import Awaitable
from typing import NamedTuple

from core import Failed, progress, sizes
from core.belfry import CHECKPOINT_S, Belfry
from core.servers import cpu_seconds
from core.trial import Figures, Trial
from scale.crowd import Crowd
from scale.plot import BASE_NODES
from scale.population import Population

SKEWS = {"even": 0.0, "skewed": 1.0}  # Zipf's exponent
SIGNAL_MIN = 0.5  # of the idle work, which itself varies
BUSIEST = "CPU of the busiest node without idle work, µs"
# Many nodes share few cores, and a stall must not start elections. The heartbeats, and so the idle work, are as usual.
FLAGS = ("--election-timeout-ms", "2000")


class Used(NamedTuple):
    cpu: list[float]  # seconds, by node
    seconds: float

    def beyond(self, idle: "Used") -> list[float]:
        return [own - other * self.seconds / idle.seconds for own, other in zip(self.cpu, idle.cpu)]


async def metered(pids: list[int], work: Awaitable[None]) -> Used:
    before, began = list(map(cpu_seconds, pids)), time.monotonic()
    await work
    return Used([cpu_seconds(pid) - then for pid, then in zip(pids, before)], time.monotonic() - began)


class Loads:
    """The loads on one cluster. Its figures are for one action of a user."""

    def __init__(self, trial: Trial, cluster: Belfry) -> None:
        self.trial, self.cluster = trial, cluster
        reading = cluster.nodes[0].client().get("/openapi.json").json["paths"]["/v1/channels/{id}/read"]["get"]
        # This parameter came with the console that counts.
        counts = any(parameter.get("name") == "baseline" for parameter in reading["parameters"])
        self.crowd = Crowd(Population(cluster.ports, len(cluster.terms()) - 1, trial.options.accounts), counts)
        time.sleep(CHECKPOINT_S)
        cluster.settle()
        self.idle = asyncio.run(metered(cluster.main_pids(), asyncio.sleep(trial.seconds)))
        self.figures = {sizes.IDLE: 100 * sum(self.idle.cpu) / self.idle.seconds / cluster.count}

    def _peer_bytes(self) -> float:
        """Releases up to 0.4.0 do not count them."""
        return sum(node.metrics().total("belfry_peer_sent_bytes_total") for node in self.cluster.nodes) or math.nan

    async def _load(self, rate: int, skew: float) -> dict[str, float]:
        count, requests, sent = rate * self.trial.seconds, self.crowd.requests, self._peer_bytes()
        used = await metered(self.cluster.main_pids(), self.crowd.act(count, rate, skew))
        net = used.beyond(self.idle)
        # The idle work counts for the planned time only, or a load that ends late would pay for more of it.
        return {"CPU of all nodes, µs": 1e6 * (sum(net) + sum(self.idle.cpu)) / count,
                "CPU of all nodes without idle work, µs": 1e6 * sum(net) / count,
                BUSIEST: 1e6 * max(net) / count, "requests": (self.crowd.requests - requests) / count,
                "bytes between nodes": (self._peer_bytes() - sent) / count}

    def _record(self, load: str, figures: dict[str, float]) -> None:
        self.figures |= {f"{load}: {name}": value for name, value in figures.items()}

    async def run(self) -> None:
        """Every cluster gets the same loads in the same order, since each adds to the data of the next."""
        rate, terms = self.trial.options.actions, self.cluster.terms()
        try:
            await self.crowd.connect()
            await asyncio.sleep(CHECKPOINT_S)
            await self.crowd.act(rate, rate, SKEWS["even"])  # a second of warm-up
            for name, skew in SKEWS.items():
                self._record(name, await self._load(rate, skew))
        finally:
            await self.crowd.close()
        if self.cluster.terms() != terms:
            progress("  warning: leaders have changed during these loads")


def users(trial: Trial) -> Figures:
    """A baseline runs only on the largest cluster."""
    largest, figures = max(BASE_NODES, *trial.options.nodes), {}
    for count in sorted({BASE_NODES, largest}) if trial.is_subject else [largest]:
        with trial.started(trial.belfry(count, *FLAGS)) as cluster:
            loads = Loads(trial, cluster)
            asyncio.run(loads.run())
        figures[count] = loads.figures
        yield from ((f"{name} @ {count} nodes", value) for name, value in loads.figures.items())
    for name in SKEWS if len(figures) > 1 else ():
        small, large = (figures[count][f"{name}: {BUSIEST}"] for count in (BASE_NODES, largest))
        if large * trial.options.actions / 1e6 < SIGNAL_MIN * figures[largest][sizes.IDLE] / 100:
            raise Failed("the load is too small to be told from the idle work: raise --actions")
        yield f"{name}: capacity over that of three nodes @ {largest} nodes", small / large
