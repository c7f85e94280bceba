"""The Debian package that tools/package makes: what is in it, and how the unit's command line speaks to systemd. And Kubernetes'
manifests, as its types say they must be."""
import fnmatch
import glob
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import unittest

import pytest

import yaml

from belfry import BINARY, SLOW

pytestmark = pytest.mark.needs("history", "npm", "man")
HERE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..")
UNIT = "lib/systemd/system/belfry.service"


def run(*command, **settings):
    return subprocess.run(command, check=True, capture_output=True, text=True, timeout=120 * SLOW, **settings).stdout


class Package(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dir = tempfile.TemporaryDirectory(prefix="belfry-")
        cls.root = cls.dir.name + "/root"
        run(HERE + "/tools/package", "--no-build", cls.dir.name, env={**os.environ, "BUILD": os.path.dirname(os.path.abspath(BINARY)), "DPKG_DEB_COMPRESSOR_TYPE": "none", "DEBEMAIL": ""})
        (cls.package,) = glob.glob(cls.dir.name + "/belfry_*.deb")
        run("dpkg-deb", "-x", cls.package, cls.root)

    @classmethod
    def tearDownClass(cls):
        cls.dir.cleanup()

    def read(self, path):
        with open(os.path.join(self.root, path)) as f:
            return f.read()

    def test_what_it_says_of_itself(self):
        control = run("dpkg-deb", "-f", self.package)
        for library in ("libc6", "libssl3", "libcurl4", "libldap-2.5-0", "libnghttp2-14", "libwslay1", "tzdata"):
            self.assertRegex(control, r"Depends: .*\b%s\b" % library)
        self.assertIn("\nMaintainer: No maintainer <nobody@belfry.invalid>\n", control)
        copyright = self.read("usr/share/doc/belfry/copyright")
        for part in ("libraft-dev", "liblmdb-dev", "libuv1-dev", "libsodium-dev", "node-llhttp"):
            self.assertIn("==== %s " % part, copyright)
        for library in ("preact", "chrono-node", "markdown-it", "emoji-picker-element", "emoji-picker-element-data"):
            self.assertIn("==== npm: %s\n" % library, copyright)

    def test_it_has_no_file_about_which_dpkg_would_ask(self):
        self.assertEqual(glob.glob(self.root + "/etc/**", recursive=True), [self.root + "/etc/", self.root + "/etc/belfry"])
        self.assertNotIn("conffiles", run("dpkg-deb", "--info", self.package))

    def test_an_existing_binary_is_not_packaged_without_a_build(self):
        with tempfile.TemporaryDirectory() as folder:
            with open(folder + "/cmake", "w") as f:
                f.write('#!/bin/sh\n[ "$1" != --build ] || { echo "a.c: error"; exit 1; }\n')
            os.chmod(folder + "/cmake", 0o755)
            env = {**os.environ, "BUILD": os.path.dirname(os.path.abspath(BINARY)), "PATH": folder + ":" + os.environ["PATH"]}
            done = subprocess.run([HERE + "/tools/package", folder], env=env, capture_output=True, text=True)
            self.assertEqual((done.returncode, done.stderr, os.listdir(folder)), (1, "a.c: error\n", ["cmake"]))

    def test_a_development_version_sorts_between_releases(self):
        version = run(BINARY, "version").split()[1]
        release, _, prerelease = version.partition("-")
        packaged = run("dpkg-deb", "-f", self.package, "Version").strip()
        self.assertEqual(packaged, version.replace("-", "~") + "-1")
        run("dpkg", "--compare-versions", packaged, "gt", "0.1.0-1")
        run("dpkg", "--compare-versions", packaged, "lt" if prerelease else "eq", release + "-1")

    def test_the_tutorial_installs_this_file(self):
        with open(HERE + "/docs/operations/cluster.md") as f:
            pattern = re.search(r"^apt-get install -y curl \./(\S+)$", f.read(), re.M)[1]
        self.assertTrue(fnmatch.fnmatch(os.path.basename(self.package), pattern), pattern)

    def test_it_ships_the_docs_with_their_folders_and_images(self):
        shipped = self.root + "/usr/share/doc/belfry/docs"
        self.assertEqual(run("diff", "-r", HERE + "/docs", shipped), "")
        self.assertIn("belfry restore", self.read(shipped + "/operations/restore.md"))

    def test_it_ships_the_jmeter_plan_and_its_launcher(self):
        shipped = self.root + "/usr/share/belfry/jmeter"
        self.assertEqual(run("diff", "-r", HERE + "/bench/jmeter", shipped), "")
        self.assertIn("--duration", run(shipped + "/run", "--help"))

    def test_pages_and_completion(self):
        page = run("man", "-l", self.root + "/usr/share/man/man1/belfry-serve.1.gz", env={**os.environ, "MANWIDTH": "120"})
        self.assertIn("--tls-cert-file", page)
        page = run("man", "-l", self.root + "/usr/share/man/man1/belfry.1.gz", env={**os.environ, "MANWIDTH": "120"})
        self.assertIn("belfry topics redrive orders billing --max 100", page)
        script = ". '%s/usr/share/bash-completion/completions/belfry'; COMP_WORDS=(belfry %%s); COMP_CWORD=%%d; _belfry 2>/dev/null; echo ${COMPREPLY[@]}" % self.root
        path = {**os.environ, "PATH": self.root + "/usr/bin:" + os.environ["PATH"]}
        self.assertEqual(run("bash", "-c", script % ("re", 1), env=path).split(), ["restart", "remove", "redrive", "restore", "recover"])
        self.assertEqual(run("bash", "-c", script % ("topics p", 2), env=path).split(),
                         ["pause", "pause-tenant", "purge-tenant", "promote", "promote-job", "pause-schedule", "peek", "publish", "purge"])
        self.assertIn("--max", run("bash", "-c", script % ("topics redrive --m", 3), env=path).split())
        self.assertEqual(run("bash", "-c", script % ("serve --peer", 2), env=path).split(), ["--peer-listen"])

    def test_an_install_elsewhere_names_its_own_paths_and_keeps_the_configuration(self):
        prefix = self.dir.name + "/prefix"
        install = ["cmake", "--install", os.path.dirname(os.path.abspath(BINARY)), "--prefix", "prefix"]
        run(*install, cwd=self.dir.name)
        self.assertIn("\nExecStart={0}/bin/belfry serve --config {0}/etc/belfry/belfry.conf\n".format(prefix), self.read(prefix + "/" + UNIT))
        self.assertEqual(run("diff", "-r", "-x", "copyright", "-x", "changelog.Debian.gz", prefix + "/share", self.root + "/usr/share"), "")
        with open(prefix + "/etc/belfry/belfry.conf", "w") as f:
            f.write("# edited")
        run(*install, cwd=self.dir.name)
        self.assertEqual(self.read(prefix + "/etc/belfry/belfry.conf"), "# edited")

    def test_the_unit(self):
        unit = os.path.join(self.root, UNIT)
        exposure = run("systemd-analyze", "security", "--offline=true", unit)
        self.assertLess(float(re.search(r"Overall exposure level for belfry.service: ([0-9.]+)", exposure)[1]), 2)
        here = self.dir.name + "/belfry.service"
        with open(here, "w") as f:
            f.write(self.read(UNIT).replace("=/usr/bin/belfry", "=%s/usr/bin/belfry" % self.root))
        verified = subprocess.run(["systemd-analyze", "verify", "--man=no", here], capture_output=True, text=True)
        self.assertNotIn("belfry.service:", verified.stdout + verified.stderr)

    def test_its_command_line_speaks_to_systemd(self):
        (line,) = re.findall("^ExecStart=(.*)$", self.read(UNIT), re.M)
        settings = self.read("usr/share/belfry/belfry.conf")
        self.assertIn("\ndata = /var/lib/belfry\n", settings)
        with open(self.dir.name + "/conf", "w") as f:
            f.write(settings.replace("/var/lib/belfry", self.dir.name + "/data") + "\nlisten = 127.0.0.1:0\npeer-listen = 127.0.0.1:0\n")
        line = line.replace("/usr/bin", self.root + "/usr/bin").replace("/etc/belfry/belfry.conf", self.dir.name + "/conf")
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
            systemd.bind("\0" + self.dir.name)
            systemd.settimeout(20 * SLOW)
            node = subprocess.Popen(line.split(), stderr=subprocess.DEVNULL, env={**os.environ, "NOTIFY_SOCKET": "@" + self.dir.name, "WATCHDOG_USEC": "200000"})
            self.addCleanup(node.kill)
            said = b""
            while said.count(b"WATCHDOG=1") < 5 or b"STATUS=ready" not in said:
                said += systemd.recv(1000) + b"\n"
            self.assertIn(b"READY=1", said)
            node.send_signal(signal.SIGUSR2)  # the same process executes its binary anew, so systemd goes on with it
            while said.count(b"READY=1") < 2 or said.count(b"STATUS=ready") < 2:
                said += systemd.recv(1000) + b"\n"
            self.assertNotIn(b"STOPPING=1", said)
            node.send_signal(signal.SIGTERM)
            while b"STOPPING=1" not in said:
                said += systemd.recv(1000)
            self.assertEqual(node.wait(30 * SLOW), 0)


# Stands in for a build of the clone, which takes minutes: the binary under test, with the version that the clone's CMakeLists.txt has.
CMAKE = r"""#!/usr/bin/python3
import os, re, subprocess, sys
if sys.argv[1] == "--build":
    tested, built = os.environ["TESTED"], sys.argv[2] + "/belfry"
    old = subprocess.check_output([tested, "version"]).split()[1] + b"\0"
    new = b"".join(re.search(rb'project\(belfry VERSION (\S+).*?PRERELEASE "(.*?)"', open("CMakeLists.txt", "rb").read(), re.S).groups())
    with open(built, "wb") as f:
        f.write(open(tested, "rb").read().replace(old, new.ljust(len(old), b"\0")))
    os.chmod(built, 0o755)
else:
    os.execv(os.environ["CMAKE"], [os.environ["CMAKE"], *sys.argv[1:], *["-DBUILD_TESTING=OFF"] * (sys.argv[1] == "-S")])
"""


class Release(unittest.TestCase):
    """tools/release, in a clone."""

    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory(prefix="belfry-")
        cls.addClassCleanup(folder.cleanup)
        cls.build = folder.name
        os.mkdir(cls.build + "/bin")
        with open(cls.build + "/bin/cmake", "w") as f:
            f.write(CMAKE)
        os.chmod(f.name, 0o755)
        os.symlink(shutil.which("true"), cls.build + "/bin/apt-cache")  # this machine's libraries may be outdated

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="belfry-")
        self.addCleanup(folder.cleanup)
        self.clone, self.out = folder.name + "/clone", folder.name + "/out"
        run("git", "clone", "-q", "--shared", HERE, self.clone)
        self.git("config", "user.name", "Ada")
        self.git("config", "user.email", "ada@example.org")
        self.version = re.search(r"^project\(belfry VERSION (\S+)", self.read("CMakeLists.txt"), re.M)[1]
        self.git("update-ref", "-d", "refs/tags/v" + self.version)  # in a commit that is released
        self.interface = "%s/tests/fixtures/interface/%s.txt" % (self.clone, self.version)
        if os.path.exists(self.interface):  # in a commit that is about to be released
            os.remove(self.interface)
        cmake = re.sub(r'(?m)^set\(BELFRY_PRERELEASE ""', 'set(BELFRY_PRERELEASE "-dev"', self.read("CMakeLists.txt"))
        with open(self.clone + "/CMakeLists.txt", "w") as f:
            f.write(cmake)
        self.begin("- Something new")

    def record_interface(self):
        run(self.clone + "/tools/record-interface", "--binary", BINARY, "--list", self.interface)
        self.git("add", self.interface)
        self.git("commit", "-q", "-m", "interface")

    def git(self, *words):
        return run("git", "-C", self.clone, *words)

    def read(self, name):
        with open(os.path.join(self.clone, name)) as f:
            return f.read()

    def begin(self, text):
        """The changes of the version, which is not released yet."""
        with open(self.clone + "/CHANGELOG.md", "w") as f:
            f.write("# Changes\n\n## %s (unreleased)\n%s\n\n## 0.0.1 (2020-01-01)\n- Something old\n" % (self.version, text))
        self.git("commit", "-q", "--allow-empty", "-a", "-m", "changes")

    def release(self, version=None):
        environment = {**os.environ, "BUILD": self.build, "PATH": self.build + "/bin:" + os.environ["PATH"], "TESTED": os.path.abspath(BINARY),
                       "CMAKE": shutil.which("cmake"), "DPKG_DEB_COMPRESSOR_TYPE": "none"}
        return subprocess.run([self.clone + "/tools/release", version or self.version, self.out], env=environment, capture_output=True, text=True,
                              timeout=300 * SLOW)

    def refused(self, why, version=None):
        before = self.git("rev-parse", "HEAD"), self.read("CHANGELOG.md"), self.git("status", "--porcelain"), self.git("tag")
        answer = self.release(version)
        self.assertEqual(answer.returncode, 1, answer)
        self.assertIn(why, answer.stderr)
        self.assertEqual((self.git("rev-parse", "HEAD"), self.read("CHANGELOG.md"), self.git("status", "--porcelain"), self.git("tag")), before)

    @pytest.mark.timeout(1800)  # three interface lists and three packages, on a shared core
    def test_one_is_made_once(self):
        self.record_interface()
        with open(self.interface, "a") as f:
            f.write("command gone\n")
        self.git("commit", "-q", "-a", "-m", "a stale list")
        self.refused("is not the interface of this build")  # the last step: the commit is taken back
        self.git("reset", "-q", "--hard", "HEAD^")
        answer = self.release()
        self.assertEqual(answer.returncode, 0, answer)
        self.assertIn('set(BELFRY_PRERELEASE "")', self.git("show", "v%s:CMakeLists.txt" % self.version))
        self.assertIn("tools/generate --freeze", answer.stdout)
        self.assertRegex(self.read("CHANGELOG.md"), r"(?m)^## %s \(\d{4}-\d\d-\d\d\)$" % re.escape(self.version))
        self.assertEqual(self.git("rev-parse", "v%s^{commit}" % self.version), self.git("rev-parse", "HEAD"))
        self.assertEqual(self.git("tag", "-l", "--format=%(contents)").strip(), "belfry %s\n\n- Something new" % self.version)
        self.assertEqual(self.git("status", "--porcelain"), "")
        said = subprocess.run(["sha256sum", "-c", "SHA256SUMS"], cwd=self.out, capture_output=True, text=True)
        self.assertRegex(said.stdout, r"^belfry_%s-1_\w+.deb: OK\nbelfry-%s-linux-\w+.tar.gz: OK\n$" % ((re.escape(self.version),) * 2))
        self.refused("released already")

    def test_it_refuses_what_is_not_ready(self):
        self.refused("another version", "77.0.0")
        self.refused("no version", "1.2")
        self.refused("has no interface list: run 'tools/record-interface")
        with open(self.clone + "/new", "w") as f:
            f.write("forgotten")
        self.refused("uncommitted work")
        os.remove(self.clone + "/new")
        self.begin("")
        self.refused("is empty")


class Manifests(unittest.TestCase):
    def test_kubernetes(self):
        """TypeScript also notices members that there are not."""
        lines = []
        folder = HERE + "/tools/packaging/container/"
        with open(folder + "kubernetes.yaml") as f, open(folder + "restore.yaml") as g, open(folder + "gateways.yaml") as h:
            for i, part in enumerate([*yaml.safe_load_all(f), *yaml.safe_load_all(g), *yaml.safe_load_all(h)]):
                group, _, version = part["apiVersion"].rpartition("/")
                module = "/".join(filter(None, ["kubernetes-models", group.removesuffix(".k8s.io"), version, part["kind"]]))
                lines += ['import { I%s as T%d } from "%s"' % (part["kind"], i, module), "export const part%d: T%d = %s" % (i, i, json.dumps(part))]
        self.assertEqual(len(lines), 20)
        modules = run(HERE + "/tools/deps", "--npm").strip()
        with tempfile.TemporaryDirectory(prefix="belfry-") as folder:
            os.symlink(modules, folder + "/node_modules")
            with open(folder + "/manifests.ts", "w") as f:
                f.write("\n".join(lines))
            check = subprocess.run([modules + "/.bin/tsc", "--noEmit", "--strict", "--skipLibCheck", "--module", "commonjs", "--moduleResolution", "node",
                                    folder + "/manifests.ts"], capture_output=True, text=True)
        self.assertEqual((check.returncode, check.stdout), (0, ""))
