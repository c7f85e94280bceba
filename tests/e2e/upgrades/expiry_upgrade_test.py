"""After the upgrade, expiry and rotation cover what release 0.3.0 stored."""
import pytest

from harness import Cluster
from harness.hooks import advance, settle
from releases import release_binary
from secret_files import NEW, OLD, counts, give, wait_complete

pytestmark = [pytest.mark.release, pytest.mark.failover, pytest.mark.old_releases]


def total(node, name, **labels):
    return node.metrics().total(name, **labels)


def test_the_upgrade_catches_up():
    with Cluster(3, "--partitions", "1", start=False) as cluster:
        old, new, _ = (give(node, OLD, NEW) for node in cluster.nodes)
        for node in cluster.nodes:
            node.binary = release_binary("0.3.0")
        cluster.start()
        assert old.signup("ada").post("/v1/users/me/second-factor", {"password": "correct horse"}).status == 201
        cluster.stop_all()
        for node in cluster.nodes:
            give(node, NEW, OLD).binary = None
        cluster.start()
        assert counts(wait_complete(new), "current") == {"second_factors": 1}
        # Any command erases some expired responses. If the re-encryption came before the upgrade, only its own is left.
        settle(cluster)
        advance(cluster, minutes=4)
        cluster.wait("expiry has run", lambda: total(old, "belfry_commands_total", kind="expiry"))
        settle(cluster)
        compared = total(old, "belfry_replica_comparisons_total", partition="1")
        cluster.wait("hashes are compared",
                     lambda: total(old, "belfry_replica_comparisons_total", partition="1") > compared)
        assert total(old, "belfry_replicas_differing") == 0
