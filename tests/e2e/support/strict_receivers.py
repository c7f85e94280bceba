"""Mocks of the servers that belfry posts to. Each refuses what its specification forbids, and replies as told."""
import base64
import collections
import hmac
import http.server
import json
import re
import threading
import time
from collections.abc import Callable
from typing import Any, NamedTuple

Predicate = Callable[[Any], object]


class Post(NamedTuple):
    headers: Any
    body: bytes
    json: Any
    arrived: float


def reply(status: int, body: Any = b"", **headers: object) -> bytes:
    """The bytes of a response. A body that is not bytes is sent as JSON."""
    if not isinstance(body, bytes):
        body, headers = json.dumps(body).encode(), {"Content_Type": "application/json", **headers}
    headers.setdefault("Content_Length", len(body))
    lines = [f"{name.replace('_', '-')}: {value}" for name, value in headers.items()]
    return "\r\n".join([f"HTTP/1.1 {status} Status", *lines, "", ""]).encode() + bytes(body)


HANG = b""  # a reply that never comes
DISCONNECT = None


class Server:
    """`replies` has the raw responses to the next valid requests; then `default` follows. close() fails if any request
    was invalid."""
    path, default = "/", reply(204)

    def __init__(self) -> None:
        self.posts: list[Post] = []
        self.replies: collections.deque[bytes | None] = collections.deque()
        self.faults: list[str] = []
        self.lock = threading.Lock()
        server = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def handle(self) -> None:
                try:
                    super().handle()
                except ConnectionError:  # belfry has stopped, or cut off the response
                    pass

            def do_POST(self) -> None:
                length = int(self.headers["Content-Length"])
                body = self.rfile.read(length)
                response = server.take(self.path, self.headers, body) if len(body) == length else DISCONNECT
                self.close_connection = response is DISCONNECT
                self.wfile.write(response or b"")

        self.http = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.http.socket.listen(256)  # beyond the default of 5, a burst waits for TCP's retransmissions
        self.url = f"http://127.0.0.1:{self.http.server_port}{self.path}"
        threading.Thread(target=self.http.serve_forever, args=(0.02,), daemon=True).start()

    def take(self, path: str, headers: Any, body: bytes) -> bytes | None:
        with self.lock:
            try:
                assert path.partition("?")[0] == self.path, path
                assert headers.get_all("Content-Type") == ["application/json"], headers
                post = Post(headers, body, json.loads(body.decode()), time.monotonic())
                self.check(post)
            except (AssertionError, LookupError, TypeError, ValueError) as error:
                self.faults.append(f"{error!r} in {body[:500]!r}")
                return reply(400, {"message": repr(error)})
            self.posts.append(post)
            return self.replies.popleft() if self.replies else self.default

    def check(self, post: Post) -> None:
        raise NotImplementedError

    def close(self) -> None:
        self.http.shutdown()
        self.http.server_close()
        assert not self.faults, self.faults


# ---- OTLP/HTTP with JSON: trace.proto, in protobuf's JSON mapping with OTLP's exceptions ----

def matches(pattern: str) -> Predicate:
    return lambda value: isinstance(value, str) and re.fullmatch(pattern, value, re.S)


def hex_id(length: int) -> Predicate:
    return matches(f"(?!0+$)[0-9a-fA-F]{{{2 * length}}}")


def enum(*numbers: int) -> Predicate:
    return lambda value: type(value) is int and value in numbers


def validate(value: Any, schema: Any, path: str = "request") -> None:
    """A schema is a predicate, a list with one schema, or a dict whose optional keys end with "?"."""
    if isinstance(schema, dict):
        fields = {key.rstrip("?"): part for key, part in schema.items()}
        assert {key for key in schema if key in fields} <= set(value) <= set(fields), f"{path} has {list(value)}"
        for key in value:
            validate(value[key], fields[key], f"{path}.{key}")
    elif isinstance(schema, list):
        assert isinstance(value, list) and value, f"{path} is empty"
        for item in value:
            validate(item, schema[0], path)
    else:
        assert schema(value), f"{path} is {value!r}"


def is_any_value(value: Any) -> bool:
    validate(value, {"stringValue?": matches(".*"), "intValue?": matches(r"-?\d{1,19}")})
    return len(value) == 1


def are_attributes(value: Any) -> bool:
    validate(value, [{"key": matches(".+"), "value": is_any_value}])
    return len({attribute["key"] for attribute in value}) == len(value)


STATE_ENTRY = r"[a-z0-9][-a-z0-9_*/@]{0,255}=[ -+\--<>-~]{1,256}"
TRACESTATE = f"{STATE_ENTRY}(,{STATE_ENTRY}){{0,31}}"
SPAN = {"traceId": hex_id(16), "spanId": hex_id(8), "parentSpanId?": hex_id(8), "traceState?": matches(TRACESTATE),
        "name": matches(".+"), "kind": enum(1, 2, 3, 4, 5), "startTimeUnixNano": matches(r"\d{19}"),
        "endTimeUnixNano": matches(r"\d{19}"), "attributes?": are_attributes, "status?": {"code": enum(0, 1, 2)}}
EXPORT = {"resourceSpans": [{"resource": {"attributes": are_attributes},
                             "scopeSpans": [{"scope": {"name": matches(".+")}, "spans": [SPAN]}]}]}


def spans_of(post: Post) -> list[Any]:
    return [span for group in post.json["resourceSpans"] for scope in group["scopeSpans"] for span in scope["spans"]]


class Collector(Server):
    path, default = "/v1/traces", reply(200, {})

    def check(self, post: Post) -> None:
        validate(post.json, EXPORT)
        assert all(span["startTimeUnixNano"] <= span["endTimeUnixNano"] for span in spans_of(post))

    def posts_with(self, trace_id: str) -> list[Post]:
        return [post for post in list(self.posts) if any(span["traceId"] == trace_id for span in spans_of(post))]

    def spans(self, trace_id: str) -> list[Any]:
        return [span for post in self.posts_with(trace_id) for span in spans_of(post) if span["traceId"] == trace_id]


# ---- Standard Webhooks ----

def verifies(secret: str, post: Post) -> bool:
    """Whether a receiver that knows only this secret accepts the signature."""
    signed = f"{post.headers['webhook-id']}.{post.headers['webhook-timestamp']}.".encode() + post.body
    expected = hmac.digest(base64.b64decode(secret.removeprefix("whsec_"), validate=True), signed, "sha256")
    signatures = [entry.split(",") for entry in post.headers["webhook-signature"].split(" ")]
    return any(version == "v1" and base64.b64decode(text, validate=True) == expected for version, text in signatures)


class WebhookReceiver(Server):
    """`now_s` is its clock. A request must verify with one of `secrets`."""
    path = "/hook"

    def __init__(self, now_s: Callable[[], float] = time.time) -> None:
        super().__init__()
        self.now_s = now_s
        self.secrets: list[str] = []
        self.data: dict[str, Any] = {}

    def check(self, post: Post) -> None:
        signature = "v1,[A-Za-z0-9+/]{43}="
        required = {"webhook-id": r"[-\w]+", "webhook-timestamp": r"\d+",
                    "webhook-signature": f"{signature}( {signature})*"}
        optional = {"traceparent": "00-[0-9a-f]{32}-[0-9a-f]{16}-0[01]", "tracestate": TRACESTATE}
        for name, pattern in {**required, **optional}.items():
            values = post.headers.get_all(name, [])
            assert len(values) == 1 and re.fullmatch(pattern, values[0]) or not values and name in optional, name
        assert "traceparent" in post.headers or "tracestate" not in post.headers
        assert abs(int(post.headers["webhook-timestamp"]) - self.now_s()) <= 300, "the timestamp is too far off"
        assert any(verifies(secret, post) for secret in self.secrets), "no signature matches"
        assert re.fullmatch(r"\w+(\.\w+)*", post.json["type"], re.A) and isinstance(post.json["data"], dict)
        assert re.fullmatch(r"\d{4}-\d\d-\d\dT[\d:.]+Z", post.json["timestamp"])
        data = post.json["data"]  # an event's timestamp follows the cluster's date, which slews by milliseconds
        assert self.data.setdefault(post.headers["webhook-id"], data) == data, "an id has two payloads"
