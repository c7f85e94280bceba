"""Sends requests to a cluster: the list of nodes, connections, timeouts, failover and retries."""
import contextlib
import dataclasses
import json
import math
import random
import re
import ssl
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from email.message import Message
from http.client import HTTPException
from typing import Any

from belfry_client.deadlines import ENDS_AT, too_late
from belfry_client.errors import BelfryError, is_foreign, refusal, unreachable
from belfry_client.forks import PerProcess
from belfry_client.leaders import Leaders
from belfry_client.reasons import redacted
from belfry_client.runtime import Connection, Runtime

DISCOVER_EVERY_S, DISCOVER_RETRY_S, PROBE_S, ATTEMPT_S_MIN = 60, 5, 2, 0.1
IDLE_S = 30  # a node closes a connection after 75 s without a request
NODE_URL = re.compile(r"(https?)://((?:\[[\da-fA-F:.]+\]|[\w.-]+)(?::\d{1,5})?)((?:/[\w.~%+-]+)*)/?")
IdleConnections = dict[str, list[tuple[float, Connection]]]  # by node, each with the time of its last use


@dataclasses.dataclass
class RetryBody:
    """Replaces a request's body once an attempt may have taken effect, also in later attempts with new credentials."""
    encode: Callable[[], bytes]
    is_due: bool = False


@dataclasses.dataclass(frozen=True)
class Request:
    target: str
    method: str = "GET"
    headers: Mapping[str, str] = dataclasses.field(default_factory=dict, repr=False)
    body: bytes | None = dataclasses.field(default=None, repr=False)
    retry: str = "safe"  # see generating/operations.py
    timeout: float | None = None
    retry_for: float | None = None
    returns_json: bool = False
    retry_body: RetryBody | None = None
    on_failure: Callable[[BelfryError], None] | None = None  # gets each attempt's error; may raise it to end retries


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


def parts_of(url: str) -> tuple[str, str, str]:
    """A node's scheme, its address, and the path under which a proxy serves it."""
    if not (parts := NODE_URL.fullmatch(url)) or parts[3].endswith("/v1"):
        raise ValueError(f"{redacted(url)!r} is not the URL of a node, like https://n1.example.org or "
                         "http://localhost:8080")
    return parts[1], parts[2].lower(), parts[3]


def base_of(url: str) -> str:
    return "{}://{}{}".format(*parts_of(url))


class Transport:
    """Any thread may use it, also after a fork."""

    def __init__(self, runtime: Runtime, nodes: str | Sequence[str], timeout: float, retry_for: float, discover: bool,
                 tls: ssl.SSLContext | None, leader_hints: bool) -> None:
        self._given = [base_of(url.strip()) for url in (nodes.split(",") if isinstance(nodes, str) else nodes)]
        if not self._given:
            raise ValueError("nodes needs the URL of at least one node")
        self.nodes = list(dict.fromkeys(self._given))
        self.current = self.nodes[0]
        self.runtime, self.timeout, self.retry_for, self._tls = runtime, timeout, retry_for, tls
        self._discover_at = -math.inf if discover else math.inf
        self._pool: PerProcess[IdleConnections] = PerProcess(dict)
        self._lock = PerProcess(threading.Lock)
        self._follows_hints, self._leaders = leader_hints, Leaders()

    @property
    def _idle(self) -> IdleConnections:
        return self._pool.get()

    def leave(self, node: str) -> None:
        """Moves on from a node that has failed, unless another request has done so."""
        self._leaders.distrust(node)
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

    def _reuse(self, node: str, timeout: float) -> Connection | None:
        with self._lock.get():
            while self._idle.get(node):
                since, connection = self._idle[node].pop()
                if connection.is_reusable() and time.monotonic() - since < IDLE_S:
                    connection.timeout = timeout
                    return connection
                connection.close()
        return None

    async def open(self, node: str, request: Request) -> tuple[Connection, Response]:
        """One request to one node, up to the head of a successful response. The caller reads or closes."""
        (scheme, address, prefix), timeout = parts_of(node), request.timeout or self.timeout
        if scheme == "https":
            self._tls = self._tls or ssl.create_default_context()
        connection = (self._reuse(node, timeout)
                      or self.runtime.connect(address, self._tls if scheme == "https" else None, timeout))
        try:
            status, headers = await connection.request(request.method, prefix + request.target, request.headers,
                                                       request.body)
        except BaseException as error:
            connection.close()
            if isinstance(error, (OSError, HTTPException)):
                raise unreachable(node, error) from error
            raise
        if status >= 300 and status != 304:
            raise refusal(status, headers, await self._read(node, connection))
        return connection, Response(status, headers, None)

    async def _read(self, node: str, connection: Connection) -> bytes:
        try:
            body = await connection.read()
        except BaseException as error:
            connection.close()
            if isinstance(error, (OSError, HTTPException)):
                raise unreachable(node, error) from error
            raise
        with self._lock.get():
            self._idle.setdefault(node, []).append((time.monotonic(), connection))
        return body

    async def exchange(self, node: str, request: Request) -> Response:
        """One request to one node. Raises BelfryError unless the status is 2xx or 304."""
        connection, response = await self.open(node, request)
        response.body = await self._read(node, connection)
        return response

    async def _attempt(self, node: str, request: Request) -> Response:
        """A node is left if a proxy responds in its place."""
        try:
            response = await self.exchange(node, request)
        except BelfryError as error:
            if is_foreign(error) and error.status < 400:
                self.leave(node)
            raise
        if request.returns_json and response.headers.get("Content-Type", "").startswith("text/html"):
            self.leave(node)
        await self.discover(node)
        if self._follows_hints:
            self._leaders.learn(request.target, response.headers.get("X-Belfry-Leader"), self.nodes)
        return response

    def _probe(self, node: str) -> None:
        async def probe() -> None:
            with contextlib.suppress(BelfryError):
                await self.exchange(node, Request("/readyz", timeout=PROBE_S))
                self._leaders.trust(node)
        self.runtime.in_background(probe)

    async def send(self, request: Request) -> Response:
        """Repeats a request at one node after another, as far as `request.retry` allows."""
        now, ends_at = time.monotonic(), ENDS_AT.get()
        if now >= ends_at:
            raise too_late("nothing was sent")
        deadline = min(now + (self.retry_for if request.retry_for is None else request.retry_for), ends_at)
        leader = None if request.retry == "once" else self._leaders.find(request.target, self.nodes, self._probe)
        not_before: dict[str, float] = {}
        failures, may_be_done = 0, False
        while True:
            node, sent, began = leader or self.current, False, time.monotonic()
            is_hinted, leader = node != self.current and leader is not None, None
            if request.retry_body and request.retry_body.is_due:
                request = dataclasses.replace(request, body=request.retry_body.encode(), retry_body=None)
            try:
                if request.retry == "once":
                    await self.exchange(node, Request("/livez"))
                sent = True
                return await self._attempt(node, request)
            except BelfryError as error:
                if request.on_failure:
                    request.on_failure(error)
                if request.retry == "delete" and may_be_done and error.status == 404:
                    return Response(204, Message(), b"")
                error.uncertain = may_be_done = may_be_done or (sent and error.uncertain)
                now, is_down = time.monotonic(), error.transient and (error.status == 0 or error.status >= 500)
                if request.retry_body:
                    request.retry_body.is_due = is_down or is_foreign(error)
                if is_hinted and (is_down or is_foreign(error)) and now < ends_at:
                    self.leave(node)
                    continue  # a hint must not cost the call one of its own attempts
                if not error.transient:
                    raise
                if is_down:
                    self.leave(node)
                not_before[node] = now + jittered(error.retry_after, deadline - now)
                pause = max(backoff(failures), not_before.get(self.current, now) - now)
                # An attempt that the deadline cuts short would replace the node's response with an uncertain timeout.
                needed = ATTEMPT_S_MIN + (0 if error.status == 0 else 2 * (now - began))
                if (request.retry == "once" and may_be_done) or now + pause > min(deadline, ends_at - needed):
                    raise
            await self.runtime.sleep(pause)
            failures += 1

    async def discover(self, node: str) -> None:
        """Learns the other nodes from one that has just responded. A node reached by TLS cannot name one without it."""
        if time.monotonic() < self._discover_at:
            return
        self._discover_at = time.monotonic() + DISCOVER_EVERY_S
        try:
            urls = [base_of(url) for url in json.loads((await self.exchange(node, Request("/v1/nodes"))).body)["urls"]]
        except (BelfryError, ValueError, KeyError, TypeError):  # the known nodes still serve
            self._discover_at = time.monotonic() + DISCOVER_RETRY_S
            return
        learned = [url for url in urls if url.startswith("https:") or node.startswith("http:")]
        with self._lock.get():
            self.nodes = list(dict.fromkeys(self._given + learned))
