"""Checks that running replicas compare their hashes, and find no difference."""
from collections.abc import Iterable, Sequence

from harness import Node, wait

COMPARISONS, DIFFERING = "belfry_replica_comparisons_total", "belfry_replicas_differing"


def wait_compared(nodes: Sequence[Node], partitions: Iterable[int], copies: int = 3) -> None:
    """Waits until each holder of each partition has made as many further comparisons as there are other holders."""
    before = [node.metrics() for node in nodes]

    def holders_done(partition: int) -> int:
        return sum(node.metric(COMPARISONS, partition=partition) - earlier.value(COMPARISONS, partition=partition)
                   >= copies - 1 for node, earlier in zip(nodes, before))
    for partition in partitions:
        wait(f"the replicas of partition {partition} are compared", lambda: holders_done(partition) >= copies, 60, 0.5)


def assert_never_differed(nodes: Sequence[Node]) -> None:
    found = [line for node in nodes for line in node.log_text().splitlines() if '"msg":"replicas differ"' in line]
    assert not found, found
