"""The archive of `tools/package --tarball`: what is in it, and that it runs on bare systems of Debian 12 and 13."""
import json
import os
import re
import subprocess
from pathlib import Path

import pytest

from debian_trees import blocks, run, tour, tour_output
from harness import settings
from harness.cli import succeeds
from harness.settings import ROOT

pytestmark = pytest.mark.release
GLIBC = {"libc.so.6", "libm.so.6", "libresolv.so.2"}


@pytest.fixture(scope="module")
def tarball(tmp_path_factory):
    packager = {"BUILD": os.path.dirname(os.path.abspath(settings.BINARY)),
                "DEBFULLNAME": "Ada", "DEBEMAIL": "ada@example.org"}
    command = [ROOT / "tools/package", "--tarball", "--no-build", tmp_path_factory.mktemp("tarball")]
    return subprocess.check_output(command, env=os.environ | packager, text=True).strip()


@pytest.mark.needs("patchelf")
def test_it_has_every_library_but_glibc_and_their_licences(tarball, tmp_path):
    subprocess.run(["tar", "-xf", tarball, "-C", tmp_path], check=True)
    (unpacked,) = tmp_path.iterdir()
    assert unpacked.name + ".tar.gz" == os.path.basename(tarball)
    tree = unpacked.rename(tmp_path / "any where")
    binary = str(tree / "bin/belfry")
    assert succeeds("version", binary=binary) == succeeds("version")
    loaded = dict(re.findall(r"^\t(\S+) => (.*) \(0x", subprocess.check_output(["ldd", binary], text=True), re.M))
    bundled = {name for name, path in loaded.items() if Path(path).is_relative_to(tree)}
    assert bundled == set(loaded) - GLIBC == set(os.listdir(tree / "lib/belfry"))

    doc = tree / "share/doc/belfry"
    copyright = (doc / "copyright").read_text()
    for name in ("libraft-dev", "libxxhash-dev", "libssl3", "libgnutls30", "libcrypt-dev", "libkeyutils1"):
        assert re.search(rf"^==== {name} \S+ \(source: \S+ \S+\)$", copyright, re.M), name
    for name in json.loads((ROOT / "node/console/libraries.json").read_text()):
        assert re.search(rf"^==== npm: {name}\n\n(?!\n?====)", copyright, re.M), name
    for name in ("Apache-2.0", "LGPL-3"):
        assert f"common-licenses/{name}" in copyright and (doc / "common-licenses" / name).is_file()
    assert "Packaged by Ada <ada@example.org>" in copyright
    unit = (tree / "lib/systemd/system/belfry.service").read_text()
    assert "\nExecStart=/opt/belfry/bin/belfry serve --config /etc/belfry/belfry.conf\n" in unit


def unpacked_in(kind, tarball):
    commands = blocks("docs/operations/install.md", "From a tarball")[1]
    return f"""
        tree {kind} root
        cp {tarball} root/
        "${{AS_ROOT[@]}}" sh -e <<'END'\n{commands}END
        grep -h ^VERSION_ID root/usr/lib/os-release
        BELFRY=("${{AS_USER[@]}}" /usr/local/bin/belfry)
        """


@pytest.mark.soak
@pytest.mark.failover
@pytest.mark.parametrize("release", [12, 13])
def test_it_serves_the_tour_and_a_benchmark_on_a_bare_system(tarball, tmp_path, release):
    bare = "[ -z \"$(find root/usr -name 'libcurl*' -o -name 'libldap*' -o -name 'python3*' -path '*/bin/*')\" ]\n"
    then = """"${BELFRY[@]}" bench write --url http://localhost:8081 --seconds 1 --connections 4
        "${BELFRY[@]}" drill 2>&1 || true"""
    output = run(tmp_path, unpacked_in(f"bare-{release}", tarball) + bare + tour(then), f"bare-{release}")
    assert f'VERSION_ID="{release}"\n' + tour_output() in output
    assert re.search(r"^throughput +[1-9][\d,.]* writes/s", output, re.M) and "the drill needs python3" in output


@pytest.mark.soak
@pytest.mark.failover
@pytest.mark.parametrize("release", [12, 13])
def test_it_runs_the_drill_once_python_is_added(tarball, tmp_path, release):
    output = run(tmp_path, unpacked_in(f"python-{release}", tarball) + f"""
        "${{BELFRY[@]}}" drill --rounds 1 --every 1 --away 0.3 --warm-up 0.3 --connections 4 \\
            --client-timeout {10 * settings.SLOW}""", f"python-{release}")
    assert f'VERSION_ID="{release}"' in output
    assert re.search(r"^writes +[1-9][\d,]* acknowledged, 0 lost, 0 duplicated", output, re.M), output


@pytest.mark.soak
@pytest.mark.failover
def test_it_serves_the_tour_on_glibc_2_34(tarball, tmp_path):
    prefix = subprocess.check_output([ROOT / "tools/deps", "--glibc"], text=True).strip()
    output = run(tmp_path, f"""
        mkdir -p root/{{proc,dev,etc,tmp,opt,usr/share}}
        cp -aH {prefix}/x86_64-conda-linux-gnu/sysroot/lib64 root/
        cp -a /usr/share/zoneinfo root/usr/share/
        echo '127.0.0.1 localhost' >root/etc/hosts
        tar -xf {tarball} -C root/opt --strip-components=1
        mount -t proc proc root/proc
        mount --rbind /dev root/dev
        chroot root /lib64/ld-linux-x86-64.so.2 --version
        BELFRY=(env -i "${{ENVIRONMENT[@]}}" LD_BIND_NOW=1 chroot root /opt/bin/belfry)
        """ + tour())
    assert "release version 2.34" in output and tour_output() in output


@pytest.mark.needs("objdump")
def test_a_file_that_needs_a_newer_glibc_is_refused():
    done = subprocess.run([ROOT / "tools/lib/check-glibc", settings.BINARY, "/lib/x86_64-linux-gnu/libcrypt.so.1"],
                          capture_output=True, text=True)
    assert (done.returncode, done.stderr.splitlines()[1:]) == (1, ["libcrypt.so.1 needs GLIBC_2.36"])
