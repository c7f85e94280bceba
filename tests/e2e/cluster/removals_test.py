"""A cluster replaces any minority of its disks by itself, and no removal takes a vote that a quorum needs."""
import json
import os
import shutil
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from accounts import administrator
from harness import Cluster as BaseCluster, wait
from harness.cli import belfry, operate
from rig import layout
from rig.simulation import world

pytestmark = [pytest.mark.failover, pytest.mark.needs("time")]
SMALL = ("--partitions", "2", "--workers", "1", "--replace-after-s", "3600")
LOOPBACK = 31  # LOOPBACK_MACHINE of tests/simulation


def soak(*values):
    return pytest.param(*values, marks=pytest.mark.soak)


class Cluster(BaseCluster):
    def __init__(self, count, *flags, later=0):
        """Starts `count` nodes. The `later` ones join when they are launched."""
        super().__init__(count + later, *SMALL, *flags, start=False)
        self.founders = range(count)
        for node in self.nodes:
            node.flags += ["--join", ",".join(other.peer_listen for other in self.nodes[:count])]

    def __enter__(self):
        try:
            self.start(self.founders)
            self.wait_upgraded()
            self.wait_members(self.founders)
            self.user = self.signup(0, "amy")
            self.write(0)
        except BaseException:
            self.close()
            raise
        return self

    def wait(self, what, condition, timeout=30):
        """Polls rarely, because most conditions start a process."""
        return wait(what, condition, timeout, 0.25, self.diagnose)

    def view(self, i):
        return json.loads(operate(self.nodes[i], "nodes", "-o", "json"))

    def voters(self, partition):
        ids = self.view(self.running()[0])["partitions"][partition]["voters"]
        return [i for i in self.running() if self.nodes[i].identity() in ids]

    def wait_members(self, members):
        """Waits until these are the members, and every group has all its voters."""
        def is_whole():
            view, ids = self.view(members[0]), {self.nodes[i].identity() for i in members}
            system = 3 if len(ids) == 4 else min(len(ids), 5)
            data = int(view["copies"]) if view["sets"] else system
            return ({node["id"] for node in view["nodes"]} == ids and view["settled"]
                    and [len(ids & set(p["voters"])) for p in view["partitions"]] == [system, data, data])
        self.wait_ready(*members)
        self.wait(f"the members are {members}", is_whole)

    def remove(self, i, at, status=0):
        return belfry("remove", self.nodes[i].identity(), "--yes", "--data", self.nodes[at].data, status=status)

    def write(self, i):
        client = self.at(i, self.user)
        self.wait("a write succeeds", lambda: client.post("/v1/reminders", {"title": "t"}).status == 201)

    def lose(self, *nodes):
        for i in nodes:
            self.kill(i)
        for i in self.running():
            self.wait("the loss is noticed", lambda: sum(not n["reached"] for n in self.view(i)["nodes"]) == len(nodes))
        self.wait_led(3)

    def advises_deletion(self, i):
        return "stop it and delete" in self.get(i, "/readyz?verbose")[1] + self.nodes[i].log_text()


def wipe(node):
    shutil.rmtree(node.data)


def corrupt(node):
    os.truncate(f"{node.data}/durable", 60)


# ---- lost disks ----

@pytest.mark.parametrize("size, copies, fault", [
    (5, "3", wipe), soak(5, "3", corrupt), soak(6, "5", wipe), soak(6, "5", corrupt), soak(7, "all", wipe)])
def test_two_of_five_voters_lose_their_disks(size, copies, fault):
    with Cluster(size, "--copies", copies) as cluster:
        leader = cluster.leader(1)  # the next leader has never heard from the other lost voter
        lost = [leader, next(i for i in cluster.voters(1) if i != leader)]
        cluster.lose(*lost)
        for i in lost:
            fault(cluster.nodes[i])
        cluster.start()
        cluster.wait_members(range(size))
        cluster.lose(*[i for i in cluster.voters(1) if i not in lost][:2])
        cluster.write(leader)


@pytest.mark.soak
@pytest.mark.parametrize("fault", [wipe, corrupt])
def test_each_set_loses_a_disk(fault):
    with Cluster(6) as cluster:
        lost = [min(set(cluster.voters(p)) & set(cluster.voters(0))) for p in (1, 2)]
        cluster.lose(*lost)
        for i in lost:
            fault(cluster.nodes[i])
        cluster.start()
        cluster.wait_members(range(6))
        cluster.write(lost[0])


def test_a_disk_is_replaced_while_a_sixth_node_joins():
    with Cluster(5, later=1) as cluster:
        cluster.lose(4)
        wipe(cluster.nodes[4])
        cluster.nodes[5].launch()
        cluster.wait("the sixth is listed", lambda: len(cluster.view(0)["nodes"]) == 6)
        cluster.start()
        cluster.wait_members(range(6))
        cluster.write(4)


def test_a_disk_is_replaced_while_the_other_nodes_drain():
    with Cluster(3) as cluster:
        cluster.lose(2)
        for node in cluster.nodes[:2]:
            operate(node, "drain", node.identity())
        wipe(cluster.nodes[2])
        cluster.launch(2)
        cluster.wait_ready(2)


def test_a_corrupt_node_that_boots_first_recovers_once_the_others_have_a_majority():
    with Cluster(3) as cluster:
        node, identity = cluster.nodes[0], cluster.nodes[0].identity()
        cluster.stop_all()
        corrupt(node)
        cluster.launch(1)
        for stops in (True, False):
            cluster.launch(0)
            cluster.wait("it is read-only", lambda: "[-] damage" in cluster.get(0, "/readyz")[1])
            advice = cluster.get(0, "/readyz?verbose")[1]
            if stops:
                cluster.stop(0)
        assert node.identity() == identity
        cluster.start()
        cluster.wait_members(range(3))
        cluster.write(0)
        assert "start the other nodes" in advice


# ---- removals ----

def test_a_node_that_the_majority_needs_is_not_removed_but_a_dead_one_is():
    with Cluster(3) as cluster:
        cluster.lose(2)
        for at in (0, 1):
            refusal = cluster.remove(1, at, status=1).stderr
            assert f"no live majority. First start, repair or remove {cluster.nodes[2].peer_listen}" in refusal
        for _ in range(2):
            cluster.remove(2, at=0)
        cluster.wait_members([0, 1])
        assert "below two voters" in cluster.remove(1, at=0, status=1).stderr
        cluster.write(1)
        assert not cluster.advises_deletion(1)


@pytest.mark.needs("simulation")
@pytest.mark.parametrize("seeds", [3, 1])
def test_a_node_that_is_just_joining_refuses_a_removal_too(request, seeds):
    """It can read the cluster's rows before it has listed the members, and list them before it has links to all."""
    with Cluster(3, later=1) as cluster:
        cluster.lose(2)
        world.set_route(LOOPBACK, LOOPBACK, [world.Route(delay_s=0.002)])
        request.addfinalizer(lambda: world.set_route(LOOPBACK, LOOPBACK, []))
        leader = cluster.leader(0)
        gateway, path = cluster.nodes[3], f"/nodes/{cluster.nodes[1 - leader].identity()}"
        join = ",".join(cluster.nodes[i].peer_listen for i in (leader, 1 - leader, 2)[:seeds])
        gateway.flags += ["--gateway", "--join", join]
        gateway.launch()
        statuses = []

        def ask_again():
            pool.submit(lambda: statuses.append(layout.request(gateway, "DELETE", path)[0]))
            return any(0 < status < 500 for status in statuses)
        with ThreadPoolExecutor(60) as pool:
            wait("a request is judged", ask_again, 30, 0.01)
        assert {status for status in statuses if 0 < status < 500} == {409}
        cluster.write(1)


def test_the_only_node_is_not_removed(node):
    response = administrator(node).delete(f"/v1/cluster/nodes/{node.identity()}")
    assert (response.status, response.code) == (409, "conflict")
    assert "First add a node" in response.json["detail"]


@pytest.mark.parametrize("size, statuses", [(3, [204, 409]), (4, [204, 204]), soak(6, [204] * 4 + [409])])
def test_concurrent_removals_are_judged_one_after_the_other(size, statuses):
    with Cluster(size) as cluster, ThreadPoolExecutor(size) as pool:
        admin, asked = administrator(cluster.nodes[0]), cluster.voters(0)[:len(statuses)]
        staying = min(set(range(size)) - set(asked))

        def remove(i):
            path = f"/v1/cluster/nodes/{cluster.nodes[i].identity()}"
            return cluster.at(staying, admin).delete(path, headers={"Idempotency-Key": f"remove-{i}"}).status
        results = dict(zip(asked, pool.map(remove, asked)))
        assert sorted(results.values()) == statuses
        cluster.wait_members([i for i in range(size) if results.get(i) != 204])


def test_a_removal_waits_if_another_node_fails_meanwhile():
    with Cluster(3, later=1) as cluster:
        for node in cluster.nodes[1:3]:
            operate(node, "drain", node.identity())
        cluster.wait("node 0 leads everything", lambda: len(cluster.leads(0)) == 3)
        cluster.remove(0, at=0)
        cluster.lose(2)
        operate(cluster.nodes[1], "drain", cluster.nodes[1].identity(), "--off")
        cluster.wait("it has handed over", lambda: len(cluster.leads(1)) == 3)
        advice = f"Keep {cluster.nodes[0].peer_listen} running: the removal waits"
        cluster.wait("the wait is explained", lambda: all(advice in cluster.view(i)["advice"] for i in (0, 1)))
        cluster.write(1)
        assert not cluster.advises_deletion(0)

        cluster.launch(3)
        cluster.wait("the removal ends", lambda: cluster.advises_deletion(0))
        cluster.kill(0)
        cluster.write(1)


@pytest.mark.soak
def test_two_dead_nodes_of_five_are_removed():
    with Cluster(5) as cluster:
        lost = [cluster.leader(0), (cluster.leader(0) + 1) % 5]
        cluster.lose(*lost)
        for i in lost:
            cluster.remove(i, at=cluster.running()[0])
        cluster.wait_members(cluster.running())


@pytest.mark.parametrize("size, count, delay_s", [
    (5, 1, 0), soak(5, 1, 2), soak(5, 1, 2.5), soak(2, 1, 0), soak(2, 2, 0), soak(3, 1, 0), soak(3, 3, 0),
    soak(4, 1, 0), soak(4, 2, 0), soak(6, 1, 0), soak(7, 1, 0)])
def test_old_nodes_are_removed_as_soon_as_new_ones_are_listed(size, count, delay_s):
    with Cluster(size, later=count) as cluster:
        for i in range(size, size + count):
            cluster.launch(i)
        cluster.wait("they are listed", lambda: len(cluster.view(size - 1)["nodes"]) == size + count)
        time.sleep(delay_s)  # six nodes form sets after two seconds
        for i in range(count):
            cluster.remove(i, at=size - 1)
        cluster.wait_ready(size)
        cluster.wait("they have left", lambda: len(cluster.view(size)["nodes"]) == size)
        for i in range(count):
            cluster.wait("it may be stopped", lambda: cluster.advises_deletion(i))
            cluster.kill(i)
        cluster.wait_members(cluster.running())
        cluster.write(size)
