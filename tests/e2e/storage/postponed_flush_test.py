"""The state file cannot take the acknowledged writes, which stay in the log and in memory."""
import contextlib
import errno
import os
from pathlib import Path

import pytest

from backups import restored
from harness import Node, preload, wait
from harness.bulk import post_all
from harness.cli import belfry, succeeds
from harness.client import ok
from harness.hooks import post_as_operator, settle
from planted_faults import POISON, attempt, plant, reminder

pytestmark = pytest.mark.real_time("it preloads a library that records or fails writes")


@pytest.fixture
def node():
    with contextlib.closing(Node("--partitions", "1", "--limits", "off")) as node:
        os.makedirs(node.data)
        node.prefix = ["env", f"LD_PRELOAD={preload.library('power_shim')}", f"POWER_DIR={node.data}",
                       "POWER_JOURNAL=/dev/null", f"POWER_FAULT={node.dir}/fault", f"BUSY_WRITERS={node.dir}"]
        yield node


@pytest.fixture
def key(tmp_path):
    succeeds("secret", tmp_path / "key")
    return tmp_path / "key"


def create(client, count):
    made = post_all(client, "/v1/reminders", [{"title": "t", "content": "x" * 1200}] * count)
    return [f"/v1/reminders/{each['id']}" for each in made]


def fill_disk(node):
    Path(node.dir, "fault").write_text(f"write /state/ {errno.ENOSPC}")
    node.login("ada")
    wait("the node reports it", lambda: "[-] state: disk_full" in node.client().get("/readyz").text)


def test_a_flush_that_does_not_fit_blocks_nothing(node):
    client = node.start().signup("ada")
    ok(client.put("/v1/topics/jobs", {}))
    ok(client.post("/v1/topics/jobs/messages", {"messages": [{"body": "x"}] * 2}))
    Path(node.dir, str(node.process.pid)).touch()
    paths = create(client, 1200)  # more than the overlays' budget on a full disk
    fill_disk(node)
    post_as_operator(node, "/backup/barrier?flush", 10)
    for end in node.kill, node.stop:
        client, revoked = node.login("ada"), node.login("ada")
        assert client.get(paths[-1]).status == 200
        assert client.delete(paths[-1]).status == 204
        assert len(ok(client.post("/v1/topics/jobs/groups/g/receive", {"max": 1}))["messages"]) == 1
        assert client.post("/v1/reminders", {"title": "new"}).status == 507
        ok(revoked.post("/v1/auth/logout", {}))
        end()
        node.start()
        fill_disk(node)
        assert node.client(revoked.token).get(paths[0]).status == 401
        assert node.client(client.token).get(paths.pop()).status == 404
    Path(node.dir, "fault").unlink()
    wait("the node is ready", lambda: node.client().get("/readyz").status == 200)
    create(node.login("ada"), 1)


def test_memory_still_bounds_the_overlays(node):
    node.prefix.append("OVERLAY_BUDGET_KIB=32")
    client = node.start().signup("ada")
    paths = create(client, 300)
    fill_disk(node)
    assert any(client.delete(path).status == 507 for path in paths)
    Path(node.dir, "fault").unlink()
    wait("deletions resume", lambda: client.delete(paths[-1]).status == 204)


def test_a_backup_after_a_stop_on_a_full_disk_has_the_deletions(node, key, tmp_path):
    client = node.start().signup("ada")
    deleted, kept = create(client, 2)
    settle(node)
    wait("the flush", lambda: b"x" * 1200 in Path(node.data, "state/data.mdb").read_bytes())
    Path(node.dir, "fault").write_text(f"write /state/ {errno.ENOSPC}")
    ok(client.delete(deleted))
    node.stop()
    succeeds("backup", tmp_path / "backup", "--data", node.data, "--key-file", key)
    with restored(tmp_path / "backup", key) as copy:
        assert [copy.login("ada").get(path).status for path in (deleted, kept)] == [404, 200]


def test_a_backup_stops_before_an_entry_that_has_crashed_the_node(node, key, tmp_path):
    def back_up(name, status):
        return belfry("backup", tmp_path / name, "--data", node.data, "--key-file", key, prefix=node.prefix,
                      status=status).stderr

    plant(node, "check")
    assert attempt(node.start().signup("ada"), "POST", "/v1/reminders", reminder(POISON)) == 0
    wait("the crash", lambda: not node.is_running())
    assert "has crashed the node once" in back_up("crashed", 1)
    node.launch()
    wait("the second crash", lambda: not node.is_running())
    node.start().stop()
    back_up("halted", 0)
