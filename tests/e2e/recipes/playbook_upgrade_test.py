"""Ansible's playbook upgrades the last release to this build, while a client writes."""
import pytest

from ansible_site import installed_site
from harness import wait
from harness.client import ok
from harness.settings import BINARY
from nspawn import make_package
from recipes import run
from release_packages import package_of_release
from releases import LAST_RELEASE, release_binary
from reminder_ledger import Ledger

pytestmark = [pytest.mark.release, pytest.mark.soak, pytest.mark.disk, pytest.mark.needs("history")]

ACCOUNT = {"username": "ada", "password": "correct horse"}


def running_versions(site):
    return [machine.sh(f"/proc/{pid}/exe version") for machine, pid in zip(site.machines, site.pids())]


@pytest.mark.timeout(1200)
def test_the_playbook_upgrades_the_last_release_under_writes(tmp_path):
    package = make_package(tmp_path / "package")
    with installed_site(tmp_path, package_of_release(LAST_RELEASE, package, tmp_path / "release")) as site:
        assert running_versions(site) == [run(release_binary(LAST_RELEASE), "version").strip()] * 3
        token = ok(site.client(0).post("/v1/auth/signup", ACCOUNT))["access_token"]
        clients, site.package = [site.client(number, token) for number in range(3)], package
        ledger = Ledger(pause_s=0.05)
        with ledger.writing(clients):
            assert site.play()[0] == 0
            wait("all features are on", lambda: all(
                "\nbelfry_upgrade_pending 0" in machine.sh("curl -fsS --unix-socket /var/lib/belfry/belfry.sock "
                                                           "http://localhost/metrics") for machine in site.machines))

        assert running_versions(site) == [run(BINARY, "version").strip()] * 3
        stops, starts = site.last_logged("stopping"), site.last_logged("ready")
        assert starts[0] < stops[1] and starts[1] < stops[2], "one node at a time"
        assert ledger.written[0]["created_at"] < stops[0] and ledger.written[-1]["created_at"] > starts[2]
        ledger.check(clients)
