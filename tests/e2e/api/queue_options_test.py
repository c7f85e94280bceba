"""What the queue has in common with SQS, under /v1: defaults of a topic, attributes, metadata, late acks, and moves."""
import hashlib

import pytest

from harness.client import expect
from harness.hooks import advance, settle
from shared_fixtures import node_fixture
from topics import Topic, numbers

node = node_fixture("--partitions", "3")


def sign_up(node):
    """With an API key, which outlasts advance()."""
    user = node.signup(f"user{next(numbers)}")
    client = node.client(expect(user.post("/v1/api-keys", {"name": "test"}), 201)["key"])
    client.user = user.user
    return client


@pytest.fixture(scope="module")
def ada(node):
    return sign_up(node)


def passes(node, **time):
    advance(node, **time)
    settle(node)


def bodies(topic):
    return [message["body"] for message in topic.get("/messages")["items"]]


def test_settings_are_shown_once_they_are_set(ada):
    settings = {"delay_ms": 5, "wait_ms": 6, "max_message_bytes": 1024, "dedup_by_body": True, "dedup_per_key": True,
                "batch_retries": True, "keep_metadata": True, "tags": {"team": "a"}}
    topic = Topic(ada)
    assert topic.get().keys().isdisjoint(settings)
    expect(ada.patch(topic.path, settings), 200)
    expect(ada.patch(topic.path, {"max_attempts": 2}), 200)
    assert settings.items() <= topic.get().items()
    expect(ada.patch(topic.path, {name: type(value)() for name, value in settings.items()}), 200)
    assert topic.get().keys().isdisjoint(settings)
    assert ada.patch(topic.path, {"tags": {str(n): "" for n in range(51)}}).status == 422


def test_a_default_delay_and_a_size_limit(node, ada):
    topic = Topic(ada, delay_ms=3_600_000, max_message_bytes=1024)
    topic.publish("x" * 1024)
    expect(ada.post(topic.path + "/messages/raw", b"raw", raw=True), 201)
    topic.publish("now", delay_ms=0)
    assert topic.send("x" * 1025).status == ada.post(topic.path + "/messages/raw", b"x" * 1025, raw=True).status == 422
    assert bodies(topic) == ["now"]
    passes(node, minutes=61)
    assert len(bodies(topic)) == 3


def test_a_default_wait(ada):
    topic = Topic(ada, wait_ms=25_000)
    assert topic.receive(wait_ms=0) == []
    topic.publish("soon", delay_ms=200)
    assert len(topic.receive()) == 1


def test_deduplication_by_body_and_per_key(ada):
    topic = Topic(ada, dedup_by_body=True, keep_metadata=True)
    assert topic.publish("a") == topic.publish("a") != topic.publish("b")
    assert topic.take()["dedup_id"] == hashlib.sha256(b"a").hexdigest()
    for per_key, count in (False, 1), (True, 2):
        topic = Topic(ada, dedup_per_key=per_key)
        for key in "aab":
            expect(ada.post(topic.path + "/messages", {"messages": [{"body": "x", "key": key, "dedup_id": "d"}]}), 201)
        assert len(bodies(topic)) == count


def test_attributes_and_metadata(node, ada):
    attributes = [{"name": "long", "type": "String", "value": "é" * 5000},
                  {"name": "n", "type": "Number.int", "value": "7"},
                  {"name": "bytes", "type": "Binary", "value": "AP8="}]
    plain, keeping = Topic(ada), Topic(ada, keep_metadata=True)
    for topic in plain, keeping:
        topic.publish("x", attributes=attributes, headers={"a": "b"}, dedup_id="d")
    message, first = plain.take(), keeping.take()
    assert (message["attributes"], message["headers"]) == (attributes, {"a": "b"})
    assert message.keys().isdisjoint({"sender", "dedup_id", "first_delivered_at"})
    assert (first["sender"], first["dedup_id"]) == (ada.user["id"], "d")
    for _ in range(2):
        passes(node, minutes=61)
        assert keeping.take()["first_delivered_at"] == first["first_delivered_at"]
    for bad in {"type": "Number"}, {"type": "Binary", "value": "*"}, {"type": "Date"}, {"name": "n"}, {"name": "a b"}:
        assert plain.send("x", attributes=[attributes[0] | bad, attributes[1]]).status == 422, bad


@pytest.mark.parametrize("batch_retries, size", [(False, 1), (True, 3)])
def test_batch_retries(node, ada, batch_retries, size):
    topic = Topic(ada, batch_retries=batch_retries)
    topic.publish("a", "b", "c")
    for _ in range(2):
        assert len(topic.receive(max=3)) == 3
        passes(node, minutes=61)
    assert len(topic.receive(max=3)) == size


def test_a_late_ack_finishes_a_message_that_nobody_holds(node, ada):
    topic = Topic(ada)
    topic.publish("a")
    first = topic.take()
    passes(node, minutes=61)
    second = topic.take()
    assert topic.settle("ack", first, late=True) == "gone"
    topic.settle("nack", second, delay_ms=60_000)
    assert (topic.settle("ack", second), topic.settle("ack", second, late=True)) == ("gone", "ok")
    passes(node, minutes=2)
    assert topic.receive() == []


def test_a_late_ack_needs_a_receipt_that_held_the_message(ada):
    topic = Topic(ada)
    topic.publish("old")
    stale = topic.take()
    expect(ada.delete(topic.path), 204)
    topic = Topic(ada, topic.name)
    topic.publish("new")
    topic.settle("nack", topic.take(), delay_ms=0)
    assert topic.settle("ack", stale, late=True) == "gone" and topic.take()["body"] == "new"


def test_topics_are_listed_by_prefix(ada):
    names = [Topic(ada, name).name for name in ("pre", "pre-a", "pre-b", "pre-c", "prf", "pra")]
    assert [topic["name"] for topic in ada.items("/v1/topics?prefix=pre-&limit=2")] == names[1:4]


# ---- moves ----

def move(topic, **request):
    return topic.owner.post(topic.path + "/moves", {"group": "g", **request})


def last_move(node, topic):
    settle(node)
    return topic.get("/moves")["moves"][0]


def test_a_move_keeps_order_and_its_rate_through_a_restart(node, ada):
    source, target = Topic(ada, retain_acked=False), Topic(ada)
    sent = [str(n) for n in range(500)]
    source.publish(*sent)
    started = expect(move(source, to=target.name, rate_limit=1), 201)
    assert (started["status"], started["total"]) == ("running", 500) and move(source, to=target.name).status == 409
    settle(node)  # the first message has moved, so the next is due within the five seconds below
    node.kill()
    node.start()
    ada.close()
    ada.port = node.port
    passes(node, seconds=5)
    cancelled = expect(ada.delete(f"{source.path}/moves/{started['id']}"), 200)
    assert cancelled["status"] == "cancelled" and 2 <= cancelled["moved"] < 500
    assert ada.delete(f"{source.path}/moves/{started['id']}").status == 409
    expect(move(source, to=target.name), 201)
    assert {"status": "completed", "moved": 500 - cancelled["moved"]}.items() <= last_move(node, source).items()
    assert [message["body"] for message in target.receive(max=1000)] == sent and bodies(source) == []


def test_a_move_to_a_full_topic_fails_and_loses_nothing(node, ada):
    source, target = Topic(ada, retain_acked=False), Topic(ada, max_messages=3)
    sent = [str(n) for n in range(40)]
    source.publish(*sent)
    expect(move(source, to=target.name), 201)
    assert {"status": "failed", "failure": "undeliverable", "moved": 3}.items() <= last_move(node, source).items()
    assert sorted(message["body"] for topic in (source, target) for message in topic.receive(max=99)) == sorted(sent)


def test_a_move_returns_dead_letters_to_their_topic(node, ada):
    source, dead = Topic(ada, keep_metadata=True, retain_acked=False), Topic(ada)
    expect(ada.put(source.path + "/groups/g", {"dead_letter_topic": dead.name}), 201)
    source.publish("poison")
    source.settle("fail", source.take())
    settle(node)
    expect(move(dead), 201)
    assert last_move(node, dead)["status"] == "completed" and source.take()["body"] == "poison"


def test_only_the_owner_moves_and_only_to_their_own_topics(node, ada):
    bob = sign_up(node)
    source, own = Topic(ada, consume=["*"]), Topic(bob, publish=["*"])
    assert bob.post(source.path + "/moves", {"group": "g", "to": own.name}).status == 403
    assert [move(source, to=name).status for name in (own.name, "absent", source.name)] == [422] * 3
    assert bob.get(Topic(ada).path + "/moves").status == 404
