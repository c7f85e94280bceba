"""Empty nodes bootstrap no cluster beside one that calls them, and no message advises erasing the data.

The situations follow reports about other systems: new servers outvote the last old one (hashicorp/raft 122), all seed
nodes are wiped together (Redpanda 6744), and a bootstrap flag stays in the settings (SeaweedFS 10880).
"""
import contextlib
import http.client
import shutil
import time
import uuid

import pytest

from harness import Cluster, settings
from harness.cli import belfry, operate, succeeds

pytestmark = [pytest.mark.failover, pytest.mark.needs("time")]
ADA = {"username": "ada", "email": "ada@example.org", "password": "correct horse"}
DECIDE_S = 3  # an empty node listens for two seconds


@pytest.fixture(autouse=True)
def listening(monkeypatch):
    monkeypatch.delenv(settings.JOIN_IS_COMPLETE)


class Site(Cluster):
    """--join names only the first nodes."""

    def __init__(self, count, named):
        super().__init__(count, "--partitions", "1", "--workers", "1", start=False)
        self.backup = (self.nodes[0].dir + "/backup", "--key-file", self.nodes[0].dir + "/key")
        succeeds("secret", self.backup[-1])
        for node in self.nodes:
            node.flags[1] = ",".join(each.peer_listen for each in self.nodes[:named])

    def begin(self, *which):
        self.start(which)
        self.wait("ada signs up", lambda: self.sign_up_ada(0) in (201, 409))
        operate(self.nodes[0], "backup", *self.backup)

    def wipe(self, *which):
        for i in which:
            self.kill(i)
            shutil.rmtree(self.nodes[i].data)

    def restore(self, i):
        operate(self.nodes[i], "restore", *self.backup, "--accept-loss")  # it may be from before all elections
        self.launch(i)
        self.wait("the restored node runs", lambda: self.get(i, "/metrics")[0] == 200)

    def sign_up_ada(self, i):
        with contextlib.closing(self.nodes[i].client()) as client:
            with contextlib.suppress(OSError, http.client.HTTPException):
                return client.post("/v1/auth/signup", ADA).status

    def knows_ada(self, i):
        """By the node's first definite response."""
        return self.wait("a sign-up is decided", lambda: {self.sign_up_ada(i)} & {201, 409}) == {409}

    def wait_says(self, i, words):
        self.wait(f"node {i} says: {words}", lambda: words in self.get(i, "/readyz")[1])

    def messages(self, i):
        node = self.nodes[i]
        return node.probe("/readyz")[1] + belfry("status", "--data", node.data).stdout + node.log_text()

    def lose_the_majority(self):
        """Of three nodes. The two of --join wait for the third."""
        self.begin()
        self.wipe(0, 1)
        self.wait_says(2, "has no leader")
        for i in (0, 1):
            self.launch(i)
        for i in (0, 1):
            self.wait_says(i, f"waiting for {self.nodes[2].peer_listen}, which has data")


def test_empty_nodes_join_a_restored_one_that_join_does_not_name():
    with Site(4, named=2) as site:
        site.begin(0, 1)
        site.wipe(0, 1)
        site.restore(2)
        site.wait_says(2, "start them, even if they are empty")  # without --join it would call nobody
        site.start()
        assert all(site.knows_ada(i) for i in range(4))


@pytest.mark.parametrize("flags", [[], ["--bootstrap"]])
def test_the_only_node_of_join_rejoins_after_losing_its_disk(flags):
    with Site(3, named=1) as site:
        site.begin()
        site.wipe(0)
        site.wait("the others have a leader", lambda: 0 in site.leads(1) | site.leads(2))
        site.nodes[0].launch(*flags)
        assert site.knows_ada(0)
        site.wait_ready()


def test_empty_nodes_wait_for_a_survivor_also_while_it_is_restored():
    with Site(3, named=2) as site:
        site.lose_the_majority()
        assert "empty data directory" not in site.messages(2)
        site.wipe(2)
        time.sleep(DECIDE_S)
        assert site.sign_up_ada(0) == 503
        site.restore(2)
        assert site.knows_ada(0) and site.knows_ada(1)


def test_erasing_the_last_survivor_starts_afresh():
    with Site(3, named=2) as site:
        site.lose_the_majority()
        site.wipe(2)
        site.start()
        assert not site.knows_ada(2)


def test_bootstrap_abandons_a_survivor_which_keeps_its_data():
    with Site(3, named=2) as site:
        site.lose_the_majority()
        site.kill(0)
        time.sleep(10)  # until then the survivor's cluster may only be in an election, and would fence a new one
        site.nodes[0].launch("--bootstrap")
        assert not site.knows_ada(1)
        site.wait_says(2, "keep its data")
        assert "empty data directory" not in site.messages(2)


@pytest.mark.parametrize("chosen", [min, max])
def test_bootstrap_works_on_either_of_two_waiting_nodes(chosen):
    with Site(3, named=3) as site:
        for i in (0, 1):
            site.launch(i)
            site.wait_says(i, "waiting for")
        i = chosen((0, 1), key=lambda i: uuid.UUID(site.nodes[i].identity()).bytes[::-1])  # the replica number
        site.kill(i)
        site.nodes[i].launch("--bootstrap")
        site.wait_ready(0, 1)
        assert site.nodes[0].identity("cluster") == site.nodes[1].identity("cluster")


def test_a_leftover_gateway_prevents_no_bootstrap():
    with Site(2, named=1) as site:
        site.nodes[1].flags.append("--gateway")
        site.begin()
        site.wipe(0)
        site.launch(0)
        site.wait_says(1, "belongs to another cluster")
        assert not site.knows_ada(0)


def test_a_restored_node_that_comes_after_an_empty_cluster_keeps_its_data():
    with Site(3, named=2) as site:
        site.begin(0, 1)
        site.wipe(0, 1)
        site.start([0, 1])
        site.restore(2)
        site.wait_says(2, "is fenced; keep its data")
        assert "empty data directory" not in site.messages(2)
        site.wipe(0, 1)
        site.stop(2)
        site.launch(2)
        site.wait_says(2, "checking whether")
        site.start()
        assert site.knows_ada(0)
