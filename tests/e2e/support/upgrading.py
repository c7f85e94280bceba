"""The upgrade from a release before the last one, whose nodes share no cluster with today's."""
from harness import Cluster, Node, wait


def upgrade_at_once(cluster: Cluster, *flags: str) -> None:
    cluster.stop_all()
    for node in cluster.nodes:
        node.binary = None
        node.flags += flags
    cluster.start()
    cluster.wait_upgraded()


def upgrade_node(node: Node) -> Node:
    node.stop()
    node.binary = None
    node.start()
    wait("the upgrade is finished", lambda: node.metric("belfry_upgrade_pending") == 0)
    return node
