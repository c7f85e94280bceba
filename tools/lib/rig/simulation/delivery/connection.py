"""A request that waits: an event stream or a long poll."""
import contextlib
import json
import socket
from collections.abc import Iterator
from typing import Any

from rig.workloads.api import Address, User

SILENCE_S = 40  # longer than a long poll, and than the time between a stream's heartbeats


class Connection:
    """One request at a time. A failure ends the response early. HTTP/1.0 keeps the body free of chunks."""

    def __init__(self, user: User) -> None:
        self.user = user
        self.address: Address | None = None
        self._socket: socket.socket | None = None

    def lines(self, address: Address, path: str, body: Any = None, last_id: str = "") -> Iterator[bytes]:
        """Yields the body of a successful response."""
        content, self.address = "" if body is None else json.dumps(body), address
        head = [f"{'POST' if content else 'GET'} /v1{path} HTTP/1.0", f"Authorization: Bearer {self.user.token}"]
        head += ["Content-Type: application/json", f"Content-Length: {len(content)}"] if content else []
        head += [f"Last-Event-ID: {last_id}"] if last_id else []
        with contextlib.suppress(OSError), socket.create_connection(address, SILENCE_S) as self._socket:
            self._socket.sendall("\r\n".join([*head, "", content]).encode())
            with self._socket.makefile("rb") as response:
                if b" 200 " in response.readline():
                    while response.readline().strip():
                        pass
                    yield from response

    def events(self, address: Address, path: str, last_id: str = "") -> Iterator[dict[str, str]]:
        """Yields the fields of each complete event."""
        fields: dict[str, str] = {}
        for line in self.lines(address, path, last_id=last_id):
            if line == b"\n":
                yield fields
                fields = {}
            else:
                name, _, value = line.decode().rstrip().partition(": ")
                fields[name] = value

    def hang_up(self) -> None:
        """From another thread. The node then closes the connection."""
        if self._socket:
            with contextlib.suppress(OSError):
                self._socket.shutdown(socket.SHUT_WR)
