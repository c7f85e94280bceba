"""Reads Server-Sent Events, and resumes them at another node after a failure."""
import contextlib
import dataclasses
import json
import os
import time
from collections.abc import Callable, Generator, Iterator, Sequence
from http.client import HTTPException, HTTPResponse
from typing import Any
from urllib.parse import quote

from belfry_client.credentials import Credentials
from belfry_client.errors import BelfryError, refusal, unreachable
from belfry_client.transport import Request, Transport, backoff, jittered

HEARTBEAT_S = 15


@dataclasses.dataclass(frozen=True)
class Event:
    event: str
    data: Any
    cursor: str | None


def blocks(response: HTTPResponse) -> Iterator[dict[str, str]]:
    """Yields the fields of each block; a comment has the name "". Ends when the connection does."""
    block: dict[str, str] = {}
    with contextlib.suppress(OSError, HTTPException):
        while (line := response.readline()).endswith(b"\n"):
            if line == b"\n":
                yield block
                block = {}
            else:
                name, _, value = line[:-1].decode().partition(":")
                block[name] = value.removeprefix(" ")


class EventStream:
    def __init__(self, transport: Transport, credentials: Credentials, cursor: str | None, channels: Sequence[str],
                 idle: float | None) -> None:
        self._transport, self._credentials, self._cursor = transport, credentials, cursor
        self._target = "/v1/events" + ("?channels=" + ",".join(map(quote, channels)) if channels else "")
        self._idle = idle or HEARTBEAT_S + transport.timeout
        self._node = transport.current

    def _open(self, headers: dict[str, str], cleanup: contextlib.ExitStack) -> HTTPResponse:
        self._node = self._transport.current
        connection = self._transport.connect(self._node, self._transport.timeout)
        cleanup.callback(connection.close)
        try:
            connection.request("GET", self._target,
                               headers=headers | ({"Last-Event-ID": self._cursor} if self._cursor else {}))
            socket = connection.sock  # the connection forgets it if the response says "Connection: close"
            response = connection.getresponse()
            cleanup.callback(response.close)
            if response.status != 200:
                raise refusal(response.status, response.headers, response.read())
            socket.settimeout(self._idle)
        except (OSError, HTTPException) as error:
            raise unreachable(self._node, error) from error
        self._transport.discover(self._node)
        return response

    def _is_cut_off(self) -> bool:
        """A node that is cut off from the others sends heartbeats, but no events."""
        try:
            if len(self._transport.nodes) > 1:
                self._transport.exchange(self._node, Request("/readyz"))
            return False
        except BelfryError:
            return True

    def read(self, on_cursor: Callable[[str], object] | None) -> Generator[Event, None, None]:
        failures = 0
        while True:
            with contextlib.ExitStack() as cleanup:
                response, pause, pid = None, 0.0, os.getpid()
                try:
                    response = self._credentials.authorized(lambda headers: self._open(headers, cleanup))
                except BelfryError as error:
                    if not error.transient:
                        raise
                    pause = jittered(error.retry_after)
                for block in blocks(response) if response else ():
                    name = block.get("event")
                    if name == "stream.end" or ("" in block and self._is_cut_off()):
                        break
                    if name and name != "stream.position":
                        failures = 0
                        yield Event(name, json.loads(block["data"]), block.get("id"))
                    if block.get("id"):
                        self._cursor = block["id"]
                        if on_cursor:
                            on_cursor(block["id"])
                    if os.getpid() != pid:  # after a fork, the connection is the parent's
                        break
            self._transport.leave(self._node)
            time.sleep(max(pause, backoff(failures)))
            failures += 1
