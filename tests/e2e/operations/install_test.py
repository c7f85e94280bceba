"""docs/operations/cluster.md on three machines: trees that debootstrap made, each on a host of its own (hosts.py), and a small
script in place of systemctl. Needs root, and the tree of tools/lib/testing/debian-tree."""
import glob
import json
import os
import re
import shutil
import socket
import ssl
import subprocess
import tempfile
import threading
import time
import unittest
import http.client

import pytest

from belfry import BINARY, SLOW
from harness import wait
from hosts import Hosts

pytestmark = pytest.mark.needs("root")
HERE = os.path.abspath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", ".."))
SYSTEMCTL = r"""#!/bin/sh
# Does with belfry's unit what systemd would do. systemd itself does not run in a test.
unit=/lib/systemd/system/belfry.service
runs() { [ -e /run/belfry.pid ] && kill -0 "$(cat /run/belfry.pid)" 2>/dev/null; }
start() {
    install -d -o belfry -g belfry -m 700 /var/lib/belfry
    setsid setpriv --reuid belfry --regid belfry --init-groups --inh-caps=+net_bind_service --ambient-caps=+net_bind_service \
        $(sed -n 's/^ExecStart=//p' $unit) >>/var/log/belfry.log 2>&1 </dev/null &
    echo $! >/run/belfry.pid
}
stop() { kill "$(cat /run/belfry.pid)"; while runs; do sleep 0.05; done; }
case "$*" in
daemon-reload) ;;
"enable --now belfry") start ;;
"try-restart belfry.service") if runs; then stop; start; fi ;;
"disable --now belfry.service") if runs; then stop; fi ;;
*) echo "systemctl $*: not known here" >&2; exit 1 ;;
esac
"""


def run(*command, **settings):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120 * SLOW, **settings)
    if done.returncode != 0:
        raise AssertionError("%s: exit status %d\n%s" % (" ".join(command)[:300], done.returncode, done.stdout[-3000:]))
    return done.stdout


def blocks():
    """(where, commands) of each shell block."""
    with open(HERE + "/docs/operations/cluster.md") as f:
        return re.findall(r"^```sh\n# on (.*?)\n(.*?)^```$", f.read(), re.M | re.S)


class Machines:
    """Three copies of one tree, each with what a chroot needs."""

    def __init__(self):
        self.dir, self.mounts = tempfile.mkdtemp(prefix="belfry-install-"), []
        self.base = self.dir + "/base"
        run(HERE + "/tools/package", "--no-build", self.dir, env={**os.environ, "BUILD": os.path.dirname(os.path.abspath(BINARY)), "DPKG_DEB_COMPRESSOR_TYPE": "none"})
        (self.package,) = glob.glob(self.dir + "/belfry_*.deb")
        self.make_base()

    def make_base(self):
        tree = run(HERE + "/tools/lib/testing/debian-tree").splitlines()[-1]
        run("cp", "-a", tree, self.base)
        needed = re.findall(r"(?:^|, )([a-z0-9.+-]+)", run("dpkg-deb", "-f", self.package, "Depends"))
        with open(tree + "/installed") as f:  # or the tree would hide a dependency that the package does not declare
            assert set(f.read().split()) <= set(needed), needed
        with open(self.base + "/usr/bin/systemctl", "w") as f:
            f.write(SYSTEMCTL)
        with open(self.base + "/usr/bin/scp", "w") as f:
            f.write('#!/bin/sh\n# scp FILE... HOST:DIR/: what arrives there belongs to root\nfor to; do :; done\nwhile [ $# -gt 1 ]; do cp --preserve=mode "$1" "/hosts/${to%%:*}${to#*:}"; shift; done\n')
        for name in ("systemctl", "scp"):
            os.chmod(self.base + "/usr/bin/" + name, 0o755)

    def mount(self, *words):
        run("mount", *words)
        self.mounts.append(words[-1])

    def make(self, host):
        """The root of a host's tree."""
        root = "%s/%s" % (self.dir, host.name)
        for part in ("", "-new", "-work"):
            os.mkdir(root + part)
        self.mount("-t", "overlay", "overlay", "-o", "lowerdir=%s,upperdir=%s-new,workdir=%s-work" % (self.base, root, root), root)
        self.mount("-t", "proc", "proc", root + "/proc")
        self.mount("--rbind", "/dev", root + "/dev")
        os.makedirs(root + "/run/systemd/system", exist_ok=True)
        shutil.copy(host.etc + "/hosts", root + "/etc/hosts")
        shutil.copy(self.package, root + "/root/")
        for other in ("h1", "h2", "h3"):
            os.makedirs("%s/hosts/%s" % (root, other))
        return root

    def close(self):
        for path in reversed(self.mounts):
            run("umount", "-l", path)
        shutil.rmtree(self.dir)


class Load(threading.Thread):
    """Reads and sign-ups over https. The client goes on to the next address when one does not answer."""

    def __init__(self, hosts, certificate):
        super().__init__()
        self.hosts, self.context = hosts, ssl.create_default_context(cafile=certificate)
        self.goes_on, self.done, self.failed, self.moved = True, 0, [], 0

    def ask(self, host, method, path, body=None):
        connection = http.client.HTTPSConnection(host.name, 443, timeout=10 * SLOW, context=self.context)
        connection._create_connection = lambda _, *more: socket.create_connection((host.address, 443), *more)
        connection.request(method, path, body, {"Content-Type": "application/json"})
        return connection.getresponse().status

    def once(self, n):
        user = '{"username":"u%d","email":"u%d@example.org","password":"correct horse"}' % (n, n)
        for at in range(3):
            host = self.hosts[(n + at) % 3]
            try:
                return self.ask(host, "POST", "/v1/auth/signup", user) if n % 10 == 0 else self.ask(host, "GET", "/v1/reminders")
            except ConnectionError:
                self.moved += 1
        return 0

    def run(self):
        while self.goes_on:
            status = self.once(self.done)
            self.done += 1
            if status != (201 if (self.done - 1) % 10 == 0 else 401):
                self.failed.append(status)
            time.sleep(0.01)


class Trees(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.machines = Machines()

    @classmethod
    def tearDownClass(cls):
        cls.machines.close()

    def sh(self, host, commands):
        return run("ip", "netns", "exec", host.namespace, "chroot", self.roots[host.name], "/usr/bin/env", "-i", "PATH=" + os.environ["PATH"],
                   "DEBIAN_FRONTEND=noninteractive", "bash", "-euc", "hostname() { echo %s; }; cd /root\n%s" % (host.name, commands))

    def new_release(self, machines):
        """The same program; the package has the next number."""
        run("dpkg-deb", "-R", machines.package, machines.dir + "/next")
        with open(machines.dir + "/next/DEBIAN/control") as f:
            control = f.read()
        with open(machines.dir + "/next/DEBIAN/control", "w") as f:
            f.write(re.sub("^Version: (.*)-1$", r"Version: \1-2", control, flags=re.M))
        run("dpkg-deb", "-Znone", "-b", machines.dir + "/next", machines.dir + "/new.deb")

    def test_as_it_stands_there(self):
        machines = self.machines
        self.new_release(machines)
        hosts = Hosts(3)
        self.addCleanup(hosts.close)
        self.roots = {host.name: machines.make(host) for host in hosts}
        self.addCleanup(self.stop_all, hosts)
        for host in hosts:
            shutil.copy(machines.dir + "/new.deb", self.roots[host.name] + "/root/belfry_new.deb")
            for name, root in self.roots.items():
                machines.mount("--bind", root, "%s/hosts/%s" % (self.roots[host.name], name))
        *first, (_, upgrade) = blocks()
        for where, commands in first:
            for host in hosts if where == "each machine" else [h for h in hosts if h.name == where]:
                said = self.sh(host, commands)
        self.assertIn('"username":"ada"', said)
        self.assertEqual(len(re.findall(r"^[0-9a-f-]{36} ", said, re.M)), 3, said)
        load = Load(hosts, self.roots["h1"] + "/etc/belfry/cert.pem")
        load.start()
        try:
            for host in hosts:
                before = load.done
                self.assertIn("ready", self.sh(host, upgrade))
                self.assertIn("-2", self.sh(host, "dpkg-query -W belfry"))
                wait("the load goes on", lambda: load.done > before + 35, 60)
        finally:
            load.goes_on = False
            load.join()
        print("%d requests during the upgrade, %d went on to another address, %d failed" % (load.done, load.moved, len(load.failed)))
        self.assertEqual(load.failed, [])
        self.assertGreater(load.done, 100)

    def stop_all(self, hosts):
        for host in hosts:
            self.sh(host, "systemctl disable --now belfry.service")


    def test_the_container_writes_to_its_volume_alone(self):
        """The image's tree, and its command line, as user 65532 with a read-only root."""
        with open(HERE + "/tools/packaging/container/Containerfile") as f:
            words = [json.loads(part) for part in re.findall(r"^(?:ENTRYPOINT|CMD) (\[.*\])$", f.read(), re.M)]
        root = self.machines.dir + "/image"
        for part in ("", "-new", "-work"):
            os.mkdir(root + part)
        self.machines.mount("-t", "overlay", "overlay", "-o", "lowerdir=%s,upperdir=%s-new,workdir=%s-work" % (self.machines.base, root, root), root)
        shutil.copy(self.machines.package, root + "/tmp/belfry.deb")
        self.machines.mount("--rbind", "/dev", root + "/dev")
        run("chroot", root, "dpkg", "-i", "/tmp/belfry.deb")
        os.makedirs(root + "/var/lib/belfry", exist_ok=True)
        run("mount", "-o", "remount,ro", root)
        self.machines.mount("-t", "tmpfs", "-o", "uid=65532,gid=65532,mode=0700", "tmpfs", root + "/var/lib/belfry")
        self.machines.mount("-t", "proc", "proc", root + "/proc")
        command = ["unshare", "--net", "sh", "-c", 'ip link set lo up; exec chroot --userspec=65532:65532 "$@"', "sh", root, *words[0], *words[1]]
        node = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        try:
            said = ""
            while '"msg":"ready"' not in said:
                line = node.stdout.readline()
                self.assertTrue(line, said)
                said += line
        finally:
            node.terminate()
            self.assertEqual(node.wait(60 * SLOW), 0)
