"""Fairness between the tenants of a topic: turns, limits, their list, and the queue's other features beside them."""
import contextlib
import json
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import harness
import pytest
from harness import wait
from harness.cli import operate
from harness.client import expect
from harness.hooks import advance, operator_metrics, settle

import sqs
from topics import HOUR_MS, Topic


@pytest.fixture(scope="module")
def node():
    with contextlib.closing(harness.Node("--partitions", "3")) as started:
        yield started.start()


@pytest.fixture(scope="module")
def ada(node):
    return node.client(expect(node.signup("ada").post("/v1/api-keys", {"name": "tests"}), 201)["key"])


def put_group(topic, group="g", **settings):
    response = topic.owner.put(f"{topic.path}/groups/{group}", settings)
    assert response.status in (200, 201), response.text
    return response.json


def post(topic, path, body=None, status=200):
    return expect(topic.owner.post(topic.path + path, body), status)


def publish(topic, jobs, **fields):
    """A job's first letter is its tenant; with "-" it has none."""
    messages = [{"body": job, **({} if job[0] == "-" else {"tenant": job[0]}), **fields} for job in jobs.split()]
    return post(topic, "/messages", {"messages": messages}, 201)["ids"]


def order(messages):
    return " ".join(message["body"] for message in messages)


def drain(topic, group="g"):
    return [message for batch in iter(lambda: topic.receive(group, max=1000), []) for message in batch]


def depths(topic, query=""):
    return [(one["tenant"], one["depth"]) for one in topic.get("/groups/g/tenants" + query)["items"]]


def held_by(topic, job):
    return topic.get(f"/groups/g/jobs/{job}").get("held_by")


def later(node, **how_much):
    advance(node, **how_much)
    settle(node)


# ---- turns ----

@pytest.mark.parametrize("flood", [{"tenant": "a"}, {}])
@pytest.mark.parametrize("thousands", [3, pytest.param(100, marks=pytest.mark.soak)])
def test_a_single_job_passes_a_backlog(ada, thousands, flood):
    topic = Topic(ada)
    for _ in range(thousands):
        topic.publish(*["flood"] * 1000, **flood)
    topic.receive("running", max=5)
    publish(topic, "b1")
    for group in ("running", "new"):
        assert order(topic.receive(group, max=3)) == "flood b1 flood"


def test_tenants_take_turns_in_batches_and_single_receives(ada):
    topic = Topic(ada)
    publish(topic, "a1 a2 a3 -1 -2 -3 b1 b2 c1")
    assert order(drain(topic, "batch")) == order(topic.take() for _ in range(9)) == "a1 -1 b1 c1 a2 -2 b2 a3 -3"


def test_each_of_many_tenants_is_served_before_any_is_served_again(ada):
    topic = Topic(ada)
    post(topic, "/messages", {"messages": [{"body": "x", "tenant": str(n // 2)} for n in range(600)]}, 201)
    assert len({message["tenant"] for _ in range(6) for message in topic.receive(max=50)}) == 300


def test_priority_comes_before_turns(ada):
    topic = Topic(ada)
    publish(topic, "c9", priority=2000)
    publish(topic, "a3 b3")
    publish(topic, "a1 a2 -1 -2", priority=1)
    assert order(drain(topic)) == "a1 -1 a2 -2 a3 b3 c9"


def test_urgent_jobs_do_not_cost_a_tenant_its_ordinary_turn(ada):
    topic = Topic(ada)
    publish(topic, "b1 b2 c1 c2 a1 a2")
    served = []
    for _ in range(6):
        served.append(topic.take())
        publish(topic, "a0", priority=1)
        assert topic.take()["body"] == "a0"
    assert order(served) == "b1 c1 a1 b2 c2 a2"


def test_retries_and_delayed_jobs_wait_for_their_tenants_turn(node, ada):
    topic = Topic(ada)
    publish(topic, "a1 a2 a3")
    publish(topic, "b1 b2", delay_ms=2 * HOUR_MS)
    assert topic.get("/delayed-messages")["items"][0]["tenant"] == "b"
    drain(topic)
    later(node, hours=2)
    assert order(drain(topic)) == "a1 b1 a2 b2 a3"


def test_a_key_keeps_its_order_across_tenants_without_their_scope(ada):
    topic = Topic(ada, scope_by_tenant=False)
    publish(topic, "a1 a2 b1 -1 a3", key="k")
    for body in "a1 a2 b1 -1 a3".split():
        message, = drain(topic)
        assert (message["body"], topic.settle("ack", message)) == (body, "ok")


def test_the_backlog_of_a_key_is_not_read_before_other_tenants(ada):
    topic = Topic(ada)
    publish(topic, "a1 " * 500, key="k")
    topic.take()
    publish(topic, "b1")
    assert topic.take()["body"] == "b1"
    listed = topic.get("/groups/g/tenants")["items"][0]
    assert listed["depth"] == 499 and 0 < listed["parked"] < 100


# ---- limits ----

@pytest.mark.parametrize("ending", ["ack", "fail", "nack", "release", "erased", "timeout"])
def test_every_end_of_a_delivery_frees_the_tenants_slot(node, ada, ending):
    topic = Topic(ada, max_attempts=1)
    assert put_group(topic, tenant_max_in_flight=1)["tenant_max_in_flight"] == 1
    first, second, *_ = publish(topic, "a1 a2 a3 b1 -1 -2")
    running = drain(topic)
    assert order(running) == "a1 b1 -1 -2"
    assert held_by(topic, second) == topic.get("/groups/g")["held_by"] == "tenant_max_in_flight"
    if ending == "erased":
        expect(ada.delete(f"{topic.path}/messages/{first}?force=true"), 204)
        topic.settle("ack", running[0])
    elif ending == "timeout":
        later(node, hours=1)
    else:
        topic.settle(ending, running[0], **({"delay_ms": HOUR_MS} if ending == "release" else {}))
    assert (held_by(topic, second), order(drain(topic))) == (None, "a2")


def test_a_rate_limit_counts_retries_and_outlives_the_tenants_jobs(node, ada):
    topic = Topic(ada, retain_acked=False)
    group = put_group(topic, tenant_rate_limit=2, tenant_rate_window_ms=HOUR_MS)
    assert (group["tenant_rate_limit"], group["tenant_rate_window_ms"]) == (2, HOUR_MS)
    publish(topic, "a1")
    topic.settle("nack", topic.take(), delay_ms=0)
    topic.finish(1)
    held, *_ = publish(topic, "a2 a3 a4 b1")
    other, = drain(topic)
    assert (other["body"], topic.settle("ack", other), held_by(topic, held)) == ("b1", "ok", "tenant_rate_limit")
    assert topic.get("/groups/g/tenants")["items"][0]["held_by"] == "tenant_rate_limit"
    later(node, hours=1)
    assert order(drain(topic)) == "a2 a3"


@pytest.mark.parametrize("cause", ["ack", "raised", "window"])
def test_a_waiting_consumer_wakes_when_the_limit_allows_more(node, ada, cause):
    topic = Topic(ada)
    put_group(topic, **({"tenant_rate_limit": 1} if cause == "window" else {"tenant_max_in_flight": 1}))
    publish(topic, "a1 a2")
    first = topic.take()
    with ThreadPoolExecutor() as pool:
        poll = pool.submit(node.client(ada.token).post, topic.path + "/groups/g/receive",
                           {"wait_ms": 60_000, "consumer": "poll"})
        wait("the poll waits", lambda: any("name" in one for one in topic.get("/groups/g/consumers")["items"]))
        if cause == "ack":
            topic.settle("ack", first)
        elif cause == "raised":
            put_group(topic, tenant_max_in_flight=0)
        assert order(expect(poll.result(), 200)["messages"]) == "a2"


def test_changed_limits_apply_to_all_tenants_and_to_what_is_running(ada):
    topic = Topic(ada)
    post(topic, "/messages", {"messages": [{"body": "x", "tenant": str(n % 250)} for n in range(750)]}, 201)
    assert len(topic.receive(max=250)) == 250
    for limit, count in ((1, 0), (2, 250), (0, 250)):
        put_group(topic, tenant_max_in_flight=limit)
        assert len(drain(topic)) == count


def test_the_groups_pause_and_limits_apply_too(ada):
    topic = Topic(ada)
    put_group(topic, tenant_max_in_flight=1, max_in_flight=2, paused=True)
    *_, last = publish(topic, "a1 a2 b1 c1")
    assert (drain(topic), held_by(topic, last)) == ([], "paused")
    put_group(topic, paused=False)
    assert (order(drain(topic)), held_by(topic, last)) == ("a1 b1", "max_in_flight")


def test_limits_are_exact_in_a_wide_topic(node, ada):
    topic, source = Topic(ada, partitions=3), Topic(ada)
    put_group(topic, tenant_max_in_flight=2)
    for n in range(3):
        ids = [publish(topic, tenant, unique_id=f"u{n}", **({"key": f"{tenant}{n}"} if n else {}))[0]
               for tenant in "abcdef"]
        assert len(set(ids)) == 6 and len({job.split("-")[0] for job in ids}) > 1
    publish(source, "a b c d e f", destinations=[topic.name])
    source.finish(6)
    settle(node)
    assert depths(topic) == [(tenant, 4) for tenant in "abcdef"]
    assert Counter(message["tenant"] for message in drain(topic)) == dict.fromkeys("abcdef", 2)


# ---- what is shown ----

def test_the_largest_tenants_are_listed_and_counted(node, ada):
    topic = Topic(ada)
    expect(ada.get(topic.path + "/groups/g/tenants"), 404)
    put_group(topic, tenant_max_in_flight=1)
    publish(topic, "a1 b1 b2 b3 c1 c2 -1")
    assert depths(topic) == [("b", 3), ("c", 2), ("a", 1)]
    assert depths(topic, "?cursor=" + topic.get("/groups/g/tenants?limit=2")["next_cursor"]) == [("a", 1)]
    assert (depths(topic, "?tenant=c"), depths(topic, "?tenant=z")) == ([("c", 2)], [])
    topic.settle("nack", drain(topic)[0], delay_ms=HOUR_MS)
    assert topic.get("/groups/g/tenants?limit=2")["items"] == [
        {"tenant": "b", "depth": 2, "parked": 0, "in_flight": 1, "waiting": 0, "held_by": "tenant_max_in_flight"},
        {"tenant": "a", "depth": 0, "parked": 0, "in_flight": 0, "waiting": 1}]
    group = topic.get("/groups/g")
    assert (group["tenants"], group["held_tenants"], group["depth"]) == (3, 2, 3)
    settle(node)
    assert [operator_metrics(node.holder).value("belfry_queue_" + name, topic=topic.name)
            for name in ("tenants", "held_tenants", "tenant_held_messages")] == [3, 2, 3]
    expect(node.signup("eve").get(topic.path + "/groups/g/tenants"), 404)


def test_the_largest_of_many_is_found_without_any_receive(node, ada):
    topic = Topic(ada)
    post(topic, "/messages", {"messages": [{"body": "x", "tenant": str(min(n, 600))} for n in range(700)]}, 201)
    put_group(topic, paused=True)
    later(node, hours=1)
    assert (depths(topic, "?limit=1"), topic.get("/groups/g")["tenants"]) == ([("600", 100)], 601)


def test_the_oldest_job_is_that_of_a_passed_tenant(ada):
    topic = Topic(ada)
    _, oldest, _ = publish(topic, "a1 a2 b1")
    topic.finish(2)
    assert topic.get("/groups/g")["oldest_id"] == oldest


@pytest.mark.parametrize("tenant", ["", "x" * 129, "a\nb", 7])
def test_a_bad_tenant_is_refused(ada, tenant):
    assert "/messages/0/tenant" in json.dumps(expect(Topic(ada).send("x", tenant=tenant), 422))


# ---- erasing and seeking ----

@pytest.mark.parametrize("cause", ["ttl", "retention", "purge", "cancel", "overflow"])
def test_erased_jobs_leave_their_tenant(node, ada, cause):
    topic = Topic(ada, **{"retention": {"retention_ms": HOUR_MS},
                          "overflow": {"max_messages": 3, "overflow": "drop_oldest"}}.get(cause, {}))
    put_group(topic, tenant_max_in_flight=1)
    ids = publish(topic, "a1 a2 b1", **({"ttl_ms": HOUR_MS} if cause == "ttl" else {}))
    topic.settle("nack", topic.take())
    later(node, hours=3)
    if cause == "purge":
        post(topic, "/purge")
    for job in reversed(ids) if cause == "cancel" else ():
        expect(ada.delete(f"{topic.path}/messages/{job}?force=true"), 204)
    publish(topic, "a3 a4 c1")
    assert (depths(topic), order(drain(topic))) == ([("a", 2), ("c", 1)], "a3 c1")


def test_a_seek_keeps_the_limits_and_counts_again(node, ada):
    topic = Topic(ada)
    put_group(topic, tenant_max_in_flight=1)
    publish(topic, "a1 b1")
    later(node, hours=1)
    time = topic.get("/messages/" + publish(topic, "a2 a3")[0])["published_at"]
    for seek, listed, delivered in (({"to": "time", "time": time}, [("a", 2)], "a2"), ({"to": "end"}, [], ""),
                                    ({"to": "start"}, [("a", 3), ("b", 1)], "a1 b1")):
        post(topic, "/groups/g/seek", seek, 204)
        assert (depths(topic), order(drain(topic))) == (listed, delivered)
        later(node, hours=2)  # the leases would outlast the seek


# ---- every way into a topic ----

def test_dead_letters_and_moves_keep_the_tenant_and_a_move_ignores_its_limits(node, ada):
    topic, grave = Topic(ada), Topic(ada)
    publish(topic, "a1 a2 a3")
    topic.settle("fail", topic.take())
    assert topic.get("/groups/g/dead-letters")["items"][0]["tenant"] == "a"
    post(topic, "/groups/g/dead-letters/redrive", {})
    put_group(topic, dead_letter_topic=grave.name)
    put_group(grave, tenant_max_in_flight=1)
    for message in drain(topic):
        topic.settle("fail", message)
    wait("the dead letters arrive", lambda: depths(grave) == [("a", 3)])
    grave.take()
    post(grave, "/moves", {"group": "g", "to": topic.name}, 201)
    wait("the others are moved back", lambda: depths(topic) == [("a", 2)])


def test_schedules_raw_bodies_and_the_command_line_name_tenants(node, ada):
    topic, holder = Topic(ada), getattr(node, "holder", node)
    schedule = {"every_ms": HOUR_MS, "missed": "once", "message": {"body": "x", "tenant": "scheduled"}}
    assert expect(ada.put(topic.path + "/schedules/s", schedule), 201)["message"]["tenant"] == "scheduled"
    later(node, hours=1)
    expect(ada.delete(topic.path + "/schedules/s"), 204)
    expect(ada.post(topic.path + "/messages/raw", b"x", headers={"Belfry-Tenant": "raw"}, raw=True), 201)
    operate(holder, "topics", "publish", topic.name, "x", "--tenant", "Café <b>")
    assert "tenant_rate_limit" in operate(holder, "topics", "group", topic.name, "g", "tenant_rate_limit=5")
    assert "Café <b>" in operate(holder, "topics", "tenants", topic.name, "g")
    assert {message["tenant"] for message in topic.get("/messages")["items"]} == {"scheduled", "raw", "Café <b>"}


def test_the_group_of_a_standard_sqs_message_is_its_tenant():
    with harness.Cluster(1, "--partitions", "1", start=False) as cluster:
        port, = cluster.add_facade("sqs")
        cluster.start()
        client = sqs.client(port, sqs.signing_key(cluster.signup(0, "ada")), "json")
        url = client.create_queue(QueueName="fair")["QueueUrl"]
        for group in "aaab":
            client.send_message(QueueUrl=url, MessageBody="x", MessageGroupId=group)
        messages = client.receive_message(QueueUrl=url, MaxNumberOfMessages=10, AttributeNames=["All"])["Messages"]
        assert "".join(message["Attributes"]["MessageGroupId"] for message in messages) == "abaa"
