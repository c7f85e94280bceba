"""Boots a Debian tree with a real systemd, under systemd-nspawn."""
import contextlib
import os
import re
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path

from harness import settings, wait
from recipes import run

# Arguments: the tree, a scratch folder, cgroup.procs files in one word, then options. All mounts end with the mount
# namespace.
BOOT = """
tree=$1; cd "$2"
for procs in $3; do echo $$ >"$procs"; done
shift 3
mkdir -p root upper work
mount -t tmpfs tmpfs /run
mount -t overlay overlay -o "lowerdir=$tree,upperdir=upper,workdir=work" root
exec systemd-nspawn --quiet --boot --directory root --machine belfry-test --register=no --keep-unit \
    --link-journal=no --resolv-conf=off --console=read-only "$@"
"""


def make_package(folder: Path) -> Path:
    build = os.path.dirname(os.path.abspath(settings.BINARY))
    run(settings.ROOT / "tools/package", "--no-build", folder,
        env={**os.environ, "BUILD": build, "DPKG_DEB_COMPRESSOR_TYPE": "none"})
    package, = folder.glob("belfry_*.deb")
    return package


@contextlib.contextmanager
def own_cgroups() -> Iterator[list[Path]]:
    """Makes a cgroup below ours in each hierarchy that systemd manages, so that it sees no other process."""
    memberships = dict(re.findall(r"^\d+:(|name=systemd):(.*)$", Path("/proc/self/cgroup").read_text(), re.M))
    mounts = {"": ["-t", "cgroup2"], "name=systemd": ["-t", "cgroup", "-O", "name=systemd"]}
    child = f"belfry-test-{os.urandom(4).hex()}"  # one name: systemd-nspawn copies it between the hierarchies
    cgroups = [Path(run("findmnt", "-nfo", "TARGET", *mounts[name]).strip() + path, child)
               for name, path in memberships.items()]

    def is_removed(cgroup: Path) -> bool:
        for folder, _, _ in os.walk(cgroup, topdown=False):
            with contextlib.suppress(OSError):  # a process is still ending
                os.rmdir(folder)
        return not cgroup.exists()

    try:
        for cgroup in cgroups:
            cgroup.mkdir()
        yield cgroups
    finally:
        wait("the cgroups are removed", lambda: all([is_removed(cgroup) for cgroup in cgroups]))


class Machine:
    def __init__(self, enter: list[str]) -> None:
        self.enter = enter

    def sh(self, script: str) -> str:
        return run(*self.enter, "sh", "-ec", script).strip()

    def output(self, script: str) -> str:
        """Ignores the exit status."""
        return subprocess.run([*self.enter, "sh", "-c", script], capture_output=True, text=True).stdout.strip()


@contextlib.contextmanager
def booted(tree: str, folder: Path, *options: str, prefix: Sequence[str] = ()) -> Iterator[list[str]]:
    """Yields the prefix that runs a command in the machine. `prefix` may put the machine into a network."""
    console = folder / "console"

    def init_pid() -> str:
        assert nspawn.poll() is None, console.read_text()
        found = subprocess.run(["pgrep", "-P", str(nspawn.pid), "-x", "systemd"], capture_output=True, text=True)
        return found.stdout.strip()

    with own_cgroups() as cgroups, open(console, "w") as output:
        procs = " ".join(f"{cgroup}/cgroup.procs" for cgroup in cgroups)
        command = [*prefix, "unshare", "--mount", "sh", "-ec", BOOT, "sh", tree, str(folder), procs, *options]
        nspawn = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        try:
            enter = ["nsenter", "--target", wait("systemd runs", init_pid, 60, 0.1), "--all", "--root", "--wd",
                     "env", "-i", "PATH=/usr/sbin:/usr/bin", "DEBIAN_FRONTEND=noninteractive"]
            wait("the boot is over", lambda: Machine(enter).output("systemctl is-system-running") in
                 ("running", "degraded"), 60, 0.2, console.read_text)
            yield enter
        finally:
            nspawn.terminate()  # an orderly shutdown
            nspawn.wait(120 * settings.SLOW)
