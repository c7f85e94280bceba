"""The README's commands on a new machine: as a user with sudo, from an archive, without git or micromamba.

They install packages from the machine's apt mirror and npm registry, so this suite runs outside
tools/lib/testing/isolate, and needs the README's ports to be free.
"""
import contextlib
import http.server
import re
import shlex
import subprocess
import threading

import pytest

from debian_trees import blocks, run, tour_output
from harness.settings import ROOT

pytestmark = [pytest.mark.release, pytest.mark.soak, pytest.mark.needs("root", "history"), pytest.mark.timeout(7200)]

MACHINE = r"""
mount -t tmpfs -o "size=$shm" tmpfs root/dev/shm
cp /etc/resolv.conf /etc/hosts root/etc/
echo force-unsafe-io >root/etc/dpkg/dpkg.cfg.d/no-sync
"${AS_ROOT[@]}" sh -ec 'apt-get update; apt-get install -y sudo; useradd -m -u 1000 ada' >&2
echo 'ada ALL=(ALL) NOPASSWD: ALL' >root/etc/sudoers.d/ada
cp /etc/ssl/certs/ca-certificates.crt root/home/ada/registry.pem
printf 'registry=%s\ncafile=/home/ada/registry.pem\n' "$(npm config get registry)" >root/home/ada/.npmrc
mkdir "root/home/ada/$folder"
git -C "$ROOT" archive HEAD | tar -xC "root/home/ada/$folder"
chown -R 1000:1000 root/home/ada
# procps is part of every bootable Debian. Its script applies sysctl.conf, and leaves nothing running.
services() {
    find root/etc ! -name '*procps' \( -path '*/systemd/*.wants/*' -o -path '*/rc?.d/S*' -o -path '*/init.d/*' \) | sort
}
[ -z "${hidden:-}" ] || printf 'Package: %s\nPin: version *\nPin-Priority: -1\n' "$hidden" >root/etc/apt/preferences
services >services-before
"${restricted[@]}" chroot --userspec=1000:1000 root env -i -C "/home/ada/$folder" HOME=/home/ada PATH=/usr/bin \
    bash -eo pipefail -c "$commands" | tee output
services | diff services-before - >&2
"""
# Each of these would fail tests if it reached them.
SETTINGS = ("BELFRY_SIGNUP=closed BELFRY=/none AT_GATEWAY=1 SEED=x PYTEST_ADDOPTS=--none AWS_PROFILE=none "
            "TZ=Asia/Kathmandu https_proxy=http://127.0.0.1:1 ALL_PROXY=http://127.0.0.1:1")
# The tour's access token may expire while the tests run.
LIST_REMINDERS = """
token=$(curl -fsS $api/auth/login --json '{"login":"ada","password":"correct horse"}' | jq -r .access_token)
curl -fsS $api/reminders -H "Authorization: Bearer $token" | jq '.items[].title'
"""


def follow_readme(folder, debian, variables, before="", busy_loops=0):
    """tools/test runs beside the tour's cluster, which must still have its data afterwards."""
    commands = "\n".join([
        'test -z "$(command -v git micromamba cc python3)"', before, "tools/up",
        *blocks("README.md", "A five-minute tour"), "touch built",
        *["while :; do :; done >/dev/null 2>&1 &"] * busy_loops,  # they end with the pid namespace
        f"(umask 077; ulimit -S -n 1024; {SETTINGS} tools/test)",
        "echo compiled again: $(find build/belfry build/*/*.a -newer built ! -name '*support*')",
        LIST_REMINDERS, "tools/down --wipe >/dev/null",
        "echo left running: $(pgrep -a -r RSDT belfry)", "tools/test --full 2>&1 || echo refused"])
    output = run(folder, f"tree bare-{debian} root; {variables}; commands={shlex.quote(commands)}" + MACHINE,
                 f"bare-{debian}", network=True)
    assert tour_output() in output and "need Chromium" in output
    assert re.search(r'^tests: \d{4} passed, 0 failed\ncompiled again:\n"buy milk"\nleft running:\n', output, re.M)
    lacks = output.partition("The full tier needs")[2]
    assert "micromamba" in lacks and "git clone" in lacks and lacks.endswith("refused\n")
    return lacks


def test_debian_12(tmp_path):
    assert "Debian 12" not in follow_readme(tmp_path, 12, "folder=belfry shm=50% restricted=()")


def test_debian_13_in_an_unprivileged_container(tmp_path):
    """The kernel allows no user namespace inside a chroot, and every other kind needs CAP_SYS_ADMIN."""
    variables = "folder='my belfry' shm=64m restricted=(setpriv --bounding-set -sys_admin,-net_admin,-sys_nice)"
    lacks = follow_readme(tmp_path, 13, variables, "if unshare --user true || sudo unshare --net true; then exit 1; fi",
                          busy_loops=2)
    assert "Debian 12" in lacks and "/dev/shm" in lacks and "namespaces" in lacks


@contextlib.contextmanager
def mirror_without_backports():
    """Yields the URL of a mirror that redirects to the tree's own, and the paths that it has refused."""
    tree = subprocess.check_output([ROOT / "tools/lib/testing/debian-tree", "--bare-12"], text=True).strip()
    original, refused = (ROOT / tree / "etc/apt/sources.list").read_text().split()[1].rstrip("/"), []

    class Mirror(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            is_archived = "backports" in self.path or "~bpo" in self.path.lower().replace("%7e", "~")
            refused.extend([self.path] * is_archived)
            self.send_response(404 if is_archived else 302)
            self.send_header("Location", original + self.path)
            self.send_header("Content-Length", "0")
            self.end_headers()

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Mirror) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}", refused
        finally:
            server.shutdown()


def test_a_mirror_without_backports(tmp_path):
    commands = "\n".join([
        "export CMAKE_TOOLCHAIN_FILE=/unoptimised.cmake", "tools/up", *blocks("README.md", "A five-minute tour"),
        "tools/down --wipe >/dev/null", "dpkg-query -W libraft-dev", "sudo apt-get update >&2",
        "echo further sources: $(ls /etc/apt/sources.list.d)"])
    with mirror_without_backports() as (url, refused):
        output = run(tmp_path, f"""tree bare-12 root; echo 'deb {url} bookworm main' >root/etc/apt/sources.list
            folder=belfry shm=50% restricted=() commands={shlex.quote(commands)}""" + MACHINE, "bare-12", network=True)
    assert refused and tour_output() in output
    assert re.search(r"^libraft-dev\S*\t0.22.1-\d+\nfurther sources:\n", output, re.M)


# Ctrl-C reaches a whole process group. The first run ends inside debootstrap, and the second while dpkg unpacks.
INTERRUPTIONS = r"""
tree=~/.cache/belfry/build-tree
cat /proc/self/mountinfo >~/mounts
for sign in $tree.new/var/lib/dpkg/info/base-files.list $tree/usr/bin/cmake; do
    setsid env --default-signal tools/up &
    until [ -e $sign ]; do kill -0 $!; sleep 0.2; done
    sudo bash -c "kill -INT -- -$!"
    if wait $!; then exit 1; fi
    diff ~/mounts /proc/self/mountinfo
    echo left in the tree: $(sudo find /proc/[0-9]*/root -maxdepth 0 -lname "$tree*" 2>/dev/null)
done
"""
AFTER_THE_TOUR = """
SECONDS=0; tools/up >/dev/null; echo "a second tools/up took $SECONDS s"
test -z "$(command -v cc cmake)$(find . ! -user ada)"
touch built
"""


def test_without_libraft(tmp_path):
    """As on Ubuntu 22.04: the build and the tests use a Debian tree, and the nodes run outside it."""
    commands = "\n".join([
        INTERRUPTIONS, "tools/up", *blocks("README.md", "A five-minute tour"), AFTER_THE_TOUR,
        *blocks("README.md", "Run a failover drill"), "tools/test", "diff ~/mounts /proc/self/mountinfo",
        "echo compiled again: $(find build/debian/belfry -newer built)"])
    variables = f"folder='my belfry' shm=50% restricted=() hidden='libraft*' commands={shlex.quote(commands)}"
    output = run(tmp_path, f"tree bare-13 root; {variables}" + MACHINE, "bare-13", network=True)
    assert output.count("left in the tree:\n") == 2 and "sudo rm -rf /home/ada/.cache/belfry/build-tree" in output
    assert tour_output() in output and " acknowledged, 0 lost, 0 duplicated" in output
    assert re.search(r"^tests: \d{4} passed, 0 failed\ncompiled again:\n", output, re.M)


def test_a_keyring_from_before_2023_suffices(tmp_path):
    assert run(tmp_path, """
        source "$ROOT/tools/lib/debian-tree.sh"
        DEBIAN_KEYRING=/usr/share/keyrings/debian-archive-bullseye-stable.gpg
        bootstrap_tree bookworm "$PWD/tree" --download-only
        cd tree/var/cache/apt/archives; ls base-files_*""", network=True).startswith("base-files_12")
