"""A file system on a disk of 1 ms, 3,000 IOPS and 125 MB/s: ext4 on a loop device over disk.c."""
import contextlib
import ctypes
import dataclasses
import functools
import mmap
import os
import re
import struct
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from core import GIB, Failed, programs
from harness import wait

PROGRAM = "bench_cold_disk"
BYTES_PER_SECOND, REQUEST_KIB_MAX, READ_AHEAD_KIB = 125e6, 256, 128
CONTROL = struct.Struct("5q")  # struct disk_control
BLOCK_BYTES = 4096
CLONE_NEWNS = 0x20000


@dataclasses.dataclass
class Reads:
    """What a disk has read within so many seconds."""
    seconds: float = 0
    count: int = 0
    size: int = 0
    watched_size: int = 0
    in_flight: float = 0  # on average


@dataclasses.dataclass
class Disk:
    """It has no delays at first, so that a row is set up quickly."""
    path: Path
    control: mmap.mmap

    def set_slow(self, is_slow: bool) -> None:
        programs.run("sync", "--file-system", str(self.path))
        struct.pack_into("q", self.control, 0, is_slow)

    @contextlib.contextmanager
    def metered(self) -> Iterator[Reads]:
        """After the block, the result has what was read in it."""
        reads, began, before = Reads(), time.monotonic(), CONTROL.unpack_from(self.control)
        yield reads
        _, reads.count, reads.size, read_ns, reads.watched_size = (
            now - then for now, then in zip(CONTROL.unpack_from(self.control), before))
        reads.seconds = time.monotonic() - began
        reads.in_flight = read_ns / 1e9 / reads.seconds

    def read_count(self) -> int:
        return int(CONTROL.unpack_from(self.control)[1])

    def watch(self, path: Path) -> None:
        """Counts the reads of the blocks that this file has now separately."""
        extents = programs.run("filefrag", "-sv", f"-b{BLOCK_BYTES}", str(path))
        for first, count in re.findall(r"^ *\d+: *\d+\.\. *\d+: *(\d+)\.\. *\d+: *(\d+):", extents, re.M):
            start = CONTROL.size + int(first)
            self.control[start:start + int(count)] = b"\1" * int(count)

    def evict(self) -> None:
        """Drops all files from the page cache, except for pages that a process has mapped."""
        programs.run("sync", "--file-system", str(self.path))
        for path in filter(Path.is_file, self.path.rglob("*")):
            with contextlib.suppress(FileNotFoundError), open(path, "rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


@functools.cache
def enter_mount_namespace() -> None:
    """Mounts then end with this process and its children, even if they are killed."""
    if ctypes.CDLL(None).unshare(CLONE_NEWNS) != 0:
        raise Failed("cannot create a mount namespace: run this as root")
    programs.run("mount", "--make-rslave", "/")


@contextlib.contextmanager
def mounted(binary: str, gib: int) -> Iterator[Disk]:
    """The image is a sparse file in TMPDIR. The machine's page cache should have room for what is written to it."""
    enter_mount_namespace()
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="belfry-bench-")))
        folder.chmod(0o755)  # PostgreSQL runs as another user
        image, control, served, root = (folder / name for name in ("image", "control", "served", "root"))
        for path, size in (image, gib * GIB), (control, CONTROL.size + gib * GIB // BLOCK_BYTES), (served, 0):
            path.touch(0o600)
            os.truncate(path, size)
        root.mkdir()
        programs.run("mkfs.ext4", "-q", "-T", "largefile", "-E", "lazy_journal_init=1", str(image))
        # A disk does not wait for a core. Its own process group keeps Ctrl-C from ending it before it is unmounted.
        server = stack.enter_context(subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "nice", "-n", "-39", programs.built(PROGRAM, binary), image, control,
             served], process_group=0))
        stack.callback(server.kill)
        wait("the disk is served", lambda: served.stat().st_size)
        stack.callback(programs.run, "umount", "--lazy", str(served))
        device = programs.run("losetup", "--find", "--show", "--direct-io=on", str(served)).strip()
        try:
            for name, kib in ("max_sectors_kb", REQUEST_KIB_MAX), ("read_ahead_kb", READ_AHEAD_KIB):
                Path("/sys/block", Path(device).name, "queue", name).write_text(str(kib))
            programs.run("mount", "-o", "noatime,noinit_itable", device, str(root))
        finally:
            programs.run("losetup", "--detach", device)  # takes effect once it is unmounted
        stack.callback(programs.run, "umount", "--lazy", str(root))
        with open(control, "r+b") as file:
            disk = Disk(root, stack.enter_context(mmap.mmap(file.fileno(), 0)))
        stack.callback(disk.control.write, bytes(CONTROL.size))  # unmount without delays
        yield disk
