"""Ansible's restore up to the start of the nodes. Each host is only a folder."""
import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml

from backups import hashes
from harness.cli import succeeds
from harness.settings import BINARY
from recipes import PACKAGING
from releases import fixture_folders

pytestmark = [pytest.mark.release, pytest.mark.soak, pytest.mark.needs("ansible-playbook")]

ANSIBLE = PACKAGING / "recipes/ansible"
CHAIN = fixture_folders("chain")[0]
SECRET = "ab" * 32


@pytest.fixture
def site(tmp_path):
    """Only h2 still has a cluster secret."""
    shutil.unpack_archive(CHAIN / "files.tar.xz", tmp_path)
    keys = [task for task in yaml.safe_load((ANSIBLE / "package.yml").read_text()) if ".deb" not in str(task)]
    plays = yaml.safe_load((ANSIBLE / "restore.yml").read_text())
    for name, content in ("restore.yml", plays[:1]), ("package.yml", keys):
        text = json.dumps(content).replace('"become": true', '"connection": "local"').replace("0640", "0600")
        text = re.sub(r'"owner": "\w+", "group": "belfry", ', "", text).replace("systemctl", "false")
        for path, local in ("/etc/belfry", ""), ("/var/lib/belfry", "/data"):
            text = text.replace(path, f"{tmp_path}/{{{{ inventory_hostname }}}}{local}")
        (tmp_path / name).write_text(text)
    (tmp_path / "inventory.ini").write_text("[belfry]\nh1 belfry_zone=a\nh2\n")
    for host in "h1", "h2":
        (tmp_path / host).mkdir()
    (tmp_path / "h2/cluster.key").write_text(SECRET + "\n")
    return tmp_path


def play(site, status, **variables):
    variables |= {"belfry_package": "unused", "belfry_backup_dir": str(site / "backups"), "belfry_backup_key": "key",
                  "ansible_python_interpreter": "/usr/bin/python3", "ansible_remote_tmp": str(site),
                  "ansible_async_dir": str(site / "async")}
    done = subprocess.run(["ansible-playbook", "-i", "inventory.ini", "restore.yml", "-e", json.dumps(variables)],
                          cwd=site, stdin=subprocess.DEVNULL, capture_output=True, text=True, env={
                              "PATH": f"{Path(BINARY).resolve().parent}:{os.environ['PATH']}", "LC_ALL": "C.UTF-8",
                              "HOME": str(site), "ANSIBLE_PIPELINING": "1"})
    assert done.returncode == status and SECRET not in done.stdout, done.stdout + done.stderr
    return done.stdout


def assert_restored(site):
    first, second = (hashes(succeeds("verify", "--data", site / host / "data")) for host in ("h1", "h2"))
    assert first == second != {}
    for host in "h1", "h2":
        assert (site / host / "cluster.key").read_text() == SECRET + "\n" + (site / "h1/data/secret").read_text()
        assert not (site / host / "data/restore.plan").exists()


def test_all_hosts_get_the_same_point_and_secrets(site):
    at = min(json.loads((CHAIN / "recorded.json").read_text())["points"])
    output = play(site, 0, belfry_restore_options=["--at", at], belfry_settings={"s3-region": "unused"})
    assert f"point {at}" in output and "node h1:9080/a" in output
    assert_restored(site)


def test_a_failed_run_can_be_repeated_but_a_finished_one_is_not_overwritten(site):
    (site / "h2/data").mkdir()
    (site / "h2/data/stranger").touch()
    assert "is not empty" in play(site, 2)
    (site / "h2/data/stranger").unlink()
    play(site, 0)
    assert "move the contents" in play(site, 2)
    assert_restored(site)
