"""Ansible's playbook upgrades the last release to this build, while a client writes."""
import contextlib
import http.client
import itertools
import re
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from ansible_site import installed_site
from harness import wait
from harness.client import ok
from harness.settings import BINARY, ROOT
from nspawn import make_package
from recipes import run
from releases import COMMITS, release_binary

pytestmark = [pytest.mark.release, pytest.mark.soak, pytest.mark.disk, pytest.mark.needs("history")]

RELEASE = list(COMMITS)[-1]
ACCOUNT = {"username": "ada", "password": "correct horse"}
PACKAGED = {"postinst": "DEBIAN", "prerm": "DEBIAN", "postrm": "DEBIAN", "belfry.service": "lib/systemd/system"}


def package_of_release(package, tree):
    """Today's package with the release's binary, configuration file, unit, maintainer scripts and version."""
    binary = release_binary(RELEASE)
    run("dpkg-deb", "--raw-extract", package, tree)
    run("install", "--strip", binary, tree / "usr/bin/belfry")
    settings = re.sub("(?m)^#data = .*", "data = /var/lib/belfry", run(binary, "serve", "--example-config"))
    (tree / "etc/belfry/belfry.conf").write_text(settings)
    for name, folder in PACKAGED.items():
        released = run("git", "-C", ROOT, "show", f"{COMMITS[RELEASE]}:tools/packaging/debian/{name}")
        (tree / folder / name).write_text(released)
    control = tree / "DEBIAN/control"
    control.write_text(re.sub("(?m)^Version: .*", f"Version: {RELEASE}~dev-1", control.read_text()))
    (tree / "DEBIAN/md5sums").unlink()
    run("dpkg-deb", "-Znone", "--build", tree, tree.with_suffix(".deb"))
    return tree.with_suffix(".deb")


def create_reminder(clients, title):
    """Tries each node once, as a load balancer would. Only one is down at a time, so that must be enough."""
    failures = []
    for client in clients:
        try:
            response = client.post("/v1/reminders", {"title": title}, headers={"Idempotency-Key": title})
            if response.status == 201:
                return response.json
            failures.append(response.text)
        except (OSError, http.client.HTTPException) as error:
            failures.append(repr(error))
    raise AssertionError(f"no node takes {title}: {failures}")


@contextlib.contextmanager
def writing(clients):
    """Yields the growing list of acknowledged reminders."""
    written, done = [], threading.Event()

    def write():
        for number in itertools.takewhile(lambda _: not done.wait(0.05), itertools.count()):
            first = number % len(clients)
            written.append(create_reminder(clients[first:] + clients[:first], f"write-{number}"))

    with ThreadPoolExecutor(1) as pool:
        writer = pool.submit(write)
        try:
            yield written
        finally:
            done.set()
        writer.result()


def running_versions(site):
    return [machine.sh(f"/proc/{pid}/exe version") for machine, pid in zip(site.machines, site.pids())]


@pytest.mark.timeout(1200)
def test_the_playbook_upgrades_the_last_release_under_writes(tmp_path):
    package = make_package(tmp_path / "package")
    with installed_site(tmp_path, package_of_release(package, tmp_path / "release")) as site:
        assert running_versions(site) == [run(release_binary(RELEASE), "version").strip()] * 3
        token = ok(site.client(0).post("/v1/auth/signup", ACCOUNT))["access_token"]
        clients, site.package = [site.client(number, token) for number in range(3)], package
        with writing(clients) as written:
            assert site.play()[0] == 0
            wait("all features are on", lambda: all(
                "\nbelfry_upgrade_pending 0" in machine.sh("curl -fsS --unix-socket /var/lib/belfry/belfry.sock "
                                                           "http://localhost/metrics") for machine in site.machines))

        assert running_versions(site) == [run(BINARY, "version").strip()] * 3
        stops, starts = site.last_logged("stopping"), site.last_logged("ready")
        assert starts[0] < stops[1] and starts[1] < stops[2], "one node at a time"
        assert written[0]["created_at"] < stops[0] and written[-1]["created_at"] > starts[2]
        for client in clients:
            stored = client.items("/v1/reminders?limit=200")
            assert sorted((one["id"], one["title"]) for one in stored) == sorted(
                (one["id"], one["title"]) for one in written)
