"""Sends requests to a cluster: the list of nodes, connections, timeouts, failover and retries."""
import dataclasses
import json
import math
import random
import re
import ssl
import threading
import time
from collections.abc import Mapping, Sequence
from email.message import Message
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from typing import Any

from belfry_client.errors import BelfryError, refusal, unreachable
from belfry_client.forks import PerProcess

DISCOVER_EVERY_S, DISCOVER_RETRY_S = 60, 5
IDLE_S = 30  # a node closes a connection after 75 s without a request
IdleConnections = dict[str, list[tuple[float, HTTPConnection]]]  # by node, each with the time of its last use


@dataclasses.dataclass(frozen=True)
class Request:
    target: str
    method: str = "GET"
    headers: Mapping[str, str] = dataclasses.field(default_factory=dict, repr=False)
    body: bytes | None = dataclasses.field(default=None, repr=False)
    retry: str = "safe"  # see generating/operations.py
    timeout: float | None = None
    retry_for: float | None = None


@dataclasses.dataclass
class Response:
    status: int
    headers: Message
    body: Any


def backoff(failures: int) -> float:
    """The pause after so many failures in a row: exponential, with jitter, at most two seconds."""
    return min(0.025 * (1 << min(failures, 7)), 2) * random.uniform(0.5, 1)


def jittered(retry_after: float, left: float = math.inf) -> float:
    """Adds up to half, as far as time is `left`, so that clients that were refused together do not return together."""
    return retry_after + random.random() * max(0, min(retry_after / 2, left - retry_after))


def origin(address: str) -> str:
    if not re.fullmatch(r"https?://(\[[\da-fA-F:.]+\]|[\w.-]+)(:\d{1,5})?/?", address):
        raise ValueError(f"{address!r} is not the URL of a node, like https://n1.example.org or http://localhost:8080")
    return address.removesuffix("/").lower()


class Transport:
    """Any thread may use it, also after a fork."""

    def __init__(self, nodes: str | Sequence[str], timeout: float, retry_for: float, discover: bool,
                 tls: ssl.SSLContext | None) -> None:
        self._given = [origin(address.strip()) for address in (nodes.split(",") if isinstance(nodes, str) else nodes)]
        if not self._given:
            raise ValueError("nodes needs the URL of at least one node")
        self.nodes = list(dict.fromkeys(self._given))
        self.current = self.nodes[0]
        self.timeout, self.retry_for, self._tls = timeout, retry_for, tls
        self._discover_at = -math.inf if discover else math.inf
        self._pool: PerProcess[IdleConnections] = PerProcess(dict)
        self._lock = PerProcess(threading.Lock)

    @property
    def _idle(self) -> IdleConnections:
        return self._pool.get()

    def leave(self, node: str) -> None:
        """Moves on from a node that has failed, unless another request has done so."""
        with self._lock.get():
            for _, connection in self._idle.pop(node, []):
                connection.close()
            if node == self.current:
                following = self.nodes.index(node) + 1 if node in self.nodes else 0
                self.current = self.nodes[following % len(self.nodes)]

    def close(self) -> None:
        with self._lock.get():
            while self._idle:
                for _, connection in self._idle.popitem()[1]:
                    connection.close()

    def connect(self, node: str, timeout: float) -> HTTPConnection:
        scheme, _, address = node.partition("://")
        if scheme == "http":
            return HTTPConnection(address, timeout=timeout)
        self._tls = self._tls or ssl.create_default_context()
        return HTTPSConnection(address, timeout=timeout, context=self._tls)

    def _reuse(self, node: str, timeout: float) -> HTTPConnection | None:
        with self._lock.get():
            while self._idle.get(node):
                since, connection = self._idle[node].pop()
                if connection.sock and time.monotonic() - since < IDLE_S:
                    connection.sock.settimeout(timeout)
                    return connection
                connection.close()
        return None

    def exchange(self, node: str, request: Request) -> Response:
        """One request to one node. Raises BelfryError unless the status is 2xx or 304."""
        timeout = request.timeout or self.timeout
        connection = self._reuse(node, timeout) or self.connect(node, timeout)
        try:
            connection.request(request.method, request.target, request.body, dict(request.headers))
            received = connection.getresponse()
            response = Response(received.status, received.headers, received.read())
        except (OSError, HTTPException) as error:
            connection.close()
            raise unreachable(node, error) from error
        with self._lock.get():
            self._idle.setdefault(node, []).append((time.monotonic(), connection))
        if response.status >= 300 and response.status != 304:
            raise refusal(response.status, response.headers, response.body)
        return response

    def send(self, request: Request) -> Response:
        """Repeats a request at one node after another, as far as `request.retry` allows."""
        deadline = time.monotonic() + (self.retry_for if request.retry_for is None else request.retry_for)
        not_before: dict[str, float] = {}
        failures, may_be_done = 0, False
        while True:
            node, sent = self.current, False
            try:
                if request.retry == "once":
                    self.exchange(node, Request("/livez"))
                sent = True
                response = self.exchange(node, request)
                self.discover(node)
                return response
            except BelfryError as error:
                if request.retry == "delete" and may_be_done and error.status == 404:
                    return Response(204, Message(), b"")
                error.uncertain = may_be_done = may_be_done or (sent and error.uncertain)
                if not error.transient:
                    raise
                if error.status == 0 or error.status >= 500:
                    self.leave(node)
                now = time.monotonic()
                not_before[node] = now + jittered(error.retry_after, deadline - now)
                pause = max(backoff(failures), not_before.get(self.current, now) - now)
                if (request.retry == "once" and may_be_done) or now + pause > deadline:
                    raise
            time.sleep(pause)
            failures += 1

    def discover(self, node: str) -> None:
        """Learns the other nodes from one that has just responded. A node reached by TLS cannot name one without it."""
        if time.monotonic() < self._discover_at:
            return
        self._discover_at = time.monotonic() + DISCOVER_EVERY_S
        try:
            urls = [origin(url) for url in json.loads(self.exchange(node, Request("/v1/nodes")).body)["urls"]]
        except (BelfryError, ValueError, KeyError, TypeError):  # the known nodes still serve
            self._discover_at = time.monotonic() + DISCOVER_RETRY_S
            return
        learned = [url for url in urls if url.startswith("https:") or node.startswith("http:")]
        with self._lock.get():
            self.nodes = list(dict.fromkeys(self._given + learned))
