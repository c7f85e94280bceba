"""Sends messages over HTTP, WebSocket and beanstalkd's protocol. It follows no redirect."""
import collections
import contextlib
import email.message
import http.client
import json
import re
import socket
import time

from explorer.encoding import Message
from explorer.facades import LINE, SOCKET
from explorer.mocks import HOST
from harness import Response
from harness.client import IDLE_S

CLOSED, TIMED_OUT = 0, 1  # in place of a status
TIMEOUT_S = 120
OPEN_STREAMS = 6


def _response(status: int, body: bytes = b"") -> Response:
    return Response(status, email.message.Message(), body)


def _text_frame(payload: bytes) -> bytes:
    """With a mask of zeros."""
    size = len(payload)
    code, width = (size, 0) if size < 126 else (126, 2) if size < 1 << 16 else (127, 8)
    return bytes([0x81, 0x80 | code]) + size.to_bytes(8, "big")[8 - width:] + bytes(4) + payload


def _beanstalkd(port: int, message: Message) -> Response:
    replies = b""
    with socket.create_connection((HOST, port), 2) as connection, contextlib.suppress(OSError):
        connection.sendall(message.body)
        while part := connection.recv(1 << 16):
            replies += part
    if b"INTERNAL_ERROR\r\n" in replies:  # also the documented reply to a put without permission
        return _response(403 if b"put " in message.body else 500, replies)
    if not replies or re.search(rb"^(BAD_FORMAT|NOT_FOUND|UNKNOWN_COMMAND|EXPECTED_CRLF|JOB_TOO_BIG)", replies, re.M):
        return _response(400, replies)
    ids = list(map(int, re.findall(rb"INSERTED (\d+)", replies)))
    return _response(200, json.dumps({"ids": ids, "replies": replies.decode(errors="replace")}).encode())


class Transport:
    def __init__(self) -> None:
        self.idle: dict[int, tuple[http.client.HTTPConnection, float]] = {}  # by port, with the time of last use
        self.streams: collections.deque[socket.socket | http.client.HTTPResponse] = collections.deque()

    def exchange(self, port: int, message: Message) -> Response:
        try:
            if message.method == LINE:
                return _beanstalkd(port, message)
            return self._websocket(port, message) if message.method == SOCKET else self._http(port, message)
        except TimeoutError:
            return _response(TIMED_OUT)
        except (OSError, http.client.HTTPException):
            return _response(CLOSED)

    def _keep_open(self, stream: socket.socket | http.client.HTTPResponse) -> None:
        """The newest streams stay open, so that later requests cause events."""
        self.streams.append(stream)
        if len(self.streams) > OPEN_STREAMS:
            self.streams.popleft().close()

    def _http(self, port: int, message: Message) -> Response:
        connection, used_at = self.idle.pop(port, (None, 0.0))
        if connection is None or time.monotonic() - used_at > IDLE_S:
            connection = http.client.HTTPConnection(HOST, port, timeout=TIMEOUT_S)
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):  # a refusal can come before the body's end
            connection.request(message.method, message.target, message.body or None, message.headers)
        received = connection.getresponse()
        if received.headers.get_content_type() == "text/event-stream":
            self._keep_open(received)
            return Response(received.status, received.headers, b"")
        response = Response(received.status, received.headers, received.read())
        self.idle[port] = connection, time.monotonic()
        return response

    def _websocket(self, port: int, message: Message) -> Response:
        headers = {"Host": HOST, "Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
                   "Sec-WebSocket-Key": "A" * 22 + "==", **message.headers}
        head = "\r\n".join([f"GET {message.target} HTTP/1.1", *map(": ".join, headers.items()), "", ""])
        connection = socket.create_connection((HOST, port), TIMEOUT_S)
        self._keep_open(connection)
        connection.sendall(head.encode("latin-1"))
        received = connection.recv(1 << 16)
        if not received.startswith(b"HTTP/1.1 101"):
            return _response(int(received[9:12] or CLOSED))
        connection.settimeout(0.1)
        with contextlib.suppress(OSError):  # not every message has a reply
            connection.sendall(_text_frame(message.body))
            received = connection.recv(1 << 16)
        status = re.search(rb'"status":(\d{3})', received)
        return _response(int(status[1]) if status else 200, received)
