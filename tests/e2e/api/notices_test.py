"""Who posts into a channel without a token, and who is told of what is written there."""
import datetime
import time

from belfry import NodeTest, wait_until
from harness.hooks import advance, now_ms, settle

MANAGE_WEBHOOKS, MENTION_ALL = 0x20, 0x2000


class Community(NodeTest):
    """Amy owns a community; bob is a member, dan is not."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.amy, cls.bob, cls.dan = (cls.node.signup(name) for name in ("amy", "bob", "dan"))
        cls.anybody = cls.node.client()

    def setUp(self):
        super().setUp()
        self.space = self.make(self.amy, "/v1/spaces", name="Garden", public=True)["id"]
        self.expect(self.bob.post("/v1/spaces/%s/join" % self.space), 200)
        self.channel = self.new_channel()
        self.path = "/v1/channels/" + self.channel

    def make(self, client, path, **body):
        return self.expect(client.post(path, body), 201).json

    def new_channel(self, **body):
        return self.make(self.amy, "/v1/spaces/%s/channels" % self.space, **{"name": "general", **body})["id"]

    def listed(self, client, path):
        return self.expect(client.get(path), 200).json["items"]

    def say(self, text, client=None):
        return self.make(client or self.amy, self.path + "/messages", text=text)

    def inbox(self, client):
        return [m["id"] for m in self.listed(client, "/v1/inbox") if m["channel"] == self.channel]

    def unread(self, client):
        read = self.expect(client.get(self.path + "/read"), 200).json
        return read["unread"], read["mentions"]


class Webhooks(Community):
    def webhook(self, channel=None, **body):
        return self.make(self.amy, "/v1/channels/%s/webhooks" % (channel or self.channel), **{"name": "builds", **body})

    def post(self, webhook, text="done", **more):
        return self.anybody.post(webhook["address"], {"text": text, **more})

    def test_posts_without_a_token(self):
        webhook = self.webhook()
        made = self.expect(self.post(webhook, "broken, @bob", nonce="1"), 201).json
        self.assertEqual((made["author"], made["webhook"], "author_id" in made), ("builds", webhook["id"], False))
        self.assertEqual(self.expect(self.post(webhook, "once more", nonce="1"), 201).json, made)
        self.assertEqual(self.listed(self.bob, self.path + "/messages"), [made])
        self.assertEqual(self.inbox(self.bob), [made["id"]])
        self.assertEqual(self.listed(self.amy, self.path + "/webhooks"), [{**webhook, "creator": "amy", "paused": False}])  # the address can be seen again
        key = webhook["address"].split("/")[-1]
        for path in (self.path + "/messages", "/v1/spaces/%s/audit" % self.space):
            self.assertNotIn(key, self.amy.get(path).text)
        one = "%s/webhooks/%s" % (self.path, webhook["id"])
        self.assertEqual(self.expect(self.amy.patch(one, {"name": "tests"}), 200).json["address"], webhook["address"])
        self.assertEqual(self.post(webhook).json["author"], "tests")
        self.expect(self.amy.delete(one), 204)
        self.expect(self.amy.delete(one), 404)
        self.expect(self.post(webhook), 404)
        self.assertEqual([m["author"] for m in self.listed(self.bob, self.path + "/messages")], ["tests", "builds"])
        actions = [(line["action"], line["by"], line["detail"]) for line in self.listed(self.amy, "/v1/spaces/%s/audit" % self.space)[:3]]
        self.assertEqual(actions, [("webhook.deleted", "amy", "tests"), ("webhook.changed", "amy", "tests"), ("webhook.created", "amy", "builds")])

    def test_who_may_manage_them(self):
        webhook, other = self.webhook(), self.new_channel(name="other")
        for client, status in ((self.bob, 403), (self.dan, 404), (self.anybody, 401)):
            self.expect(client.get(self.path + "/webhooks"), status)
            self.expect(client.post(self.path + "/webhooks", {"name": "x"}), status)
            self.expect(client.patch("%s/webhooks/%s" % (self.path, webhook["id"]), {"name": "x"}), status)
            self.expect(client.delete("%s/webhooks/%s" % (self.path, webhook["id"])), status)
        self.expect(self.amy.put("%s/overrides/%s" % (self.path, self.space), {"allow": MANAGE_WEBHOOKS}), 200)
        self.assertEqual(self.listed(self.bob, self.path + "/webhooks"), [{**webhook, "creator": "amy", "paused": False}])
        self.expect(self.bob.get("/v1/channels/%s/webhooks" % other), 403)
        self.expect(self.amy.delete("/v1/channels/%s/webhooks/%s" % (other, webhook["id"])), 404)  # it is not of that channel
        self.expect(self.amy.post("/v1/channels/%s/webhooks" % self.amy.user["id"], {"name": "x"}), 403)  # her wall
        for _ in range(9):
            self.webhook()
        self.expect(self.amy.post(self.path + "/webhooks", {"name": "x"}), 422, "limit_reached")

    def test_a_wrong_key_is_as_an_unknown_id(self):
        webhook = self.webhook()
        address, key = webhook["address"].rsplit("/", 1)
        wrong = key[:-1] + ("A" if key[-1] != "A" else "B")
        unknown = address[:-4] + ("0000" if address[-4:] != "0000" else "1111")
        answers = [self.expect(self.anybody.post(path, {"text": "x"}), 404, "not_found")
                   for path in (address + "/" + wrong, address + "/x", unknown + "/" + key, unknown[:-1] + "x/" + key)]
        told = [{name: value for name, value in answer.json.items() if name not in ("instance", "request_id")} for answer in answers]
        self.assertEqual(told, [told[0]] * len(told))
        self.assertEqual(self.listed(self.amy, self.path + "/messages"), [])

    def count(self):
        settle(self.node)
        return self.node.metric("belfry_records", kind="channel_webhooks")

    def test_it_ends_with_its_channel(self):
        folder, before = self.new_channel(name="rooms", type="folder"), self.count()
        for ends in (self.path, "/v1/channels/" + folder, "/v1/spaces/" + self.space):
            webhook = self.webhook(self.channel if ends == self.path else self.new_channel(**({"parent": folder} if folder in ends else {})))
            self.expect(self.post(webhook), 201)
            self.expect(self.amy.delete(ends), 204)
            self.expect(self.post(webhook), 404)
        wait_until("their rows to go", lambda: self.count() == before)

    def test_one_that_posts_too_much(self):
        busy, quiet = self.webhook(), self.webhook()
        address, began = busy["address"].rsplit("/", 1)[0], time.monotonic()
        for _ in range(61):
            self.expect(self.anybody.post(address + "/guess", {"text": "x"}), 404)  # uses up nothing
        sent = 0
        while (refused := self.post(busy)).status == 201:
            sent += 1
        self.assertTrue(60 <= sent <= 61 + time.monotonic() - began, sent)
        self.expect(refused, 429, "rate_limited")
        self.assertGreaterEqual(int(refused.headers["Retry-After"]), 1)
        self.expect(self.post(quiet), 201)

class Mentions(Community):
    """Everybody at once, roles, and edits."""

    def edit(self, message, text):
        return self.expect(self.amy.patch("%s/messages/%s" % (self.path, message["id"]), {"text": text}), 200).json

    def test_everybody_at_once(self):
        made = self.say("dinner, @Everyone!")
        self.assertEqual(made["text"], "dinner, <@%s>!" % self.space)
        self.assertEqual(made["mentions"], [{"id": self.space, "username": "everyone", "role": True}])
        self.assertEqual((self.inbox(self.bob), self.unread(self.bob)), ([made["id"]], (1, 1)))
        self.assertEqual(self.inbox(self.amy), [])  # who wrote it knows it
        self.expect(self.dan.post("/v1/spaces/%s/join" % self.space), 200)
        self.assertEqual(self.unread(self.dan), (0, 0))  # counts begin at the join
        again = self.say("more for @everyone")
        self.assertEqual((self.inbox(self.dan), self.inbox(self.bob)), ([again["id"]], [again["id"], made["id"]]))
        self.expect(self.dan.delete("/v1/spaces/%s/members/me" % self.space), 204)
        self.assertEqual(self.inbox(self.dan), [])

    def test_without_the_right_it_is_a_word(self):
        made = self.say("hello @everyone and @amy", self.bob)
        self.assertEqual(made["text"], "hello @everyone and <@%s>" % self.amy.user["id"])
        self.assertEqual([m["username"] for m in made["mentions"]], ["amy"])
        quiet = self.say("`@everyone`\n> @everyone")
        self.assertEqual((quiet["text"], "mentions" in quiet), ("`@everyone`\n> @everyone", False))
        self.expect(self.amy.patch("/v1/spaces/%s/roles/%s" % (self.space, self.space), {"permissions": 0x40 | 0x80 | MENTION_ALL}), 200)
        self.assertEqual(self.inbox(self.amy), [made["id"]])
        self.assertEqual(self.say("now @everyone", self.bob)["mentions"][0]["username"], "everyone")

    def test_a_role(self):
        role = self.make(self.amy, "/v1/spaces/%s/roles" % self.space, name="Night watch")
        holder = "/v1/spaces/%s/members/%s/roles/%s" % (self.space, self.bob.user["id"], role["id"])
        made = self.say("@night watch: look out")
        self.assertEqual(made["text"], "<@%s>: look out" % role["id"])
        self.assertEqual((self.inbox(self.bob), self.unread(self.bob)), ([], (1, 0)))
        self.expect(self.amy.put(holder), 204)  # whoever has it when he looks
        self.assertEqual((self.inbox(self.bob), self.unread(self.bob)), ([made["id"]], (1, 1)))
        self.assertEqual(self.edit(made, made["text"] + " again")["mentions"], made["mentions"])
        self.expect(self.amy.delete(holder), 204)
        self.assertEqual((self.inbox(self.bob), self.unread(self.bob)), ([], (1, 0)))

    def test_an_edit_tells_whom_it_names_anew_once(self):
        old, new = self.say("who helps?"), self.say("see above")
        self.expect(self.bob.put(self.path + "/read", {"message": new["id"]}), 204)
        self.assertEqual(self.unread(self.bob), (0, 0))
        other = self.say("@bob?")
        self.expect(self.bob.put(self.path + "/read", {"message": other["id"]}), 204)
        for text in ("who helps @bob?", "who helps @bob??", "who helps @bob and @everyone?"):
            self.edit(old, text)
            self.assertEqual((self.inbox(self.bob), self.unread(self.bob)), ([old["id"], other["id"]], (0, 1)))
        self.assertIn(self.channel, [c["channel"] for c in self.listed(self.bob, "/v1/unread")])
        self.expect(self.bob.put(self.path + "/read", {"message": other["id"]}), 204)
        self.assertEqual(self.unread(self.bob), (0, 0))
        self.edit(old, "who helps @bob, @bob, @bob?")
        self.assertEqual(self.unread(self.bob), (0, 0))  # he has seen it
        self.edit(old, "who helps?")
        self.assertEqual(self.inbox(self.bob), [other["id"]])


class Notifications(Community):
    """What a member wants to be told of."""

    def choose(self, client, path, level, status=200, **more):
        return self.expect(client.put(path + "/notifications", {"level": level, **more}), status)

    def test_less_or_nothing_for_ever_or_a_while(self):
        space, made = "/v1/spaces/" + self.space, self.say("@bob, @everyone")
        self.say("and so on")
        found = {"all": ([made["id"]], (2, 1)), "mentions": ([made["id"]], (0, 1)), "nothing": ([], (0, 0))}
        for path in (space, self.path):
            for level, told in found.items():
                self.assertEqual(self.choose(self.bob, path, level).json, {"level": level})
                self.assertEqual((self.inbox(self.bob), self.unread(self.bob)), told)
                self.assertEqual(self.listed(self.bob, "/v1/unread") != [], told[1] != (0, 0))
        self.choose(self.bob, space, "mentions")
        self.assertEqual(self.bob.get(self.path + "/notifications").json, {"level": "nothing"})  # the channel's own counts
        self.expect(self.bob.delete(self.path + "/notifications"), 204)
        self.assertEqual(self.bob.get(self.path + "/notifications").json, {"level": "mentions"})
        soon = datetime.datetime.fromtimestamp(now_ms(self.node) / 1000 + 60, datetime.timezone.utc)
        chosen = self.bob.put(self.path + "/notifications", {"level": "nothing", "until": soon.strftime("%Y-%m-%dT%H:%M:%S.%f")[:23] + "Z"})
        self.assertEqual((chosen.status, self.inbox(self.bob)), (200, []))
        advance(self.node, seconds=61)
        self.assertEqual(self.inbox(self.bob), [made["id"]])
        self.assertEqual(self.inbox(self.amy), [])
        self.choose(self.bob, self.path, "nothing", 422, until="2020-01-01T00:00:00Z")
        self.choose(self.bob, self.path, "loud", 422)
        self.choose(self.dan, self.path, "all", 404)
        self.choose(self.bob, "/v1/channels/" + self.bob.user["id"], "nothing", 404)  # a wall has no members

    def test_a_person(self):
        talk = self.expect(self.amy.post("/v1/direct", {"usernames": ["bob"]}), 200).json["id"]
        self.path, self.channel = "/v1/channels/" + talk, talk
        made = self.say("psst, @bob")
        self.assertEqual((self.inbox(self.bob), self.unread(self.bob)), ([made["id"]], (1, 1)))
        self.choose(self.bob, self.path, "nothing")
        self.assertEqual((self.inbox(self.bob), self.unread(self.bob)), ([], (0, 0)))
