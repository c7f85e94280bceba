"""Three booted Debian machines in network namespaces, which Ansible's playbook manages."""
import contextlib
import json
import os
import re
import shlex
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from harness import Client
from harness.settings import ROOT
from hosts import Hosts
from nspawn import Machine, booted
from recipes import PACKAGING, run

RECIPES = PACKAGING / "recipes"
# Stands in for ssh, whose last two arguments are the host and the command.
SSH = """#!/bin/bash
exec sh {folder}/"${{@: -2:1}}"/enter sh -c "${{@: -1}}"
"""


class Site:
    def __init__(self, folder: Path, hosts: Hosts, machines: list[Machine], package: Path) -> None:
        self.folder, self.hosts, self.machines = folder, hosts, machines
        self.package = package
        (folder / "ssh").write_text(SSH.format(folder=folder))
        (folder / "ssh").chmod(0o755)

    def play(self, *options: str, **settings: object) -> tuple[int, dict[str, int]]:
        """Returns the exit status, and the number of changed tasks by host."""
        variables = {"belfry_package": str(self.package), "belfry_settings": {"partitions": 2} | settings,
                     "ansible_python_interpreter": "/usr/bin/python3", "ansible_user": "root"}
        done = subprocess.run(
            ["ansible-playbook", "-i", "inventory.ini", "playbook.yml", "-e", json.dumps(variables), *options],
            cwd=RECIPES / "ansible", stdin=subprocess.DEVNULL, capture_output=True, text=True, env={
                **os.environ, "LC_ALL": "C.UTF-8", "HOME": str(self.folder), "ANSIBLE_PIPELINING": "1",
                "ANSIBLE_SSH_EXECUTABLE": f"{self.folder}/ssh", "ANSIBLE_SSH_TRANSFER_METHOD": "piped"})
        print(done.stdout, done.stderr)
        recap = re.findall(r"^(h\d) +: ok=\d+ +changed=(\d+) +unreachable=0 +failed=(\d+)", done.stdout, re.M)
        return done.returncode, {host: int(changed) for host, changed, _ in recap}

    def client(self, number: int, token: str | None = None) -> Client:
        return Client(8080, token, host=self.hosts[number].address)

    def page(self) -> Any:
        return json.loads(self.machines[0].sh("belfry nodes -o json --data /var/lib/belfry"))

    def last_logged(self, message: str) -> list[str]:
        """The time of each node's last line with this message."""
        script = f"""journalctl -u belfry -o cat | grep '"msg":"{message}"' | tail -n 1"""
        return [json.loads(machine.sh(script))["ts"] for machine in self.machines]

    def pids(self) -> list[str]:
        return [machine.sh("systemctl show --value -p MainPID belfry") for machine in self.machines]


@contextlib.contextmanager
def installed_site(folder: Path, package: Path) -> Iterator[Site]:
    """Three machines on which the playbook has installed this package."""
    tree = run(ROOT / "tools/lib/testing/debian-tree", "--recipes").strip()
    with Hosts(3) as hosts, contextlib.ExitStack() as stack:
        machines = []
        for host in hosts:
            (folder / host.name).mkdir()
            enter = stack.enter_context(booted(
                tree, folder / host.name, "--capability=CAP_NET_ADMIN", f"--bind-ro={host.etc}/hosts:/etc/hosts",
                f"--bind-ro={RECIPES}:/recipes", prefix=["nsenter", f"--net=/run/netns/{host.namespace}"]))
            (folder / host.name / "enter").write_text(f'exec {shlex.join(enter)} HOME=/root "$@"')
            machines.append(Machine(enter))
        made = Site(folder, hosts, machines, package)
        assert made.play()[0] == 0
        yield made
