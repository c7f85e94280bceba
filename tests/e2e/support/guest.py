"""A QEMU guest with a real container engine. It has no network device, and needs no KVM.

Its first process runs the scripts that arrive on the second serial port, and responds with their status and output.
"""
import base64
import contextlib
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path

from debian_trees import run
from harness import settings, wait

INIT = r"""#!/bin/bash
export PATH=/usr/sbin:/usr/bin HOME=/root
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mount -t devtmpfs devtmpfs /dev
mkdir /dev/pts /dev/shm
mount -t devpts devpts /dev/pts
mount -t tmpfs tmpfs /dev/shm
mount -t tmpfs tmpfs /run
mount --make-rshared /
ln -s /proc/self/fd /dev/fd
taskset -p 1 $$ # QEMU runs one CPU at a time, so they would only spin for each other
hostname guest
ip link set lo up
exec 3<>/dev/ttyS1
stty raw -echo <&3
echo booted >&3
while read -r script <&3; do
    bash -exo pipefail -c "$(base64 -d <<<"$script")" </dev/null >/run/out 2>/run/err 3>&-
    echo "$?,$(base64 -w 0 /run/out),$(tail -c 3000 /run/err | base64 -w 0)" >&3
done
"""
DISK = """
install init root/init
: >root/etc/resolv.conf
cp root/boot/vmlinuz-* kernel
mkdir disk-files
mount --bind root disk-files # without /proc and /dev
mke2fs -q -t ext4 -O ^has_journal -d disk-files disk 16G
"""
# These make emulation cheaper: QEMU translates code again for each new address, and clears pages slowly.
KERNEL_OPTIONS = "mitigations=off norandmaps init_on_alloc=0 transparent_hugepage=never"


class Guest:
    def __init__(self, serial: socket.socket) -> None:
        serial.settimeout(900 * settings.SLOW)
        self.serial, self.lines = serial, serial.makefile("rb")

    def run(self, script: str) -> str:
        """Runs it as root, and returns its standard output."""
        self.serial.sendall(base64.b64encode(script.encode()) + b"\n")
        status, *encoded = self.lines.readline().split(b",")
        assert encoded, "the guest has ended: see console.log"
        output, errors = (base64.b64decode(text).decode(errors="replace") for text in encoded)
        assert status == b"0", f"{output}\n{errors}"
        return output


@contextlib.contextmanager
def boot(folder: Path, prepare: str, tree: str = "engine", cpus: int = 1) -> Iterator[Guest]:
    """The script `prepare` runs in `folder` first, and adds the guest's files to root/."""
    (folder / "init").write_text(INIT)
    run(folder, f"tree {tree} root\n" + prepare + DISK, tree)
    # Debian's cloud kernel needs no initrd for ext4 on NVMe. With -icount, the guest's time follows its instructions,
    # so neither emulation nor a busy machine makes its timeouts expire.
    command = ["qemu-system-x86_64", "-nodefaults", "-display", "none", "-no-reboot", "-nic", "none", "-m", "4G",
               "-accel", "tcg", "-cpu", "Westmere", "-smp", str(cpus), "-icount", "shift=0", "-kernel", "kernel",
               "-append", "root=/dev/nvme0n1 rootwait rw init=/init console=ttyS0 panic=-1 quiet " + KERNEL_OPTIONS,
               "-drive", "file=disk,format=raw,if=none,id=disk,cache=unsafe", "-device", "nvme,drive=disk,serial=1",
               "-serial", "file:console.log", "-serial", "unix:serial,server=on"]
    with subprocess.Popen(command, cwd=folder) as qemu, socket.socket(socket.AF_UNIX) as serial:
        try:
            wait("QEMU listens", lambda: serial.connect_ex(str(folder / "serial")) == 0)
            guest = Guest(serial)
            assert guest.lines.readline() == b"booted\n", (folder / "console.log").read_text()[-3000:]
            yield guest
        finally:
            qemu.kill()
            (folder / "disk").unlink()
