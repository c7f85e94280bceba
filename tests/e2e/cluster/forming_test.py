"""A cluster forms and holds, whatever the operator writes: peers by name, wildcards, a --join from the first day, addresses
that change, nodes that were removed or belong to another cluster. Each node is on a host of its own (hosts.py)."""
import os
import re
import shutil
import signal
import time
import unittest

import pytest

from belfry import SLOW
from harness.cli import succeeds
from hosts import Hosts, ip

pytestmark = pytest.mark.needs("root")
JOIN = ("--join", "h1:9080,h2:9080,h3:9080")  # as on the first day, and on every node that comes later


class HostsTest(unittest.TestCase):
    count = 3
    maxDiff = 2000

    @classmethod
    def setUpClass(cls):
        cls.hosts = Hosts(cls.count)

    @classmethod
    def tearDownClass(cls):
        cls.hosts.close()

    def wait_ready(self, *hosts):
        for host in hosts:
            self.hosts.wait("%s is ready" % host.name, host.is_ready)

    def nodes(self, host):
        """{address: line} of belfry nodes."""
        return {word: line for line in host.operate("nodes", check=False).splitlines() for word in line.split() if word.endswith(":9080")}

    def wait_says(self, host, words, at=0):
        """/readyz is 503 with these words, belfry status and the log say the same."""
        def says():
            status, text = host.ask("GET", "/readyz")
            return status == 503 and words in text
        self.hosts.wait("%s says: %s" % (host.name, words), says)
        self.assertIn(words, host.operate("status", check=False))
        self.hosts.wait("the log says so too", lambda: words in host.log_text()[at:], 5)


class Forms(HostsTest):
    """One cluster, from its founding on: each test goes on where the last one ended."""
    count = 7

    def test_1_founded_by_name_in_any_order(self):
        h1, h2, h3 = self.hosts[:3]
        h3.launch(*JOIN)
        self.wait_says(h3, "waiting for h1:9080")
        self.assertIn("h2:9080", h3.ask("GET", "/readyz")[1])
        self.assertEqual(h3.ask("GET", "/livez")[0], 200)
        self.assertEqual(h3.sign_up("early"), 503)
        h1.launch(*JOIN)
        h2.launch(*JOIN)
        self.wait_ready(h1, h2, h3)
        # They listen on all addresses, and found out which of --join is theirs.
        self.hosts.wait("all are known by name", lambda: set(self.nodes(h1)) == {"h1:9080", "h2:9080", "h3:9080"})
        self.hosts.wait("the link for the first administrator works elsewhere, too", lambda: "http://h1:8080/administrator#" in h1.log_text())

    def test_2_grows_with_the_old_join_whoever_leads(self):
        h1, h2, h3, h4, h5, h6 = self.hosts[:6]
        h4.launch(*JOIN)
        h5.launch(*JOIN)
        self.wait_ready(h4, h5)
        self.hosts.wait("all five vote", lambda: sum(" voter " in line for line in self.nodes(h1).values()) == 5)
        for host in (h1, h2, h3):
            host.operate("drain", host.id())
        def leads_elsewhere():
            return any(re.search(r'^belfry_partition_leader\{partition="0"\} 1$', h.ask("GET", "/metrics")[1], re.M) for h in (h4, h5))
        self.hosts.wait("h4 or h5 leads the system partition", leads_elsewhere)
        h6.launch(*JOIN)
        self.wait_ready(h6)
        self.hosts.wait("six nodes", lambda: len(self.nodes(h1)) == 6)
        for host in (h1, h2, h3):
            host.operate("drain", host.id(), "--off")

    def test_3_addresses_change(self):
        h1, h2 = self.hosts[:2]
        at = len(h1.log_text())
        h2.move(102)
        self.hosts.wait("h1 has dialed h2 anew", lambda: 'peer reachable again","detail":"h2:9080' in h1.log_text()[at:])  # until then "up" is old news
        self.hosts.wait("h1 reaches h2 at its new address", lambda: " up" in self.nodes(h1)["h2:9080"] and h2.is_ready())
        self.assertEqual(h2.sign_up("moved"), 201)
        for host in self.hosts[:6]:
            host.send_signal(signal.SIGTERM)
        for host in self.hosts[:6]:
            host.stop()
            host.move(200 + host.number)
        for host in self.hosts[:6]:
            host.launch(*JOIN)
        self.wait_ready(*self.hosts[:6])

    def test_4_a_lost_disk(self):
        """Who comes back empty at the same name takes its old place; the old data, found again, does not come back to life."""
        h1, h3 = self.hosts[0], self.hosts[2]
        old = h3.id()
        h3.kill()
        os.rename(h3.data, h3.data + "-lost")
        h3.launch(*JOIN)
        self.wait_ready(h3)
        self.hosts.wait("the new one has replaced the old one", lambda: len(self.nodes(h1)) == 6 and old not in h1.operate("nodes"))
        h3.stop()
        os.rename(h3.data, h3.data + "-new")
        os.rename(h3.data + "-lost", h3.data)
        at = h3.launch(*JOIN)
        self.wait_says(h3, "this node was removed from the cluster", at)
        h3.stop()
        os.rename(h3.data, h3.data + "-lost")
        os.rename(h3.data + "-new", h3.data)
        h3.launch(*JOIN)
        self.wait_ready(h3)

    def test_5_removed_while_it_was_down(self):
        h1, h6 = self.hosts[0], self.hosts[5]
        h6.stop()
        h1.operate("remove", h6.id())
        self.hosts.wait("h6 is out", lambda: "h6:9080" not in self.nodes(h1))
        at = h6.launch(*JOIN)
        self.wait_says(h6, "this node was removed from the cluster", at)
        self.hosts.wait("the others name it", lambda: re.search(r'a removed node is still running","detail":"\S+:9080: ', h1.log_text()))
        h6.stop()
        os.truncate(h6.data + "/durable", 60)  # others would have the data anew by themselves
        at = h6.launch(*JOIN)
        self.wait_says(h6, "the checkpoint file `durable` is corrupt", at)
        self.assertIn("it was removed from the cluster", h6.log_text()[at:])
        self.assertNotIn("h6:9080", self.nodes(h1))
        h6.stop()

    def test_6_first_started_alone(self):
        h1, h7 = self.hosts[0], self.hosts[6]
        h7.start()
        self.assertEqual(h7.sign_up("root"), 201)
        h7.stop()
        for attempt in range(4):  # not even in its first moments
            at = h7.launch(*JOIN)
            taken, until = [], time.monotonic() + 30 * SLOW
            while '"rejecting requests: another cluster has precedence"' not in h7.log_text()[at:] and time.monotonic() < until:
                taken.append(h7.sign_up("lost-%d-%d" % (attempt, len(taken))))
            self.assertNotIn(201, taken)
            if attempt < 3:
                h7.stop()
        self.wait_says(h7, "belongs to another cluster", at)
        self.assertEqual(h7.sign_up("lost"), 503)
        self.wait_ready(*self.hosts[:5])  # none of them has given way
        self.assertEqual(h1.sign_up("root"), 201)


class Leftover(HostsTest):
    """One of three nodes of a cluster that is dead comes back."""
    count = 4

    def test_it_stops_nobody_and_is_not_joined(self):
        h1, h2, h3, h4 = self.hosts
        old = ("--join", "h2:9080,h3:9080,h4:9080")
        for host in (h2, h3, h4):
            host.launch(*old)
        self.wait_ready(h2, h3, h4)
        for host in (h2, h3, h4):
            host.kill()
        h1.start()
        self.assertEqual(h1.sign_up("ada"), 201)
        h1.stop()
        h2.launch(*old)
        self.hosts.wait("h2 is back", lambda: h2.ask("GET", "/metrics")[0] == 200)
        h1.launch("--join", "h1:9080,h2:9080,h3:9080")
        self.wait_ready(h1)
        shutil.rmtree(h3.data)
        h3.launch("--join", "h2:9080,h1:9080,h3:9080")
        self.wait_ready(h3)
        self.assertEqual(h3.sign_up("ada"), 409)
        self.wait_ready(h1)  # it may be handing a partition to h3 just now
        self.assertNotRegex(h1.log_text(), "another cluster has precedence|fenced|fencing")
        hint = "belongs to another cluster, which has a leader: if this node's own cluster is permanently lost"
        self.hosts.wait("h2 says what to do", lambda: hint in h2.ask("GET", "/readyz")[1])


class LateNetwork(HostsTest):
    """The first to answer may be a single node that somebody once started alone."""
    count = 4

    def test_a_newcomer_joins_the_cluster_of_several_whoever_answers_first(self):
        h1, h2, h3, h4 = self.hosts
        h1.launch("--join", "h1:9080,h4:9080", "--bootstrap")
        self.wait_ready(h1)  # it waits for nobody
        h4.launch("--join", "h1:9080,h4:9080")
        h2.launch()
        self.wait_ready(h1, h2, h4)
        for host in (h1, h2, h4):
            ip("-n", h3.namespace, "route", "add", "unreachable", host.address + "/32")
        at = h3.launch("--join", "h1:9080,h2:9080,h3:9080,h4:9080")
        self.hosts.wait("h3 has waited for longer than it waits for all", lambda: "waiting for " in h3.log_text()[at:])
        time.sleep(2.5)
        ip("-n", h3.namespace, "route", "del", "unreachable", h2.address + "/32")
        self.hosts.wait("h3 has met h2", lambda: 'peer reachable again","detail":"h2:9080' in h3.log_text()[at:])
        for host in (h1, h4):
            ip("-n", h3.namespace, "route", "del", "unreachable", host.address + "/32")
        self.wait_ready(h3)
        self.assertEqual(h3.cluster(), h1.cluster())


class BrokenLink(HostsTest):
    def test_goes_round_whatever_the_numbers_of_workers(self):
        """h3's further workers hear nothing of h2, which has one alone, and lead partitions that h1 has to catch up with."""
        h1, h2, h3 = self.hosts
        h3.flags[h3.flags.index("--workers") + 1] = "3"
        for host in (h1, h2, h3):
            host.launch(*JOIN)
        self.wait_ready(h1, h2, h3)
        ip("-n", h3.namespace, "route", "add", "blackhole", h1.address + "/32")
        self.hosts.wait("h1 says what to repair", lambda: "advice: This node cannot connect to h3:9080, which other nodes reach" in h1.operate("status", check=False))
        self.assertNotIn(" lost ", self.nodes(h1)["h3:9080"])
        h1.stop()
        h1.launch(*JOIN)
        self.wait_ready(h1, h2, h3)


class Restored(HostsTest):
    """Two of three are lost for good, the third is restored as a new cluster, and then the two come back."""
    count = 4

    def restore(self, host, backup, *flags):
        os.rename(host.data, host.data + "-old-%d" % time.monotonic_ns())
        succeeds("restore", backup, "--data", host.data, "--key-file", self.hosts.secret, *flags)

    def test_the_lost_ones_come_back(self):
        h1, h2, h3, h4 = self.hosts
        for host in (h1, h2, h3):
            host.launch(*JOIN)
        self.wait_ready(h1, h2, h3)
        self.assertEqual(h2.sign_up("ada"), 201)
        backup = os.path.join(h1.dir, "backup")
        h1.operate("backup", backup, "--key-file", self.hosts.secret)

        with self.subTest("a trial beside the living cluster does not take its place"):
            h4.launch()
            self.hosts.wait("h4 is ready", h4.is_ready)
            h4.stop()
            self.restore(h4, backup)
            at = h4.launch(*JOIN)
            self.wait_says(h4, "of which this one is a restored copy", at)
            self.wait_ready(h1, h2, h3)  # on a busy machine there may be an election just now
            self.assertFalse(h4.is_ready())
            self.assertEqual([h.cluster() for h in (h2, h3)], [h1.cluster()] * 2)
            h4.stop()

        h2.kill()
        h3.kill()
        self.hosts.wait("h1 misses both", lambda: {"h2:9080", "h3:9080"} <= set(re.findall(r"h\d:9080", h1.ask("GET", "/readyz")[1])))
        h1.operate("backup", backup + "2", "--key-file", self.hosts.secret)
        h1.stop()
        self.restore(h1, backup + "2", "--accept-loss")
        h1.launch(*JOIN)
        self.wait_ready(h1)
        self.assertEqual(h1.sign_up("ada"), 409)
        self.assertEqual(h1.sign_up("bob"), 201)

        at2, at3 = h2.launch(*JOIN), h3.launch(*JOIN)
        self.wait_says(h2, "this node is fenced", at2)
        self.wait_says(h3, "this node is fenced", at3)
        # The first to be fenced has met h1. The second may learn it from the first, and then names that as its reason.
        self.assertIn("which was restored from a backup of this one", h2.log_text()[at2:] + h3.log_text()[at3:])
        self.assertEqual(h2.sign_up("eve"), 503)
        self.assertTrue(h1.is_ready())

        h1.stop()  # they remember
        h2.stop()
        self.wait_says(h2, "this node is fenced", h2.launch(*JOIN))
        self.assertEqual(h3.sign_up("eve"), 503)
        h1.launch(*JOIN)
        self.wait_ready(h1)
        h2.stop()
        os.rename(h2.data, h2.data + "-old")
        h2.launch(*JOIN)  # as the message says: with an empty directory
        self.wait_ready(h1, h2)
        h3.stop()
        shutil.rmtree(h3.data)
        h3.launch(*JOIN)
        self.wait_ready(h3)

        def all_vote():
            lines = list(self.nodes(h2).values())
            return len(lines) == 3 and all(" voter " in line for line in lines)
        self.hosts.wait("all vote", all_vote)
        h1.kill()  # where the backup was restored; nobody who is left has met it
        for host in (h2, h3):
            host.stop()
        for host in (h2, h3):
            host.launch(*JOIN)
        shutil.rmtree(h1.data)
        h1.launch(*JOIN)
        self.wait_ready(h1, h2, h3)
        self.hosts.wait("the new h1 has replaced the old one", all_vote)
