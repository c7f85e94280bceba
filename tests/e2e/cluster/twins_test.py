"""Clones of a machine never become separate databases behind one --join, and never stop their originals."""
import contextlib
import shutil
import time

import pytest

from chains import SMALL, remind, titles
from harness import Cluster, Node, free_ports, wait
from harness.cli import succeeds

ADA = {"username": "ada", "email": "ada@example.org", "password": "correct horse"}


def readyz(node):
    return node.probe("/readyz")[1]


def advice(node):
    return succeeds("nodes", "--data", node.data) if node.is_ready() else readyz(node)


def await_refusal(loser, winner):
    wait("the twin yields", lambda: "[-] copy: " in readyz(loser) and winner.peer_listen in readyz(loser), 30, 0.05,
         loser.log_tail)
    wait("the other one is ready", winner.is_ready)


@pytest.fixture
def twins():
    """Three stopped machines with one --join, from an image in which a node has run."""
    with Cluster(3, *SMALL, start=False) as cluster, contextlib.closing(Node(*SMALL)) as image:
        user = image.start().signup("image")
        image.stop()
        for node in cluster.nodes:
            shutil.copytree(image.data, node.data)
        yield cluster.nodes, user


def start_alone(node):
    return node.start("--join", node.peer_listen)


def test_clones_of_a_single_node_are_one_database(twins):
    nodes, user = twins
    for node in nodes:
        node.launch()
    wait("two yield", lambda: sum("[-] copy: " in readyz(node) for node in nodes) == 2
         and any(map(Node.is_ready, nodes)))
    winner, = filter(Node.is_ready, nodes)
    losers = [node for node in nodes if node is not winner]
    assert [node.client().post("/v1/auth/signup", ADA).status for node in (*losers, winner)] == [503, 503, 201]
    assert "a data directory was copied" in advice(winner)
    assert [node.metric("belfry_copy_detected") for node in nodes] == [1, 1, 1]
    for loser in losers:
        await_refusal(loser, winner)
        assert "move its data directory away" in readyz(loser)
    for loser in losers:
        loser.stop()
        shutil.rmtree(loser.data)
        loser.launch()
    for node in nodes:
        wait("it is a member", lambda: node.is_ready() and node.metric("belfry_members") == 3, 60)
        node.login("ada")
    wait("the alert ends", lambda: winner.metric("belfry_copy_detected") == 0)


def test_an_original_that_has_rebooted_beats_a_clone_without_writes(twins):
    (original, clone, _), user = twins
    remind(start_alone(original).client(user.token), "since the copy")
    original.stop()
    clone.start()
    original.launch()
    await_refusal(clone, original)
    assert titles(original, user) == {"since the copy"}


def test_a_twin_with_other_writes_keeps_them(twins, tmp_path):
    (original, clone, _), user = twins
    remind(start_alone(clone).client(user.token), "at the clone")
    clone.stop()
    remind(start_alone(original).client(user.token), "at the original")
    wait("the original has a lead", lambda: time.time() > original.metric("process_start_time_seconds") + 2)
    clone.launch()
    await_refusal(clone, original)
    assert "keep its data" in readyz(clone) and "empty" not in readyz(clone)
    succeeds("secret", tmp_path / "key")
    succeeds("backup", tmp_path / "twin.backup", "--data", clone.data, "--key-file", tmp_path / "key")
    with contextlib.closing(Node("--workers", "1")) as restored:
        succeeds("restore", tmp_path / "twin.backup", "--data", restored.data, "--key-file", tmp_path / "key")
        assert titles(restored.start(), user) == {"at the clone"}
    clone.stop()
    assert titles(start_alone(clone), user) == {"at the clone"}
    assert titles(original, user) == {"at the original"}


@pytest.mark.needs("time")
def test_a_node_moves_to_another_address(twins):
    (node, *_), user = twins
    remind(node.start().client(user.token), "kept")
    node.stop()
    node.peer_listen = f"127.0.0.1:{free_ports(1)[0]}"
    assert titles(node.start("--join", node.peer_listen), user) == {"kept"}
    assert node.metric("belfry_copy_detected") == 0


@pytest.mark.needs("time")
def test_a_member_of_a_cloned_cluster_stops_nobody_and_gets_no_place():
    with Cluster(3, *SMALL) as originals, Cluster(3, *SMALL, start=False) as copies:
        user = originals.signup(0, "ada")
        originals.stop_all()
        for original, copy in zip(originals.nodes, copies.nodes):
            shutil.copytree(original.data, copy.data)
        for cluster, title in ((copies, "staging"), (originals, "production")):
            cluster.start()
            remind(cluster.at(0, user), title)
            for node in cluster.nodes:
                assert titles(node, user) == {title}
        originals.stop(2)
        copies.stop(2)
        stray, rest = copies.nodes[2], originals.nodes[:2]
        stray.launch("--join", ",".join(node.peer_listen for node in originals.nodes))
        for node in rest:
            wait("it reports the copy", lambda: node.metric("belfry_copy_detected") == 1, 30, 0.1, node.log_tail)
            wait("it is ready", node.is_ready)
            assert stray.peer_listen in advice(node) and "empty" not in advice(node)
        remind(originals.at(1, user), "later")
        originals.start()
        assert titles(originals.nodes[2], user) == {"production", "later"}
        assert not any("is a copy" in node.log_text() for node in originals.nodes)
