"""A backup is a consistent cut across partitions, or says that it may not be one."""
import contextlib
import http.client
import itertools
import json
import random
import socket
import threading
import time

import pytest
from accounts import administrator
from backups import DOUBT, follows, restored, usernames
from harness import Cluster, Node, settings, wait
from harness.cli import belfry, succeeds
from harness.records import partition_of


def back_up(node, file, key):
    """Returns the warnings."""
    return belfry("backup", file, "--data", node.data, "--key-file", key, status=0).stderr


@pytest.fixture
def key(tmp_path):
    path = str(tmp_path / "key")
    succeeds("secret", path)
    return path


def pause(client, ms):
    """The status. The page is not in the API's description, so the observers must not see it."""
    return client.exchange("POST", f"/backup/pause?ms={ms}", None, {"Authorization": "Bearer " + client.token}).status


def applied(node, partition):
    """Asks over the local socket, which needs no quorum to check a token. -1: no response yet."""
    with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(30 * settings.SLOW)
        try:
            connection.sock.connect(node.data + "/belfry.sock")
        except OSError:
            return -1
        connection.request("GET", "/v1/cluster")
        response = connection.getresponse()
        return json.load(response)["partitions"][partition]["applied"] if response.status == 200 else -1


@pytest.mark.release
def test_a_partition_that_lags_on_the_node_is_waited_for(tmp_path, key):
    with Cluster(3, "--partitions", "2", "--secret-file", key) as cluster:
        cluster.wait("each node leads one partition", lambda: cluster.wait_led(3) == [1, 1, 1])
        late = cluster.leader(0)
        entry = cluster.nodes[cluster.leader(1)]
        users = {}
        for n in itertools.takewhile(lambda _: len(users) < 2, range(64)):
            user = entry.signup(f"user{n}")
            users.setdefault(partition_of(user.user["id"]), user)
        one, two = (users[partition].user["username"] for partition in (1, 2))
        both = {(one, two), (two, one)}

        cluster.stop(late)
        assert users[1].put(f"/v1/users/{two}/follow").status == 204
        assert users[2].put(f"/v1/users/{one}/follow").status == 204
        wait("both follows have arrived", lambda: follows(users[1], [one, two]) == (both, both))

        # The late node gets one data partition from its leader. The other one's leader is silent.
        served = 1 if cluster.leader(1) == cluster.leader(0) else 2
        serving = cluster.leader(served)
        silent = cluster.nodes[3 - late - serving]
        index = applied(cluster.nodes[serving], served)
        silent.halt()
        cluster.launch(late)
        cluster.wait("the late node has one partition", lambda: applied(cluster.nodes[late], served) >= index)
        file = tmp_path / "first"
        warnings = back_up(cluster.nodes[late], file, key)
        silent.go_on()
        if DOUBT in warnings:  # the election took longer than a backup waits
            cluster.wait_ready()
            file = tmp_path / "second"
            warnings = back_up(cluster.nodes[late], file, key)
        assert warnings == ""

        cluster.stop(late)
        warnings = back_up(cluster.nodes[late], tmp_path / "stopped", key)
    with restored(file, key) as node:
        assert follows(node.client(users[1].token), [one, two]) == (both, both)
    assert DOUBT + ": its node is not running" in warnings


@pytest.mark.release
def test_a_pause_holds_writes_on_every_leader():
    """Each worker has links of its own, so with several a command could overtake the pause."""
    with Cluster(3, "--partitions", "2", "--workers", "1") as cluster:
        node = cluster.nodes[0]
        boss = administrator(node, "boss")
        user = node.signup("ada")
        assert pause(user, 600) == 403
        assert pause(boss, 601) == 422
        for i in range(3):  # at two of them another node leads
            client = cluster.at(i, boss)
            began = time.monotonic()
            wait("the pause begins", lambda: pause(client, 300) == 200)
            assert client.post("/v1/reminders", {"title": "held"}).status == 201
            assert time.monotonic() - began >= 0.29


@pytest.mark.release
def test_the_backlog_of_a_pause_is_not_refused_as_overload():
    with contextlib.closing(Node("--partitions", "2", "--mailbox-limit", "4", "--workers", "1")) as node:
        boss = administrator(node.start(), "boss")
        head = f"Host: belfry\r\nAuthorization: Bearer {boss.token}\r\nContent-Type: application/json\r\n"
        request = f'POST /v1/reminders HTTP/1.1\r\n{head}Content-Length: 13\r\n\r\n{{"title":"t"}}'.encode()
        with contextlib.ExitStack() as stack:
            sockets = [stack.enter_context(socket.create_connection((node.host, node.port), 30 * settings.SLOW))
                       for _ in range(8)]
            began = time.monotonic()
            assert pause(boss, 600) == 200
            for connection in sockets:
                connection.sendall(request)
            statuses = [connection.recv(12) for connection in sockets]
            stalled = time.monotonic() - began > 1.5  # the larger mailboxes last for a second beyond the pause
            assert statuses == [b"HTTP/1.1 201"] * 8 or stalled


@pytest.mark.release
def test_a_stopped_single_node_is_a_cut(tmp_path, key):
    with contextlib.closing(Node("--partitions", "2")) as node:
        node.start().signup("ada")
        node.stop()
        assert back_up(node, tmp_path / "backup", key) == ""


@pytest.mark.release
@pytest.mark.soak
def test_twenty_backups_under_signups_and_follows(tmp_path, key):
    tried, names, acknowledged, backups, stop = [], [], set(), [], threading.Event()

    def write(node, prefix):
        for n in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
            name = f"{prefix}{n}"
            tried.append(name)
            user = node.signup(name)
            for other in random.sample(names, min(len(names), 20)):
                assert user.put(f"/v1/users/{other}/follow").status == 204
                acknowledged.add((name, other))
            names.append(name)

    with Cluster(3, "--partitions", "4", "--secret-file", key) as cluster:
        boss = administrator(cluster.nodes[0], "boss")
        writers = [threading.Thread(target=write, args=(node, f"w{i}x")) for i, node in enumerate(cluster.nodes)]
        for writer in writers:
            writer.start()
        try:
            wait("follows are being written", lambda: len(acknowledged) > 20)
            for n in range(20):
                before = set(names), acknowledged.copy()
                assert back_up(cluster.nodes[n % 3], tmp_path / str(n), key) == ""
                backups.append((tmp_path / str(n), *before, list(tried)))
        finally:
            stop.set()
            for writer in writers:
                writer.join()

    for file, names_before, follows_before, candidates in backups:
        with restored(file, key) as node:
            client = node.client(boss.token)

            def disagreements():
                accounts = usernames(client, "/v1/users") - {"boss"}
                named = {name for name in candidates if client.get(f"/v1/users/{name}/follow").status == 200}
                following, followers = follows(client, accounts)
                return ((accounts ^ named) | (names_before - accounts) | (following ^ followers)
                        | (follows_before - following))

            def is_taken_for_good(name):
                body = {"username": name, "email": name + "@example.org", "password": "correct horse"}
                return node.client().post("/v1/auth/signup", body).status != 201

            # What was under way at the cut is finished by outboxes and alarms.
            wait(f"backup {file.name} is a cut", lambda: not disagreements(), 20, 0.2, lambda: str(disagreements()))
            for name in set(candidates) - usernames(client, "/v1/users"):
                wait(f"the name {name} is free or has its account",
                     lambda: client.get(f"/v1/users/{name}/follow").status == 200 or not is_taken_for_good(name), 20, 1)
