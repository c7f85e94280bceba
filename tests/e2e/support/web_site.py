"""A web site on a loopback address, for link previews."""
import contextlib
import http.server
import threading
from collections.abc import Callable

Page = tuple[int, dict[str, str], bytes]


class Site:
    """Serves `pages`, and lists the paths that were asked for in `requests`. A page may be a function."""

    def __init__(self, address: str = "127.0.0.1") -> None:
        self.pages: dict[str, Page | Callable[[], Page]] = {}
        self.requests: list[str] = []
        self.cookies: list[str | None] = []  # of each request
        site = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                site.requests.append(self.path)
                site.cookies.append(self.headers["Cookie"])
                page = site.pages.get(self.path, (404, {"Content-Type": "text/html"}, b"<title>Not found</title>"))
                status, headers, body = page() if callable(page) else page
                with contextlib.suppress(ConnectionError):  # the node stops reading at its limits
                    self.send_response(status)
                    for name, value in headers.items():
                        self.send_header(name, value)
                    self.end_headers()
                    self.wfile.write(body)
                    if int(headers.get("Content-Length", 0)) > len(body):
                        self.rfile.read(1)  # stalls until the node gives up

            def log_message(self, *_: object) -> None:
                pass

        self.server = http.server.ThreadingHTTPServer((address, 0), Handler)
        self.origin = f"http://{address}:{self.server.server_address[1]}"
        threading.Thread(target=self.server.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True).start()

    def add(self, body: str | bytes, media: str = "text/html", status: int = 200, **headers: str) -> str:
        """Returns the URL of a new page."""
        path = f"/pages/{len(self.pages)}"
        named = {name.replace("_", "-"): value for name, value in headers.items()}
        self.pages[path] = status, {"Content-Type": media, **named}, body.encode() if isinstance(body, str) else body
        return self.origin + path

    def close(self) -> None:
        self.server.shutdown()
        self.server.server_close()
