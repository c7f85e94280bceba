"""A node that starts while it reaches nobody draws no conclusion from that."""
import contextlib
from pathlib import Path

import pytest

from harness import Cluster, Node, wait
from harness.cli import belfry
from harness.hooks import settle
from harness.ports import free_ports

pytestmark = [pytest.mark.failover, pytest.mark.needs("time")]
SMALL = ("--partitions", "1", "--workers", "1")


def test_a_node_rejoins_after_a_crash_loop():
    with Cluster(3, *SMALL) as cluster:
        looping = cluster.nodes[2]
        looping.stop()
        cluster.start()
        runs = Path(looping.data, "run")
        wait("it proposes its run", lambda: len(set(runs.read_text().split()[:2])) == 2)
        settle(cluster)
        for node in reversed(cluster.nodes):  # before a checkpoint has the new run
            node.crash()
        for _ in range(10):
            looping.start().kill()
        cluster.start()
        looping.signup("ada")
        settle(cluster)
        assert looping.is_ready() and "is a copy" not in looping.log_text()


@pytest.fixture
def single():
    """A stopped node that has run alone."""
    with contextlib.closing(Node(*SMALL)) as node:
        node.listen, node.peer_listen = (f"127.0.0.1:{port}" for port in free_ports(2))
        node.start().stop()
        yield node


def test_a_former_single_node_waits_for_the_nodes_that_it_should_join(single):
    with Cluster(3, *SMALL) as cluster, contextlib.closing(Node(*SMALL)) as listed:
        join = ",".join(node.peer_listen for node in cluster.nodes)
        listed.peer_listen = f"127.0.0.1:{free_ports(1)[0]}"
        listed.start().stop()
        for node in cluster.nodes:
            node.halt()
        single.launch("--join", join)
        wait("it asks the others", lambda: "checking whether" in single.probe("/readyz")[1])
        listed.start("--join", f"{join},{listed.peer_listen}").kill()  # it began later, and has given up waiting
        assert "start it without --join" in single.probe("/readyz")[1]
        with pytest.raises(AssertionError, match="signup: 503.*waits for the nodes in --join"):
            single.signup("stranded")
        status = belfry("status", "--data", single.data)
        assert "Keep its data" in status.stdout and "fenced" not in status.stdout
        for node in cluster.nodes:
            node.go_on()
        wait("it is fenced", lambda: "is fenced" in single.probe("/readyz")[1])


def test_a_single_node_recognises_itself_under_another_name(single):
    alias = single.peer_listen.replace("127.0.0.1", "localhost")
    single.start("--join", f"{alias},127.0.0.1:{free_ports(1)[0]}").signup("ada")
    wait("it is ready", single.is_ready)


def test_an_empty_node_in_join_ends_the_wait(single):
    with contextlib.closing(Node(*SMALL, "--join", single.peer_listen)) as empty:
        empty.peer_listen = f"127.0.0.1:{free_ports(1)[0]}"
        single.launch("--join", empty.peer_listen)
        empty.start()
        wait("both are ready", lambda: single.is_ready() and empty.is_ready())
