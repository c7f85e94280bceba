"""A hostile client of messaging. Exactly at each limit it is served; one step further it gets a clear 4xx, and nothing is changed."""
import json
import urllib.parse

import pytest

import events
import ws
from belfry import NodeTest, raw, wait_until

pytestmark = pytest.mark.needs("time")
BATCH = 200  # requests sent at once


class BoundsTest(NodeTest):
    """Ada owns a community with a channel. All is in one partition, so that all counts together."""
    flags = ("--partitions", "1")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.ada, cls.ben = cls.node.signup("ada"), cls.node.signup("ben")
        cls.space = "/v1/spaces/" + cls.make(cls.ada, "/v1/spaces", name="Garden", public=True)["id"]
        cls.channel = "/v1/channels/" + cls.make(cls.ada, cls.space + "/channels", name="general")["id"]
        cls.message = cls.channel + "/messages/" + cls.make(cls.ada, cls.channel + "/messages", text="hello")["id"]
        cls.member = "%s/members/%s" % (cls.space, cls.ben.user["id"])
        assert cls.ben.post(cls.space + "/join").status == 200

    @staticmethod
    def make(client, path, **body):
        made = client.post(path, body)
        assert made.status == 201, made.text
        return made.json


class Sizes(BoundsTest):
    """What one request may say."""

    def check(self, pointer, most, ask):
        with self.subTest(pointer, most=most):
            good, bad = ask(most), ask(most + 1)
            self.assertIn(good.status, (200, 201, 204), good.text)
            self.expect(bad, 422, "invalid_fields")
            self.assertIn(pointer, [error["pointer"] for error in bad.json["errors"]])

    def test_texts(self):
        """Letters of two bytes: some limits count bytes, others characters."""
        send, new, patch, put = self.channel + "/messages", self.ada.post, self.ada.patch, self.ada.put
        channels, roles = self.space + "/channels", self.space + "/roles"
        for pointer, most, path, ask, more in (
                ("/text", 16384, send, new, {}), ("/text", 16384, "/v1/users/me/posts", new, {}), ("/text", 16384, self.message, patch, {}),
                ("/nonce", 64, send, new, {"text": "x"}), ("/description", 4096, "/v1/spaces", new, {"name": "x"}),
                ("/topic", 4096, channels, new, {"name": "x"})):
            self.check(pointer, most, lambda n: ask(path, {**more, pointer[1:]: "é" * (n // 2) + "x" * (n % 2)}))
        for pointer, most, path, ask, more in (
                ("/name", 100, "/v1/spaces", new, {}), ("/name", 100, channels, new, {}), ("/name", 100, roles, new, {}),
                ("/nickname", 100, self.member, patch, {}), ("/reason", 200, self.space + "/bans/" + self.node.signup("mallory").user["id"], put, {})):
            self.check(pointer, most, lambda n: ask(path, {**more, pointer[1:]: "é" * n}))
        reaction = self.message + "/reactions/" + urllib.parse.quote("é" * 32)
        self.expect(put(reaction), 204)
        self.assertIn("at most 64 bytes", self.expect(put(reaction + "x"), 422).text)

    def test_numbers(self):
        new, get = self.ada.post, self.ada.get
        self.check("/position", 1000, lambda n: new(self.space + "/channels", {"name": "x", "position": n}))
        self.check("/position", 1000, lambda n: new(self.space + "/roles", {"name": "x", "position": n}))
        self.check("/max_uses", 100000, lambda n: new(self.space + "/invitations", {"max_uses": n}))
        for path in (self.channel + "/messages", self.channel + "/pins", self.message + "/reactions", self.space + "/members", self.space + "/bans",
                     self.space + "/invitations", self.space + "/audit", "/v1/spaces", "/v1/spaces/discover", "/v1/inbox", "/v1/direct", "/v1/friends",
                     "/v1/timeline", "/v1/timeline/public", "/v1/users/ada/posts", "/v1/users/ada/following", "/v1/users/ada/followers"):
            self.check("?limit", 200, lambda n: get("%s?limit=%d" % (path, n)))
        for path in (self.space + "/members", "/v1/spaces/discover"):
            self.check("?q", 100, lambda n: get("%s?q=%s" % (path, "x" * n)))
        people = [self.node.signup("p%d" % n).user["username"] for n in range(10)]
        self.check("/usernames", 9, lambda n: new("/v1/direct", {"usernames": people[:n]}))

    def test_channels_of_a_stream(self):
        channel = self.channel.rpartition("/")[2]
        good = events.Stream(self.node.port, self.ada.token, "?channels=" + ",".join([channel] * 100))
        good.close()
        self.assertEqual(good.status, 200)
        self.expect(self.ada.get("/v1/events?channels=" + ",".join([channel] * 101)), 422, "limit_reached")

    def test_a_message_on_a_websocket(self):
        call = json.dumps({"type": "call", "method": "POST", "path": self.channel + "/messages", "body": {"text": "x" * 16384}}).encode()
        client = ws.Socket(self.node.port, token=self.ada.token)
        client.send(ws.TEXT, call + b" " * (65536 - len(call)))
        self.assertEqual(client.hear()["status"], 201)
        client.send(ws.TEXT, call + b" " * (65537 - len(call)))
        self.assertEqual(client.closed()[0], 1009)


class Counts(BoundsTest):
    """How many there may be of a thing."""

    def fill(self, client, path, bodies):
        """Many POSTs at once, each of which must succeed."""
        head = "POST %s HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer %s\r\nContent-Type: application/json\r\n" % (path, client.token)
        asks = []
        for number, body in enumerate(bodies, 1):
            text = json.dumps(body)
            last = "Connection: close\r\n" if number % BATCH == 0 or number == len(bodies) else ""
            asks.append((head + last + "Content-Length: %d\r\n\r\n%s" % (len(text), text)).encode())
        for at in range(0, len(asks), BATCH):
            batch = asks[at:at + BATCH]
            out, _ = raw(self.node.port, b"".join(batch))
            self.assertEqual(out.count(b"HTTP/1.1 20"), len(batch), out[-600:])

    def check(self, most, things, client, path, body):
        """So many there may be; one more is refused, until one of them goes."""
        with self.subTest(path):
            self.fill(client, path, [body] * (most - 1))
            last = self.expect(client.post(path, body), 201)
            self.assertIn("at most %d %s" % (most, things), self.expect(client.post(path, body), 422, "limit_reached").json["detail"])
            there = last.headers["Location"]
            self.expect(client.delete(there), 204)
            wait_until("room for another one", lambda: client.post(path, body).status == 201)
            self.expect(client.post(path, body), 422, "limit_reached")

    def test_things_of_a_community(self):
        eve = self.node.signup("eve")
        self.check(200, "communities", eve, "/v1/spaces", {"name": "x"})
        space = "/v1/spaces/" + eve.get("/v1/spaces").json["items"][0]["id"]
        self.check(500, "channels", eve, space + "/channels", {"name": "x"})
        self.check(1000, "active invitations", eve, space + "/invitations", {})
        self.fill(eve, space + "/roles", [{"name": "x"}] * 65)
        roles = [role["id"] for role in eve.get(space + "/roles").json["items"] if role["id"] not in space]
        channel = eve.get(space + "/channels").json["items"][0]["id"]
        for most, things, path, body in ((64, "permission overrides", "/v1/channels/%s/overrides/" % channel, {"deny": 0x80}),
                                         (32, "roles", "%s/members/%s/roles/" % (space, eve.user["id"]), None)):
            for role in roles[:most]:
                self.assertIn(eve.put(path + role, body).status, (200, 204))
            self.assertIn("at most %d %s" % (most, things), self.expect(eve.put(path + roles[most], body), 422, "limit_reached").json["detail"])
            self.assertIn(eve.put(path + roles[0], body).status, (200, 204))  # it is there already
            self.assertIn(eve.delete(path + roles[0]).status, (200, 204))
            self.assertIn(eve.put(path + roles[most], body).status, (200, 204))

    def test_sources_of_a_websocket(self):
        def source(number):
            """Each is another one: the same two walls in another order."""
            walls = self.ada.user["id"], self.ben.user["id"]
            return "events?channels=" + ",".join(walls[number >> bit & 1] for bit in range(8))

        client = ws.Socket(self.node.port, token=self.ben.token)
        for number in range(200):
            self.assertEqual(client.ask(type="subscribe", source=source(number))["type"], "ok")
        refused = client.ask(type="subscribe", source=source(200))["error"]
        self.assertEqual((refused["status"], refused["code"]), (422, "limit_reached"))
        self.assertEqual(client.ask(type="unsubscribe", source=source(0))["type"], "ok")
        self.assertEqual(client.ask(type="subscribe", source=source(200))["type"], "ok")
