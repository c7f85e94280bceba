"""A node that may have missed a revocation accepts no credential, with the exceptions of docs/guarantees.md."""
import contextlib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from chat_users import User
from events import Stream
from facade import Product
from harness import Cluster, Node, free_ports, wait
from harness.cli import operate
from harness.client import expect
from harness.hooks import settle
from ws import Refused, Socket

pytestmark = pytest.mark.needs("time")


@pytest.fixture
def three():
    with Cluster(3, "--partitions", "1", "--workers", "1", "--limits", "off", start=False) as cluster:
        for node in cluster.nodes:
            node.prefix = ["env", f"STALL_STATE={node.dir}/stall"]
        cluster.start()
        cluster.wait("two nodes lead", lambda: sorted(cluster.wait_led(2)) == [0, 1, 1])
        yield cluster


@contextlib.contextmanager
def stalled(node):
    hold = Path(node.dir, "stall")
    hold.touch()
    try:
        yield
    finally:
        hold.unlink()


def administrator(node):
    user = User(node)
    operate(node, "admin", user.name)
    user.sign_in(node)
    return user


def is_refused(node, token):
    return node.client(token).get("/v1/reminders").status == 401


def test_a_stalled_leader_accepts_no_revoked_credential(three):
    leader, other = three.nodes[three.leader(0)], three.nodes[three.leader(1)]
    ada, bob = administrator(other), User(other)
    token, key = ada.client.token, bob.call(201, "POST", "/api-keys", {"name": "key"})
    settle(three)
    credentials = [{"Authorization": "Bearer " + token}, {"Authorization": "Bearer " + key["key"]},
                   {"Cookie": "belfry_session=" + token, "Origin": f"http://127.0.0.1:{leader.port}"}]

    def write(headers):
        return leader.client().post("/v1/reminders", {"title": "x"}, headers=headers).status

    assert list(map(write, credentials)) == [201] * 3
    with (ThreadPoolExecutor(8) as pool, contextlib.closing(Stream(leader.port, token)) as stream,
          contextlib.closing(Socket(leader.port, token=key["key"])) as socket, stalled(leader)):
        pool.submit(ada.client.post, "/v1/auth/logout")  # these commit, but the leader cannot respond
        pool.submit(bob.client.delete, "/v1/api-keys/" + key["id"])
        wait("both are revoked", lambda: is_refused(other, token) and is_refused(other, key["key"]))
        wait("the leader notices its lag", lambda: not leader.is_ready(), 5)
        page = pool.submit(leader.client(token).get, "/v1/cluster")
        assert [*pool.map(write, credentials), page.result().status] == [503] * 4
        with pytest.raises(Refused, match="503"):
            Socket(leader.port, token=token)
        assert [event.data for event in stream.all()] == [{"reason": "no_quorum"}]
        assert socket.closed() == (1013, "no_quorum")
    wait("the leader has caught up", lambda: list(map(write, credentials)) == [401] * 3)


def test_a_node_that_catches_up_sends_nothing_to_a_revoked_token(three):
    other = three.nodes[three.leader(1)]
    follower = next(node for node in three.nodes if not node.leads())
    ada = User(other)
    reminder = "/reminders/" + ada.call(201, "POST", "/reminders", {"title": "x"})["id"]
    with contextlib.closing(Stream(follower.port, ada.client.token)) as stream:
        with stalled(follower):
            ada.call(204, "POST", "/auth/logout")
            wait("the follower notices its lag", lambda: not follower.is_ready())
            ada.sign_in(other)
            ada.call(200, "PATCH", reminder, {"title": "secret"})
        assert [event.name for event in stream.all()] == ["stream.end"]


def test_a_cut_off_node_serves_only_local_reads_and_operator_pages(three):
    alone = next(node for node in three.nodes if not node.leads())
    others = [node for node in three.nodes if node is not alone]
    ada = administrator(others[0])
    reminder = "/v1/reminders/" + ada.call(201, "POST", "/reminders", {"title": "x"})["id"]
    settle(three)
    alone.stop()
    ada.call(204, "POST", "/auth/logout")
    for node in others:
        node.halt()
    client = alone.start().client(ada.client.token)
    expect(client.get(reminder), 503)
    expect(client.get(reminder + "?consistency=local"), 200)
    expect(client.get("/v1/cluster"), 200)
    for node in others:
        node.go_on()
    wait("the revocation arrives", lambda: client.get(reminder + "?consistency=local").status == 401)


def test_a_node_that_catches_up_during_a_request_signs_nobody_out(tmp_path):
    behind, (port,) = tmp_path / "behind", free_ports(1)
    with contextlib.closing(Node("--partitions", "1", "--listen", f"127.0.0.1:{port},facade=tasks")) as node:
        node.prefix = ["env", f"CATCHING_UP={behind}"]
        node.start()
        fields = {"name": "Ann", "username": "ann", "email": "ann@team", "password": "correct horse"}
        tasks = Product(port, Product(port).post("/users/signup", fields).json["token"])
        ada, bob = node.signup("ada"), node.signup("bob")
        with contextlib.closing(Socket(node.port)) as socket:
            behind.touch()
            assert socket.ask(type="auth", token=bob.token)["error"]["code"] == "no_quorum"
        for ask in lambda: ada.get("/v1/users/me"), lambda: tasks.get("/users/" + "f" * 24):
            behind.touch()
            assert [ask().status, ask().status] == [503, 200]
