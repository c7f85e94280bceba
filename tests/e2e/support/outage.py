"""A cluster with a planted bug, whose nodes are restarted as a service manager would."""
import contextlib
import itertools
import re
import signal
from collections.abc import Callable, Iterator, Sequence
from typing import Any, TypeVar

from comparisons import assert_never_differed
from harness import Client, Cluster, Node, Response
from harness.cli import operate
from harness.client import ok
from harness.hooks import settle
from harness.records import partition_of
from planted_faults import POISON, attempt, fatal_lines, plant, reminder

T = TypeVar("T")
FLAGS = ("--partitions", "2", "--limits", "off")


class Outage:
    """`victim` is a user of partition 1, and `bystander` one of partition 2."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.nodes = cluster, cluster.nodes
        self.without_promise: list[Node] = []  # these may apply a skipped entry, and then crash at the skip
        self.numbers = itertools.count()
        self.victim, self.bystander = self.user_in(1), self.user_in(2)
        self.acknowledged: list[tuple[Client, str]] = []
        self.write(self.victim)

    def user_in(self, partition: int) -> Client:
        users = (self.nodes[0].signup(f"user{number}") for number in self.numbers)
        return next(user for user in users if partition_of(user.user["id"]) == partition)

    def wait(self, what: str, condition: Callable[[], T | None]) -> T:
        """Restarts the nodes that crash meanwhile."""
        def check() -> T | None:
            for node in self.nodes:
                if node.process and node.process.poll() in (-signal.SIGABRT, -signal.SIGSEGV):
                    self.launch(node)
            return condition()
        return self.cluster.wait(what, check)

    def launch(self, node: Node) -> int:
        offset = node.launch()
        if node in self.without_promise:
            node.expect_crash(b'"operation":"skip"')
        return offset

    def running(self) -> list[Node]:
        return [node for node in self.nodes if node.is_running()]

    def poison(self, user: Client | None = None, at: int = 0) -> int:
        return attempt(self.cluster.at(at, user or self.victim), "POST", "/v1/reminders", reminder(POISON))

    def halted(self, partition: int = 1, nodes: Sequence[Node] = ()) -> int:
        """Waits until these nodes, or all, are halted. Returns the entry."""
        nodes = nodes or self.nodes
        for node in nodes:
            self.wait("the partition is halted",
                      lambda: f'belfry_partition_halted{{partition="{partition}"}} 1' in node.probe("/metrics")[1])
        entry: int = fatal_lines(nodes[0])[-1]["entry"]
        return entry

    def crashes(self) -> list[int]:
        return [len(fatal_lines(node)) for node in self.nodes]

    def send(self, node: Node, user: Client, method: str, path: str, body: Any = None,
             passing: Sequence[str] = ()) -> Response:
        """Repeats a request while nodes start and leaders change, and after the errors in `passing`."""
        def respond() -> Response | None:
            with contextlib.suppress(ConnectionError), contextlib.closing(node.client(user.token)) as client:
                response = client.request(method, path, body)
                if response.status < 500 or response.code not in ("no_quorum", "timeout", "overloaded", *passing):
                    return response
            return None
        return self.wait(f"{method} {path} gets a response", respond)

    def create(self, user: Client, node: Node | None = None, passing: Sequence[str] = ()) -> Response:
        return self.send(node or self.running()[0], user, "POST", "/v1/reminders", reminder("sound"), passing)

    def write(self, user: Client, node: Node | None = None) -> None:
        self.acknowledged.append((user, ok(self.create(user, node, ["partition_halted"]))["id"]))

    def titles(self, node: Node) -> set[str]:
        page = ok(self.send(node, self.victim, "GET", "/v1/reminders", passing=["partition_halted"]))
        return {item["title"] for item in page["items"]}

    def fix(self, *nodes: Node) -> None:
        """Kills the nodes, and starts them without the bug."""
        for node in nodes:
            node.kill()
        for node in nodes:
            node.prefix = []
            self.launch(node)

    def verify(self, partition: int = 1) -> None:
        """Checks that every node has each acknowledged write, and stops the nodes to compare their hashes."""
        for node, (user, record) in itertools.product(self.nodes, self.acknowledged):
            ok(self.send(node, user, "GET", f"/v1/reminders/{record}", passing=["partition_halted"]))

        def hashes_at_one_entry() -> set[str] | None:
            self.cluster.start()
            settle(self.cluster)
            self.cluster.stop_all()
            pattern = rf"partition {partition}: applied (\d+), rows [1-9]\d*, hash (\w+)"
            found = {state for node in self.nodes for state in re.findall(pattern, operate(node, "verify"))}
            return {digest for _, digest in found} if len({entry for entry, _ in found}) == 1 else None
        assert len(self.wait("the replicas have stopped at the same entry", hashes_at_one_entry)) == 1
        assert_never_differed(self.nodes)


@contextlib.contextmanager
def outage_of(count: int, fault: str = "check", sound: Sequence[int] = (), gateways: Sequence[int] = (),
              **bug: str) -> Iterator[Outage]:
    """All nodes have the bug, except those in `sound`."""
    with Cluster(count, *FLAGS, start=False) as cluster:
        for i, node in enumerate(cluster.nodes):
            node.flags += ["--workers", str(1 + i % 2), *(["--gateway"] if i in gateways else [])]
            if count == 1:
                del node.flags[:2]  # --join
            if i not in sound:
                plant(node, fault, **bug)
        cluster.start()
        yield Outage(cluster)
