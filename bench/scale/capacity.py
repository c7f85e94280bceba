"""The rows `scale` and `traffic`: throughput with an equal CPU quota for each node, and traffic at a fixed rate.

The clusters of all sizes and builds keep running, and take turns. So a change in the machine's speed hits both sides
of a ratio, which is taken in each round.
"""
import asyncio
import collections
import contextlib
import functools
import os
import statistics
import threading
import time
from collections.abc import Coroutine
from pathlib import Path
from typing import Any, TypeVar

from core import MIB, Failed, loads, progress
from core.belfry import CHECKPOINT_S, Belfry
from core.publish import CAPACITY
from core.trial import Figures, Trial
from scale import plot
from scale.crowd import Crowd
from scale.traffic import Traffic
from scale.users import FLAGS, Meter, Used, new_crowd
from scale.works import WORKS, Works

CROWD_WORKS = ("mix", "posts")
ALL_WORKS = (*CROWD_WORKS, *WORKS, "bytes")
QUOTA_PERIOD_MS, QUOTAS_SHARE_MAX = 20, 0.8
QUOTA_USED_MIN = 0.95
ACTIONS_IN_FLIGHT = 32  # for each node
RAMP_UP_S = 0.7

T = TypeVar("T")


@functools.cache
def event_loop() -> asyncio.AbstractEventLoop:
    """It serves the users of all clusters, and keeps running between their turns: a node closes a WebSocket that does
    not respond to pings."""
    loop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, daemon=True).start()
    return loop


def run(work: Coroutine[Any, Any, T]) -> T:
    return asyncio.run_coroutine_threadsafe(work, event_loop()).result()


def column(count: int) -> str:
    return f" @ {count} node{'s' * (count > 1)}"


class Site:
    """A running cluster, with the data and the clients of its loads."""

    def __init__(self, trial: Trial, cluster: Belfry) -> None:
        self.trial, self.cluster = trial, cluster
        self.capacities: dict[str, list[float]] = collections.defaultdict(list)  # of each round, by work

    @functools.cached_property
    def crowd(self) -> Crowd:
        self.limit(None)
        crowd = new_crowd(self.cluster, self.trial.options.accounts)
        self.cluster.clients.callback(lambda: run(crowd.close()))
        run(crowd.connect())
        rate = self.trial.options.actions
        run(crowd.act(2 * rate, rate, skew=0))  # fills the caches
        return crowd

    @functools.cached_property
    def works(self) -> Works:
        self.limit(None)
        return Works(self.cluster.ports, len(self.cluster.terms()) - 1)

    def limit(self, cores: float | None) -> None:
        for limits, pid in zip(self.cluster.limits, self.cluster.main_pids()):
            if cores or limits.folders:
                limits.cpu(cores or len(os.sched_getaffinity(0)), QUOTA_PERIOD_MS)
                limits.enter(pid)

    async def _saturate(self, crowd: Crowd, work: str, seconds: int) -> tuple[float, Used]:
        async with crowd.saturating(ACTIONS_IN_FLIGHT, only_posts=work == "posts"):
            await asyncio.sleep(RAMP_UP_S)
            meter, before = Meter(self.cluster.main_pids()), crowd.actions
            await asyncio.sleep(seconds)
            used = meter.read()
            return (crowd.actions - before) / used.seconds, used

    def _crowd_load(self, work: str, seconds: int) -> tuple[float, Used, dict[str, float]]:
        crowd = self.crowd
        self.limit(self.trial.options.quota)
        traffic, before = Traffic(self.cluster), crowd.actions
        rate, used = run(self._saturate(crowd, work, seconds))
        return rate, used, traffic.per_action(crowd.actions - before)

    def _wrk_load(self, work: str, seconds: int) -> tuple[float, Used, dict[str, float]]:
        routes = loads.spread(self.cluster.ports, self.works.requests[work])
        self.limit(self.trial.options.quota)
        meter = Meter(self.cluster.main_pids())
        rate = loads.wrk(routes, seconds, self.trial.options.connections * self.cluster.count).rate
        return rate, meter.read(), {}

    def saturate(self, work: str, seconds: int) -> tuple[float, dict[str, float]]:
        """Returns the rate, and further figures."""
        terms = self.cluster.terms()
        rate, used, figures = (self._crowd_load if work in CROWD_WORKS else self._wrk_load)(work, seconds)
        shares = [cpu / used.seconds / self.trial.options.quota for cpu in used.cpu]
        if self.cluster.terms() != terms:
            progress("  warning: leaders have changed during this load")
            self.cluster.settle()
        # With one kind of request, clients wait for the nodes that lead most, so the others may have time left.
        if (share := min(shares) if work == "mix" else max(shares)) < QUOTA_USED_MIN:
            raise Failed(f"{work} did not saturate {self.cluster.count} nodes: one used {share:.0%} of its quota. "
                         "Lower --quota, or use an idle machine")
        return rate, {"share of its quota that the idlest node used, %": 100 * min(shares)} | figures


_sites: dict[Belfry, Site] = {}


def site_of(trial: Trial, count: int) -> Site:
    cluster = trial.kept(Belfry, count, *FLAGS, wrapped=False)
    if cluster not in _sites:
        _sites[cluster] = Site(trial, cluster)
        cluster.clients.callback(_sites.pop, cluster)
    return _sites[cluster]


def allocated_bytes(path: str) -> int:
    """The blocks of all files below the path, as du counts them."""
    total = 0
    for folder, _, names in os.walk(path):
        for name in names:
            with contextlib.suppress(FileNotFoundError):  # the node has just deleted it
                total += 512 * os.lstat(os.path.join(folder, name)).st_blocks
    return total


def store(trial: Trial, count: int) -> tuple[float, dict[str, float]]:
    """Stores the data set in a new cluster. Returns the inverse of the fullest node's size, and further figures."""
    with trial.started(trial.belfry(count)) as cluster:
        Works(cluster.ports, len(cluster.terms()) - 1).store_data_set(trial.options.data_set)
        time.sleep(CHECKPOINT_S)
        cluster.settle()
        nodes = [node.data for node in cluster.nodes]
        fullest = max(allocated_bytes(data + "/state") + allocated_bytes(data + "/files") for data in nodes)
        return 1 / fullest, {"state and files of the fullest node, MiB": fullest / MIB,
                             "directory of the fullest node, with the log, MiB": max(map(allocated_bytes, nodes)) / MIB}


def draw(trial: Trial, sites: dict[int, Site]) -> None:
    """Plots the medians of the rounds so far."""
    curves = {work: [(count, statistics.median(site.capacities[work])) for count, site in sites.items()]
              for work, rounds in sites[plot.BASE_NODES].capacities.items() if rounds}
    trial.plot = plot.svg(curves, f"Throughput with {trial.options.quota:g} cores for each node; "
                                  "bytes: the inverse of the fullest node's size.")
    path = Path(trial.options.plot)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(trial.plot)


def scale(trial: Trial) -> Figures:
    options = trial.options
    if options.quota * options.nodes[-1] > QUOTAS_SHARE_MAX * len(os.sched_getaffinity(0)):
        raise Failed("--quota must leave a fifth of the cores to the load generator")
    sites = {count: site_of(trial, count) for count in options.nodes}
    has_base = plot.BASE_NODES in sites and len(sites) > 1
    for work in (work for work in ALL_WORKS if work in options.works):
        if work == "bytes" and (trial.is_warm_up or sites[options.nodes[0]].capacities[work]):
            continue  # it hardly varies, so one round is enough
        rates = {}
        for count, site in sites.items():
            rates[count], figures = store(trial, count) if work == "bytes" else site.saturate(work, trial.seconds)
            if work != "bytes":
                yield f"{work}: {'actions' if work in CROWD_WORKS else 'requests'}/s{column(count)}", rates[count]
            yield from ((f"{work}: {name}{column(count)}", value) for name, value in figures.items())
        for count, site in sites.items() if not trial.is_warm_up else ():
            site.capacities[work].append(rates[count] / rates.get(plot.BASE_NODES, rates[count]))
            if has_base:
                yield work + CAPACITY + column(count), site.capacities[work][-1]
    if has_base and trial.is_subject and not trial.is_warm_up:
        draw(trial, sites)


def traffic(trial: Trial) -> Figures:
    rate = trial.options.actions
    for count in trial.options.nodes:
        site = site_of(trial, count)
        crowd = site.crowd
        site.limit(None)
        counted = Traffic(site.cluster)
        run(crowd.act(rate * trial.seconds, rate, skew=0))
        for name, value in counted.per_action(rate * trial.seconds).items():
            yield f"mix at {rate} a second: {name}{column(count)}", value
