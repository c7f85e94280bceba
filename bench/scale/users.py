"""The row `users`: the CPU time of a light realistic load, from which core/sizes.py calculates sizes."""
import asyncio
import time
from collections.abc import Awaitable
from typing import NamedTuple

from core import progress, sizes
from core.belfry import CHECKPOINT_S, Belfry
from core.servers import cpu_seconds
from core.trial import Figures, Trial
from scale.crowd import Crowd
from scale.plot import BASE_NODES
from scale.population import Population

SKEW = 1.0  # Zipf's exponent
# Many nodes share few cores, and a stall must not start elections. The heartbeats, and so the idle work, are as usual.
FLAGS = ("--election-timeout-ms", "2000")


class Used(NamedTuple):
    cpu: list[float]  # seconds, by node
    seconds: float

    def beyond(self, idle: "Used") -> list[float]:
        return [own - other * self.seconds / idle.seconds for own, other in zip(self.cpu, idle.cpu)]


class Meter:
    """Measures from its creation on."""

    def __init__(self, pids: list[int]) -> None:
        self.pids, self.before, self.began = pids, list(map(cpu_seconds, pids)), time.monotonic()

    def read(self) -> Used:
        return Used([cpu_seconds(pid) - then for pid, then in zip(self.pids, self.before)],
                    time.monotonic() - self.began)


async def metered(pids: list[int], work: Awaitable[None]) -> Used:
    meter = Meter(pids)
    await work
    return meter.read()


def new_crowd(cluster: Belfry, accounts: int) -> Crowd:
    reading = cluster.nodes[0].client().get("/openapi.json").json["paths"]["/v1/channels/{id}/read"]["get"]
    # This parameter came with the console that counts.
    counts = any(parameter.get("name") == "baseline" for parameter in reading["parameters"])
    return Crowd(Population(cluster.ports, len(cluster.terms()) - 1, accounts), counts)


async def load(trial: Trial, cluster: Belfry, crowd: Crowd) -> dict[str, float]:
    """Except for the idle work, the figures are for one action of a user."""
    rate, pids, terms = trial.options.actions, cluster.main_pids(), cluster.terms()
    count, idle = rate * trial.seconds, await metered(pids, asyncio.sleep(trial.seconds))
    try:
        await crowd.connect()
        await asyncio.sleep(CHECKPOINT_S)
        await crowd.act(rate, rate, skew=0)  # a second of warm-up
        requests = crowd.requests
        net = (await metered(pids, crowd.act(count, rate, SKEW))).beyond(idle)
    finally:
        await crowd.close()
    if cluster.terms() != terms:
        progress("  warning: leaders have changed during this load")
    return {sizes.IDLE: 100 * sum(idle.cpu) / idle.seconds / cluster.count, sizes.ACTION: 1e6 * max(net) / count,
            "skewed: requests": (crowd.requests - requests) / count}


def users(trial: Trial) -> Figures:
    """A baseline runs only on the largest cluster."""
    largest = max(BASE_NODES, *trial.options.nodes)
    for count in sorted({BASE_NODES, largest}) if trial.is_subject else [largest]:
        with trial.started(trial.belfry(count, *FLAGS)) as cluster:
            crowd = new_crowd(cluster, trial.options.accounts)
            time.sleep(CHECKPOINT_S)
            cluster.settle()
            figures = asyncio.run(load(trial, cluster, crowd))
        yield from ((f"{name} @ {count} nodes", value) for name, value in figures.items())
