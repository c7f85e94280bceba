"""Backlogs of due work, beside another client that publishes 100 times a second.

The rates are compared with that of a Python client that receives, publishes and acknowledges by 100. A backlog is timed
until it is gone, or for the round's seconds. The other client's latency counts only during that time."""
import contextlib
import dataclasses
import datetime
import multiprocessing
import multiprocessing.connection
import random
import statistics
import time
from collections.abc import Callable, Iterator

from core import Failed, loads
from core.belfry import Belfry
from core.flags import AddFlag, positive
from core.requests import VALUE_BYTES, Request, post, random_text, send
from core.trial import Figures, Row, Trial
from harness import Client, wait
from harness.client import ok

WRITES_PER_S, RELAY_BATCH, BATCH = 100, 100, 1000
POLL_S, QUIET_S, TIMEOUT_S = 0.02, 0.15, 120
LEAD_S, PREPARED_PER_S_MIN = 0.3, 30_000  # for work that is due at one moment


def add_flags(add: AddFlag) -> None:
    add("--jobs", type=positive, default=30_000, metavar="N", help="of each backlog (%(default)s)")


def write_until_told(client: Client, topic: str, pipe: multiprocessing.connection.Connection) -> None:
    """Sends back when each write began, and its latency. The pauses are random, or they would keep step with ticks."""
    writes = []
    while not pipe.poll(0):
        began = time.time()
        ok(client.post(f"/v1/topics/{topic}/messages", {"messages": [{"body": "write"}]}))
        writes.append((began, 1000 * (time.time() - began)))
        time.sleep(random.uniform(0, 2 / WRITES_PER_S))
    pipe.send(writes)


@contextlib.contextmanager
def writing(port: int, token: str, topic: str) -> Iterator[list[tuple[float, float]]]:
    """Runs the other client in a process of its own. The list has its writes after the block."""
    writes: list[tuple[float, float]] = []
    ours, theirs = multiprocessing.Pipe()
    process = multiprocessing.get_context("fork").Process(target=write_until_told,
                                                          args=(Client(port, token), topic, theirs))
    process.start()
    theirs.close()
    try:
        yield writes
        ours.send(None)
        writes += ours.recv()
    finally:
        process.kill()
        process.join()


def create_topic(cluster: Belfry, name: str) -> int:
    """Returns the port of its leader."""
    send(cluster.ports, [Request("PUT", "/v1/topics/" + name, cluster.tokens()[0], b"{}")])
    return cluster.topic_leader_port(name)


@dataclasses.dataclass
class Backlog:
    began: float  # Unix time
    count_done: Callable[[], int]


class Scene:
    """Two new topics, and a client at the leader of the first."""

    def __init__(self, cluster: Belfry, count: int) -> None:
        self.cluster, self.count, self.token = cluster, count, cluster.tokens()[0]
        source, self.target_name = random_text(12).lower(), random_text(12).lower()
        self.source, self.target = "/v1/topics/" + source, "/v1/topics/" + self.target_name
        self.group, self.bodies = self.source + "/groups/workers", [random_text(VALUE_BYTES) for _ in range(BATCH)]
        self.client = Client(create_topic(cluster, source), self.token)
        ok(self.client.put(self.target, {}))

    def fill(self, **fields: str) -> None:
        path, messages = self.source + "/messages", [{"body": body, **fields} for body in self.bodies]
        send([self.client.port], [post(path, self.token, {"messages": messages[:self.count - first]})
                                  for first in range(0, self.count, BATCH)])

    def receive_all(self, leases_end: float) -> list[list[str]]:
        """Returns the receipts of each delivery."""
        deliveries: list[list[str]] = []
        while sum(map(len, deliveries)) < self.count:
            body = {"max": BATCH, "visibility_ms": round(1000 * time_until(leases_end))}
            jobs = ok(self.client.post(self.group + "/receive", body))["messages"]
            deliveries.append([job["receipt"] for job in jobs])
        return deliveries

    def count_arrived(self) -> int:
        return int(ok(self.client.get(self.target))["messages"])

    def count_ready(self) -> int:
        return int(ok(self.client.get(self.group))["depth"])

    def close(self) -> None:
        """Waits until the topics are erased, so that the next backlog is alone."""
        def count_commands() -> float:
            return self.cluster.nodes[0].metrics().total("belfry_commands_total")

        def is_quiet() -> bool:
            before = count_commands()
            time.sleep(QUIET_S)
            return count_commands() == before
        for topic in self.source, self.target:
            ok(self.client.delete(topic))
        self.client.close()
        wait("the topics are erased", is_quiet, TIMEOUT_S, 0)


def time_until(unix_time: float) -> float:
    if (left := unix_time - time.time()) <= 0:
        raise Failed("the backlog was due before it was complete")
    return left


def lead_s(scene: Scene) -> float:
    return LEAD_S + scene.count / PREPARED_PER_S_MIN


def relay(scene: Scene, seconds: float) -> float:
    """Returns the rate of the client."""
    scene.fill()
    began, count, client = time.time(), 0, scene.client
    while count < scene.count and time.time() < began + seconds:
        jobs = ok(client.post(scene.group + "/receive", {"max": RELAY_BATCH}))["messages"]
        ok(client.post(scene.target + "/messages", {"messages": [{"body": job["body"]} for job in jobs]}))
        ok(client.post(scene.group + "/ack", {"receipts": [job["receipt"] for job in jobs]}))
        count += len(jobs)
    return count / (time.time() - began)


def move(scene: Scene) -> Backlog:
    scene.fill()
    began = time.time()
    ok(scene.client.post(scene.source + "/moves", {"group": "workers", "to": scene.target_name}))
    return Backlog(began, scene.count_arrived)


def dead_letters(scene: Scene) -> Backlog:
    ok(scene.client.put(scene.group, {"dead_letter_topic": scene.target_name}))
    scene.fill()
    deliveries = scene.receive_all(time.time() + TIMEOUT_S)
    began = time.time()
    for receipts in deliveries:
        ok(scene.client.post(scene.group + "/fail", {"receipts": receipts}))
    return Backlog(began, scene.count_arrived)


def due_jobs(scene: Scene) -> Backlog:
    due = round(time.time() + lead_s(scene), 3)
    scene.fill(deliver_at=datetime.datetime.fromtimestamp(due, datetime.UTC).isoformat(timespec="milliseconds"))
    time.sleep(time_until(due))
    return Backlog(due, scene.count_ready)


def ended_leases(scene: Scene) -> Backlog:
    scene.fill()
    due = time.time() + lead_s(scene)
    scene.receive_all(due)
    time.sleep(time_until(due))
    return Backlog(due, scene.count_ready)


BACKLOGS = {"moves": move, "dead letters": dead_letters, "due jobs": due_jobs, "ended leases": ended_leases}


def measure(trial: Trial, nodes: int, place: str) -> Figures:
    cluster, count = trial.kept(Belfry, nodes, "--quotas", "off", wrapped=False), trial.options.jobs
    topic = random_text(12).lower()
    other = create_topic(cluster, topic), cluster.tokens()[0], topic
    with contextlib.closing(Scene(cluster, count)) as scene, writing(*other):
        relayed_per_s = relay(scene, trial.seconds)
    yield f"a client's relay {place} @ jobs/s", relayed_per_s
    for name, prepare in BACKLOGS.items():
        with contextlib.closing(Scene(cluster, count)) as scene, writing(*other) as writes:
            backlog = prepare(scene)
            prepared = time.time()
            while (done := backlog.count_done()) < count and time.time() < prepared + trial.seconds:
                time.sleep(POLL_S)
            ended = time.time()
        if done > count:
            raise Failed(f"{name}: {done} jobs of {count}")
        line, rate = f"{name} {place} @ ", done / (ended - backlog.began)
        latencies_ms = [ms for began, ms in writes if prepared <= began <= ended]
        yield line + "jobs/s", rate
        yield line + "over the relay", rate / relayed_per_s
        if latencies_ms:
            trial.samples[line + "other client's p50, ms"] = latencies_ms, statistics.median
            trial.samples[line + "other client's p95, ms"] = latencies_ms, lambda ms: loads.percentile(ms, 0.95)


ROWS = [Row("due_one_node", lambda trial: measure(trial, 1, "on one node"), rounds=3, seconds=1),
        Row("due_three_nodes", lambda trial: measure(trial, 3, "on three nodes"), rounds=3, seconds=1)]
