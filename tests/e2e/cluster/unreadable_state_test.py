"""After a failed write of its meta page, LMDB refuses reads too. The node must still hand its leaderships over."""
import errno
import os
from pathlib import Path

import pytest

from harness import Cluster, preload
from harness.cli import fails, operate


@pytest.mark.release
def test_a_node_that_cannot_read_its_state_hands_over_and_can_be_removed():
    with Cluster(3, "--partitions", "2", "--workers", "1", start=False) as cluster:
        node, healthy, other = cluster.nodes
        fault = Path(node.dir, "fault")
        os.makedirs(node.data)
        node.prefix = ["env", "LD_PRELOAD=" + preload.library("power_shim"), f"POWER_DIR={node.data}",
                       f"POWER_JOURNAL={node.dir}/journal", f"POWER_FAULT={fault}"]
        cluster.start()
        amy = cluster.signup(1, "amy")
        cluster.wait("it leads a partition", lambda: cluster.leads(0))
        fault.write_text(f"small-write state/data.mdb {errno.EIO}")
        amy.post("/v1/reminders", {"title": "meets the fault"})
        cluster.wait("its peers lead everything", lambda: len(cluster.leads(1) | cluster.leads(2)) == 3)
        cluster.wait("a write succeeds", lambda: amy.post("/v1/reminders", {"title": "t"}).status == 201)

        cluster.wait("they know of the failure", lambda: "storage_failed" in operate(healthy, "nodes", "-o", "json"))
        assert "no live majority" in fails("remove", other.identity(), "--yes", "--data", healthy.data)
        operate(healthy, "remove", node.identity(), "--yes")
        cluster.wait("it is no member", lambda: node.identity() not in operate(healthy, "nodes"))
