"""`belfry topics export` and `import`."""
import base64
import contextlib
import itertools
import json
import random
from pathlib import Path
from types import SimpleNamespace

import pytest

from harness import Node, settings, wait
from harness.cli import belfry, operate
from harness.client import ok
from harness.hooks import advance, settle
from releases import fixture_folders

FIXTURE = settings.ROOT / "tests/fixtures/topics/format1.jsonl"
DAY = 86_400_000
numbers = itertools.count()


@pytest.fixture(scope="module")
def site():
    with contextlib.closing(Node("--partitions", "3", "--limits", "off", "--webhook-allow", "127.0.0.1")) as node:
        yield SimpleNamespace(node=node.start(), ada=node.signup("ada"), bob=node.signup("bob"))
        node.stop()
        operate(node, "verify", "--invariants")


class Topic:
    def __init__(self, site):
        self.site, self.name = site, f"t{next(numbers)}/(x)"
        self.path = "/v1/topics/" + self.name.replace("/", "%2F")

    def put(self, path="", **members):
        ok(self.site.ada.put(self.path + path, members))
        return self

    def get(self, path=""):
        return ok(self.site.ada.get(self.path + path))

    def post(self, path, **members):
        return ok(self.site.ada.post(self.path + path, members))

    def publish(self, bodies):
        self.post("/messages", messages=[{"body": body} for body in bodies])

    def receive(self, group, count=1000):
        return self.post(f"/groups/{group}/receive", max=count, visibility_ms=DAY // 2)["messages"]

    def end(self, group, verb, jobs, **members):
        self.post(f"/groups/{group}/{verb}", receipts=[job["receipt"] for job in jobs], **members)

    def drain(self, group):
        received = []
        while jobs := self.receive(group):
            self.end(group, "ack", jobs)
            received += jobs
        return received

    def export(self):
        path = Path(self.site.node.dir, f"{next(numbers)}.topic")
        operate(self.site.node, "topics", "export", self.name, path)
        return path

    def load(self, path, status=0):
        done = belfry("topics", "import", path, self.name, "--data", self.site.node.data, status=status)
        return done.stdout + done.stderr

    def copy(self):
        copy = Topic(self.site)
        copy.load(self.export())
        return copy


def bodies(jobs):
    return [job["body"] for job in jobs]


def content(path):
    """Without what an import changes. Times that go by the cluster's clock may be off by milliseconds."""
    def strip(members):
        if "jobs" in members:
            members["jobs"].sort(key=lambda job: job["group"])
        return {name: value[:10] if name in ("deliver_at", "expires_at", "died_at") else value
                for name, value in members.items() if name not in ("id", "export_id", "topic", "owner")}
    return [json.loads(line, object_hook=strip, parse_float=str) for line in path.read_bytes().splitlines()]


def test_the_fixture_is_exported_as_it_was_imported(site):
    topic = Topic(site)
    assert "not carried: finished jobs" in topic.load(FIXTURE)
    assert content(topic.export()) == content(FIXTURE)
    assert "imported messages: 0," in topic.load(FIXTURE)
    assert content(topic.export()) == content(FIXTURE)


@pytest.mark.parametrize("folder", fixture_folders("topics"), ids=lambda folder: folder.name)
def test_the_export_of_a_release_is_imported_whole(site, folder, tmp_path):
    topic, released, adopted = Topic(site), folder / "orders.topic", tmp_path / "adopted"
    text = released.read_bytes()
    owner = json.loads(text.splitlines()[0])["settings"]["owner"]  # an account of the release's cluster
    adopted.write_bytes(text.replace(owner.encode(), b"ada", 1))
    topic.load(adopted)
    assert content(topic.export()) == content(released)


def test_bodies_and_metadata_are_exact(site):
    topic = Topic(site).put(keep_metadata=True)
    exact = b'{"n":123456789012345678901234567890,"f":1.10,"e":1e999,"s":"\\u00e9"}'
    ok(site.ada.post(topic.path + "/messages", b'{"messages":[{"body":%s}]}' % exact, raw=True,
                     headers={"Content-Type": "application/json"}))
    topic.publish(["", None, "null", 0, "\0\r\n\x7f\x9b\u2028😀", '"' * 1_000_000])
    topic.post("/messages", messages=[
        {"body": base64.b64encode(random.randbytes(1 << 20)).decode(), "encoding": "base64"},
        {"body": "all", "key": "k", "tenant": "é", "priority": 0, "dedup_id": "d", "headers": {"a": "\n", "b": ""},
         "attributes": [{"name": "n", "type": "Binary", "value": "AAE="}]}])
    topic.put(delay_ms=DAY, max_message_bytes=1, dedup_by_body=True)  # none of them applies to an import
    copy = topic.copy()
    assert exact in site.ada.get(copy.path + "/messages?limit=1").body
    first, second = ([job | {"id": 0, "receipt": 0, "first_delivered_at": 0} for job in one.drain("g")]
                     for one in (topic, copy))
    assert len(first) == 9 and first == second


@pytest.mark.parametrize("partitions", [1, 3])
def test_each_group_gets_its_unfinished_jobs(site, partitions):
    topic, held = Topic(site).put(partitions=partitions), {group: [] for group in "abc"}
    for n in range(60):
        extras = {"key": f"k{n % 7}", "tenant": f"t{n % 7 % 3}", "priority": n % 2, "unique_id": str(n)}
        topic.post("/messages", messages=[{"body": n, **dict(random.sample(list(extras.items()), n % 4))}])
    for group, rounds in zip("abc", (70, 40, 1)):
        for _ in range(rounds):
            verb, members = random.choice([("ack", {}), ("nack", {"reason": "no"}), ("nack", {"delay_ms": DAY}),
                                           ("fail", {"reason": "bad"}), ("extend", {"visibility_ms": DAY // 2})])
            if jobs := topic.receive(group, 1):
                topic.end(group, verb, jobs, **members)
                held[group] += jobs * (verb == "extend")
    copy = topic.copy()

    def outcome(one, group):
        dead = one.get(f"/groups/{group}/dead-letters")["items"]
        return (sorted((job["body"], job["attempt"], job.get("last_error")) for job in one.drain(group)),
                sorted((job["body"], job["attempts"], job["reason"], job["last_error"]) for job in dead),
                one.get(f"/groups/{group}")["waiting"], one.get(f"/groups/{group}")["depth"])
    for group, jobs in held.items():
        if jobs:
            topic.end(group, "release", jobs)
        assert outcome(copy, group) == outcome(topic, group)


def test_a_group_gets_the_partitions_that_it_has_not_reached(site):
    topic = Topic(site).put(partitions=3)
    topic.post("/messages", messages=[{"body": n, "key": str(n)} for n in range(30)])
    topic.drain("fast")
    topic.receive("slow", 1)
    copy = topic.copy()
    assert (copy.drain("fast"), sorted(bodies(copy.drain("slow")))) == ([], list(range(30)))


def test_unique_ids_slips_delays_and_schedules_go_on(site):
    topic, following = Topic(site).put(publish=["bob"]), Topic(site).put()
    latest = {"unique_id": "l", "unique_mode": "latest"}
    topic.post("/messages", messages=[{"body": "running", **latest}])
    topic.receive("g")
    topic.post("/messages", messages=[{"body": "replaced", **latest}, {"body": "first", "unique_id": "u"},
                                      {"body": "slip", "destinations": [following.name]},
                                      {"body": "expired", "ttl_ms": 1}, {"body": "later", "delay_ms": 300_000}])
    ok(site.bob.post(topic.path + "/messages", {"messages": [{"body": "cancelled", "delay_ms": 300_000}]}))
    copy = topic.put("/schedules/s", every_ms=300_000, message={"body": "scheduled"}).copy()
    ok(site.bob.delete(f"{copy.path}/messages/{copy.get('/delayed-messages')['items'][1]['id']}"))
    copy.post("/messages", messages=[{"body": "second", "unique_id": "u"}, {"body": "successor", **latest}])
    assert bodies(copy.drain("g")) == ["running", "first", "slip", "successor"]
    advance(site.node, minutes=5)
    settle(site.node)
    assert sorted(bodies(copy.drain("g"))) == ["later", "scheduled"]
    assert bodies(following.drain("g")) == ["slip"]


def test_a_dead_letter_that_was_moved_back_stays_with_its_group(site):
    dead = Topic(site).put().put("/groups/g")
    topic = Topic(site).put().put("/groups/other").put("/groups/g", dead_letter_topic=dead.name, tenant_max_in_flight=2)
    topic.publish(["job"])
    topic.end("g", "fail", topic.receive("g"))
    settle(site.node)
    dead.copy().post("/moves", group="g")
    wait("the job is back", lambda: topic.get()["messages"] == 2)
    copy = topic.copy()
    assert bodies(copy.drain("g")) == bodies(copy.drain("other")) == ["job"]
    assert copy.get("/groups/g").items() >= {"dead_letter_topic": dead.name, "tenant_max_in_flight": 2}.items()


def test_an_import_that_fills_the_topic_drops_nothing_and_continues(site):
    topic, target = Topic(site).put(), Topic(site).put(max_messages=251, overflow="drop_oldest")
    topic.publish(range(450))
    target.publish(["new"])
    path = topic.export()
    output = target.load(path, 1)
    assert "keeps its own max_messages" in output and "raise max_messages" in output and "line 202" in output
    received = target.drain("g")
    assert "imported messages: 200, already imported: 250" in target.load(path)
    assert bodies(received + target.drain("g")) == ["new", *range(450)]


def test_a_finished_job_stays_finished_after_a_long_backlog(site):
    topic, target = Topic(site).put().put("/groups/slow", max_in_flight=7), Topic(site).put().put("/groups/slow")
    topic.publish(["finished", "dead"])
    topic.end("fast", "ack", topic.receive("fast", 1))
    topic.end("fast", "fail", topic.receive("fast", 1))
    for _ in range(3):
        target.publish(range(1000))
    target.load(topic.export())
    fast, slow = target.get("/groups")["items"]
    assert (fast["depth"], fast["dead_letters"], slow["depth"], slow["max_in_flight"]) == (3000, 1, 3002, 7)


def test_what_is_not_carried_is_named(site):
    topic = Topic(site).put()
    topic.post("/messages", messages=[{"body": "lost", "destinations": ["nowhere"]}])
    topic.drain("g")
    topic.post("/groups/g/pause", duration_ms=DAY)
    topic.put("/groups/g/webhook", url=f"http://127.0.0.1:{site.node.port}/")
    settle(site.node)
    output = Topic(site).load(topic.export())
    for text in "the webhook of group g", "timed pause of group g", "(undeliverable): 1":
        assert text in output


def test_another_topic_of_that_name_gets_nothing(site):
    taken, wide = Topic(site), Topic(site).put(partitions=2)
    ok(site.bob.put(taken.path, {}))
    assert "has another owner" in taken.load(FIXTURE, 1)
    assert "another number of partitions" in wide.load(FIXTURE, 1)
    assert ok(site.bob.get(taken.path))["published"] == wide.get()["published"] == 0


@pytest.mark.parametrize("change, reason", [
    (lambda text: b"", "incomplete"),
    (lambda text: text.replace(b'{"end":true}', b""), "incomplete"),
    (lambda text: text[:-30], "not one whole JSON object"),
    (lambda text: text + text, "after the end"),
    (lambda text: text.decode().encode("utf-16"), "UTF-16"),
    (lambda text: text.replace(b'"belfry_topic":1', b'"belfry_topic":2,"more":1'), "newer release"),
    (lambda text: text.replace(b'"sequence":3', b'"sequence":2'), "line 6: the line is repeated"),
    (lambda text: text.replace(b'"attempts"', b'"tries"'), "/tries"),
    (lambda text: text.replace(b'"billing","state"', b'"Billing","state"'), "line 4: a job names a group"),
    (lambda text: text.replace(b'"owner":"ada"', b'"owner":"nobody"'), "does not have the topic's owner")])
def test_a_bad_file_changes_nothing(site, tmp_path, change, reason):
    topic, path = Topic(site), tmp_path / "bad"
    path.write_bytes(change(FIXTURE.read_bytes()))
    assert reason in topic.load(path, 1)
    assert site.ada.get(topic.path).status == 404


def test_a_file_from_an_editor(site, tmp_path):
    topic, path = Topic(site), tmp_path / "edited"
    path.write_bytes(b"\xef\xbb\xbf" + FIXTURE.read_bytes().replace(b"\n", b" \r\n\r\n").replace(b'":', b'": '))
    topic.load(path)
    assert content(topic.export()) == content(FIXTURE)
