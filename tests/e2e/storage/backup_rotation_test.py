"""A rotation of the cluster secret, in a cluster with backups."""
import contextlib
from pathlib import Path

import pytest

from chains import SMALL, Place, remind, saved
from harness import Cluster, Node, wait
from harness.cli import belfry, operate
from secret_files import NEW, OLD, give, report, wait_complete

pytestmark = pytest.mark.release
NEW_KEY = "12" * 32 + "\n"


def flagged(node, flag):
    """None until all nodes have reported two secrets."""
    found = report(node)
    if found and all(len(one["secret_ids"]) == 2 for one in found["nodes"]):
        return [one["address"] for one in found["nodes"] if one[flag]]


def test_a_node_that_kept_its_backup_key_is_named_at_every_node():
    with Cluster(2, *SMALL, start=False) as cluster:
        careful, careless = cluster.nodes
        keys = [Place(Path(node.dir)).key for node in cluster.nodes]
        for node, key in zip(cluster.nodes, keys):
            give(node, OLD).flags += ["--backup-key-file", str(key)]
        cluster.start()
        for key in keys:  # the second one too late
            key.write_text(NEW_KEY + key.read_text())
            for node in cluster.nodes:
                node.kill()
                give(node, OLD, NEW)
            cluster.start()
            assert wait("both report", lambda: flagged(careful, "old_backup_key"), 30, 0.3) == [careless.peer_listen]
        assert "one backup key has encrypted both" in belfry("rotation", "--data", careful.data).stdout


def test_the_stolen_key_opens_no_new_secret_and_a_restored_old_secret_is_reported(tmp_path):
    place, stolen = Place(tmp_path), tmp_path / "stolen"
    stolen.touch(0o600)
    stolen.write_text(place.key.read_text())
    with contextlib.closing(Node(*SMALL, *place.flags)) as node:
        ada = give(node, OLD).start().signup("ada")
        before = saved(node)
        place.key.write_text(NEW_KEY + stolen.read_text())
        remind(give(node, NEW, OLD).start().client(ada.token), "afterwards")
        saved(node)
        assert flagged(node, "old_backup_key") == []
    belfry("restore", place.path, "--key-file", stolen, "--data", tmp_path / "thief")
    assert not any(NEW in secret.read_text() for secret in tmp_path.glob("thief/secret"))

    with contextlib.closing(Node(*SMALL)) as node:
        operate(node, "restore", *place.source, "--at", before)
        wait_complete(give(node, NEW).start())
        assert node.client(ada.token).get("/v1/reminders").status == 200
        assert "Delete that file" in operate(node, "rotation")
        node.stop()
        Path(node.data, "secret").unlink()
        assert node.start().client(ada.token).get("/v1/reminders").status == 401
        assert not wait_complete(node)["nodes"][0]["old_data_secret"]
