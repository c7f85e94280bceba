"""An empty node replaces no member that its set needs, and is not ready without that member's data.

The forming search tries many more orders. As in reports about other systems, the dangers are a replica that has
forgotten what it acknowledged (TigerBeetle 2969), and instructions that erase a last copy (InfluxDB docs 3457).
"""
import contextlib
import json
import os
import shutil
import time

import pytest
from harness import Cluster, wait
from harness.cli import belfry, operate, succeeds
from harness.client import ok
from two_sets import FLAGS, TwoSets, served

pytestmark = [pytest.mark.failover, pytest.mark.needs("time")]


class Site(TwoSets):
    """A topic lies in the set of the nodes `doomed`."""

    def __init__(self, cluster):
        super().__init__(cluster)
        self.token, self.topic = self.signup("ada", self.kept).token, "/v1/topics/" + self.name("t", self.lost)
        self.written = 0
        ok(served(self.node, self.token, "PUT", self.topic, {}))
        ok(served(self.node, self.token, "PUT", self.topic + "/groups/g", {}))
        self.a, self.b, self.c = (cluster.nodes[i] for i in sorted(self.doomed))
        self.write()

    def write(self):
        message = {"body": "x", "dedup_id": str(self.written)}
        ok(served(self.node, self.token, "POST", self.topic + "/messages", {"messages": [message]}))
        self.written += 1

    def wait(self, what, condition):
        return wait(what, condition, 60, 0.3, self.cluster.diagnose)

    def view(self):
        return json.loads(operate(self.node, "nodes", "-o", "json"))

    def wait_refused(self, node, *needed):
        def text():
            status, found = node.probe("/readyz")
            assert status != 200
            return "This node is empty" in found and all(other.peer_listen in found.split("their data:")[1]
                                                         for other in needed) and found
        return self.wait("the node says why it waits", text)

    def wait_advice(self, text):
        return self.wait(text, lambda: text in (advice := self.view().get("advice", "")) and advice)

    def assert_whole(self):
        def is_whole():
            view = self.view()
            return (view["settled"] and "advice" not in view
                    and {node["id"] for node in view["nodes"]} == {node.identity() for node in self.cluster.nodes})
        self.wait("all are ready", lambda: all(node.is_ready() for node in self.cluster.nodes))
        self.wait("the cluster is whole", is_whole)
        assert ok(served(self.node, self.token, "GET", self.topic + "/groups/g"))["depth"] == self.written


@pytest.fixture
def site():
    with contextlib.closing(Cluster(6, *FLAGS)) as cluster:
        yield Site(cluster)


def unmount(*nodes):
    for node in nodes:
        node.kill()
        os.rename(node.data, node.data + ".volume")
    for node in nodes:
        node.launch()


def mount(*nodes):
    for node in nodes:
        node.kill()
        shutil.rmtree(node.data)
        os.rename(node.data + ".volume", node.data)
    for node in nodes:
        node.launch()


def test_a_new_disk_waits_while_another_node_of_its_set_is_down(site):
    site.a.kill()
    site.write()
    unmount(site.b)
    assert f"address: {', '.join(map(str, sorted(site.lost)))}." in site.wait_refused(site.b, site.a)
    assert "empty data directory" not in site.wait_advice("has another data directory")
    advice = site.wait_advice("--with-log")  # a node that has just started advises no recovery
    assert "has another data directory" in advice and "empty data directory" not in advice
    assert "--with-log" in site.wait_refused(site.b, site.a)
    site.wait("the other set is ready", lambda: all(node.is_ready() for node in site.survivors))
    site.a.launch()
    site.assert_whole()


def test_a_replacement_is_not_ready_if_the_majority_goes_after_its_admission(site):
    unmount(site.b)
    site.cluster.wait("the old node is retired", lambda: any(
        "another one has replaced" in node.log_text() for node in site.cluster.nodes))
    site.b.halt()
    site.a.kill()
    site.b.go_on()
    site.wait("the new node is in the set", lambda: any(
        node["id"] == site.b.identity() and node.get("in_set") for node in site.view()["nodes"]))
    for _ in range(20):
        assert not site.b.is_ready()
        time.sleep(0.25)
    site.a.launch()
    site.assert_whole()


def test_two_nodes_that_started_without_their_volumes_return_as_themselves(site):
    unmount(site.a, site.b)
    site.wait_refused(site.a, site.b)
    site.wait_refused(site.b, site.a)
    mount(site.a, site.b)
    site.assert_whole()


def test_a_volume_that_returns_after_its_replacement_is_named_as_outdated(site):
    unmount(site.a)
    site.assert_whole()
    mount(site.a)
    site.wait_advice(f"{site.a.peer_listen} runs with the data of a removed node")
    unmount(site.a)
    site.assert_whole()


def test_nodes_that_restart_while_a_set_is_down_know_its_last_copy(site):
    """They have heard no leader of its partitions, and so know no members, or outdated ones."""
    voters = site.view()["partitions"][0]["voters"]
    *down, last = sorted((site.a, site.b, site.c), key=lambda node: node.identity() in voters)
    operate(last, "drain", last.identity())
    for node in down + site.survivors:
        node.kill()
    site.wait("the set has no leader", lambda: not any(
        each.get("leader") for each in json.loads(operate(last, "nodes", "-o", "json"))["partitions"]))
    for node in site.survivors:
        node.launch()
    site.wait("the other set is ready", lambda: all(node.is_ready() for node in site.survivors))
    holds = site.wait("its status", lambda: [node["holds"] for node in site.view()["nodes"]
                                             if node["id"] == last.identity() and node["reached"]])
    assert "no live majority" in belfry("remove", last.identity(), "--data", site.node.data, status=1).stderr
    assert holds == [len(site.lost)]
    for node in down:
        node.launch()
    operate(last, "drain", last.identity(), "--off")
    site.assert_whole()


@pytest.mark.parametrize("late_set", [1, 2])
def test_a_set_that_starts_before_its_shares_are_restored(site, tmp_path, late_set):
    """One of the sets has most voters of the system partition."""
    nodes, plan, key = site.cluster.nodes, tmp_path / "plan", tmp_path / "key"
    source = str(tmp_path / "backup"), "--key-file", str(key)
    succeeds("secret", key)
    operate(site.node, "backup", *source)
    for node in nodes:
        node.kill()
        shutil.rmtree(node.data)
    succeeds("restore", *source, "--write-plan", plan, "--nodes", ",".join(node.peer_listen for node in nodes))
    lines = [line for line in plan.read_text().splitlines() if line.endswith(f" set {late_set}")]
    late = [node for node in nodes if any(f" {node.peer_listen}/" in line for line in lines)]
    assert len(late) == 3
    for node in nodes:
        succeeds("restore", *source, "--plan", plan, "--node", node.peer_listen,
                 "--data", node.data + (".volume" if node in late else ""))
    for node in sorted(nodes, key=late.__contains__):
        node.flags += ["--move-after-s", "2"]
        node.launch()
    for node in late:
        site.wait("it names its share", lambda: "its share of a restore" in node.probe("/readyz")[1])
    mount(late[0])
    time.sleep(6)  # the layout gives the other two shares to nodes that run, which cannot get them
    site.wait_refused(late[1], late[2])
    mount(*late[1:])
    site.assert_whole()


def test_a_node_that_has_just_started_advises_no_recovery():
    with Cluster(3, "--partitions", "1") as cluster:
        cluster.stop_all()
        cluster.launch(0)

        def advice():
            return belfry("status", "--data", cluster.nodes[0].data).stdout.partition("Unreachable: ")[2]
        assert "has just started" in wait("it misses the others", advice)
        wait("it advises a recovery", lambda: "Writes need a majority" in advice(), 30, 0.5)
