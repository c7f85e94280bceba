"""Limits the CPU, memory and disk of a process and its children, with cgroups (v1 or v2). That needs root."""
import contextlib
import itertools
import os
import re
import time
from collections.abc import Mapping
from pathlib import Path

from core import MIB, Failed

CGROUPS = Path("/sys/fs/cgroup")
# A node that has used its quota is stalled for the rest of the period, which must not start elections.
PATIENT_FLAGS = ("--election-timeout-ms", "2000", "--heartbeat-ms", "200")
_numbers = itertools.count()


def v1_parent(controller: str) -> Path:
    """Our own cgroup, so that its limits still apply."""
    own = re.search(rf"^\d+:(?:\w+,)*{controller}(?:,\w+)*:/(.*)$", Path("/proc/self/cgroup").read_text(), re.M)
    return CGROUPS / controller / (own[1] if own and (CGROUPS / controller / own[1]).is_dir() else "")


class Limits:
    """It has no cgroup until a limit is set. Close it after the processes have exited."""

    def __init__(self) -> None:
        self.name = f"belfry-bench-{os.getpid()}-{next(_numbers)}"
        self.folders: set[Path] = set()

    def write(self, v1: str, v1_files: Mapping[str, object], v2: str, v2_files: Mapping[str, object]) -> None:
        try:
            if (CGROUPS / v1 / "cgroup.procs").exists():
                folder, files = v1_parent(v1) / self.name, v1_files
            else:
                with open(CGROUPS / "cgroup.subtree_control", "r+") as controllers:
                    controllers.write("+" + v2)
                folder, files = CGROUPS / self.name, v2_files
            folder.mkdir(exist_ok=True)
            self.folders.add(folder)
            for name, value in files.items():
                (folder / name).write_text(str(value))
        except OSError as error:
            raise Failed(f"cannot use cgroups ({error}). Run this as root, with a writable {CGROUPS} that has the "
                         f"{v2} controller") from error

    def cpu(self, cores: float, period_ms: int = 100) -> None:
        period, quota = 1000 * period_ms, round(1000 * period_ms * cores)
        if quota < 1000:
            raise Failed(f"{cores:g} cores are less than the kernel's smallest quota, 1 ms in each {period_ms} ms")
        self.write("cpu", {"cpu.cfs_period_us": period, "cpu.cfs_quota_us": quota},
                   "cpu", {"cpu.max": f"{quota} {period}"})

    def memory(self, mib: int) -> None:
        self.write("memory", {"memory.limit_in_bytes": mib * MIB}, "memory", {"memory.max": mib * MIB})

    def reclaim(self) -> None:
        """Evicts the cached pages that count for the memory limit, also the mapped ones."""
        for folder in self.folders:
            if (folder / "memory.force_empty").exists():
                (folder / "memory.force_empty").write_text("0")
            elif (folder / "memory.reclaim").exists():
                with contextlib.suppress(BlockingIOError):  # the heap stays
                    (folder / "memory.reclaim").write_text((folder / "memory.current").read_text())

    def anonymous_mib(self) -> float:
        """Of all processes under the memory limit."""
        text = "".join(path.read_text() for folder in self.folders for path in folder.glob("memory.stat"))
        return sum(map(int, re.findall(r"^(?:rss|anon) (\d+)$", text, re.M))) / MIB

    def disk(self, device: Path, writes: int, mb: int) -> None:
        """So many writes and MB a second. In v1, what the kernel writes back by itself does not count."""
        disk = ((device.parent if (device / "partition").exists() else device) / "dev").read_text().strip()
        self.write("blkio", {"blkio.throttle.write_iops_device": f"{disk} {writes}",
                             "blkio.throttle.write_bps_device": f"{disk} {mb * 10**6}"},
                   "io", {"io.max": f"{disk} wiops={writes} wbps={mb * 10**6}"})

    def enter(self, pid: int = 0) -> None:
        """Moves a process, by default the calling one, under the limits that are set."""
        for folder in self.folders:
            (folder / "cgroup.procs").write_text(str(pid))

    def close(self) -> None:
        deadline = time.monotonic() + 5
        for folder in self.folders:
            while folder.exists() and time.monotonic() < deadline:
                with contextlib.suppress(OSError):  # it is busy until the last process is gone
                    folder.rmdir()
                    break
                time.sleep(0.05)
