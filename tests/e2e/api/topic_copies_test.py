"""A topic with several partitions is one topic: a change reaches all of them, also if its node dies halfway."""
import contextlib
import itertools
import json
from concurrent.futures import ThreadPoolExecutor

import pytest

import sqs
from beanstalk_connection import Beanstalk
from events import Stream
from harness import Client, Node, free_ports, wait
from harness.cli import operate
from harness.client import expect, ok
from harness.cuts import Cutter
from harness.hooks import advance, now_ms, settle
from topics import HOUR_MS, Topic
from webhook_receiver import Receiver
from wide_topics import COUNT, MESSAGES, WideTopic

pytestmark = pytest.mark.real_time("it preloads a library that interrupts requests")
KEY = {"Idempotency-Key": "once"}


@pytest.fixture(scope="module")
def node():
    sqs_port, tube_port = free_ports(2)
    with contextlib.closing(Node("--partitions", "4", "--workers", "1", "--limits", "off", "--quotas", "topics=1000",
                                 "--webhook-allow", "127.0.0.0/8", "--listen", f"127.0.0.1:{sqs_port},facade=sqs",
                                 "--listen", f"127.0.0.1:{tube_port},facade=beanstalkd")) as node:
        node.cutter, node.sqs_port, node.tube_port = Cutter(node), sqs_port, tube_port
        yield node.start()
        settle(node)
        node.stop()
        operate(node, "verify", "--invariants")


@pytest.fixture(scope="module")
def ada(node):
    return node.signup("ada")


def elapse(node, seconds=2):
    advance(node, seconds=seconds)
    settle(node)


def kill_during(node, user, *request, after=1, **options):
    """Whether the node was killed before it responded. No repair may be needed afterwards."""
    settle(node)
    was_cut = node.cutter.cut(user, *request, after=after, by="kill", **options)
    elapse(node)
    assert "inconsistency" not in node.log_text()
    return was_cut


def together(node, user, *requests):
    def send(request):
        with contextlib.closing(node.client(user.token)) as client:
            return client.request(*request).status
    with ThreadPoolExecutor(len(requests)) as pool:
        return list(pool.map(send, requests))


# ---- settings and deletion ----

def test_an_interrupted_change_reaches_all_partitions(node, ada):
    for after in itertools.count(1):
        topic = WideTopic(ada, retention_ms=5000)
        was_cut = kill_during(node, ada, "PATCH", topic.path, {"retention_ms": HOUR_MS}, after=after)
        topic.fill()
        elapse(node, 8)
        assert topic.get()["messages"] == COUNT
        if not was_cut:
            break
    assert after > 2


def test_concurrent_creations_and_changes_all_take_effect(node, ada):
    """One log entry may deliver the copies of several new topics."""
    paths = [f"/v1/topics/crowd{n}" for n in range(12)]
    creations = [("PUT", path, {"partitions": 4, "retention_ms": 2000}) for path in paths]
    changes = [("PATCH", path, {name: HOUR_MS}) for path in paths for name in ("visibility_ms", "retention_ms")]
    assert set(together(node, ada, *creations)) == {201}
    assert set(together(node, ada, *changes)) == {200}
    for path in paths:
        expect(ada.post(path + "/messages", MESSAGES), 201)
    elapse(node, 8)
    assert {ok(ada.get(path))["messages"] for path in paths} == {COUNT}


def test_an_interrupted_creation_and_deletion_end_whole(node, ada):
    path, before = "/v1/topics/brief", node.metric("belfry_records", kind="topics")
    assert kill_during(node, ada, "PUT", path, {"partitions": 4})
    expect(ada.post(path + "/messages", MESSAGES), 201)
    assert kill_during(node, ada, "DELETE", path)
    assert {ada.post(path + "/messages", {"messages": [one]}).status for one in MESSAGES["messages"]} == {404}
    assert node.metric("belfry_records", kind="topics") == before


def test_changes_beside_a_deletion_leave_nothing(node, ada):
    before = node.metric("belfry_records", kind="topics")
    for _ in range(8):
        topic = WideTopic(ada).fill()
        deleted, *others = together(node, ada, ("DELETE", topic.path), ("PATCH", topic.path, {"max_attempts": 3}),
                                    ("POST", topic.group + "/receive", {}))
        assert deleted == 204 and set(others) <= {200, 404}
    settle(node)
    assert node.metric("belfry_records", kind="topics") == before


def test_a_topic_that_is_created_beside_its_deletion_starts_empty(node, ada):
    for _ in range(8):
        topic = WideTopic(ada).fill()
        deleted, put = together(node, ada, ("DELETE", topic.path), ("PUT", topic.path, {"partitions": 3}))
        assert deleted == 204 and put in (201, 409)
        ok(ada.put(topic.path, {"partitions": 3}))
        assert topic.fill().drain() == COUNT


# ---- groups ----

@pytest.mark.parametrize("paused, method, rest, body, delivered", [
    (True, "POST", "/resume", {}, COUNT), (False, "POST", "/pause", {}, 0), (True, "DELETE", "", None, COUNT),
    (False, "POST", "/seek", {"to": "end"}, 0)], ids=["resume", "pause", "delete", "seek"])
def test_an_interrupted_change_of_a_group_reaches_all_partitions(node, ada, paused, method, rest, body, delivered):
    topic = WideTopic(ada).with_group(paused=paused).fill()
    assert kill_during(node, ada, method, topic.group + rest, body)
    assert topic.drain() == delivered


def test_a_pause_does_not_bring_a_deleted_group_back(node, ada):
    topic = WideTopic(ada)
    for _ in range(8):
        topic.with_group()
        assert together(node, ada, ("DELETE", topic.group), ("POST", topic.group + "/pause", {}))[0] == 204
        expect(ada.get(topic.group), 404)


def begin_by_receive(node, topic):
    assert topic.receive()


def begin_by_receive_with_an_old_receipt(node, topic):
    receipt = topic.take()["receipt"]
    ok(topic.owner.delete(topic.group))
    assert topic.receive(ack=[receipt])


def begin_by_stream(node, topic):
    query = "?credit=1&start=start"
    with contextlib.closing(Stream(node.port, topic.owner.token, query, path=topic.group + "/stream")) as stream:
        assert stream.next().name == "message"


def begin_by_webhook(node, topic):
    with contextlib.closing(Receiver(lambda message: 410)) as server:
        ok(topic.owner.put(topic.group + "/webhook", {"url": server.url}))
        wait("the first delivery", server.bodies)
        settle(node)


def begin_by_reserve(node, topic):
    with Beanstalk(node.tube_port) as tube:
        tube.say("watch " + topic.name)
        assert tube.say("reserve")[0] == "RESERVED"


@pytest.mark.parametrize("begin", [begin_by_receive, begin_by_receive_with_an_old_receipt, begin_by_stream,
                                   begin_by_webhook, begin_by_reserve])
def test_a_new_group_holds_its_messages_in_all_partitions(node, ada, begin):
    topic = WideTopic(ada, consume=["*"]).fill()
    assert topic.drain("fast") == COUNT
    begin(node, topic)
    assert ok(ada.post(topic.path + "/trim"))["count"] == 0


@pytest.mark.parametrize("rest, body", [("/groups/new", {}),
                                        ("/schedules/new", {"cron": "0 3 1 1 *", "message": {"body": 1}})])
def test_if_none_match_only_creates(ada, rest, body):
    path = WideTopic(ada).path + rest
    conditions = [("If-Match", "*"), *[("If-None-Match", "*")] * 2, ("If-Match", "*"), ("If-Match", '"1"')]
    assert [ada.put(path, body, headers=dict([one])).status for one in conditions] == [412, 201, 412, 200, 412]


# ---- purges and seeks ----

@pytest.mark.parametrize("partitions", [1, 4])
def test_a_purge_or_seek_with_a_key_acts_once(ada, partitions):
    topic = WideTopic(ada, partitions=partitions).with_group()
    for path, body, result in ((topic.path + "/purge", None, {"count": COUNT}),
                               (topic.group + "/seek", {"to": "end"}, None)):
        topic.fill()
        first = ada.post(path, body, headers=KEY)
        topic.fill()
        second = ada.post(path, body, headers=KEY)
        assert ok(first) == ok(second) == result
        assert ["Idempotency-Replayed" in one.headers for one in (first, second)] == [False, True]
        assert topic.drain() == COUNT
    ok(ada.post(topic.group + "/seek", {"to": "start"}, headers=KEY))
    assert topic.drain() == 3 * COUNT


def test_a_topic_remembers_its_last_hundred_purges(ada):
    topic = Topic(ada)
    for n in range(101):
        ok(ada.post(topic.path + "/purge", headers={"Idempotency-Key": str(n)}))
    topic.publish("new")
    assert [ok(ada.post(topic.path + "/purge", headers={"Idempotency-Key": key}))["count"] for key in "10"] == [0, 1]


@pytest.mark.parametrize("partitions", [1, 2])
def test_a_large_purge_ends_whole(node, ada, partitions):
    topic = WideTopic(ada, partitions=partitions)

    def fill():
        for _ in range(3):
            ok(ada.post(topic.path + "/messages", {"messages": [{"body": 0, "key": str(n)} for n in range(1000)]}))

    fill()
    assert kill_during(node, ada, "POST", topic.path + "/purge", headers=KEY)
    elapse(node)
    assert topic.get()["messages"] == 0
    fill()
    assert ok(ada.post(topic.path + "/purge", headers=KEY)) == ok(ada.post(topic.path + "/purge")) == {"count": 3000}


def test_a_seek_that_one_partition_refuses_moves_none(node, ada):
    for partition in "1234":
        topic = WideTopic(ada).fill()
        elapse(node, 1)
        ids = [one for one in ok(ada.post(topic.path + "/messages", MESSAGES))["ids"] if one[0] == partition]
        time = topic.get("/messages/" + ids[0])["published_at"]
        assert topic.drain() == 2 * COUNT
        ok(ada.delete(f"{topic.path}/messages/{ids[1]}?force=true"))
        expect(ada.post(topic.group + "/seek", {"to": "time", "time": time}), 409)
        assert topic.get("/groups/g")["acked"] == 2 * COUNT
    ok(ada.post(topic.group + "/seek", {"to": "time", "time": "2001-01-01T00:00:00Z"}))
    assert topic.drain() == 2 * COUNT - 1


def test_a_topic_with_one_partition_takes_one_command_for_each_change(node, ada):
    path, group = "/v1/topics/narrow", "/v1/topics/narrow/groups/g"
    requests = [("PUT", path, {}), ("PATCH", path, {"max_attempts": 3}), ("POST", group + "/receive", {}),
                ("POST", group + "/pause", {}), ("POST", group + "/seek", {"to": "end"}), ("POST", path + "/purge"),
                ("DELETE", group), ("DELETE", path)]
    queue, events, alarm = 5, 4, 39
    settle(node)
    with node.cutter.holding():
        for request in requests:
            ok(ada.request(*request, headers=KEY))
    assert sum(one.kind in (queue, events) and one.op != alarm for one in node.cutter.commands()) == len(requests)


# ---- facades ----

def test_an_interrupted_pause_of_a_tube_reaches_all_partitions(node, ada):
    topic = WideTopic(ada, consume=["*"]).fill()
    with Beanstalk(node.tube_port) as tube:
        assert tube.say(f"pause-tube {topic.name} 0") == ["PAUSED"]
        elapse(node)
        with node.cutter.holding(1):
            tube.socket.sendall(f"pause-tube {topic.name} 3600\r\n".encode())
            wait("the first command", node.cutter.commands)
            node.kill()
    ada.close()
    elapse(node.start())
    with Beanstalk(node.tube_port) as tube:
        tube.say("watch " + topic.name)
        assert tube.say("reserve-with-timeout 0") == ["TIMED_OUT"]


def test_an_sqs_queue_gets_its_redrive_policy_whole(node, ada):
    signer = sqs.Signer(sqs.signing_key(ada), lambda: now_ms(node) / 1000)

    def call(action, **body):
        return ok(sqs.Request(node.sqs_port, signer, action, body).send())

    def cut(action, **body):
        request = sqs.Request(node.sqs_port, signer, action, body)
        assert kill_during(node, Client(node.sqs_port), "POST", "/", request.body, headers=request.headers)
        ada.close()

    def attribute(name, url):
        return call("GetQueueAttributes", **url, AttributeNames=[name])["Attributes"][name]

    policy = {"deadLetterTargetArn": attribute("QueueArn", call("CreateQueue", QueueName="dead")), "maxReceiveCount": 2}
    attributes, wide = {"RedrivePolicy": json.dumps(policy)}, WideTopic(ada).name
    cut("CreateQueue", QueueName="new", Attributes=attributes)
    cut("SetQueueAttributes", **call("GetQueueUrl", QueueName=wide), Attributes=attributes)
    for name in "new", wide:
        assert json.loads(attribute("RedrivePolicy", call("GetQueueUrl", QueueName=name))) == policy
