"""A group's limits and seeks give the same result with one partition and with eight."""
import pytest

from harness.client import expect, ok
from harness.hooks import advance
from shared_fixtures import node_fixture
from topics import HOUR_MS, Topic

node = node_fixture("--partitions", "8", "--workers", "1")


@pytest.fixture(params=[1, 8])
def topic(node, ada, request):
    return Topic(ada, partitions=request.param)


@pytest.fixture(scope="module")
def ada(node):
    return node.signup("ada")


def test_a_group_with_both_limits_gets_its_whole_rate(ada, topic):
    ok(ada.put(topic.path + "/groups/g", {"max_in_flight": 1, "rate_limit": 100, "rate_window_ms": HOUR_MS}))
    for tenant in "abc":
        topic.publish(*["job"] * 67, tenant=tenant)
    for _ in range(100):
        assert topic.settle("ack", topic.take()) == "ok"
    assert topic.receive() == [] and topic.get("/groups/g")["held_by"] == "rate_limit"


def test_a_refused_seek_names_its_cause(node, ada, topic):
    ok(ada.put(topic.path + "/groups/g", {}))
    topic.publish("old", key="k")
    advance(node, seconds=5)
    first, erased, _ = topic.publish("a", "b", "c", key="k")
    ok(ada.delete(f"{topic.path}/messages/{erased}?force=true"))
    body = {"to": "time", "time": topic.get(f"/messages/{first}")["published_at"]}
    assert "cancelled, erased or replaced" in expect(ada.post(topic.path + "/groups/g/seek", body), 409)["detail"]
