"""From six nodes on each partition lives on a set of nodes, and moves when nodes join, leave, drain or stay lost."""
import functools
import json
import os
import shutil

import pytest

from comparisons import assert_never_differed, wait_compared
from harness import Cluster as BaseCluster, client as harness_client, wait
from harness.cli import belfry, operate
from releases import release_binary
from upgrading import upgrade_at_once

pytestmark = pytest.mark.needs("time")
PARTITIONS = 4
SMALL = ("--partitions", str(PARTITIONS), "--workers", "1", "--limits", "off")


class Cluster(BaseCluster):
    def wait(self, what, condition, timeout=60):
        """Polls rarely, because most conditions start a process."""
        return wait(what, condition, timeout, 0.2, self.diagnose)

    def view(self, i):
        return json.loads(operate(self.nodes[i], "nodes", "-o", "json"))

    def operate(self, i, *arguments):
        return operate(self.nodes[i], *arguments)

    def wait_placed(self, sets, among):
        """Waits until the data partitions have their voters `among` these nodes, and no learners. Unless `sets` is
        None, the voters must form so many disjoint sets. Returns the groups of voters, as sets of indexes."""
        index = {node.peer_listen: i for i, node in enumerate(self.nodes)}

        def placed():
            view = self.view(among[0])
            nodes = {node["id"]: index.get(node.get("address")) for node in view["nodes"] if node["reached"]}
            data = view["partitions"][1:]
            groups = {frozenset(nodes.get(voter) for voter in partition["voters"]) for partition in data}
            whole = all(len(group) == 3 and group <= set(among) for group in groups)
            idle = not any(partition["learners"] for partition in data)
            disjoint = sets is None or (len(groups) == sets and len(frozenset().union(*groups)) == sets * 3)
            return whole and idle and disjoint and view["settled"] and list(groups)
        return self.wait(f"the partitions are on {sets} sets of {among}", placed)

    def found_with(self, count):
        """Starts a cluster of the first nodes. The others join it when they are launched."""
        join = ",".join(node.peer_listen for node in self.nodes[:count])
        for node in self.nodes:
            node.flags += ["--join", join]
        self.start(range(count))


class Data:
    """A reminder and a file for each of several users, and so in most partitions."""

    def __init__(self, cluster, users=8):
        self.cluster, self.rounds = cluster, 0
        self.users = [self.insist(lambda: self.try_signup(f"user{n}")) for n in range(users)]
        self.files = [self.send(0, user, "/v1/files", b"of user %d" % n, "file", raw=True)["id"]
                      for n, user in enumerate(self.users)]
        self.write(0)

    def insist(self, attempt):
        return self.cluster.wait("the request is answered", attempt)

    def try_signup(self, name):
        try:
            return self.cluster.signup(0, name)
        except AssertionError as error:
            assert "signup: 50" in str(error)
            return None

    def answered(self, request):
        """Waits out elections, which are not the subject here."""
        def attempt():
            response = request()
            return response.status not in (503, 504) and [response]
        response = self.insist(attempt)[0]
        assert response.status < 300, response.text
        return response

    def send(self, i, user, path, body, key, **options):
        client = self.cluster.at(i, user)
        return self.answered(lambda: client.post(path, body, headers={"Idempotency-Key": key}, **options)).json

    def write(self, i):
        for user in self.users:
            self.send(i, user, "/v1/reminders", {"title": str(self.rounds)}, f"round-{self.rounds}")
        self.rounds += 1

    def check(self, *nodes):
        for i in nodes:
            for n, user in enumerate(self.users):
                client = self.cluster.at(i, user)
                reminders = self.answered(lambda: client.get("/v1/reminders")).json["items"]
                assert sorted(reminder["title"] for reminder in reminders) == [str(r) for r in range(self.rounds)]
                assert self.answered(lambda: client.get("/v1/files/" + self.files[n])).body == b"of user %d" % n


def test_three_nodes_grow_to_six_and_shrink_to_the_other_three():
    with Cluster(6, *SMALL, "--replace-after-s", "3600", start=False) as cluster:
        cluster.found_with(3)
        data = Data(cluster)
        assert cluster.operate(0, "copies").startswith("copies = 3:")
        cluster.start()
        first, second = cluster.wait_placed(2, range(6))
        assert "one node in each set" in next(cluster.logged("partitions are spread over sets of nodes", 0))[1]
        data.write(5)
        data.check(min(first), min(second))

        for i in first:  # a whole set at once
            cluster.operate(min(second), "remove", cluster.nodes[i].peer_listen, "--yes")
        cluster.wait("the nodes have left", lambda: len(cluster.view(min(second))["nodes"]) == 3)
        for i in first:
            cluster.stop(i)
        cluster.wait_placed(1, sorted(second))
        data.write(min(second))
        data.check(*second)
        wait_compared([cluster.nodes[i] for i in second], range(PARTITIONS + 1))
        cluster.stop_all()
        assert_never_differed(cluster.nodes)


@pytest.mark.release
def test_the_copies_of_a_lost_node_come_back_without_an_operator():
    with Cluster(6, *SMALL, "--replace-after-s", "2", start=False) as cluster:
        for i, node in enumerate(cluster.nodes):
            node.flags += ["--zone", "abc"[i % 3]]
        cluster.start()
        data = Data(cluster)
        sets = cluster.wait_placed(2, range(6))
        assert all({i % 3 for i in group} == {0, 1, 2} for group in sets)
        cluster.wait("a zone may fail", lambda: cluster.view(0)["zone_loss_tolerated"])

        cluster.kill(5)
        cluster.wait_placed(None, range(5))
        cluster.wait("another node may fail", lambda: cluster.view(0)["failures_tolerated"] == 1)
        data.write(0)

        shutil.rmtree(cluster.nodes[5].data)  # it returns with a new disk, and so as another node
        cluster.launch(5)
        assert set(cluster.wait_placed(2, range(6))) == set(sets)
        assert not list(cluster.logged("every node holds all partitions again", 0))

        cluster.operate(0, "drain", cluster.nodes[4].peer_listen)
        cluster.wait_placed(None, [0, 1, 2, 3, 5])
        cluster.operate(0, "drain", cluster.nodes[4].peer_listen, "--off")
        assert set(cluster.wait_placed(2, range(6))) == set(sets)
        data.check(4, 5)


@pytest.mark.release
def test_a_new_disk_is_not_ready_before_the_spare_has_taken_its_place():
    with Cluster(7, *SMALL, "--replace-after-s", "3600", "--move-rate-mib", "1", start=False) as cluster:
        cluster.start()
        data = Data(cluster)
        for n, user in enumerate(data.users * 4):  # so that a move takes some time
            data.send(0, user, "/v1/reminders", {"title": "large", "content": os.urandom(30000).hex()}, f"large-{n}")
        replaced = min(cluster.wait_placed(2, range(7))[0])
        cluster.stop(replaced)
        shutil.rmtree(cluster.nodes[replaced].data)
        cluster.launch(replaced)
        cluster.wait_ready(replaced, timeout=60)
        view = cluster.view(replaced)
        members = {node["id"] for node in view["nodes"] if node["reached"]}
        assert [len(members.intersection(partition["voters"])) for partition in view["partitions"][1:]] == [3] * 4


@pytest.mark.old_releases
@pytest.mark.release
def test_an_upgraded_cluster_keeps_all_copies_until_an_administrator_changes_that(monkeypatch):
    release = release_binary("0.1.0")
    monkeypatch.setattr(harness_client, "observers", [])  # the release's responses need not fit today's description
    with Cluster(6, *SMALL, start=False) as cluster:
        for node in cluster.nodes:
            node.binary = release
        cluster.start()
        data = Data(cluster)
        upgrade_at_once(cluster, "--copies", "3", "--replace-after-s", "3600")
        assert "run belfry copies 3" in cluster.wait(
            "the flag is reported", lambda: next(cluster.logged("--copies is ignored", 0), None))[1]
        assert cluster.operate(0, "copies").startswith("copies = all:")
        assert cluster.view(0)["sets"] == 0

        cluster.operate(0, "copies", "3")
        cluster.wait_placed(2, range(6))
        data.write(1)
        cluster.operate(0, "copies", "all")
        cluster.wait("every node holds everything", lambda: all(
            len(partition["voters"]) == 5 and len(partition["learners"]) == 1
            for partition in cluster.view(0)["partitions"]))
        data.check(0, 5)


@pytest.mark.release
def test_gateways_bootstrap_with_the_others_and_get_no_data_and_no_vote():
    with Cluster(3, *SMALL, start=False) as cluster:
        for node in cluster.nodes[1:]:
            node.flags.append("--gateway")
        cluster.start()
        Data(cluster, users=1).check(1, 2)
        # Each node refreshes its view on its own tick, so a gateway can be ready before the founder lists it.
        cluster.wait("the founder lists all nodes", lambda: len(cluster.view(0)["nodes"]) == 3)
        system, *others = cluster.view(0)["partitions"]
        assert (len(system["voters"]), len(system["learners"])) == (1, 2)
        assert all(partition["voters"] == system["voters"] and not partition["learners"] for partition in others)


@pytest.mark.soak
def test_a_recreated_topic_does_not_depend_on_its_former_partitions():
    with Cluster(7, *SMALL, "--replace-after-s", "3600", start=False) as cluster:
        cluster.nodes[6].flags.append("--gateway")
        cluster.start()
        lost, _ = cluster.wait_placed(2, range(6))
        data = Data(cluster, users=1)
        client = cluster.nodes[6].client(data.users[0].token)
        topics = [f"/v1/topics/topic{i}" for i in range(8)]
        for topic in topics:
            for method, path, body in (("PUT", topic, {"partitions": PARTITIONS}),
                                       ("POST", topic + "/groups/g/receive", {}), ("DELETE", topic, None),
                                       ("PUT", topic, {"partitions": 1})):
                assert data.answered(functools.partial(client.request, method, path, body)).status < 300
        for i in sorted(lost)[:2]:
            cluster.kill(i)
        batch = {"messages": [{"body": "job"}]}
        served = cluster.wait("a topic is served", lambda: next(
            (topic for topic in topics if client.post(topic + "/messages", batch).status == 201), None))
        cluster.wait("it delivers", lambda: client.post(served + "/groups/g/receive", {}).json.get("messages"), 20)


@pytest.mark.release
@pytest.mark.parametrize("arguments, complaint", [
    (["serve", "--copies", "4"], "'4' is not 3, 5 or all"),
    (["serve", "--zone", "rack 1"], "'rack 1' is not a name"),
    (["serve", "--gateway"], "needs --join")])
def test_bad_settings_are_refused(arguments, complaint, tmp_path):
    done = belfry(*arguments, "--data", tmp_path, "--check-config")
    assert done.returncode != 0 and complaint in done.stdout + done.stderr
