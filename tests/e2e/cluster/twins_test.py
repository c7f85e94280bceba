"""Clones of a machine never become separate databases behind one --join, and never stop their originals."""
import contextlib
import shutil
import time
from pathlib import Path

import pytest

from beanstalk_connection import Beanstalk
from chains import SMALL, remind, time_text, titles
from events import Stream
from harness import Cluster, Node, free_ports, wait
from harness.cli import succeeds
from harness.client import ok
from harness.hooks import advance, now_ms, settle
from ws import Socket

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


def test_a_clone_whose_timers_have_fired_yields_to_its_original():
    with Cluster(2, *SMALL, start=False) as cluster:
        original, clone = cluster.nodes
        user = start_alone(original).signup("ada")
        ok(user.post("/v1/reminders", {"title": "due", "due_at": time_text(now_ms(original) / 1000 + 300)}))
        ok(user.put("/v1/topics/t", {}))
        ok(user.put("/v1/topics/t/groups/g", {}))
        ok(user.post("/v1/topics/t/messages", {"messages": [{"body": "delayed", "delay_ms": 300_000}]}))
        ok(user.put("/v1/topics/t/schedules/tick", {"every_ms": 300_000, "message": {"body": "tick"}}))
        original.stop()
        shutil.copytree(original.data, clone.data)
        remind(start_alone(original).client(user.token), "since the copy")
        original.stop()
        advance(clone.start(), minutes=6)
        settle(clone)
        assert ok(clone.client(user.token).get("/v1/topics/t"))["messages"] == 2  # the schedule has published
        wait("the clone has a lead", lambda: time.time() > clone.metric("process_start_time_seconds") + 1)
        original.launch()
        await_refusal(clone, original)
        assert titles(original, user) == {"due", "since the copy"}


def test_writes_count_wherever_a_client_enters():
    port, = free_ports(1)
    with contextlib.closing(Node(*SMALL, "--listen", f"127.0.0.1:{port},facade=beanstalkd")) as node:
        marks = Path(node.data, "history", "writes")

        @contextlib.contextmanager
        def counted(entrance):
            node.stop()  # saves the marks
            before = marks.read_bytes()
            node.start()
            yield
            wait(f"a write by {entrance} counts", lambda: marks.read_bytes() != before)
        user = node.start().signup("ada")
        with counted("HTTP"):
            user = node.client(user.token)
            ok(user.put("/v1/topics/t", {}))
            ok(user.put("/v1/topics/t/groups/g", {}))
            ok(user.post("/v1/topics/t/messages", {"messages": [{"body": "job"}]}))
        with counted("a WebSocket"), contextlib.closing(Socket(node.port, token=user.token)) as socket:
            socket.call("POST", "/v1/reminders", {"title": "t"})
        with counted("a stream"), contextlib.closing(
                Stream(node.port, user.token, "?credit=1", path="/v1/topics/t/groups/g/stream")) as stream:
            wait("it has the lease", lambda: ok(node.client(user.token).get("/v1/topics/t/groups/g"))["in_flight"] == 1)
            assert stream.status == 200
        with counted("beanstalkd"), Beanstalk(port) as tube:
            tube.put(b"job")
        with counted("the operator"):
            succeeds("topics", "set", "t", "max_attempts=3", "--data", node.data)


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
        succeeds("restore", tmp_path / "twin.backup", "--data", restored.data, "--key-file", tmp_path / "key",
                 "--accept-loss")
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
