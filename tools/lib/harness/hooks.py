"""The client of the test hooks (tests/hooks/): advances the cluster's time, and waits until nodes are quiescent.

A target is a node or a cluster. Its binary must be a test build: build/belfry_hooks, or belfry of a sanitizer build.
"""
import contextlib
import http.client
import socket
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from harness.cluster import Cluster
from harness.metrics import Metrics
from harness.node import Node
from harness.settings import SLOW

_OFFSET_MAX_MS = 100 * 365 * 24 * 3600 * 1000  # as in tests/hooks/advance.c
_RESPONSE_S = 30 * SLOW  # beyond the time for which a hook is told to wait
_ROUND_PAUSE_S = 0.01

Target = Node | Cluster


class HookError(AssertionError):
    """A hook is missing, refused the request, or timed out."""


def advance(target: Target, *, seconds: float = 0, minutes: float = 0, hours: float = 0, days: float = 0) -> None:
    """Moves the cluster's time and date forward for good. Call settle() to wait for what becomes due.

    Delays, leases, retention, tokens (15 minutes), sessions, reminders and retries follow. Timeouts of elections,
    connections and requests stay in real time. A command in flight during a jump of over two minutes is refused as
    stale. Stopped nodes get the new time when they start; before a new node joins, advance(cluster) gives it the time.
    """
    by_ms = round((((days * 24 + hours) * 60 + minutes) * 60 + seconds) * 1000)
    offset_ms = _offset_ms(target) + by_ms
    if by_ms < 0 or offset_ms > _OFFSET_MAX_MS:
        raise ValueError(f"cannot advance by {by_ms} ms: time goes only forward, by up to 100 years in all")
    for node in _nodes(target):
        staged = _offset_file(node).with_suffix(".staged")
        staged.write_text(str(offset_ms))
        staged.replace(_offset_file(node))  # atomic: another thread may be reading it
    for node in _running(target):
        post_as_operator(node, "/test/advance", 0)


def now_ms(target: Target) -> int:
    """The target's date in milliseconds since 1970: this machine's, plus all advances."""
    return time.time_ns() // 1_000_000 + _offset_ms(target)


@contextlib.contextmanager
def hashing_paused(target: Target) -> Iterator[None]:
    """Holds back password hashes, so that a login stays at its password check until the block ends."""
    with contextlib.ExitStack() as resume:
        for node in _running(target):
            path = Path(f"{node.data}.hashing-paused")
            path.touch()
            resume.callback(path.unlink)
        yield


def settle(target: Target, timeout: float = 20) -> None:
    """Returns when commits are applied, outboxes are empty, due alarms and background jobs (webhooks, mail, scripts)
    have run, and the text log is flushed. For a cluster, all running nodes have then applied the same entries. The
    next scrape of /metrics has new statistics.

    Raises HookError with what is still busy after `timeout` seconds, stretched by BELFRY_SLOW.
    """
    deadline = time.monotonic() + timeout * SLOW
    nodes = _running(target)
    if not nodes:
        raise HookError("settle: no node is running")
    if isinstance(target, Node) and target.storage is None:
        _settle_node(nodes[0], deadline)
        return
    previous = None
    while True:  # one node's work may give another new work, so two rounds in a row must find the same
        current = [_settle_node(node, deadline) for node in nodes]
        busy = _disagreements(current)
        if not busy and current == previous:
            return
        if time.monotonic() > deadline and (busy or previous is not None):
            raise HookError("settle timed out:\n" + "\n".join(busy or ["new commands keep coming"]))
        if busy:
            time.sleep(_ROUND_PAUSE_S)
        previous = current


def last_entries(node: Node) -> list[int]:
    """Settles the node, and returns the index of its last entry in each partition."""
    return [index for index, _ in _settle_node(node, time.monotonic() + _RESPONSE_S)]


def _settle_node(node: Node, deadline: float) -> list[tuple[int, str]]:
    """For each partition: the node's last entry, and its role: leader, follower, or outside the group."""
    left = max(0.0, deadline - time.monotonic())
    lines = post_as_operator(node, f"/test/settle?timeout_ms={round(left * 1000)}", left).splitlines()
    return [(int(index), role) for index, role in map(str.split, lines)]


def _disagreements(reports: list[list[tuple[int, str]]]) -> list[str]:
    found = []
    for partition, replicas in enumerate(zip(*reports)):
        indexes = [index for index, role in replicas if role != "outside"]
        leaders = sum(role == "leader" for _, role in replicas)
        if leaders != 1:
            found.append(f"partition {partition}: {leaders} leaders")
        if len(set(indexes)) > 1:
            found.append(f"partition {partition}: the replicas are at entries {indexes}")
    return found


def _nodes(target: Target) -> Sequence[Node]:
    nodes = target.nodes if isinstance(target, Cluster) else [target]
    return [target.storage, *nodes] if target.storage else nodes


def _running(target: Target) -> list[Node]:
    return [node for node in _nodes(target) if node.is_running()]


def _offset_file(node: Node) -> Path:
    return Path(f"{node.data}.advanced")


def _offset_ms(target: Target) -> int:
    return max((int(path.read_text()) for path in map(_offset_file, _nodes(target)) if path.exists()), default=0)


def operator_metrics(node: Node) -> Metrics:
    """A scrape that names all topics, unlike Node.metrics(). It works with any build."""
    return Metrics(_send_as_operator(node, "GET", "/metrics", 0))


def post_as_operator(node: Node, path: str, wait_s: float) -> str:
    return _send_as_operator(node, "POST", path, wait_s)


def _send_as_operator(node: Node, method: str, path: str, wait_s: float) -> str:
    hook = path.removeprefix("/test/").partition("?")[0]
    with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(wait_s + _RESPONSE_S)
        try:
            connection.sock.connect(f"{node.data}/belfry.sock")
            connection.request(method, path)
            response = connection.getresponse()
            text = response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            raise HookError(f"{hook}: no response from the node of {node.data}: {error!r}") from error
    if response.status == http.HTTPStatus.NOT_FOUND:
        raise HookError(f"{hook}: the node of {node.data} has no test hooks; set BELFRY to build/belfry_hooks")
    if response.status == http.HTTPStatus.GATEWAY_TIMEOUT:
        raise HookError(f"{hook} timed out on the node of {node.data}:\n{text}")
    if response.status != http.HTTPStatus.OK:
        raise HookError(f"{hook}: the node of {node.data} responded {response.status}: {text}")
    return text
