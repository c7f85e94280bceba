"""Serves a directory as a distant, read-only S3 bucket. It checks no signatures."""
import contextlib
import re
import threading
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

PAGE_KEYS = 1000


class BucketRequest(BaseHTTPRequestHandler):
    server: "SlowBucket"
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, format: str, *args: object) -> None:
        pass

    def respond(self, status: int, body: bytes, content_range: str = "") -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        if content_range:
            self.send_header("Content-Range", content_range)
        self.end_headers()
        self.wfile.write(body)

    def list_objects(self, query: dict[str, str]) -> None:
        sizes, limit = self.server.sizes, int(query.get("max-keys", PAGE_KEYS))
        keys = [key for key in sizes if key.startswith(query["prefix"]) and key > query.get("start-after", "")]
        page = "".join(f"<Contents><Key>{key}</Key><Size>{sizes[key]}</Size></Contents>" for key in keys[:limit])
        more = str(len(keys) > limit).lower()
        self.respond(200, f"<ListBucketResult>{page}<IsTruncated>{more}</IsTruncated></ListBucketResult>".encode())

    def get_object(self, key: str) -> None:
        first, last = map(int, re.findall(r"\d+", self.headers["Range"]))
        size = self.server.sizes[key]
        with open(self.server.folder / key, "rb") as file:
            file.seek(first)
            piece = file.read(min(last + 1, size) - first)
        self.respond(206, piece, f"bytes {first}-{first + len(piece) - 1}/{size}")

    def do_GET(self) -> None:
        time.sleep(self.server.delay_s)
        url = urlsplit(self.path)
        key = url.path.removeprefix("/bucket").lstrip("/")
        if not key:
            self.list_objects(dict(parse_qsl(url.query)))
        elif key in self.server.sizes:
            self.get_object(key)
        else:
            self.respond(404, b"<Error><Code>NoSuchKey</Code></Error>")


class SlowBucket(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, folder: Path, delay_s: float) -> None:
        super().__init__(("127.0.0.1", 0), BucketRequest)
        self.folder, self.delay_s = folder, delay_s
        self.sizes = dict(sorted((str(file.relative_to(folder)), file.stat().st_size)
                                 for file in folder.rglob("*") if file.is_file()))


@contextlib.contextmanager
def slow_bucket(folder: Path, delay_s: float) -> Iterator[str]:
    """Yields the endpoint of s3://bucket."""
    with SlowBucket(folder, delay_s) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
