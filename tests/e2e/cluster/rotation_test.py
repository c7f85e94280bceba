"""A rotation of the cluster secret waits for all nodes, and `belfry rotation` never says yes without knowing."""
import time

import pytest

import two_sets
from harness import Cluster
from harness.cli import belfry
from secret_files import NEW, OLD, counts, give, report, wait_complete

pytestmark = [pytest.mark.failover, pytest.mark.needs("time")]


def start(cluster, *secrets):
    for node in cluster.nodes:
        give(node, *secrets)
    cluster.start()


def restart(cluster, i, *secrets):
    give(cluster.nodes[i], *secrets)
    cluster.start()


def add_secrets(node, users):
    for n in range(users):
        user = node.signup(f"user{n}")
        assert user.post("/v1/users/me/second-factor", {"password": "correct horse"}).status == 201
        assert user.post("/v1/api-keys", {"name": "k", "signing": True}).status == 201
    return {"second_factors": users, "api_keys": users}


def wait_states(cluster, i, *states):
    return cluster.wait(f"the nodes are {states}", lambda: (found := report(cluster.nodes[i])) and
                        sorted(node["state"] for node in found["nodes"]) == sorted(states) and found)


def test_nothing_is_encrypted_for_a_node_that_lacks_the_new_secret():
    with Cluster(3, "--partitions", "2", "--limits", "off", start=False) as cluster:
        start(cluster, OLD)
        stored = add_secrets(cluster.nodes[0], 4)
        behind = cluster.nodes[2]
        restart(cluster, 1, OLD, NEW)
        restart(cluster, 0, NEW, OLD)  # it reaches the third node by way of the second
        for node in cluster.nodes[1:]:
            belfry("drain", node.identity(), "--data", node.data, status=0)
        cluster.wait("the first node leads", lambda: cluster.leads(0) == {0, 1, 2})
        time.sleep(5)  # virtual; a pass would begin within three seconds
        assert not any("_resealed" in node.log_text() or "key ignored" in node.log_text() for node in cluster.nodes)
        found = wait_states(cluster, 2, "ready", "ready", "other_secret")
        assert counts(found, "current") == stored and not found["complete"]

        cluster.stop(2)
        give(cluster.nodes[1], NEW, OLD)
        cluster.start([1])
        cluster.wait("the others go on",
                     lambda: counts(wait_states(cluster, 0, "ready", "ready", "silent"), "current") == stored)
        assert "A node is silent" in belfry("rotation", "--data", cluster.nodes[0].data, status=1).stdout
        restart(cluster, 2, NEW, OLD)
        wait_complete(behind)
        start(cluster, NEW)
        assert counts(wait_complete(behind), "current") == stored


def test_partitions_on_other_nodes_are_counted_and_a_lost_one_is_no_yes():
    with Cluster(6, *two_sets.FLAGS, start=False) as cluster:
        start(cluster, OLD)
        sets = two_sets.TwoSets(cluster)
        stored = add_secrets(sets.node, 8)
        start(cluster, NEW, OLD)
        for node in cluster.nodes:
            assert counts(wait_complete(node), "current") == stored
        sets.lose()
        assert report(sets.node) is None
        assert "keep all lines" in belfry("rotation", "--data", sets.node.data).stderr
