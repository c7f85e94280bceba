"""Messages: posts on walls and in channels, lists, what is sent twice, edits, mentions, reactions, marks."""
import base64
import os
import random
import threading
import urllib.parse

import pytest
import ws
from belfry import SANITIZER, NodeTest, wait_until
from cluster import ClusterTest
from events import Stream, reset
from ws import Socket

CUTS = int(os.environ.get("CUTS", "30"))
VIEW = 0x40


class Walls(NodeTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.amy = cls.node.signup("amy")
        cls.bob = cls.node.signup("bob")
        cls.wall = "/v1/channels/%s/messages" % cls.amy.user["id"]

    def post(self, text, **more):
        answer = self.amy.post(self.wall, {"text": text, **more})
        self.expect(answer, 201)
        return answer.json

    def texts(self, client, path):
        answer = client.get(path)
        self.expect(answer, 200)
        return [m["text"] for m in answer.json["items"]]

    def test_post_and_read(self):
        made = self.post("hello, wall\nsecond line")
        self.assertEqual((made["author"], made["author_id"], made["channel"]), ("amy", self.amy.user["id"], self.amy.user["id"]))
        for client in (self.amy, self.bob):
            self.assertIn(made, client.get(self.wall).json["items"])
        anybody = self.node.client()
        self.assertIn(made, anybody.get("/v1/users/Amy/posts").json["items"])
        self.assertIn(made, anybody.get("/v1/timeline/public").json["items"])
        mine = self.bob.post("/v1/users/me/posts", {"text": "mine"})
        self.expect(mine, 201)
        for client, path in ((anybody, "/v1/users/bob/posts"), (self.bob, "/v1/users/me/posts")):
            self.assertEqual(self.texts(client, path), ["mine"])
        self.assertEqual(self.texts(self.bob, "/v1/users/me/posts?before=" + mine.json["id"]), [])
        self.expect(anybody.get("/v1/users/me/posts"), 401)

    def test_clocks_of_clients_do_not_matter(self):
        before = self.post("before")
        made = self.post("after", created_at="2001-01-01T00:00:00Z", id=before["id"][:8] + "-0000-8001-8000-000000000001")
        self.assertGreaterEqual((made["created_at"], made["id"]), (before["created_at"], before["id"]))
        self.assertEqual(self.texts(self.bob, self.wall + "?limit=2"), ["after", "before"])

    def test_only_the_owner_writes(self):
        self.expect(self.bob.post(self.wall, {"text": "no"}), 403, "forbidden")
        self.expect(self.bob.post("/v1/channels/%s/messages" % (self.amy.user["id"][:-4] + "0000"), {"text": "no"}), 404)
        self.expect(self.bob.get("/v1/channels/%s/messages" % (self.amy.user["id"][:-4] + "0000")), 404)
        self.expect(self.bob.get("/v1/users/nobody/posts"), 404)
        self.expect(self.node.client().post(self.wall, {"text": "no"}), 401)

    def test_bounds_of_a_text(self):
        self.expect(self.amy.post(self.wall, {"text": ""}), 422)
        self.expect(self.amy.post(self.wall, {}), 422)
        self.expect(self.amy.post(self.wall, {"text": "👩‍👩‍👧" * 2000}), 422)  # 2,000 to the eye, 36,000 bytes
        self.expect(self.amy.post(self.wall, {"text": "x" * 16384}), 201)

    def test_sent_again_is_stored_once(self):
        first = self.post("once", nonce="n1")
        self.assertEqual(self.post("once", nonce="n1"), first)
        self.assertEqual(self.post("other words", nonce="n1"), first)
        self.assertNotEqual(self.post("once", nonce="n2")["id"], first["id"])
        self.assertEqual(self.texts(self.amy, self.wall).count("once"), 2)
        theirs = self.bob.post("/v1/users/me/posts", {"text": "bob's", "nonce": "n1"})
        self.assertEqual(theirs.json["text"], "bob's")

    def test_replies(self):
        first = self.post("question")
        self.assertEqual(self.post("answer", reply_to=first["id"])["reply_to"], first["id"])
        elsewhere = self.bob.post("/v1/users/me/posts", {"text": "elsewhere"}).json
        refused = self.expect(self.amy.post(self.wall, {"text": "answer", "reply_to": elsewhere["id"]}), 422, "invalid_fields")
        self.assertEqual([(e["pointer"], e["code"]) for e in refused.json["errors"]], [("/reply_to", "no_such_message")])


class OneMessage(NodeTest):
    """What happens to a message after it was written: on amy's wall, which bob reads."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.amy, cls.bob, cls.cat = (cls.node.signup(name) for name in ("amy", "bob", "cat"))
        cls.wall = "/v1/channels/%s/messages" % cls.amy.user["id"]

    def post(self, text, client=None, **more):
        answer = (client or self.amy).post("/v1/users/me/posts", {"text": text, **more})
        return self.expect(answer, 201).json

    def path(self, message):
        return "/v1/channels/%s/messages/%s" % (message["channel"], message["id"])

    def listed(self, client, path=None):
        return [m["id"] for m in self.expect(client.get(path or self.wall), 200).json["items"]]

    def test_edited_by_its_author_alone(self):
        made = self.post("helo")
        self.expect(self.bob.patch(self.path(made), {"text": "mine"}), 403)
        edited = self.expect(self.amy.patch(self.path(made), {"text": "hello"}), 200)
        self.assertEqual((edited.json["text"], "edited_at" in made, "edited_at" in edited.json), ("hello", False, True))
        shown = self.expect(self.bob.get(self.path(made)), 200)
        self.assertEqual((shown.json, shown.headers["ETag"]), (edited.json, edited.headers["ETag"]))
        stale = self.amy.patch(self.path(made), {"text": "again"}, headers={"If-Match": '"0"'})
        self.expect(stale, 412)

    def test_deleted(self):
        first, made, last = self.post("1"), self.post("2", nonce="gone"), self.post("3")
        self.expect(self.bob.delete(self.path(made)), 403)
        self.expect(self.amy.delete(self.path(made)), 204)
        self.expect(self.amy.get(self.path(made)), 404)
        self.expect(self.amy.delete(self.path(made)), 404)
        for path in (self.wall, "/v1/users/amy/posts", "/v1/timeline/public"):
            self.assertNotIn(made["id"], self.listed(self.bob, path))
        again = self.post("2", nonce="gone")  # its sender did not hear that it had arrived
        self.assertEqual((again["id"], again["deleted"], again["text"]), (made["id"], True, ""))
        self.assertEqual(self.listed(self.amy, self.wall + "?limit=1&before=" + made["id"]), [first["id"]])
        self.assertEqual(self.listed(self.amy, self.wall + "?limit=1&after=" + made["id"]), [last["id"]])
        self.assertEqual(self.listed(self.amy, self.wall + "?limit=2&around=" + made["id"]), [last["id"], first["id"]])

    def test_pinned(self):
        made, pins = self.post("rules"), "/v1/channels/%s/pins" % self.amy.user["id"]
        self.expect(self.bob.put(self.path(made) + "/pin"), 403)
        self.assertTrue(self.expect(self.amy.put(self.path(made) + "/pin"), 200).json["pinned"])
        self.assertEqual(self.listed(self.bob, pins), [made["id"]])
        self.assertNotIn("pinned", self.expect(self.amy.delete(self.path(made) + "/pin"), 200).json)
        self.assertEqual(self.listed(self.bob, pins), [])

    def test_hidden(self):
        made = self.post("rude")
        self.expect(self.bob.patch(self.path(made), {"hidden": True}), 403)
        self.assertTrue(self.expect(self.amy.patch(self.path(made), {"hidden": True}), 200).json["hidden"])
        self.expect(self.bob.get(self.path(made)), 404)
        self.assertNotIn(made["id"], self.listed(self.bob) + self.listed(self.bob, "/v1/timeline/public"))
        self.assertIn(made["id"], self.listed(self.amy))
        self.expect(self.amy.patch(self.path(made), {"hidden": False}), 200)
        self.assertIn(made["id"], self.listed(self.bob))

    def test_reactions(self):
        made = self.post("news")
        heart, thumb = (self.path(made) + "/reactions/" + urllib.parse.quote(emoji) for emoji in ("❤️", "👍"))
        for client, path in ((self.amy, heart), (self.bob, heart), (self.bob, heart), (self.bob, thumb)):
            self.expect(client.put(path), 204)
        self.assertEqual(self.amy.get(self.path(made)).json["reactions"], [{"emoji": "❤️", "count": 2, "me": True}, {"emoji": "👍", "count": 1}])
        who, cursor = [], ""
        while cursor is not None:
            page = self.expect(self.amy.get(self.path(made) + "/reactions?limit=1" + cursor), 200).json
            who += [(r["emoji"], r["username"]) for r in page["items"]]
            cursor = "&cursor=" + page["next_cursor"] if page.get("next_cursor") else None
        self.assertEqual(sorted(who), sorted([("❤️", "amy"), ("❤️", "bob"), ("👍", "bob")]))
        self.expect(self.bob.delete(thumb), 204)
        self.expect(self.bob.delete(thumb), 204)
        self.assertEqual(self.amy.get(self.path(made)).json["reactions"], [{"emoji": "❤️", "count": 2, "me": True}])
        self.expect(self.bob.put(self.path(made) + "/reactions/" + "x" * 65), 422, "invalid_fields")
        for n in range(19):
            self.expect(self.cat.put(self.path(made) + "/reactions/" + str(n)), 204)
        self.expect(self.cat.put(self.path(made) + "/reactions/more"), 422, "limit_reached")

    def test_mentions(self):
        ids = {"bob": self.bob.user["id"], "cat": self.cat.user["id"]}
        made = self.post("ask @Bob, not `@cat`\n> @cat said\nor cat@example.org or @nobody")
        self.assertEqual(made["text"], "ask <@%s>, not `@cat`\n> @cat said\nor cat@example.org or @nobody" % ids["bob"])
        self.assertEqual(made["mentions"], [{"id": ids["bob"], "username": "bob"}])
        self.assertIn(made["id"], self.listed(self.bob, "/v1/inbox"))
        self.assertNotIn(made["id"], self.listed(self.cat, "/v1/inbox"))
        edited = self.expect(self.amy.patch(self.path(made), {"text": "ask @cat!"}), 200).json
        self.assertEqual(edited["text"], "ask <@%s>!" % ids["cat"])
        self.assertNotIn(made["id"], self.listed(self.bob, "/v1/inbox"))
        self.assertEqual(self.listed(self.cat, "/v1/inbox").count(made["id"]), 1)
        self.expect(self.amy.delete(self.path(made)), 204)
        self.assertNotIn(made["id"], self.listed(self.cat, "/v1/inbox"))

    def test_an_account_goes(self):
        dan = self.node.signup("dan")
        theirs, made = self.post("dan's", dan), self.post("hello @dan")
        self.expect(dan.put(self.path(made) + "/reactions/x"), 204)
        self.expect(dan.delete_account(), 204)
        wait_until("dan's reaction is gone", lambda: "reactions" not in self.amy.get(self.path(made)).json)
        self.assertEqual(self.amy.get(self.path(made)).json.get("mentions"), [])
        self.assertNotIn(theirs["id"], self.listed(self.amy, "/v1/timeline/public"))


class Channels(NodeTest):
    """In a community: marks, answers, and what nobody else sees."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.amy, cls.bob = cls.node.signup("amy"), cls.node.signup("bob")
        space = cls.amy.post("/v1/spaces", {"name": "Garden", "public": True}).json
        cls.channel = cls.amy.post("/v1/spaces/%s/channels" % space["id"], {"name": "general"}).json["id"]
        cls.path = "/v1/channels/%s" % cls.channel

    def test_who_is_no_member_learns_nothing(self):
        made = self.expect(self.amy.post(self.path + "/messages", {"text": "secret @bob"}), 201).json
        one = "%s/messages/%s" % (self.path, made["id"])
        for answer in (self.bob.get(self.path + "/messages"), self.bob.post(self.path + "/messages", {"text": "x"}), self.bob.get(one),
                       self.bob.patch(one, {"text": "x"}), self.bob.delete(one), self.bob.put(one + "/pin"), self.bob.put(one + "/reactions/x"),
                       self.bob.get(one + "/reactions"), self.bob.get(self.path + "/pins"), self.bob.get(self.path + "/read"),
                       self.bob.put(self.path + "/read", {"message": made["id"]}), self.bob.delete(one, headers={"If-Match": '"0"'})):
            self.expect(answer, 404, "not_found")
        for path in ("/v1/inbox", "/v1/timeline/public"):
            self.assertNotIn(made["id"], self.bob.get(path).text)

    def test_marks(self):
        sent = [self.expect(self.amy.post(self.path + "/messages", {"text": str(n)}), 201).json for n in range(3)]
        unread = self.expect(self.amy.get(self.path + "/read"), 200).json
        self.assertEqual(unread, {"message": sent[2]["id"], "unread": 0, "mentions": 0})  # who writes has read
        self.expect(self.amy.put(self.path + "/read", {"message": sent[0]["id"]}), 204)
        self.assertEqual(self.amy.get(self.path + "/read").json["message"], sent[2]["id"])  # another device was further


class Pages(NodeTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.amy = cls.node.signup("amy")
        cls.wall = "/v1/channels/%s/messages" % cls.amy.user["id"]
        cls.sent = [cls.amy.post(cls.wall, {"text": str(n)}).json for n in range(25)]

    def page(self, query):
        answer = self.amy.get(self.wall + query)
        self.expect(answer, 200)
        return [int(m["text"]) for m in answer.json["items"]], answer.json.get("next_cursor")

    def test_newest_first(self):
        self.assertEqual(self.page("?limit=5")[0], [24, 23, 22, 21, 20])
        self.assertEqual(self.page("?limit=3&before=%s" % self.sent[10]["id"])[0], [9, 8, 7])
        self.assertEqual(self.page("?limit=3&after=%s" % self.sent[10]["id"])[0], [13, 12, 11])
        self.assertEqual(self.page("?limit=5&around=%s" % self.sent[10]["id"])[0], [12, 11, 10, 9, 8])
        self.assertEqual(self.page("?after=%s" % self.sent[24]["id"]), ([], None))
        self.assertEqual(self.page("?before=%s" % self.sent[0]["id"]), ([], None))

    def test_cursors_reach_the_end(self):
        for start, expected in (("?limit=4", list(range(24, -1, -1))), ("?limit=4&before=%s" % self.sent[9]["id"], list(range(8, -1, -1)))):
            seen, cursor = self.page(start)
            while cursor:
                more, cursor = self.page("?limit=4&cursor=" + cursor)
                seen += more
            self.assertEqual(seen, expected)
        seen, cursor = self.page("?limit=4&after=%s" % self.sent[9]["id"])
        while cursor:
            more, cursor = self.page("?limit=4&cursor=" + cursor)
            seen = more + seen
        self.assertEqual(seen, list(range(24, 9, -1)))
        self.expect(self.amy.get(self.wall + "?cursor=nonsense"), 400, "invalid_cursor")

    def test_together(self):
        """Posts that share a log entry keep the order of their ids, in the answers and in the list."""
        bob, made = self.node.signup("bob"), []
        clients = [self.node.client(bob.token) for _ in range(16)]

        def send(client, n):
            for i in range(10):
                made.append(client.post("/v1/users/me/posts", {"text": "%d.%d" % (n, i)}).json["id"])

        threads = [threading.Thread(target=send, args=(client, n)) for n, client in enumerate(clients)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        items = bob.get("/v1/channels/%s/messages?limit=200" % bob.user["id"]).json["items"]
        self.assertEqual([m["id"] for m in items], sorted(made, reverse=True))
        for n in range(16):  # who waits for an answer before he sends the next has his order
            self.assertEqual([m["text"] for m in items if m["text"].startswith("%d." % n)], ["%d.%d" % (n, i) for i in range(9, -1, -1)])


class Live(NodeTest):
    """GET /v1/events?channels=: what happens there, once and in order, for those who may know it."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.amy, cls.bob = cls.node.signup("amy"), cls.node.signup("bob")

    def setUp(self):
        space = self.expect(self.amy.post("/v1/spaces", {"name": "Garden", "public": True}), 201).json
        self.space = "/v1/spaces/" + space["id"]
        self.everybody = space["id"]
        self.expect(self.bob.post(self.space + "/join"), 200)
        self.channel = self.expect(self.amy.post(self.space + "/channels", {"name": "general"}), 201).json["id"]
        self.messages = "/v1/channels/%s/messages" % self.channel

    def listen(self, client, *channels, **kw):
        stream = Stream(self.node.port, client.token, "?channels=" + ",".join(channels), **kw)
        self.addCleanup(stream.close)
        self.assertEqual(stream.status, 200, stream.head)
        return stream

    def post(self, text, path=None):
        return self.expect(self.amy.post(path or self.messages, {"text": text}), 201).json

    def texts(self, stream, count):
        return [stream.next().data["text"] for _ in range(count)]

    def silent(self, stream):
        with self.assertRaises(TimeoutError):
            raise AssertionError("%s %s" % ((event := stream.next(0.1)).name, event.data))

    def test_written_changed_deleted(self):
        streams = [self.listen(self.bob, self.channel) for _ in range(3)]
        made = self.post("helo @bob")
        edited = self.expect(self.amy.patch(self.messages + "/" + made["id"], {"text": "hello"}), 200).json
        self.expect(self.amy.delete(self.messages + "/" + made["id"]), 204)
        for stream in streams:
            events = [stream.next()]
            while events[-1].name != "message.deleted":
                events.append(stream.next())
            self.assertEqual(events[-1].data, {"id": made["id"], "channel": self.channel})
            for event in events[:-1]:  # one that read late finds what it missed as it is now
                self.assertIn((event.name, event.data), [("message.created", made), ("message.created", edited), ("message.changed", edited)])
            self.silent(stream)

    def test_nothing_falls_between_loading_and_listening(self):
        self.post("before")
        page = self.expect(self.bob.get(self.messages), 200).json
        self.post("between")
        stream = self.listen(self.bob, "%s.%s" % (self.channel, page["position"]))
        self.post("after")
        self.assertEqual([m["text"] for m in page["items"]] + self.texts(stream, 2), ["before", "between", "after"])

    def test_the_own_events_come_too(self):
        stream = self.listen(self.bob, self.channel)
        reminder = self.expect(self.bob.post("/v1/reminders", {"title": "x"}), 201).json
        self.expect(self.bob.patch("/v1/reminders/" + reminder["id"], {"title": "y"}), 200)
        event = stream.next()
        self.assertEqual((event.name, event.data["title"]), ("reminder.changed", "y"))
        self.post("hello")
        self.assertEqual(self.texts(stream, 1), ["hello"])
        again = self.listen(self.bob, self.channel, last_id=event.id)
        self.assertEqual(self.texts(again, 1), ["hello"])
        self.silent(again)

    def test_many_channels_one_cursor(self):
        walls = [self.node.signup("wall%d" % n) for n in range(8)]
        channels, sent = [self.channel] + [w.user["id"] for w in walls], []
        stream = self.listen(self.bob, *channels)
        got, last = [], None
        for n in range(CUTS):
            for i in range(random.randrange(4)):
                client = random.choice(walls + [self.amy])
                path = self.messages if client is self.amy else "/v1/users/me/posts"
                sent.append(self.expect(client.post(path, {"text": "%d.%d" % (n, i)}), 201).json["id"])
            for _ in range(random.randrange(4)):
                if len(got) < len(sent):
                    event = stream.next()
                    got, last = got + [event.data["id"]], event.id
            if last is not None:
                stream.close()
                stream = self.listen(self.bob, *channels, last_id=last)
        while len(got) < len(sent):
            got.append(stream.next().data["id"])
        self.assertEqual(sorted(got), sorted(sent))
        self.silent(stream)

    def test_who_is_thrown_out_hears_no_more(self):
        stream, other = self.listen(self.bob, self.channel), self.listen(self.amy, self.channel)
        self.post("1")
        self.assertEqual((self.texts(stream, 1), self.texts(other, 1)), (["1"], ["1"]))
        self.expect(self.amy.delete("%s/members/%s" % (self.space, self.bob.user["id"])), 204)
        self.post("2")
        self.assertEqual(self.texts(other, 1), ["2"])
        self.silent(stream)
        self.expect(self.bob.post(self.space + "/join"), 200)
        self.post("3")
        self.assertEqual(self.texts(stream, 1), ["3"])

    def test_one_websocket_for_all(self):
        """A further channel is heard from where its list was loaded. Who is thrown out is refused on the same socket, too."""
        further = self.expect(self.amy.post(self.space + "/channels", {"name": "further"}), 201).json["id"]
        messages = "/v1/channels/%s/messages" % further
        client = ws.Socket(self.node.port, token=self.bob.token)
        self.assertEqual(client.ask(type="subscribe", source="events?channels=" + self.channel)["type"], "ok")
        position = client.call("GET", messages)["body"]["position"]
        self.post("between", messages)
        self.assertEqual(client.ask(type="subscribe", source="events?channels=%s.%s" % (further, position))["type"], "ok")
        self.assertEqual(client.event()["data"]["text"], "between")
        made = self.post("1")
        self.assertEqual(client.event()["data"], made)
        self.expect(self.amy.delete("%s/members/%s" % (self.space, self.bob.user["id"])), 204)
        self.post("2")
        for method, path, body in (("POST", self.messages, {"text": "x"}), ("GET", self.messages, None),
                                   ("PUT", "/v1/channels/%s/read" % self.channel, {"message": made["id"]})):
            self.assertEqual(client.call(method, path, body)["status"], 404, path)
        self.assertEqual(client.others, [])

    def test_a_channel_becomes_private(self):
        stream = self.listen(self.bob, self.channel)
        self.post("1")
        self.assertEqual(self.texts(stream, 1), ["1"])
        self.expect(self.amy.put("/v1/channels/%s/overrides/%s" % (self.channel, self.everybody), {"deny": VIEW}), 200)
        self.post("2")
        self.silent(stream)

    def test_hidden_is_gone_for_others(self):
        made = self.post("rude")
        stream, moderator = self.listen(self.bob, self.channel), self.listen(self.amy, self.channel)
        self.expect(self.amy.patch(self.messages + "/" + made["id"], {"hidden": True}), 200)
        self.assertEqual((stream.next().name, moderator.next().name), ("message.deleted", "message.changed"))
        mine = self.expect(self.bob.post(self.messages, {"text": "mine"}), 201).json
        self.assertEqual(stream.next().data, mine)
        self.expect(self.amy.patch(self.messages + "/" + mine["id"], {"hidden": True}), 200)
        self.assertEqual(stream.next().name, "message.changed")  # its author sees it all the same

    def test_bad_cursors(self):
        for query in ("?channels=%s&cursor=x" % self.channel, "?channels=%s&cursor=0.x" % self.channel, "?channels=%s.x" % self.channel):
            stream = Stream(self.node.port, self.bob.token, query)
            self.assertEqual(stream.status, 400, query)
            stream.close()
        for channels, status in (("x", 404), (",".join([self.channel] * 101), 422)):
            stream = Stream(self.node.port, self.bob.token, "?channels=" + channels)
            self.assertEqual(stream.status, status, channels)
            stream.close()

    def test_cursors_that_are_ahead(self):
        """Whoever heard what is gone since, because a backup was restored, is told to load anew, and hears what is new."""
        def later(position):
            raw = base64.urlsafe_b64decode(position)
            return base64.urlsafe_b64encode((int.from_bytes(raw[:6], "big") + 3600000).to_bytes(6, "big") + raw[6:]).decode()

        self.post("1")
        stream = self.listen(self.bob, self.channel)
        self.post("2")
        events, position = stream.next().id.split(".")
        for query, last in ((self.channel, "%s.%s" % (events, later(position))), ("%s.%s" % (self.channel, later(position)), None)):
            resumed = self.listen(self.bob, query, last_id=last)
            self.assertEqual(resumed.next().name, "stream.gap")
            self.post("3")
            self.assertEqual(self.texts(resumed, 1), ["3"])


class Memory(NodeTest):
    flags = ("--workers", "1")

    @pytest.mark.release
    def test_what_is_read_in_a_quiet_hour_is_forgotten(self):
        """Streams share what they read until the next commit, and there may be none for long. A stream misses nothing when that
        is forgotten; node/api/streams/streams_test.c checks the bound."""
        amy = self.node.signup("amy")
        begin = self.expect(amy.get("/v1/channels/%s/messages" % amy.user["id"]), 200).json["position"]
        for n in range(600):
            self.expect(amy.post("/v1/users/me/posts", {"text": "%d " % n + "x" * 16000}), 201)
        stream = Stream(self.node.port, amy.token, "?channels=%s.%s" % (amy.user["id"], begin))
        self.addCleanup(stream.close)
        for n in range(600):
            self.assertTrue(stream.next().data["text"].startswith("%d " % n))


class ManyPartitions(NodeTest):
    flags = ("--partitions", "64")

    def test_resumed_from_a_cursor_with_all_of_them(self):
        """The cursor has a position for each."""
        people = [self.node.signup("p%d" % n) for n in range(70)]
        query = "?channels=" + ",".join({p.user["id"][15:18]: p.user["id"] for p in people}.values())
        stream = Stream(self.node.port, people[0].token, query)
        for text in ("first", "second"):
            self.expect(people[-1].post("/v1/users/me/posts", {"text": text}), 201)
        first = stream.next()
        again = Stream(self.node.port, people[0].token, query, last_id=first.id)
        self.assertEqual((again.status, first.data["text"]), (200, "first"), again.head)
        self.assertEqual(again.next().data["text"], "second")
        again.close()
        stream.close()


class Listener:
    """Hears the messages of a channel, by an event stream of HTTP or on a WebSocket."""

    def __init__(self, node, client, source, cursor=None, websocket=False):
        if websocket:
            self.client = Socket(node.port, token=client.token)
            answer = self.client.ask(type="subscribe", source="events" + source, **({"after": cursor} if cursor else {}))
            assert answer["type"] == "ok", answer
        else:
            self.client = Stream(node.port, client.token, source, last_id=cursor)
            assert self.client.status == 200, self.client.head
        self.websocket = websocket

    def next(self):
        """The text of the next message, and the cursor behind it."""
        if self.websocket:
            event = self.client.event()
            return event["data"]["text"], event["cursor"]
        event = self.client.next()
        return event.data["text"], event.id


@pytest.mark.needs("time")
class ThreeNodes(ClusterTest):
    def test_who_may_know_no_more_hears_no_more(self):
        """Thrown out, the channel made private, a role taken away: the next message comes to nobody else's streams."""
        cluster = self.cluster(3, "--workers", "1")
        cluster.wait_led()
        amy, bob = cluster.signup(0, "amy"), cluster.signup(1, "bob")
        space = self.expect(amy.post("/v1/spaces", {"name": "Garden", "public": True}), 201).json["id"]
        path = "/v1/spaces/" + space
        self.expect(bob.post(path + "/join"), 200)
        channel = self.expect(amy.post(path + "/channels", {"name": "general"}), 201).json["id"]
        role = self.expect(amy.post(path + "/roles", {"name": "gardener"}), 201).json["id"]
        member, overrides = "%s/members/%s" % (path, bob.user["id"]), "/v1/channels/%s/overrides/" % channel
        # A worker serves its streams in the order in which they began to listen: when amy hears a message, bob's have passed it.
        bobs, amys = ([Listener(node, client, "?channels=" + channel, websocket=websocket) for node in cluster.nodes for websocket in (False, True)]
                      for client in (bob, amy))
        self.addCleanup(lambda: [listener.client.close() for listener in bobs + amys])

        def post(text, *listeners):
            poster = cluster.at(random.randrange(3), amy)
            self.expect(poster.post("/v1/channels/%s/messages" % channel, {"text": text}), 201)
            self.assertEqual([listener.next()[0] for listener in listeners], [text] * len(listeners))

        post("hello", *amys, *bobs)
        for what, take, give in (
                ("thrown out", lambda: amy.delete(member), lambda: bob.post(path + "/join")),
                ("private", lambda: amy.put(overrides + space, {"deny": VIEW}), lambda: amy.put(overrides + role, {"allow": VIEW})),
                ("role taken", lambda: amy.delete(member + "/roles/" + role), lambda: amy.put(member + "/roles/" + role))):
            if what == "private":
                self.expect(amy.put(member + "/roles/" + role), 204)
            self.assertLess(take().status, 300, what)
            post("secret: " + what, *amys)
            self.assertLess(give().status, 300, what)
            post("again: " + what, *amys, *bobs)

    def test_resumed_on_any_node(self):
        cluster = self.cluster()
        cluster.wait_led()
        amy, bob = cluster.signup(0, "amy"), cluster.signup(1, "bob")
        wall, got, last, sent = amy.user["id"], [], None, 0
        begin = self.expect(bob.get("/v1/channels/%s/messages" % wall), 200).json["position"]
        for _ in range(CUTS):
            for _ in range(random.randrange(5)):
                self.expect(cluster.at(random.randrange(3), amy).post("/v1/users/me/posts", {"text": str(sent)}), 201)
                sent += 1
            listener = Listener(random.choice(cluster.nodes), bob, "?channels=%s.%s" % (wall, begin), last, random.random() < 0.5)
            for _ in range(random.randrange(sent - len(got) + 1)):
                text, last = listener.next()
                got.append(int(text))
            reset(listener.client) if random.random() < 0.5 else listener.client.close()
        self.assertEqual(got, list(range(len(got))))
        self.assertGreater(len(got), CUTS)
