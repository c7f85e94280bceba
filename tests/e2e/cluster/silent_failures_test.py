"""A leader falls silent while its connections stay open. In virtual time, with the default election timeout."""
import time

import pytest

from harness import Cluster

pytestmark = [pytest.mark.needs("simulation"), pytest.mark.release, pytest.mark.failover]


@pytest.mark.parametrize("partitions", [1, 16, pytest.param(256, marks=pytest.mark.soak)])
def test_all_partitions_have_a_leader_after_a_quarter_of_a_second(partitions):
    with Cluster(3, "--partitions", str(partitions), "--workers", "1") as cluster:
        pauses = []
        for _ in range(9):
            time.sleep(1.506)  # meets each phase of the heartbeats
            victim = cluster.most_leading()
            began = time.time()
            cluster.nodes[victim].halt()
            time.sleep(0.6)
            assert sum(len(cluster.leads(i)) for i in range(3) if i != victim) == partitions + 1
            cluster.nodes[victim].go_on()
            pauses.append(round(max(at for at, _ in cluster.logged("elected leader of a partition", began)) - began, 3))
        print(pauses)
        assert max(pauses) < 0.23  # leaves 20 ms for a write


def test_a_freeze_of_140_ms_causes_no_election():
    with Cluster(3, "--partitions", "4", "--workers", "1") as cluster:
        time.sleep(6)  # the leaders spread
        began = time.time()
        for node in cluster.nodes * 6:
            node.halt()
            time.sleep(0.14)
            node.go_on()
            time.sleep(0.213)
        assert cluster.elections(began) == {}
