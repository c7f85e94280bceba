"""Creates and reads many records quickly, for tests and benchmarks of large accounts."""
import contextlib
import json
import random
import re
import socket
from collections.abc import Sequence
from typing import Any

from .client import Client

CONNECTIONS = 32


def _send_all(client: Client, method: str, requests: Sequence[tuple[str, str]],
              keys: random.Random | None = None) -> list[tuple[int, Any]]:
    """Sends each path and body, over several connections. Returns the status and the JSON of each response."""
    head = f"HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {client.token}\r\n"
    responses = []
    with contextlib.ExitStack() as stack:
        links = [stack.enter_context(socket.create_connection(("127.0.0.1", client.port), 60))
                 for _ in range(CONNECTIONS)]
        readers = [stack.enter_context(link.makefile("rb")) for link in links]
        for first in range(0, len(requests), CONNECTIONS):
            batch = requests[first:first + CONNECTIONS]
            for link, (path, text) in zip(links, batch):
                content = f"Content-Type: application/json\r\nContent-Length: {len(text)}\r\n" if text else ""
                content += f"Idempotency-Key: {keys.getrandbits(128):x}\r\n" if keys else ""
                link.sendall(f"{method} {path} {head}{content}\r\n{text}".encode())
            for reader in readers[:len(batch)]:
                lines = b""
                while (line := reader.readline()).strip():
                    lines += line
                length = re.search(rb"content-length: (\d+)", lines, re.I)
                assert length, lines
                responses.append((int(lines.split()[1]), json.loads(reader.read(int(length[1])))))
    return responses


def post_all(client: Client, path: str, bodies: Sequence[Any], keys: random.Random | None = None) -> list[Any]:
    """Posts the bodies, and returns the responses. Each must succeed. `keys` draws an Idempotency-Key for each."""
    responses = _send_all(client, "POST", [(path, json.dumps(body)) for body in bodies], keys)
    for status, response in responses:
        assert status < 300, (status, response)
    return [response for _, response in responses]


def get_all(client: Client, paths: Sequence[str]) -> list[tuple[int, Any]]:
    """Returns the status and the JSON of each path."""
    return _send_all(client, "GET", [(path, "") for path in paths])
