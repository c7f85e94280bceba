"""Ansible's playbook, and then fail2ban's jail, on three booted Debian machines in network namespaces."""
import shlex

import pytest

from ansible_site import installed_site
from harness import wait
from nspawn import make_package

pytestmark = [pytest.mark.release, pytest.mark.soak, pytest.mark.disk]


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp("site")
    with installed_site(folder, make_package(folder / "package")) as installed:
        yield installed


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
