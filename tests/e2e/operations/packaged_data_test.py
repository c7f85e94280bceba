"""Commands find the packaged node by /etc/belfry/belfry.conf. Each runs in a mount namespace with its own /etc."""
import os
from pathlib import Path

import pytest
from harness.cli import belfry, succeeds

pytestmark = pytest.mark.needs("root")

OWN_ETC = 'mount -t overlay -o "lowerdir=$0/etc:/etc" none /etc && exec "$@"'
UNPRIVILEGED = ("setpriv", "--bounding-set=-all", "--inh-caps=-all")


@pytest.fixture
def conf(tmp_path, node):
    path = tmp_path / "etc/belfry/belfry.conf"
    path.parent.mkdir(parents=True)
    path.write_text(f'data = /overridden\nnot-a-setting = 1\ndata = "{node.data}"  # the node\n')
    return path


def packaged(conf, *words, status=0, prefix=(), **variables):
    folder = conf.parents[2]
    return belfry(*words, status=status, cwd=folder, env=os.environ | variables,
                  prefix=["unshare", "--mount", "sh", "-c", OWN_ETC, str(folder), *prefix])


def test_commands_ask_the_packaged_node(node, conf, tmp_path):
    assert node.identity() in packaged(conf, "nodes", "-o", "json").stdout
    packaged(conf, "status", BELFRY_DATA="")
    succeeds("secret", tmp_path / "key")
    packaged(conf, "backup", "a.backup", "--key-file", "key")
    node.stop()
    assert f"{node.data}/belfry.sock: no node is running" in packaged(conf, "nodes", status=3).stderr


def test_whatever_names_a_node_goes_first(node, conf, tmp_path):
    assert "other/belfry.sock" in packaged(conf, "nodes", "--data", "other", status=3).stderr
    assert "other/belfry.sock" in packaged(conf, "nodes", status=3, BELFRY_DATA="other").stderr
    url = f"http://127.0.0.1:{node.port}"
    packaged(conf, "nodes", "--url", url, status=4, HOME=str(tmp_path))
    packaged(conf, "nodes", status=4, BELFRY_URL=url, HOME=str(tmp_path))
    (tmp_path / "belfry-data").mkdir()
    assert "./belfry-data/belfry.sock" in packaged(conf, "nodes", status=3).stderr


def test_commands_that_change_a_directory_do_not_guess(node, conf, tmp_path):
    succeeds("secret", tmp_path / "key")
    packaged(conf, "backup", "a.backup", "--key-file", "key")
    node.stop()
    before = {path: path.stat().st_mtime_ns for path in Path(node.data).rglob("*")}
    assert node.data not in packaged(conf, "serve", "--print-config").stdout
    for command in (["recover", "--accept-loss"], ["migrate"]):
        assert node.data not in packaged(conf, *command, status=1).stderr
    packaged(conf, "restore", "a.backup", "--key-file", "key")
    assert (tmp_path / "belfry-data/identity").exists()
    assert {path: path.stat().st_mtime_ns for path in Path(node.data).rglob("*")} == before


def test_a_caller_who_may_not_read_the_file_is_told(conf):
    conf.chmod(0)
    error = packaged(conf, "nodes", status=3, prefix=UNPRIVILEGED).stderr
    assert "cannot read /etc/belfry/belfry.conf" in error and "run this as root or as the node's user" in error
    assert "other/belfry.sock" in packaged(conf, "nodes", "--data", "other", status=3, prefix=UNPRIVILEGED).stderr


def test_a_file_without_the_setting_changes_nothing(conf):
    conf.write_text("workers = 1\n")
    assert "./belfry-data/belfry.sock: no such directory" in packaged(conf, "nodes", status=3).stderr
