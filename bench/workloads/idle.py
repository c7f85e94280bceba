"""CPU time and wake-ups of idle nodes, and needless elections of busy ones.

All systems of a row run at the same time. A wake-up is a voluntary context switch of any thread. The row `elections`
needs root. It runs two clusters of each build with the default election timeout: one under full load, and one with a
light load and a node that has a CPU quota.

examples:
  bench/run idle --rows idle_1,idle_3 --against 0.5.0
  sudo bench/run idle --rows elections --against 0.5.0
"""
import concurrent.futures
import contextlib
import functools
import time
from pathlib import Path

from core import loads
from core.belfry import CHECKPOINT_S, Belfry
from core.flags import AddFlag, positive_number
from core.servers import Servers, cpu_seconds_with_children
from core.trial import Figures, Order, Row, Trial
from peers.etcd import Etcd
from peers.nats import Nats
from peers.rabbitmq import Rabbitmq


def add_flags(add: AddFlag) -> None:
    add("--throttled-cores", type=positive_number, default=0.1, metavar="CORES",
        help="elections: the quota of the throttled node (%(default)s)")


def wake_ups_by_thread(servers: Servers) -> dict[Path, int]:
    counts = {}
    for pid in servers.pids():
        with contextlib.suppress(OSError):  # it has just exited
            for status in Path(f"/proc/{pid}/task").glob("*/status"):
                with contextlib.suppress(OSError):
                    counts[status] = int(status.read_text().partition("\nvoluntary_ctxt_switches:")[2].split()[0])
    return counts


def idle(name: str, count: int, flags: tuple[str, ...], trial: Trial) -> Figures:
    servers = trial.kept(Servers, count, *flags, wrapped=False)
    trial.partners.wait()
    time.sleep(CHECKPOINT_S)
    before, cpu_s, began = wake_ups_by_thread(servers), servers.total(cpu_seconds_with_children), time.monotonic()
    time.sleep(trial.seconds)
    cpu_s, node_seconds = servers.total(cpu_seconds_with_children) - cpu_s, count * (time.monotonic() - began)
    wake_ups = sum(now - before.get(thread, 0) for thread, now in wake_ups_by_thread(servers).items())
    yield f"idle node {name}: % of a core", 100 * cpu_s / node_seconds
    yield f"idle node {name}: wake-ups a second", wake_ups / node_seconds


def count_elections(trial: Trial, nodes: Belfry, connections: int) -> int:
    routes, began = dict.fromkeys(nodes.ports, nodes.writes()), time.time()
    loads.wrk(routes, trial.seconds, connections, may_fail=True)
    return len(list(nodes.cluster.logged("elected leader of a partition", began)))


def elections(trial: Trial) -> Figures:
    loaded, throttled = trial.belfry(), trial.belfry()
    throttled.limits[0].cpu(1)
    with trial.started(loaded), trial.started(throttled), concurrent.futures.ThreadPoolExecutor() as threads:
        loaded.tokens()
        throttled.tokens()
        trial.partners.wait()
        throttled.limits[0].cpu(trial.options.throttled_cores)
        counts = list(threads.map(functools.partial(count_elections, trial), (loaded, throttled),
                                  (loads.CONNECTIONS, 2 * throttled.count)))
        throttled.limits[0].cpu(1)  # exiting takes CPU time too
    for name, count in zip(("under full load", "with a throttled node"), counts):
        yield f"elections {name}", count
        of_baseline = 2 * trial.partners.mean(count) - count  # without a baseline, its own count
        if count > 2 * of_baseline + 2:
            trial.shortfalls = [*trial.shortfalls, f"Elections {name} exceed twice the baseline's plus two"]


def idle_row(row: str, name: str, count: int, *flags: str, has_peers: bool = False) -> Row:
    return Row(row, functools.partial(idle, name, count, flags), [Etcd, Nats, Rabbitmq] if has_peers else [], rounds=3,
               order=Order.TOGETHER)


ROWS = [idle_row("idle_1", "alone", 1),
        idle_row("idle_workers", "alone, with 8 workers", 1, "--workers", "8"),
        idle_row("idle_3", "of three", 3, has_peers=True),
        idle_row("idle_partitions", "of three, with 256 partitions", 3, "--partitions", "256"),
        idle_row("idle_12", "of twelve", 12),
        Row("elections", elections, rounds=1, seconds=300, order=Order.TOGETHER)]
