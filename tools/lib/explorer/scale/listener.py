"""An open event stream."""
import contextlib
import re
import socket

from explorer.encoding import Message
from explorer.mocks import HOST

QUIET_S = 0.01  # of virtual time


class Listener:
    def __init__(self, port: int, message: Message, last_id: str = "") -> None:
        self.last_id, self.events = last_id, 0
        headers = {"Host": HOST, "Accept": "text/event-stream", **message.headers}
        headers |= {"Last-Event-ID": last_id} if last_id else {}
        self.socket = socket.create_connection((HOST, port), 60)
        lines = [f"GET {message.target} HTTP/1.1", *map(": ".join, headers.items()), "", ""]
        self.socket.sendall("\r\n".join(lines).encode())
        self.is_open = self.socket.recv(12) == b"HTTP/1.1 200"
        self.socket.settimeout(QUIET_S)

    def drain(self) -> None:
        """Reads until the stream is quiet."""
        received = b""
        with contextlib.suppress(TimeoutError):
            while part := self.socket.recv(1 << 16):
                received += part
        self.events += received.count(b"\ndata: ")
        if ids := re.findall(rb"^id: (\S+)", received, re.M):
            self.last_id = ids[-1].decode()

    def close(self) -> None:
        self.socket.close()
