"""The nodes' CPU time to send, receive and delete a message in batches of 10: through the SQS facade, and under /v1.

A topic of /v1 has its default settings. Its consumers acknowledge in a request of their own, as those of SQS must, and
then once more with their next receive."""
from core import Failed
from core.belfry import Belfry
from core.flags import AddFlag, positive
from core.loads import Queue
from core.servers import Servers
from core.trial import Figures, Row, Trial
from harness.client import ok

PROGRAMS = ["bench_queue_load"]
BATCH, TIMEOUT_S = 10, 600


def add_flags(add: AddFlag) -> None:
    add("--messages", type=positive, default=50_000, metavar="N", help="in each round (%(default)s)")


class Facade(Servers):
    """The SQS listeners of a cluster."""
    protocol = "sqs"

    def __init__(self, cluster: Belfry, ports: list[int]) -> None:
        super().__init__(0)
        client = cluster.nodes[0].client(cluster.tokens()[0])
        self.ports, self.key = ports, ok(client.post("/v1/api-keys", {"name": "bench", "signing": True}))

    def main_pids(self) -> list[int]:
        return []

    def queue_flags(self) -> list[str]:
        return ["--token={access_key_id}:{secret_access_key}".format(**self.key)]


def cost(cluster: Belfry, queue: Queue, count: int, ack: str) -> float:
    with cluster.metered() as usage:
        sent = queue.load("publish", batch=BATCH, count=count, warm_up=0, seconds=TIMEOUT_S)["confirmed"]
        received = queue.load("receive", batch=BATCH, count=sent, warm_up=0, seconds=TIMEOUT_S, ack=ack)["received"]
    if received != sent:
        raise Failed(f"{sent} messages were sent, and {received} received")
    return 1e6 * usage.cpu_seconds / sent


def by_ten(trial: Trial) -> Figures:
    cluster = trial.belfry()
    ports = cluster.cluster.add_facade("sqs")
    with trial.started(cluster):
        facade, count = Facade(cluster, ports), trial.options.messages
        cost(cluster, trial.queue(cluster), count // 4, "awaited")  # a warm-up
        apart, sqs, together = (cost(cluster, trial.queue(servers), count, ack)
                                for servers, ack in ((cluster, "awaited"), (facade, "awaited"), (cluster, "each")))
    yield "CPU per message through SQS, µs", sqs
    yield "CPU per message under /v1, µs", apart
    yield "CPU per message under /v1 with the ack in the receive, µs", together
    yield "CPU per message, SQS over /v1", sqs / apart
    yield "CPU per message, SQS over /v1 with the ack in the receive", sqs / together


ROWS = [Row("by_ten", by_ten, rounds=3, seconds=0)]
