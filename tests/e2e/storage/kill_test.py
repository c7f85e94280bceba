"""kill -9 in the middle of concurrent writes, again and again: after each restart every acknowledged
write is there, once, and nothing half-made is. ROUNDS=50 is what the release is checked with."""
import collections
import fcntl
import http.client
import os
import random
import signal
import subprocess
import threading
import time
import unittest

import pytest

from belfry import Node, NodeTest, SLOW, fill_log, wait_until

ROUNDS = int(os.environ.get("ROUNDS", "4"))
WRITERS = 6


class Kill(NodeTest):
    def test_kill_while_writing(self):
        seed = int(os.environ.get("SEED", str(random.randrange(1 << 30))))
        print("seed", seed, "rounds", ROUNDS)
        chance = random.Random(seed)
        user = self.node.signup("writer")
        acknowledged, attempted, deleted, maybe_deleted = {}, set(), set(), set()
        signed, tried = {}, {}
        lock = threading.Lock()

        def write(round_, n, stop):
            mine = []
            client = self.node.client(user.token)
            i = 0
            while not stop.is_set():
                i += 1
                title = "r%d.%d.%d" % (round_, n, i)
                try:
                    if i % 7 == 3:
                        name = "u%d-%d-%d" % (round_, n, i)
                        with lock:
                            tried[name] = True
                        answer = self.node.client().post("/v1/auth/signup", {"username": name, "email": name + "@x.org", "password": "correct horse"})
                        if answer.status == 201:
                            with lock:
                                signed[name] = answer.json["user"]["id"]
                    elif i % 5 == 0 and mine:
                        victim = mine.pop()
                        with lock:
                            maybe_deleted.add(victim)
                        if client.delete("/v1/reminders/" + acknowledged[victim]).status == 204:
                            with lock:
                                deleted.add(victim)
                    else:
                        with lock:
                            attempted.add(title)
                        answer = client.post("/v1/reminders", {"title": title, "public": i % 2 == 0})
                        if answer.status == 201:
                            with lock:
                                acknowledged[title] = answer.json["id"]
                            mine.append(title)
                except (OSError, http.client.HTTPException):
                    return  # the node is gone

        for round_ in range(ROUNDS):
            stop = threading.Event()
            threads = [threading.Thread(target=write, args=(round_, n, stop)) for n in range(WRITERS)]
            for t in threads:
                t.start()
            wait_until("a write is acknowledged", lambda: acknowledged)
            time.sleep(chance.uniform(0.02, 0.25) * SLOW)
            self.node.kill()
            stop.set()
            for t in threads:
                t.join()
            self.node.start()
            if round_ % 10 == 9 or round_ == ROUNDS - 1:
                self.check(user, acknowledged, attempted, deleted, maybe_deleted)
        self.check_names(signed, tried)
        print("writes acknowledged", len(acknowledged), "deletes", len(deleted), "signups", len(signed), "of", len(tried))

    def check(self, user, acknowledged, attempted, deleted, maybe_deleted):
        client = self.node.client(user.token)
        found = [(r["title"], r["id"]) for r in client.items("/v1/reminders?limit=200")]
        counts = collections.Counter(title for title, _ in found)
        ids = dict(found)
        self.assertEqual([t for t in counts if counts[t] > 1], [], "doubled")
        self.assertEqual([t for t in acknowledged if t not in maybe_deleted and ids.get(t) != acknowledged[t]], [], "lost")
        self.assertEqual([t for t in deleted if t in ids], [], "came back")
        self.assertEqual([t for t in ids if t not in attempted], [], "out of nowhere")

    def check_names(self, signed, tried):
        """Each name tried belongs to a whole account, or to nobody; nothing is left pending."""
        client = self.node.client()
        until = time.monotonic() + 60 * SLOW
        while "belfry_records{kind=\"pending_names\"} 0\n" not in client.get("/metrics").text:
            self.assertLess(time.monotonic(), until, "names stay pending")
            time.sleep(0.2)
        metrics = client.get("/metrics").text
        count = {k: int(metrics.split("belfry_records{kind=\"%s\"} " % k)[1].split()[0]) for k in ("accounts", "names")}
        self.assertEqual(count["names"], 2 * count["accounts"], count)
        for name in tried:
            profile = client.get("/v1/users/" + name)
            login = client.post("/v1/auth/login", {"login": name + "@x.org", "password": "correct horse"})
            if name in signed:
                self.assertEqual((profile.status, login.status), (200, 200), name)
                self.assertEqual(login.json["user"]["id"], signed[name])
            else:
                self.assertIn((profile.status, login.status), [(200, 200), (404, 401)], name)
                if profile.status == 404:  # both names can be had again
                    again = client.post("/v1/auth/signup", {"username": name, "email": name + "@x.org", "password": "correct horse"})
                    self.assertEqual(again.status, 201, again.text)


@pytest.mark.needs("time")
class LongLog(unittest.TestCase):
    """A node that has much to apply again. That it stands still for a while makes any machine slow enough."""
    MESSAGES = 20000

    def setUp(self):
        self.node = Node("--checkpoint-interval-ms", "3600000", "--partitions", "1", "--workers", "1").start()
        self.addCleanup(self.node.close)
        self.user = self.node.signup("ada")
        fill_log(self.user, self.MESSAGES)
        self.path = "/v1/reminders/" + self.user.post("/v1/reminders", {"title": "last"}).json["id"]

    def is_halted_in_its_start(self):
        """One attempt; the node may be quicker."""
        node = self.node
        node.crash()
        self.at = node.launch()
        ask = ["curl", "-s", "--unix-socket", node.data + "/belfry.sock", "http://node/readyz"]
        wait_until("its workers answer", lambda: subprocess.run(ask, capture_output=True).stdout[:10] not in (b"", b"[-] start:"))
        node.halt()
        return '"msg":"ready"' not in node.log_text()[self.at:]

    def test_it_does_not_give_up(self):
        wait_until("it is halted in its start", self.is_halted_in_its_start)
        time.sleep(21)
        self.node.go_on()
        self.node.wait_until_ready(self.at, 60)
        self.assertEqual(self.node.client(self.user.token).get(self.path).status, 200)

    def test_a_stop_before_it_is_ready_loses_nothing(self):
        wait_until("it is halted in its start", self.is_halted_in_its_start)
        self.node.send_signal(signal.SIGTERM)
        self.node.go_on()
        self.node.wait_for_exit(0)
        self.assertEqual(self.node.start().client(self.user.token).get(self.path).status, 200)


class Locks(NodeTest):
    def test_two_nodes_never_share_a_directory(self):
        other = Node()
        other.data = self.node.data
        with self.assertRaisesRegex(AssertionError, "another belfry uses"):
            other.start()
        self.expect(self.node.client().get("/readyz"), 200)
        other.close()

    def test_a_node_starts_while_a_backup_asks_whether_it_runs(self):
        node = Node().start()
        self.addCleanup(node.close)
        node.stop()
        with open(node.data + "/lock") as lock:
            fcntl.flock(lock, fcntl.LOCK_SH)
            asked = threading.Timer(0.1, fcntl.flock, (lock, fcntl.LOCK_UN))
            asked.start()
            node.start()
            asked.join()

    def test_stop_is_in_order_and_loses_nothing(self):
        user = self.node.signup("stopper")
        made = [user.post("/v1/reminders", {"title": "t%d" % i}).json["id"] for i in range(20)]
        self.node.stop()
        self.assertIn('"msg":"stopped","detail":"gracefully"', self.node.log_text())
        self.node.start()
        self.assertNotIn("did not shut down gracefully", self.node.log_text())
        items = self.node.client(user.token).get("/v1/reminders").json["items"]
        self.assertEqual([r["id"] for r in items], made[::-1])
