"""A receive with a receive_id, and its retry after a lost response."""
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import wait
from harness.client import expect, ok
from harness.hooks import advance, settle
from shared_fixtures import node_fixture
from topics import Topic

node = node_fixture("--partitions", "8", "--workers", "1")


@pytest.fixture(scope="module")
def ada(node):
    return node.signup("ada")


@pytest.fixture(params=[1, 8])
def topic(ada, request):
    return Topic(ada, partitions=request.param, max_attempts=1)


def test_a_retry_gets_the_first_delivery_whatever_else_is_ready(topic):
    for key in range(16):
        topic.publish("plain", key=str(key))
    first = topic.receive(receive_id="a", max=3, consumer="host")
    topic.publish("urgent", priority=0)
    for _ in range(3):
        assert topic.receive(receive_id="a", max=3, retry=True) == first
    assert topic.get("/groups/g")["in_flight"] == len(first) > 0
    assert [(one["name"], one["in_flight"]) for one in topic.get("/groups/g/consumers")["items"]] == [
        ("host", len(first))]
    assert topic.take(receive_id="b")["body"] == "urgent"


def test_a_first_try_that_arrives_after_its_retry_takes_nothing(topic):
    topic.publish("job")
    assert topic.receive(receive_id="a", retry=True, wait_ms=60_000) == []
    assert topic.receive(receive_id="a", wait_ms=60_000) == []
    assert topic.take(receive_id="b")["attempt"] == 1


def test_a_first_try_that_still_waits_passes_its_turn_on(node, ada, topic):
    def poll(name):
        body = {"receive_id": name, "consumer": name, "wait_ms": 25_000}
        return ok(node.client(ada.token).post(topic.path + "/groups/g/receive", body))["messages"]
    ok(ada.put(topic.path + "/groups/g", {}))
    with ThreadPoolExecutor() as pool:
        polls = []
        for name in "abandoned", "alive":
            polls.append(pool.submit(poll, name))
            wait("it polls", lambda: len(topic.get("/groups/g/consumers")["items"]) == len(polls))
        assert topic.receive(receive_id="abandoned", retry=True) == []
        topic.publish("job")
        assert len(polls[1].result()) == 1
        topic.publish("wakes the other, if it was second")
        assert polls[0].result() == []


def test_a_retry_acknowledges_and_ignores_limits_and_a_pause(ada, topic):
    topic.publish("a", "b")
    ok(ada.put(topic.path + "/groups/g", {"max_in_flight": 1}))
    body = {"receive_id": "a", "ack": [topic.take()["receipt"]], "wait_ms": 25_000}
    first = ok(ada.post(topic.path + "/groups/g/receive", body))
    ok(ada.put(topic.path + "/groups/g", {"paused": True}))
    assert ok(ada.post(topic.path + "/groups/g/receive", body | {"retry": True})) == first
    assert topic.settle("ack", first["messages"][0]) == "ok"
    assert topic.receive(receive_id="a", retry=True) == []


def test_a_cancelled_job_does_not_cost_the_others_their_attempt(ada):
    topic = Topic(ada, keep_metadata=True)
    cancelled, _ = topic.publish("a", "b")
    first = topic.receive(receive_id="a", max=2)
    ok(ada.delete(f"{topic.path}/messages/{cancelled}?interrupt=true"))
    assert topic.receive(receive_id="a", max=2, retry=True) == first[1:]


def test_a_retry_renews_the_lease_and_never_shortens_it(node, topic):
    topic.publish("job")
    job = topic.take(receive_id="a", visibility_ms=60_000)
    for lease_ms in 600_000, 0:
        assert topic.receive(receive_id="a", retry=True, visibility_ms=lease_ms) == [job]
    advance(node, seconds=61)
    settle(node)
    assert topic.settle("ack", job) == "ok"


def test_an_id_belongs_to_its_account(node, ada):
    bob = node.signup("bob")
    topic = Topic(ada, consume=["bob"])
    topic.publish("a", "b")
    topic.take(receive_id="held")
    for name in "held", "next":
        assert ok(bob.post(topic.path + "/groups/g/receive", {"receive_id": name, "retry": True}))["messages"] == []
    assert topic.take(receive_id="next")["body"] == "b"


def test_a_retry_needs_an_id(ada):
    problem = expect(ada.post(Topic(ada).path + "/groups/g/receive", {"retry": True}), 422)
    assert problem["errors"][0]["pointer"] == "/receive_id"
