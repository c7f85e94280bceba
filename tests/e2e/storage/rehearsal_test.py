"""A rehearsal of a waiting command leaves no trace, even if it crashes."""
import contextlib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from harness import Node, wait
from harness.bulk import post_all
from harness.cli import succeeds
from harness.client import ok
from harness.hooks import advance, settle
from planted_faults import POISON, attempt, fatal_lines, log_lines, plant, reminder

REHEARSALS = "belfry_state_rehearsals_total"


@pytest.fixture
def node(monkeypatch):
    with contextlib.closing(Node("--partitions", "1", "--limits", "off")) as node:
        monkeypatch.setenv("STALL_STATE", f"{node.dir}/stall")
        monkeypatch.setenv("SLOW_DISK", f"{node.dir}/slow")  # all pages count as in memory, whatever the kernel evicts
        yield node


@contextlib.contextmanager
def stalled_writer(node):
    """Yields a function that starts a request."""
    settle(node)
    with ThreadPoolExecutor(16) as pool:
        Path(node.dir, "stall").touch()
        try:
            yield pool.submit
        finally:
            Path(node.dir, "stall").unlink()


def titles(client):
    return sorted(each["title"] for each in ok(client.get("/v1/reminders?consistency=local"))["items"])


def work_done(node):
    lines = node.client().get("/metrics").text.splitlines()
    return [line for line in lines if line.startswith("belfry_command") and "reminders" in line]


def test_a_state_in_memory_needs_no_rehearsal(node, monkeypatch):
    monkeypatch.delenv("REHEARSE", raising=False)
    post_all(node.start().signup("ada"), "/v1/reminders", [reminder("hot")] * 200)
    assert node.metric(REHEARSALS) == 0


def test_the_expiry_of_cold_rows_causes_no_rehearsal(node, monkeypatch):
    monkeypatch.setenv("REHEARSE", "sweeps")
    client = node.start().signup("ada")
    ok(client.put("/v1/topics/t", {}))
    ok(client.post("/v1/topics/t/messages", {"messages": [{"body": "m", "dedup_id": "d"}]}))
    ok(client.post("/v1/reminders", reminder("first")))
    settle(node)
    before = node.metric(REHEARSALS)  # a new partition's backfills
    advance(node, seconds=122)
    wait("the sweep", lambda: "dedup_bytes" not in ok(client.get("/v1/topics/t")))
    post_all(client, "/v1/reminders", [reminder("hot")] * 200)
    assert node.metric(REHEARSALS) == before


@pytest.mark.tsan
def test_a_rehearsal_changes_no_row_response_or_metric(node, monkeypatch):
    monkeypatch.setenv("REHEARSE", "1")
    client = node.start().signup("ada")
    path = "/v1/reminders/" + ok(client.post("/v1/reminders", reminder("old")))["id"]
    with stalled_writer(node) as start:
        count, before = node.metric(REHEARSALS), work_done(node)
        deletions = [start(attempt, node.client(client.token), "DELETE", path) for _ in range(2)]
        creation = start(attempt, node.client(client.token), "POST", "/v1/reminders", reminder("new"))
        wait("the rehearsals", lambda: node.metric(REHEARSALS) >= count + 3)
        assert titles(client) == ["old"] and work_done(node) == before and not creation.done()
    assert sorted(each.result() for each in deletions) == [204, 404] and creation.result() == 201
    assert titles(client) == ["new"] and work_done(node) != before
    post_all(client, "/v1/reminders", [reminder("beside the writer")] * 300)
    node.stop()
    succeeds("verify", "--data", node.data, "--invariants")


# Under TSan, endless recursion ends the process before its handler logs anything.
@pytest.mark.parametrize("fault", [pytest.param("check", marks=pytest.mark.tsan),
                                   pytest.param("segv", marks=pytest.mark.tsan), "overflow"])
def test_a_crash_in_a_rehearsal_halts_nothing_and_does_not_recur(node, monkeypatch, fault):
    monkeypatch.setenv("REHEARSE", "faulty")
    plant(node, fault)
    client = node.start().signup("ada")
    with stalled_writer(node) as start:
        status = start(attempt, client, "POST", "/v1/reminders", reminder(POISON))
        wait("the fault", lambda: log_lines(node, "internal error in a rehearsal") or not node.is_running())
    if fault == "check":
        assert status.result() == 201 and node.metric("belfry_query_check_failures_total") == 0
    else:
        assert [(line["during"], line.get("entry")) for line in fatal_lines(node)] == [("rehearsal", None)]
    node.kill()
    assert not list(Path(node.data).glob("halt-*")) and not Path(node.data, "crashed-operations").exists()
    client = node.start().client(client.token)
    post_all(client, "/v1/reminders", [reminder(POISON)] * 19)
    assert titles(client) == [POISON] * 20 and node.metric(REHEARSALS) == 0
    assert len(log_lines(node, "rehearsals are disabled after a crash")) == 1

    node.stop()
    node.prefix = []  # another build
    client = node.start().client(client.token)
    with stalled_writer(node) as start:
        start(attempt, client, "POST", "/v1/reminders", reminder(POISON))
        wait("a rehearsal", lambda: node.metric(REHEARSALS) > 0)
