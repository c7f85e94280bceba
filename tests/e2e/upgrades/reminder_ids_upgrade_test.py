"""A program may send back what it has read, also to a node of 0.5.0, which knows no ids of a reminder's users."""
import pytest

from harness import Cluster, wait
from harness.client import ok
from releases import release_binary


@pytest.mark.needs("history")
@pytest.mark.release
def test_the_ids_are_shown_once_no_node_refuses_them():
    with Cluster(3, "--partitions", "1", start=False) as cluster:
        old = cluster.nodes[2]
        old.binary = release_binary("0.5.0")
        cluster.start()
        ada = cluster.signup(0, "ada")
        cluster.signup(0, "bob")
        wait("the cluster has a version", lambda: ada.post("/v1/lists", {"name": "Home"}).status == 201)
        path = "/v1/reminders/" + ok(ada.post("/v1/reminders", {"title": "Tea", "assignee": "bob"}))["id"]
        ok(old.client(ada.token).put(path, ok(ada.get(path))))
        assert "owner_id" not in ada.items("/v1/lists")[0]

        old.stop()
        old.binary = None
        old.start()
        wait("the upgrade is finished", lambda: {"owner_id", "assignee_id"} <= ok(ada.get(path)).keys())
        assert "owner_id" in ada.items("/v1/lists")[0]
