"""HTTP requests as templates, and a client that sends many of them to set up a workload."""
import asyncio
import dataclasses
import itertools
import json
import random
import re
import string
from collections.abc import Sequence
from typing import Any

from core import Failed

VALUE_BYTES = 200
PASSWORD = "correct horse"
# Placeholders in a body. Loads replace them in each request: by twelve digits that never repeat, and by random text.
NUMBER, VALUE = "<number>", f"<random:{VALUE_BYTES}>"
PLACEHOLDER = re.compile(rb"<number>|<random:(\d+)>")
# loads.generate() also replaces these: by a new UUIDv7, and by a random minute of that year.
KEY, DATE = "00000000-0000-7000-8000-000000000000", "2099-01-01T00:00:00Z"
CONTENT_LENGTH = re.compile(rb"\r\ncontent-length: *(\d+)", re.I)
CONNECTIONS, ATTEMPTS = 32, 20
_numbers = itertools.count(10**11)


def random_text(length: int) -> str:
    """Letters and digits, which need no escaping, and are base64 too."""
    return "".join(random.choices(string.ascii_letters + string.digits, k=length))


def fill(text: bytes) -> bytes:
    """Replaces the placeholders."""
    def replacement(found: re.Match[bytes]) -> bytes:
        return (random_text(int(found[1])) if found[1] else str(next(_numbers))).encode()
    return PLACEHOLDER.sub(replacement, text)


@dataclasses.dataclass(frozen=True)
class Request:
    method: str
    path: str
    token: str = ""
    body: bytes = b""
    content_type: str = "application/json"
    cookie: str = ""
    idempotency_key: str = ""

    def headers(self) -> dict[str, str]:
        headers = {"Authorization": self.token and "Bearer " + self.token, "Cookie": self.cookie,
                   "Idempotency-Key": self.idempotency_key}
        if self.method != "GET":
            headers |= {"Content-Type": self.content_type, "Content-Length": str(len(self.body))}
        return {name.lower(): value for name, value in headers.items() if value}

    def head(self) -> bytes:
        lines = "".join(f"{name}: {value}\r\n" for name, value in self.headers().items())
        return f"{self.method} {self.path} HTTP/1.1\r\nhost: localhost\r\n{lines}\r\n".encode()

    def filled(self) -> "Request":
        return dataclasses.replace(self, body=fill(self.body))

    def encode(self) -> bytes:
        request = self.filled()
        return request.head() + request.body


def post(path: str, token: str, body: Any) -> Request:
    return Request("POST", path, token, json.dumps(body).encode())


def sign_up(name: str) -> Request:
    return post("/v1/auth/signup", "", {"username": name, "email": name + "@example.org", "password": PASSWORD})


def sign_in(name: str) -> Request:
    return post("/v1/auth/login", "", {"login": name, "password": PASSWORD})


async def exchange(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, request: Request) -> Any:
    for _ in range(ATTEMPTS):
        writer.write(request.encode())
        head = await reader.readuntil(b"\r\n\r\n")
        length = CONTENT_LENGTH.search(head)
        status, body = int(head[9:12]), await reader.readexactly(int(length[1]) if length else 0)
        if status < 300:
            return json.loads(body) if body else None
        if status != 503:
            break
        await asyncio.sleep(0.5)
    raise Failed(f"{request.method} {request.path}: {status} {body[:500]!r}")


def send_to(addressed: Sequence[tuple[int, Request]], connections: int = CONNECTIONS) -> list[Any]:
    """Sends each request to its port, and again after a 503. Returns the JSON of each response; all must succeed."""
    responses: list[Any] = [None] * len(addressed)
    unsent = enumerate(addressed)

    async def client() -> None:
        streams: dict[int, tuple[asyncio.StreamReader, asyncio.StreamWriter]] = {}
        for number, (port, request) in unsent:
            if port not in streams:
                streams[port] = await asyncio.open_connection("127.0.0.1", port)
            responses[number] = await exchange(*streams[port], request)
        for _, writer in streams.values():
            writer.close()

    async def clients() -> None:
        await asyncio.gather(*(client() for _ in range(connections)))
    asyncio.run(clients())
    return responses


def send(ports: Sequence[int], requests: Sequence[Request]) -> list[Any]:
    """Like send_to(), to the ports in turn."""
    return send_to(list(zip(itertools.cycle(ports), requests)))
