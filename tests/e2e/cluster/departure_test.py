"""What load balancers and autoscalers need of a node that stops: --shutdown-delay-ms and --remove-on-exit."""
import json
import signal

import pytest

from harness import Cluster, wait
from harness.cli import belfry, operate

pytestmark = pytest.mark.needs("time")
SMALL = ("--workers", "1", "--partitions", "2")


def members(node):
    return {member["id"] for member in json.loads(operate(node, "nodes", "-o", "json"))["nodes"]}


@pytest.fixture
def pair():
    """A node with the data, and a gateway."""
    with Cluster(2, *SMALL, start=False) as cluster:
        cluster.nodes[1].flags += ["--gateway", "--remove-on-exit"]
        cluster.start()
        yield cluster


def test_during_the_delay_only_readiness_fails_and_a_second_signal_ends_it():
    with Cluster(3, *SMALL, "--shutdown-delay-ms", "300000") as cluster:
        node = cluster.nodes[0]
        ada = node.signup("ada")
        node.send_signal(signal.SIGTERM)
        cluster.wait("it is not ready", lambda: node.probe("/readyz")[0] == 503)
        cluster.wait("the others lead", lambda: cluster.wait_led(3)[0] == 0)
        assert node.probe("/livez")[0] == 200
        assert node.client(ada.token).post("/v1/reminders", {"title": "on a new connection"}).status == 201
        node.stop()


def test_the_delay_ends_by_itself_and_does_not_hold_up_a_restart(node):
    node.stop()
    node.start("--shutdown-delay-ms", "200")
    offset = len(node.log_text())
    node.send_signal(signal.SIGUSR2)
    node.wait_until_ready(offset, 30)
    assert "delaying the shutdown" not in node.log_text()
    node.stop()
    assert "delaying the shutdown" in node.log_text()


def test_a_gateway_leaves_when_it_stops_and_returns_as_a_new_node(pair):
    holder, gateway = pair.nodes
    ada, first = gateway.signup("ada"), gateway.identity()
    offset = len(gateway.log_text())
    gateway.send_signal(signal.SIGUSR2)
    gateway.wait_until_ready(offset, 30)
    pair.wait_ready(1)
    assert members(holder) == {holder.identity(), first}, "a restart is no exit"

    gateway.stop()
    pair.wait("it is no member", lambda: members(holder) == {holder.identity()})
    assert '"level":"error"' not in gateway.log_text()

    pair.start()
    assert gateway.identity() != first
    pair.wait("it is a member", lambda: members(holder) == {holder.identity(), gateway.identity()})
    assert gateway.client(ada.token).get("/v1/users/me").status == 200


def test_without_a_quorum_the_gateway_stops_and_keeps_its_identity(pair):
    holder, gateway = pair.nodes
    identity = gateway.identity()
    holder.kill()
    wait("the gateway notices", lambda: not gateway.is_ready())
    gateway.stop()
    assert "--remove-on-exit failed" in gateway.log_text() and gateway.identity() == identity


def test_only_a_gateway_may_remove_itself(tmp_path):
    refused = belfry("serve", "--data", tmp_path, "--remove-on-exit", "--check-config", status=2).stderr
    assert "needs --gateway" in refused
