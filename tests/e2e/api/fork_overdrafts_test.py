"""Forks into full topics: a limit holds back new work, and never deadlocks accepted work."""
import contextlib

import pytest

from forks import ForkTopic, states
from harness import Node, wait
from harness.cli import operate
from harness.client import expect, ok
from harness.hooks import advance, settle

FLAGS = ("--partitions", "3", "--limits", "off", "--quotas", "topics=1000")
BODY = "x" * 1000
ROOM_FOR_FIVE = pytest.mark.parametrize(
    "limit, value", [("max_messages", 5), ("max_bytes", 6000), ("tenant_max_backlog", 5)])


@pytest.fixture(scope="module")
def fault(tmp_path_factory):
    """While this file exists, no child arrives: tests/hooks/failing_work.c."""
    return tmp_path_factory.mktemp("overdrafts") / "fault"


@pytest.fixture(scope="module")
def node(fault):
    with contextlib.closing(Node(*FLAGS)) as started:
        started.prefix = ["env", f"FAILING_WORK={fault}"]
        yield started.start()
        started.stop()
        operate(started, "verify", "--invariants")


@pytest.fixture(scope="module")
def ada(node):
    return node.client(ok(node.signup("ada", "a long and odd phrase").post("/v1/api-keys", {"name": "tests"}))["key"])


@contextlib.contextmanager
def without_arrivals(node, fault):
    settle(node)
    fault.touch()
    try:
        yield
    finally:
        fault.unlink()


def filled(ada, count=5, **settings):
    """A topic, and the deliveries of its jobs."""
    topic = ForkTopic(ada, **settings)
    topic.publish(*[BODY] * count, tenant="acme")
    return topic, topic.receive(max=count)


@ROOM_FOR_FIVE
def test_parents_that_fill_their_topic_fork_one_after_the_other(node, ada, limit, value):
    topic, parents = filled(ada, **{limit: value})
    three = topic.children(3, body=BODY)
    topic.fork(parents.pop(), three)
    for parent in parents:
        assert limit in expect(topic.try_fork(parent, three), 409)["detail"]
        expect(topic.send(BODY, tenant="acme"), 409)
        topic.finish(3)
        topic.settle("ack", returned := topic.take())
        assert states(returned) == ["done"] * 3
        topic.fork(parent, three)
    assert "Fork fewer" in expect(topic.try_fork(topic.take(), three * 2), 422)["detail"]


@pytest.mark.parametrize("length", [1, 2, 3])
@pytest.mark.parametrize("limit", ["max_messages", "tenant_max_backlog"])
def test_a_chain_without_end_fills_twice_the_limit(ada, limit, length):
    topics = [ForkTopic(ada, **{limit: 3}), *(ForkTopic(ada) for _ in range(length - 1))]
    topics[0].add("root", tenant="acme")
    for depth in range(6 * length):
        own, following = topics[depth % length], topics[(depth + 1) % length]
        response = own.try_fork(own.take(), following.children())
        assert response.status == (200 if depth < 6 * length - 1 else 422)
    assert f"{topics[0].name}: {limit} allows 3 " in response.json["detail"] and "twice" in response.json["detail"]
    assert topics[0].get()["messages"] == 6


@ROOM_FOR_FIVE
def test_full_topics_that_fork_into_each_other_go_on(ada, limit, value):
    (one, (first, *_)), (other, _) = (filled(ada, **{limit: value}) for _ in range(2))
    one.fork(first, other.children(body=BODY))
    other.fork(other.take(), one.children(body=BODY))
    assert one.take()["parent"]["topic"] == other.name


@ROOM_FOR_FIVE
def test_a_fork_waits_for_a_topic_whose_jobs_have_not_begun(ada, limit, value):
    albums, photos = ForkTopic(ada), ForkTopic(ada, **{limit: value})
    photos.publish(*[BODY] * 5, tenant="acme")
    expect(albums.try_fork(albums.begin(tenant="acme"), photos.children(body=BODY)), 409)


def test_a_fork_waits_for_plain_jobs_far_above_a_lowered_limit(ada):
    albums, (photos, _) = ForkTopic(ada), filled(ada, 9)
    ok(ada.put(photos.path, {"max_messages": 2}))
    expect(albums.try_fork(albums.begin(), photos.children()), 409)


@ROOM_FOR_FIVE
def test_children_on_their_way_have_their_room(node, fault, ada, limit, value):
    albums, photos = ForkTopic(ada), ForkTopic(ada, **{limit: value})
    first, second = (albums.begin(tenant="acme") for _ in range(2))
    with without_arrivals(node, fault):
        albums.fork(first, photos.children(4, body=BODY))
        expect(albums.try_fork(second, photos.children(4, body=BODY)), 409)
        expect(photos.send(BODY, BODY, tenant="acme"), 409)
    settle(node)
    photos.publish(BODY, tenant="acme")
    assert photos.get()["messages"] == 5


def test_a_refused_fork_keeps_no_room_and_that_of_a_lost_one_expires(node, ada):
    albums, photos, full = ForkTopic(ada), ForkTopic(ada, max_messages=2), ForkTopic(ada, max_messages=1)
    full.publish("stays")
    parent = albums.begin()
    expect(albums.try_fork(parent, photos.children(2) + full.children()), 409)
    photos.publish("fits")
    albums.settle("release", parent)
    albums.fork(parent, photos.children(), "gone")
    expect(photos.send("waits"), 409)
    advance(node, seconds=10)
    photos.publish("fits")


def test_a_job_does_not_wait_for_a_branch_that_waits_for_its_key(node, ada):
    topic = ForkTopic(ada, max_messages=3)
    holder, root, _ = topic.begin(key="k"), topic.begin(), topic.begin()
    topic.fork(root, topic.children())
    topic.fork(topic.take(), topic.children(key="k"))
    settle(node)
    assert topic.receive() == []
    topic.fork(holder, topic.children())


@pytest.mark.parametrize("partitions", [1, 3])
def test_a_full_tenant_stops_no_other_tenants_children(node, ada, partitions):
    nightly, customers = ForkTopic(ada), ForkTopic(ada, tenant_max_backlog=3, partitions=partitions)
    ok(ada.post(customers.group + "/pause", {"tenant": "t7"}))
    customers.publish(1, 2, 3, tenant="t7")
    nightly.fork(nightly.begin(), [customers.children(tenant=f"t{number}")[0] for number in range(50)])
    customers.finish(49)
    parent = nightly.take()
    assert states(parent) == ["done"] * 7 + ["dead"] + ["done"] * 42 and "dropped_by" not in customers.get("/groups/g")
    letter, = customers.get("/groups/g/dead-letters")["items"]
    assert (letter["tenant"], letter["attempts"]) == ("t7", 0) and "backlog was full" in letter["last_error"]
    assert customers.receive() == [] and customers.send(4, tenant="t7").status == 409

    nightly.settle("fail", parent)
    ok(ada.post(customers.group + "/resume", {"tenant": "t7"}))
    customers.finish(3)
    operate(getattr(node, "holder", node), "topics", "redrive-children", nightly.name, "g", parent["id"])
    customers.finish(1)
    wait("the parent knows", lambda: nightly.state(parent)["children"] == {"total": 50, "done": 50, "failed": 0})


def test_a_full_tenants_children_leave_the_order_of_its_keys_alone(node, ada):
    nightly, customers = ForkTopic(ada), ForkTopic(ada, tenant_max_backlog=2)
    for body in "first", "second":
        customers.add(body, tenant="full", key="k")
    running = customers.take()
    children = [*customers.children(tenant="full", key="k") * 2, *customers.children(tenant="other")]
    nightly.fork(nightly.begin(), children)
    customers.settle("ack", customers.take())
    assert states(nightly.take()) == ["dead", "dead", "done"] and customers.receive() == []
    customers.settle("ack", running)
    assert customers.take()["body"] == "second"


def test_the_limits_of_the_topic_still_hold_for_several_tenants(ada):
    nightly, customers = ForkTopic(ada), ForkTopic(ada, max_messages=2)
    customers.publish("stays")
    children = customers.children(tenant="a") + customers.children(tenant="b")
    expect(nightly.try_fork(nightly.begin(), children), 409)
