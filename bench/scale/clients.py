"""Asynchronous clients of one node: a pool of HTTP connections, and a WebSocket."""
import asyncio
import json
from collections.abc import Sequence
from typing import Any

from core import Failed
from core.requests import Request, exchange

TEXT, CLOSE, PING, PONG = 1, 8, 9, 10


class Connections:
    """Opens a further connection when none is idle."""

    def __init__(self, port: int) -> None:
        self.port = port
        self.idle: list[tuple[asyncio.StreamReader, asyncio.StreamWriter]] = []

    async def send(self, request: Request) -> Any:
        while self.idle and self.idle[-1][0].at_eof():
            self.idle.pop()[1].close()
        streams = self.idle.pop() if self.idle else await asyncio.open_connection("127.0.0.1", self.port)
        try:
            response = await exchange(*streams, request)
        except BaseException:
            streams[1].close()
            raise
        self.idle.append(streams)
        return response

    def close(self) -> None:
        while self.idle:
            self.idle.pop()[1].close()


class Socket:
    """Just enough of RFC 6455 for belfry's unfragmented frames. A library would take the servers' CPU time."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader, self.writer = reader, writer

    @classmethod
    async def follow(cls, port: int, token: str, channels: Sequence[str]) -> "Socket":
        """Subscribes as the console does: to the account's events, and to the channels."""
        socket = cls(*await asyncio.open_connection("127.0.0.1", port))
        socket.writer.write(("GET /v1/ws HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                             f"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {'A' * 22}==\r\n"
                             f"Authorization: Bearer {token}\r\n\r\n").encode())
        head = await socket.reader.readuntil(b"\r\n\r\n")
        if not head.startswith(b"HTTP/1.1 101"):
            raise Failed(f"a WebSocket is refused: {head[:40]!r}")
        for source in "events", "events?channels=" + ",".join(channels):
            socket._send(TEXT, json.dumps({"id": 1, "type": "subscribe", "source": source}).encode())
            while (await socket.receive())["type"] != "ok":
                pass
        return socket

    def _send(self, opcode: int, payload: bytes) -> None:
        length = bytes([0x80 | len(payload)]) if len(payload) < 126 else b"\xfe" + len(payload).to_bytes(2, "big")
        self.writer.write(bytes([0x80 | opcode]) + length + bytes(4) + payload)

    async def receive(self) -> Any:
        while True:
            first, length = await self.reader.readexactly(2)
            if length >= 126:
                length = int.from_bytes(await self.reader.readexactly(2 if length == 126 else 8), "big")
            opcode, payload = first & 15, await self.reader.readexactly(length)
            if opcode == PING:
                self._send(PONG, payload)
            elif opcode == CLOSE or (message := json.loads(payload))["type"] == "error":
                raise Failed(f"a WebSocket has failed: {payload!r}")
            else:
                return message

    def close(self) -> None:
        self.writer.close()
