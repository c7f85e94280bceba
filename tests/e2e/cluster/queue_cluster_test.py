"""The queue on three nodes that are killed, paused, cut off, drained and restarted while publishers and consumers go on:
total_queue.py says what must be true of it in the end. SECONDS (5) of trouble, SEED."""
import concurrent.futures
import contextlib
import itertools
import queue
import random
import re
import threading
import time
import unittest

import pytest

from belfry import BINARY, SLOW
from cluster import Cluster, ClusterTest
from harness.hooks import settle
from queue_trouble import READY_S, SEED, Trouble, TroubleTest
from total_queue import Entry, Judge, Load, Topic, number_of

from rig.simulation.lab import SimulatedLab
from harness.cli import belfry

pytestmark = pytest.mark.needs("time")


class Cut(Trouble):
    """A node's cable to the other nodes is pulled: clients still reach it."""

    def cut(self, i, others=(1, 2)):
        self.cluster.lab.separate([self.cluster.nodes[i]], [self.cluster.nodes[(i + n) % 3] for n in others])
        self.away(0.5, 5)
        self.cluster.lab.reconnect()

    def link(self, i):
        """The link to the next node alone is broken."""
        self.cut(i, (1,))


class LabCluster(Cluster):
    """Each node is on a machine of its own."""

    def __init__(self):
        self.lab = SimulatedLab(BINARY, [], None, False, SEED)
        self.lab.found(3)
        self.nodes = self.lab.members


class Total(TroubleTest):
    def test_nothing_is_lost_or_comes_again_whatever_nodes_do(self):
        print("seed", SEED, flush=True)
        cluster = self.cluster()
        token = cluster.signup(0, "ada").token
        self.trouble(Trouble(cluster, random.Random(SEED)), [("127.0.0.1", n.port) for n in cluster.nodes], token,
                     ["kill", "pause", "drain", "restart", "kill_all"])
        settle(cluster)
        cluster.stop_all()
        self.check_replicas(cluster)

    def check_replicas(self, cluster):
        """Undamaged, and those that applied the same have the same."""
        hashes = {}
        for i, node in enumerate(cluster.nodes):
            done = belfry("verify", "--data", node.data, status=0)
            for partition, applied, what in re.findall(r"partition (\d+): applied (\d+), (rows \d+, hash [0-9a-f]{16})", done.stdout):
                self.assertEqual(hashes.setdefault((partition, applied), what), what, "partition %s of node %d" % (partition, i))
        self.assertTrue(0 < len(hashes) < 3 * 17, "nothing to compare")

    @pytest.mark.needs("simulation")
    def test_a_node_that_is_cut_off_acknowledges_nothing_that_is_lost(self):
        print("seed", SEED, flush=True)
        cluster = LabCluster()
        addresses = [(n.host, n.port) for n in cluster.nodes]
        name = {"username": "ada", "email": "ada@example.org", "password": "correct horse"}
        load = Load(addresses, "", [], SEED)
        token = Entry(load, 0).ask("POST", "/v1/auth/signup", name, {"Authorization": ""}, timeout=10).content["access_token"]
        self.trouble(Cut(cluster, random.Random(SEED)), addresses, token, ["cut", "link", "kill", "cut"])


class Delays(ClusterTest):
    COUNT, SPREAD_MS = 600, 10000

    def test_delayed_messages_over_three_changes_of_the_leader(self):
        print("seed", SEED, flush=True)
        chance = random.Random(SEED)
        cluster = self.cluster()
        token = cluster.signup(0, "ada").token
        topic = Topic("later", publishers=0, visibility_ms=4000, ack=1, nack=0, late=0, extend=0)
        load = Load([("127.0.0.1", n.port) for n in cluster.nodes], token, [topic], SEED)
        load.create()
        for first in range(0, self.COUNT, 20):
            load.send(topic, 0, first, [self.message(i, chance) for i in range(first, first + 20)], Entry(load, first))
        partition = number_of(load.published[0].ids)[0]
        load.start()
        stamps, stop = [], threading.Event()
        try:
            for _ in range(3):
                leader = cluster.leader(partition)
                cluster.kill(leader)
                stamps.append(time.time())
                time.sleep(1.5)
                cluster.launch(leader)
                cluster.wait_ready(timeout=READY_S)
                stop.wait(chance.uniform(0.2, 0.8))
            load.drain()
        finally:
            load.stop()
        judge = Judge(load)
        late = sorted(d.wall - self.due_s(judge, d) for all_ in load.deliveries.values() for d in all_ if d.attempt == 1)
        self.assertEqual(judge.wrong, [], "seed %d" % SEED)
        for group in topic.groups:
            self.assertEqual(load.group(topic, group)["acked"], self.COUNT)
        struck = sum(min(stamps) < self.due_s(judge, d) < max(stamps) for d in load.deliveries["later", "a"])
        self.assertGreater(struck, 50, "due while leaders changed")
        print("%s; late by p50 %.3f s, p99 %.3f s, max %.3f s; %d due while leaders changed" % (
            judge.report(), late[len(late) // 2], late[len(late) * 99 // 100], late[-1], struck), flush=True)

    def message(self, i, chance):
        """By a delay or by a time, every other one."""
        ms = chance.randrange(500, self.SPREAD_MS)
        due = int(time.time() * 1000) + ms
        at = {"delay_ms": ms} if i % 2 else {"deliver_at": "%s.%03dZ" % (time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(due // 1000)), due % 1000)}
        return {"body": "m%d" % i, "dedup_id": "m%d" % i, **at}

    def due_s(self, judge, delivery):
        return judge.due_s(judge.by_body[delivery.body], delivery)


class Waiting(ClusterTest):
    """Consumers wait at all nodes, and messages come one by one."""

    def consume(self, client, group, got, stop):
        path = "/v1/topics/work/groups/" + group
        while not stop.is_set():
            for message in self.expect(client.post(path + "/receive", {"wait_ms": 1000}), 200).json["messages"]:
                self.expect(client.post(path + "/ack", {"receipts": [message["receipt"]]}), 200)
                got.put((group, message["body"], time.time()))

    @contextlib.contextmanager
    def consumers(self, cluster, groups, **settings):
        """Gives a function that publishes a message, and returns when each group has acknowledged it."""
        user, got, stop, numbers = cluster.signup(0, "ada"), queue.Queue(), threading.Event(), itertools.count()
        self.expect(user.put("/v1/topics/work", settings), 201)
        for group in groups:
            self.expect(user.post("/v1/topics/work/groups/%s/receive" % group, {}), 200)
        publishers = [cluster.at(i, user) for i in range(3)]

        def send(**more):
            n = next(numbers)
            self.expect(publishers[n % 3].post("/v1/topics/work/messages", {"messages": [{"body": str(n), **more}]}), 201)
            had = [got.get(timeout=20 * SLOW) for _ in groups]
            self.assertEqual(sorted((group, body) for group, body, _ in had), [(group, str(n)) for group in groups])
            return min(at for _, _, at in had)
        with concurrent.futures.ThreadPoolExecutor(9 * len(groups)) as threads:
            running = [threads.submit(self.consume, cluster.at(i % 3, user), group, got, stop) for group in groups for i in range(9)]
            try:
                yield send
            finally:
                stop.set()
                for consumer in running:
                    consumer.result()

    def counts(self, cluster):
        """Receives and syncs so far."""
        metrics = cluster.nodes[0].metrics()
        return (metrics.value("belfry_commands_total", kind="queue", op="do_receive", result="ok"),
                metrics.value("belfry_log_sync_seconds_count"))

    def test_one_consumer_is_asked_and_shares_the_sync_of_the_message(self):
        cluster = self.cluster(3, "--workers", "1")
        cluster.wait_spread()
        with self.consumers(cluster, ["a"]) as send:
            send()
            before = self.counts(cluster)
            for _ in range(100):
                send()
            receives, syncs = ((now - then) / 100 for now, then in zip(self.counts(cluster), before))
        print("a message took %.2f receives and %.2f syncs" % (receives, syncs))
        self.assertLess(receives, 1.5)
        self.assertLess(syncs, 2.5)  # the message with its receive, and the acknowledgement

    def test_a_consumer_that_was_woken_in_vain_waits_on(self):
        with self.consumers(self.cluster(), ["a", "b"], partitions=3) as send:
            for _ in range(6):
                began = time.time()
                self.assertGreater(send(delay_ms=400) - began, 0.1)
                send()
