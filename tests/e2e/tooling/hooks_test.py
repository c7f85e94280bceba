"""The test hooks `advance` and `settle` (tests/hooks/) do what the other suites rely on, and are not shipped."""
import concurrent.futures
import datetime
import os
import pathlib
import re
import threading

import pytest

from belfry import Node, raw, wait_until
from cluster import Cluster
from harness.hooks import HookError, advance, now_ms, settle
from shared_fixtures import closing_fixture, node_fixture
from webhook_receiver import LOOPBACK, Receiver

SHIPPED = os.environ.get("BELFRY_SHIPPED", str(pathlib.Path(__file__).parents[3] / "build/belfry"))
SMALL = ("--partitions", "4")
HOUR_MS = 3_600_000
TOPIC = "/v1/topics/t"

node = node_fixture(*SMALL, *LOOPBACK, scope="function")
receiver = closing_fixture(Receiver, scope="function")


def publish(client, **fields):
    assert client.put(TOPIC, {}).status in (200, 201)
    assert client.post(TOPIC + "/messages", {"messages": [{"body": "m", **fields}]}).status == 201


def receive(client):
    return [message["body"] for message in client.post(TOPIC + "/groups/g/receive", {}).json["messages"]]


def remind(client, due_ms, **fields):
    due = datetime.datetime.fromtimestamp(due_ms // 1000, datetime.timezone.utc).isoformat()
    response = client.post("/v1/reminders", {"title": "r", "due_at": due, **fields})
    assert response.status == 201, response.text
    return response.headers["Location"]


def assert_date_is_advanced(client, target):
    before = now_ms(target)
    created = client.post("/v1/reminders", {"title": "now"}).json["created_at"]
    assert before - 2000 < datetime.datetime.fromisoformat(created).timestamp() * 1000 < now_ms(target) + 2000


def test_the_shipped_binary_has_no_hooks():
    assert b"/test/" not in pathlib.Path(SHIPPED).read_bytes()
    node = Node(*SMALL)
    node.binary = SHIPPED
    try:
        ada = node.start().signup("ada")
        for hook in (settle, lambda target: advance(target, hours=1)):
            with pytest.raises(HookError, match="has no test hooks"):
                hook(node)
        node.stop()
        node.start()
        assert node.client(ada.token).get("/v1/users/me").status == 200  # an hour later the token would have expired
    finally:
        node.close()


def test_the_hooks_are_on_the_operator_socket_only(node):
    for path in (b"/test/advance", b"/test/settle?timeout_ms=1000"):
        response, _ = raw(node.port, b"POST %s HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n" % path)
        assert response.startswith(b"HTTP/1.1 404 ")


def test_advance_moves_delays_reminders_and_tokens(node):
    ada = node.signup("ada")
    publish(ada, delay_ms=HOUR_MS)
    reminder = remind(ada, now_ms(node) + HOUR_MS)
    advance(node, minutes=50)
    settle(node)
    assert ada.get(reminder).status == 401
    ada = node.login("ada")
    assert (receive(ada), "fired_at" in ada.get(reminder).json) == ([], False)
    advance(node, minutes=10)
    settle(node)
    assert (receive(ada), "fired_at" in ada.get(reminder).json) == (["m"], True)
    assert_date_is_advanced(ada, node)


@pytest.mark.parametrize("end", ["stop", "kill", "crash"])
def test_advance_holds_over_a_restart_and_counts_once(node, end):
    node.signup("ada")
    advance(node, seconds=10)  # a start trusts a stamp that is so little ahead of the last tick
    publish(node.login("ada"), delay_ms=HOUR_MS)
    getattr(node, end)()
    assert_date_is_advanced(node.start().login("ada"), node)
    getattr(node, end)()
    advance(node, minutes=50)
    settle(node.start())
    assert receive(node.login("ada")) == []
    advance(node, minutes=10)
    settle(node)
    assert receive(node.login("ada")) == ["m"]


def test_bad_offsets_are_refused(node):
    for days in (-1, 200 * 365):
        with pytest.raises(ValueError, match="only forward, by up to 100 years"):
            advance(node, days=days)
    node.stop()
    pathlib.Path(node.data + ".advanced").write_text("soon")
    with pytest.raises(AssertionError, match="data.advanced must hold milliseconds"):
        node.start()


def test_settle_flushes_the_log(node):
    client = node.client()
    for n in range(10):
        client.get("/v1/users/me", headers={"X-Request-Id": f"request-{n}"})
        settle(node)
        assert f'"request-{n}"' in node.log_text()


def test_settle_renews_the_cached_metrics(node):
    """A node keeps them for twenty times as long as it took to count, and it takes longer with many topics."""
    ada = node.signup("ada")
    for n in range(90):
        assert ada.put(f"/v1/topics/t{n}", {}).status == 201
    for count in range(1, 11):
        publish(ada)
        settle(node)
        assert node.metrics().total("belfry_queue_messages") == count


def test_settle_waits_for_outboxes_and_webhooks(node, receiver):
    ada, bob = node.signup("ada"), node.signup("bob")
    assert bob.put("/v1/users/me/webhook", {"url": receiver.url}).status == 201
    for n in range(1, 6):
        remind(ada, now_ms(node) + HOUR_MS, assignee="bob")
        settle(node)
        assert len(receiver.requests) == n


def test_advance_ends_a_webhooks_backoff(node, receiver):
    ada = node.signup("ada")
    receiver.answer = lambda message: (429, {"Retry-After": "300"})
    publish(ada)
    assert ada.put(TOPIC + "/groups/g/webhook", {"url": receiver.url}).status == 201
    for minutes, attempts in ((0, 1), (2, 1), (4, 2)):
        advance(node, minutes=minutes)
        settle(node)
        assert len(receiver.requests) == attempts


def test_settle_names_what_is_busy_and_does_not_hold_up_a_stop(node, receiver):
    ada, release = node.signup("ada"), threading.Event()
    receiver.answer = lambda message: release.wait(60) and 204
    publish(ada)
    assert ada.put(TOPIC + "/groups/g/webhook", {"url": receiver.url}).status == 201
    wait_until("the webhook is in flight", lambda: receiver.requests)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        try:
            waiting = pool.submit(settle, node, 600)
            with pytest.raises(HookError, match=r'timed out.*\npartition \d: background job "webhook" is running'):
                settle(node, timeout=0.2)
            node.stop()
        finally:
            release.set()
        assert isinstance(waiting.exception(), HookError)


def test_a_cluster_advances_without_elections_or_clock_warnings():
    with Cluster(3, *SMALL, "--election-timeout-ms", "5000") as cluster:
        cluster.wait("leaders are spread", lambda: sorted(cluster.wait_led(5)) == [1, 2, 2])
        ada = cluster.signup(0, "ada")
        publish(ada, delay_ms=24 * HOUR_MS)
        reminder = remind(ada, now_ms(cluster) + 24 * HOUR_MS)
        settle(cluster)
        marks = [len(node.log_text()) for node in cluster.nodes]
        advance(cluster, days=1)
        settle(cluster)
        token = cluster.nodes[0].login("ada").token
        for node, mark in zip(cluster.nodes, marks):
            assert "fired_at" in node.client(token).get(reminder + "?consistency=local").json
            assert node.client().get("/readyz").status == 200
            assert not re.findall(r'.*(?:"level":"(?:warn|error)"|elected).*', node.log_text()[mark:])
        assert receive(cluster.nodes[1].client(token)) == ["m"]

        cluster.stop(2)
        advance(cluster, days=1)
        settle(cluster)
        cluster.start()
        settle(cluster)
        assert cluster.nodes[2].client(token).get(reminder).status == 401
        assert_date_is_advanced(cluster.nodes[2].login("ada"), cluster)
