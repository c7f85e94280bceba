"""A cluster on loopback, and what each of its nodes uses: CPU time and disk space."""
import collections
import ctypes
import json
import os
import re
import subprocess
import time
from collections.abc import Sequence
from typing import Any

import harness

from scale import Failed

# Leaders begin to spread 3 s after a start, and after 1 s of imbalance. Shorter calm proves nothing.
CALM_S = 1.5
SETTLE_TIMEOUT_S = 120


def allocated_bytes(path: str) -> int:
    """The blocks of all files below the path, as du counts them."""
    total = 0
    for folder, _, names in os.walk(path):
        for name in names:
            try:
                total += 512 * os.lstat(os.path.join(folder, name)).st_blocks
            except FileNotFoundError:  # the node has just deleted it
                pass
    return total


def cpu_seconds(pid: int) -> float:
    """User and system time of all threads: the figure of /proc/PID/stat, in nanoseconds instead of ticks."""
    clock = ctypes.c_int()
    if ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)) != 0:
        raise Failed(f"node process {pid} has exited")
    return time.clock_gettime(clock.value)


def are_leaders_spread(page: Any) -> bool:
    """Whether no leader leads two partitions more than another voter. In releases without `voters` all
    partitions have the same. Partition 0 may count as a leadership or not."""
    voters = [node["id"] for node in page["nodes"] if node["role"] == "voter"]

    def is_even(partitions: list[Any]) -> bool:
        leads = collections.Counter(partition["leader"] for partition in partitions)
        return all(leads[partition["leader"]] - leads[voter] < 2
                   for partition in page["partitions"][1:] for voter in partition.get("voters", voters))
    return all(partition["leader"] for partition in page["partitions"]) and (
        is_even(page["partitions"]) or is_even(page["partitions"][1:]))


class Nodes:
    """Started, with a settled layout and spread leaders."""

    def __init__(self, binary: str, count: int, flags: Sequence[str]) -> None:
        self.binary = binary
        self.cluster = harness.Cluster(count, start=False)
        self.ports = [node.port for node in self.cluster.nodes]
        try:
            for number, node in enumerate(self.cluster.nodes):
                node.binary, node.flags = binary, [*(node.flags if count > 1 else []), *flags]
                self.prepare(number, node)
                node.launch()
            self.cluster.wait_ready(timeout=SETTLE_TIMEOUT_S)
            self.settle()
        except BaseException:
            self.close()
            raise

    def prepare(self, number: int, node: harness.Node) -> None:
        """A subclass may change a node before its launch."""

    def close(self) -> None:
        self.cluster.close()

    def pids(self) -> list[int]:
        return [node.process.pid for node in self.cluster.nodes if node.process]

    def page(self) -> Any:
        """GET /v1/cluster of the first node."""
        done = subprocess.run([self.binary, "nodes", "--data", self.cluster.nodes[0].data, "-o", "json"],
                              capture_output=True, text=True)
        if not done.stdout:
            raise Failed("belfry nodes: " + done.stderr.strip())
        return json.loads(done.stdout)

    def terms(self) -> list[int]:
        return [partition["term"] for partition in self.page()["partitions"]]

    def settle(self) -> None:
        """Waits until all nodes are up, no partition moves, and the leaders are spread and stay."""
        calm: dict[tuple[int, ...], float] = {}

        def is_settled() -> bool:
            page = self.page()
            if not ([node["state"] for node in page["nodes"]] == ["up"] * len(self.ports) and
                    page.get("settled", True) and are_leaders_spread(page)):
                calm.clear()
                return False
            terms = tuple(partition["term"] for partition in page["partitions"])
            return time.monotonic() - calm.setdefault(terms, time.monotonic()) >= CALM_S
        harness.wait("the layout is settled and the leaders are spread", is_settled, SETTLE_TIMEOUT_S, 0.25,
                     lambda: json.dumps(self.page()))

    def cpu_seconds(self) -> list[float]:
        return [cpu_seconds(pid) for pid in self.pids()]

    def failed_requests(self) -> list[str]:
        """The log line of each node's last request that got an error."""
        found = (re.findall(r'^.*"status":[45]\d\d.*$', node.log_text(), re.M) for node in self.cluster.nodes)
        return [lines[-1] for lines in found if lines]

    def stored_bytes(self) -> dict[str, int]:
        """Of the node that has most, for each way to count."""
        counts = collections.defaultdict(list)
        for node in self.cluster.nodes:
            used = re.search(r"^belfry_state_used_bytes (\S+)$", node.probe("/metrics", 30)[1], re.M)
            files = allocated_bytes(node.data + "/files")
            if used:  # release 0.1.0 lacks it
                counts["rows and files"].append(int(float(used[1])) + files)
            counts["state and files"].append(allocated_bytes(node.data + "/state") + files)
            counts["directory"].append(allocated_bytes(node.data))
        return {name: max(values) for name, values in counts.items()}
