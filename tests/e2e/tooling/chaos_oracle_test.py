"""The chaos drill's workloads cover every kind of data, and its oracle judges histories correctly."""
import contextlib
import random
import re
import shutil
import subprocess
import time
from pathlib import Path
from types import SimpleNamespace

import pytest
from rig.traffic import SERVER_FLAGS, Traffic
from rig.workloads.api import Api, User, outcome_of
from rig.workloads.ledger import Ledger, Outcome
from harness import Node, settings, wait

pytestmark = pytest.mark.release

ACKNOWLEDGED, REFUSED, UNKNOWN = Outcome.ACKNOWLEDGED, Outcome.REFUSED, Outcome.UNKNOWN
KINDS_C = Path(__file__).resolve().parents[3] / "actors/registry/kinds.c"
NOT_WRITTEN = {
    "system": "holds signing keys and the cluster's members, no client data",
    "presence": "stores nothing",
    "usage": "stores nothing",
    "delegations": "stores nothing",
    "rotation": "stores nothing",
    "expiry": "stores nothing",
    "consistency": "stores nothing",
    "backfill": "indexes the data of other kinds, once in each partition",
    "routing": "needs an administrator; event_route_failover_test.py covers it while nodes die",
    "mail": "needs a mail server",
    "moves": "needs an administrator and another cluster's export; what arrives is data of the other kinds",
    "imports": "needs an administrator and another product's dump; what arrives is data of the other kinds",
}


def test_every_partition_gets_a_user_however_the_accounts_fall():
    partitions = iter([1, 4] * 20 + [2, 3])
    with contextlib.closing(Traffic(Api(list, 1), seed=1)) as traffic:
        traffic.workloads = [SimpleNamespace(setup=lambda: None)]
        traffic.api.sign_up = lambda name: User(name, f"01a2bbb9-526e-8{next(partitions):03x}-b624-07683813753d")
        traffic.setup(partitions=4)
    assert {user.partition for user in traffic.context.users} == {"001", "002", "003", "004"}


# ---- on a node ----

@pytest.fixture
def server():
    with contextlib.closing(Node(*SERVER_FLAGS, "--partitions", "2")) as node:
        yield node.start()


@pytest.fixture
def traffic(server):
    api = Api(lambda: [server], 1, timeout_s=30)  # a stalled machine causes no unknown outcomes
    with contextlib.closing(Traffic(api, seed=1, rate=300)) as traffic:
        traffic.setup(partitions=2)
        yield traffic


def commands_by_kind(node):
    counts = {}
    for kind, count in re.findall(r'^belfry_commands_total\{kind="(\w+)",op="\w+",result="ok"\} (\d+)$',
                                  node.probe("/metrics")[1], re.M):
        counts[kind] = counts.get(kind, 0) + int(count)
    return counts


def workload(traffic, kind):
    return next(workload for workload in traffic.workloads if workload.kind == kind)


def summary(findings):
    return sorted((finding.category, finding.kind) for finding in findings)


def test_the_load_writes_every_kind_of_data_and_a_healthy_node_has_no_findings(server, traffic):
    kinds = set(re.findall(r"^ +&(\w+)_kind,", KINDS_C.read_text(), re.M))
    after_setup = commands_by_kind(server)
    assert after_setup.keys() | NOT_WRITTEN.keys() <= kinds

    def uncovered():
        written = {kind for kind, count in commands_by_kind(server).items() if count > after_setup.get(kind, 0)}
        idle = {kind for kind in ["queue acks", *(each.kind for each in traffic.workloads)]
                if traffic.acknowledged.get(kind, 0) < 8}
        return (kinds - written - NOT_WRITTEN.keys()) | idle
    traffic.resume()
    wait("the load writes every kind", lambda: traffic.errors or not uncovered(), 60, 0.2,
         lambda: f"tools/lib/rig/workloads has nothing that writes {uncovered()}")
    traffic.pause()
    assert traffic.verify() == []
    assert {sample.write for sample in traffic.samples if sample.ok} == {False, True}


def test_changes_behind_the_ledger_are_found_once(traffic):
    api, users, rng = traffic.api, traffic.context.users, random.Random(1)
    for kind in ("accounts", "communities", "files", "messages", "reminders"):
        item = wait(kind, lambda: workload(traffic, kind).create(traffic.context.unique(), rng))
        if kind == "accounts":
            api.require(item.owner, "POST", "/users/me/deletion", {"password": api.password})
        else:
            api.require(item.owner, "DELETE", item.path)
    api.require(users[0], "PUT", f"/users/{users[1].name}/follow")
    for _ in range(2):
        api.require(users[0], "POST", f"/topics/{workload(traffic, 'queue').targets[0]}/messages",
                    {"messages": [{"body": "twice"}]})
    write = traffic.ledger.begin("queue", "twice", "published", time.monotonic())
    api.require(users[0], "POST", f"/topics/{workload(traffic, 'queue').sources[0]}/messages",
                {"messages": [{"body": "twice"}]})
    traffic.ledger.finish(write, ACKNOWLEDGED, time.monotonic())
    assert summary(traffic.verify()) == [
        ("duplicated", "queue"), ("inconsistent", "follows"), ("lost", "accounts"), ("lost", "communities"),
        ("lost", "files"), ("lost", "messages"), ("lost", "reminders")]
    assert traffic.verify() == []


def test_a_restore_under_load_has_no_findings(server, traffic, tmp_path):
    def run(*words):
        subprocess.run([settings.BINARY, *words], check=True, capture_output=True, timeout=60 * settings.SLOW)

    def load_until(what, condition):
        traffic.resume()
        wait(what, lambda: traffic.errors or condition(), 60)
        traffic.pause()

    backup, key = tmp_path / "backup", tmp_path / "key"
    events, messages = workload(traffic, "events"), workload(traffic, "messages")
    run("secret", key)
    traffic.resume()
    with traffic.sprint():
        began = time.monotonic()
        run("backup", backup, "--data", server.data, "--key-file", key)
        ended = time.monotonic()
    load_until("clients hold cursors that the restore will undo", lambda: events.cursor_after(ended) and any(
        at > ended for at, _ in list(messages.positions.values())))
    server.kill()
    shutil.rmtree(server.data)
    run("restore", backup, "--data", server.data, "--key-file", key)
    server.start()
    assert traffic.verify(restored=(began, ended)) == []
    assert events.undone_cursor and messages.undone
    before = dict(traffic.acknowledged)
    load_until("new ids are handed out", lambda: all(
        traffic.acknowledged.get(kind, 0) > before.get(kind, 0) for kind in ("events", "messages", "webhooks")))
    assert traffic.verify() == []


def test_an_exception_in_the_load_surfaces_in_verify(traffic):
    workload(traffic, "chain").step = lambda rng: 1 // 0
    traffic.resume()
    wait("a thread fails", lambda: traffic.errors)
    traffic.pause()
    with pytest.raises(ZeroDivisionError):
        traffic.verify()


# ---- made-up histories ----

def history(*writes):
    """Each write is key, value, start, end and outcome."""
    ledger = Ledger()
    for key, value, start, end, outcome in writes:
        ledger.finish(ledger.begin("k", key, value, start), outcome, end)
    return ledger


def verdict(ledger, state, now=100, restored=None):
    ledger.check_state("k", state.items() if isinstance(state, dict) else state, now, restored)
    ledger.check_cut()
    return [finding.category for finding in ledger.take_findings()]


FIRST = ("x", "1", 1, 2, ACKNOWLEDGED)


@pytest.mark.parametrize("writes, state, expected", [
    ([FIRST], {"x": "1"}, []),
    ([FIRST], {}, ["lost"]),
    ([FIRST], [("x", "1"), ("x", "1")], ["duplicated"]),
    ([FIRST], {"x": "1", "y": "1"}, ["inconsistent"]),
    ([FIRST, ("x", "2", 3, 4, ACKNOWLEDGED)], {"x": "1"}, ["lost"]),
    ([FIRST, ("x", None, 3, 4, ACKNOWLEDGED)], {"x": "1"}, ["lost"]),  # a deleted thing came back
    ([FIRST, ("x", "2", 1.5, 4, ACKNOWLEDGED)], {"x": "1"}, []),  # concurrent writes have no order
    ([FIRST, ("x", "2", 3, 4, UNKNOWN)], {"x": "1"}, []),
    ([FIRST, ("x", "2", 3, 4, UNKNOWN)], {"x": "2"}, []),
    ([FIRST, ("x", "2", 3, 4, UNKNOWN)], {}, ["lost"]),
    ([("x", "0", 0, 0.5, UNKNOWN), FIRST], {"x": "0"}, []),  # it took effect late
    ([FIRST, ("x", "2", 3, 4, REFUSED)], {"x": "2"}, ["inconsistent"]),
])
def test_final_state(writes, state, expected):
    ledger = history(*writes)
    assert verdict(ledger, state) == expected
    assert verdict(ledger, state, now=200) == []


def test_an_unknown_write_may_take_effect_after_a_check_but_not_vanish_again():
    ledger = history(("x", "1", 1, 2, UNKNOWN))
    assert [verdict(ledger, state) for state in ({}, {"x": "1"}, {})] == [[], [], ["lost"]]


@pytest.mark.parametrize("value, window, is_stale", [
    ("1", (2.5, 2.6), False), ("1", (3.5, 9), False), ("2", (2.5, 3.5), False), ("1", (4.5, 5), True),
    (None, (2.5, 2.6), True)])
def test_a_read_reflects_what_was_acknowledged_before_it_began(value, window, is_stale):
    ledger = history(FIRST, ("x", "2", 3, 4, ACKNOWLEDGED))
    for _ in range(2):
        ledger.check_read("k", "x", value, window, "a node")
    assert [finding.category for finding in ledger.take_findings()] == ["stale"] * is_stale


@pytest.mark.parametrize("present, expected", [
    ("a", []), ("ab", []), ("abc", []), ("abcd", []),
    ("abd", []),  # c and d were concurrent
    ("", ["lost"]),
    ("ac", ["inconsistent"]),  # b was acknowledged before c began
    ("abcde", ["inconsistent"]),
])
def test_a_restore_is_a_cut_within_the_time_of_the_backup(present, expected):
    times = {"a": (1, 2), "b": (11, 12), "c": (12.001, 14), "d": (13, 15), "e": (21, 22)}
    ledger = history(*((key, "1", start, end, ACKNOWLEDGED) for key, (start, end) in times.items()))
    assert verdict(ledger, dict.fromkeys(present, "1"), restored=(10, 20)) == expected


def test_only_a_write_from_the_time_of_the_backup_may_complete_after_the_restore():
    ledger = history(("half", "1", 11, 12, ACKNOWLEDGED), ("late", "1", 21, 22, UNKNOWN))
    assert verdict(ledger, {}, restored=(10, 20)) == []
    assert verdict(ledger, {"half": "1"}) == []
    assert verdict(ledger, {"half": "1", "late": "1"}) == ["inconsistent"]


def test_an_id_keeps_its_meaning():
    ledger = Ledger()
    for key in ("a", "a", "b", "b"):
        ledger.check_id("k", "3-1", key)
    assert [finding.detail for finding in ledger.take_findings()] == ["id 3-1 named a, and now names b"]


def test_no_server_error_is_a_definite_refusal():
    assert [outcome_of(status) for status in (201, 404, 409, 503, 504, 507)] == [ACKNOWLEDGED, REFUSED] + [UNKNOWN] * 4
