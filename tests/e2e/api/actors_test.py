"""Actors through HTTP: overload, passivation, reactivation."""
import contextlib
import os
import signal
import subprocess
import sys
import threading
import time
import unittest

import pytest

from belfry import Node, NodeTest, SLOW, wait_until


class Actors(NodeTest):
    flags = ("--mailbox-limit", "2", "--actor-idle-ms", "300")

    def test_a_full_mailbox_is_overloaded_and_others_are_not(self):
        busy, calm = self.node.signup("busy"), self.node.signup("calm")
        statuses, lock = [], threading.Lock()

        def work():
            client = self.node.client(busy.token)
            for _ in range(40):
                answer = client.post("/v1/reminders", {"title": "t"})
                with lock:
                    statuses.append(answer.status)
                if answer.status == 503:
                    assert answer.code == "overloaded" and answer.json["retryable"] and answer.headers["Retry-After"], answer.text
        threads = [threading.Thread(target=work) for _ in range(32)]
        for t in threads:
            t.start()
        calm_statuses = {calm.post("/v1/reminders", {"title": "t"}).status for _ in range(50)}
        for t in threads:
            t.join()
        self.assertEqual(set(statuses), {201, 503})
        self.assertEqual(calm_statuses, {201})
        self.assertGreater(self.node.metric("belfry_mailbox_overloads_total"), 0)
        # What was accepted is there, what was refused is not.
        count, cursor = 0, ""
        while cursor is not None:
            page = busy.get("/v1/reminders?limit=200" + ("&cursor=" + cursor if cursor else "")).json
            count, cursor = count + len(page["items"]), page["next_cursor"]
        self.assertEqual(count, statuses.count(201))

    def test_idle_actors_are_passivated_and_come_back(self):
        user = self.node.signup("sleepy")
        path = self.expect(user.post("/v1/reminders", {"title": "before"}), 201).headers["Location"]
        activated = self.node.metric("belfry_actors_activated_total")
        until = time.monotonic() + 15 * SLOW
        while self.node.metric("belfry_actors_live") > 0:
            self.assertLess(time.monotonic(), until)
            time.sleep(0.05)
        self.assertGreater(self.node.metric("belfry_actors_passivated_total"), 0)
        self.assertEqual(self.expect(user.get(path), 200).json["title"], "before")
        self.assertEqual(self.expect(user.patch(path, {"title": "after"}), 200).json["title"], "after")
        self.assertGreater(self.node.metric("belfry_actors_activated_total"), activated)


class Hashers(NodeTest):
    def helpers(self):
        return self.node.hashers()

    def test_a_hashing_process_that_dies_is_replaced_and_all_end_with_the_node(self):
        self.node.signup("first")
        for round_ in range(3):
            self.assertTrue(self.helpers() or round_)
            for pid in self.helpers():
                with contextlib.suppress(ProcessLookupError):  # one of the last round may die only now
                    os.kill(pid, signal.SIGKILL)
            self.expect(self.node.client().post("/v1/auth/login", {"login": "first", "password": "correct horse"}), 200)
            self.node.signup("next%d" % round_)
        helpers = self.helpers()
        self.node.kill()
        until = time.monotonic() + 10 * SLOW
        while any(os.path.exists("/proc/%d" % pid) and "Z" not in open("/proc/%d/stat" % pid).read().split()[2] for pid in helpers):
            self.assertLess(time.monotonic(), until)
            time.sleep(0.05)
        self.node.start()


class AllCores(NodeTest):
    flags = ("--workers", "1", "--argon2-memory-kib", "7168", "--argon2-passes", "5")

    def used(self):
        """Nanoseconds of processor time of each hashing process that yields: nobody is given to the second while the first is free."""
        yielding = [pid for pid in self.node.hashers() if os.sched_getscheduler(pid) == os.SCHED_IDLE]
        return {pid: int(open("/proc/%d/schedstat" % pid).read().split()[0]) for pid in yielding}

    def test_passwords_are_hashed_on_every_core_at_a_time(self):
        wait_until("only the first core has its process", lambda: len(self.used()) == 1)
        before = self.used()
        wanted, until = min(len(os.sched_getaffinity(0)), 4), time.monotonic() + 20 * SLOW
        while sum(used > before.get(pid, 0) for pid, used in self.used().items()) < wanted:
            self.assertLess(time.monotonic(), until, "fewer than %d processes ever had work" % wanted)
            self.sign_up_together()  # on a busy machine they may come one by one

    def sign_up_together(self):
        self.rounds = getattr(self, "rounds", 0) + 1
        threads = [threading.Thread(target=self.node.signup, args=("together%d-%d" % (self.rounds, i),)) for i in range(20)]
        for t in threads:
            t.start()
        for t in threads:
            t.join()


@pytest.mark.needs("time")
class BusyMachine(unittest.TestCase):
    def test_a_login_a_stop_and_a_start_beside_a_program_that_never_rests(self):
        """Whoever only gets what that leaves of the core needs minutes for such a hash; a login has 30 seconds."""
        core = min(os.sched_getaffinity(0))
        node = Node("--argon2-memory-kib", "32768", "--argon2-passes", "4")
        node.prefix = ["taskset", "-c", str(core)]
        node.start()
        loop = None
        try:
            node.signup("patient")
            loop = subprocess.Popen(["taskset", "-c", str(core), sys.executable, "-c", "while True: pass"])
            for _ in range(2):
                answer = node.client().post("/v1/auth/login", {"login": "patient", "password": "correct horse"})
                self.assertEqual(answer.status, 200, answer.text)
                node.stop()
                node.start()
        finally:
            if loop:
                loop.kill()
                loop.wait()
            node.close()


class OtherPartitions(NodeTest):
    def test_other_numbers_of_partitions_and_workers(self):
        for flags in [("--partitions", "1", "--workers", "1"), ("--partitions", "40", "--workers", "3")]:
            node = Node(*flags).start()
            try:
                user = node.signup("one")
                self.expect(user.post("/v1/reminders", {"title": "t", "public": True}), 201)
                node.stop()
                node.start("--partitions", "7")  # ignored: fixed at founding
                self.assertEqual(len(node.client(user.token).get("/v1/reminders?scope=all").json["items"]), 1)
            finally:
                node.close()
