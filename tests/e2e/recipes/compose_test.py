"""compose.yaml under Debian's Docker in a QEMU guest, with the commands of the README and the manual."""
import os

import pytest

from debian_trees import blocks, tour_output
from guest import boot
from harness import settings

pytestmark = [pytest.mark.release, pytest.mark.soak, pytest.mark.disk, pytest.mark.timeout(3600),
              pytest.mark.needs("root", "qemu-system-x86_64")]

# The engine builds the real Containerfile, but without a network or a compiler. So in the checkout,
# tools/package only copies this machine's package, and the base image is a Debian 12 with that package's dependencies.
# containerfile_test.py runs the real steps on Debian 13.
FILES = r"""
mkdir -p root/src/tools/packaging
cp -r "$ROOT/tools/packaging/container" root/src/tools/packaging/
DPKG_DEB_COMPRESSOR_TYPE=none "$ROOT/tools/package" --no-build "$PWD/root/src"
printf '#!/bin/sh\n' >root/src/tools/deps
printf '#!/bin/sh\ninstall -D -t "$1" belfry_*.deb\n' >root/src/tools/package
chmod +x root/src/tools/{deps,package}
TREES[base]=$("$ROOT/tools/lib/testing/debian-tree")
tree base base
: >base/etc/apt/sources.list
printf '%s\n' 'Package: git' 'Status: install ok installed' 'Version: 1' 'Architecture: all' >>base/var/lib/dpkg/status
tar -cf root/base.tar -C base --exclude=./{proc,dev,var/{cache/apt,lib/apt/lists},usr/share/{doc,locale,man}}/\* \
    --exclude=gconv .
"""
DOCKER = """
dockerd >/var/log/dockerd.log 2>&1 &
until grep -qs 'API listen' /var/log/dockerd.log; do kill -0 $! || { tail /var/log/dockerd.log; exit 1; }; sleep 1; done
docker import /base.tar debian:13-slim
"""
# The tour names the checkout's tools, so functions of those names do what the manual says for Compose.
PRELUDE = """
cd /src/tools/packaging/container
ready() { for port in 8080 8081 8082; do curl -fsS --retry 60 --retry-delay 2 --retry-all-errors \\
    localhost:$port/readyz >&2; done; }
tools/pid() { echo node1; }
kill() { docker compose kill "$2" >&2; }
tools/up() { docker compose start node1; }
as_ada() {
    token=$(curl -fsS "localhost:$1/v1/auth/login" --json '{"login":"ada","password":"correct horse"}' |
        jq -r .access_token)
    curl -fsS "localhost:$1/v1/$2" -H "Authorization: Bearer $token" | jq -r "$3"
}
"""


def follow_the_manual(guest):
    def run(script):
        return guest.run(PRELUDE + script)

    start, administer, measure = blocks("docs/operations/containers.md", "Three nodes with Compose")
    assert start.strip() in (settings.ROOT / "README.md").read_text()
    run(f"cd /src; {start} ready")
    assert run("".join(blocks("README.md", "A five-minute tour"))) == tour_output()
    assert run("ready; as_ada 8080 reminders '.items[].title'") == "buy milk\n"
    assert set(run("ss -Hltn 'sport >= 8080 and sport <= 9082' | awk '{ print $4 }'").split()) == {
        "127.0.0.1:8080", "127.0.0.1:8081", "127.0.0.1:8082"}
    policy = run("curl -fsSI -H 'Accept: text/html' localhost:8081/")
    assert "http://localhost:8082" in policy, "the console can continue at another node"

    run(administer)
    assert " 0 errors" in run(measure.splitlines()[0])  # the guest has no Python for the drill
    members = run("as_ada 8081 cluster '.nodes[].id' | sort")
    assert len(members.split()) == 3
    assert run("docker compose stop >&2; docker inspect -f '{{.State.ExitCode}}' $(docker ps -aq)") == "0\n" * 4
    # In this order, so that the containers get other addresses. --wait needs the health check.
    run("docker compose down; docker compose up --detach node3; docker compose up --wait; ready")
    assert run("as_ada 8082 reminders '.items[].title'") == "buy milk\n"
    assert run("as_ada 8080 topics/work/messages '.items[].body'") == "first job\n"
    assert run("as_ada 8081 cluster '.nodes[].id' | sort") == members


def test_the_tours_data_outlasts_a_kill_and_new_containers(tmp_path, monkeypatch):
    monkeypatch.setenv("BUILD", os.path.dirname(os.path.abspath(settings.BINARY)))
    with boot(tmp_path, FILES) as guest:
        guest.run(DOCKER)
        follow_the_manual(guest)
