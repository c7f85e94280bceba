"""A group's jobs by state agree with its counts, and its history covers the last hour."""
import itertools

import pytest

from harness import wait
from harness.client import expect
from harness.hooks import advance
from shared_fixtures import node_fixture
from topics import HOUR_MS, Topic

node = node_fixture("--partitions", "2", "--limits", "off")
names = (f"viewer{n}" for n in itertools.count())


@pytest.fixture
def owner(node):
    """With a key, which does not expire when time advances."""
    return node.client(expect(node.signup(next(names)).post("/v1/api-keys", {"name": "tests"}), 201)["key"])


def jobs(topic, state, limit=2):
    return topic.owner.items(f"{topic.path}/groups/g/jobs?state={state}&limit={limit}")


def bodies(items):
    return [item["body"] for item in items]


def test_each_job_is_in_the_list_of_its_state(owner):
    topic = Topic(owner)
    topic.publish("done1", "done2", "retried", "dead")
    topic.publish("running", "ready1", "ready2", "ready3", headers={"a": "b"})
    topic.publish("delayed", delay_ms=HOUR_MS)
    assert len(jobs(topic, "ready")) == 8 and jobs(topic, "done") == []
    first, second, retried, dead, _ = topic.receive(max=5)
    for job in first, second:
        topic.settle("ack", job)
    topic.settle("nack", retried, delay_ms=HOUR_MS, reason="no luck")
    topic.settle("fail", dead)
    assert bodies(jobs(topic, "done", 1)) == ["done2", "done1"]
    waiting, = jobs(topic, "waiting")
    assert (waiting["body"], waiting["attempts"], waiting["last_error"]) == ("retried", 1, "no luck")
    running, = jobs(topic, "in_flight")
    assert (running["body"], running["attempts"], running["headers"]) == ("running", 1, {"a": "b"})
    assert waiting["deliver_at"] > waiting["published_at"] and running["lease_until"] > running["published_at"]
    assert bodies(jobs(topic, "ready")) == ["ready1", "ready2", "ready3"]


VARIANTS = {"keys": lambda n: {"key": f"k{n % 4}"}, "priorities": lambda n: {"priority": n % 3},
            "tenants": lambda n: {"tenant": f"t{n // 8}"}}


@pytest.mark.parametrize("settings", [{"partitions": 2}, {"retain_acked": False}])
@pytest.mark.parametrize("variant", VARIANTS)
def test_the_lists_agree_with_the_counts(owner, variant, settings):
    topic = Topic(owner, **settings)
    for batch in range(0, 30), range(30, 60):
        messages = [{"body": n, **VARIANTS[variant](n)} for n in batch]
        expect(owner.post(topic.path + "/messages", {"messages": messages}), 201)
    for _ in range(6):
        topic.settle("ack", topic.take())
    topic.settle("release", topic.take(), delay_ms=HOUR_MS)
    for job in topic.receive(max=10)[1:]:
        topic.settle("ack", job)
    group = topic.get("/groups/g")
    listed = {state: jobs(topic, state, 7) for state in ("ready", "in_flight", "waiting", "done")}
    assert [len(items) for items in listed.values()] == [
        group["depth"], group["in_flight"], 1, group["acked"] if "partitions" in settings else 0]
    assert sum(job.get("parked", False) for job in listed["ready"]) == group["parked"]


def test_finished_jobs_do_not_hide_the_backlog_behind_a_stuck_one(owner):
    topic = Topic(owner)
    topic.publish("stuck")
    topic.take()
    for _ in range(6):
        topic.publish(*[0] * 1000)
    topic.finish(6000)
    topic.publish("next")
    assert bodies(topic.get("/groups/g/jobs")["items"]) == ["next"]


def test_only_consumers_see_them(node, owner):
    topic, other = Topic(owner), node.signup(next(names))
    topic.receive()
    for publish, status in ([], 404), (["*"], 403):
        expect(owner.patch(topic.path, {"publish": publish}), 200)
        for view in "jobs", "history":
            expect(other.get(f"{topic.path}/groups/g/{view}"), status)
    expect(owner.get(topic.path + "/groups/g/jobs?cursor=junk"), 400)
    expect(owner.get(topic.path + "/groups/g/jobs?state=lost"), 422)
    expect(owner.get(topic.path + "/groups/nobody/history"), 404)


def test_the_history_shows_how_a_backlog_began(node, owner):
    topic = Topic(owner, partitions=2)
    expect(owner.put(topic.path + "/groups/g", {}), 201)

    def samples():
        return topic.get("/groups/g/history")["samples"]

    def sample(depth, minutes=1):
        advance(node, minutes=minutes)
        wait("a sample", lambda: [one["depth"] for one in samples()[-1:]] == [depth])

    wait("sampling has begun", lambda: advance(node, minutes=1) or samples())
    sample(0, minutes=62)
    for _ in range(4):
        topic.publish(*range(5))
    sample(20)
    topic.settle("fail", topic.take())
    topic.finish(12)
    sample(7)
    history = samples()
    assert history[0]["depth"] == 0 and [one["at"] for one in history] == sorted(one["at"] for one in history)
    assert 4 <= sum(one["acked"] for one in history) <= 12 and sum(one["failed"] for one in history) == 1
    topic.finish(1)
    sample(6, minutes=62)
    assert {one["depth"] for one in samples()} == {6}
    expect(owner.delete(topic.path), 204)
    expect(owner.put(Topic(owner, topic.name).path + "/groups/g", {}), 201)
    assert not any(one["depth"] for one in samples())
