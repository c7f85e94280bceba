"""Most or all nodes of a cluster halt for some seconds (SIGSTOP: a host that hangs, a virtual machine that is moved), while
clients write and read at each of them. When the nodes go on, nobody sees an old state, nothing acknowledged is lost, and
the cluster serves again by itself."""
import http.client
import os
import random
import threading
import time

import pytest

from belfry import halt
from cluster import ClusterTest

pytestmark = pytest.mark.needs("time")
SEED = int(os.environ.get("SEED", str(random.randrange(1 << 30))))
ROUNDS = int(os.environ.get("ROUNDS", "5"))
RECENT, PAGE = 60, 200  # every read must show the reminders made last, if its page goes back that far


class Clients:
    """A writer and a reader at each node."""

    def __init__(self, cluster, user):
        self.cluster, self.user, self.running = cluster, user, True
        self.made, self.read, self.old = [], 0, []
        self.threads = [threading.Thread(target=self.run, args=(what, i)) for i in range(len(cluster.nodes)) for what in (self.write, self.look)]

    def run(self, what, i):
        client = self.cluster.at(i, self.user)
        while self.running:
            try:
                good = what(i, client)
            except (OSError, http.client.HTTPException):
                good = False
            time.sleep(0.005 if good else 0.05)

    def write(self, i, client):
        answer = client.post("/v1/reminders", {"title": "made at %d" % i})
        if answer.status == 201:
            self.made.append(answer.json["id"])
        return answer.status == 201

    def look(self, i, client):
        acknowledged = set(self.made[-RECENT:])
        answer = client.get("/v1/reminders?limit=%d" % PAGE)
        if answer.status == 200:
            self.read += 1
            shown = {r["id"] for r in answer.json["items"]}
            oldest = min(shown) if len(shown) == PAGE else ""  # many more may have been made while this was asked
            self.old += ["node %d does not show %s" % (i, id_) for id_ in acknowledged - shown if id_ > oldest]
        return answer.status == 200

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.running = False
        for thread in self.threads:
            thread.join()


class Halts(ClusterTest):
    def all_at_once(self, cluster, clients, which, askers):
        for i in which:
            cluster.nodes[i].go_on()

    def the_leader_last(self, cluster, clients, which, askers):
        """It is asked before it can know that another one leads: requests on open connections are the first that it reads."""
        for i in which[1:]:
            cluster.nodes[i].go_on()
        made = len(clients.made)
        cluster.wait("the others take writes", lambda: len(clients.made) > made + 3)
        asked = [threading.Thread(target=clients.look, args=(which[0], asker)) for asker in askers]
        for thread in asked:
            thread.start()
        time.sleep(0.1)
        cluster.nodes[which[0]].go_on()
        for thread in asked:
            thread.join()

    def test_a_majority_halts_and_goes_on(self):
        print("seed", SEED)
        chance, cluster = random.Random(SEED), self.cluster()
        user = cluster.signup(0, "ada")
        partition = int(user.user["id"].split("-")[2][1:], 16)
        with Clients(cluster, user) as clients:
            for n in range(ROUNDS):
                cluster.wait("there are reads and writes", lambda: len(clients.made) > 20 * (n + 1) and clients.read > 5 * (n + 1))
                leader = cluster.leader(partition)
                others = chance.sample([i for i in range(3) if i != leader], 2 if n % 4 == 3 else 1)
                askers = [cluster.at(leader, user) for _ in range(10)]
                for asker in askers:
                    self.expect(asker.get("/v1/reminders?limit=1"), 200)
                halt(*(cluster.nodes[i].process.pid for i in (leader, *others)))
                time.sleep(chance.choice((0.3, 1, 3)))
                made = len(clients.made)
                (self.the_leader_last if n % 2 == 0 else self.all_at_once)(cluster, clients, (leader, *others), askers)
                cluster.wait("it takes writes again", lambda: len(clients.made) > made + 3)
                cluster.wait_ready()
                self.assertEqual(clients.old[:3], [])
        kept = {r["id"] for r in self.list_all(cluster.at(chance.randrange(3), user))}
        self.assertEqual(set(clients.made) - kept, set(), "acknowledged and gone")

    def test_what_came_meanwhile_is_answered(self):
        """A node that halted for longer than it may be without contact reads its clients' requests first, and then hears the others."""
        cluster = self.cluster()
        user = cluster.signup(0, "bea")
        node = (cluster.leader(0) + 1) % 3
        askers = [cluster.at(node, user) for _ in range(10)]
        for seconds in (1.2, 4):
            cluster.wait_ready()
            self.assertEqual([asker.get("/v1/reminders").status for asker in askers], [200] * len(askers))
            answers = []
            cluster.nodes[node].halt()
            time.sleep(seconds)
            threads = [threading.Thread(target=lambda asker: answers.append(asker.get("/v1/reminders").status), args=(asker,)) for asker in askers]
            for thread in threads:
                thread.start()
            time.sleep(0.1)
            cluster.nodes[node].go_on()
            for thread in threads:
                thread.join()
            self.assertEqual(answers, [200] * len(askers))
