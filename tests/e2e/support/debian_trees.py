"""Runs scripts against the trees of tools/lib/testing/debian-tree, and the README's tour against `belfry local`."""
import os
import re
import subprocess
from pathlib import Path

from harness import settings
from harness.settings import ROOT

# `tree KIND FOLDER` mounts a writable copy of a tree. These arrays begin a command that runs in the folder `root`.
PROLOGUE = r"""
tree() {
    mkdir "$2" "$2-upper" "$2-work"
    mount -t overlay overlay -o "lowerdir=${TREES[$1]},upperdir=$2-upper,workdir=$2-work" "$2"
    mount -t proc proc "$2/proc"
    mount --rbind /dev "$2/dev"
    install -d -o 65534 -g 65534 "$2/home/user"
    echo 'set(CMAKE_C_FLAGS_RELEASE -O0 CACHE STRING "")' >"$2/unoptimised.cmake"
    echo '127.0.0.1 localhost' >"$2/etc/hosts"
}
ENVIRONMENT=(PATH=/usr/sbin:/usr/bin CMAKE_TOOLCHAIN_FILE=/unoptimised.cmake BELFRY_PARTITIONS=2
    BELFRY_LOG_SEGMENT_MIB=4 BELFRY_ARGON2_MEMORY_KIB=8 BELFRY_ARGON2_PASSES=1 BELFRY_QUEUE_TARGET_MS=10000)
AS_ROOT=(chroot root env -i HOME=/root "${ENVIRONMENT[@]}")
AS_USER=(chroot --userspec=65534:65534 root env -i -C /home/user HOME=/home/user "${ENVIRONMENT[@]}")
"""
# The tour names the checkout's tools, so functions of those names stand for them. kill waits, as a reader does.
LOCAL = r"""
tools/up() { "${BELFRY[@]}" local --detach; }
tools/pid() { sed -n 's/^node 1: .*(pid \([0-9]*\),.*/\1/p' local.txt; }
kill() { builtin kill "$@"; while [ -e "/proc/${*: -1}" ]; do sleep 0.02; done; }
"${BELFRY[@]}" local >local.txt &
local_pid=$!
until grep -qs Ctrl-C local.txt; do builtin kill -0 $local_pid; sleep 0.1; done
"""
STOP = "builtin kill -INT $local_pid; wait $local_pid\n"


def run(folder: Path, script: str, *kinds: str, network: bool = False) -> str:
    """Runs the script as root in `folder`, in namespaces of its own. Returns its standard output."""
    trees = [f"[{kind}]=" + subprocess.check_output([ROOT / "tools/lib/testing/debian-tree", f"--{kind}"], text=True)
             for kind in kinds]
    start = f"declare -A TREES=({' '.join(trees)})\n" + ("" if network else "ip link set lo up\n")
    environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
    done = subprocess.run(["unshare", *([] if network else ["--net"]), "--mount", "--pid", "--fork", "--kill-child",
                           "--mount-proc", "bash", "-euxo", "pipefail", "-c", start + PROLOGUE + script],
                          cwd=folder, env=environment | {"ROOT": str(ROOT)}, stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, errors="replace", timeout=1800 * settings.SLOW)
    assert done.returncode == 0, f"{done.stdout[-8000:]}\n{done.stderr[-6000:]}"
    return done.stdout


def blocks(page: str, heading: str, language: str = "sh") -> list[str]:
    """The code blocks in this section of a page."""
    section = (ROOT / page).read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    found: list[str] = re.findall(rf"^```{language}\n(.*?)^```$", section, re.M | re.S)
    assert found, f"{page} has no {language} block under {heading}"
    return found


def tour(then: str = "") -> str:
    """A script that starts `belfry local` by the array BELFRY, takes the tour, runs `then`, and presses Ctrl-C."""
    return LOCAL + "".join(blocks("README.md", "A five-minute tour")) + then + "\n" + STOP


def tour_output() -> str:
    return "".join(blocks("README.md", "A five-minute tour", "text"))
