"""Spans and request bodies in the log, and which responses count as the server's errors."""
import contextlib
import http.client
import json

import pytest
from chat_users import User
from harness import Cluster, cli, wait
from harness.hooks import settle
from shared_fixtures import node_fixture

node = node_fixture("--partitions", "1", "--log-level", "info", "--trace-one-in", "1",
                    "--log-bodies", "create_reminder, publish_raw_message")


def search(node, *words):
    return [json.loads(line) for line in cli.operate(node, "logs", "-o", "json", *words).splitlines()]


def line_of(node, response, msg="request"):
    settle(node)
    query = f"msg={msg} request_id={response.headers['X-Request-Id']}"
    return wait("the line is logged", lambda: search(node, query))[0]


def test_a_trace_is_shown_across_nodes_without_a_collector():
    with contextlib.closing(Cluster(3, "--partitions", "1", "--log-level", "info")) as cluster:
        first = cluster.nodes[0]
        ada, node_counts = User(first), set()
        ada.call(201, "PUT", "/topics/jobs", {})
        requests = [("/v1/reminders", {"title": "Pills"}), ("/v1/topics/jobs/messages", {"messages": [{"body": "a"}]})]
        for number, (path, body) in enumerate(requests * 3, 1):
            trace = f"{number:a>32}"
            parent = f"00-{trace}-00f067aa0ba902b7-01"
            cluster.nodes[number % 3].client(ada.client.token).post(path, body, headers={"traceparent": parent})
            settle(cluster)
            wait("the lines are logged", lambda: len(search(first, "--trace", parent)) >= 3)
            lines = {line.get("name", "request").split()[0]: line for line in search(first, "--trace", trace)}
            assert lines.keys() == {"request", "POST", "command"}
            assert lines["command"]["parent_span_id"] == lines["POST"]["span_id"]
            node_counts.add((path, len({line["node"] for line in lines.values()})))
            shown = {line.split()[2] for line in cli.operate(first, "logs", "--trace", trace).splitlines()}
            assert shown == {line["node"][-8:] for line in lines.values()}
        assert node_counts >= {(path, 2) for path, _ in requests}
        assert "32 lowercase" in cli.belfry("logs", "--data", first.data, "--trace", "abc", status=2).stderr
        assert "Pills" not in first.log_text()


def test_a_node_samples_without_a_collector(node):
    assert line_of(node, node.client().get("/v1/reminders"), "span")["status_code"] == 401


def test_only_valid_bodies_of_the_named_operations_are_logged(node):
    ada, body = User(node).client, {"title": "Pills", "content": 'two\n"status":500'}
    assert json.loads(line_of(node, ada.post("/v1/reminders", body))["body"]) == body
    for response in (ada.put("/v1/topics/jobs", {}), node.client().post("/v1/reminders", body),
                     ada.post("/v1/reminders", {**body, "password": "correct horse"})):
        assert "body" not in line_of(node, response)
    for sent, logged in (("€".encode() * 100_000, "€" * 1365), (b"ab\xffc", "ab")):
        line = line_of(node, ada.post("/v1/topics/jobs/messages/raw", sent, raw=True))
        assert (line["body"], line["body_bytes"]) == (logged, len(sent))


@pytest.mark.parametrize("flags, reason", [
    *(([name], "carries credentials") for name in ("create_reminder,log_in", "import_users", "create_api_key")),
    (["tasks.login"], "not an operation"), (["*", "--log-mask", "mask"], "cannot be masked")])
def test_the_setting_is_refused(tmp_path, flags, reason):
    done = cli.belfry("serve", "--data", tmp_path, "--check-config", "--log-bodies", *flags)
    assert done.returncode != 0 and reason in done.stderr


def test_an_unknown_method_is_the_clients_error(node):
    def classes():
        return [node.metrics().total("belfry_http_request_duration_seconds_count", status=name)
                for name in ("4xx", "5xx")]
    before = classes()
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.port)) as connection:
        connection.request("PROPFIND", "/")
        assert connection.getresponse().status == 501
    assert classes() == [before[0] + 1, before[1]]
