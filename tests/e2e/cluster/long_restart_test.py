"""A planned restart of a large node can outlast --move-after-s. Its partitions stay for as long as it has announced."""
import json
import pathlib
import time

import pytest

from harness import Cluster
from harness.cli import operate

pytestmark = [pytest.mark.release, pytest.mark.needs("time")]
ANNOUNCED_S = 30  # for an empty state


@pytest.mark.parametrize("path", ["/v1/cluster/nodes/{}/restart", "/v1/cluster/compaction"], ids=["restart", "compact"])
def test_partitions_move_only_after_the_announced_time(path):
    with Cluster(6, "--partitions", "2", "--workers", "1", "--move-after-s", "3") as cluster:
        absent = cluster.nodes[5]

        def page(node):
            return json.loads(operate(node, "nodes", "-o", "json"))

        def is_sharded():
            seen = page(absent)
            return seen["settled"] and seen["sets"] == 2 and all(node["state"] == "up" for node in seen["nodes"])

        def is_replaced():
            time.sleep(2)
            return all(identity not in partition["voters"] for partition in page(cluster.nodes[0])["partitions"][1:])
        cluster.wait("the cluster is sharded", is_sharded, 90)
        identity, began = absent.identity(), time.monotonic()
        pathlib.Path(absent.data, "format").write_text("the node does not come back\n")
        operate(absent, "api", "POST", path.format(identity))
        absent.wait_for_exit(1)
        cluster.wait("its partition has moved", is_replaced, 90)
        assert time.monotonic() - began >= ANNOUNCED_S
