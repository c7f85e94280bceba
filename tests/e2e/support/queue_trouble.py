"""Faults under a load of the queue (total_queue.py). SECONDS (5) of faults, SEED."""
import os
import random
import time

from belfry import SLOW
from cluster import ClusterTest
from harness import wait
from harness.cli import operate
from total_queue import Judge, Load, Topic

SEED = int(os.environ.get("SEED", str(random.randrange(1 << 30))))
SECONDS = float(os.environ.get("SECONDS", "5"))
READY_S = 60


def topics():
    return [Topic("ordered", keys=30, publishers=3, pace=0.1, streams=1),
            Topic("urgent", priorities=(None, None, 0, 7, 5000, 1 << 31), delayed=0.1),
            Topic("wide", publishers=3, keys=40, partitions=3, visibility_ms=2000, streams=1),
            Topic("wide.nokeys", partitions=3, delayed=0.05),
            Topic("tries", keys=10, max_attempts=4, visibility_ms=700, streams=1, ack=0.35, nack=0.35, late=0.1, extend=0.1),
            Topic("once", groups=("only",), retain_acked=False, publishers=2),
            Topic("once.tries", groups=("only",), retain_acked=False, keys=10, max_attempts=4, visibility_ms=500, ack=0.4, nack=0.3)]


class Trouble:
    """Faults, one at a time, until the time is over; then everything is whole again."""

    def __init__(self, cluster, chance):
        self.cluster, self.chance, self.done = cluster, chance, []

    def run(self, seconds, kinds):
        until, round_ = time.monotonic() + seconds * SLOW, 0
        while time.monotonic() < until:
            kind = kinds[round_] if round_ < len(kinds) else self.chance.choice(kinds)
            victim = self.cluster.most_leading() if self.chance.random() < 0.7 else self.chance.randrange(3)
            self.done.append("%s %d" % (kind, victim))
            getattr(self, kind)(victim)
            self.cluster.wait_ready(timeout=READY_S)
            time.sleep(self.chance.uniform(0.5, 2))
            round_ += 1

    def away(self, least=0.3, most=2.5):
        time.sleep(self.chance.uniform(least, most))

    def kill(self, i):
        self.cluster.kill(i)
        self.away()
        self.cluster.launch(i)

    def kill_all(self, _):
        for i in self.chance.sample(range(3), 3):
            self.cluster.kill(i)
        self.cluster.start(self.chance.sample(range(3), 3), lambda: self.chance.uniform(0, 0.3))

    def pause(self, i):
        self.cluster.nodes[i].halt()
        try:
            self.away(0.5, 4)
        finally:
            self.cluster.nodes[i].go_on()

    def restart(self, i):
        self.cluster.stop(i)
        self.away(0, 1)
        self.cluster.launch(i)

    def drain(self, i):
        node, other = self.cluster.nodes[i], self.cluster.nodes[(i + 1) % 3]
        for flags in ((), ("--off",)):
            operate(other, "drain", node.identity(), *flags)
            self.away(0.3, 1.5)


class TroubleTest(ClusterTest):
    def trouble(self, trouble, addresses, token, kinds, of=topics()):
        load = Load(addresses, token, of, SEED)
        load.create()
        load.start()
        try:
            trouble.run(SECONDS, kinds)
            wait("enough is acknowledged to judge", lambda: load.count_acked() > 500, 120, 0.1)
            load.stop_publishing()
            time.sleep(3 * SLOW)  # longer than a node tries what it was asked
            load.drain(90 + SECONDS)  # consumers that misbehave fall behind
        finally:
            load.stop()
        judge = Judge(load)
        print("%s\n%s" % (", ".join(trouble.done), judge.report()), flush=True)
        self.assertEqual(judge.wrong, [], "seed %d" % SEED)
        self.assertGreater(judge.counts["acked"], 500)
