"""A single node grows to three as docs/operations/cluster.md says, and its number of partitions stays."""
import contextlib
import subprocess

import pytest

from documented_steps import steps
from harness import Node, ports, wait
from harness.cli import belfry
from harness.client import expect


@pytest.mark.real_time("it runs bash")
def test_three_nodes_keep_the_tokens_and_data_of_the_first():
    with contextlib.ExitStack() as stack:
        first, *others = nodes = [stack.enter_context(contextlib.closing(Node())) for _ in range(3)]
        token = first.start("--partitions", "2").signup("ada").token
        expect(first.client(token).post("/v1/reminders", {"title": "from before"}), 201)

        script = steps("cluster.md", "/var/lib/belfry/secret")
        script = script.replace("/var/lib/belfry", first.data).replace("/etc/belfry", first.dir)
        assert script.startswith("systemctl stop belfry\n")
        first.stop()
        subprocess.run(["bash", "-euc", script.split("\n", 1)[1]], check=True)

        for node, port in zip(nodes, ports.free_ports(3)):
            node.peer_listen = f"127.0.0.1:{port}"
        flags = ["--join", ",".join(node.peer_listen for node in nodes), "--secret-file", f"{first.dir}/cluster.key"]
        for node in nodes:
            node.start(*flags)
        for node in others:
            wait("the new node is ready", node.is_ready)
            assert node.identity("cluster") == first.identity("cluster")
            assert [item["title"] for item in node.client(token).items("/v1/reminders")] == ["from before"]
            expect(first.client(node.login("ada").token).get("/v1/users/me"), 200)
        assert "not in --secret-file" not in first.log_text()


def test_check_config_says_that_the_partitions_are_fixed(node):
    def warnings(*flags):
        return belfry("serve", "--check-config", "--data", node.data, *flags, status=0).stderr

    assert "has 16, and the number is fixed" in warnings("--partitions", "48")
    assert warnings("--partitions", "16") == warnings() == ""
