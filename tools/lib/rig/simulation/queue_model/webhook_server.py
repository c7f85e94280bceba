"""The server that webhooks post to. It listens in the simulated network, which has no route to any other."""
import contextlib
import http.server
import json
import socketserver
import threading
from collections.abc import Callable

from rig.real.network import DRILL_ADDRESS
from rig.simulation.queue_model.ledger import Json

PORT = 7080
_responders: dict[str, Callable[[Json], int]] = {}


def url_for(respond: Callable[[Json], int]) -> str:
    """`respond` gets each delivery in a thread of the server, and returns the status."""
    path = f"/{len(_responders)}"
    _responders[path] = respond
    return f"http://{DRILL_ADDRESS}:{PORT}{path}"


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self) -> None:
        event = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response_only(_responders[self.path](event["data"]))
        self.send_header("Content-Length", "0")
        self.end_headers()

    def handle(self) -> None:
        with contextlib.suppress(OSError):  # the node was killed, or has given up
            super().handle()


class _Server(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 128


def serve_webhooks() -> None:
    server = _Server((DRILL_ADDRESS, PORT), _Handler)
    threading.Thread(target=server.serve_forever, args=(3600,), daemon=True).start()
