"""Backups of six nodes, of which none holds every partition, and their restore onto another number of nodes."""
import contextlib
import itertools
import json
import random
import threading
from types import SimpleNamespace

import pytest
from accounts import administrator
from backups import DOUBT, follows, held_backup, restored, usernames
from harness import Cluster, Node, wait
from harness.cli import belfry, fails, succeeds
from harness.records import partition_of

pytestmark = pytest.mark.release

PARTITIONS = 4
SMALL = ("--partitions", str(PARTITIONS), "--workers", "1", "--limits", "off")


def holders(cluster, i):
    """The nodes that vote in each data partition, as node i sees them. None while a partition has a learner."""
    view = json.loads(succeeds("nodes", "--data", cluster.nodes[i].data, "-o", "json"))
    by_address = {node.peer_listen: n for n, node in enumerate(cluster.nodes)}
    index = {node["id"]: by_address.get(node.get("address")) for node in view["nodes"]}
    data = view["partitions"][1:]
    if not any(partition["learners"] for partition in data):
        return {p: frozenset(map(index.get, partition["voters"])) for p, partition in enumerate(data, 1)}


def wait_for_sets(cluster, count):
    """Waits until the partitions lie on that many disjoint sets of three."""
    def placed():
        now = holders(cluster, 0) or {}
        sets = set(now.values())
        nodes = sorted(node for members in sets for node in members if node is not None)
        return len(sets) == count and nodes == list(range(3 * count)) and all(len(each) == 3 for each in sets) and now
    return wait(f"there are {count} sets", placed, 60, 0.25, cluster.diagnose)


def answered(request):
    """Waits out elections and moves."""
    return wait("the request is answered", lambda: (response := request()).status not in (503, 504) and [response])[0]


class Load:
    """Sign-ups, follows and uploads. A request that is refused as unavailable may or may not have taken effect."""

    def __init__(self, prefix="w"):
        self.prefix = prefix
        self.tried, self.names, self.follows, self.files = [], [], set(), {}
        self.stop = threading.Event()

    def write(self, node, prefix):
        for n in itertools.takewhile(lambda _: not self.stop.is_set(), itertools.count()):
            name = f"{prefix}{n}"
            self.tried.append(name)
            body = {"username": name, "email": name + "@example.org", "password": "correct horse"}
            if signup := self.succeeded(node.client().post("/v1/auth/signup", body)):
                self.act(name, node.client(signup.json["access_token"]))

    def act(self, name, user):
        for other in random.sample(self.names, min(len(self.names), 8)):
            if self.succeeded(user.put(f"/v1/users/{other}/follow")):
                self.follows.add((name, other))
        content = random.randbytes(3000)
        if upload := self.succeeded(user.post("/v1/files?name=a.bin", content, raw=True)):
            self.files[upload.json["id"]] = user.token, content
        self.names.append(name)

    @staticmethod
    def succeeded(response):
        assert response.status < 300 or response.status in (503, 504), response.text
        return response if response.status < 300 else None

    def acknowledged(self):
        return SimpleNamespace(names=set(self.names), follows=self.follows.copy(), files=self.files.copy())

    @contextlib.contextmanager
    def running(self, nodes):
        writers = [threading.Thread(target=self.write, args=(node, f"{self.prefix}{i}x"))
                   for i, node in enumerate(nodes)]
        for writer in writers:
            writer.start()
        try:
            yield
        finally:
            self.stop.set()
            for writer in writers:
                writer.join()


@pytest.fixture(scope="module")
def six(tmp_path_factory):
    key = str(tmp_path_factory.mktemp("sharded") / "key")
    succeeds("secret", key)
    with Cluster(6, *SMALL, "--secret-file", key, "--replace-after-s", "3600") as cluster:
        placement = wait_for_sets(cluster, 2)
        cluster.wait_led(PARTITIONS + 1)
        token = administrator(cluster.nodes[0], "boss").token
        yield SimpleNamespace(cluster=cluster, key=key, holders=placement, token=token)


def backup_words(six, i, file):
    return "backup", file, "--data", six.cluster.nodes[i].data, "--key-file", six.key


def assert_is_cut(node, token, before, tried):
    """Everything in `before` is there, each name has its account, and each follow has both its rows."""
    client = node.client(token)

    def disagreements():
        accounts = usernames(client, "/v1/users") & set(tried)
        named = {name for name in tried if client.get(f"/v1/users/{name}/follow").status == 200}
        following, followers = follows(client, accounts)
        return (accounts ^ named) | (before.names - accounts) | (following ^ followers) | (before.follows - following)

    # What was under way at the cut is finished by outboxes and alarms.
    wait("the backup is a cut", lambda: not disagreements(), 30, 0.2, lambda: str(disagreements()))
    assert_has_files(node, before.files)


def assert_has_files(node, files):
    for file, (token, content) in files.items():
        assert answered(lambda: node.client(token).get("/v1/files/" + file)).body == content


def test_a_backup_under_load_is_restored_onto_three_nodes(six, tmp_path):
    load, file = Load(), tmp_path / "backup"
    with load.running([six.cluster.nodes[min(members)] for members in set(six.holders.values())]):
        wait("all partitions have files", lambda: len(set(map(partition_of, list(load.files)))) == PARTITIONS, 60)
        before = load.acknowledged()
        done = belfry(*backup_words(six, 5, file))
    assert (done.returncode, done.stderr) == (0, "")
    assert succeeds("verify", file, "--key-file", six.key).startswith("whole\n")

    with Cluster(3, *SMALL, "--secret-file", six.key, start=False) as new:
        first = new.nodes[0]
        succeeds("restore", file, "--data", first.data, "--key-file", six.key)
        assert succeeds("verify", "--data", first.data).startswith("whole\n")
        first.start()
        assert_is_cut(first, six.token, before, load.tried)
        new.start()
        wait_for_sets(new, 1)
        assert succeeds("copies", "--data", first.data).startswith("copies = 3")
        new.stop(0)
        assert_has_files(new.nodes[1], before.files)
        assert answered(lambda: new.nodes[2].client(six.token).post("/v1/reminders", {"title": "t"})).status == 201


@pytest.mark.soak
def test_backups_at_each_node_under_load_are_cuts(six, tmp_path):
    load, backups = Load("soak"), []
    with load.running(six.cluster.nodes):
        wait("follows are being written", lambda: len(load.follows) > 20)
        for n in range(6):
            before = load.acknowledged()
            done = belfry(*backup_words(six, n, tmp_path / str(n)))
            assert (done.returncode, done.stderr) == (0, "")
            backups.append((tmp_path / str(n), before, list(load.tried)))
    for file, before, tried in backups:
        with restored(file, six.key) as node:
            assert_is_cut(node, six.token, before, tried)


def test_a_set_without_quorum_is_saved_and_one_that_is_down_is_named(six, tmp_path):
    cluster = six.cluster
    users = [cluster.signup(0, f"late{n}") for n in range(2)]
    lost = six.holders[partition_of(users[0].user["id"])]
    partitions = ", ".join(str(p) for p, members in six.holders.items() if members == lost)
    at, (survivor, *others) = min(set(range(6)) - lost), sorted(lost)
    assert cluster.at(survivor, users[0]).get("/v1/reminders").status == 200  # so the survivor has applied the sign-up
    succeeds(*backup_words(six, at, tmp_path / "good"))

    cluster.kill(others[0])
    cluster.kill(others[1])
    # While the survivor leads with a lease, a backup is still a consistent cut.
    wait("the lease has ended", lambda: cluster.at(survivor, users[0]).get("/v1/reminders").status != 200)
    done = belfry(*backup_words(six, at, tmp_path / "doubtful"))
    assert done.returncode == 0 and DOUBT + ": there is no quorum for partitions " in done.stderr, done.stderr
    cluster.stop(survivor)
    with contextlib.closing(Node()) as node:
        succeeds("restore", tmp_path / "doubtful", "--data", node.data, "--key-file", six.key,
                 "--with-log", cluster.nodes[survivor].data, "--accept-loss")
        assert {"late0", "late1"} <= usernames(node.start().client(six.token), "/v1/users")

    assert f"no reachable node holds partitions {partitions}." in fails(*backup_words(six, at, tmp_path / "none"))
    cluster.stop(at)
    assert "this data directory does not hold partition" in fails(*backup_words(six, at, tmp_path / "none"))
    assert not (tmp_path / "none").exists()


@pytest.mark.soak
def test_partitions_move_during_backups(tmp_path):
    key = str(tmp_path / "key")
    succeeds("secret", key)
    with Cluster(6, *SMALL, "--secret-file", key, "--replace-after-s", "3600", "--copies", "all") as cluster:
        first = cluster.nodes[0]
        load, token = Load(), administrator(first, "boss").token
        for n in itertools.takewhile(lambda _: len(set(map(partition_of, load.files))) < PARTITIONS, range(200)):
            user = first.signup(f"user{n}")
            load.act(f"user{n}", user)
        for n in range(12):  # more than a pipe holds
            assert user.post("/v1/reminders", {"title": str(n), "content": "x" * 60_000}).status == 201

        def held(i):
            return held_backup(["--data", cluster.nodes[i].data, "--key-file", key], tmp_path / str(i), 1)

        def drops():
            return [node.log_text().count('"msg":"dropped a replica"') for node in cluster.nodes]

        # From the node's own state: the files of a partition that leaves are not safe.
        with held(0) as result:
            succeeds("copies", "3", "--data", first.data, "--yes")
            wait_for_sets(cluster, 2)
            cluster.wait("each node has dropped half", lambda: min(drops()) >= PARTITIONS // 2, 60)
        assert result.status == 1 and "a partition moved to other nodes meanwhile" in result.errors

        # Gathered: each node is a source of its own backup, and one becomes a spare.
        with contextlib.ExitStack() as stack:
            results = [stack.enter_context(held(i)) for i in range(6)]
            succeeds("copies", "5", "--data", first.data, "--yes")
            cluster.wait("a node holds nothing", lambda: max(drops()) >= PARTITIONS, 60)
        assert [result.status for result in results] == [0] * 6, [result.errors for result in results]
        with restored(tmp_path / str(drops().index(max(drops()))), key) as node:
            assert_is_cut(node, token, load.acknowledged(), load.names)
