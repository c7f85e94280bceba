"""Holds each of several running processes to the same part of a core, with a cgroup (v1 or v2) of its own."""
import contextlib
import os
import re
from collections.abc import Iterator, Sequence

from quota import Cgroup

from scale import Failed

PERIOD_US = 20_000  # short, since a node that has used its quota is stalled for the rest of the period
SHARE_MIN = 1000 / PERIOD_US  # the kernel's smallest quota is 1 ms


def nested(controller: str, name: str) -> str:
    """The path for a new cgroup. In v1 it nests in ours, so that our own limits still apply."""
    with open("/proc/self/cgroup") as own:
        parent = re.search(rf"^\d+:(?:\w+,)*{controller}(?:,\w+)*:/(.*)$", own.read(), re.M)
    if parent and os.path.isdir(f"/sys/fs/cgroup/{controller}/{parent[1]}"):
        return os.path.join(parent[1], name)
    return name


class Quotas:
    """Close it after the processes have exited."""

    def __init__(self, count: int, share: float) -> None:
        self.groups: list[Cgroup] = []
        quota = round(share * PERIOD_US)
        with self.explained():
            for i in range(count):
                name = nested("cpu", f"belfry-scale-{os.getpid()}-{i}")
                self.groups.append(Cgroup(name, ("cpu", {"cpu.cfs_period_us": PERIOD_US, "cpu.cfs_quota_us": quota}),
                                          ("cpu", {"cpu.max": f"{quota} {PERIOD_US}"})))

    @contextlib.contextmanager
    def explained(self) -> Iterator[None]:
        try:
            yield
        except OSError as error:
            self.close()
            raise Failed(f"--quota cannot use cgroups ({error}). Run it as root, with a writable /sys/fs/cgroup that "
                         "has the cpu controller, or measure CPU time alone, without --quota") from error

    def confine(self, pids: Sequence[int]) -> None:
        with self.explained():
            for group, pid in zip(self.groups, pids):
                with open(os.path.join(group.dir, "cgroup.procs"), "w") as procs:
                    procs.write(str(pid))

    def close(self) -> None:
        for group in self.groups:
            group.close()
