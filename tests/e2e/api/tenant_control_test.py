"""Treating one tenant differently. Each test expects the same of one partition and of eight."""
import contextlib
from collections import Counter
from pathlib import Path
from urllib.parse import quote

import harness
import pytest
from harness import wait
from harness.cli import operate
from harness.client import expect
from harness.hooks import advance, settle

from topics import HOUR_MS, Topic

DAY_MS = 24 * HOUR_MS
ODD_NAME = '../é "<b>&{}'


@pytest.fixture(scope="module")
def node():
    with contextlib.closing(harness.Node("--partitions", "8", "--limits", "off")) as started:
        yield started.start()
        holder = getattr(started, "holder", started)
        holder.stop()
        operate(holder, "verify", "--invariants")


@pytest.fixture(scope="module")
def ada(node):
    return node.client(expect(node.signup("ada").post("/v1/api-keys", {"name": "tests"}), 201)["key"])


class Jobs(Topic):
    def put(self, path="", **body):
        response = self.owner.put(self.path + path, body)
        assert response.status in (200, 201), response.text
        return response.json

    def post(self, path, status=204, **body):
        return expect(self.owner.post(self.path + path, body), status)

    def treat(self, tenant, query="", **settings):
        return self.put(f"/groups/g/tenant-settings?tenant={quote(tenant)}{query}", **settings)

    def fill(self, tenants, each=1, **fields):
        messages = [{"body": tenant, "tenant": tenant, **fields} for tenant in tenants for _ in range(each)]
        return self.post("/messages", 201, messages=messages)["ids"]

    def drain(self, group="g"):
        return [message for batch in iter(lambda: self.receive(group, max=1000), []) for message in batch]

    def pages(self, path):
        page = self.get(path)
        items = page["items"]
        while page["next_cursor"]:
            page = self.get(f"{path}&cursor={page['next_cursor']}")
            items += page["items"]
        return items


@pytest.fixture(params=[1, 8])
def topic(ada, request):
    jobs = Jobs(ada, partitions=request.param)
    jobs.put("/groups/g")
    return jobs


def tenants(messages):
    return "".join(sorted(message.get("tenant", "-") for message in messages))


def later(node, **how_much):
    advance(node, **how_much)
    settle(node)


def test_own_limits_replace_the_usual_ones_and_apply_immediately(node, topic):
    topic.put("/groups/g", tenant_max_in_flight=2)
    assert topic.treat("a", max_in_flight=1) == {"tenant": "a", "max_in_flight": 1}
    topic.treat("b", max_in_flight=0)
    topic.treat("c", rate_limit=1, rate_window_ms=60_000)
    topic.fill("abcd", 4)
    assert tenants(topic.drain()) == "abbbbcdd"
    expect(topic.owner.delete(topic.path + "/groups/g/tenant-settings?tenant=a"), 204)
    topic.treat("d", max_in_flight=3)
    assert tenants(topic.drain()) == "ad"
    later(node, minutes=2)
    assert tenants(topic.drain()) == "c"
    assert topic.treat("c", "&replace=true", max_in_flight=9) == {"tenant": "c", "max_in_flight": 9}
    assert tenants(topic.drain()) == "cc"
    assert tenants(topic.pages("/groups/g/tenant-settings?limit=1")) == "bcd"
    assert [tenants(topic.pages("/groups/g/tenant-settings?tenant=" + name)) for name in "ab"] == ["", "b"]


def test_settings_outlast_a_seek_but_not_their_group(topic):
    topic.treat("a", paused=True)
    topic.treat("b", max_in_flight=1)
    topic.fill("abc", 2)
    assert tenants(topic.drain()) == "bcc"
    topic.post("/groups/g/seek", to="start")
    assert tenants(topic.drain()) == "cc"
    expect(topic.owner.delete(topic.path + "/groups/g"), 204)
    topic.post("/groups/g/pause", 404, tenant="a")
    assert tenants(topic.drain()) == "aabbcc"


def test_a_job_that_runs_through_two_seeks_frees_its_tenant(topic):
    topic.treat("a", max_in_flight=2)
    topic.fill("ab")
    running = []
    for _ in range(2):
        running += [job for job in topic.drain() if job["tenant"] == "a"]
        topic.post("/groups/g/seek", to="start")
    assert [topic.settle("ack", job) for job in running] == ["gone", "gone"]
    topic.fill("a", 2)
    assert tenants(topic.drain()) == "aab"


def test_a_pause_holds_one_tenant_in_one_group(node, topic):
    topic.put("/groups/g", tenant_max_in_flight=2)
    *_, last = topic.fill("a", 4)
    finished, failed = topic.drain()
    topic.post("/groups/g/pause", tenant="a")
    assert topic.settle("ack", finished) == topic.settle("nack", failed) == "ok"
    topic.post("/groups/g/resume")
    topic.fill("bc")
    assert "held_by" not in topic.get("/groups/g")
    assert tenants(topic.drain()) == "bc" and tenants(topic.drain("other")) == "aaaabc"
    views = topic.get("/groups/g"), topic.get("/groups/g/jobs/" + last), topic.get("/groups/g/tenants")["items"][0]
    assert {view["held_by"] for view in views} == {"tenant_paused"}
    topic.post("/groups/g/resume", tenant="a")
    assert tenants(topic.drain()) == "aa"
    topic.post("/groups/g/pause", tenant="d", duration_ms=60_000)
    topic.fill("d")
    assert "paused_until" in topic.treat("d") and topic.drain() == []
    later(node, minutes=2)
    assert tenants(topic.drain()) == "d" and topic.get("/groups/g/tenant-settings")["items"] == []


@pytest.mark.parametrize("settings", [{"paused": True}, {"rate_limit": 1, "rate_window_ms": DAY_MS}])
def test_held_jobs_are_not_dropped_as_idle(node, topic, settings):
    topic.put(max_messages=3, idle_group_ms=60_000)
    topic.treat("a", **settings)
    topic.fill("a", 3)
    for job in topic.drain():
        topic.settle("nack", job)
    later(node, minutes=5)
    topic.finish(3, "other")
    expect(topic.send("x", tenant="a"), 409)
    topic.treat("a", paused=False, rate_limit=0)
    expect(topic.send("x", tenant="a"), 409)
    assert tenants(topic.drain()) == "aaa"


@pytest.mark.parametrize("slow", [{"tenant": "a"}, {}])
def test_slow_jobs_get_only_their_share_of_the_workers(topic, slow):
    assert topic.put("/groups/g", tenant_order="fewest_in_flight")["tenant_order"] == "fewest_in_flight"
    topic.publish(*["slow"] * 30, **slow)
    topic.fill("b", 30)
    running = []
    while len(running) < 10:
        running += topic.receive(max=10 - len(running))
    for _ in range(15):
        running.remove(short := next(job for job in running if job["body"] == "b"))
        running += topic.receive(ack=[short["receipt"]])
    assert Counter(job["body"] for job in running) == {"slow": 5, "b": 5}
    assert "tenant_order" not in topic.put("/groups/g", tenant_order="round_robin")
    assert len(topic.drain()) == 35


def test_one_tenant_cannot_fill_the_topic(node, topic):
    topic.put(max_messages=100, tenant_max_backlog=3)
    expect(topic.send(*"1234", tenant="a"), 409)
    for _ in range(2):
        topic.fill("a", dedup_id="once")
        topic.fill("a", unique_id="delayed", unique_mode="latest", delay_ms=60_000)
        topic.fill("a", unique_id="urgent", priority=1)
    running = topic.take()
    for _ in range(2):
        refusal = expect(topic.send("x", tenant="a"), 409)
        assert "tenant a can have at most 3 unfinished messages in the group g" in refusal["detail"]
        later(node, minutes=2)
    topic.fill("b", 3)
    topic.publish(*"1234")
    topic.settle("ack", running)
    topic.treat("b", max_backlog=4)
    assert [topic.send("x", tenant=name).status for name in "aabb"] == [201, 409, 201, 409]
    expect(topic.owner.delete(topic.path + "/groups/g"), 204)
    assert [topic.send("x", tenant=name).status for name in "ac"] == [409, 201]
    assert expect(topic.send(*"1234", tenant="é" * 64), 409)["detail"].endswith("max_backlog")


def test_the_work_of_checking_backlogs_is_bounded(ada):
    topic = Jobs(ada, tenant_max_backlog=5)
    for group in range(12):
        topic.put(f"/groups/g{group}")
    messages = [{"body": "x", "tenant": str(n)} for n in range(1000)]
    assert "too many tenants" in topic.post("/messages", 422, messages=messages)["detail"]
    assert topic.get()["messages"] == 0


def test_keys_and_ids_can_be_scoped_to_the_tenant(topic):
    names = "abcdefghi"
    topic.put(scope_by_tenant=True)
    for fields in ({"unique_id": "sync", "unique_mode": "latest"}, {"unique_id": "u"}, {"dedup_id": "d"}, {"key": "k"}):
        topic.fill(names, 2, **fields)
        assert tenants(topic.drain()) == names
    topic.fill(names, dedup_id="d", key="another")
    assert topic.drain() == []


def test_a_forwarded_message_obeys_its_new_topic(node, ada, topic):
    topic.put(scope_by_tenant=True, tenant_max_backlog=2)
    topic.fill("a", key="k")
    source = Jobs(ada)
    source.fill("aab", key="k", destinations=[topic.name])
    source.finish(3)
    settle(node)
    assert tenants(topic.drain()) == "ab" and tenants(source.pages("/groups/g/dead-letters?tenant=a")) == "a"
    for name, left in ("b", 1), ("a", 0):
        source.post("/purge-tenant", 200, tenant=name)
        assert source.get("/groups/g")["dead_letters"] == left


def test_lists_and_a_purge_cover_every_state_of_one_tenant(topic):
    lists = {"in_flight": ("extend", {}), "waiting": ("nack", {"delay_ms": DAY_MS}), "done": ("ack", {})}
    lists = {f"/groups/g/jobs?state={state}&": how for state, how in lists.items()}
    lists["/groups/g/dead-letters?"] = "fail", {}
    for verb, body in lists.values():
        topic.fill("ab")
        topic.fill("ab", priority=1)
        for job in topic.drain():
            topic.settle(verb, job, **body)
    topic.fill("abab", delay_ms=DAY_MS)
    topic.fill("abb")
    topic.fill("a", dedup_id="d")

    def listed(name):
        return {tenants(topic.pages(f"{path}tenant={name}&limit=1"))
                for path in [*lists, "/groups/g/jobs?", "/delayed-messages?"]}

    assert (listed("a"), listed("c")) == ({"aa"}, {""})
    topic.post("/purge-tenant", 422)
    assert topic.post("/purge-tenant", 200, tenant="a") == {"count": 12}
    assert (listed("a"), listed("b")) == ({""}, {"bb"})
    topic.fill("a", dedup_id="d")
    assert tenants(topic.drain()) == "abb"


def test_a_purge_erases_results_that_have_outlasted_their_messages(topic):
    topic.put(result_retention_ms=DAY_MS)
    jobs = topic.fill("ab")
    topic.finish(2)
    topic.post("/trim", 200)
    topic.post("/purge-tenant", 200, tenant="a")
    assert [topic.owner.get(f"{topic.path}/groups/g/jobs/{job}").status for job in jobs] == [404, 200]


def test_a_large_purge_happens_once_for_its_key(topic):
    def purge(name):
        response = topic.owner.post(topic.path + "/purge-tenant", {"tenant": name}, headers={"Idempotency-Key": "k"})
        return expect(response, 200)["count"]

    topic.fill("a", 700)
    topic.fill("ab", 400, delay_ms=DAY_MS)
    assert purge("a") == 1100
    topic.fill("a")
    assert (purge("a"), purge("b"), tenants(topic.drain())) == (1100, 400, "a")


def test_only_the_owner_purges_or_changes_a_bound(node, ada):
    bob, eve, topic = node.signup("bob"), node.signup("eve"), Jobs(ada, consume=["bob"], publish=["eve"])
    topic.put("/groups/g")
    topic.treat("a", max_backlog=1)
    path = topic.path + "/groups/g/tenant-settings?tenant=a"
    expect(bob.put(path, {"paused": True}), 200)
    for response in (bob.put(path, {"max_backlog": 0}), bob.delete(path), eve.get(path), eve.put(path, {}),
                     bob.post(topic.path + "/purge-tenant", {"tenant": "a"})):
        expect(response, 403)


def test_each_tenant_has_a_schedule(node, topic):
    def schedule(name):
        return {"every_ms": HOUR_MS, "overlap": "skip" if name in "ab" else "allow", "missed": "all",
                "message": {"body": "x", "key": name, "tenant": name}}

    def shows(*expected):
        wait("the runs have ended", lambda: list(expected) == [
            (one["published"], one["skipped"], one.get("failure", "")[:7]) for one in topic.get("/schedules")["items"]])

    topic.put(max_schedules=4, tenant_max_backlog=1)
    for name in "abcd":
        topic.put("/schedules/" + name, **schedule(name))
    expect(topic.owner.put(topic.path + "/schedules/e", schedule("e")), 422)
    later(node, hours=1)
    shows(*[(1, 0, "")] * 4)
    assert [topic.send("x", tenant=name).status for name in "abcd"] == [409] * 4
    later(node, hours=1)
    shows(*[(1, 1, "skipped")] * 2, *[(1, 0, "waiting")] * 2)
    topic.finish(4)
    later(node, minutes=1)
    shows(*[(1, 1, "skipped")] * 2, *[(2, 0, "")] * 2)
    assert {job["id"] for job in topic.drain()} == {topic.get("/schedules/" + name)["last_id"] for name in "cd"}


def test_the_command_line_and_an_export_to_another_width(node, ada, topic):
    def run(command, *words):
        return operate(getattr(node, "holder", node), "topics", command, topic.name, *words)

    width = topic.put(scope_by_tenant=True, tenant_max_backlog=9)["partitions"]
    run("set-tenant", "g", "a", "max_in_flight=0", "max_backlog=7")
    run("pause-tenant", "g", ODD_NAME)
    topic.fill(["a", ODD_NAME], key="k", unique_id="u")
    assert run("jobs", "g", "ready", "--tenant", ODD_NAME).count("\n") == 2 and ODD_NAME in run("tenant-settings", "g")
    path = Path(node.dir, topic.name)
    run("export", str(path))
    path.write_text(path.read_text().replace(f'"partitions":{width}', f'"partitions":{9 - width}', 1))
    expect(ada.delete(topic.path), 204)
    operate(getattr(node, "holder", node), "topics", "import", str(path))
    assert topic.treat("a") == {"tenant": "a", "max_in_flight": 0, "max_backlog": 7}
    topic.fill("a", unique_id="u")
    topic.fill("a", key="k")
    assert tenants(topic.drain()) == "a"
    run("resume-tenant", "g", ODD_NAME)
    run("reset-tenant", "g", "a")
    assert topic.get("/groups/g/tenant-settings")["items"] == []
    run("purge-tenant", "a")
    assert tenants(topic.get("/messages")["items"]) == ODD_NAME
