"""Each refusal for a size or a count by the HTTP and WebSocket layers names the thing and the number."""
import contextlib
import http.client
import json
import socket

import pytest

from belfry import SLOW, Node, wait_until
from events import Stream
from ws import TEXT, Socket

pytestmark = pytest.mark.release

MIB = 1 << 20
JSON = {"Content-Type": "application/json"}
RAW = "/v1/topics/limits/messages/raw"


@pytest.fixture(scope="module")
def node():
    node = Node("--partitions", "2").start()
    wait_until("the node is ready", node.is_ready)
    yield node
    node.close()


@pytest.fixture(scope="module")
def ada(node):
    ada = node.signup("ada")
    assert ada.put("/v1/topics/limits", {}).status == 201
    return ada


def encode(client, method, path, headers, body):
    """A request. `body` is bytes, or a Content-Length to announce without sending the body."""
    length, body = (body, b"") if isinstance(body, int) else (len(body), body)
    fields = {"Host": "localhost", "Authorization": "Bearer " + client.token, "Content-Length": length, **headers}
    lines = [f"{method} {path} HTTP/1.1", *(f"{name}: {value}" for name, value in fields.items())]
    return "\r\n".join([*lines, "", ""]).encode() + body


def refusal(client, request):
    """Returns status, code and the most specific detail of the response."""
    with socket.create_connection(("127.0.0.1", client.port), timeout=30 * SLOW) as connection:
        connection.sendall(request)
        response = http.client.HTTPResponse(connection)
        response.begin()
        problem = json.loads(response.read())
    return response.status, problem["code"], problem.get("errors", [problem])[0]["detail"]


def message(**fields):
    return json.dumps({"messages": [{"body": "b", **fields}]}).encode()


HEAD_LIMITS = "at most 100 header fields, and 16384 bytes"
REQUESTS = {
    "body": ("POST", "/v1/reminders", JSON, MIB + 1, 413, "too_large", "too large: at most 1048576 bytes (1 MiB)"),
    "publish": ("POST", "/v1/topics/limits/messages", JSON, 2 * MIB + 1, 413, "too_large", "2097152 bytes (2 MiB)"),
    "raw message": ("POST", RAW, {}, MIB + 1, 413, "too_large", "at most 1048576 bytes"),
    "photo": ("POST", "/v1/files?name=photo.jpg", {}, 4_000_000, 413, "too_large",
              "at most 3145728 bytes (3 MiB). Upload a larger file in parts"),
    "target": ("GET", "/v1/reminders?q=" + "x" * 8192, {}, b"", 414, "uri_too_long", "at most 8192 bytes"),
    "header bytes": ("GET", "/v1/reminders", {"X-Long": "x" * 16384}, b"", 431, "headers_too_large", HEAD_LIMITS),
    "header count": ("GET", "/v1/reminders", {f"X-{i}": "x" for i in range(100)}, b"", 431, "headers_too_large",
                     HEAD_LIMITS),
    "idempotency key": ("POST", "/v1/reminders", {**JSON, "Idempotency-Key": "k" * 256}, b'{"title":"t"}', 400,
                        "bad_request", "An Idempotency-Key must have 1 to 255 bytes"),
    "json depth": ("POST", "/v1/reminders", JSON, b'{"title":' + b"[" * 33 + b"]" * 33 + b"}", 400, "invalid_json",
                   "nested too deeply: at most 32 levels"),
    "json depth beyond the parser's": ("POST", "/v1/reminders", JSON, b'{"title":' + b"[" * 5000 + b"]" * 5000 + b"}",
                                       400, "invalid_json", "nested too deeply: at most 32 levels"),
    "name in a path": ("PUT", "/v1/topics/" + "t" * 201, JSON, b"{}", 422, "invalid_fields",
                       "too long: at most 200 bytes"),
    "message header": ("POST", "/v1/topics/limits/messages", JSON, message(headers={"h": "x" * 4097}), 422,
                       "invalid_fields", "too long: at most 4096 bytes"),
    "message header name": ("POST", "/v1/topics/limits/messages", JSON, message(headers={"h" * 129: "x"}), 422,
                            "invalid_fields", "1 to 128 bytes"),
    "message headers": ("POST", "/v1/topics/limits/messages", JSON, message(headers={f"h{i}": "x" for i in range(51)}),
                        422, "invalid_fields", "too many entries: at most 50"),
    "raw header": ("POST", RAW, {"Belfry-Header-h": "x" * 4097}, b"b", 422, "invalid_fields", "at most 4096 bytes"),
    "raw headers": ("POST", RAW, {f"Belfry-Header-h{i}": "x" for i in range(51)}, b"b", 422, "invalid_fields",
                    "too many entries: at most 50"),
}


@pytest.mark.parametrize("name", REQUESTS)
def test_request(ada, name):
    *request, status, code, text = REQUESTS[name]
    refused = refusal(ada, encode(ada, *request))
    assert refused[:2] == (status, code) and text in refused[2], refused


def test_a_malformed_id_is_still_not_found(ada):
    assert ada.get("/v1/reminders/" + "x" * 300).status == 404


def test_idempotency_keys(node):
    bob = node.signup("bob")
    connections, each = 50, 200

    def create(key):
        return encode(bob, "POST", "/v1/reminders", {**JSON, "Idempotency-Key": key}, b'{"title":"t"}')
    with contextlib.ExitStack() as stack:
        pipelines = [stack.enter_context(socket.create_connection(("127.0.0.1", node.port), timeout=60 * SLOW))
                     for _ in range(connections)]
        for number, pipeline in enumerate(pipelines):
            last = encode(bob, "GET", "/livez", {"Connection": "close"}, b"")
            pipeline.sendall(b"".join(create(f"{number}-{i}") for i in range(each)) + last)
        for pipeline in pipelines:
            with pipeline.makefile("rb") as responses:
                assert responses.read().count(b"HTTP/1.1 201 ") == each
    status, code, detail = refusal(bob, create("one more"))
    assert (status, code) == (422, "limit_reached") and "at most 10000 Idempotency-Keys in 24 hours" in detail


def test_request_rate():
    node = Node("--partitions", "2", "--limits", "read=2/3600").start()
    try:
        wait_until("the node is ready", node.is_ready)
        ada = node.signup("ada")
        responses = [ada.get("/v1/reminders") for _ in range(3)]
        assert [response.status for response in responses] == [200, 200, 429]
        assert "at most 2 of this kind in 3600 s" in responses[2].json["detail"]
    finally:
        node.close()


def test_streams(node):
    cy = node.signup("cy")
    with contextlib.ExitStack() as stack:
        for _ in range(49):
            stack.enter_context(contextlib.closing(Stream(node.port, cy.token)))
        websocket = stack.enter_context(contextlib.closing(Socket(node.port, token=cy.token)))
        assert websocket.ask(type="subscribe", source="events")["type"] == "ok"
        status, code, detail = refusal(cy, encode(cy, "GET", "/v1/events", {}, b""))
    assert (status, code) == (429, "too_many_streams") and "at most 50 event streams and WebSockets" in detail


@pytest.fixture
def websocket(ada):
    with contextlib.closing(Socket(ada.port, token=ada.token)) as websocket:
        yield websocket


def assert_refused(reply, code, text):
    assert reply["error"]["code"] == code and text in reply["error"]["detail"], reply


def test_websocket_message(websocket):
    websocket.send(TEXT, b" " * (65536 + 1))
    assert websocket.closed() == (1009, "a message may have at most 65536 bytes")


def test_websocket_requests(ada, websocket):
    assert ada.put("/v1/topics/empty", {}).status == 201
    for i in range(33):
        websocket.say(id=i, type="call", method="POST", path="/v1/topics/empty/groups/g/receive",
                      body={"wait_ms": 30000})
    assert_refused(websocket.hear(), "too_many_calls", "at most 32 requests in flight")


def test_websocket_subscriptions(websocket):
    def subscribe(i):
        return websocket.ask(type="subscribe", source="events?" + "&" * i)  # different names of the same source
    assert {subscribe(i)["type"] for i in range(200)} == {"ok"}
    assert_refused(subscribe(200), "limit_reached", "at most 200 subscriptions")


def test_websocket_voice_channels(ada, websocket):
    channels = "/v1/spaces/%s/channels" % ada.post("/v1/spaces", {"name": "voices"}).json["id"]
    *allowed, refused = [ada.post(channels, {"name": f"c{i}", "type": "voice"}).json["id"] for i in range(201)]
    assert {websocket.ask(type="watch", channel=channel)["type"] for channel in allowed} == {"ok"}
    assert_refused(websocket.ask(type="watch", channel=refused), "limit_reached", "at most 200 voice channels")
