"""A topic erases an unfinished job only on request, or by a setting that the user has named."""
import contextlib
import json
from datetime import datetime, timedelta

import pytest

from forks import ForkTopic
from harness import Node
from harness.cli import operate
from harness.client import expect
from harness.hooks import advance, settle
from topics import HOUR_MS, Topic

DAY_MS = 24 * HOUR_MS
WEEK_MS = 7 * DAY_MS
LIKE_SQS = {"retain_acked": False, "batch_retries": True, "keep_metadata": True}


@pytest.fixture(scope="module")
def node():
    with contextlib.closing(Node("--partitions", "3", "--limits", "off", "--quotas", "topics=1000")) as started:
        yield started.start()
        started.stop()
        operate(started, "verify", "--invariants")


def key_of(node, session):
    """A credential that outlives advance()."""
    return node.client(expect(session.post("/v1/api-keys", {"name": "tests"}), 201)["key"])


@pytest.fixture(scope="module")
def ada(node):
    return key_of(node, node.signup("ada"))


def later(node, **time):
    settle(node)
    advance(node, **time)
    settle(node)


def bodies(topic):
    return sorted(message["body"] for message in topic.get("/messages")["items"])


def change(topic, **settings):
    return expect(topic.owner.patch(topic.path, settings), 200)


# ---- late ends ----

def test_a_job_that_ends_after_the_retention_keeps_its_state_for_a_week(node, ada):
    topic = ForkTopic(ada)
    topic.settle("fail", dead := topic.begin())
    topic.publish("plain", "with a result")
    later(node, days=8)
    topic.settle("ack", plain := topic.take())
    full = topic.take()
    expect(ada.post(topic.group + "/ack", {"acks": [{"receipt": full["receipt"], "result": 7}]}), 200)
    expect(ada.delete(f"{topic.group}/dead-letters/{dead['id']}"), 204)
    for days in 0, 6:
        later(node, days=days)
        assert [topic.state(job)["state"] for job in (plain, full, dead)] == ["done", "done", "skipped"]
        assert topic.state(full)["result"] == 7 and "ended_at" in topic.state(dead) and bodies(topic) == []
    later(node, days=2)
    expect(ada.get(f"{topic.group}/jobs/{full['id']}"), 404)


def test_an_expired_job_has_the_time_of_its_expiry(node, ada):
    topic = ForkTopic(ada, result_retention_ms=WEEK_MS)
    topic.add("brief", ttl_ms=HOUR_MS)
    job, = topic.get("/messages")["items"]
    later(node, days=2)
    lived = datetime.fromisoformat(topic.state(job)["ended_at"]) - datetime.fromisoformat(job["published_at"])
    assert round(lived / timedelta(minutes=1)) == 60


# ---- the setting ----

def test_the_retention_is_off_until_it_is_named(node):
    ada = node.signup("namer")
    topic = Topic(ada)
    assert expect(ada.put(topic.path, topic.get()), 200)["retention_ms"] == 0
    assert change(topic, **LIKE_SQS)["retention_ms"] == Topic(ada, **LIKE_SQS).get()["retention_ms"] == 0
    assert change(topic, retention_ms=WEEK_MS)["retention_ms"] == WEEK_MS
    assert change(topic, retain_acked=True)["retention_ms"] == WEEK_MS
    assert change(topic, retention_ms=0)["retention_ms"] == 0
    assert {listed["retention_ms"] for listed in ada.items("/v1/topics")} == {0}
    assert {one["data"]["retention_ms"] for one in ada.items("/v1/users/me/export") if one["type"] == "topic"} == {0}
    assert "1000" in expect(ada.patch(topic.path, {"retention_ms": 999}), 422)["errors"][0]["detail"]


@pytest.mark.parametrize("file_format, written, imported", [(2, 0, 0), (2, WEEK_MS, WEEK_MS), (1, WEEK_MS, 0),
                                                            (1, DAY_MS, DAY_MS)])
def test_an_import_names_a_retention_only_if_the_user_did(node, ada, tmp_path, file_format, written, imported):
    topic, path = Topic(ada, retention_ms=written), tmp_path / "topic"
    operate(node, "topics", "export", topic.name, str(path))
    first, rest = path.read_text().split("\n", 1)
    path.write_text(json.dumps(json.loads(first) | {"belfry_topic": file_format}) + "\n" + rest)
    expect(ada.delete(topic.path), 204)
    operate(node, "topics", "import", str(path))
    assert topic.get()["retention_ms"] == imported


# ---- what stays, and what goes ----

@pytest.mark.parametrize("settings", [{}, {"partitions": 3}, {"retain_acked": False}], ids=str)
@pytest.mark.parametrize("group", ["stopped", "paused", "missing"])
def test_jobs_wait_for_months(node, ada, group, settings):
    topic = (Topic if group == "missing" else ForkTopic)(ada, **settings)
    if group == "paused":
        expect(ada.post(topic.group + "/pause", {}), 204)
    first, _ = topic.publish(1, 2)
    later(node, days=90)
    assert topic.get(f"/groups/g/jobs/{first}")["state"] == "ready"
    if group == "paused":
        expect(ada.post(topic.group + "/resume"), 204)
    topic.finish(2)
    settle(node)
    assert (bodies(topic), topic.get()["dropped"]) == ([], 0)


def test_a_job_waits_behind_a_postponed_one(node, ada):
    topic = ForkTopic(ada)
    for body in "ab":
        topic.add(body, key="k")
    topic.settle("release", topic.take(), delay_ms=10 * DAY_MS)
    later(node, days=30)
    for body in "ab":
        job = topic.take()
        assert (job["body"], topic.settle("ack", job)) == (body, "ok")


def test_an_old_job_pins_only_itself(node, ada):
    topic = Topic(ada)
    topic.publish("dead", "done")
    topic.settle("fail", topic.take())
    topic.finish(1)
    later(node, days=6)
    assert bodies(topic) == ["dead", "done"]
    for days in 2, 7, 60:
        later(node, days=days)
        assert (bodies(topic), topic.get()["dropped"]) == (["dead"], 0)
    assert expect(ada.post(topic.path + "/groups/g/dead-letters/redrive", {}), 200)["count"] == 1
    topic.finish(1)
    assert bodies(topic) == []


def test_an_old_job_stays_while_one_group_runs_it(node, ada):
    topic = ForkTopic(ada)
    expect(ada.put(topic.path + "/groups/other", {}), 201)
    topic.publish("job")
    later(node, days=8)
    running = topic.take()
    topic.finish(1, "other")
    topic.settle("release", running)
    topic.finish(1)
    assert bodies(topic) == []


@pytest.mark.parametrize("end", ["move", "first group", "seek", "deleted group"])
def test_an_old_job_goes_however_it_is_finished(node, ada, end):
    topic = (Topic if end == "first group" else ForkTopic)(ada)
    topic.publish("job")
    if end == "deleted group":
        topic.finish(1, "other")
    later(node, days=8)
    if end == "move":
        expect(ada.post(topic.path + "/moves", {"group": "g", "to": Topic(ada).name}), 201)
    elif end == "first group":
        expect(ada.put(topic.path + "/groups/g", {"start": "end"}), 201)
    elif end == "seek":
        expect(ada.post(topic.group + "/seek", {"to": "end"}), 204)
    else:
        expect(ada.delete(topic.group), 204)
    settle(node)
    assert bodies(topic) == []


def test_a_moved_job_frees_its_room(node, ada):
    topic = ForkTopic(ada, max_messages=2)
    topic.publish("moved", "done")
    held = topic.take()
    topic.finish(1)
    topic.settle("release", held)
    topic.publish("moved too")  # its sweep passes over the first
    expect(ada.post(topic.path + "/moves", {"group": "g", "to": Topic(ada).name}), 201)
    later(node, seconds=5)
    topic.publish(1, 2)


# ---- named settings ----

@pytest.mark.parametrize("when", ["at first", "later"])
def test_seven_named_days_drop_jobs(node, ada, when):
    topic = Topic(ada, retention_ms=WEEK_MS if when == "at first" else 0)
    topic.publish("dead", "old", "older")
    topic.settle("fail", topic.take())
    later(node, days=8)
    if when == "later":
        change(topic, retention_ms=WEEK_MS)
        later(node, days=7)
    assert topic.get("/groups/g")["dropped_by"] == {"retention": 2, "dead_letter_retention": 1}


@pytest.mark.parametrize("retention_ms, left", [(0, 1), (30 * DAY_MS, 0)])
def test_a_longer_retention_covers_earlier_dead_letters(node, ada, retention_ms, left):
    topic = Topic(ada, retention_ms=DAY_MS)
    topic.publish("dead")
    topic.settle("fail", topic.take())
    change(topic, retention_ms=retention_ms)
    for days, dead_letters in (29, 1), (2, left):
        later(node, days=days)
        assert topic.get("/groups/g")["dead_letters"] == dead_letters


def test_a_time_to_live_outlasts_the_week_and_ends(node, ada):
    topic = Topic(ada)
    topic.publish("job", ttl_ms=10 * DAY_MS)
    for days, left in (9, ["job"]), (2, []):
        later(node, days=days)
        assert bodies(topic) == left


def test_the_jobs_of_a_deleted_account_expire_unless_others_may_use_them(node, ada):
    session = node.signup("leaver")
    topics = [Topic(session, partitions=3), Topic(session, partitions=3, consume=["ada"])]
    for topic in topics:
        for n in range(18):
            topic.publish(n, tenant=str(n))
    session.delete_account()
    later(node, minutes=5)
    later(node, days=8)
    shown = [json.loads(operate(node, "topics", "show", topic.name, "-o", "json")) for topic in topics]
    assert [(topic["retention_ms"], topic["messages"]) for topic in shown] == [(WEEK_MS, 0), (0, 18)]


# ---- forks ----

def succeed(topic, job, result):
    expect(topic.owner.post(topic.group + "/ack", {"acks": [{"receipt": job["receipt"], "result": result}]}), 200)


@pytest.mark.parametrize("settings", [{}, {"result_retention_ms": HOUR_MS}, {"partitions": 3}], ids=str)
@pytest.mark.parametrize("erasure", ["age", "trim"])
def test_a_parent_waits_for_months_and_then_reads_all_results(node, ada, erasure, settings):
    albums, photos = ForkTopic(ada), ForkTopic(ada, **settings)
    parent = albums.fork(albums.begin(), photos.children(3))
    children = [photos.take() for _ in range(3)]
    succeed(photos, children[0], "first")
    photos.settle("ack", children[1])
    photos.settle("release", children[2])
    if erasure == "trim":
        assert expect(ada.post(photos.path + "/trim"), 200)["count"] == 2
    for days in 1, 8, 30:
        later(node, days=days)
    assert (albums.state(parent)["state"], photos.get()["messages"]) == ("waiting", 1)
    succeed(photos, photos.take(), "last")
    albums.settle("fail", albums.take())
    for days in 1, 8:
        later(node, days=days)
    shown = [photos.state(child) for child in children]
    assert [(child["parent"]["id"], child.get("result")) for child in shown] == [
        (parent["id"], result) for result in ("first", None, "last")]
    expect(ada.post(albums.group + "/dead-letters/redrive", {}), 200)
    albums.finish(1)
    later(node, days=8)
    assert [ada.get(f"{photos.group}/jobs/{child['id']}").status for child in children] == [404] * 3
    assert "result_bytes" not in photos.get()


@pytest.mark.parametrize("end", ["acknowledged", "deleted topic"])
def test_the_result_of_a_finished_flow_does_not_outlast_a_trim(node, ada, end):
    albums, photos = ForkTopic(ada), ForkTopic(ada)
    albums.fork(albums.begin(), photos.children())
    child = photos.take()
    succeed(photos, child, "x")
    parent = albums.take()
    if end == "acknowledged":
        albums.settle("ack", parent)
    else:
        expect(ada.delete(albums.path), 204)
    expect(ada.post(photos.path + "/trim"), 200)
    later(node, minutes=1)
    expect(ada.get(f"{photos.group}/jobs/{child['id']}"), 404)


def test_an_imported_parent_waits_a_week_at_most(node, ada, tmp_path):
    albums, path = ForkTopic(ada), str(tmp_path / "topic")
    albums.fork(albums.begin(), ForkTopic(ada).children())
    operate(node, "topics", "export", albums.name, path)
    expect(ada.delete(albums.path), 204)
    operate(node, "topics", "import", path)
    later(node, days=8)
    assert albums.take()["step"] == 1
