"""Webhooks: a group's messages go to a server as signed POSTs. The server here can fail in every way that servers do."""
import base64
import http.server
import json
import os
import threading
import time

import pytest

from belfry import Node, NodeTest, wait_until
from certificates import AUTHORITIES, Certificates
from cluster import ClusterTest
from harness.hooks import advance, now_ms, settle
from webhook_receiver import LOOPBACK, Receiver, signature


class WebhookTest(NodeTest):
    flags = LOOPBACK

    def setUp(self):
        super().setUp()
        WebhookTest.number = getattr(WebhookTest, "number", 0) + 1
        self.owner = self.node.signup("%s%d" % (type(self).__name__.lower(), WebhookTest.number))
        self.topic = "/v1/topics/hooked%d" % WebhookTest.number
        self.hook = self.topic + "/groups/g/webhook"
        self.expect(self.owner.put(self.topic, {}), 201)

    def receiver(self, *args):
        receiver = Receiver(*args)
        self.addCleanup(receiver.close)
        return receiver

    def publish(self, *bodies):
        return self.expect(self.owner.post(self.topic + "/messages", {"messages": [{"body": b} for b in bodies]}), 201).json["ids"]

    def group(self):
        return self.owner.get(self.topic + "/groups/g").json

    def wait_settled(self, count):
        wait_until("%d messages are acknowledged" % count, lambda: self.group().get("acked") == count, 60)


class Delivery(WebhookTest):
    def test_each_message_comes_once_and_signed(self):
        receiver = self.receiver()
        made = self.expect(self.owner.put(self.hook, {"url": receiver.url}), 201).json
        self.assertTrue(made["secret"].startswith("whsec_"))
        ids = self.publish(*["m%d" % i for i in range(30)], "\u00fcber \"quoted\"\n")
        self.wait_settled(31)
        self.assertEqual(sorted(receiver.bodies()), sorted(["m%d" % i for i in range(30)] + ["\u00fcber \"quoted\"\n"]))
        path, headers, body = receiver.requests[0]
        self.assertEqual((path, headers["Content-Type"]), ("/hook", "application/json"))
        self.assertLess(abs(int(headers["webhook-timestamp"]) - time.time()), 300)
        payload = json.loads(body)
        self.assertEqual((payload["type"], payload["group"]), ("queue.message", "g"))
        self.assertIn(payload["data"]["id"], ids)
        for _, headers, body in receiver.requests:
            self.assertEqual(headers["webhook-signature"], signature(made["secret"], headers, body))
        self.assertEqual(len({headers["webhook-id"] for _, headers, _ in receiver.requests}), 31)

    def test_the_settings(self):
        receiver = self.receiver()
        self.expect(self.owner.get(self.hook), 404, "not_found")
        made = self.expect(self.owner.put(self.hook, {"url": receiver.url, "retry_ms": 700}), 201)
        shown = self.expect(self.owner.get(self.hook), 200)
        self.assertNotIn("secret", shown.json)
        self.assertEqual({**shown.json, "secret": made.json["secret"]}, made.json)
        self.assertEqual(shown.headers["ETag"], made.headers["ETag"])
        again = self.expect(self.owner.put(self.hook, {"url": receiver.url + "2"}, headers={"If-Match": made.headers["ETag"]}), 200).json
        self.assertNotIn("secret", again)  # it stays as it was
        self.assertEqual(again["retry_ms"], 700)
        self.expect(self.owner.put(self.hook, {"url": receiver.url}, headers={"If-Match": made.headers["ETag"]}), 412)
        own = "whsec_" + base64.b64encode(b"0123456789" * 4).decode()
        self.assertEqual(self.expect(self.owner.put(self.hook, {"url": receiver.url, "secret": own}), 200).json["secret"], own)
        self.publish("m")
        self.wait_settled(1)
        _, headers, body = receiver.requests[0]
        self.assertEqual(headers["webhook-signature"], signature(own, headers, body))
        for wrong in ("ftp://example.org/", "example.org", "http://", "http:///x", "https://a b/", "file:///etc/passwd"):
            self.expect(self.owner.put(self.hook, {"url": wrong}), 422, "invalid_fields")
        for wrong in ("whsec_", "secret", "whsec_" + base64.b64encode(b"short").decode()):
            self.expect(self.owner.put(self.hook, {"url": receiver.url, "secret": wrong}), 422, "invalid_fields")

    def test_only_who_manages_the_topic_has_to_do_with_them(self):
        other = self.node.signup("consumer%d" % WebhookTest.number)
        self.expect(self.owner.put(self.topic, {"consume": [other.user["username"]]}), 200)
        self.expect(self.owner.put(self.hook, {"url": "https://example.org/"}), 201)
        self.expect(other.get(self.hook), 403, "forbidden")
        self.expect(other.put(self.hook, {"url": "https://example.org/"}), 403, "forbidden")
        self.expect(other.delete(self.hook), 403, "forbidden")

    def test_nothing_is_sent_after_the_end(self):
        receiver = self.receiver()
        self.expect(self.owner.put(self.hook, {"url": receiver.url}), 201)
        self.publish("before")
        self.wait_settled(1)
        self.expect(self.owner.delete(self.hook), 204)
        self.expect(self.owner.delete(self.hook), 404)
        self.publish("after")
        settle(self.node)
        self.assertEqual(receiver.bodies(), ["before"])
        self.assertEqual(self.group()["depth"], 1)
        self.expect(self.owner.put(self.hook, {"url": receiver.url}), 201)  # and it goes on where it was
        wait_until("the next message", lambda: receiver.bodies() == ["before", "after"])
        self.wait_settled(2)
        self.expect(self.owner.delete(self.topic + "/groups/g"), 204)
        self.expect(self.owner.get(self.hook), 404)

    def test_a_topic_and_an_account_take_their_webhooks_with_them(self):
        receiver = self.receiver()
        self.expect(self.owner.put(self.hook, {"url": receiver.url}), 201)
        self.expect(self.owner.delete(self.topic), 204)
        self.expect(self.owner.put(self.topic, {"publish": ["*"]}), 201)
        self.expect(self.owner.get(self.hook), 404)
        self.expect(self.owner.put(self.hook, {"url": receiver.url}), 201)
        other = self.node.signup("publisher%d" % WebhookTest.number)
        self.expect(self.owner.delete_account(), 204)
        self.expect(other.post(self.topic + "/messages", {"messages": [{"body": "not for him"}]}), 201)
        settle(self.node)
        self.assertEqual(receiver.requests, [])

    def test_a_wide_topic(self):
        receiver = self.receiver()
        topic = self.topic + "wide"
        self.expect(self.owner.put(topic, {"partitions": 4}), 201)
        self.expect(self.owner.put(topic + "/groups/g/webhook", {"url": receiver.url}), 201)
        wish = ["w%d" % i for i in range(40)]
        self.expect(self.owner.post(topic + "/messages", {"messages": [{"body": b, "key": b} for b in wish]}), 201)
        wait_until("all messages", lambda: len(receiver.requests) >= 40, 60)
        self.assertEqual(sorted(receiver.bodies()), sorted(wish))

    def test_a_message_goes_on_to_the_next_topic(self):
        receiver = self.receiver()
        self.expect(self.owner.put(self.topic + "next", {}), 201)
        self.expect(self.owner.put(self.hook, {"url": receiver.url}), 201)
        self.expect(self.owner.post(self.topic + "/messages", {"messages": [{"body": "m", "destinations": [self.topic.split("/")[-1] + "next"]}]}), 201)
        self.wait_settled(1)
        got = self.owner.post(self.topic + "next/groups/g/receive", {"wait_ms": 20000}).json["messages"]
        self.assertEqual([m["body"] for m in got], ["m"])


class Events(WebhookTest):
    """An account's events, one after the other."""
    path = "/v1/users/me/webhook"

    def setUp(self):
        super().setUp()
        self.reminder = "/v1/reminders/" + self.expect(self.owner.post("/v1/reminders", {"title": "new"}), 201).json["id"]

    def remind(self, title):
        """Makes an event."""
        self.expect(self.owner.patch(self.reminder, {"title": title}), 200)

    def titles(self, receiver):
        with receiver.lock:
            return [json.loads(body)["data"]["title"] for _, _, body in receiver.requests]

    def test_they_come_in_order_signed_and_once(self):
        receiver = self.receiver()
        self.remind("before")
        made = self.expect(self.owner.put(self.path, {"url": receiver.url}), 201).json
        wish = ["r%d" % i for i in range(20)]
        for title in wish:
            self.remind(title)
        wait_until("all events", lambda: len(receiver.requests) >= 20, 60)
        settle(self.node)
        self.assertEqual(self.titles(receiver), wish)
        for _, headers, body in receiver.requests:
            self.assertEqual(headers["webhook-signature"], signature(made["secret"], headers, body))
        payload = json.loads(receiver.requests[0][2])
        self.assertEqual(sorted(payload), ["data", "timestamp", "type"])
        self.assertTrue(payload["type"].startswith("reminder."))
        shown = self.expect(self.owner.get(self.path), 200).json
        self.assertNotIn("secret", shown)
        self.assertEqual(shown["url"], receiver.url)
        self.expect(self.owner.delete(self.path), 204)
        self.expect(self.owner.get(self.path), 404)
        self.remind("after")
        settle(self.node)
        self.assertEqual(self.titles(receiver), wish)

    def test_an_event_that_fails_comes_again_before_the_next(self):
        seen = []

        def answer(message):
            seen.append(message["data"]["title"])
            return 500 if seen.count("b") in (1, 2) and seen[-1] == "b" else 200
        self.expect(self.owner.put(self.path, {"url": self.receiver(answer).url, "retry_ms": 200}), 201)
        for title in "abc":
            self.remind(title)
        wait_until("all events", lambda: len(seen) >= 5, 60)
        self.assertEqual(seen, ["a", "b", "b", "b", "c"])

    def test_gone_disables_it_and_a_put_goes_on(self):
        receiver = self.receiver(lambda message: 410)
        self.expect(self.owner.put(self.path, {"url": receiver.url, "retry_ms": 100}), 201)
        self.remind("a")
        wait_until("it is disabled", lambda: "disabled_at" in self.owner.get(self.path).json)
        self.remind("b")
        receiver.answer = lambda message: 200
        settle(self.node)
        self.assertEqual(self.titles(receiver), ["a"])
        self.expect(self.owner.put(self.path, {"url": receiver.url}), 200)
        wait_until("all events", lambda: self.titles(receiver) == ["a", "a", "b"], 60)


@pytest.mark.needs("root")
class Tls(WebhookTest):
    @classmethod
    def setUpClass(cls):
        cls.certificates = Certificates()
        cls.addClassCleanup(cls.certificates.dir.cleanup)
        cls.node = Node(*cls.flags)
        cls.node.prefix = cls.certificates.trusting()
        cls.node.start()

    def test_the_certificate_of_nobody_is_refused(self):
        others = Certificates()
        self.addCleanup(others.dir.cleanup)
        receiver = self.receiver(lambda message: 204, others)
        self.expect(self.owner.put(self.hook, {"url": receiver.url}), 201)
        self.publish("m")
        wait_until("it fails", lambda: "failure" in self.owner.get(self.hook).json, 40)
        self.assertEqual(self.owner.get(self.hook).json["failure"], "the server's certificate or TLS was not accepted")
        self.assertEqual(receiver.requests, [])

    def test_the_authorities_are_not_read_for_each_connection(self):
        """One thread sends the webhooks of all users."""
        def bytes_read():
            with open("/proc/%d/io" % self.node.process.pid) as f:
                return int(f.readline().removeprefix("rchar: "))
        receiver, before = self.receiver(lambda message: (204, {"Connection": "close"}), self.certificates), bytes_read()
        self.expect(self.owner.put(self.hook, {"url": receiver.url}), 201)
        self.publish(*["m%d" % i for i in range(40)])
        self.wait_settled(40)
        self.assertLess(bytes_read() - before, 10 * os.path.getsize(AUTHORITIES))


class Failures(WebhookTest):
    def test_a_server_that_fails_gets_the_message_again_and_the_others_meanwhile(self):
        seen = []

        def answer(message):
            seen.append(message["data"]["body"])
            return 204 if message["data"]["body"] != "bad" or seen.count("bad") > 3 else [500, None, 302][seen.count("bad") - 1]
        receiver = self.receiver(answer)
        self.expect(self.owner.put(self.hook, {"url": receiver.url, "retry_ms": 200}), 201)
        self.publish("a", "bad", "b", "c")
        self.wait_settled(4)
        self.assertEqual(sorted(seen), ["a", "b", "bad", "bad", "bad", "bad", "c"])
        self.assertEqual(len({h["webhook-id"] for _, h, body in receiver.requests if b'"bad"' in body}), 1)
        self.assertIn("failure", self.owner.get(self.hook).json)

    def test_the_last_failure_makes_a_dead_letter(self):
        receiver = self.receiver(lambda message: 503)
        self.expect(self.owner.put(self.topic, {"max_attempts": 2}), 200)
        self.expect(self.owner.put(self.hook, {"url": receiver.url, "retry_ms": 100}), 201)
        self.publish("m")
        wait_until("a dead letter", lambda: self.group().get("dead_letters") == 1)
        self.assertEqual(len(receiver.requests), 2)
        self.assertEqual(self.owner.get(self.hook).json["failure"], "the server responded with status 503")
        receiver.answer = lambda message: 200
        self.expect(self.owner.post(self.topic + "/groups/g/dead-letters/redrive", {}), 200)
        self.wait_settled(1)

    def test_retry_after_is_heeded(self):
        times = []

        def answer(message):
            times.append(now_ms(self.node) / 1000)
            return 204 if len(times) > 1 else (429, {"Retry-After": "20"})
        self.expect(self.owner.put(self.hook, {"url": self.receiver(answer).url, "retry_ms": 100}), 201)
        self.publish("m")
        for seconds in (0, 19, 1):
            advance(self.node, seconds=seconds)
            settle(self.node)
        self.wait_settled(1)
        self.assertGreaterEqual(times[1] - times[0], 19.9)

    def test_gone_disables_it(self):
        receiver = self.receiver(lambda message: 410)
        self.expect(self.owner.put(self.hook, {"url": receiver.url, "retry_ms": 100}), 201)
        self.publish("m")
        wait_until("it is disabled", lambda: "disabled_at" in self.owner.get(self.hook).json)
        self.publish("n")
        settle(self.node)
        self.assertEqual(receiver.bodies(), ["m"])
        receiver.answer = lambda message: 200
        self.assertNotIn("disabled_at", self.expect(self.owner.put(self.hook, {"url": receiver.url}), 200).json)
        self.wait_settled(2)
        self.assertEqual(self.group()["dead_letters"], 0)

    def test_a_slow_server_holds_up_nobody_else(self):
        release = threading.Event()
        self.addCleanup(release.set)
        slow, quick = self.receiver(lambda message: release.wait(60) and 204), self.receiver()
        self.expect(self.owner.put(self.hook, {"url": slow.url}), 201)
        self.expect(self.owner.put(self.topic + "/groups/quick/webhook", {"url": quick.url}), 201)
        self.publish(*["m%d" % i for i in range(50)])
        wait_until("the quick server has all", lambda: len(quick.requests) == 50, 10)
        self.assertLessEqual(len(slow.requests), 10)
        self.assertEqual(self.group()["acked"], 0)

    def test_an_endless_answer_is_cut_off(self):
        receiver = self.receiver(lambda message: (200, {"Content-Length": str(1 << 40), "X-Long": "x" * 1000}))
        self.expect(self.owner.put(self.hook, {"url": receiver.url, "retry_ms": 100}), 201)
        filler = b"x" * 65536
        answer = receiver.server.RequestHandlerClass.end_headers

        def endless(handler):
            answer(handler)
            try:
                while True:
                    handler.wfile.write(filler)
            except OSError:
                handler.close_connection = True
        receiver.server.RequestHandlerClass.end_headers = endless
        self.publish("m")
        self.wait_settled(1)
        self.assertEqual(len(receiver.requests), 1)


class Addresses(WebhookTest):
    """One address of this machine is allowed; the others are not."""
    flags = ("--webhook-allow", "127.0.0.9")

    def refused(self, url):
        self.expect(self.owner.put(self.hook, {"url": url, "retry_ms": 100}), self.made)
        self.made = 200
        wait_until("%s fails" % url, lambda: "failure" in self.owner.get(self.hook).json, 40)
        return self.owner.get(self.hook).json["failure"]

    @pytest.mark.needs("root")
    def test_other_addresses_of_the_inner_network_are_refused(self):
        receiver = self.receiver()
        self.made = 201
        self.publish(*["m%d" % i for i in range(30)])
        for host in ("127.0.0.1", "localhost", "0.0.0.0", "0177.0.0.1", "2130706433", "0x7f.1", "[::1]", "[::ffff:127.0.0.1]", "10.0.0.1",
                     "169.254.169.254", "192.168.1.1", "[fe80::1]", "[fd00::1]", "224.0.0.1"):
            self.assertEqual(self.refused("http://%s:%d/" % (host, receiver.port)), "the server's address is not public", host)
        self.assertEqual(receiver.requests, [])

    @pytest.mark.needs("root")
    def test_a_redirect_leads_nowhere(self):
        inner = self.receiver()
        outer = Receiver(lambda message: (307, {"Location": inner.url}))
        self.addCleanup(outer.close)
        allowed = http.server.ThreadingHTTPServer(("127.0.0.9", 0), outer.server.RequestHandlerClass)
        threading.Thread(target=allowed.serve_forever, daemon=True).start()
        self.addCleanup(allowed.server_close)
        self.addCleanup(allowed.shutdown)
        self.made = 201
        self.publish("m")
        self.assertEqual(self.refused("http://127.0.0.9:%d/" % allowed.server_address[1]), "the server responded with status 307")
        self.assertEqual(inner.requests, [])


class Restarts(WebhookTest):
    def test_after_kill_9_what_was_not_acknowledged_comes_again_and_nothing_else(self):
        node = Node(*LOOPBACK).start()
        self.addCleanup(node.close)
        owner = node.signup("ada")
        held, release = [], threading.Event()
        self.addCleanup(release.set)

        def answer(message):
            body = message["data"]["body"]
            if body.startswith("held") and body not in held:
                held.append(body)
                release.wait(60)
                return None
            return 204
        receiver = self.receiver(answer)
        owner.put("/v1/topics/t", {})
        secret = owner.put("/v1/topics/t/groups/g/webhook", {"url": receiver.url}).json["secret"]
        owner.post("/v1/topics/t/messages", {"messages": [{"body": "done%d" % i} for i in range(5)]})
        wait_until("five are acknowledged", lambda: owner.get("/v1/topics/t/groups/g").json.get("acked") == 5)
        owner.post("/v1/topics/t/messages", {"messages": [{"body": "held%d" % i} for i in range(3)]})
        wait_until("three are under way", lambda: len(held) == 3)
        node.kill()
        release.set()
        node.start()
        owner = node.client(owner.token)
        wait_until("all are acknowledged", lambda: owner.get("/v1/topics/t/groups/g").json.get("acked") == 8, 60)
        bodies = receiver.bodies()
        self.assertEqual([bodies.count("done%d" % i) for i in range(5)], [1] * 5)
        self.assertEqual([bodies.count("held%d" % i) for i in range(3)], [2] * 3)
        _, headers, body = receiver.requests[-1]
        self.assertEqual(headers["webhook-signature"], signature(secret, headers, body))


class Failover(ClusterTest):
    def test_another_node_goes_on_when_one_is_killed(self):
        cluster = self.cluster(3, *LOOPBACK)
        receiver = Receiver(lambda message: time.sleep(0.01) or 204)
        self.addCleanup(receiver.close)
        owner = cluster.signup(0, "ada")
        for t in range(6):
            self.expect(owner.put("/v1/topics/t%d" % t, {}), 201)
            self.expect(owner.put("/v1/topics/t%d/groups/g/webhook" % t, {"url": receiver.url}), 201)
        victim = cluster.most_leading()
        at = cluster.at((victim + 1) % 3, owner)
        wish = []
        for round_ in range(40):
            if round_ == 20:
                cluster.kill(victim)
            for t in range(6):
                body = "t%d-%d" % (t, round_)
                cluster.wait("%s is published" % body, lambda: at.post(  # 503 while another leader is elected
                    "/v1/topics/t%d/messages" % t, {"messages": [{"body": body, "dedup_id": body}]}).status == 201)
                wish.append(body)
        cluster.wait("every message", lambda: set(receiver.bodies()) == set(wish), 60)

        def settled():
            groups = [at.get("/v1/topics/t%d/groups/g" % t).json for t in range(6)]
            return [g.get("acked") for g in groups] == [40] * 6
        cluster.wait("every message is acknowledged", settled, 60)
        bodies = receiver.bodies()
        again = len(bodies) - len(wish)
        self.assertLessEqual(again, 6 * 10, "only what was under way at the kill may come again")
