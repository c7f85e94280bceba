"""Three nodes grow to six: partitions move at the allowed rate, and their old holders return the disk space.

Then one of the two sets loses its majority.
"""
import glob
import json
import os
import threading

import pytest

from harness import Cluster, Node, free_ports
from harness.cli import belfry
from harness.records import partition_of

pytestmark = [pytest.mark.release, pytest.mark.needs("time")]
MIB = 1 << 20
PARTITION_MIB, RATE_MIB = 18, 16
GATEWAY = 6  # it never restarts
FLAGS = ("--partitions", "2", "--workers", "1", "--log-segment-mib", "4", "--log-keep-mib", "0",
         "--checkpoint-interval-ms", "100", "--limits", "off", "--replace-after-s", "3600",
         "--move-rate-mib", str(RATE_MIB))


def state_bytes(node):
    return os.path.getsize(node.data + "/state/data.mdb")


def held_by(node):
    """The data partitions of which the node has rows; none while it restarts."""
    done = belfry("nodes", "-o", "json", "--data", node.data, text=False)
    partitions = json.loads(done.stdout)["partitions"] if done.returncode == 0 else []
    return [one["partition"] for one in partitions[1:] if one["applied"]]


def with_line(cluster, message):
    return [i for i, node in enumerate(cluster.nodes) if f'"msg":"{message}"' in node.log_text()]


def fill_both_partitions(cluster):
    users = {}
    for n in range(64):
        user = cluster.signup(0, f"user{n}")
        users.setdefault(partition_of(user.user["id"]), user)
        if len(users) == 2:
            break
    for user in users.values():
        for _ in range(PARTITION_MIB * MIB // 60000):
            assert user.post("/v1/reminders", {"title": "large", "content": "x" * 60000}).status == 201
    return users


def add_nodes(cluster, flags_of_each):
    ports = free_ports(2 * len(flags_of_each))
    for flags, port, peer_port in zip(flags_of_each, ports[::2], ports[1::2]):
        node = Node(*cluster.nodes[0].flags, *flags)
        node.port, node.listen, node.peer_listen = port, f"127.0.0.1:{port}", f"127.0.0.1:{peer_port}"
        cluster.nodes.append(node)
    cluster.start()


class Traffic(threading.Thread):
    """Writes and reads back as each user, until it is stopped."""

    def __init__(self, clients):
        super().__init__()
        self.clients, self.stopping, self.rounds = clients, threading.Event(), 0

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.join()

    def run(self):
        while not self.stopping.wait(0.05):
            for client in self.clients:
                made = client.post("/v1/reminders", {"title": "meanwhile"})
                assert made.status == 201, made.text
                read = client.get("/v1/reminders/" + made.json["id"])
                assert read.status == 200, read.text
            self.rounds += 1


@pytest.fixture(scope="module")
def grown():
    """The cluster, a user of each partition, and the nodes that hold partition 1."""
    with Cluster(3, *FLAGS) as cluster:
        users = fill_both_partitions(cluster)
        add_nodes(cluster, [(), (), (), ("--gateway",)])

        def holders():
            if not set(with_line(cluster, "dropped a replica")) >= {0, 1, 2}:
                return None
            held = [held_by(node) for node in cluster.nodes[:GATEWAY]]
            return sorted(held) == [[1]] * 3 + [[2]] * 3 and [i for i, own in enumerate(held) if own == [1]]
        yield cluster, users, cluster.wait("each node holds one partition", holders, 90)


def test_a_move_takes_at_least_as_long_as_the_rate_demands(grown):
    cluster, _, _ = grown

    def times(message):
        """The time of each line, with the partition and entry of its snapshot."""
        return [(at, (detail.split(":")[0], detail.split()[-1])) for at, detail in cluster.logged(message, 0)]
    durations = [installed - sent for installed, one in times("snapshot installed")
                 for sent, other in times("sending a snapshot to a replica") if one == other]
    burst_s = 0.3
    assert max(durations) > PARTITION_MIB / RATE_MIB - burst_s


@pytest.mark.parametrize("nodes", [1, pytest.param(3, marks=pytest.mark.soak)])
def test_old_holders_compact_one_at_a_time_and_no_request_fails_elsewhere(grown, nodes):
    cluster, users, _ = grown
    with Traffic([cluster.at(GATEWAY, user) for user in users.values()]) as traffic:
        cluster.wait("the file is compacted", lambda: len(with_line(cluster, "compacted the state file")) >= nodes, 120)
        cluster.wait_ready()
        cluster.wait("requests were made", lambda: traffic.rounds)
    for i in with_line(cluster, "compacted the state file"):
        assert state_bytes(cluster.nodes[i]) < 1.75 * PARTITION_MIB * MIB
    begins, ends = (sorted(at for at, _ in cluster.logged(message, 0))
                    for message in ("restarting", "compacted the state file"))
    assert all(end < next_begin for end, next_begin in zip(ends, begins[1:]))


def test_a_set_without_a_majority_keeps_corrupt_data_and_makes_no_other_node_unready(grown):
    cluster, users, holders = grown
    dead, corrupt, _ = holders
    cluster.kill(dead)
    cluster.kill(corrupt)

    def write(partition):
        return cluster.at(GATEWAY, users[partition]).post("/v1/reminders", {"title": "now"})
    cluster.wait("the partition has no quorum", lambda: write(1).code == "no_quorum")
    cluster.wait("the other partition takes writes", lambda: write(2).status == 201)
    cluster.wait_ready(*(i for i in cluster.running() if i not in holders))

    node = cluster.nodes[corrupt]
    with open(min(glob.glob(node.data + "/log/*.seg")), "r+b") as segment:
        segment.write(b"corrupt!")
    node.launch()
    cluster.wait("the node is read-only", lambda: "[-] damage" in node.probe("/readyz")[1])
    assert not glob.glob(node.data + "/damaged-*")
    assert "partition 2: this node holds no copy" in node.probe("/readyz")[1]
