"""An empty node that advertises a running member's address names that member, and disturbs nobody."""
import contextlib
import json

import pytest
from harness import Cluster, Node, free_ports, wait
from harness.cli import belfry, operate

SMALL = ("--partitions", "1", "--workers", "1")


@pytest.mark.parametrize("role", ["leader", "follower"])
def test_an_empty_node_names_the_member_at_its_address(role):
    with Cluster(3, *SMALL) as cluster:
        leader = cluster.wait("the system partition has a leader",
                              lambda: next((node for node in cluster.nodes if 0 in node.leads()), None))
        follower, other = (node for node in cluster.nodes if node is not leader)
        member = leader if role == "leader" else follower
        with contextlib.closing(Node(*SMALL, "--join", other.peer_listen)) as new:
            new.peer_listen = f"127.0.0.1:{free_ports(1)[0]}"
            new.start("--advertise", member.peer_listen)
            named = f"advertises {member.peer_listen}, where the node {member.identity()} is running"
            wait("the log names the member", lambda: named in new.log_text(), 30, 0.1, new.log_tail)
            assert named in belfry("status", "--data", new.data, status=1).stdout
            assert named in new.probe("/readyz")[1]
            assert new.identity() not in operate(leader, "nodes", "-o", "json")
            cluster.wait_ready(0, 1, 2)

            new.stop()
            new.start()  # as advised
            wait("it is admitted", new.is_ready, 60, 0.1, new.log_tail)
            assert len(json.loads(operate(leader, "nodes", "-o", "json"))["nodes"]) == 4
