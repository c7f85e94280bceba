"""The settings that Ansible's playbook writes. Each host is only its configuration file."""
import json
import os
import re
import subprocess
from pathlib import Path

import pytest
import yaml

from harness.settings import BINARY
from recipes import PACKAGING

pytestmark = [pytest.mark.release, pytest.mark.needs("ansible-playbook")]

RECIPES = PACKAGING / "recipes"


def write_playbook(folder):
    """The tasks that name the configuration file or backups, with their files in `folder`."""
    tasks = yaml.safe_load((RECIPES / "ansible/playbook.yml").read_text())[0]["tasks"]
    for name in "package.yml", "node.yml":
        tasks += yaml.safe_load((RECIPES / "ansible" / name).read_text())
    play = {"hosts": "all", "gather_facts": False, "connection": "local",
            "tasks": [task for task in tasks if re.search(r"belfry\.conf|belfry_(backup|s3)", str(task))]}
    text = json.dumps([play]).replace("/etc/belfry/belfry.conf", f"{folder}/{{{{ inventory_hostname }}}}.conf")
    text = text.replace('"owner": "root", "group": "belfry", "mode": "0640"', '"mode": "0600"')
    text = re.sub("/etc/belfry/(?=backup|s3)", f"{folder}/stored-", text)
    (folder / "playbook.yml").write_text(text)
    (folder / "inventory.ini").write_text("[belfry]\nh1\nh2\n")


def run_playbook(tmp_path, settings):
    variables = {"belfry_settings": {"data": str(tmp_path / "data"), **settings},
                 "ansible_python_interpreter": "/usr/bin/python3", "ansible_remote_tmp": str(tmp_path)}
    done = subprocess.run(["ansible-playbook", "-i", "inventory.ini", "playbook.yml", "-e", json.dumps(variables)],
                          cwd=tmp_path, stdin=subprocess.DEVNULL, capture_output=True, text=True, env={
                              "PATH": f"{Path(BINARY).resolve().parent}:{os.environ['PATH']}", "LC_ALL": "C.UTF-8",
                              "HOME": str(tmp_path), "ANSIBLE_PIPELINING": "1"})
    assert done.returncode == 0, done.stdout + done.stderr


def test_without_variables_it_writes_only_what_a_cluster_needs(tmp_path):
    write_playbook(tmp_path)
    files = [tmp_path / "h1.conf", tmp_path / "h2.conf"]
    for file in files:
        file.touch()
    run_playbook(tmp_path, {})
    for file in files:
        assert set(re.findall(r"^(\S+) = ", file.read_text(), re.M)) == {
            "listen", "peer-listen", "advertise", "join", "secret-file", "data"}


def test_the_inventorys_example_turns_continuous_backups_on(tmp_path):
    write_playbook(tmp_path)
    example = re.findall(r"^#(\S.*\n)", (RECIPES / "ansible/inventory.ini").read_text(), re.M)
    (tmp_path / "inventory.ini").write_text("[belfry]\nh1\n" + "".join(example))
    files = {"backup-key-file": "backup.key", "s3-credentials-file": "s3-credentials"}
    for name in "h1.conf", *files.values():
        (tmp_path / name).write_text(f"# {name}\n")
    run_playbook(tmp_path, {"backup-keep": 3})
    written = dict(re.findall(r"^(\S+) = (.*)", (tmp_path / "h1.conf").read_text(), re.M))
    assert written.items() >= {"backup-dir": "s3://BUCKET/PREFIX", "backup-increment-s": "10",
                               "backup-keep": "3"}.items()
    for setting, name in files.items():
        assert Path(written[setting]).read_text() == f"# {name}\n"
