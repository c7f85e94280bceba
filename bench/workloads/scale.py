"""How capacity grows with the number of nodes, with a plot.

One machine cannot run many nodes at full speed. So capacity is the inverse of the busiest node's CPU time per request,
and of the bytes that the fullest node stores. --quota checks this against real throughput.

The row `scale` sends one kind of request at a time. `users` is a realistic load, on three nodes and on the largest
cluster. `idle_sockets` posts messages beside listeners of other channels.

examples:
  bench/run scale --rows users --against 01af9b88
  bench/run scale --rows scale --nodes 3,9 --works writes
  sudo bench/run scale --rows scale --quota 0.1
  bench/run scale --rows scale --nodes 3 --rounds 5 --against old/belfry
"""
import collections
import contextlib
import os
import time
from pathlib import Path

from core import MIB, ROOT, Failed, loads, progress
from core.belfry import CHECKPOINT_S, Belfry
from core.flags import AddFlag, absolute, positive, positive_number, positives, some_of
from core.limits import PATIENT_FLAGS
from core.servers import cpu_seconds
from core.trial import Figures, Row, Trial
from scale import plot
from scale.idle_sockets import idle_sockets
from scale.users import users
from scale.works import WORKS, Works

ALL_WORKS = (*WORKS, "bytes")
WARM_UP_S, UNCOUNTED_MAX = 1, 0.05
QUOTA_PERIOD_MS, QUOTAS_SHARE_MAX = 20, 0.8
CPU, PLOTTED_BYTES = ": CPU of the busiest node, µs", "state and files of the fullest node, MiB"


def add_flags(add: AddFlag) -> None:
    add("--nodes", type=lambda text: sorted(set(positives(text))), default="1,3,6,9,12", metavar="N,...",
        help="cluster sizes (%(default)s)")
    add("--works", type=some_of(ALL_WORKS), default=",".join(ALL_WORKS), metavar="NAME,...", help="(%(default)s)")
    add("--connections", type=positive, default=64, help="to each node (%(default)s)")
    add("--data-set", type=positive_number, default=1, metavar="FACTOR",
        help="scales the data set of `bytes` (%(default)s)")
    add("--quota", type=positive_number, metavar="CORES",
        help="also measure throughput with each node held to this part of a core; needs root")
    add("--accounts", type=positive, default=2000, metavar="N", help="of `users`; a fifth is online (%(default)s)")
    add("--actions", type=positive, default=800, metavar="N", help="a second, of all those together (%(default)s)")
    add("--idle-sockets", type=positive, default=3000, metavar="N", help="(%(default)s)")
    add("--plot", type=absolute, default=str(ROOT / "build/scale.svg"), metavar="FILE",
        help="the SVG to write (build/scale.svg)")


def allocated_bytes(path: str) -> int:
    """The blocks of all files below the path, as du counts them."""
    total = 0
    for folder, _, names in os.walk(path):
        for name in names:
            with contextlib.suppress(FileNotFoundError):  # the node has just deleted it
                total += 512 * os.lstat(os.path.join(folder, name)).st_blocks
    return total


def stored(cluster: Belfry) -> Figures:
    nodes = [node.data for node in cluster.nodes]
    yield PLOTTED_BYTES, max(allocated_bytes(data + "/state") + allocated_bytes(data + "/files")
                             for data in nodes) / MIB
    yield "directory of the fullest node, with the log, MiB", max(map(allocated_bytes, nodes)) / MIB


def load(trial: Trial, cluster: Belfry, works: Works, work: str) -> tuple[float, list[float]]:
    """Returns the rate, and each node's microseconds per request to the cluster."""
    routes, connections = loads.spread(cluster.ports, works.requests[work]), trial.options.connections * cluster.count
    loads.wrk(routes, WARM_UP_S, connections, may_fail=True)
    terms, before = cluster.terms(), list(map(cpu_seconds, cluster.main_pids()))
    result = loads.wrk(routes, trial.seconds, connections)
    used = [cpu_seconds(pid) - then for pid, then in zip(cluster.main_pids(), before)]
    if connections > UNCOUNTED_MAX * result.succeeded:
        progress("  warning: the requests in flight at the end inflate this figure; raise --seconds")
    if cluster.terms() != terms:
        progress("  warning: leaders have changed during this load")
        cluster.settle()
    return result.rate, [1e6 * seconds / result.succeeded for seconds in used]


def one_size(trial: Trial, count: int) -> Figures:
    options, busiest_us = trial.options, {}
    with trial.started(trial.belfry(count, *(PATIENT_FLAGS if options.quota else ()))) as cluster:
        for limits in cluster.limits if options.quota else ():
            limits.cpu(options.quota, QUOTA_PERIOD_MS)  # the nodes enter them later
        works = Works(cluster.ports, len(cluster.terms()) - 1)
        if "bytes" in options.works:
            works.store_data_set(options.data_set)
            time.sleep(CHECKPOINT_S)
            cluster.settle()
            yield from stored(cluster)
        for work in (work for work in WORKS if work in options.works):
            _, costs = load(trial, cluster, works, work)
            busiest_us[work] = max(costs)
            yield work + CPU, max(costs)
            yield work + ": CPU of all nodes, µs", sum(costs)
        if options.quota:
            time.sleep(CHECKPOINT_S)  # or the quota would pay for the background work of the faster loads
            for limits, pid in zip(cluster.limits, cluster.main_pids()):
                limits.enter(pid)
            for work, cost in busiest_us.items():
                yield f"{work}: requests/s with {options.quota:g} cores a node", load(trial, cluster, works, work)[0]
                yield f"{work}: as the CPU time predicts", 1e6 * options.quota / cost


def scale(trial: Trial) -> Figures:
    if (trial.options.quota or 0) * trial.options.nodes[-1] > QUOTAS_SHARE_MAX * len(os.sched_getaffinity(0)):
        raise Failed("--quota must leave a fifth of the cores to the load generator")
    costs: dict[str, dict[int, float]] = collections.defaultdict(dict)
    for count in trial.options.nodes:
        for name, value in one_size(trial, count):
            yield f"{name} @ {count} node{'s' * (count > 1)}", value
            if name == PLOTTED_BYTES or name.endswith(CPU):
                costs["bytes" if name == PLOTTED_BYTES else name.removesuffix(CPU)][count] = value
    if plot.BASE_NODES not in trial.options.nodes or len(trial.options.nodes) == 1:
        return
    curves = {name: [(count, own[plot.BASE_NODES] / cost) for count, cost in own.items()]
              for name, own in costs.items()}
    for name, curve in curves.items():
        for count, capacity in curve:
            yield f"{name}: capacity over that of three nodes @ {count} node{'s' * (count > 1)}", capacity
    if trial.is_subject:
        path = Path(trial.options.plot)
        path.parent.mkdir(parents=True, exist_ok=True)
        trial.plot = plot.svg(curves, "The inverse of the busiest node's CPU time per request, or stored bytes.")
        path.write_text(trial.plot)
        progress(f"wrote {path}")


ROWS = [Row("scale", scale, rounds=1, seconds=5), Row("users", users, rounds=3, seconds=4),
        Row("idle_sockets", idle_sockets, rounds=3, seconds=20)]
