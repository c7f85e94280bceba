"""People: who follows whom, and the timeline that comes of it."""
import concurrent.futures
import random
import urllib.parse

from belfry import NodeTest, wait_until
from events import Stream


def at(name, what="follow"):
    return "/v1/users/%s/%s" % (urllib.parse.quote(name), what)


class People(NodeTest):
    def people(self, *names):
        return [self.node.signup(name) for name in names]

    def names(self, name, what):
        return [item["username"] for item in self.node.client().items(at(name, what) + "?limit=7")]

    def texts(self, client, path="/v1/timeline"):
        return [message["text"] for message in self.expect(client.get(path), 200).json["items"]]

    def test_follow_and_unfollow(self):
        ann, ben = self.people("ann", "ben")
        self.people("cat o'nine")
        for _ in range(2):  # twice is once
            self.expect(ann.put(at("BEN")), 204)
        self.expect(ann.put(at("cat o'nine")), 204)
        self.assertEqual(self.names("ann", "following"), ["cat o'nine", "ben"])
        self.assertTrue(ann.get(at("ben")).json["followed"])
        wait_until("he hears of it", lambda: self.names("ben", "followers") == ["ann"])
        self.assertEqual(ben.get(at("ann")).json, {"following": 2, "followers": 0, "followed": False, "follows_you": True})
        for _ in range(2):
            self.expect(ann.delete(at("ben")), 204)
        self.assertEqual(self.names("ann", "following"), ["cat o'nine"])
        wait_until("he hears of that too", lambda: ann.get(at("ben")).json["followers"] == 0)
        self.assertEqual(self.names("ben", "followers"), [])

    def test_whom_nobody_can_follow(self):
        dan, = self.people("dan")
        self.expect(dan.put(at("nobody")), 404, "not_found")
        self.expect(dan.get(at("nobody")), 404)
        self.expect(dan.get(at("nobody", "followers")), 404)
        self.expect(dan.put(at("dan")), 422, "invalid_fields")
        self.expect(self.node.client().put(at("dan")), 401)
        self.expect(self.node.client().get("/v1/timeline"), 401)

    def test_timeline(self):
        eve, fay, gus = self.people("eve", "fay", "gus")
        eve.put(at("fay"))
        for n in range(5):
            for client, who in ((eve, "eve"), (fay, "fay"), (gus, "gus")):
                self.expect(client.post("/v1/users/me/posts", {"text": "%s %d" % (who, n)}), 201)
        expected = [text % n for n in (4, 3, 2, 1, 0) for text in ("fay %d", "eve %d")]
        self.assertEqual(self.texts(eve), expected)
        self.assertEqual(self.texts(gus), ["gus %d" % n for n in (4, 3, 2, 1, 0)])
        first = eve.get("/v1/timeline?limit=3").json
        self.assertEqual([m["text"] for m in first["items"]], expected[:3])
        self.assertEqual(self.texts(eve, "/v1/timeline?cursor=" + first["next_cursor"]), expected[3:])
        eve.delete(at("fay"))
        self.assertEqual(self.texts(eve), ["eve %d" % n for n in (4, 3, 2, 1, 0)])

    def test_nothing_falls_between_loading_and_listening(self):
        kai, lea, max_ = self.people("kai", "lea", "max")
        for name in ("lea", "max"):
            kai.put(at(name))
        lea.post("/v1/users/me/posts", {"text": "before"})
        loaded = kai.get("/v1/timeline").json
        for client in (lea, max_):
            client.post("/v1/users/me/posts", {"text": "between"})
        walls = ",".join(item["id"] for item in kai.get(at("kai", "following")).json["items"])
        stream = Stream(self.node.port, kai.token, "?channels=%s&cursor=%s" % (walls, loaded["position"]))
        self.addCleanup(stream.close)
        lea.post("/v1/users/me/posts", {"text": "after"})
        heard = [stream.next().data["text"] for _ in range(3)]
        self.assertEqual(([m["text"] for m in loaded["items"]], sorted(heard)), (["before"], ["after", "between", "between"]))

    def test_timeline_of_who_follows_many(self):
        """Beyond 300 their posts are looked for among everybody's, and then by wall: nobody can tell."""
        hal, ida, jon = self.people("hal", "ida", "jon")
        ida.post("/v1/users/me/posts", {"text": "long ago"})
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            crowd = list(pool.map(self.node.signup, ["crowd%d" % n for n in range(301)]))
        for n in range(301):
            self.expect(hal.put(at("crowd%d" % n)), 204)
        hal.put(at("ida"))
        with concurrent.futures.ThreadPoolExecutor(8) as pool:  # more than the timeline looks at before it goes by wall
            list(pool.map(lambda n: self.node.client(jon.token).post("/v1/users/me/posts", {"text": "noise %d" % n}), range(510)))
        expected = ["long ago"]
        for n in range(40):
            jon.post("/v1/users/me/posts", {"text": "not for hal"})
            crowd[7 * n].post("/v1/users/me/posts", {"text": "crowd %d" % n})
            expected.insert(0, "crowd %d" % n)
        self.assertEqual(self.texts(hal, "/v1/timeline?limit=10"), expected[:10])
        texts, path = [], "/v1/timeline?limit=15"
        while path:
            page = hal.get(path).json
            texts += [message["text"] for message in page["items"]]
            path = page["next_cursor"] and "/v1/timeline?limit=15&cursor=" + page["next_cursor"]
        self.assertEqual(texts, expected)

    def test_counts_are_the_lists(self):
        """Parallel follows, unfollows and deletions, doubled requests, circles."""
        names = ["x%d" % n for n in range(12)]
        clients = dict(zip(names, self.people(*names)))
        chance = random.Random(5)
        gone = set(names[9:])

        def act(name):
            client = self.node.client(clients[name].token)
            for _ in range(60):
                other = chance.choice(names)
                answer = client.put(at(other)) if chance.random() < 0.6 else client.delete(at(other))
                self.assertIn(answer.status, (204, 404, 422), answer.text)  # 404: deleted meanwhile; 422: oneself
            if name in gone:
                self.expect(client.delete_account(), 204)

        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            list(pool.map(act, names))
        left = sorted(set(names) - gone)

        def agree():
            following = {name: set(self.names(name, "following")) for name in left}
            followers = {name: set(self.names(name, "followers")) for name in left}
            return followers == {name: {other for other in left if name in following[other]} for name in left} and \
                not any(gone & following[name] for name in left)
        wait_until("both sides of all follows agree", agree)
        for name in left:
            counts = clients["x0"].get(at(name)).json
            self.assertEqual((counts["following"], counts["followers"]),
                             (len(self.names(name, "following")), len(self.names(name, "followers"))))


class Friends(NodeTest):
    def people(self, *names):
        return [self.node.signup(name) for name in names]

    def contacts(self, client, state=None):
        answer = self.expect(client.get("/v1/friends" + ("?state=" + state if state else "")), 200)
        return {item["username"]: item["state"] for item in answer.json["items"]}

    def becomes(self, client, expected):
        wait_until("the list is %s" % expected, lambda: self.contacts(client) == expected)

    def friend(self, name):
        return "/v1/friends/" + name

    def befriend(self, one, two):
        self.expect(one.put(self.friend(two.user["username"])), 204)
        self.expect(two.put(self.friend(one.user["username"])), 204)  # asking each other is accepting
        self.becomes(one, {two.user["username"]: "friend"})
        self.becomes(two, {one.user["username"]: "friend"})

    def say(self, client, conversation, status=201):
        self.expect(client.post("/v1/channels/%s/messages" % conversation, {"text": "hello"}), status)

    def test_asking_and_accepting(self):
        ann, ben = self.people("ann", "ben")
        self.expect(ann.put(self.friend("ben")), 204)
        self.becomes(ann, {"ben": "asked"})
        self.becomes(ben, {"ann": "asks_you"})
        self.expect(ben.put(self.friend("ann")), 204)
        self.becomes(ann, {"ben": "friend"})
        self.becomes(ben, {"ann": "friend"})
        self.assertEqual(self.contacts(ann, "asked"), {})
        conversation = ann.get("/v1/friends").json["items"][0]["conversation"]
        self.say(ann, conversation)
        self.say(ben, conversation)
        self.assertEqual(ben.post("/v1/direct", {"usernames": ["Ann"]}).json["id"], conversation)
        self.expect(ben.delete(self.friend("ann")), 204)
        self.becomes(ann, {})
        self.becomes(ben, {})
        self.say(ann, conversation)  # it outlives the friendship
        self.assertEqual([item["id"] for item in ann.get("/v1/direct").json["items"]], [conversation])

    def test_whom_one_cannot_ask(self):
        cat, = self.people("cat")
        self.expect(cat.put(self.friend("nobody")), 404)
        self.expect(cat.put(self.friend("cat")), 422)
        self.expect(cat.post("/v1/direct", {"usernames": []}), 422)
        self.expect(cat.post("/v1/direct", {"usernames": ["nobody"]}), 422, "invalid_fields")
        self.expect(cat.post("/v1/direct", {"usernames": ["nobody", "noone"]}), 422, "invalid_fields")
        self.expect(self.node.client().get("/v1/friends"), 401)

    def test_blocking(self):
        dan, eve = self.people("dan", "eve")
        self.befriend(dan, eve)
        conversation = dan.get("/v1/friends").json["items"][0]["conversation"]
        self.expect(dan.put(at("eve")), 204)
        self.expect(eve.put(at("dan")), 204)
        wait_until("both follow", lambda: dan.get(at("eve")).json == {"following": 1, "followers": 1, "followed": True, "follows_you": True})
        self.expect(dan.put(at("eve", "block")), 204)
        self.becomes(dan, {"eve": "blocked"})
        self.becomes(eve, {})  # nobody tells her
        wait_until("nobody follows", lambda: dan.get(at("eve")).json == {"following": 0, "followers": 0, "followed": False, "follows_you": False})
        self.assertEqual(dan.get("/v1/direct").json["items"], [])
        # she gets the answers that anybody gets, and nothing of it arrives
        self.expect(eve.put(self.friend("dan")), 204)
        self.expect(eve.put(at("dan")), 204)
        self.becomes(eve, {"dan": "asked"})
        wait_until("the follow comes back", lambda: not eve.get(at("dan")).json["followed"])
        self.assertEqual(self.contacts(dan), {"eve": "blocked"})
        messages = "/v1/channels/%s/messages" % conversation
        stream = Stream(self.node.port, dan.token, "?channels=" + conversation)
        self.addCleanup(stream.close)
        unheard = self.expect(eve.post(messages, {"text": "unheard"}), 201).json
        self.assertEqual(eve.get(messages).json["items"], [unheard])
        self.expect(eve.put("%s/%s/pin" % (messages, unheard["id"])), 200)
        self.expect(dan.get("%s/%s" % (messages, unheard["id"])), 404)
        self.say(dan, conversation, 403)
        self.expect(dan.put(at("eve")), 409, "conflict")
        self.expect(dan.put(self.friend("eve")), 409, "conflict")
        self.expect(dan.delete(at("eve", "block")), 204)
        self.becomes(dan, {})
        self.becomes(eve, {})
        self.say(eve, conversation)
        self.assertEqual([m["text"] for m in dan.get(messages).json["items"]], ["hello"])  # the other one never arrives
        self.assertEqual(stream.next().data["text"], "hello")

    def test_groups(self):
        fay, gus, hal, ida = self.people("fay", "gus", "hal", "ida")
        self.expect(ida.put(at("fay", "block")), 204)
        self.becomes(ida, {"fay": "blocked"})
        made = self.expect(fay.post("/v1/direct", {"usernames": ["gus", "hal", "ida", "GUS", "fay"]}), 200).json
        self.assertEqual([m["username"] for m in made["members"]], ["fay", "gus", "hal"])
        self.say(hal, made["id"])
        self.say(ida, made["id"], 404)
        for client in (fay, gus, hal):
            self.assertEqual([item["id"] for item in client.get("/v1/direct").json["items"]], [made["id"]])
        self.assertEqual(ida.get("/v1/direct").json["items"], [])
        self.expect(fay.post("/v1/direct", {"usernames": ["x%d" % n for n in range(10)]}), 422)

    def test_a_deleted_account_is_in_no_list(self):
        jon, kim = self.people("jon", "kim")
        self.befriend(jon, kim)
        conversation = jon.get("/v1/friends").json["items"][0]["conversation"]
        self.say(kim, conversation)
        self.expect(kim.delete_account(), 204)
        self.becomes(jon, {})
        self.expect(jon.get("/v1/channels/%s/messages" % conversation), 200)  # what jon said there stays


class Communities(NodeTest):
    """Ada owns a community, ben and cat are members."""

    def setUp(self):
        super().setUp()
        Communities.number = getattr(Communities, "number", 0) + 1
        self.ada, self.ben, self.cat = (self.node.signup("%s%d" % (name, self.number)) for name in ("ada", "ben", "cat"))
        self.space = self.expect(self.ada.post("/v1/spaces", {"name": "Garden", "public": True}), 201).json["id"]
        self.channel = self.make_channel()
        for member in (self.ben, self.cat):
            self.expect(member.post("/v1/spaces/%s/join" % self.space), 200)

    def make_channel(self):
        return self.expect(self.ada.post("/v1/spaces/%s/channels" % self.space, {"name": "general"}), 201).json["id"]

    def say(self, client, text, channel=None, **more):
        return self.expect(client.post("/v1/channels/%s/messages" % (channel or self.channel), {"text": text, **more}), 201).json

    def texts(self, client, path):
        return [m["text"] for m in self.expect(client.get(path), 200).json["items"]]

    def block(self, client, other):
        self.expect(client.put(at(other.user["username"], "block")), 204)
        wait_until("it has arrived", lambda: client.get("/v1/friends?state=blocked").json["items"])

    # ---- who is blocked ----

    def test_what_a_blocked_person_writes_is_in_no_list(self):
        messages, me = "/v1/channels/%s/messages" % self.channel, "@" + self.ada.user["username"]
        mine, pins = self.say(self.ada, "mine"), "/v1/channels/%s/pins" % self.channel
        for n in range(5):
            for client in (self.ben, self.cat, self.ben):
                last = self.say(client, "%s %d %s" % (client.user["username"][:3], n, me))
        answer = self.say(self.ben, "an answer", reply_to=mine["id"])
        for client in (self.ben, self.cat):
            self.expect(client.put("%s/%s/reactions/x" % (messages, mine["id"])), 204)
            self.expect(client.post("/v1/users/me/posts", {"text": "post of " + client.user["username"]}), 201)
        self.expect(self.ada.put("%s/%s/pin" % (messages, last["id"])), 200)
        reactions = "%s/%s/reactions" % (messages, mine["id"])
        paths = (messages, "/v1/inbox", "/v1/timeline/public", pins, at(self.ben.user["username"], "posts"), reactions)
        before = [self.ada.get(path).json["items"] for path in paths]
        unread = self.ada.get("/v1/channels/%s/read" % self.channel).json
        self.assertEqual((unread["unread"], unread["mentions"]), (16, 16))

        self.block(self.ada, self.ben)
        cats = ["cat %d" % n for n in (4, 3, 2, 1, 0)]
        self.assertEqual([text[:5] for text in self.texts(self.ada, messages + "?limit=5")], cats)  # a full page
        self.assertEqual([text[:5] for text in self.texts(self.ada, "/v1/inbox?limit=5")], cats)
        self.assertEqual(self.texts(self.ada, pins), [])
        self.assertEqual([len(self.texts(self.ada, "/v1/channels/%s/search?q=%s" % (self.channel, name))) for name in ("ben", "cat")], [0, 5])
        self.assertEqual(self.texts(self.ada, at(self.ben.user["username"], "posts")), [])
        self.assertNotIn("post of " + self.ben.user["username"], self.texts(self.ada, "/v1/timeline/public"))
        self.assertIn("post of " + self.cat.user["username"], self.texts(self.ada, "/v1/timeline/public"))
        self.assertEqual([r["account"] for r in self.ada.get(reactions + "?limit=1").json["items"]], [self.cat.user["id"]])
        unread = self.ada.get("/v1/channels/%s/read" % self.channel).json
        self.assertEqual((unread["unread"], unread["mentions"]), (5, 5))
        self.expect(self.ada.get("%s/%s" % (messages, answer["id"])), 200)  # who asks for it by its id sees it
        self.assertEqual(len(self.texts(self.cat, messages)), 17)  # others see all

        self.expect(self.ada.delete(at(self.ben.user["username"], "block")), 204)
        wait_until("all is as before", lambda: [self.ada.get(path).json["items"] for path in paths] == before)

    def test_streams_leave_out_who_is_blocked(self):
        stream = Stream(self.node.port, self.ada.token, "?channels=" + self.channel)
        self.addCleanup(stream.close)
        self.say(self.ben, "first")
        self.assertEqual(stream.next().data["text"], "first")
        self.block(self.ada, self.ben)
        self.say(self.ben, "unheard")
        self.say(self.cat, "heard")
        self.assertEqual(stream.next().data["text"], "heard")
        self.expect(self.ada.delete(at(self.ben.user["username"], "block")), 204)
        wait_until("he is no contact", lambda: not self.ada.get("/v1/friends").json["items"])
        self.say(self.ben, "heard again")
        self.assertEqual(stream.next().data["text"], "heard again")

    def test_who_is_blocked_is_not_called(self):
        question = self.say(self.ben, "a question")
        self.block(self.ada, self.ben)
        made = self.say(self.ada, "ask @%s or @%s" % (self.ben.user["username"], self.cat.user["username"]), reply_to=question["id"])
        self.assertEqual(made["text"], "ask @%s or <@%s>" % (self.ben.user["username"], self.cat.user["id"]))
        self.assertEqual([m["id"] for m in made["mentions"]], [self.cat.user["id"]])
        self.assertEqual(self.texts(self.ben, "/v1/inbox"), [])
        self.assertEqual(len(self.texts(self.cat, "/v1/inbox")), 1)
        self.assertEqual(self.ben.get("/v1/channels/%s/read" % self.channel).json["mentions"], 0)

    # ---- what is unread ----

    def unread(self, client, query=""):
        items = {}
        for item in client.items("/v1/unread" + query):
            self.assertNotIn(item["channel"], items)
            self.assertEqual(item.get("space", item["channel"]), self.space if "space" in item else item["channel"])
            items[item["channel"]] = (item["unread"], item["mentions"])
        return items

    def test_unread_channels(self):
        second, third = self.make_channel(), self.make_channel()
        talk = self.expect(self.cat.post("/v1/direct", {"usernames": [self.ben.user["username"]]}), 200).json["id"]
        self.assertEqual(self.unread(self.ben), {})
        call = "@" + self.ben.user["username"]
        sent = [self.say(self.ada, text) for text in ("1", "2 " + call, "3 " + call)]
        self.say(self.ada, "hello", second)
        self.say(self.cat, "hello", talk)
        self.say(self.ben, "his own", third)
        everything = {self.channel: (3, 2), second: (1, 0), talk: (1, 0)}
        self.assertEqual(self.unread(self.ben), everything)
        self.assertEqual(self.unread(self.ben, "?limit=1"), everything)
        # what is read, deleted or no longer allowed is in no number
        self.expect(self.ben.put("/v1/channels/%s/read" % self.channel, {"message": sent[1]["id"]}), 204)
        self.assertEqual(self.unread(self.ben)[self.channel], (1, 1))
        self.expect(self.ada.delete("/v1/channels/%s/messages/%s" % (self.channel, sent[2]["id"])), 204)
        self.assertEqual(self.unread(self.ben), {second: (1, 0), talk: (1, 0)})
        self.expect(self.ada.put("/v1/channels/%s/overrides/%s" % (second, self.space), {"deny": 0x40}), 200)
        self.assertEqual(self.unread(self.ben), {talk: (1, 0)})
        self.say(self.ada, "4")
        self.assertEqual(self.unread(self.ben), {self.channel: (1, 0), talk: (1, 0)})
        self.expect(self.ben.delete("/v1/spaces/%s/members/me" % self.space), 204)
        self.assertEqual(self.unread(self.ben), {talk: (1, 0)})
        self.block(self.ben, self.cat)
        self.assertEqual(self.unread(self.ben), {})
        self.expect(self.ben.get("/v1/unread?cursor=x"), 400, "invalid_cursor")
        self.expect(self.node.client().get("/v1/unread"), 401)

    # ---- leaving ----

    def export(self, client, query=""):
        things, path = [], "/v1/users/me/export" + query
        while path:
            answer = self.expect(client.get(path), 200)
            things += [(item["type"], item["data"]) for item in answer.json["items"]]
            cursor = answer.json["next_cursor"]
            self.assertEqual("rel=\"next\"" in answer.headers.get("Link", ""), cursor is not None)
            path = cursor and "/v1/users/me/export%s%scursor=%s" % (query, "&" if query else "?", cursor)
        return things

    def fill(self, client, other):
        """Something of every sort."""
        name, question = other.user["username"], self.say(other, "somebody else's secret")
        self.expect(client.post("/v1/reminders", {"title": "buy milk"}), 201)
        self.expect(client.put("/v1/topics/%s" % client.user["username"], {}), 201)
        self.expect(client.post("/v1/users/me/posts", {"text": "a post"}), 201)
        self.say(client, "a message", reply_to=question["id"])
        self.expect(client.put("/v1/channels/%s/messages/%s/reactions/x" % (self.channel, question["id"])), 204)
        self.expect(client.put(at(name)), 204)
        self.expect(client.put("/v1/friends/" + name), 204)
        talk = self.expect(client.post("/v1/direct", {"usernames": [name]}), 200).json["id"]
        self.say(client, "a word", talk)
        self.say(other, "somebody else's answer", talk)
        wait_until("the contact is there", lambda: client.get("/v1/friends").json["items"])
        return talk

    def test_export(self):
        self.fill(self.ben, self.cat)
        things = self.export(self.ben)
        self.assertEqual(sorted(kind for kind, _ in things),
                         ["account", "community", "contact", "conversation", "follow", "message", "message", "post", "reaction",
                          "reminder", "session", "topic"])
        data = {kind: thing for kind, thing in things}
        self.assertEqual(data["account"], self.ben.get("/v1/users/me").json)
        self.assertEqual((data["reminder"]["title"], data["post"]["text"], data["community"]["name"]), ("buy milk", "a post", "Garden"))
        self.assertEqual({thing["text"] for kind, thing in things if kind == "message"}, {"a message", "a word"})
        self.assertEqual(data["contact"]["username"], self.cat.user["username"])
        self.assertNotIn("somebody else", str(things))
        self.assertNotIn("password", str(things))
        self.assertEqual(self.export(self.ben, "?limit=1"), things)
        # what he wrote stays his, also where he may not read any more
        self.expect(self.ben.delete("/v1/spaces/%s/members/me" % self.space), 204)
        self.assertIn("a message", str(self.export(self.ben)))
        for cursor in ("x", "AAAAAAA", "BwAAAAA", "BwkAAQA"):
            self.expect(self.ben.get("/v1/users/me/export?cursor=" + cursor), 400, "invalid_cursor")
        self.expect(self.node.client().get("/v1/users/me/export"), 401)

    def test_deleted_with_all_messages(self):
        talk = self.fill(self.ben, self.cat)
        self.expect(self.ben.delete_account(), 204)
        self.assertEqual(self.texts(self.cat, "/v1/channels/%s/messages" % self.channel), ["somebody else's secret"])
        self.assertEqual(self.texts(self.cat, "/v1/channels/%s/messages" % talk), ["somebody else's answer"])

    def test_deleted_and_messages_stay(self):
        talk = self.fill(self.ben, self.cat)
        self.expect(self.ben.delete_account(keep_messages=True), 204)
        for channel, text in ((self.channel, "a message"), (talk, "a word")):
            kept, = (m for m in self.cat.get("/v1/channels/%s/messages" % channel).json["items"] if m["text"] == text)
            self.assertEqual((kept["author"], kept.get("author_id")), ("deleted", None))
        self.assertNotIn("a post", self.texts(self.cat, "/v1/timeline/public"))
        self.expect(self.cat.get(at(self.ben.user["username"], "posts")), 404)

    def test_a_community_goes_to_the_oldest_administrator(self):
        role = self.expect(self.ada.post("/v1/spaces/%s/roles" % self.space, {"name": "administrators", "permissions": 1}), 201).json["id"]
        for member in (self.cat, self.ben):
            self.expect(self.ada.put("/v1/spaces/%s/members/%s/roles/%s" % (self.space, member.user["id"], role)), 204)
        self.expect(self.ada.delete_account(), 204)
        self.assertEqual(self.ben.get("/v1/spaces/" + self.space).json["owner"], self.ben.user["username"])
