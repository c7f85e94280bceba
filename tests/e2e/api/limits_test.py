"""What keeps one client from taking everything: limits of rate, who a client behind proxies is, and how often passwords
may be guessed."""
import re
import socket
import threading
import time
import unittest

import pytest

from accounts import sent_by
from belfry import Client, Node, NodeTest, raw, wait_until
from cluster import ClusterTest
from harness import free_ports

DAY = 86400  # in a window of a day nothing comes back while a test runs


def left(answer):
    """How many more the answer promises."""
    return int(re.fullmatch(r'"[a-z-]+";r=(\d+);t=\d+', answer.headers["RateLimit"])[1])


class Rates(NodeTest):
    flags = ("--limits", "read=20/%d write=10/%d sign-in=40/%d" % (DAY, DAY, DAY), "--trusted-proxies", "127.0.0.1")

    def test_an_account_has_its_own_limits(self):
        ada, bob = self.node.signup("ada"), self.node.signup("bob")
        first = self.expect(ada.get("/v1/users/me"), 200)
        self.assertEqual(first.headers["RateLimit-Policy"], '"read";q=20;w=%d' % DAY)
        self.assertEqual(left(first), 19)
        for n in range(18, -1, -1):  # wherever he is
            self.assertEqual(left(self.expect(ada.get("/v1/users/me", headers=sent_by("192.0.2.%d" % n)), 200)), n)
        refused = self.expect(ada.get("/v1/reminders"), 429, "rate_limited")
        self.assertTrue(refused.json["retryable"])
        self.assertEqual(left(refused), 0)
        self.assertAlmostEqual(int(refused.headers["Retry-After"]), DAY / 20, delta=600)
        self.expect(ada.post("/v1/reminders", {"title": "writes are counted apart"}), 201)
        self.assertEqual(left(self.expect(bob.get("/v1/users/me"), 200)), 19)
        self.expect(ada.get("/readyz"), 200)  # who watches the node is not counted

    def test_without_an_account_the_address_counts(self):
        client = self.node.client()
        self.node.signup("carol")

        def ask(address, **headers):
            return client.get("/v1/users/carol", headers={**sent_by(address), **headers})
        for n in range(19, -1, -1):  # of IPv6 a /64 is one customer's
            self.assertEqual(left(self.expect(ask("2001:db8:1:2:%x::%x" % (n, n)), 200)), n)
        self.expect(ask("2001:db8:1:2::7"), 429, "rate_limited")
        self.expect(ask("2001:db8:1:3::7"), 200)
        forged = {"Authorization": "Bearer forged"}
        for _ in range(20):  # tokens that are worth nothing, too
            self.expect(client.get("/v1/users/me", headers={**sent_by("192.0.2.99"), **forged}), 401)
        self.expect(client.get("/v1/users/me", headers={**sent_by("192.0.2.99"), **forged}), 429, "rate_limited")

    def test_signing_up_and_in(self):
        client = self.node.client()
        statuses = [client.post("/v1/auth/login", {"login": "nobody%d" % n, "password": "x"}, headers=sent_by("198.51.100.1")).status
                    for n in range(42)]
        self.assertEqual(statuses, [401] * 40 + [429] * 2)


class Settings(unittest.TestCase):
    @pytest.mark.real_time("it starts the node through env -u")
    def test_listeners_have_their_own_and_they_change_while_the_node_runs(self):
        node = Node()
        self.addCleanup(node.close)
        config = node.dir + "/conf"

        def configure(limits):
            with open(config, "w") as f:
                f.write("limits = %s\n" % limits)
        configure("read=100/60")
        node.listen = "127.0.0.1:0,limits=read=7/60 write=off"
        node.prefix = ["env", "-u", "BELFRY_LIMITS"]
        node.start("--config", config)
        ada = node.signup("ada")
        self.assertEqual(ada.get("/v1/users/me").headers["RateLimit-Policy"], '"read";q=7;w=60')
        self.assertNotIn("RateLimit", ada.post("/v1/reminders", {"title": "x"}).headers)
        login = {"login": "ada", "password": "correct horse"}
        for n, (limits, status) in enumerate((("sign-in=5/%d" % DAY, 429), ("sign-in=50/60", 200)), 1):
            configure(limits)
            node.process.send_signal(1)
            wait_until("the settings are read again", lambda: node.log_text().count('"changed: limits"') == n)
            self.assertEqual([node.client().post("/v1/auth/login", login).status for _ in range(7)][-1], status)


class Proxies(NodeTest):
    tubes = free_ports(1)[0]
    flags = ("--trusted-proxies", "127.0.0.1,10.0.0.0/8", "--listen", "127.0.0.1:%d,facade=beanstalkd" % tubes)

    def remotes(self, client):
        """Where the account's sessions began, the newest last."""
        return [s["remote"] for s in sorted(client.get("/v1/auth/sessions").json["items"], key=lambda s: s["created_at"])]

    def logged(self, word, count):
        """The remote addresses of the log's lines with that word, once there are so many."""
        def lines():
            return [line for line in self.node.log_text().splitlines() if '"%s"' % word in line]
        wait_until("%d lines with %s" % (count, word), lambda: len(lines()) >= count)
        return [re.search('"remote":"([^"]*)"', line)[1] for line in lines()]

    def login(self, name, headers):
        return self.expect(self.node.client().post("/v1/auth/login", {"login": name, "password": "correct horse"}, headers=headers), 200)

    def test_headers_say_who_the_client_is(self):
        ada = self.node.signup("ada")
        self.login("ada", {"X-Forwarded-For": "198.51.100.9, 192.0.2.1, 10.1.2.3"})  # the first one is the client's own word
        self.login("ada", {"Forwarded": 'for="[2001:db8::7]:4711";proto=https'})
        self.login("ada", {"X-Forwarded-For": "nonsense"})
        self.assertCountEqual(self.remotes(ada), ["127.0.0.1", "192.0.2.1", "2001:db8::7", "127.0.0.1"])
        self.node.client().post("/v1/auth/login", {"login": "ada", "password": "wrong"}, headers=sent_by("192.0.2.66"))
        self.assertEqual(self.logged("login_failed", 1), ["192.0.2.66"])

    def test_the_proxy_protocol(self):
        ask = b"GET /v1/users/nobody HTTP/1.1\r\nHost: a\r\nX-Request-Id: %s\r\nConnection: close\r\n\r\n"
        two = b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c" + socket.inet_aton("192.0.2.2") + socket.inet_aton("10.0.0.1") + b"\1\1\0\x50"
        for name, header, remote in ((b"one", b"PROXY TCP4 192.0.2.1 10.0.0.1 4711 80\r\n", "192.0.2.1"), (b"two", two, "192.0.2.2"),
                                     (b"three", b"PROXY UNKNOWN\r\n", "127.0.0.1"), (b"four", b"", "127.0.0.1"),
                                     # a proxy behind a proxy, each with its own way to say it
                                     (b"five", b"PROXY TCP4 10.0.0.9 10.0.0.1 4711 80\r\n", "192.0.2.5")):
            request = ask % name
            if name == b"five":
                request = request.replace(b"Host", b"X-Forwarded-For: 192.0.2.5\r\nHost")
            for parts in (None, [bytes([byte]) for byte in header + request]):  # at once, and byte by byte
                answer, _ = raw(self.node.port, header + request, parts)
                self.assertTrue(answer.startswith(b"HTTP/1.1 404 "), answer)
            self.assertEqual(self.logged(name.decode(), 2), [remote] * 2)
        answer, _ = raw(self.tubes, two + b"use here\r\n")  # whatever is spoken behind it
        self.assertEqual(answer, b"USING here\r\n")
        answer, closed = raw(self.node.port, b"PROXY TCP4 nonsense\r\n" + ask % b"six")
        self.assertEqual((answer, closed), (b"", True))

    def test_nobody_else_is_believed(self):
        node = Node("--trusted-proxies", "10.0.0.0/8").start()
        self.addCleanup(node.close)
        ada = node.signup("ada")
        node.client().post("/v1/auth/login", {"login": "ada", "password": "correct horse"},
                           headers={"X-Forwarded-For": "192.0.2.1", "Forwarded": "for=192.0.2.1"})
        self.assertEqual(self.remotes(ada), ["127.0.0.1"] * 2)
        answer, _ = raw(node.port, b"PROXY TCP4 192.0.2.1 10.0.0.1 4711 80\r\nGET / HTTP/1.1\r\nHost: a\r\n\r\n")
        self.assertRegex(answer, b"^HTTP/1.1 (400|501) ")


class Guessing(ClusterTest):
    FLAGS = ("--limits", "read=off write=off sign-in=off", "--trusted-proxies", "127.0.0.1")  # passwords are bounded nevertheless
    ALL, EACH = 60, 20  # LIMIT_GUESSES, LIMIT_GUESSES_EACH

    def login(self, cluster, i, address, password="wrong", name="ada"):
        client = Client(cluster.nodes[i].port)
        try:
            return client.post("/v1/auth/login", {"login": name, "password": password}, headers=sent_by(address))
        finally:
            client.close()

    def guess(self, cluster, name, address_of, count):
        """Guesses at all nodes at once; how many were looked at."""
        statuses, began = [], time.monotonic()

        def run(worker):
            for n in range(worker, count, 6):
                statuses.append(self.login(cluster, worker % 3, address_of(n), name=name).status)
        threads = [threading.Thread(target=run, args=(worker,)) for worker in range(6)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual(len(statuses), count)
        self.assertLessEqual(set(statuses), {401, 429})
        return statuses.count(401), (time.monotonic() - began) / 60

    def test_one_bound_for_all_nodes_and_addresses(self):
        cluster = self.cluster(3, *self.FLAGS)
        owner = {"username": "ada", "email": "ada@example.org", "password": "correct horse"}
        session = self.expect(cluster.nodes[0].client().post("/v1/auth/signup", owner, headers=sent_by("203.0.113.7")), 201).json
        # One address does not shut out the others ...
        looked_at, minutes = self.guess(cluster, "ada", lambda n: "2001:db8:5:5::%x" % n, 50)
        self.assertTrue(self.EACH <= looked_at <= self.EACH + 3 + minutes, looked_at)
        self.expect(self.login(cluster, 1, "192.0.2.200", "correct horse"), 200)
        # ... and many together meet the account's bound. The name says the same as the email.
        more, minutes = self.guess(cluster, "ADA@example.org", lambda n: "198.51.100.%d" % n, 120)
        self.assertTrue(self.ALL <= looked_at + more <= self.ALL + 6 + 2 * minutes, (looked_at, more))
        refused = self.expect(self.login(cluster, 2, "198.51.100.250", "correct horse"), 429, "rate_limited")
        self.assertTrue(0 < int(refused.headers["Retry-After"]) <= 600)
        # The owner gets in from where he is signed in, and his session goes on.
        for i in range(3):
            self.expect(self.login(cluster, i, "203.0.113.7", "correct horse"), 200)
            self.expect(self.login(cluster, i, "203.0.113.7"), 401)
        session = self.expect(cluster.nodes[1].client().post("/v1/auth/refresh", {"refresh_token": session["refresh_token"]}), 200).json
        # Who has a session does not guess the password with it, wherever he sends it from.
        mine = cluster.nodes[0].client(session["access_token"])
        statuses = [mine.put("/v1/users/me/password", {"old": "wrong", "new": "battery staple"}, headers=sent_by("192.0.2.%d" % n)).status
                    for n in range(self.EACH + 5)]
        self.assertEqual((statuses[0], statuses[-1]), (401, 429))

    def test_names_that_nobody_has_are_counted_alike(self):
        cluster = self.cluster(3, *self.FLAGS)
        looked_at, minutes = self.guess(cluster, "nobody", lambda n: "198.51.100.%d" % n, 100)
        self.assertTrue(self.ALL <= looked_at <= self.ALL + 6 + 2 * minutes, looked_at)


class Quotas(NodeTest):
    flags = ("--quotas", "topics=6")

    def put(self, client, name, **settings):
        return client.put("/v1/topics/" + name, settings)

    def test_topics_of_an_account(self):
        ada, bob = self.node.signup("ada"), self.node.signup("bob")
        for n in range(5):  # in whichever partitions they are
            self.expect(self.put(ada, "t%d" % n), 201)
        self.expect(self.put(ada, "wide", partitions=2), 422, "limit_reached")  # it would count twice
        self.expect(self.put(ada, "t5"), 201)
        self.expect(self.put(ada, "t6"), 422, "limit_reached")
        self.expect(self.put(ada, "t5", max_attempts=3), 200)  # what is there may change
        self.expect(self.put(bob, "b"), 201)
        for name in ("t0", "t1"):
            self.expect(ada.delete("/v1/topics/" + name), 204)
        self.expect(self.put(ada, "wide", partitions=2), 201)
        self.expect(self.put(ada, "t7"), 422, "limit_reached")
        self.expect(ada.delete("/v1/topics/wide"), 204)
        self.expect(self.put(ada, "t7"), 201)
        self.expect(self.put(ada, "t8"), 201)
        self.expect(self.put(ada, "t9"), 422, "limit_reached")
