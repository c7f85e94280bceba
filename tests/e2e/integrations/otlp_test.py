"""Traces go to a collector as OTLP/HTTP says, whatever it replies, and Trace Context reaches webhooks."""
import base64
import contextlib
import itertools
import re

import pytest
from harness import Node, wait
from harness.cli import belfry
from strict_receivers import DISCONNECT, HANG, Collector, WebhookReceiver, reply

PASSWORD, API_KEY = "collector-password", "collector-api-key"
SECRET = "whsec_" + "A" * 32
trace_ids = (f"{number:032x}" for number in itertools.count(1))


def traceparent(trace_id, flags="01"):
    return f"00-{trace_id}-00f067aa0ba902b7-{flags}"


def private_file(path, content):
    path.write_bytes(content)
    path.chmod(0o600)
    return str(path)


def make_span(node):
    trace_id = next(trace_ids)
    node.client().get("/v1/reminders", headers={"traceparent": traceparent(trace_id)})
    return trace_id


def counts(node):
    """Spans sent and lost."""
    metrics = node.metrics()
    return metrics.value("belfry_spans_sent_total"), metrics.value("belfry_spans_lost_total")


@contextlib.contextmanager
def exporting(*flags):
    with contextlib.closing(Collector()) as collector:
        url = collector.url.replace("://", f"://ada:{PASSWORD}@")
        with contextlib.closing(Node("--partitions", "2", "--limits", "off", "--otlp-url", url, *flags)) as node:
            yield node.start(), collector
            assert PASSWORD not in node.log_text() and API_KEY not in node.log_text()


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    text = f"# as Notepad saves it\r\nX-Api-Key: {API_KEY} \r\n\r\nx-dataset:belfry"
    headers = private_file(tmp_path_factory.mktemp("otlp") / "headers", text.encode("utf-8-sig"))
    with exporting("--otlp-headers-file", headers) as started:
        yield started


def export_one(site, *replies, lost=0):
    """Returns the posts that had the span, once it is counted."""
    node, collector = site
    before = counts(node)
    collector.replies.extend(replies)
    trace_id = make_span(node)
    wait("the span is counted", lambda: counts(node) != before, 30, 0.1)
    assert counts(node) == (before[0] + 1 - lost, before[1] + lost)
    return collector.posts_with(trace_id)


def logged(node, text):
    wait(f"the log says: {text}", lambda: text in node.log_text())


def test_credentials_reach_the_collector(site):
    post, = export_one(site)
    assert post.headers["Authorization"] == "Basic " + base64.b64encode(f"ada:{PASSWORD}".encode()).decode()
    assert (post.headers["X-Api-Key"], post.headers["X-Dataset"]) == (API_KEY, "belfry")


def test_a_retryable_failure_loses_no_span(site):
    first, second, third = export_one(site, reply(503, Retry_After=2), DISCONNECT)
    assert first.body == second.body == third.body
    assert second.arrived - first.arrived > 1.9
    logged(site[0], "http://***@127.0.0.1:")
    logged(site[0], "trace export resumed")


@pytest.mark.parametrize("response, text", [
    (reply(400, {"code": 3, "message": "span name too long"}), "HTTP status 400: span name too long"),
    (reply(200, {"partialSuccess": {"rejectedSpans": "1", "errorMessage": "too old"}}), "1 spans rejected: too old"),
    (reply(401, {"message": "unknown key " + API_KEY}), "HTTP status 401: check the credentials")],
    ids=["bad data", "partial success", "unauthorized"])
def test_a_rejected_span_is_counted_and_not_sent_again(site, response, text):
    assert len(export_one(site, response, lost=1)) == 1
    logged(site[0], text)


def test_the_buffer_is_bounded_while_the_collector_hangs_and_the_node_stops():
    with exporting("--log-level", "info") as (node, collector):
        collector.default = HANG
        make_span(node)
        wait("the collector has a batch", lambda: collector.posts)
        client = node.client()
        for _ in range(2048 + 5):
            client.exchange("GET", "/v1/reminders", None, {"traceparent": traceparent(next(trace_ids))})
        wait("the spans beyond the buffer are lost", lambda: counts(node) == (0, 5))
        node.stop()


@pytest.fixture(scope="module")
def hooked():
    """A node whose topic t has a webhook."""
    with exporting("--webhook-allow", "127.0.0.1") as (node, collector), contextlib.closing(WebhookReceiver()) as hook:
        user = node.signup("ada")
        hook.secrets.append(SECRET)
        assert user.put("/v1/topics/t", {}).status == 201
        assert user.put("/v1/topics/t/groups/g/webhook", {"url": hook.url, "secret": SECRET}).status == 201
        yield node, collector, user, hook


def deliver(hooked, request_headers, message_headers=None):
    """Publishes with these header lines, and returns the webhook's request."""
    _, _, user, hook = hooked
    body = next(trace_ids)
    message = {"body": body, **({"headers": message_headers} if message_headers else {})}
    assert user.post("/v1/topics/t/messages", {"messages": [message]}, headers=request_headers).status == 201
    return wait("it is delivered", lambda: [post for post in list(hook.posts) if post.json["data"]["body"] == body])[0]


@pytest.mark.parametrize("flags", ["00", "01"])
def test_trace_context_reaches_the_webhook(hooked, flags):
    trace_id, state = next(trace_ids), "rojo=1,congo=a b,ot=th:8"
    post = deliver(hooked, {"traceparent": traceparent(trace_id, flags), "tracestate": "rojo=1 , congo=a b,BAD=1",
                            "TraceState": "ot=th:8"})
    assert re.fullmatch(f"00-{trace_id}-.{{16}}-{flags}", post.headers["traceparent"])
    assert post.headers["tracestate"] == post.json["data"]["headers"]["tracestate"] == state
    if flags == "01":
        def states():
            return {span["kind"]: span.get("traceState") for span in hooked[1].spans(trace_id) if span["kind"] > 1}
        wait("the spans of request and webhook have it", lambda: states() == {2: state, 3: state})


def test_tracestate_belongs_to_its_traceparent(hooked):
    of_request = {"traceparent": traceparent(next(trace_ids), "00"), "tracestate": "request=1"}
    own = next(trace_ids)
    post = deliver(hooked, of_request, {"traceparent": traceparent(own, "00")})
    assert own in post.headers["traceparent"] and "tracestate" not in post.headers
    post = deliver(hooked, of_request, {"traceparent": traceparent(own, "00"), "tracestate": "a=1\r\nX-B: 2,own=1"})
    assert (post.headers["tracestate"], post.headers["X-B"]) == ("own=1", None)
    post = deliver(hooked, {**of_request, "traceparent": "invalid"}, {"tracestate": "own=1"})
    assert "traceparent" not in post.headers and "tracestate" not in post.headers


def test_browsers_may_send_tracestate():
    with contextlib.closing(Node("--partitions", "2", "--cors-origins", "*")) as node:
        asked = {"Origin": "https://app.example.org", "Access-Control-Request-Method": "POST"}
        response = node.start().client().exchange("OPTIONS", "/v1/reminders", None, asked)
        assert "Tracestate" in response.headers["Access-Control-Allow-Headers"].split(", ")


def test_the_last_spans_are_sent_at_shutdown():
    with exporting() as (node, collector):
        make_span(node)
        wait("a batch is sent, so the next one is a second away", lambda: collector.posts)
        trace_id = make_span(node)
        node.stop()
        wait("the last span arrives", lambda: collector.spans(trace_id))


@pytest.mark.parametrize("content, mode, text", [
    (f"a: 1\nx-api-key={API_KEY}\n", 0o600, "line 2 is not 'Name: value'"),
    (f"x-api-key: {API_KEY}\n", 0o644, "chmod 600")], ids=["syntax", "permissions"])
def test_a_bad_headers_file_is_named(tmp_path, content, mode, text):
    path = private_file(tmp_path / "headers", content.encode())
    (tmp_path / "headers").chmod(mode)
    done = belfry("serve", "--data", tmp_path / "data", "--listen", "127.0.0.1:0", "--peer-listen", "127.0.0.1:0",
                  "--otlp-url", "http://127.0.0.1:4318/v1/traces", "--otlp-headers-file", path, "--check-config")
    assert done.returncode != 0 and "--otlp-headers-file" in done.stderr and text in done.stderr
    assert API_KEY not in done.stderr
