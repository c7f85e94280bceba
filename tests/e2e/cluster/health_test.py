"""A node with a stalled thread hands over, is named in all reports, and comes back by itself.

tools/lib/rig/scenarios/sick_disks.py has more faults, under load.

The situations of these and the related tests follow reports about other systems:
- a leader with a frozen disk stays (Consul 22064, etcd 15247, TiKV 19626): one-disk-hangs
- the hand-over itself needs the stalled disk (CockroachDB 81100); a sync that never ends is never measured (TiKV
  17679): one-disk-hangs
- requests wait at a stalled node that has given up its leases (CockroachDB 119407): receive-on-a-hung-disk
- a slow disk causes no election, and the leader does not recover (Consul 3552): one-disk-is-slow
- a full leader stops the cluster (etcd 3068): one-disk-is-full
- latency spikes cause elections again and again (etcd 7312, 7617): disk-stalls-repeatedly, all-disks-are-impaired
- heavy load or a short burst is taken for a slow disk, repeatedly (TiKV 16011, 18302, CockroachDB 134423):
  health_pace_test.c
- two slow nodes are both ignored (PD 4882); many shed their leases together (CockroachDB 122008): health_pace_test.c,
  slow_nodes_test.py
- the balancer returns leaderships to the slow node (CockroachDB 97587): slow_nodes_test.py
"""
import contextlib
import json
import re
import time
from pathlib import Path

import pytest

import simulated_mode
from disk_faults import break_checkpoints
from harness import Cluster, wait
from harness.cli import belfry, operate
from harness.hooks import settle

pytestmark = [pytest.mark.failover, pytest.mark.needs("time")]

STALLS = ("SYNC", "STATE", "WORKER")


@pytest.fixture
def three(request):
    workers = getattr(request, "param", "2")
    with Cluster(3, "--partitions", "1", "--workers", workers, "--limits", "off", start=False) as cluster:
        for node in cluster.nodes:
            node.prefix = ["env", *(f"STALL_{name}={node.dir}/{name}" for name in STALLS)]
        cluster.start()
        cluster.wait("two nodes lead", lambda: sorted(cluster.wait_led(2)) == [0, 1, 1])
        yield cluster


@contextlib.contextmanager
def stalled(node, name):
    hold = Path(node.dir, name)
    hold.touch()
    try:
        yield
    finally:
        hold.unlink()


def data_leader_and_peers(cluster):
    leader = cluster.nodes[cluster.leader(1)]
    return leader, [node for node in cluster.nodes if node is not leader]


@pytest.mark.parametrize("name, thread", [("SYNC", "log"), ("STATE", "state")])
def test_a_stalled_leader_hands_over_and_is_reported(three, name, thread):
    token, reason = three.nodes[0].signup("ada").token, f"{thread}_stalled"
    settle(three)
    victim, peers = data_leader_and_peers(three)
    peer, user = peers[0], peers[0].client(token)
    with stalled(victim, name):
        began = time.monotonic()
        first = user.post("/v1/reminders", {"title": "stalls the leader"})
        if simulated_mode.ENABLED:  # on a busy machine the hand-over may outlast a request
            assert first.status == 201 and time.monotonic() - began < 1.5
        wait("a peer leads", lambda: any(1 in node.leads() for node in peers), 30)
        assert user.post("/v1/reminders", {"title": "x"}).status == 201
        line = rf"\[-\] health: {reason}: .* has been blocked for \d+ ms"
        wait("/readyz names the stall", lambda: re.search(line, victim.probe("/readyz")[1]))
        assert victim.metric("belfry_health_fault", reason=reason) == 1
        assert victim.metric("belfry_stall_seconds", thread=thread) >= 0.5
        wait("a peer logs it", lambda: f"{victim.peer_listen}: {reason}" in peer.log_text())
        wait("the peer is ready", peer.is_ready)
        nodes = operate(peer, "nodes")
        assert f"Health of {victim.peer_listen}: unhealthy, {reason}\n" in nodes
        assert "survives right now: 0\n" in nodes and f"{victim.peer_listen} is unhealthy ({reason}" in nodes
        wait("the outage is listed", lambda: reason in operate(peer, "availability"))
    wait("the node is ready again", victim.is_ready, 60)
    assert victim.client(user.token).post("/v1/reminders", {"title": "x"}).status == 201
    wait("its peers agree", lambda: all(node["health"] == "healthy"
                                        for node in json.loads(operate(peer, "nodes", "-o", "json"))["nodes"]))


@pytest.mark.parametrize("three", ["5"], indirect=True)  # the second of five workers owns a partition
def test_a_stalled_worker_makes_the_other_workers_hand_over(three):
    victim, peers = data_leader_and_peers(three)
    with stalled(victim, "WORKER"):
        wait("a peer leads the second worker's partition", lambda: any(1 in peer.leads() for peer in peers), 30)
        wait("the node logs it", lambda: re.search("this node is unhealthy.*worker_stalled", victim.log_text()))
    wait("the node is ready again", victim.is_ready, 60)


def test_a_stalled_upload_is_measured_until_it_ends(three):
    token = three.nodes[0].signup("ada").token
    settle(three)
    victim = next(node for node in three.nodes if not node.leads())
    peer = next(node for node in three.nodes if node is not victim)
    with stalled(victim, "SYNC"):
        peer.client(token).post("/v1/files", b"on two disks", raw=True)
        wait("the stall is measured", lambda: victim.metric("belfry_stall_seconds", thread="files") >= 0.5)
    wait("the stall has ended", lambda: victim.metric("belfry_stall_seconds", thread="files") == 0)


def wait_handed_over(victim, peers, reason):
    wait("/readyz names the fault", lambda: f"[-] health: {reason}: " in victim.probe("/readyz")[1])
    wait("a peer leads", lambda: any(1 in peer.leads() for peer in peers), 30)
    wait("a peer names it", lambda: f"{victim.peer_listen}: unhealthy, {reason}" in operate(peers[0], "nodes"))
    assert victim.metric("belfry_health_fault", reason=reason) == 1
    assert victim.metric("belfry_health_exclusions_total") >= 1


def test_a_leader_that_cannot_write_uploads_hands_over_until_it_can(three):
    token = three.nodes[0].signup("ada").token
    settle(three)
    victim, peers = data_leader_and_peers(three)
    folder = Path(victim.data, "files")
    away = folder.rename(folder.with_suffix(".away"))
    file = peers[0].client(token).post("/v1/files", b"on two disks", raw=True).json["id"]
    wait_handed_over(victim, peers, "files_failed")
    away.rename(folder)
    wait("the node is ready again", victim.is_ready, 60)
    assert (folder / file).read_bytes() == b"on two disks"


def test_a_leader_whose_checkpoint_fails_hands_over(three):
    token = three.nodes[0].signup("ada").token
    settle(three)
    victim, peers = data_leader_and_peers(three)
    break_checkpoints(victim)
    peers[0].client(token).post("/v1/reminders", {"title": "something to save"})
    wait_handed_over(victim, peers, "checkpoint_failed")
    assert "then restart it" in operate(peers[0], "nodes")
    assert victim.client(token).post("/v1/reminders", {"title": "its clients are still served"}).status == 201
    victim.kill()


@pytest.mark.parametrize("flags, votes_s, data_s", [
    ("", 10, 300),
    ("--replace-after-s 10", 10, 10),
    ("--move-after-s 60", 10, 60),
    ("--move-after-s 300 --replace-after-s 5", 5, 300),
])
def test_an_explicit_replace_after_also_moves_data(flags, votes_s, data_s):
    printed = belfry("serve", *flags.split(), "--print-config").stdout
    found = dict(re.findall(r"^#?(replace|move)-after-s\W+(\d+)$", printed, re.M))
    assert found == {"replace": str(votes_s), "move": str(data_s)}
