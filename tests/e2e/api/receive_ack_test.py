"""A receive acknowledges the previous batch: one request and one log entry for both."""
import collections
import itertools
import re
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import wait
from harness.client import expect
from shared_fixtures import node_fixture

HOUR_MS = 3_600_000
ENTRIES_APART = 1024  # a delivery's number is its log index times this

numbers = itertools.count()


def receipts(response):
    return [message["receipt"] for message in response["messages"]]


def bodies(response):
    return [message["body"] for message in response["messages"]]


def partition_of(response):
    return response["messages"][0]["id"].split("-")[0]


def log_index(response):
    return int(receipts(response)[0].split("-")[3], 16) // ENTRIES_APART


class Topic:
    def __init__(self, owner, **settings):
        self.owner, self.name = owner, f"topic{next(numbers)}"
        self.path = "/v1/topics/" + self.name
        expect(owner.put(self.path, {"visibility_ms": HOUR_MS, **settings}), 201)

    def publish(self, *texts, **fields):
        messages = [{"body": text, **fields} for text in texts]
        return expect(self.owner.post(self.path + "/messages", {"messages": messages}), 201)["ids"]

    def request(self, client=None, group="g", **body):
        return (client or self.owner).post(f"{self.path}/groups/{group}/receive", body)

    def receive(self, **body):
        return expect(self.request(**body), 200)

    def counts(self):
        group = expect(self.owner.get(self.path + "/groups/g"), 200)
        return group["acked"], group["in_flight"]


node = node_fixture("--partitions", "4")


@pytest.fixture
def ada(node):
    """The cluster's version rises a moment after its start."""
    user = node.signup(f"user{next(numbers)}")
    probe = Topic(user)
    wait("the cluster has command version 2", lambda: probe.request(ack=[]).status == 200)
    return user


def test_batches_follow_each_other(ada):
    topic = Topic(ada)
    topic.publish(*"abcde")
    first = topic.receive(max=2, ack=[])
    assert (bodies(first), first["results"]) == (["a", "b"], [])
    second = topic.receive(max=2, ack=receipts(first))
    assert (bodies(second), second["results"]) == (["c", "d"], ["ok", "ok"])
    assert topic.counts() == (2, 2)
    third = topic.receive(max=2, ack=receipts(second))
    assert topic.receive(ack=receipts(third)) == {"messages": [], "results": ["ok"]}
    assert topic.counts() == (5, 0)
    assert topic.receive() == {"messages": []}


def test_a_batch_takes_one_log_entry(ada):
    """Other commands of the partition may come between two batches, but not between all."""
    topic = Topic(ada)
    topic.publish(*"x" * 10)
    batches = [topic.receive()]
    for _ in range(9):
        batches.append(topic.receive(ack=receipts(batches[-1])))
    assert min(log_index(later) - log_index(earlier) for earlier, later in zip(batches, batches[1:])) == 1


def test_a_repeated_request_acknowledges_once(ada):
    topic = Topic(ada)
    topic.publish(*"abcd")
    a, b = receipts(topic.receive(max=2))
    assert topic.receive(ack=[a])["results"] == ["ok"]
    again = topic.receive(ack=[a, b, b])
    assert (bodies(again), again["results"]) == (["d"], ["ok", "ok", "ok"])
    assert topic.counts() == (2, 2)


def test_receipts_of_another_group_or_partition_are_gone(ada):
    topic = Topic(ada)
    topic.publish(*"abc")
    held, = receipts(topic.receive())
    other = topic.receive(group="other", ack=[held])
    assert (bodies(other), other["results"]) == (["a"], ["gone"])
    elsewhere = re.sub("^[^-]*", "ff", held)
    for ack, body, results in ([elsewhere], "b", ["gone"]), ([elsewhere, held], "c", ["gone", "ok"]):
        response = topic.receive(ack=ack)
        assert (bodies(response), response["results"]) == ([body], results)


@pytest.mark.parametrize("others", ([], ["other"]))
def test_the_acknowledgement_frees_the_next_message_of_a_key(ada, others):
    topic = Topic(ada)
    topic.publish("first", "second", key="k")
    first = topic.receive(max=2)
    assert bodies(first) == ["first"]
    for body in others:
        topic.publish(body)
    assert bodies(topic.receive(max=2, ack=receipts(first))) == ["second", *others]


def test_a_long_poll_acknowledges_before_it_waits(node, ada):
    topic = Topic(ada)
    topic.publish("first")
    ack = receipts(topic.receive())
    with ThreadPoolExecutor(1) as pool:
        poll = pool.submit(topic.receive, client=node.client(ada.token), ack=ack, wait_ms=60_000)
        wait("the receipt is acknowledged", lambda: topic.counts() == (1, 0))
        topic.publish("second")
        assert (bodies(poll.result()), poll.result()["results"]) == (["second"], ["ok"])
    assert topic.receive(ack=receipts(poll.result()), wait_ms=20) == {"messages": [], "results": ["ok"]}


@pytest.mark.parametrize("backlog", ([], ["third"]))
def test_a_message_goes_on_to_its_destination(ada, backlog):
    source, target = Topic(ada), Topic(ada)
    source.publish("first", destinations=[target.name])
    source.publish("second", *backlog)
    response = source.receive(ack=receipts(source.receive(max=2)))
    assert (bodies(response), response["results"]) == (backlog, ["ok", "ok"])
    assert source.counts() == (2, len(backlog))
    assert bodies(target.receive(wait_ms=20_000)) == ["first"]


def test_receipts_of_several_partitions(ada):
    topic = Topic(ada, partitions=4)
    for n in range(40):
        topic.publish(str(n), key=str(n))
    batches = [topic.receive(max=40), topic.receive(max=40)]
    assert partition_of(batches[0]) != partition_of(batches[1])
    ack, received = receipts(batches[0]) + receipts(batches[1]), bodies(batches[0]) + bodies(batches[1])
    while ack:
        response = topic.receive(max=3, ack=ack)
        assert response["results"] == ["ok"] * len(ack)
        ack, received = receipts(response), received + bodies(response)
    assert sorted(map(int, received)) == list(range(40))
    assert topic.counts() == (40, 0)


def test_a_busy_partition_does_not_starve_another(ada):
    """One batch in eight moves on, so 300 batches stay with a chance of 10^-17."""
    topic = Topic(ada, partitions=2)
    messages = [{"body": "x", "key": str(n)} for n in range(1000)]
    ids = expect(ada.post(topic.path + "/messages", {"messages": messages}), 201)["ids"]
    assert min(collections.Counter(each.split("-")[0] for each in ids).values()) in range(302, 501)
    response = topic.receive()
    first = partition_of(response)
    for _ in range(300):
        response = topic.receive(ack=receipts(response))
        if partition_of(response) != first:
            return
    pytest.fail("all batches came from one partition")


def test_a_refused_request_acknowledges_nothing(node, ada):
    topic = Topic(ada)
    topic.publish(*"ab")
    held, = receipts(topic.receive())
    for ack, code in ([held, "nonsense"], "not_a_receipt"), ([held] * 1001, "out_of_range"):
        error, = expect(topic.request(ack=ack), 422)["errors"]
        assert (error["pointer"], error["code"]) == ("/ack", code)
    expect(topic.request(node.signup(f"user{next(numbers)}"), ack=[held]), 403)
    assert topic.counts() == (0, 1)
