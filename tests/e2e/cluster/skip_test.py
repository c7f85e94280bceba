"""`belfry partitions skip`, the blocks that it leaves, and the repair of a replica that halts alone."""
import contextlib
import json
import shutil
import signal
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from harness import Node
from harness.cli import belfry, fails, operate, succeeds
from harness.client import ok
from harness.hooks import advance, post_as_operator, settle
from outage import outage_of
from planted_faults import POISON, attempt, fatal_lines, log_lines, reminder

pytestmark = [pytest.mark.failover, pytest.mark.needs("time")]


def in_soak(*values):
    return pytest.param(*values, marks=pytest.mark.soak)


def listed(node):
    return json.loads(operate(node, "partitions", "-o", "json"))["items"]


def try_skip(node, entry, *flags, partition=1):
    return belfry("partitions", "skip", partition, entry, *flags, "--data", node.data)


def skip(outage, entry, *flags, partition=1):
    """A node that has just started may not have heard of the others yet, and refuses meanwhile."""
    outage.wait("the entry is skipped",
                lambda: try_skip(outage.running()[0], entry, *flags, partition=partition).returncode == 0)


def killed(outage):
    return [node for node in outage.nodes if node.process.poll() == -signal.SIGKILL]


def skip_until_killed(outage, step, while_halted=lambda: None):
    """Halts partition 1, and begins a skip that kills each node which reaches the step."""
    for node in outage.nodes:
        node.prefix.append(f"KILL_AT={step}")
    outage.poison()
    entry = outage.halted()
    while_halted()
    outage.wait("a node is killed", lambda: killed(outage) or (try_skip(outage.nodes[0], entry) and None))
    for node in outage.nodes:
        node.prefix.pop()
        node.crash()
    return entry


def assert_skipped(outage):
    for node in outage.nodes:
        assert outage.titles(node) == {"sound"}
        blocked = outage.create(outage.victim, node, ["partition_halted"])
        assert (blocked.status, blocked.code) == (500, "internal") and "is blocked" in blocked.text


@pytest.mark.parametrize("fault", ["error", in_soak("check"), in_soak("segv")])
def test_a_skip_brings_the_partition_back_and_blocks_the_source(fault):
    with outage_of(3, fault) as outage:
        neighbour, node = outage.user_in(1), outage.nodes[1]
        with ThreadPoolExecutor(6) as pool:  # copies of the command follow it in the log
            assert 201 not in pool.map(lambda i: outage.poison(at=i % 3), range(6))
        entry = outage.halted()
        assert listed(node) == [{"partition": 1, "entry": entry, "state": "halted", "kind": "reminders",
                                 "operation": "do_create"}]
        skip(outage, entry)
        assert_skipped(outage)
        outage.write(neighbour)
        assert listed(node) == [{"partition": 1, "entry": entry, "state": "blocked", "kind": "reminders",
                                 "operation": "do_create", "actor": outage.victim.user["id"]}]
        outage.wait("the block is counted", lambda: node.metric("belfry_partition_blocks", partition=1) == 1)
        assert "lifted" in operate(node, "partitions", "unblock", 1, entry)
        outage.write(outage.victim)
        assert (listed(node), outage.crashes()) == ([], [2, 2, 2])
        outage.verify()


@pytest.mark.parametrize("count", [in_soak(1), 3])
def test_a_skip_repairs_partition_0(count):
    with outage_of(count, operation="revoke", text="") as outage:
        leaver = outage.user_in(1)
        attempt(leaver, "POST", "/v1/auth/logout")
        entry = outage.halted(0)
        assert outage.create(outage.bystander).code == "partition_halted"
        assert "partition 0 is halted" in outage.nodes[0].probe("/readyz")[1]
        skip(outage, entry, partition=0)
        outage.write(outage.bystander)
        assert outage.crashes() == [2] * count
        outage.fix(*outage.nodes)
        node = outage.nodes[0]
        outage.wait("the block is lifted",
                    lambda: belfry("partitions", "unblock", 0, entry, "--data", node.data).returncode == 0)
        outage.wait("the sign-out ends without a retry",
                    lambda: outage.send(node, leaver, "GET", "/v1/reminders").status == 401)
        outage.verify(0)


@pytest.mark.parametrize("step, is_fixed", [
    ("proposing", True), in_soak("skipping", True), in_soak("promising", False), in_soak("promised", False),
    in_soak("proposing", False), in_soak("skipping", False)])
def test_a_skip_survives_a_crash_of_all_machines(step, is_fixed):
    with outage_of(3) as outage:
        entry = skip_until_killed(outage, step)
        for node in outage.nodes:
            node.prefix = [] if is_fixed else node.prefix
            node.launch()
        if step != "skipping":
            outage.halted()
            skip(outage, entry)
        assert_skipped(outage)
        assert outage.crashes() == [2, 2, 2]
        outage.verify()


@pytest.mark.parametrize("step", ["", in_soak("switching"), in_soak("switched")])
def test_an_applied_entry_is_not_skipped_and_the_halted_replicas_take_a_snapshot(step):
    with outage_of(3, sound=[0]) as outage:
        faulty = outage.nodes[1:]
        faulty[0].prefix.append(f"KILL_AT={step}")
        outage.poison()
        if step:
            outage.wait("the node is killed", lambda: killed(outage))
            faulty[0].prefix.pop()
            faulty[0].crash()
            faulty[0].launch()
        for node in faulty:
            outage.write(outage.victim)
            outage.wait("it has crashed twice", lambda: len(fatal_lines(node)) == 2)
            assert POISON in outage.titles(node)
            assert "has applied the entry" in try_skip(node, fatal_lines(node)[0]["entry"]).stderr
        outage.write(outage.victim)
        assert outage.crashes() == [0, 2, 2]
        outage.verify()


def apply_at_the_last_node_and_stop_it(outage, *environment):
    """Returns the entry at which the other nodes are halted."""
    *others, absent = outage.nodes
    for node in others:
        node.prefix.append("KILL_AT=switching")  # so the absent one alone gets past the entry
    outage.poison()
    outage.halted()
    outage.fix(absent)
    outage.wait("it has applied the entry", lambda: killed(outage))
    absent.stop()
    for node in others:
        node.kill()
        node.prefix[-1:] = environment
        node.launch()
    return outage.halted(nodes=others)


def test_a_replica_that_returns_during_a_skip_is_not_copied():
    with outage_of(3) as outage:
        *others, absent = outage.nodes
        entry = apply_at_the_last_node_and_stop_it(outage, "HOLD=skip")

        def has_logged_the_skip():
            post_as_operator(others[0], f"/partitions/skip?partition=1&entry={entry}&accept_loss=true", 0)
            return all(log_lines(node, "skip held") for node in others)
        outage.wait("the skip is in both logs", has_logged_the_skip)
        outage.without_promise.append(absent)
        offset = outage.launch(absent)
        outage.wait("its snapshots are taken, or refused several times",
                    lambda: absent.log_text(offset).count("sending a snapshot") >= 4
                    or all(log_lines(node, "snapshot installed") for node in others))
        assert not any(log_lines(node, "snapshot installed") for node in others)
        outage.fix(*others)
        outage.wait("it has a snapshot", lambda: "snapshot installed" in absent.log_text())
        assert_skipped(outage)
        outage.verify()


@pytest.mark.soak
def test_a_replica_that_returns_before_the_skip_is_proposed_repairs_the_others():
    with outage_of(3) as outage:
        *others, absent = outage.nodes
        entry = apply_at_the_last_node_and_stop_it(outage, "KILL_AT=proposing")
        outage.wait("the leader is killed",
                    lambda: killed(outage) or (try_skip(others[0], entry, "--accept-loss") and None))
        outage.fix(*others)
        absent.launch()
        assert all(POISON in outage.titles(node) for node in outage.nodes)
        outage.verify()


@pytest.mark.parametrize("odd_at", [in_soak(0), 2])
def test_a_repair_does_not_copy_a_replica_that_differs_from_the_majority(odd_at):
    with outage_of(3, sound=[0, 2]) as outage:
        odd, faulty, sound = outage.nodes[odd_at], outage.nodes[1], outage.nodes[2 - odd_at]
        odd.stop()
        odd.prefix = ["env", "DIVERGE=x"]
        odd.launch()
        ok(outage.send(sound, outage.victim, "POST", "/v1/reminders", reminder("diverge-?")))
        outage.wait("it knows", lambda: 'belfry_replicas_differing{partition="1"} 2' in odd.probe("/metrics")[1])
        outage.poison()
        outage.wait("it has a snapshot", lambda: log_lines(faulty, "snapshot installed"))
        outage.wait("it reads its own rows again", lambda: log_lines(faulty, "partition resumed"))
        assert "diverge-?" in outage.titles(faulty)
        assert not log_lines(odd, "sending a snapshot to a replica")


def test_an_unreachable_replica_needs_accept_loss_and_is_repaired_if_it_differs():
    with outage_of(3) as outage:
        *others, absent = outage.nodes
        entry = apply_at_the_last_node_and_stop_it(outage)
        assert "use --accept-loss" in try_skip(others[0], entry).stderr
        skip(outage, entry, "--accept-loss")
        outage.without_promise.append(absent)
        outage.launch(absent)
        outage.wait("it has a snapshot", lambda: "snapshot installed" in absent.log_text())
        assert_skipped(outage)
        assert [line["operation"] for line in fatal_lines(absent)[2:]] == ["skip", "skip"]
        outage.verify()


@pytest.mark.soak
def test_a_new_member_gets_past_a_skipped_entry():
    with outage_of(3) as outage:
        outage.poison()
        skip(outage, outage.halted())
        new = outage.nodes[2]
        new.kill()
        shutil.rmtree(new.data)
        outage.without_promise.append(new)
        outage.fix(new)
        outage.wait("it has the block", lambda: 'belfry_partition_blocks{partition="1"} 1' in new.probe("/metrics")[1])
        assert_skipped(outage)
        outage.verify()


@pytest.mark.soak
def test_only_one_set_of_a_sharded_cluster_takes_part():
    with outage_of(6) as outage:
        outage.wait("there are two sets",
                    lambda: all(node.metric("belfry_partitions_held") == 1 for node in outage.nodes))
        settle(outage.cluster)
        outage.poison()
        outage.wait("one set has crashed", lambda: sorted(outage.crashes()) == [0, 0, 0, 2, 2, 2])
        outage.nodes.sort(key=lambda node: not fatal_lines(node))
        entry = outage.halted(nodes=outage.nodes[:3])
        assert outage.create(outage.victim, outage.nodes[5]).code == "partition_halted"
        ok(outage.create(outage.bystander))
        assert "does not hold" in try_skip(outage.nodes[5], entry).stderr
        skip(outage, entry)
        assert_skipped(outage)
        assert outage.crashes() == [2, 2, 2, 0, 0, 0]


def test_three_blocks_cover_the_operation_and_wrong_requests_change_nothing():
    with outage_of(1) as outage:
        node, = outage.nodes
        *culprits, fourth = [outage.user_in(1) for _ in range(4)]
        for user in culprits:
            outage.write(fourth)
            outage.poison(user)
            entry = outage.halted()
            assert "not halted at that entry" in try_skip(node, entry + 1).stderr
            skip(outage, entry)
        assert outage.create(fourth).code == "internal"
        outage.write(outage.bystander)
        assert "no such partition" in try_skip(node, entry, partition=3).stderr
        assert try_skip(node, "last").returncode == 2
        assert "has no block" in fails("partitions", "unblock", 1, 1, "--data", node.data)
        path = f"/partitions/unblock?partition=1&entry={entry}"
        assert node.client(fourth.token).post(path).status == 403
        operate(node, "admin", fourth.user["username"])
        assert node.login(fourth.user["username"]).post(path).status == 403
        assert len(listed(node)) == 3


def test_a_blocked_alarm_fires_once_the_block_is_lifted():
    with outage_of(1, operation="do_fire", text="") as outage:
        node, = outage.nodes
        node.stop()
        advance(node, days=70 * 365)
        node.launch()
        entry = outage.halted()
        skip(outage, entry)
        outage.wait("the alarm was refused again",
                    lambda: node.metric("belfry_commands_total", op="do_fire", result="internal") > 1)
        node.kill()
        node.prefix = []
        operate(node.start(), "partitions", "unblock", 1, entry)
        outage.wait("the alarm has fired", lambda: 'op="do_fire",result="ok"' in node.probe("/metrics")[1])
        assert outage.crashes() == [2]


def back_up(source, target):
    succeeds("secret", f"{target.dir}/key")
    operate(source, "backup", f"{target.dir}/backup", "--key-file", f"{target.dir}/key")


def restore_with_log(source, target, prefix):
    return belfry("restore", f"{target.dir}/backup", "--key-file", f"{target.dir}/key", "--with-log", source.data,
                  "--data", target.data, "--accept-loss", prefix=prefix)


def test_restore_refuses_a_halted_log():
    with outage_of(1) as outage, contextlib.closing(Node()) as target:
        node, = outage.nodes
        outage.poison()
        entry = outage.halted()
        node.stop()
        back_up(node, target)
        refused = restore_with_log(node, target, node.prefix)
        assert refused.returncode == 1 and f"partition 1 is halted at entry {entry}" in refused.stderr


def test_restore_and_recover_honour_a_skip_that_only_the_log_has():
    with outage_of(1) as outage, contextlib.closing(Node()) as target:
        node, = outage.nodes
        entry = skip_until_killed(outage, "skipping", lambda: back_up(node, target))
        assert "more from the log" in restore_with_log(node, target, []).stdout
        assert [(item["entry"], item["state"]) for item in listed(target.start())] == [(entry, "blocked")]
        shutil.rmtree(Path(node.data, "state"))
        assert "recovered" in operate(node, "recover", "--accept-loss")
        outage.fix(node)
        assert_skipped(outage)
