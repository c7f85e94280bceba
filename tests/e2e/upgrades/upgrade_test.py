"""Releases that meet: build/belfry, and build/belfry_next, which is one command version ahead and has one of each of what
a release may add (tests/next/next.c): a command, a joined one, alarms, tables. Nodes are upgraded one at a time
under load, and set back again as far as docs/operations/upgrading.md says."""
import os
import shutil
import threading
import time

import pytest

import openapi
from belfry import BINARY, SLOW, Node
from cluster import ClusterTest
from harness import wait
from harness.cli import belfry, succeeds

OLD = BINARY
NEW = os.environ.get("BELFRY_NEXT", OLD + "_next")
PAUSES = ("no_quorum", "overloaded", "shutting_down")  # how long leaders are missed is tools/drill's to judge


def own_release():
    return succeeds("version").split()[1]


def launch(node, binary):
    node.binary = binary
    node.launch()


class Load(threading.Thread):
    """One client at one node: makes reminders, and calls what is new after each. A pause is waited for, under the same
    Idempotency-Key; while its node is away it waits for that."""

    def __init__(self, node, token):
        super().__init__(daemon=True)
        self.node, self.token, self.ends = node, token, False
        self.pauses = PAUSES
        self.made, self.refused, self.failed = [], 0, []
        self.added = self.unknown = self.calls = 0

    def ask(self, path, body=None, key=None):
        """None: there is no answer, or the node was not there."""
        client = self.node.client(self.token)
        try:
            return client.post(path, body, headers={"Idempotency-Key": key} if key else None)
        except OSError:
            return None
        except Exception as error:  # http.client's: the connection ended within an answer
            return None if "http.client" in type(error).__module__ else self.failed.append(repr(error))
        finally:
            client.close()

    def make(self, title):
        while True:
            answer = self.ask("/v1/reminders", {"title": title}, title)
            if answer is None or (answer.status == 503 and answer.code in self.pauses) or answer.status == 504:
                if self.ends:
                    return
                time.sleep(0.05)
                continue
            if answer.status == 201:
                self.made.append(title)
            else:
                self.failed.append(answer.text)
            return

    def add(self):
        answer = self.ask("/v1/next" if self.calls % 2 else "/v1/next/joined")
        self.calls += 1
        if answer is None or answer.status == 504:
            self.unknown += 1
        elif answer.status == 200:
            self.added += 1
        elif answer.status == 503 and answer.code == "upgrading":
            self.refused += 1
        elif answer.status != 404 and not (answer.status == 503 and answer.code in self.pauses):  # 404: the release before
            self.failed.append(answer.text)

    def run(self):
        while not self.ends:
            self.make("%d-%d" % (self.node.port, self.calls))
            self.add()
            time.sleep(0.03)


class Upgrade(ClusterTest):
    def setUp(self):
        # Two binaries, two descriptions: what the one does not know is looked up nowhere.
        check = openapi.check
        openapi.check = lambda *args: None
        self.addCleanup(setattr, openapi, "check", check)

    def status(self, node):
        return belfry("status", "--data", node.data).stdout

    def change(self, cluster, i, binary):
        cluster.stop(i)
        launch(cluster.nodes[i], binary)
        cluster.wait_ready(i)

    def upgrading(self, cluster, i, client):
        """What a new node says to what the old ones do not know."""
        def refused():
            answer = cluster.at(i, client).post("/v1/next")
            return answer.status == 503 and answer.code == "upgrading" and answer.json["detail"]
        return cluster.wait("node %d refuses what is new" % i, refused)

    def outdated(self, node):
        """What an old binary says of what a new one wrote."""
        until, text = time.monotonic() + 20 * SLOW, ""
        while "9.0.0" not in text and time.monotonic() < until:
            time.sleep(0.05)
            text = self.status(node)
        self.assertRegex(text, r"^\[-\] version: (entry \d+ of partition \d|the cluster) needs belfry 9\.0\.0, this is \S+: "
                               r"start the newer release; the data is intact\nadvice: This release is too old .*\n$")

    @pytest.mark.needs("time")
    def test_cluster(self):
        cluster = self.cluster(3, "--partitions", "4")
        nodes = cluster.nodes
        client = cluster.signup(0, "ada")
        load = [Load(node, client.token) for node in nodes]
        for each in load:
            each.start()
        # The first one, back, and again: until the last one is new, nothing is there that the old ones do not know.
        self.change(cluster, 0, NEW)
        text = self.upgrading(cluster, 0, client)
        self.assertRegex(text, r"^add_next needs belfry 9\.0\.0 on all nodes; older: ")
        self.assertIn(self.node_id(nodes[1]), text)
        self.change(cluster, 0, OLD)
        self.change(cluster, 0, NEW)
        self.change(cluster, 1, NEW)
        # One that is lost counts with what it was.
        cluster.kill(2)
        release = own_release()
        cluster.wait("the lost one is named", lambda: self.node_id(nodes[2]) + f" ({release}, unreachable: belfry remove it if it is permanently lost)" in
                     self.upgrading(cluster, 0, client))
        self.assertEqual(cluster.at(0, client).get("/v1/next").code, "upgrading")
        self.operator(nodes[0], "upgrade", "hold")
        launch(nodes[2], NEW)
        cluster.wait_ready(2)
        self.held(cluster, client)
        self.change(cluster, 1, OLD)  # so the way back is open although all were new
        self.change(cluster, 1, NEW)
        self.held(cluster, client)
        # One is away when it is finished, and comes back as an old one: nobody could see that before.
        cluster.stop(1)
        self.operator(nodes[0], "upgrade", "finish")
        load[1].pauses = (*PAUSES, "outdated")
        for i in (0, 2):
            cluster.wait("node %d does what is new" % i, lambda: cluster.at(i, client).post("/v1/next").status == 200)
        cluster.wait("both alarms have come", lambda: (lambda a: a.status == 200 and a.json["rung"] and a.json["swept"])(
            cluster.at(0, client).get("/v1/next")))
        self.back(cluster, client)
        for each in load:
            cluster.wait("the load goes on", lambda: each.failed or len(each.made) > 10)
            each.ends = True
        for each in load:
            each.join()
        self.check(cluster, client, load)
        cluster.stop_all()

    def held(self, cluster, client):
        cluster.wait("it is held", lambda: "all nodes have it, but the upgrade is on hold" in self.upgrading(cluster, 2, client))

    def back(self, cluster, client):
        """Set back after that, a node is outdated, and whole; the others go on."""
        node = cluster.nodes[1]
        launch(node, OLD)
        cluster.wait("it stops before an entry", lambda: "[-] version: entry " in cluster.get(1, "/readyz")[1])
        self.outdated(node)
        self.assertEqual(cluster.get(1, "/readyz")[0], 503)
        self.assertEqual(cluster.at(1, client).get("/v1/reminders").code, "outdated")
        self.assertEqual(cluster.leads(1), set())
        cluster.wait("the others see it", lambda: " outdated " in self.operator(cluster.nodes[0], "nodes"))
        cluster.wait("the others go on", lambda: cluster.at(0, client).post("/v1/next").status == 200)
        # Nor is a new node of the old release taken in.
        newcomer = Node(*node.flags)
        self.addCleanup(newcomer.close)
        launch(newcomer, OLD)
        newcomer.wait_for_exit(1)
        self.assertIn("needs belfry 9.0.0", newcomer.log_text())
        self.change(cluster, 1, NEW)

    def check(self, cluster, client, load):
        for i, each in enumerate(load):
            self.assertEqual(each.failed, [], "at node %d" % i)
            self.assertTrue(each.refused > 0 or i == 2, "at node %d" % i)  # with the last one's start all is known
        made = [title for each in load for title in each.made]
        found = [r["title"] for r in self.list_all(cluster.at(0, client))]
        self.assertEqual(sorted(set(made) - set(found)), [], "lost")
        self.assertEqual(len(found), len(set(found)), "made twice")
        print("%d reminders, %d refused as upgrading, %d added by the new operations" %
              (len(made), sum(e.refused for e in load), sum(e.added for e in load)))
        counts = {cluster.at(i, client).get("/v1/next").json["count"] for i in range(3)}
        self.assertEqual(len(counts), 1)
        self.assertGreaterEqual(counts.pop(), sum(e.added for e in load))
        for node in cluster.nodes:
            text = node.log_text()
            self.assertNotRegex(text, "damage|is corrupt|corruption detected|a corrupt |CHECK failed|Sanitizer")

    def test_a_restart_runs_the_binary_that_is_there_by_then(self):
        node = Node("--partitions", "4")
        self.addCleanup(node.close)
        binary, new = node.dir + "/belfry", node.dir + "/new"
        shutil.copy(OLD, binary)
        node.binary = binary
        node.start()
        pid = node.process.pid
        shutil.copy(NEW, new)
        os.rename(new, binary)  # as packages do it
        self.assertIn(f" {own_release()}\n", self.operator(node, "nodes"))
        self.assertIn("is restarted", self.operator(node, "restart", "127.0.0.1"))
        self.assertIn(" 9.0.0\n", self.operator(node, "nodes"))
        self.assertEqual((node.process.poll(), node.process.pid), (None, pid))

    def test_one_node(self):
        """Started with the release before, on what the next one wrote."""
        node = Node("--partitions", "4")
        self.addCleanup(node.close)
        node.binary = NEW
        node.start()
        client = node.signup("ada")
        self.assertEqual(client.post("/v1/next").status, 200)
        client.close()
        key, backup = node.dir + "/key", node.dir + "/backup"
        succeeds("secret", key)
        succeeds("backup", backup, "--data", node.data, "--key-file", key, binary=NEW)
        node.kill()  # the log holds entries that no state has
        before = belfry("verify", "--data", node.data).stdout
        self.assertIn("whole", before)
        node.binary = OLD
        node.start()
        self.outdated(node)
        self.assertEqual(node.client(client.token).get("/v1/next").status, 404)
        self.assertEqual(node.client(client.token).get("/v1/reminders").code, "outdated")
        node.stop()
        said = belfry("recover", "--data", node.data, "--accept-loss")
        self.assertIn("nothing was changed", said.stdout + said.stderr)
        said = belfry("restore", backup, "--data", node.dir + "/restored", "--key-file", key)
        self.assertEqual(said.returncode, 1)
        self.assertIn("a later release", said.stderr)
        self.newer_format(node)
        node.binary = NEW
        node.start()
        answer = node.client(client.token).post("/v1/next")
        self.assertEqual((answer.status, answer.json["count"]), (200, 2), answer.text)

    def test_one_node_that_is_set_back_before_any_new_entry(self):
        """Its first commands wait in mailboxes while it learns that it is too old. They must not reach the log."""
        node = Node("--partitions", "2")
        self.addCleanup(node.close)
        node.start().stop()
        node.binary, node.prefix = NEW, ["env", "NEXT_WITHOUT_ALARMS=1"]
        node.start()
        wait("the upgrade is finished", lambda: node.metric("belfry_upgrade_pending") == 0)
        node.stop()
        node.binary = OLD
        node.start()
        self.outdated(node)
        node.stop()
        node.binary = NEW
        node.start().signup("ada")

    def newer_format(self, node):
        """A directory whose files are laid out anew: nothing is changed there."""
        later = node.dir + "/later"
        shutil.copytree(node.data, later)
        with open(later + "/format", "w") as f:
            f.write("99\n")
        def files():
            return {name: os.stat(os.path.join(at, name)).st_mtime_ns for at, _, names in os.walk(later) for name in names}
        before = files()
        for command in (["serve", "--listen", "127.0.0.1:0", "--peer-listen", "127.0.0.1:0"], ["verify"], ["recover", "--accept-loss"]):
            said = belfry(*command, "--data", later, binary=NEW)
            self.assertNotEqual(said.returncode, 0)
            self.assertIn("format 99", said.stdout + said.stderr)
        self.assertEqual(files(), before)
