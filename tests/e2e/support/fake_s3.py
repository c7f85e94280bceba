"""An in-memory S3 server that refuses what AWS's API reference rules out, and responds in the ways that it allows."""
import base64
import contextlib
import hashlib
import hmac
import re
import socket
import threading
import time
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, quote, quote_plus, unquote, urlsplit
from xml.etree import ElementTree
from xml.sax.saxutils import escape

NAMESPACE = "http://s3.amazonaws.com/doc/2006-03-01/"
DECLARATION = '<?xml version="1.0" encoding="UTF-8"?>\n'
PART_BYTES_MIN, PARTS_MAX, SKEW_S_MAX = 5 << 20, 10_000, 900


def elements(**texts: object) -> str:
    return "".join(f"<{name}>{escape(str(text))}</{name}>" for name, text in texts.items())


def document(root: str, content: str) -> bytes:
    return f'{DECLARATION}<{root} xmlns="{NAMESPACE}">{content}</{root}>'.encode()


def etag(content: bytes) -> str:
    return f'"{hashlib.md5(content).hexdigest()}"'


def upload_id(key: str) -> str:
    """An id is opaque, so this one has characters that XML and URLs must escape."""
    return "a&b+/=" + hashlib.md5(key.encode()).hexdigest()


@dataclass
class Response:
    status: int = 200
    body: bytes = b""
    headers: dict[str, str] = field(default_factory=dict)


def error(status: int, code: str, message: str = "See the code.", **details: str) -> Response:
    return Response(status, f"{DECLARATION}<Error>{elements(Code=code, Message=message, **details)}</Error>".encode())


class Refusal(Exception):
    def __init__(self, status: int, code: str, message: str = "See the code.", **details: str) -> None:
        self.response = error(status, code, message, **details)


class Request(BaseHTTPRequestHandler):
    server: "FakeS3"
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    key: str
    query: dict[str, str]
    body: bytes

    def log_message(self, format: str, *args: object) -> None:
        pass

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):
            super().handle()

    def operation(self) -> str:
        if not self.key and "delete" in self.query:
            return "delete_objects"
        if not self.key:
            return "list_uploads" if "uploads" in self.query else "list_objects"
        if "uploadId" in self.query:
            return {"PUT": "upload_part", "POST": "complete_upload", "DELETE": "abort_upload"}[self.command]
        return "create_upload" if self.command == "POST" else self.command.lower() + "_object"

    def respond(self) -> None:
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.query = dict(parse_qsl(urlsplit(self.path).query, keep_blank_values=True))
        try:
            with self.server.lock:
                response = self.server.route(self)
        except Refusal as refusal:
            response = refusal.response
        if response is None:
            self.close_connection = True
            if self.server.hangs:
                self.server.closed.wait()
            return
        self.send_response(response.status)
        for name, value in {**response.headers, "Content-Length": str(len(response.body))}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(response.body)

    do_GET = do_PUT = do_POST = do_DELETE = respond


# Replaces an operation, which it may call. None: no response.
Fault = Callable[[Request, Callable[[Request], Response]], Response | None]


class FakeS3(ThreadingHTTPServer):
    """Has one bucket, named "bucket", with Object Lock. Its host names are localhost and bucket.localhost."""

    def __init__(self) -> None:
        self.ipv6 = socket.socket(socket.AF_INET6) if socket.has_ipv6 else None
        super().__init__(("127.0.0.1", 0), Request)
        if self.ipv6:  # localhost is also ::1, where this port shall not be another server's
            with contextlib.suppress(OSError):
                self.ipv6.bind(("::1", self.server_port))
        self.lock, self.closed = threading.Lock(), threading.Event()
        self.objects: dict[str, bytes] = {}
        self.uploads: dict[str, bytes] = {}  # the keys with an unfinished upload: each has at most one
        self.parts: dict[str, dict[int, bytes]] = defaultdict(dict)
        self.locked: set[str] = set()        # keys that cannot be deleted
        self.region, self.base_path, self.styles, self.clock_ahead_s = "us-east-1", "", {"path", "virtual"}, 0
        self.secret, self.token = "test", ""
        self.faults: dict[str, list[Fault]] = defaultdict(list)  # by operation; each serves one request
        self.denied: set[str] = set()        # operations that the credentials have no permission for
        self.hangs = False                   # from now on no request gets a response
        self.completion: bytes | None = None  # replaces the body of the response to CompleteMultipartUpload
        self.stores = True                   # whether that request makes the object
        self.part_headers: dict[str, str] | None = None
        self.listing: bytes | None = None    # replaces each page of the list of objects
        self.content_types: set[str] = set()
        self.operations: list[str] = []
        self.styles_seen: set[str] = set()
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def close(self) -> None:
        self.closed.set()
        self.shutdown()
        self.server_close()
        if self.ipv6:
            self.ipv6.close()

    # ---- what every request must satisfy ----

    def locate(self, request: Request) -> None:
        path = unquote(urlsplit(request.path).path)
        style = "virtual" if request.headers["Host"].startswith("bucket.") else "path"
        self.styles_seen.add(style)
        if style not in self.styles:
            raise Refusal(403, "SecondLevelDomainForbidden" if style == "path" else "AccessDenied")
        found = re.fullmatch(re.escape(self.base_path) + ("/bucket" if style == "path" else "") + "(?:/(.*))?", path)
        if not found:
            raise Refusal(404, "NoSuchBucket")
        request.key = found[1] or ""

    def authenticate(self, request: Request) -> None:
        """Signature Version 4, from the decoded path and parameters, as the service computes it."""
        headers = request.headers
        found = re.fullmatch(r"AWS4-HMAC-SHA256 Credential=test/((\d{8})/([^/]+)/s3/aws4_request), ?"
                             r"SignedHeaders=([^,]+), ?Signature=(\w+)", headers.get("Authorization", ""))
        if not found:
            raise Refusal(403, "InvalidAccessKeyId")
        scope, day, region, signed, signature = found.groups()
        if region != self.region:
            raise Refusal(400, "AuthorizationHeaderMalformed", Region=self.region)
        sent_at = datetime.strptime(headers["x-amz-date"], "%Y%m%dT%H%M%S%z").timestamp()
        if abs(time.time() + self.clock_ahead_s - sent_at) > SKEW_S_MAX:
            raise Refusal(403, "RequestTimeTooSkewed")
        if headers.get("x-amz-security-token", "") != self.token:
            raise Refusal(400, "ExpiredToken")
        names = sorted(signed.split(";"))
        if not {name.lower() for name in headers if re.match("(?i)host$|x-amz-|content-md5$", name)} <= set(names):
            raise Refusal(403, "AccessDenied", "There were headers present in the request which were not signed")
        parameters = sorted((quote(name, safe=""), quote(value, safe="")) for name, value in request.query.items())
        canonical = "\n".join([
            request.command, quote(unquote(urlsplit(request.path).path)), "&".join(map("=".join, parameters)),
            "".join(f"{name}:{' '.join(headers[name].split())}\n" for name in names), ";".join(names),
            headers["x-amz-content-sha256"]])
        digest = ("AWS4" + self.secret).encode()
        for text in (day, region, "s3", "aws4_request", "\n".join([
                "AWS4-HMAC-SHA256", headers["x-amz-date"], scope, hashlib.sha256(canonical.encode()).hexdigest()])):
            digest = hmac.digest(digest, text.encode(), "sha256")
        if digest.hex() != signature or "x-www-form-urlencoded" in headers.get("Content-Type", ""):
            raise Refusal(403, "SignatureDoesNotMatch")

    def route(self, request: Request) -> Response | None:
        self.locate(request)
        self.authenticate(request)
        name = request.operation()
        self.operations.append(name)
        if self.hangs:
            return None
        if name in self.denied:
            raise Refusal(403, "AccessDenied")
        if request.headers["x-amz-content-sha256"] != hashlib.sha256(request.body).hexdigest():
            raise Refusal(400, "XAmzContentSHA256Mismatch")
        if request.command in ("PUT", "POST"):
            self.content_types.add(request.headers["Content-Type"])
            if "Content-Length" not in request.headers:
                raise Refusal(411, "MissingContentLength")
        if "uploadId" in request.query and (request.key not in self.uploads
                                            or request.query["uploadId"] != upload_id(request.key)):
            raise Refusal(404, "NoSuchUpload")
        operation: Callable[[Request], Response] = getattr(self, name)
        return self.faults[name].pop(0)(request, operation) if self.faults[name] else operation(request)

    # ---- lists ----

    @staticmethod
    def listed(request: Request, key: str) -> str:
        return quote_plus(key) if request.query.get("encoding-type") == "url" else key

    @staticmethod
    def page(request: Request, root: str, content: str) -> Response:
        encoding = elements(EncodingType="url") if request.query.get("encoding-type") == "url" else ""
        return Response(body=document(root, elements(Prefix=FakeS3.listed(request, request.query["prefix"]))
                                      + content + encoding))

    def list_objects(self, request: Request) -> Response:
        """Every other page is empty, beginning with the first; the others have one key."""
        if self.listing is not None:
            return Response(body=self.listing)
        first = "<page&/0+=" + request.query.get("start-after", "")
        token = re.fullmatch(r"<page&/(\d+)\+=(.*)", request.query.get("continuation-token", first))
        if not token or request.query.get("list-type") != "2":
            raise Refusal(400, "InvalidArgument", "The continuation token provided is incorrect")
        number = int(token[1])
        keys = sorted(key for key in self.objects if key.startswith(request.query["prefix"]) and key > token[2])
        text = "".join(f"<Contents>{elements(Key=self.listed(request, key), Size=len(self.objects[key]))}</Contents>"
                       for key in keys[number // 2:][:number % 2])
        if number + 1 < 2 * len(keys):
            text += elements(IsTruncated="true", NextContinuationToken=f"<page&/{number + 1}+={token[2]}")
        else:
            text += elements(IsTruncated="false")
        return self.page(request, "ListBucketResult", text)

    def list_uploads(self, request: Request) -> Response:
        """Two uploads a page."""
        keys = sorted(key for key in self.uploads
                      if key.startswith(request.query["prefix"]) and key > request.query.get("key-marker", ""))
        text = "".join(f"<Upload>{elements(Key=self.listed(request, key), UploadId=upload_id(key))}</Upload>"
                       for key in keys[:2])
        if keys[2:]:
            text += elements(NextKeyMarker=self.listed(request, keys[1]), NextUploadIdMarker=upload_id(keys[1]))
        return self.page(request, "ListMultipartUploadsResult", text + elements(IsTruncated=str(len(keys) > 2).lower()))

    # ---- uploads ----

    @staticmethod
    def check_digest(request: Request) -> None:
        if "Content-MD5" not in request.headers:
            raise Refusal(400, "InvalidRequest", "Parts need Content-MD5 in a bucket with Object Lock")
        if base64.b64decode(request.headers["Content-MD5"], validate=True) != hashlib.md5(request.body).digest():
            raise Refusal(400, "BadDigest")

    def put_object(self, request: Request) -> Response:
        self.check_digest(request)
        self.objects[request.key] = request.body
        return Response(headers={"ETag": etag(request.body)})

    def create_upload(self, request: Request) -> Response:
        self.uploads[request.key], self.parts[request.key] = b"", {}
        return Response(body=document("InitiateMultipartUploadResult", elements(UploadId=upload_id(request.key))))

    def upload_part(self, request: Request) -> Response:
        number = int(request.query["partNumber"])
        if not 1 <= number <= PARTS_MAX:
            raise Refusal(400, "InvalidArgument")
        self.check_digest(request)
        self.parts[request.key][number] = request.body
        return Response(headers={"ETag": etag(request.body)} if self.part_headers is None else self.part_headers)

    def complete_upload(self, request: Request) -> Response:
        named = [(int(part.findtext("{*}PartNumber", "")), part.findtext("{*}ETag"))
                 for part in ElementTree.fromstring(request.body)]
        numbers, parts = [number for number, _ in named], self.parts[request.key]
        if not named or numbers != sorted(set(numbers)):
            raise Refusal(400, "InvalidPartOrder" if named else "MalformedXML")
        if any(number not in parts or etag(parts[number]) != tag for number, tag in named):
            raise Refusal(400, "InvalidPart")
        if any(len(parts[number]) < PART_BYTES_MIN for number in numbers[:-1]):
            raise Refusal(400, "EntityTooSmall")
        if request.headers.get("If-None-Match") == "*" and request.key in self.objects:
            raise Refusal(412, "PreconditionFailed")
        if self.stores:
            self.objects[request.key] = b"".join(parts[number] for number in numbers)
            del self.uploads[request.key]
        confirmation = b"  \n " + document("CompleteMultipartUploadResult", elements(Key=request.key))
        return Response(body=confirmation if self.completion is None else self.completion)

    def abort_upload(self, request: Request) -> Response:
        del self.uploads[request.key]
        return Response(204)

    # ---- objects ----

    def get_object(self, request: Request) -> Response:
        if request.key not in self.objects:
            raise Refusal(404, "NoSuchKey")
        content = self.objects[request.key]
        tag = etag(content)
        if request.headers.get("If-Match", tag) != tag:
            raise Refusal(412, "PreconditionFailed")
        first, last = map(int, re.findall(r"\d+", request.headers["Range"]))
        if first >= len(content):
            raise Refusal(416, "InvalidRange")
        piece = content[first:last + 1]
        span = f"bytes {first}-{first + len(piece) - 1}/{len(content)}"
        return Response(206, piece, {"Content-Range": span, "ETag": tag})

    def delete_object(self, request: Request) -> Response:
        if request.key in self.locked:
            raise Refusal(403, "AccessDenied", "Access Denied because object protected by object lock.")
        self.objects.pop(request.key, None)
        return Response(204)

    def delete_objects(self, request: Request) -> Response:
        self.check_digest(request)
        keys = [key.text or "" for key in ElementTree.fromstring(request.body).iterfind("{*}Object/{*}Key")]
        if not 1 <= len(keys) <= 1000:
            raise Refusal(400, "MalformedXML")
        for key in set(keys) - self.locked:
            self.objects.pop(key, None)
        return Response(body=document("DeleteResult", "".join(
            f"<Error>{elements(Key=key, Code='AccessDenied')}</Error>" for key in keys if key in self.locked)))
