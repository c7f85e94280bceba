"""The servers that the nodes call. They listen in the simulated network, which has no route to any other."""
import contextlib
import http.server
import quopri
import re
import socketserver
import threading
from typing import Any

HOST, HTTP_PORT, SMTP_PORT = "127.0.0.1", 7080, 7025
SECOND_SMTP_PORT = 7026
ORIGIN = f"http://{HOST}:{HTTP_PORT}"
IMAGE = b"GIF89a\1\0\1\0" + bytes(30)
PAGE = b'<title>a</title><meta property="og:image" content="/image">'


class _Web(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        """A webhook or a push message. The path begins with the status to return."""
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status = re.match(r"/([245]\d\d)", self.path)
        self._respond(int(status[1]) if status else 200, "text/plain", b"")

    def do_GET(self) -> None:
        self._respond(200, *(("image/gif", IMAGE) if self.path == "/image" else ("text/html", PAGE)))

    def _respond(self, status: int, media_type: str, body: bytes) -> None:
        self.send_response(status)
        self.send_header("Content-Type", media_type)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: Any) -> None:
        pass


class Mailbox(socketserver.StreamRequestHandler):
    last_token = "none"  # of the newest link or sign-in code in an email
    tokens: dict[bytes, str] = {}  # the newest of each recipient

    def handle(self) -> None:
        self.wfile.write(b"220 mock\r\n")
        recipient = b""
        for line in self.rfile:
            if line.startswith(b"RCPT"):
                recipient = line
            elif line.startswith(b"DATA"):
                self.wfile.write(b"354 continue\r\n")
                if token := self._read_token():
                    type(self).last_token = self.tokens[recipient] = token
            self.wfile.write(b"221 bye\r\n" if line.startswith(b"QUIT") else b"250 ok\r\n")

    def _read_token(self) -> str | None:
        mail = b""
        while (line := self.rfile.readline()) not in (b".\r\n", b""):
            mail += line
        if link := re.search(rb"#\w+=([\w.-]+)", quopri.decodestring(mail) if b"quoted-printable" in mail else mail):
            return link[1].decode()
        code = re.search(rb"sign-in code is (\d+)", mail)
        return code[1].decode() if code else None


class SecondMailbox(Mailbox):
    """For the candidate of a comparison."""
    tokens: dict[bytes, str] = {}


class _Server(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def finish_request(self, request: Any, client_address: Any) -> None:
        with contextlib.suppress(OSError):  # the node has stopped
            super().finish_request(request, client_address)


def serve(port: int, handler: type[socketserver.BaseRequestHandler]) -> None:
    threading.Thread(target=_Server((HOST, port), handler).serve_forever, args=(3600,), daemon=True).start()


def start() -> None:
    serve(HTTP_PORT, _Web)
    serve(SMTP_PORT, Mailbox)
