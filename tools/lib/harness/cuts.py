"""Interrupts a request after its Nth command, by a reset connection or by the death of its entry node.

    cutter = Cutter(node)                       # or a cluster; before it starts
    node.start()
    cutter.cut(admin, "PATCH", "/v1/users/ada", {"disabled": True}, after=2, by="kill")

It preloads tests/hooks/cut_shim.c, so it works with any release. Commands are counted in the order in which they reach
a log, whoever proposes them. So the outbox's deliveries count too, and earlier work should have settled. Only a node's
own housekeeping is left out.
"""
import contextlib
import http.client
import itertools
import json
import mmap
import select
import socket
import struct
import time
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any, Literal, NamedTuple

from harness import preload
from harness.client import Client
from harness.cluster import Cluster
from harness.node import Node
from harness.ports import free_ports
from harness.waiting import wait

COMMANDS_MAX = 1024  # this and the offsets: struct cut_file
_COMMANDS_AT, _IGNORED_AT = 8, 8 + 8 * COMMANDS_MAX
_COMMAND = struct.Struct("<BBHI")
# What an idle node writes, at times that no test controls. tests/e2e/tooling/cuts_test.py checks that this is all.
_SYSTEM_KIND, _SYSTEM_UNPROMPTED = 1, (2, 20, 30, 40, 42, 50)  # add_key, tick, members, run, record_term, layout
_PERIODIC_KINDS = (41, 60, 61)  # backfill, rotation, expiry
_RESET_ARRIVES_S = 0.02


class Command(NamedTuple):
    kind: int
    op: int
    partition: int
    entry: int


class CommandGate:
    """The file through which the library lists commands and holds them back."""

    def __init__(self, path: Path) -> None:
        self.path = path
        path.write_bytes(bytes(_IGNORED_AT + 256 * 256))
        with path.open("r+b") as file:
            self._shared = mmap.mmap(file.fileno(), 0)
        for op in _SYSTEM_UNPROMPTED:
            self.ignore(_SYSTEM_KIND, op)
        for kind, op in itertools.product(_PERIODIC_KINDS, range(256)):
            self.ignore(kind, op)

    def ignore(self, kind: int, op: int) -> None:
        """This command is neither counted nor held."""
        self._shared[_IGNORED_AT + 256 * kind + op] = 1

    def hold_from(self, number: int) -> None:
        """Within holding(): lets the commands before this one commit."""
        memoryview(self._shared).cast("I")[0] = number

    @contextlib.contextmanager
    def holding(self, number: int = COMMANDS_MAX + 1) -> Iterator[None]:
        """Counts commands from 1. This one is written, but the log commits nothing more until the block ends."""
        self._shared[_COMMANDS_AT:_IGNORED_AT] = bytes(_IGNORED_AT - _COMMANDS_AT)
        self.hold_from(number)
        try:
            yield
        finally:
            self.hold_from(0)

    def commands(self) -> list[Command]:
        """Those that were written during the latest holding()."""
        found = []
        for fields in _COMMAND.iter_unpack(self._shared[_COMMANDS_AT:_IGNORED_AT]):
            if not any(fields):
                break
            found.append(Command(*fields))
        return found


def reset(connection: socket.socket) -> None:
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    connection.close()
    time.sleep(_RESET_ARRIVES_S)


class Cutter(CommandGate):
    def __init__(self, target: Node | Cluster) -> None:
        """Takes effect at each node's next start. A node then keeps its port across restarts."""
        self.nodes = target.nodes if isinstance(target, Cluster) else [target]
        super().__init__(Path(self.nodes[0].dir, "cuts"))
        for node in self.nodes:
            node.prefix = ["env", "LD_PRELOAD=" + preload.library("cut_shim"), f"CUT_FILE={self.path}"]
            if node.listen.endswith(":0"):
                node.listen = f"127.0.0.1:{free_ports(1)[0]}"

    def cut(self, client: Client, method: str, path: str, body: Any = None, *, after: int,
            by: Literal["reset", "kill"] = "reset", headers: Mapping[str, str] | None = None, restart: bool = True,
            meanwhile: Callable[[], object] = lambda: None) -> bool:
        """Sends the request, and cuts it once command number `after` is in a log. False: the response came first.

        `body` is sent as JSON unless it is bytes. `meanwhile` runs just before the cut. A killed node starts again
        unless `restart` is false. Its other clients must close() their dead connections.
        """
        node = next((node for node in self.nodes if node.port == client.port), self.nodes[0])
        head = {"Authorization": "Bearer " + client.token} if client.token else {}
        if body is not None and not isinstance(body, bytes):
            body, head["Content-Type"] = json.dumps(body).encode(), "application/json"
        with self.holding(after), contextlib.closing(http.client.HTTPConnection(client.host, client.port)) as sender:
            sender.request(method, path, body, head | dict(headers or {}))
            response = select.poll()
            response.register(sender.sock, select.POLLIN)
            wait(f"command {after} or a response", lambda: len(self.commands()) >= after or response.poll(0), 20, 0.002)
            if response.poll(0):
                return False
            meanwhile()
            if by == "reset":
                reset(sender.sock)
                return True
            node.kill()
        client.close()
        if restart:
            node.start()
        return True
