"""A node shares a cluster only with the last release: the ways to upgrade in docs/operations/upgrading.md.

rolling_upgrade_test.py has the rolling upgrade, and stored_data_test.py the stored data of each release.
The situations follow reports about other systems:
- a dead node keeps the version low, and the next release then refuses to start (Redpanda 9048, Scylla 17404)
- an old node returns or joins after the version has risen (CockroachDB 24670, Scylla 1253)
- the version of a new cluster depends on who founds it (etcd 2778)
"""
import contextlib
import json
import os
import re
import shutil
import time
from pathlib import Path

import pytest

from harness import Cluster, Node, settings, wait
from harness import client as harness_client
from harness.cli import belfry, operate, succeeds
from harness.client import ok
from make_sharded import settled_layout, sharded_cluster, write_round
from releases import COMMITS, LAST_RELEASE, READERS, ROOT, release_binary
from upgrading import upgrade_at_once

pytestmark = pytest.mark.release
TOO_OLD = list(COMMITS)[-2]
WAYS_OUT = f"install {LAST_RELEASE} first, or upgrade all nodes at once"
FINISH = "run `belfry upgrade finish`"
SMALL = ("--partitions", "4", "--workers", "1", "--limits", "off", "--log-segment-mib", "4",
         "--replace-after-s", "3600")

each_size = pytest.mark.parametrize("count", [3, 6], ids=["three", "sharded"])


@pytest.fixture(autouse=True)
def no_description(monkeypatch):
    monkeypatch.setattr(harness_client, "observers", [])  # responses of a release need not fit today's description


class Site:
    """A cluster and what its user has written."""

    def __init__(self, cluster):
        self.cluster, self.nodes, self.rounds = cluster, cluster.nodes, {}
        self.token = cluster.signup(0, "ada").token

    def write(self, i):
        name = f"round{len(self.rounds)}"
        self.rounds[name] = write_round(self.nodes[i].client(self.token), name)

    def check(self, *which):
        for i in which or self.cluster.running():
            for name, paths in self.rounds.items():
                assert all(name in str(ok(self.nodes[i].client(self.token).get(path))) for path in paths)

    def replace(self, i, binary):
        self.cluster.stop(i)
        self.nodes[i].binary = binary
        self.cluster.launch(i)

    def roll(self, binary):
        for i in range(len(self.nodes)):
            self.replace(i, binary)
            self.cluster.wait_ready()
            self.write(i)
        self.cluster.wait_upgraded()


@contextlib.contextmanager
def old_site(count):
    with Cluster(count, *SMALL, start=False) as cluster:
        for node in cluster.nodes:
            node.binary = release_binary(TOO_OLD)
        cluster.start()
        cluster.wait_upgraded()
        if count == 6:
            settled_layout(cluster)
        site = Site(cluster)
        site.write(0)
        yield site


def wait_until_it_says(node, advice):
    """The node is not ready, and gives this advice wherever an operator looks."""
    wait(f"/readyz says: {advice}", lambda: re.search(rf"\[-\] upgrade: .*{advice}", node.probe("/readyz")[1]),
         diagnose=node.log_tail)
    assert node.probe("/readyz")[0] == 503
    status = belfry("status", "--data", node.data)
    assert status.returncode != 0 and re.search("This node serves nothing.*" + advice, " ".join(status.stdout.split()))
    refused = node.client().post("/v1/auth/signup", {"username": "early", "password": "correct horse"})
    assert (refused.status, refused.code) == (503, "upgrading") and advice in refused.json["detail"]


def finish(cluster):
    operate(cluster.nodes[0], "upgrade", "finish", "--yes")
    cluster.wait_ready(*cluster.running())


def test_a_cluster_that_loses_a_founder_begins_at_todays_version():
    """A founder's file `identity` names the others before it tells them its version."""
    with Cluster(3, *SMALL, start=False) as cluster:
        lost, identity = cluster.nodes[2], Path(cluster.nodes[2].data, "identity")
        for i in range(3):
            cluster.launch(i)
        wait("all are founders", lambda: all(Path(node.data, "identity").exists() and "founders 3" in Path(
            node.data, "identity").read_text() for node in cluster.nodes), interval=0.001)
        lost.kill()
        for node in cluster.nodes[:2]:  # they forget whatever they have heard
            node.kill()
            node.launch()
        cluster.wait_ready(0, 1)
        for node in cluster.nodes[:2]:
            assert node.metric("belfry_upgrade_pending") == 0
            assert Path(node.data, "format").read_text() == f"{max(READERS)}\n"
        site = Site(cluster)
        site.write(1)
        assert "founders 3" in identity.read_text()
        cluster.start()
        site.check()


@pytest.mark.needs("history")
def test_a_stored_sharded_cluster_that_the_last_release_holds_below_the_window():
    """The last release runs five nodes of an older cluster. The sixth is away, and so keeps the version old."""
    folder = ROOT / "tests/fixtures/sharded" / TOO_OLD
    recorded = json.loads((folder / "recorded.json").read_text())
    with sharded_cluster() as cluster:
        first, early = cluster.nodes[:2]
        shutil.unpack_archive(folder / "files.tar.xz", first.dir)
        for i, node in enumerate(cluster.nodes):
            os.rename(f"{first.dir}/data{i}", node.data)
            node.binary = release_binary(LAST_RELEASE)
        cluster.start(range(5))
        cluster.stop(1)
        early.binary = None
        early.launch()
        wait_until_it_says(early, WAYS_OUT)
        operate(first, "upgrade", "hold")
        cluster.stop_all()

        for i, node in enumerate(cluster.nodes):
            node.binary = None
            cluster.launch(i)
        for node in cluster.nodes:
            wait_until_it_says(node, FINISH)
        finish(cluster)
        cluster.wait_upgraded()
        operate(first, "clock", "set")
        for name, token in recorded["refresh_tokens"].items():
            user = first.client(ok(first.client().post("/v1/auth/refresh", {"refresh_token": token}))["access_token"])
            assert all(user.get(path).status == 200 for path in recorded["responses"][name])


@pytest.mark.old_releases
@each_size
def test_an_older_cluster_keeps_serving_by_way_of_the_last_release(count):
    with old_site(count) as site:
        site.roll(release_binary(LAST_RELEASE))
        operate(site.nodes[0], "upgrade", "hold")
        for binary in (None, release_binary(LAST_RELEASE), None):  # with a rollback
            for i in range(count):
                site.replace(i, binary)
                site.cluster.wait_ready()
            site.write(0)
        finish(site.cluster)
        site.cluster.wait_upgraded()
        site.check()


@pytest.mark.old_releases
@pytest.mark.parametrize("count", [1, 3, 6], ids=["single", "three", "sharded"])
def test_an_older_cluster_is_upgraded_at_once(count):
    with old_site(count) as site:
        upgrade_at_once(site.cluster)
        site.write(0)
        site.check()


@pytest.mark.old_releases
@each_size
def test_a_crashed_older_cluster_with_a_hold_and_a_lost_member(count):
    with old_site(count) as site:
        cluster, (*others, lost) = site.cluster, site.nodes
        operate(others[0], "upgrade", "hold")
        for node in site.nodes:
            node.kill()
        for node in others:
            node.binary = None
            node.launch()
        for node in others:
            wait_until_it_says(node, FINISH)
        finish(cluster)
        site.write(0)
        site.check()

        offset = lost.launch()  # with its old binary
        cluster.wait("the old node hears why it is refused", lambda: WAYS_OUT in lost.log_text(offset))
        site.write(1)
        site.replace(count - 1, None)
        cluster.wait_ready()
        cluster.wait_upgraded()
        site.check()


@pytest.mark.old_releases
def test_a_held_older_node_can_still_be_rolled_back():
    with old_site(1) as site:
        node, = site.nodes
        operate(node, "upgrade", "hold")
        site.replace(0, None)
        wait_until_it_says(node, FINISH)
        site.replace(0, release_binary(TOO_OLD))
        site.cluster.wait_ready()
        site.write(0)
        site.replace(0, None)
        wait_until_it_says(node, FINISH)
        finish(site.cluster)
        site.check()


@pytest.mark.old_releases
@each_size
def test_one_node_of_an_older_cluster_is_upgraded_by_mistake(count):
    with old_site(count) as site:
        site.replace(0, None)
        wait_until_it_says(site.nodes[0], WAYS_OUT)
        site.cluster.wait("the others log why they are refused",
                          lambda: all(WAYS_OUT in node.log_text() for node in site.nodes[1:]))
        site.write(1)
        site.check(*range(1, count))
        site.replace(0, release_binary(TOO_OLD))
        site.cluster.wait_ready()
        site.write(0)
        site.check()


@pytest.mark.old_releases
@each_size
def test_a_node_of_a_cluster_that_is_held_below_the_window_leads_nothing(count):
    """It runs no alarms, so its partitions would stand still."""
    with old_site(count) as site:
        operate(site.nodes[0], "upgrade", "hold")
        site.cluster.stop_all()
        for node in site.nodes:
            node.binary = release_binary(LAST_RELEASE)
        site.cluster.start()
        waiting = site.cluster.most_leading()
        site.replace(waiting, None)
        wait_until_it_says(site.nodes[waiting], FINISH)
        other = (waiting + 1) % count
        site.replace(other, release_binary(LAST_RELEASE))  # its leaderships go to others
        site.cluster.wait_ready(other)
        site.cluster.wait("the waiting node leads nothing", lambda: site.cluster.wait_led(5)[waiting] == 0)
        site.write(other)
        finish(site.cluster)
        site.check()


@pytest.mark.old_releases
@each_size
def test_the_backup_of_a_held_older_cluster_serves_immediately(count, tmp_path):
    key = tmp_path / "key"
    succeeds("secret", key)
    with old_site(count) as site:
        operate(site.nodes[0], "upgrade", "hold")
        operate(site.nodes[0], "backup", tmp_path / "backup", "--key-file", key)
    for flags in ([], ["--read-only"]):
        with contextlib.closing(Node("--workers", "1")) as node:
            operate(node, "restore", tmp_path / "backup", "--key-file", key)
            user = node.start(*flags).client(site.token)
            assert all("round0" in str(ok(user.get(path))) for path in site.rounds["round0"])
            assert node.metric("belfry_upgrade_pending") == 0
            assert not json.loads(operate(node, "nodes", "-o", "json"))["upgrade_held"]


@pytest.mark.old_releases
@pytest.mark.parametrize("was_lost", [True, False], ids=["replacement", "trial"])
def test_an_older_cluster_and_its_restored_copy_do_not_both_serve(was_lost, tmp_path):
    key = tmp_path / "key"
    succeeds("secret", key)
    with old_site(3) as site:
        cluster, (restored, *others) = site.cluster, site.nodes
        operate(restored, "backup", tmp_path / "backup", "--key-file", key)
        for node in site.nodes if was_lost else [restored]:
            node.kill()
        shutil.rmtree(restored.data)
        restored.binary = None
        operate(restored, "restore", tmp_path / "backup", "--key-file", key)
        restored.launch()
        if was_lost:
            cluster.wait_ready(0)
            for node in others:
                node.launch()
        for node in others if was_lost else [restored]:
            cluster.wait("it is fenced", lambda: "another cluster has precedence" in node.log_text())
            assert node.probe("/readyz")[0] == 503
        serving = 0 if was_lost else 1
        cluster.wait_ready(serving)
        site.write(serving)


@pytest.mark.old_releases
@pytest.mark.parametrize("is_named", [True, False], ids=["bootstrap", "called"])
def test_an_empty_node_founds_no_cluster_beside_an_older_one(is_named):
    with old_site(3) as site:
        empty = site.nodes[0]
        empty.kill()
        shutil.rmtree(empty.data)
        empty.binary = None
        empty.prefix = ["env", "-u", settings.JOIN_IS_COMPLETE]  # so it listens for callers
        offset = empty.launch(*(["--bootstrap"] if is_named else ["--join", empty.peer_listen]))
        site.cluster.wait("it says why it waits", lambda: WAYS_OUT in empty.log_text(offset))
        time.sleep(6)  # it would found a cluster after four seconds
        assert "bootstrapping a new cluster" not in empty.log_text(offset)
        site.write(1)
        site.replace(0, release_binary(TOO_OLD))
        site.cluster.wait_ready()
        site.check()
