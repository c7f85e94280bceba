"""Where the partitions are, as one node sees it. Nodes are named by their peer addresses."""
import contextlib
import http.client
import json
import socket
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from rig.machine import Machine
from harness import settings

NODES_MIN = 6  # fewer nodes hold everything


@dataclass(frozen=True)
class Group:
    """A partition's Raft group. Release 0.1.0 names no members; there they are those of the cluster."""
    voters: frozenset[str]
    learners: frozenset[str]
    leader: str | None
    is_held: bool  # by the node that was asked
    has_rows: bool  # there, also if it no longer serves them


@dataclass(frozen=True)
class Move:
    partition: int
    state: str
    giver: str | None
    target: str | None
    percent: int


class Layout:
    def __init__(self, page: dict[str, Any]) -> None:
        """`page` is the response to GET /v1/cluster."""
        address = {node["id"]: node.get("address", node["id"]) for node in page["nodes"]}
        self.roles: dict[str, str] = {address[node["id"]]: node["role"] for node in page["nodes"]
                                      if node.get("placement") != "gateway"}
        voters = [node["id"] for node in page["nodes"] if node["role"] == "voter"]
        self.groups = [Group(frozenset(address.get(node, node) for node in group.get("voters", voters)),
                             frozenset(address.get(node, node) for node in group.get("learners", [])),
                             address.get(group["leader"]), group.get("held", True), group["applied"] > 0)
                       for group in page["partitions"]]
        self.moves = [Move(move["partition"], move["state"], address.get(move.get("from")), address.get(move.get("to")),
                           move.get("percent", 0)) for move in page.get("moves", [])]
        self.copies: str = page.get("copies", "all")
        self.is_sharded: bool = page.get("sets", 0) > 0
        self.is_settled: bool = page.get("settled", True)
        self.survives_zone_loss: bool = page.get("zone_loss_tolerated", False)
        self.files_missing: int = sum(node.get("files_missing", 0) for node in page["nodes"])

    def survives(self, victims: Iterable[Machine]) -> bool:
        """Whether every partition keeps a majority without them."""
        gone = {victim.peer_listen for victim in victims}
        return all(2 * len(group.voters - gone) > len(group.voters) for group in self.groups)

    def is_led_by(self, machines: Iterable[Machine]) -> bool:
        return {group.leader for group in self.groups} <= {machine.peer_listen for machine in machines}

    def has_all_copies_on(self, machines: Iterable[Machine]) -> bool:
        """For a sharded cluster of at least five such machines."""
        live = {machine.peer_listen for machine in machines}
        system, *data = self.groups
        return (len(system.voters & live) == len(system.voters) == 5
                and all(len(group.voters & live) == len(group.voters) == int(self.copies) for group in data))

    def flaw(self, members: Iterable[Machine], asked: Machine) -> str | None:
        """What keeps this from being the final layout of these members. It checks the rules itself."""
        addresses = {member.peer_listen for member in members}
        system, *data = self.groups
        sets = {group.voters for group in data}
        if set(self.roles) != addresses:
            return f"the members are {sorted(self.roles)}"
        if len(system.voters) != (5 if len(addresses) >= 5 else 3):
            return f"the system partition has {len(system.voters)} voters"
        if self.is_sharded != (self.copies != "all" and len(addresses) >= NODES_MIN):
            return f"{len(addresses)} nodes with copies = {self.copies} have {'' if self.is_sharded else 'no '}sets"
        if not self.is_settled:
            return f"partitions are moving: {self.moves}"
        if not self.is_sharded:
            return None if sets == {system.voters} else "the partitions have different voters"
        copies = int(self.copies)
        if (any(group.learners or len(group.voters) != copies for group in data)
                or len(sets) != min(len(addresses) // copies, len(data))
                or len(frozenset[str]().union(*sets) & addresses) != copies * len(sets)):
            return f"the partitions are not on disjoint sets of {copies}: {data}"
        if any({group.is_held, group.has_rows} != {asked.peer_listen in group.voters} for group in data):
            return f"it does not hold exactly its own partitions: {data}"
        return f"{self.files_missing} copies of files are missing" if self.files_missing else None


def request(asked: Machine, method: str, path: str = "") -> tuple[int, dict[str, Any]]:
    """Sends a request below /v1/cluster to the node's local socket, as commands do. Status 0 means no response."""
    with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(3 * settings.SLOW)
        with contextlib.suppress(OSError, http.client.HTTPException):
            connection.sock.connect(f"{asked.data}/belfry.sock")
            connection.request(method, "/v1/cluster" + path)
            response = connection.getresponse()
            return response.status, json.load(response) if "json" in response.getheader("Content-Type", "") else {}
    return 0, {}


def read(asked: Machine) -> Layout | None:
    """None if the node does not respond, or knows no members yet."""
    _, page = request(asked, "GET")
    return Layout(page) if page.get("nodes") else None
