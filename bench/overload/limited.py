"""A cluster whose nodes each have a CPU quota and a memory limit, in cgroups (v1 or v2) of their own."""
import argparse
import contextlib
import functools
import os
import pathlib
import re
import shutil
from collections.abc import Iterator, Sequence

from local import anonymous_kib
from quota import HEARTBEATS, Cgroup
import harness

from scale import Failed
from scale.nodes import Nodes
from scale.quotas import nested

MIB = 1 << 20


class Limits:
    """The limits of one node and its child processes. The node starts with a whole core, so that the setup is quick,
    and it has as many threads as with less."""

    def __init__(self, name: str, period_ms: int, memory_mib: int) -> None:
        self.name, self.period_us = name, period_ms * 1000
        self.cpu = self.throttle(1)
        self.memory = Cgroup(nested("memory", name), ("memory", {"memory.limit_in_bytes": memory_mib * MIB}),
                             ("memory", {"memory.max": memory_mib * MIB}))

    def throttle(self, cores: float) -> Cgroup:
        quota = round(cores * self.period_us)
        return Cgroup(nested("cpu", self.name),
                      ("cpu", {"cpu.cfs_period_us": self.period_us, "cpu.cfs_quota_us": quota}),
                      ("cpu", {"cpu.max": f"{quota} {self.period_us}"}))

    def enter(self) -> None:
        self.cpu.enter()
        self.memory.enter()

    def close(self) -> None:
        self.cpu.close()
        self.memory.close()


class LimitedNodes(Nodes):
    def __init__(self, binary: str, limits: Sequence[Limits], flags: Sequence[str]) -> None:
        self.limits = limits
        super().__init__(binary, len(limits), flags)

    def prepare(self, number: int, node: harness.Node) -> None:
        node.hashing_flags, node.before_exec = [], self.limits[number].enter

    def throttle(self, cores: float) -> None:
        for limits in self.limits:
            limits.throttle(cores)

    def dead(self) -> int:
        return len(self.ports) - len(self.cluster.running())

    def elections(self, since: float) -> int:
        return len(list(self.cluster.logged("elected leader of a partition", since)))

    def anonymous_mib(self) -> float:
        """RssAnon of the largest node."""
        sizes = [0]
        for pid in self.pids():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                sizes.append(anonymous_kib(pid))
        return max(sizes) / 1024

    def keep(self, folder: pathlib.Path, name: str) -> None:
        """Saves each node's log and metrics."""
        self.throttle(1)
        folder.mkdir(parents=True, exist_ok=True)
        for number, node in enumerate(self.cluster.nodes):
            stem = re.sub(r"\W+", "-", f"{name} {number}")
            shutil.copy(node.log_path, folder / f"{stem}.log")
            (folder / f"{stem}.metrics").write_text(node.probe("/metrics")[1])


@contextlib.contextmanager
def started(options: argparse.Namespace, name: str, count: int, memory_mib: int) -> Iterator[LimitedNodes]:
    with contextlib.ExitStack() as stack:
        limits = []
        for number in range(count):
            try:
                limits.append(Limits(f"belfry-overload-{os.getpid()}-{number}", options.period_ms,
                                     options.memory_mib or memory_mib))
            except OSError as error:
                raise Failed(f"cannot use cgroups ({error}). Run this as root, with a writable /sys/fs/cgroup that has "
                             "the cpu and memory controllers") from error
            stack.callback(limits[-1].close)
        nodes = LimitedNodes(options.binary, limits, [*HEARTBEATS, *options.flags])
        stack.callback(nodes.close)
        stack.callback(nodes.throttle, 1)  # exiting takes CPU time too
        if options.keep:
            stack.callback(functools.partial(nodes.keep, options.keep, name))
        yield nodes
