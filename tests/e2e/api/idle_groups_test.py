"""A group that is paused, or waits for its rate limit, does not lose its backlog as an idle one does."""
import contextlib

import harness
import pytest
from harness.client import expect

from harness.hooks import advance, settle
from topics import HOUR_MS, Topic


@pytest.fixture(scope="module")
def node():
    with contextlib.closing(harness.Node()) as started:
        yield started.start()


@pytest.fixture(scope="module")
def ada(node):
    """A user whose credential outlives advance()."""
    return node.client(expect(node.signup("ada").post("/v1/api-keys", {"name": "tests"}), 201)["key"])


@pytest.mark.parametrize("hold", ["pause", "timed_pause", "rate_limit"])
def test_a_group_that_is_held_back_is_not_idle(node, ada, hold):
    topic = Topic(ada, max_messages=3, idle_group_ms=HOUR_MS)
    group = topic.path + "/groups/g"
    expect(ada.put(group, {"rate_limit": 1, "rate_window_ms": 2 * HOUR_MS} if hold == "rate_limit" else {}), 201)
    topic.publish(1, 2, 3)
    topic.finish(3, "other")
    topic.finish(1)
    if hold != "rate_limit":
        expect(ada.post(group + "/pause", {} if hold == "pause" else {"duration_ms": 2 * HOUR_MS}), 204)
    advance(node, minutes=121)
    settle(node)
    if hold == "pause":
        expect(ada.post(group + "/resume"), 204)
    assert (topic.send(4, 5, 6).status, topic.get("/groups/g")["dropped"]) == (409, 0)
    advance(node, minutes=61)  # now it has ignored its messages
    settle(node)
    assert (topic.send(4, 5, 6).status, topic.get("/groups/g")["dropped"]) == (201, 2)


def test_an_idle_group_loses_nothing_once_the_topic_has_room_again(node, ada):
    topic = Topic(ada, max_messages=3, idle_group_ms=HOUR_MS)
    expect(ada.put(topic.path + "/groups/g", {}), 201)
    topic.publish(1, 2, 3)
    advance(node, minutes=61)
    first, second, third = topic.receive("other", max=3)
    topic.settle("ack", third, "other")
    topic.publish(4)
    expect(ada.patch(topic.path, {"max_messages": 4}), 200)
    for message in (first, second):
        topic.settle("ack", message, "other")
    assert topic.get("/groups/g")["dropped"] == 1
    topic.publish(5, 6)
    assert topic.get("/groups/g")["dropped"] == 3
