"""An in-memory S3 server that can respond in the unusual ways that the API allows. It checks no signature."""
import re
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

CONFIRMATION = b"<CompleteMultipartUploadResult><ETag>x</ETag></CompleteMultipartUploadResult>"


class Handler(BaseHTTPRequestHandler):
    server: "FakeS3"
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, format: str, *args: object) -> None:
        pass

    def respond(self) -> None:
        url = urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        query = dict(parse_qsl(url.query, keep_blank_values=True))
        with self.server.lock:
            status, content, headers = self.server.route(self, url.path[len("/bucket/"):], query, body)
        self.send_response(status)
        for name, value in {**headers, "Content-Length": str(len(content))}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_PUT = do_POST = do_DELETE = respond


class FakeS3(ThreadingHTTPServer):
    """Has one bucket, named "bucket"."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.lock = threading.Lock()
        self.objects: dict[str, bytes] = {}
        self.uploads: dict[str, bytes] = {}  # by key: each has at most one
        self.completion = CONFIRMATION       # the body of the response to CompleteMultipartUpload
        self.stores = True                   # whether that request makes the object
        self.part_headers = {"ETag": '"part"'}
        self.listing: bytes | None = None    # replaces each page of the list of objects
        self.content_types: set[str] = set()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()

    def page(self, query: dict[str, str]) -> bytes:
        """Every other page is empty, beginning with the first; the others have one key."""
        keys = sorted(key for key in self.objects if key.startswith(query["prefix"]))
        number = int(query.get("continuation-token", "page/0=")[5:-1])
        text = "".join(f"<Contents><Key>{key}</Key><Size>{len(self.objects[key])}</Size></Contents>"
                       for key in keys[number // 2:][:number % 2])
        if number + 1 < 2 * len(keys):
            text += f"<IsTruncated>true</IsTruncated><NextContinuationToken>page/{number + 1}=</NextContinuationToken>"
        return f"<ListBucketResult>{text}</ListBucketResult>".encode()

    def route(self, request: Handler, key: str, query: dict[str, str],
              body: bytes) -> tuple[int, bytes, dict[str, str]]:
        if request.command in ("PUT", "POST"):
            self.content_types.add(request.headers["Content-Type"])
        if "list-type" in query:
            return 200, self.page(query) if self.listing is None else self.listing, {}
        if "uploads" in query and request.command == "GET":
            return 200, "".join(f"<Upload><Key>{name}</Key><UploadId>1</UploadId></Upload>"
                                for name in self.uploads if name.startswith(query["prefix"])).encode(), {}
        if "uploads" in query:
            self.uploads[key] = b""
            return 200, b"<UploadId>1</UploadId>", {}
        if request.command == "DELETE":
            (self.uploads if "uploadId" in query else self.objects).pop(key, None)
            return 204, b"", {}
        if request.command == "PUT":
            self.uploads[key] += body
            return 200, b"", self.part_headers
        if request.command == "POST":
            if self.stores:
                self.objects[key] = self.uploads.pop(key)
            return 200, self.completion, {}
        if key not in self.objects:
            return 404, b"<Error><Code>NoSuchKey</Code><Message>none</Message></Error>", {}
        first, last = map(int, re.findall(r"\d+", request.headers["Range"]))
        piece = self.objects[key][first:last + 1]
        span = f"bytes {first}-{first + len(piece) - 1}/{len(self.objects[key])}"
        return 206, piece, {"Content-Range": span, "ETag": '"object"'}
