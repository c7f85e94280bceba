"""A node that no longer holds a partition drops its replica, and can get the partition back.

The cheapest way to move all partitions off a node is to restart it as a gateway.
"""
import json
import re

import pytest

from harness import Cluster
from harness.cli import operate

pytestmark = pytest.mark.needs("time")
PARTITIONS = 2
FLAGS = ("--partitions", str(PARTITIONS), "--workers", "2", "--log-segment-mib", "4", "--log-keep-mib", "0",
         "--checkpoint-interval-ms", "100", "--limits", "off")
MOVER = 3


def count(node, message):
    return node.log_text().count(f'"msg":"{message}"')


def verify(node):
    """Maps each data partition of a stopped node to its applied index, rows and term, and whether it has moved."""
    printed = operate(node, "verify")
    lines = re.findall(r"partition ([1-9]): applied (\d+), rows (\d+), .* term (\d+), vote \d+(.*)", printed)
    assert len(lines) == PARTITIONS, printed
    return {int(p): (int(applied), int(rows), int(term), "moved" in rest) for p, applied, rows, term, rest in lines}


def applied(node):
    """The applied index of each data partition; 0 for one that the node does not hold."""
    view = json.loads(operate(node, "nodes", "-o", "json"))
    return [partition["applied"] for partition in view["partitions"][1:]]


def write(client, title, content=""):
    response = client.post("/v1/reminders", {"title": title, "content": content})
    assert response.status == 201, response.text
    return response.json["id"]


def start_as_gateway(cluster):
    cluster.nodes[MOVER].launch("--gateway")
    cluster.wait_ready(MOVER)


def test_a_replica_is_dropped_despite_crashes_and_comes_back():
    with Cluster(4, *FLAGS) as cluster:
        mover = cluster.nodes[MOVER]
        ada = cluster.signup(0, "ada")
        ids = [write(ada, f"before {n}") for n in range(20)]
        cluster.stop(MOVER)
        before = verify(mover)

        start_as_gateway(cluster)
        cluster.wait("the first replica is dropped", lambda: count(mover, "dropped a replica"))
        mover.crash()
        verify(mover)
        start_as_gateway(cluster)
        ids.append(write(cluster.at(MOVER, ada), "through the gateway"))
        cluster.wait("no replica is left", lambda: not any(applied(mover)))
        mover.kill()
        for partition, (index, rows, term, has_moved) in verify(mover).items():
            assert has_moved and rows == 0
            assert index >= before[partition][0] and term >= before[partition][2]

        cluster.start()
        cluster.wait("the replicas are back", lambda: all(applied(mover)))
        ids.append(write(ada, "after"))
        for one in ids:
            assert cluster.at(MOVER, ada).get(f"/v1/reminders/{one}").status == 200
        cluster.stop(MOVER)
        assert all(rows > 0 and not has_moved for _, rows, _, has_moved in verify(mover).values())
        assert count(mover, "snapshot installed") >= PARTITIONS
        assert "the data directory is a copy" not in mover.log_text()
