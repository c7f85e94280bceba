"""Running replicas compare their hashes, and the operator's page says how to repair a difference.

The situations of these and the related tests follow reports about other systems:
- etcd 13766: members at different revisions are not compared, and the check passes
- etcd 14325: nothing is compared after a compaction, until the next write
- etcd 15919: a restart in mid-work causes a false alarm
- etcd 14828 and 14849: the leader differs, and a follower is blamed; or no majority agrees
- etcd 14272: the alarm names no member
- etcd 14379: an alarm outlives the removal of its member
- etcd 14120: a difference ends by itself, while old hashes still differ
- CockroachDB 37936 and 117302: mixed releases cause a false alarm
"""
import contextlib
import json
import os
import shutil
import time

import pytest

from comparisons import DIFFERING, assert_never_differed, wait_compared
from harness import Cluster, wait
from harness.cli import belfry, operate, succeeds
from harness.client import ok
from harness.hooks import settle
from planted_faults import reminder
from rig.machine import ALARM

pytestmark = pytest.mark.needs("time")
FLAGS = ("--partitions", "1", "--workers", "1", "--limits", "off")
PARTITIONS = (0, 1)
MARK = "diverge-?"  # of tests/hooks/divergence.c


@contextlib.contextmanager
def cluster_with(letters, *flags):
    """Node i stores MARK with letters[i] at its end, until its next start. So "?" is a sound node."""
    with Cluster(len(letters), *FLAGS, *flags, start=False) as cluster:
        for node, letter in zip(cluster.nodes, letters):
            node.prefix = ["env", f"DIVERGE={letter}"]
        cluster.start()
        for node in cluster.nodes:
            node.prefix = []
        yield cluster, cluster.signup(0, "ada")


def write(user, title):
    return "/v1/reminders/" + ok(user.post("/v1/reminders", reminder(title)))["id"]


def titles(cluster, user, path):
    settle(cluster)
    return [ok(node.client(user.token).get(path + "?consistency=local"))["title"] for node in cluster.nodes]


def differing(nodes):
    return [node.metrics().total(DIFFERING) for node in nodes]


def wait_differing(nodes, counts, meanwhile=lambda: time.sleep(0.5)):
    deadline = time.monotonic() + 60
    while (found := differing(nodes)) != counts:
        assert time.monotonic() < deadline, found
        meanwhile()


def listed(node):
    return json.loads(operate(node, "partitions", "-o", "json"))["items"]


def assert_repaired(cluster):
    wait_compared(cluster.nodes, PARTITIONS)
    wait_differing(cluster.nodes, [0, 0, 0])
    assert [listed(node) for node in cluster.nodes] == [[], [], []]


def test_a_difference_in_an_idle_partition_is_reported_until_the_node_is_replaced():
    with cluster_with("??x") as (cluster, user):
        *sound, odd = cluster.nodes
        path = write(user, MARK)
        wait_differing(cluster.nodes, [1, 1, 2])
        (line,) = map(json.loads, wait("the drills would fail", lambda: ALARM.findall(sound[0].log_text())))
        assert [line[name] for name in ("level", "msg", "partition", "address", "peer")] == [
            "error", "replicas differ", 1, sound[0].peer_listen, odd.peer_listen]
        assert listed(sound[0]) == [
            {"partition": 1, "entry": line["entry"], "state": "differs", "peer": odd.peer_listen}]
        assert all(node.peer_listen in operate(odd, "partitions") for node in sound)
        assert "The replicas of partition 1 differ" in belfry("status", "--data", odd.data).stdout

        odd.stop()
        wait_compared(sound, PARTITIONS, copies=2)
        assert differing(sound) == [1, 1]
        cluster.start()
        wait_differing(cluster.nodes, [1, 1, 2])
        assert titles(cluster, user, path) == [MARK, MARK, "diverge-x"]

        operate(odd, "drain", odd.identity())
        odd.stop()
        os.rename(odd.data, odd.data + ".old")
        cluster.start()
        assert_repaired(cluster)
        assert titles(cluster, user, path) == [MARK] * 3
        assert len(ALARM.findall(sound[0].log_text())) == 1


@pytest.mark.release
def test_a_leader_that_differs_stands_out_in_a_busy_partition():
    def keep_busy():
        for _ in range(20):
            write(user, "sound")
            time.sleep(0.05)

    with cluster_with("x??") as (cluster, user):
        for node in cluster.nodes[1:]:
            operate(node, "drain", node.identity())
        cluster.wait("the odd node leads", lambda: 1 in cluster.leads(0))
        write(user, MARK)
        wait_differing(cluster.nodes, [2, 1, 1], keep_busy)


@pytest.mark.release
def test_without_a_majority_the_cluster_is_rebuilt_from_one_node(tmp_path):
    with cluster_with("?xy") as (cluster, user):
        chosen, backup, key = cluster.nodes[0], tmp_path / "last.backup", tmp_path / "key"
        path = write(user, MARK)
        wait_differing(cluster.nodes, [2, 2, 2])
        cluster.stop_all()
        logged = [len(ALARM.findall(node.log_text())) for node in cluster.nodes]
        succeeds("secret", key)
        operate(chosen, "backup", backup, "--key-file", key)
        for node in cluster.nodes:
            os.rename(node.data, node.data + ".old")
        operate(chosen, "restore", backup, "--key-file", key, "--with-log", chosen.data + ".old", "--accept-loss")
        cluster.start()
        assert_repaired(cluster)
        assert titles(cluster, user, path) == [MARK] * 3
        assert [len(ALARM.findall(node.log_text())) for node in cluster.nodes] == logged


@pytest.mark.release
def test_the_alarm_ends_when_the_rows_agree_again():
    """The odd node loses its state in a crash, and replays the log without the bug."""
    with cluster_with("??x", "--checkpoint-interval-ms", "60000") as (cluster, user):
        path = write(user, MARK)
        wait_differing(cluster.nodes, [1, 1, 2])
        cluster.nodes[2].crash()
        cluster.start()
        assert_repaired(cluster)
        assert titles(cluster, user, path) == [MARK] * 3
        cluster.wait("it is logged", lambda: '"msg":"replicas agree again"' in cluster.nodes[0].log_text())


@pytest.mark.release
def test_lag_a_replay_and_a_recovery_raise_no_alarm():
    with cluster_with("???") as (cluster, user):
        follower = cluster.nodes[2]
        operate(follower, "drain", follower.identity())
        cluster.wait("it leads nothing", lambda: not follower.leads())
        write(user, "replayed")
        follower.halt()
        write(user, "missed")
        wait_compared(cluster.nodes[:2], PARTITIONS, copies=2)
        follower.go_on()
        settle(cluster)
        follower.crash()
        cluster.start()
        wait_compared(cluster.nodes, PARTITIONS)
        follower.stop()
        shutil.rmtree(follower.data + "/state")
        assert "nothing is lost" in operate(follower, "recover", "--accept-loss")
        cluster.start()
        wait_compared(cluster.nodes, PARTITIONS)
        assert_never_differed(cluster.nodes)
