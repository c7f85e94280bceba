"""Latency of writes and deliveries while one of three disks takes 20 ms for each sync. Needs root.

Each server's disk is the slow one for a third of the time. Every sync passes through a helper process, so compare these
latencies only with each other."""
from collections.abc import Sequence

from core import loads, tails
from core.servers import Servers, Store
from core.trial import Figures, Trial
from peers.nats import SyncedNats
from peers.rabbitmq import Rabbitmq
from workloads import writes

PROGRAMS = writes.PROGRAMS


def write(trial: Trial) -> Figures:
    store = trial.kept(Store, wrapped=False, gated=True)
    routes = loads.spread(store.ports, store.writes())

    def load(seconds: int) -> Sequence[float]:
        return writes.generate(trial, store, routes, seconds, writes.WRITERS, tails.SLOW_DISK_RATE).latencies_ms
    return tails.beside_slow_disk(trial, store, "writes", load)


def delivery(trial: Trial) -> Figures:
    queue = trial.queue(trial.kept(Servers, wrapped=False, gated=True))

    def load(seconds: int) -> Sequence[float]:
        queue.deliver(publishers=16, consumers=8, rate=tails.SLOW_DISK_RATE, warm_up=0.1, seconds=seconds)
        return queue.latencies_ms
    return tails.beside_slow_disk(trial, queue.servers, "deliveries", load)


ROWS = [tails.row("slow_disk_write", write, writes.CLUSTERS),
        tails.row("slow_disk_delivery", delivery, [Rabbitmq, SyncedNats])]
