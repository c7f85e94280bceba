"""Several nodes on the loopback interface that form one cluster.

    with Cluster(3) as cluster:                 # bootstrapped and ready
        cluster.kill(0)
        cluster.launch(0); cluster.wait_ready(0)
"""
import datetime
import re
import signal
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import TypeVar

from harness import settings
from harness.client import Client
from harness.node import Node
from harness.ports import free_ports
from harness.waiting import wait

T = TypeVar("T")


class Cluster:
    """Methods name a node by its index in `nodes`."""
    storage: Node | None = None  # the node that holds the data, if `nodes` are gateways (gateway.py)

    def __init__(self, count: int = 3, *flags: str, start: bool = True) -> None:
        ports = free_ports(2 * count)
        peers = [f"127.0.0.1:{port}" for port in ports[count:]]
        self.nodes = [self.new_node("--join", ",".join(peers), *flags) for _ in peers]
        for node, port, peer in zip(self.nodes, ports, peers):
            node.port, node.listen, node.peer_listen = port, f"127.0.0.1:{port}", peer
        if start:
            try:
                self.start()
            except BaseException:
                self.close()
                raise

    def new_node(self, *flags: str) -> Node:
        return Node(*flags)

    def add_facade(self, facade: str) -> list[int]:
        """Gives each node a listener of this facade from its next start on. Returns their ports."""
        ports = free_ports(len(self.nodes))
        for node, port in zip(self.nodes, ports):
            node.flags += ["--listen", f"127.0.0.1:{port},facade={facade}"]
        return ports

    def __enter__(self) -> "Cluster":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    # ---- starting and stopping ----

    def launch(self, i: int) -> None:
        """Starts a node without waiting."""
        self.nodes[i].launch()

    def start(self, order: Iterable[int] | None = None, pause: Callable[[], float] = lambda: 0.0) -> float:
        """Starts the nodes that are down, in this order. Returns the seconds from the last launch to readiness."""
        is_new = all(node.process is None and node.binary is None for node in self.nodes)
        for i in order or range(len(self.nodes)):
            if not self.is_running(i):
                time.sleep(pause())
                self.launch(i)
        launched = time.monotonic()
        self.wait_ready(*self.running())
        seconds = time.monotonic() - launched
        if is_new and len(self.running()) == len(self.nodes):
            self.wait_upgraded()
        return seconds

    def wait_upgraded(self) -> None:
        """A new cluster is ready a moment before its nodes know each other's releases, which new features need."""
        for i in self.running():
            self.wait(f"node {i} has all features",
                      lambda: "\nbelfry_upgrade_pending 1" not in self.get(i, "/metrics")[1])

    def is_running(self, i: int) -> bool:
        return self.nodes[i].is_running()

    def running(self) -> list[int]:
        return [i for i in range(len(self.nodes)) if self.is_running(i)]

    def kill(self, i: int) -> None:
        self.nodes[i].kill()

    def stop(self, i: int) -> None:
        self.nodes[i].stop()

    def stop_all(self) -> None:
        """Sends SIGTERM to all nodes at once; each must stop gracefully."""
        running = [self.nodes[i] for i in self.running()]
        for node in running:
            node.send_signal(signal.SIGTERM)
        for node in running:
            node.stop()

    def close(self) -> None:
        """Kills the nodes. Only a graceful stop finds leaks, so under ASan a healthy cluster gets one."""
        try:
            for i in self.running():
                self.nodes[i].go_on()
            if settings.CHECKS_LEAKS and all(node.is_running() and node.is_ready() for node in self.nodes):
                self.stop_all()
        finally:
            for node in self.nodes:
                if node.is_running():
                    node.kill()
                node.close()

    # ---- health and leadership ----

    def get(self, i: int, path: str, timeout: float = 5) -> tuple[int, str]:
        """Returns status and text, or (0, "") if the node does not respond."""
        return self.nodes[i].probe(path, timeout)

    def diagnose(self) -> str:
        states = [f"{i}: {node.probe('/readyz?verbose')} {node.probe('/v1/cluster')}"
                  for i, node in enumerate(self.nodes)]
        return "\n".join(states + [node.log_tail() for node in self.nodes if node.process])

    def wait(self, what: str, condition: Callable[[], T | None], timeout: float = 30) -> T:
        """Like harness.wait, with the state and log of each node in the error."""
        return wait(what, condition, timeout, 0.02, self.diagnose)

    def wait_ready(self, *which: int, timeout: float = 30) -> None:
        def is_ready(i: int) -> bool:
            if not self.is_running(i):
                raise AssertionError(f"node {i} ended:\n{self.nodes[i].log_text()[-3000:]}")
            return self.get(i, "/readyz")[0] == 200
        for i in which or range(len(self.nodes)):
            self.wait(f"node {i} is ready", lambda: is_ready(i), timeout)

    def leads(self, i: int) -> set[int]:
        return self.nodes[i].leads()

    def leader(self, partition: int, timeout: float = 30) -> int:
        """Waits until exactly one node leads the partition, and returns it."""
        def sole_leader() -> list[int] | None:
            leaders = [i for i in self.running() if partition in self.leads(i)]
            return leaders if len(leaders) == 1 else None
        return self.wait(f"partition {partition} has one leader", sole_leader, timeout)[0]

    def wait_led(self, partitions: int = 17, timeout: float = 30) -> list[int]:
        """Waits until every partition has exactly one leader. Returns how many each node leads."""
        def counts() -> list[int] | None:
            led = [self.leads(i) for i in range(len(self.nodes))]
            distinct = {partition for own in led for partition in own}
            return [len(own) for own in led] if sum(map(len, led)) == partitions == len(distinct) else None
        return self.wait("every partition has one leader", counts, timeout)

    def wait_spread(self, shares: Sequence[int] = (5, 6, 6), timeout: float = 30) -> None:
        """Waits until the nodes lead this many partitions, in any order. At even shares leaders stay where they are."""
        self.wait(f"the nodes lead {shares} partitions", lambda: sorted(self.wait_led()) == sorted(shares), timeout)

    def most_leading(self) -> int:
        return max(range(len(self.nodes)), key=lambda i: len(self.leads(i)))

    def logged(self, message: str, since: float) -> Iterator[tuple[float, str]]:
        """Yields Unix time and detail of each log line with this message, from `since` on."""
        for node in self.nodes:
            for line in node.log_text().splitlines():
                found = f'"msg":"{message}"' in line and re.search(r'"ts":"([^"]+)Z".*"detail":"([^"]*)', line)
                if found:
                    at = datetime.datetime.fromisoformat(found[1] + "+00:00").timestamp()
                    if at >= since - 0.001:  # the log has milliseconds
                        yield at, found[2]

    def elections(self, since: float) -> dict[int, float]:
        """Maps each partition that elected a leader from `since` on to the time of its first election."""
        first: dict[int, float] = {}
        for at, detail in self.logged("elected leader of a partition", since):
            partition = int(re.findall(r"\d+", detail)[0])
            first[partition] = min(at, first.get(partition, at))
        return first

    # ---- clients ----

    def signup(self, i: int, name: str) -> Client:
        return self.nodes[i].signup(name)

    def at(self, i: int, client: Client) -> Client:
        """A client of the same account at another node."""
        return self.nodes[i].client(client.token)
