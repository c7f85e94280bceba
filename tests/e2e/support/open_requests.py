"""Requests that stay open while a test looks at the node's admission control."""
import http.client
import json
import socket
from typing import Any

from harness import Node, wait
from harness.client import Client, Response
from harness.settings import SLOW

SMALL = ("--memory-mib", "64", "--workers", "1")  # 6.4 MiB for bodies, of which one account gets half
BODY = b"x" * 1_000_000


def await_waiting(node: Node, queue: str, count: int) -> None:
    wait(f"{count} wait in the {queue} queue", lambda: node.metric("belfry_admission_waiting", queue=queue) == count)


def publisher(node: Node, name: str) -> Any:
    client: Any = node.signup(name)
    assert client.put(f"/v1/topics/{name}", {}).status == 201
    client.raw_path = f"/v1/topics/{name}/messages/raw"
    return client


def begin(client: Client, method: str, path: str, length: int | None = 0,
          headers: str = "Content-Type: application/json\r\n") -> socket.socket:
    """Sends the head of a request on a new connection."""
    sock = socket.socket()
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16384)
    sock.settimeout(60 * SLOW)
    sock.connect(("127.0.0.1", client.port))
    framing = "Transfer-Encoding: chunked" if length is None else f"Content-Length: {length}"
    sock.sendall(f"{method} {path} HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {client.token}\r\n"
                 f"{framing}\r\n{headers}\r\n".encode())
    return sock


def finish(sock: socket.socket, body: bytes = b"") -> Response:
    with sock:
        if body:
            sock.sendall(body)
        response = http.client.HTTPResponse(sock)
        response.begin()
        return Response(response.status, response.headers, response.read())


def begin_upload(client: Any, headers: str = "") -> socket.socket:
    return begin(client, "POST", client.raw_path, len(BODY), headers)


def use_up_share(node: Node, client: Any) -> list[socket.socket]:
    slow = [begin_upload(client) for _ in range(3)]
    wait("three bodies have their memory",
         lambda: node.metric("belfry_memory_used_bytes", pool="bodies") == 3 * len(BODY))
    return slow


def assert_refused(response: Response) -> None:
    assert (response.status, response.code, response.headers["Retry-After"]) == (503, "overloaded", "1"), response.text


def send(client: Client, path: str, body: Any) -> socket.socket:
    """A whole POST, whose response finish() reads."""
    text = json.dumps(body).encode()
    sock = begin(client, "POST", path, len(text))
    sock.sendall(text)
    return sock
