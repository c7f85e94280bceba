"""Unusual machines: another page size, a network file system, little address space, a linked program, and a
system on which tools/deps cannot install."""
import contextlib
import os
import re
import shutil
import subprocess

import pytest

from harness import preload, wait
from harness.cli import belfry, operate
from harness.client import expect
from harness.node import Node
from harness.settings import BINARY, ROOT

pytestmark = pytest.mark.release

SYSCONF = """
#include <dlfcn.h>
#include <unistd.h>
long sysconf(int name)
{
    return name == _SC_PAGESIZE ? 16384 : ((long (*)(int))dlsym(RTLD_NEXT, "sysconf"))(name);
}
"""
STATFS = """
#include <dlfcn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/vfs.h>
int statfs(const char *path, struct statfs *out)
{
    char real[4096];
    int result = ((int (*)(const char *, struct statfs *))dlsym(RTLD_NEXT, "statfs"))(path, out);
    if (result == 0 && realpath(path, real) != NULL && strstr(real, "/mounted") != NULL) {
        out->f_type = strtol(getenv("MAGIC"), NULL, 16);
    }
    return result;
}
"""
SERVE = ["serve", "--listen", "127.0.0.1:0", "--peer-listen", "127.0.0.1:0"]


def preloading(source, tmp_path_factory):
    shim = tmp_path_factory.mktemp("shim") / "shim.so"
    subprocess.run(["gcc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-xc", "-", "-o", shim], input=source.encode(),
                   check=True)
    return {**os.environ, "LD_PRELOAD": preload.checked(shim)}


@pytest.fixture(scope="module")
def large_pages(tmp_path_factory):
    """The environment of a process to which the C library reports pages of 16 KiB."""
    return preloading(SYSCONF, tmp_path_factory)


@pytest.fixture(scope="module")
def share(tmp_path_factory):
    """The environment of a process for which a folder `mounted` has the file system of the variable MAGIC."""
    return preloading(STATFS, tmp_path_factory)


@pytest.mark.needs("gcc")
@pytest.mark.parametrize("magic, name", [("6969", "NFS"), ("ff534d42", "SMB"), ("fe534d42", "SMB")])
def test_data_on_a_network_file_system_is_refused(share, tmp_path, magic, name):
    def serve(data, *flags):
        return belfry(*SERVE, "--data", data, *flags, cwd=tmp_path, env=share | {"MAGIC": magic})
    (tmp_path / "mounted").mkdir()
    (tmp_path / "linked").mkdir()
    (tmp_path / "linked/state").symlink_to("../mounted")
    for data in "mounted", "mounted/new", "linked":
        for flags in ["--check-config"], []:
            done = serve(data, *flags)
            assert done.returncode == 1 and f"is on {name}" in done.stderr, done
    assert os.listdir(tmp_path / "mounted") == []
    assert serve("local", "--check-config").returncode == 0


def test_a_restart_follows_a_link_to_the_new_release(tmp_path):
    """As in an upgrade from a tarball."""
    for release in "old", "new":
        (tmp_path / release).mkdir()
        shutil.copy(BINARY, tmp_path / release / "belfry")
    (tmp_path / "current").symlink_to("old")
    with contextlib.closing(Node("--partitions", "1")) as node:
        node.binary = str(tmp_path / "current/belfry")
        node.start()
        for release in "new", "old":
            (tmp_path / "current").unlink()
            (tmp_path / "current").symlink_to(release)
            operate(node, "restart", "--all")
            assert os.path.samefile(f"/proc/{node.process.pid}/exe", tmp_path / release / "belfry")


@pytest.mark.needs("gcc")
@pytest.mark.parametrize("command", [SERVE, [*SERVE, "--check-config"], ["restore", "backup", "--key-file", "key"],
                                     ["recover", "--accept-loss"], ["migrate"]],
                         ids=["serve", "check-config", "restore", "recover", "migrate"])
def test_another_page_size_is_refused_before_anything_is_written(large_pages, tmp_path, command):
    done = belfry(*command, "--data", "data", cwd=tmp_path, env=large_pages)
    assert done.returncode == 1
    assert re.search("page size of 16 KiB.* needs 4 KiB", done.stdout + done.stderr), done
    assert os.listdir(tmp_path) == []


@pytest.mark.parametrize("limit_gib, quota_gib", [(512, 112), (24, 3.5)], ids=["39 bits", "the smallest map"])
def test_with_little_address_space_a_node_takes_a_smaller_map(limit_gib, quota_gib):
    node = Node("--partitions", "2")
    try:
        node.start()  # the state file now records a map of 1 TiB
        expect(node.signup("ada").post("/v1/reminders", {"title": "tea"}), 201)
        node.stop()
        node.prefix = ["prlimit", f"--as={limit_gib << 30}"]
        node.start()
        assert f"new data is refused from {quota_gib * 1024:.0f} MiB of state on" in node.log_text()
        offset = os.path.getsize(node.log_path)
        operate(node, "compact")  # maps a copy beside the state
        node.wait_until_ready(offset, 30)
        ada = node.login("ada")
        expect(ada.post("/v1/reminders", {"title": "milk"}), 201)
        assert {item["title"] for item in expect(ada.get("/v1/reminders"), 200)["items"]} == {"tea", "milk"}
    finally:
        node.close()


def test_a_full_map_is_not_blamed_on_the_quota():
    last_page_at, pages = 136, (3600 << 20) // 4096  # in each of LMDB's two meta pages
    node = Node("--partitions", "2")
    try:
        node.start().stop()
        with open(os.path.join(node.data, "state/data.mdb"), "r+b") as sparse:
            sparse.truncate(pages * 4096)
            for page in 0, 1:
                os.pwrite(sparse.fileno(), (pages - 1).to_bytes(8, "little"), page * 4096 + last_page_at)
        node.prefix = ["prlimit", f"--as={24 << 30}"]
        node.listen = f"127.0.0.1:{node.port}"
        node.launch()

        def checks():
            with contextlib.suppress(ConnectionError), contextlib.closing(node.client()) as client:
                text = client.get("/readyz").text
                return "[-] quota" in text and text
        for text in wait("the state is full", checks), belfry("status", "--data", node.data).stdout:
            assert "address space" in text and "--state-quota-mib" not in text
    finally:
        node.close()


def test_a_state_that_is_larger_than_the_map_is_refused(tmp_path):
    (tmp_path / "state").mkdir()
    with open(tmp_path / "state/data.mdb", "wb") as sparse:
        sparse.truncate(5 << 30)
    done = belfry(*SERVE, "--check-config", "--data", tmp_path, prefix=["prlimit", f"--as={24 << 30}"], status=1)
    assert "larger than the 4 GiB that this process has address space for: ulimit -v" in done.stdout + done.stderr


def test_backup_and_restore_work_with_a_small_map_and_name_the_limit_without_one(node, tmp_path):
    small, none = (["prlimit", f"--as={gib << 30}"] for gib in (24, 8))
    node.signup("ada")
    belfry("secret", tmp_path / "key", status=0)
    backup = ["backup", tmp_path / "backup", "--key-file", tmp_path / "key", "--data", node.data]
    restore = ["restore", tmp_path / "backup", "--key-file", tmp_path / "key", "--data", tmp_path / "restored"]
    for command in (backup, restore):
        assert "needs at least 12 GiB of address space" in belfry(*command, prefix=none, status=1).stderr
        belfry(*command, prefix=small, status=0)
    belfry("verify", "--data", tmp_path / "restored", status=0)


def run_deps(folder, stubs, **environment):
    """Runs tools/deps with only the programs of a bare system, and these shell scripts."""
    for name in ("bash", "cat", "sort", "awk", "mkdir", "rm"):
        (folder / name).symlink_to(shutil.which(name))
    for name, script in stubs.items():
        (folder / name).write_text(f"#!/bin/sh\n{script}\n")
        (folder / name).chmod(0o755)
    return subprocess.run([ROOT / "tools/deps"], env={"PATH": str(folder), "HOME": str(folder), **environment},
                          capture_output=True, text=True)


# Every change to the system goes through this sudo, which makes none.
APT = {"id": "echo 1000", "sudo": '[ "$1" != tee ] || cat >/dev/null; case "$*" in *" install "*) exit 1; esac',
       "dpkg-query": "exit 1", "apt-get": "echo mirror noble main Packages"}


@pytest.mark.parametrize("stubs, reason", [
    ({}, "this system has no apt"),
    ({**APT, "apt-cache": "echo '  Candidate: 0.18.1-1'"}, "apt has no libraft 0.22.1"),
    ({**APT, "apt-cache": "echo '  Candidate: 0.22.1-1'"}, "apt cannot install the packages"),
], ids=["no apt", "an old libraft", "a package is missing"])
def test_deps_lists_every_library_where_it_cannot_install_them(tmp_path, stubs, reason):
    done = run_deps(tmp_path, stubs)
    assert done.returncode == 1 and reason in done.stderr and "SKIP_PACKAGES=1" in done.stderr, done
    listed = re.findall(r"^  (\S+)$", done.stderr, re.M)
    linked = re.findall(r"^belfry_library\((\w+)", (ROOT / "CMakeLists.txt").read_text(), re.M)
    assert len(linked) > 15
    part_of = {"lber": "libldap", "crypto": "libssl", "z": "zlib"}
    for library in map(str.lower, linked):
        assert any(name.startswith(part_of.get(library, "lib" + library)) for name in listed), library


def test_deps_needs_no_apt_when_the_libraries_were_installed_by_hand(tmp_path):
    done = run_deps(tmp_path, {}, SKIP_PACKAGES="1")
    assert (done.returncode, done.stderr) == (0, "")
