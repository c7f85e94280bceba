"""A rolling restart goes on if the node refuses for a moment, although all nodes were just shown as ready."""
import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from harness.cli import succeeds


class LaggingNode(BaseHTTPRequestHandler):
    def respond(self, status, body):
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def do_GET(self):
        since = "before" if self.server.statuses else "after"
        self.respond(200, {"nodes": [{"id": "1", "address": "node1", "state": "up", "since": since}]})

    def do_POST(self):
        self.respond(self.server.statuses.pop(0), {})


def test_a_brief_conflict_is_retried(tmp_path):
    with ThreadingHTTPServer(("127.0.0.1", 0), LaggingNode) as server:
        server.statuses = [409, 409, 202]
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            output = succeeds("restart", "--all", "--url", f"http://127.0.0.1:{server.server_port}",
                              env={"HOME": str(tmp_path)})
        finally:
            server.shutdown()
    assert (output, server.statuses) == ("node1 is restarted\n", [])
