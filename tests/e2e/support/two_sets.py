"""Six nodes in two sets, of which one is to be lost, and records that lie in a chosen set."""
import hashlib
import itertools
import json
from typing import Any

from harness import Client, Cluster, Node, Response, wait
from harness.cli import operate
from harness.client import ok
from harness.records import partition_of

PARTITIONS = 4
FLAGS = ("--partitions", str(PARTITIONS), "--workers", "1", "--limits", "off", "--replace-after-s", "3600")
TRIES_MAX = 64


def partition_of_name(name: str, partitions: int = PARTITIONS) -> int:
    """As partition_of_name() in actors/kind.c. A username has the prefix u, and an email address e."""
    digest = hashlib.blake2b((4).to_bytes(8, "little") + b"name" + name.encode(), digest_size=16).digest()
    return 1 + int.from_bytes(digest[:8], "big") % partitions


class TwoSets:
    """`lost` and `kept` are partitions. The set that is lost has two of the system partition's five voters."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        system, *data = cluster.wait("there are two sets", self._voters, 120)
        self.doomed = min(data, key=lambda voters: len(voters & system))
        self.lost = {number for number, voters in enumerate(data, 1) if voters == self.doomed}
        self.kept = set(range(1, PARTITIONS + 1)) - self.lost
        self.survivors = [node for i, node in enumerate(cluster.nodes) if i not in self.doomed]
        self.node = self.survivors[0]
        cluster.wait_led(PARTITIONS + 1)

    def _voters(self) -> list[frozenset[int]] | None:
        view = json.loads(operate(self.cluster.nodes[0], "nodes", "-o", "json"))
        by_address = {node.peer_listen: i for i, node in enumerate(self.cluster.nodes)}
        index = {node["id"]: by_address[node["address"]] for node in view["nodes"]}
        voters = [frozenset(index[voter] for voter in partition["voters"]) for partition in view["partitions"]]
        is_placed = len(voters[0]) == 5 and sorted(itertools.chain(*set(voters[1:]))) == list(range(6))
        return voters if view["settled"] and is_placed else None

    def lose(self) -> None:
        for i in self.doomed:
            self.cluster.kill(i)

    def name(self, prefix: str, partitions: set[int]) -> str:
        """A topic's name whose first partition is one of these."""
        return next(name for n in itertools.count() if partition_of_name(name := f"{prefix}{n}") in partitions)

    def username(self, prefix: str, partitions: set[int]) -> str:
        """The name and its address at example.org lie in these partitions."""
        return next(name for n in itertools.count()
                    if {partition_of_name("u" + (name := f"{prefix}{n}")),
                        partition_of_name(f"e{name}@example.org")} <= partitions)

    def signup(self, name: str, partitions: set[int]) -> Client:
        """An account is placed at random, so it is deleted and made again until it lies in one of these."""
        for _ in range(TRIES_MAX):
            user = self.node.signup(name)
            if partition_of(user.user["id"]) in partitions:
                return user
            ok(user.delete_account())
        raise AssertionError(f"no account was placed in {partitions}")


def served(node: Node, token: str | None, method: str, path: str, body: Any = None) -> Response:
    """The response to a request that is safe to repeat, once elections and moves let it through."""
    def attempt() -> Response | None:
        response = node.client(token).request(method, path, body)
        return response if response.status < 500 else None
    return wait(f"{method} {path} is served", attempt)
