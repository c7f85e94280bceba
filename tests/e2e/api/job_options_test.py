"""Running a job now, the bound on a debounce, and a job's own max_attempts."""
import contextlib
import json

import harness
import pytest
from harness.cli import belfry, operate
from harness.client import expect
from harness.hooks import advance, settle

from topics import HOUR_MS, Topic

DEBOUNCED = {"unique_id": "save", "unique_mode": "latest", "delay_ms": 3 * HOUR_MS, "max_delay_ms": 5 * HOUR_MS}


@pytest.fixture(scope="module")
def node():
    with contextlib.closing(harness.Node("--partitions", "3")) as started:
        yield started.start()
        started.stop()
        belfry("verify", "--data", started.data, "--invariants", status=0)


def key_of(node, name):
    return node.client(expect(node.signup(name).post("/v1/api-keys", {"name": "tests"}), 201)["key"])


@pytest.fixture(scope="module")
def ada(node):
    return key_of(node, "ada")


def pass_hours(node, hours):
    advance(node, hours=hours)
    settle(node)


def promote(topic, path):
    return expect(topic.owner.post(f"{topic.path}/{path}/promote"), 200)["promoted"]


def bodies(topic):
    return [message["body"] for message in topic.receive(max=10, visibility_ms=12 * HOUR_MS)]


def schedule(topic, **settings):
    settings = {"every_ms": HOUR_MS, "message": {"body": "report"}, **settings}
    return expect(topic.owner.put(topic.path + "/schedules/s", settings), 201)


def trigger(topic, **options):
    return expect(topic.owner.post(topic.path + "/schedules/s/trigger", **options), 200)


@pytest.mark.parametrize("fields", [{"delay_ms": 3 * HOUR_MS}, {"deliver_at": "2099-01-01T00:00:00Z", "tenant": "a"}])
def test_a_promoted_message_comes_once_and_its_time_to_live_begins(node, ada, fields):
    topic = Topic(ada, partitions=3)
    first, second = topic.publish("first", "second", ttl_ms=HOUR_MS, **fields)
    assert [promote(topic, f"messages/{first}") for _ in range(2)] == [True, False]
    assert bodies(topic) == ["first"]
    assert promote(topic, f"groups/g/jobs/{second}")
    for _ in range(2):
        pass_hours(node, 2)
        assert bodies(topic) == []
    assert topic.get("/groups/g")["expired"] == 1


@pytest.mark.parametrize("fields", [{}, {"tenant": "a"}])
def test_a_promotion_ends_the_back_off_in_one_group(ada, fields):
    topic = Topic(ada, backoff_ms=HOUR_MS)
    messages = [{"body": "job", "key": "k", **fields}] * 2
    job, behind = expect(ada.post(topic.path + "/messages", {"messages": messages}), 201)["ids"]
    for group in "gh":
        topic.settle("nack", topic.take(group=group), group)
    assert not promote(topic, f"messages/{job}") and not promote(topic, f"groups/g/jobs/{behind}")
    assert promote(topic, f"groups/g/jobs/{job}")
    assert [(message["id"], message["attempt"]) for message in topic.receive(max=10)] == [(job, 2)]
    assert not promote(topic, f"groups/g/jobs/{job}")
    assert topic.receive("g") == topic.receive("h") == []


def test_only_the_owner_runs_a_job_now(node, ada):
    bob, topic = key_of(node, "bob"), Topic(ada, publish=["*"], consume=["*"])
    job, = topic.publish("later", delay_ms=HOUR_MS)
    schedule(topic, paused=True)
    for path in (f"messages/{job}/promote", f"groups/g/jobs/{job}/promote", "schedules/s/trigger"):
        expect(bob.post(f"{topic.path}/{path}"), 403)
    for path in (f"messages/{job}0/promote", "messages/9-1/promote", "messages/x/promote",
                 f"groups/typo/jobs/{job}/promote", "schedules/typo/trigger"):
        expect(ada.post(f"{topic.path}/{path}"), 404)
    assert bodies(topic) == []


def test_a_trigger_leaves_the_next_occurrence_and_can_be_retried(node, ada):
    topic = Topic(ada)
    before = schedule(topic, message={"body": {"n": 1}, "max_attempts": 1})
    first, again = (trigger(topic, headers={"Idempotency-Key": "once"}) for _ in range(2))
    message = topic.take(max=10)
    assert first == again == {"id": message["id"], "skipped": False}
    assert message["headers"]["schedule"] == "s" and message["last_attempt"]
    assert topic.get("/schedules/s") == before
    topic.settle("ack", message)
    pass_hours(node, 1)
    assert bodies(topic) == [{"n": 1}]


@pytest.mark.parametrize("partitions, fields", [(2, {}), (3, {}), (3, {"tenant": "a"}), (3, {"tenant": "b"})])
def test_triggers_and_occurrences_do_not_overlap(node, ada, partitions, fields):
    topic = Topic(ada, partitions=partitions)
    schedule(topic, overlap="skip", message={"body": "report", **fields})
    job = trigger(topic)["id"]
    pass_hours(node, 1)
    assert trigger(topic) == {"id": job, "skipped": True}
    shown = topic.get("/schedules/s")
    assert (shown["published"], shown["skipped"]) == (0, 1)
    topic.finish(1)
    pass_hours(node, 1)
    assert trigger(topic) == {"id": topic.get("/schedules/s")["last_id"], "skipped": True}


def test_steady_triggers_postpone_a_job_only_up_to_the_bound(node, ada):
    topic = Topic(ada)
    for period in range(2):
        for hour in range(5):
            topic.publish([period, hour], **DEBOUNCED)
            assert bodies(topic) == []
            pass_hours(node, 1)
        message, = topic.receive()
        assert message["body"] == [period, 4]
        topic.settle("ack", message)


def test_a_job_past_its_bound_keeps_its_place_in_a_backlog(node, ada):
    topic = Topic(ada)
    topic.publish("old", **DEBOUNCED)
    pass_hours(node, 6)
    topic.publish("other")
    topic.publish("new", "newest", **DEBOUNCED)
    assert bodies(topic) == ["newest", "other"]


def test_the_bound_also_shortens_a_date(node, ada):
    topic = Topic(ada)
    topic.publish("dated", unique_id="a", unique_mode="latest", deliver_at="2099-01-01T00:00:00Z", max_delay_ms=HOUR_MS)
    assert bodies(topic) == []
    pass_hours(node, 2)
    assert bodies(topic) == ["dated"]


@pytest.mark.parametrize("crashes", [False, True])
@pytest.mark.parametrize("of_topic, own", [(5, 1), (1, 3), (0, 2)])
def test_a_job_dies_after_its_own_attempts(node, ada, of_topic, own, crashes):
    topic = Topic(ada, max_attempts=of_topic)
    topic.publish("job", max_attempts=own)
    topic.settle("release", topic.take())
    for attempt in range(1, own + 1):
        message = topic.take()
        assert (message["attempt"], "last_attempt" in message) == (attempt, attempt == own)
        assert ("alone" in message) == (crashes and 1 < attempt == own)
        if crashes:
            pass_hours(node, 2)
        else:
            topic.settle("nack", message, delay_ms=0)
    dead, = topic.get("/groups/g/dead-letters")["items"]
    assert dead["attempts"] == dead["max_attempts"] == own


@pytest.mark.parametrize("field, value", [("max_attempts", 0), ("max_delay_ms", 0), ("max_delay_ms", 1000)])
def test_an_invalid_option_is_named(ada, field, value):
    assert f"/messages/0/{field}" in json.dumps(expect(Topic(ada).send("job", **{field: value}), 422))


def test_an_export_keeps_the_options(node, ada, tmp_path):
    topic = Topic(ada)
    headers = {"Belfry-Max-Attempts": "1", "Belfry-Unique-Id": "save", "Belfry-Unique-Mode": "latest",
               "Belfry-Delay-Ms": str(9 * HOUR_MS), "Belfry-Max-Delay-Ms": str(HOUR_MS)}
    expect(ada.post(topic.path + "/messages/raw", b"job", headers=headers, raw=True), 201)
    operate(node, "topics", "export", topic.name, tmp_path / "file")
    expect(ada.delete(topic.path), 204)
    operate(node, "topics", "import", tmp_path / "file")
    assert bodies(topic) == []
    pass_hours(node, 2)
    assert topic.take()["last_attempt"]


def test_the_command_line(node, ada):
    topic = Topic(ada, backoff_ms=HOUR_MS)
    operate(node, "topics", "publish", topic.name, "a=b", "delay_ms=1h", "max_attempts=2", "key=7")
    job = topic.get("/delayed-messages")["items"][0]["id"]
    operate(node, "topics", "promote", topic.name, job)
    topic.settle("nack", topic.take())
    operate(node, "topics", "promote-job", topic.name, "g", job)
    assert topic.take().items() >= {"body": "a=b", "key": "7", "last_attempt": True}.items()
    schedule(topic, paused=True)
    operate(node, "topics", "trigger-schedule", topic.name, "s")
    assert bodies(topic) == ["report"]
