"""Ansible's playbook, and then fail2ban's jail, on three booted Debian machines in network namespaces."""
import contextlib
import json
import os
import re
import shlex
import subprocess

import pytest

from harness import Client, wait
from harness.settings import ROOT
from hosts import Hosts
from nspawn import Machine, booted, make_package
from recipes import PACKAGING, run

pytestmark = [pytest.mark.release, pytest.mark.soak, pytest.mark.disk]

RECIPES = PACKAGING / "recipes"
# Stands in for ssh, whose last two arguments are the host and the command.
SSH = """#!/bin/bash
exec sh {folder}/"${{@: -2:1}}"/enter sh -c "${{@: -1}}"
"""


class Site:
    def __init__(self, folder, hosts, machines):
        self.folder, self.hosts, self.machines = folder, hosts, machines
        self.package = make_package(folder / "package")
        (folder / "ssh").write_text(SSH.format(folder=folder))
        (folder / "ssh").chmod(0o755)

    def play(self, *options, **settings):
        """Returns the exit status, and the number of changed tasks by host."""
        variables = {"belfry_package": str(self.package), "belfry_settings": {"partitions": 2, **settings},
                     "ansible_python_interpreter": "/usr/bin/python3", "ansible_user": "root"}
        done = subprocess.run(
            ["ansible-playbook", "-i", "inventory.ini", "playbook.yml", "-e", json.dumps(variables), *options],
            cwd=RECIPES / "ansible", stdin=subprocess.DEVNULL, capture_output=True, text=True, env={
                **os.environ, "LC_ALL": "C.UTF-8", "HOME": str(self.folder), "ANSIBLE_PIPELINING": "1",
                "ANSIBLE_SSH_EXECUTABLE": f"{self.folder}/ssh", "ANSIBLE_SSH_TRANSFER_METHOD": "piped"})
        print(done.stdout, done.stderr)
        recap = re.findall(r"^(h\d) +: ok=\d+ +changed=(\d+) +unreachable=0 +failed=(\d+)", done.stdout, re.M)
        return done.returncode, {host: int(changed) for host, changed, _ in recap}

    def client(self, number, token=None):
        return Client(8080, token, host=self.hosts[number].address)

    def page(self):
        return json.loads(self.machines[0].sh("belfry nodes -o json --data /var/lib/belfry"))

    def last_logged(self, message):
        """The time of each node's last line with this message."""
        script = f"""journalctl -u belfry -o cat | grep '"msg":"{message}"' | tail -n 1"""
        return [json.loads(machine.sh(script))["ts"] for machine in self.machines]

    def pids(self):
        return [machine.sh("systemctl show --value -p MainPID belfry") for machine in self.machines]


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp("site")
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
        made = Site(folder, hosts, machines)
        assert made.play()[0] == 0
        yield made


def test_the_playbook_installs_changes_and_replaces_nodes(site):
    assert sorted((node["address"], node["zone"], node["state"]) for node in site.page()["nodes"]) == [
        ("h1:9080", "a", "up"), ("h2:9080", "b", "up"), ("h3:9080", "c", "up")]
    account = {"username": "ada", "password": "correct horse"}
    token = site.client(0).post("/v1/auth/signup", account).json["access_token"]
    before = site.pids()
    assert site.play() == (0, {"h1": 0, "h2": 0, "h3": 0})
    assert site.play("--limit", "h1")[0] != 0
    assert site.play(signup="whoever")[0] != 0
    assert site.pids() == before

    assert site.play(signup="closed")[0] == 0
    assert not set(enumerate(site.pids())) & set(enumerate(before))
    stops, starts = site.last_logged("stopping"), site.last_logged("ready")
    assert starts[0] < stops[1] and starts[1] < stops[2], "one node at a time"

    site.machines[0].sh("systemctl stop belfry; rm -r /var/lib/belfry /etc/belfry/cluster.key")
    assert site.play(signup="closed")[0] == 0
    assert [node["state"] for node in site.page()["nodes"]] == ["up"] * 3
    for number in range(3):
        assert site.client(number, token).get("/v1/users/me").json["username"] == "ada"
        assert site.client(number).post("/v1/auth/signup", {**account, "username": "bob"}).status == 403


def test_fail2ban_bans_a_guessing_address_on_the_clients_port_only(site):
    guarded, guesser, other = site.machines

    def status(machine, path, *options):
        return machine.output(shlex.join(["curl", "-s", "-m", "5", "-o", "/dev/null", "-w", "%{http_code}", *options,
                                          "http://h1:8080" + path]))
    guarded.sh("""cp /recipes/fail2ban/filter.conf /etc/fail2ban/filter.d/belfry.conf
        cp /recipes/fail2ban/jail.conf /etc/fail2ban/jail.d/belfry.conf
        rm /etc/fail2ban/jail.d/defaults-debian.conf
        systemctl restart fail2ban""")
    wait("the jail runs", lambda: "Currently banned" in guarded.output("fail2ban-client status belfry"), 30, 0.5)
    for _ in range(10):
        assert status(guesser, "/v1/auth/login", "--json", '{"login":"ada","password":"wrong horse"}') == "401"
    wait("the address is banned", lambda: status(guesser, "/livez") == "000", 20, 0.5,
         lambda: guarded.output("fail2ban-client status belfry; tail /var/log/fail2ban.log"))
    assert status(other, "/livez") == "200"
    assert [node["state"] for node in site.page()["nodes"]] == ["up"] * 3
