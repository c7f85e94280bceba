"""Counts what the nodes of a cluster send to each other."""
import re
import subprocess

from core import Failed
from core.belfry import Belfry

METRICS = {"messages": "belfry_peer_sent_messages_total", "bytes": "belfry_peer_sent_bytes_total",
           "remote rows": "belfry_remote_rows_total"}


def frames(cluster: Belfry) -> int:
    """The kernel's count of TCP segments with data on the links. On loopback, a frame below 64 KiB is one segment."""
    ports = [node.peer_listen.rpartition(":")[2] for node in cluster.nodes]
    links = " or ".join(f"sport = :{port} or dport = :{port}" for port in ports)
    try:
        sockets = subprocess.run(["ss", "-Htin", links], capture_output=True, text=True, check=True).stdout
    except (OSError, subprocess.CalledProcessError) as error:
        raise Failed(f"cannot count frames with ss, of the package iproute2: {error}") from error
    return sum(map(int, re.findall(r"\bdata_segs_out:(\d+)", sockets)))


def totals(cluster: Belfry) -> dict[str, float]:
    pages = [node.metrics() for node in cluster.nodes]
    counts = {name: sum(page.total(metric) for page in pages) for name, metric in METRICS.items()}
    return counts | {"frames": frames(cluster)}


class Traffic:
    """Counts from its creation on."""

    def __init__(self, cluster: Belfry) -> None:
        self.cluster, self.before = cluster, totals(cluster)

    def per_action(self, actions: int) -> dict[str, float]:
        """Leaves out what did not occur, and what an old release does not count."""
        return {name + " for an action": (total - self.before[name]) / actions
                for name, total in totals(self.cluster).items() if total > self.before[name]}
