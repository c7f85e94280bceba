"""A job's progress in its next delivery, its tenant and end in its state, and a tenant's lists and redrive."""
import json

import pytest
from harness.cli import fails, operate
from harness.client import expect
from harness.hooks import advance, last_entries, settle

from forks import ForkTopic
from shared_fixtures import node_fixture
from topics import HOUR_MS

node = node_fixture("--partitions", "4")


@pytest.fixture(scope="module")
def ada(node):
    return node.signup("ada")


def redrive(topic, **body):
    return expect(topic.owner.post(topic.group + "/dead-letters/redrive", body), 200)


def kill(topic, count, **fields):
    topic.publish(*range(count), **fields)
    while count > 0:
        receipts = [job["receipt"] for job in topic.receive(max=1000)]
        expect(topic.owner.post(topic.group + "/fail", {"receipts": receipts}), 200)
        count -= len(receipts)


@pytest.mark.parametrize("progress", [{"pages": 7}, "page \"7\"", 0, ""])
@pytest.mark.parametrize("end", ["release", "nack", "lease", "redrive"])
def test_the_next_delivery_has_the_last_progress(node, ada, end, progress):
    topic = ForkTopic(ada)
    job = topic.begin()
    assert "progress" not in job
    topic.settle("extend", job, progress="earlier")
    topic.settle("extend", job, progress=progress, visibility_ms=60_000)
    if end == "lease":
        advance(node, minutes=2)
    elif end == "redrive":
        topic.settle("fail", job)
        redrive(topic)
    else:
        topic.settle(end, job, delay_ms=0)
    assert topic.take(receive_id="r")["progress"] == progress
    assert topic.take(receive_id="r", retry=True)["progress"] == progress
    assert "progress" not in topic.begin() and "progress" not in topic.receive("other")[0]


def test_a_step_does_not_resume_from_the_progress_of_the_one_before(ada):
    topic = ForkTopic(ada)
    job = topic.begin()
    topic.settle("extend", job, progress=50)
    topic.fork(job, [])
    job = topic.take()
    assert job["step"] == 1 and "progress" not in job and topic.state(job)["progress"] == 50
    topic.settle("extend", job, progress=3)
    topic.settle("release", job)
    assert topic.take()["progress"] == 3


@pytest.mark.parametrize("retain_acked", [True, False])
def test_a_state_has_the_tenant_and_the_end_also_when_the_message_is_erased(node, ada, retain_acked):
    topic = ForkTopic(ada, retain_acked=retain_acked, result_retention_ms=HOUR_MS)
    done, dead, cancelled = (topic.begin(tenant=tenant) for tenant in ("a", "b", "c"))
    assert topic.state(done)["tenant"] == "a" and "ended_at" not in topic.state(done)
    advance(node, minutes=1)
    expect(ada.post(topic.group + "/ack", {"acks": [{"receipt": done["receipt"], "result": 1}]}), 200)
    topic.settle("fail", dead)
    expect(ada.post(f"{topic.path}/messages/{cancelled['id']}/cancel"), 200)
    advance(node, minutes=1)
    later = topic.begin()
    assert "tenant" not in topic.state(later)
    expect(ada.post(topic.path + "/trim"), 200)
    expect(ada.get(f"{topic.path}/messages/{done['id']}"), 404)
    for job, state in (done, "done"), (dead, "dead"), (cancelled, "cancelled"):
        shown = topic.state(job)
        assert (shown["state"], shown["tenant"]) == (state, job["tenant"])
        assert job["published_at"][:16] < shown["ended_at"][:16] < later["published_at"][:16]


@pytest.mark.parametrize("partitions", [1, 4])
def test_a_redrive_takes_only_the_tenants_dead_letters(node, ada, partitions):
    topic = ForkTopic(ada, partitions=partitions)
    kill(topic, 3, tenant="other")
    kill(topic, 149, tenant="acme")
    kill(topic, 2)
    topic.add("late", tenant="acme", delay_ms=1)  # its number differs from its id
    topic.settle("fail", topic.take())
    assert redrive(topic, tenant="nobody") == {"count": 0, "left": 0}
    assert redrive(topic, tenant="acme", max=70) == {"count": 70, "left": 80}
    printed = operate(node.holder, "topics", "redrive", topic.name, "g", "--tenant", "acme", "-o", "json")
    assert json.loads(printed) == {"count": 80, "left": 0}
    assert [job["tenant"] for job in topic.receive(max=1000)] == ["acme"] * 150
    assert topic.get("/groups/g")["dead_letters"] == 5
    expect(ada.post(topic.group + "/dead-letters/redrive", {"tenant": "other", "ids": ["1-1"]}), 422)
    expect(ada.post(topic.path + "/groups/typo/dead-letters/redrive", {"tenant": "other"}), 404)


def test_a_tenants_redrive_takes_one_command_for_a_thousand_small_jobs(node, ada):
    topic = ForkTopic(ada)
    for _ in range(2):
        kill(topic, 750, tenant="acme")
    settle(node)
    before = sum(last_entries(node.holder))
    assert redrive(topic, tenant="acme") == {"count": 1500, "left": 0}
    assert sum(last_entries(node.holder)) - before < 6  # two, and perhaps an idle node's own


def test_a_redrive_reads_past_pages_of_other_tenants_and_takes_undeliverable_jobs(node, ada):
    topic = ForkTopic(ada)
    for _ in range(6):
        kill(topic, 1000, tenant="other")
    kill(topic, 1, tenant="acme")
    for tenant in "acme", "other":
        topic.settle("ack", topic.begin(tenant=tenant, destinations=["missing-topic"]))
    settle(node)
    assert [job["reason"] for job in topic.get("/groups/g/dead-letters?tenant=acme&cursor=" + topic.get(
        "/groups/g/dead-letters?tenant=acme")["next_cursor"])["items"]] == ["failed", "undeliverable"]
    assert redrive(topic, tenant="acme") == {"count": 2, "left": 0}


def test_one_command_lists_a_tenants_jobs_in_all_states(node, ada):
    topic = ForkTopic(ada)
    for tenant in "acme", "other":
        topic.settle("ack", topic.begin(tenant=tenant))
        topic.settle("fail", topic.begin(tenant=tenant), reason="no address")
        topic.settle("nack", topic.begin(tenant=tenant), reason="timed out", delay_ms=HOUR_MS)
        topic.begin(tenant=tenant)
    topic.add("x", tenant="acme")
    topic.add("x", tenant="acme", delay_ms=HOUR_MS)

    def jobs(*words):
        return operate(node.holder, "topics", "jobs", topic.name, "g", *words)
    listed = json.loads(jobs("all", "--tenant", "acme", "-o", "json"))["items"]
    assert [job["state"] for job in listed] == ["delayed", "ready", "in_flight", "waiting", "dead", "done"]
    assert all(topic.state(job)["state"] == job["state"] and job["tenant"] == "acme" for job in listed)
    assert jobs("waiting").count("timed out") == 2 and jobs("dead", "--tenant", "acme").count("no address") == 1
    assert [len(jobs("all", *words).splitlines()) for words in ((), ("--limit", "3"), ("--tenant", "x"))] == [11, 4, 1]
    assert "dead, done or all" in fails("topics", "jobs", topic.name, "g", "failed", "--data", node.holder.data)
