"""Booted Debian machines with SSH and a backup share, on which the manual's shell blocks run without a terminal.

A block says where it runs in its first line: `# on h2`, `# on one machine`, or `# on each machine`."""
import contextlib
import re
import shlex
import shutil
import ssl
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from harness import Client, settings
from harness.settings import ROOT
from hosts import Hosts
from nspawn import booted
from recipes import run
from release_packages import released_file

CONFIG = "/etc/belfry/belfry.conf"
COMMAND_LIMIT_S = 180
SSH = """install -d -m 700 /root/.ssh
install -m 600 /keys/id /root/.ssh/id_ed25519
install -m 600 /keys/id.pub /root/.ssh/authorized_keys
echo 'StrictHostKeyChecking accept-new' >/root/.ssh/config"""


class CommandFailed(AssertionError):
    pass


def page(name: str, release: str | None = None) -> str:
    path = "docs/operations/" + name
    return released_file(release, path) if release else (ROOT / path).read_text()


def blocks(text: str, heading: str, until: str | None = None) -> list[tuple[str, str]]:
    """Where and what each block runs, from that heading to the next one, or to `until`."""
    start = re.search(rf"^#+ {re.escape(heading)}$", text, re.M)
    assert start, f"no heading {heading}"
    found: list[tuple[str, str]] = []
    for match in re.finditer(r"^```(\w+)\n(.*?)^```$|^#+ ([^\n]*)$", text[start.end():], re.M | re.S):
        if match[3] and until in (None, match[3]):
            break
        if match[1] == "sh":
            where = re.match(r"# on ([^,\n]*).*\n", match[2])
            assert where, f"a block under {heading} does not say where it runs"
            found.append((where[1], match[2][where.end():]))
    assert found, f"no commands under {heading}"
    return found


class Machine:
    def __init__(self, host: Any, folder: Path) -> None:
        self.host, self.name, self.address, self.folder = host, host.name, host.address, folder / host.name
        self.running, self.enter = contextlib.ExitStack(), [""]
        self.folder.mkdir()

    def boot(self, tree: str) -> None:
        """The share is not mounted yet."""
        shared = self.folder.parent
        self.enter = self.running.enter_context(booted(
            tree, self.folder, f"--hostname={self.name}", f"--bind-ro={self.host.etc}/hosts:/etc/hosts",
            f"--bind-ro={shared}/keys:/keys", f"--bind={shared}/share:/srv/file-server",
            prefix=["nsenter", f"--net=/run/netns/{self.host.namespace}"]))

    def sh(self, script: str) -> str:
        """dpkg gets no hint that nobody can answer its questions."""
        command = [*(word for word in self.enter if not word.startswith("DEBIAN_FRONTEND=")), "HOME=/root", "timeout",
                   str(COMMAND_LIMIT_S * settings.SLOW), "bash", "-ec", "cd\n" + script]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, start_new_session=True)
        if done.returncode != 0:
            raise CommandFailed(f"{self.name}: status {done.returncode} of\n{script}\n{done.stdout[-3000:]}\n"
                                + self.journal()[-3000:])
        return done.stdout.strip()

    def journal(self) -> str:
        return subprocess.run([*self.enter, "journalctl", "--boot", "-u", "belfry", "-o", "cat"], capture_output=True,
                              text=True).stdout

    def receive(self, file: Path, name: str) -> None:
        with file.open("rb") as source:
            subprocess.run([*self.enter, "sh", "-c", "cat >/root/" + shlex.quote(name)], stdin=source, check=True)

    def mount_share(self) -> None:
        self.sh("mkdir -p /mnt/backups; mount --bind /srv/file-server /mnt/backups")

    def copy_settings(self, text: str) -> None:
        """As from a page's example, whose one address stands for each machine's own."""
        example = re.findall(r"^```ini\n(.*?)^```$", text, re.M | re.S)[0].replace("10.0.0.1", self.address)
        names = "|".join(line.split()[0] for line in example.splitlines())
        self.sh(f"sed -Ei '/^({names}) *=/d' {CONFIG}; printf %s {shlex.quote(example)} >>{CONFIG}")


class Installation:
    def __init__(self, tree: str, machines: list[Machine]) -> None:
        self.tree, self.machines = tree, {machine.name: machine for machine in machines}
        self.members = machines[:3]

    def follow(self, steps: list[tuple[str, str]], each: list[Machine] | None = None) -> None:
        for where, script in steps:
            groups = {"each machine": each or self.members, "one machine": self.members[:1]}
            for machine in groups.get(where) or [self.machines[where]]:
                machine.sh(script)

    def clients(self, token: str | None = None) -> list[Client]:
        """The trial's certificate names only the first three machines."""
        context = ssl.create_default_context(cadata=self.members[0].sh("cat /etc/belfry/cert.pem"))
        context.check_hostname = False
        settings.TLS.update({(machine.address, 443): context for machine in self.members})
        return [Client(443, token, host=machine.address) for machine in self.members]


@contextlib.contextmanager
def booted_machines(folder: Path, count: int) -> Iterator[Installation]:
    tree = run(ROOT / "tools/lib/testing/debian-tree", "--server").strip()
    for name in "keys", "share":
        (folder / name).mkdir()
        (folder / name).chmod(0o755)
    shutil.copy(f"{tree}/etc/ssh/ssh_host_ed25519_key", folder / "keys/id")
    shutil.copy(f"{tree}/etc/ssh/ssh_host_ed25519_key.pub", folder / "keys/id.pub")
    with Hosts(count) as hosts, contextlib.ExitStack() as stack:
        machines = [Machine(host, folder) for host in hosts]
        for machine in machines:
            stack.callback(machine.running.close)
            stack.callback(settings.TLS.clear)
            machine.boot(tree)
            machine.sh(SSH)
            machine.mount_share()
        yield Installation(tree, machines)
