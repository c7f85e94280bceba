"""Publishes, receives and delivery latency of a queue with three replicas, beside RabbitMQ and NATS.

Each round has a new topic. Its clients are spread over the nodes, and bodies are random. JSON objects have a UUIDv7
as their idempotency key or NATS message id; RabbitMQ has no such feature."""
import functools

from core import tails
from core.belfry import Belfry
from core.flags import AddFlag, positive
from core.loads import Queue
from core.requests import VALUE_BYTES
from core.servers import Servers
from core.trial import Figures, Order, Row, Trial
from peers.nats import Nats, SyncedNats
from peers.rabbitmq import Rabbitmq

PROGRAMS = ["bench_queue_load"]
PEERS = [Rabbitmq, Nats, SyncedNats]
RATE = 100
HINTED_S = 2  # enough for a median
WARM_UP_S, RECEIVE_WARM_UP_S = 0.3, 0.1
BATCH, BATCH_CLIENTS = 100, 8


def add_flags(add: AddFlag) -> None:
    add("--fill", type=positive, default=400_000, metavar="N",
        help="the largest backlog to receive (%(default)s)")


def delivery(trial: Trial) -> Figures:
    """From when a message is due to be published until a waiting consumer has it."""
    servers = trial.kept(Servers)
    queue = trial.queue(servers)
    flags = {"publishers": 16, "consumers": 8, "rate": RATE, "warm_up": WARM_UP_S}
    with servers.metered() as usage, tails.recorded(trial, servers, f"delivery latency at {RATE}/s") as latencies:
        result = queue.deliver(seconds=trial.seconds, **flags)
        latencies += queue.latencies_ms
    yield f"delivery at {RATE}/s: CPU, µs", 1e6 * usage.cpu_seconds / result["issued"]
    if isinstance(servers, Belfry):  # for a system without hints, the load above counts for both
        queue = trial.queue(servers)
        result = queue.deliver(ports=servers.topic_leader_port(queue.full_name), seconds=HINTED_S, **flags)
    yield f"delivery latency with leader hints at {RATE}/s: p50, ms", result["p50_ms"]


def receive(trial: Trial) -> Figures:
    """Publishes a backlog for at most the round's time, and receives until it is gone or that time is over again."""
    servers = trial.kept(Servers)
    queue = trial.queue(servers)
    count = queue.load("publish", batch=BATCH, count=trial.options.fill, warm_up=0, seconds=trial.seconds)["confirmed"]
    queue.check_stored()
    servers.drain()
    with servers.metered() as usage:
        result = queue.load("receive", batch=BATCH, consumers=BATCH_CLIENTS, count=count, warm_up=RECEIVE_WARM_UP_S,
                            seconds=trial.seconds)
    yield f"messages received by {BATCH}/s", result["messages"] / result["seconds"]
    yield f"receive by {BATCH}: CPU, µs", 1e6 * usage.cpu_seconds / max(result["received"], 1)


def publish(trial: Trial) -> Figures:
    servers = trial.kept(Servers)
    queue = trial.queue(servers)
    with servers.metered() as usage:
        result = queue.load("publish", batch=BATCH, size=VALUE_BYTES, publishers=BATCH_CLIENTS, warm_up=WARM_UP_S,
                            seconds=trial.seconds)
    queue.check_stored()
    yield f"messages published by {BATCH}/s", result["messages"] / result["seconds"]
    yield f"publish by {BATCH}: CPU, µs", 1e6 * usage.cpu_seconds / result["confirmed"]
    yield f"publish by {BATCH}: disk bytes per byte", usage.written_bytes / result["confirmed"] / VALUE_BYTES
    yield "memory of a server with a backlog, MiB", servers.memory_mib()


def publish_objects(name: str, size: int, publishers: int, trial: Trial, aged: Queue | None = None) -> Figures:
    queue = aged or trial.queue(trial.kept(Servers))
    with queue.servers.metered_steadily() if aged else queue.servers.metered() as usage:
        result = queue.load("publish", body="object", keys=1, size=size, publishers=publishers, warm_up=WARM_UP_S,
                            seconds=trial.seconds)
    queue.check_stored()
    yield f"JSON objects of {name} published with a key/s", result["messages"] / result["seconds"]
    yield f"object of {name} with a key: CPU, µs", 1e6 * usage.cpu_seconds / result["confirmed"]
    yield f"object of {name} with a key: disk bytes per byte", usage.written_bytes / result["confirmed"] / size


@functools.cache
def aged_queue(servers: Servers, binary: str, seconds: int) -> Queue:
    """Publishes at full speed until the first keys expire."""
    queue = Queue(servers, binary)
    if servers.deduplicates:
        queue.load("publish", body="object", keys=1, publishers=64, warm_up=0, seconds=seconds)
    return queue


def publish_while_keys_expire(trial: Trial) -> Figures:
    queue = aged_queue(trial.kept(Servers), trial.options.binary, trial.options.age_seconds)
    return publish_objects(f"{VALUE_BYTES} bytes", VALUE_BYTES, 64, trial, queue)


# The rows that store most come last, so that the others find their state in memory.
ROWS = [tails.row("delivery", delivery, PEERS),
        Row("receive_100", receive, PEERS, seconds=3),
        Row("publish_100", publish, PEERS, seconds=5),
        Row("keyed_64k", functools.partial(publish_objects, "64 KiB", 65536, 32), PEERS, seconds=5),
        Row("keyed_1", publish_while_keys_expire, PEERS, seconds=5, order=Order.CONSECUTIVE)]
