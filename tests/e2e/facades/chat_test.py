"""The facade of the chat with user scripts: its protocol as its web client speaks it."""
import contextlib
import json
import time

import ws
from belfry import SLOW
from facade import FacadeTest, claims, facade_cluster, until_no_majority


class ChatTest(FacadeTest):
    facade = "chat"

    def call(self, path, body, **kw):
        """As its client sends it: JSON without saying so."""
        answer = self.product().request("POST", path, raw=json.dumps(body), headers={"Content-Type": "text/plain;charset=UTF-8"}, **kw)
        self.assertEqual(answer.status, 200, answer.text)
        return answer.json

    def enter(self, name):
        """(token, id) of somebody new."""
        who = {"username": name, "password": "correct horse"}
        self.assertEqual(self.call("/register", who), {"payload": "", "$type": "Success"})
        token = self.call("/login", who)["payload"]
        said = claims(token)[1]
        self.assertEqual((said["username"], type(said["id"])), (name, int))
        return token, said["id"]

    def socket(self, token, port=None):
        opened = ws.Socket(port or self.facade_port, "/ws", headers=["Sec-WebSocket-Protocol: " + token])
        self.assertEqual(opened.headers["sec-websocket-protocol"], token)  # else browsers refuse it
        return opened

    def send(self, from_, text, *to):
        from_.say(**{"$type": "SendMessage", "message": text, "destinationUsers": to})

    def hears(self, socket_):
        """The next message that is no ping."""
        until = time.monotonic() + 10 * SLOW
        while time.monotonic() < until:
            message = socket_.hear()
            if message != {"$type": "Ping"}:
                return message
        return self.fail("no message came")


class Chat(ChatTest):
    def test_accounts(self):
        token, ann = self.enter("ann")
        self.assertEqual(self.call("/register", {"username": "ann", "password": "correct horse"}), {"error": "Username already exists", "$type": "Error"})
        self.assertEqual(self.call("/login", {"username": "ann", "password": "wrong horse"}), {"error": "Failed to authenticate", "$type": "Error"})
        self.assertEqual(self.call("/register", ["ann"])["error"], "Failed to parse register body")
        self.assertEqual(self.call("/register", {"username": "no/name", "password": "correct horse"})["$type"], "Error")
        users = self.product().get("/users", headers={"dm874_jwt": token})
        self.assertIn([ann, "ann"], users.json)
        self.assertEqual(self.product().get("/users").status, 401)

    def test_the_longest_password(self):
        refused = self.product().post("/register", {"username": "a", "password": "x" * 1025})
        self.assertEqual((refused.status, refused.json), (422, {"error": "A password can have at most 1024 bytes", "$type": "Error"}))
        for path in ("/register", "/login"):
            self.assertEqual(self.call(path, {"username": "a", "password": "x" * 1024})["$type"], "Success")

    def test_messages_reach_every_session(self):
        (cat, cat_id), (dan, dan_id), (eva, eva_id) = (self.enter(name) for name in ("cat", "dan", "eva"))
        talks, hears, again, too = self.socket(cat), self.socket(dan), self.socket(dan), self.socket(eva)
        for i in range(3):
            self.send(talks, "hello %d" % i, dan_id, 12345, eva_id)
        for listener in (hears, again, too):
            self.assertEqual([self.hears(listener) for _ in range(3)],
                             [{"msg": "hello %d" % i, "userId": cat_id, "$type": "ReceiveMessage"} for i in range(3)])
        talks.send(ws.TEXT, b"no JSON")  # is ignored
        self.send(hears, "hi", cat_id)
        self.assertEqual(self.hears(talks), {"msg": "hi", "userId": dan_id, "$type": "ReceiveMessage"})

    def test_automatic_answers_end_after_one(self):
        (fay, fay_id), (gus, gus_id) = self.enter("fay"), self.enter("gus")
        for name in ("fay", "gus"):
            self.expect(self.node.login(name).put("/v1/users/me/auto-reply", {"text": "I am away"}), 200)
        one, other = self.socket(fay), self.socket(gus)
        self.send(one, "there?", gus_id)
        self.assertEqual(self.hears(other)["msg"], "there?")
        self.assertEqual(self.hears(one), {"msg": "I am away", "userId": gus_id, "$type": "ReceiveMessage"})
        self.send(one, "later", gus_id)
        self.assertEqual(self.hears(other)["msg"], "later")  # and no answer to the answer came before

    def test_a_bad_token(self):
        refused = self.socket("nothing")
        self.assertEqual(refused.hear(), {"message": "Failed to authenticate user, please try again"})


class LostMessages(ChatTest):
    flags = ("--partitions", "1", "--limits", "write=3/3600")

    def test_a_rate_limit_is_reported(self):
        (ann, _), (_, bob_id) = self.enter("ann"), self.enter("bob")
        with contextlib.closing(self.socket(ann)) as talks:
            for _ in range(4):
                self.send(talks, "hello", bob_id)
            self.assertEqual(self.hears(talks), {
                "error": "The message was not sent: too many requests, try again later", "$type": "Error"})

    def test_an_outage_is_reported(self):
        cluster, (self.facade_port, *_) = facade_cluster("chat", 3, "--partitions", "1", "--workers", "1")
        self.addCleanup(cluster.close)
        (ann, ann_id), (bob, bob_id) = self.enter("ann"), self.enter("bob")
        with contextlib.closing(self.socket(ann)) as talks, contextlib.closing(self.socket(bob)) as answers:
            self.send(answers, "hello", ann_id)
            self.assertEqual(self.hears(talks)["msg"], "hello")
            for i in 1, 2:
                cluster.kill(i)
            until_no_majority(lambda: self.product().get("/users", headers={"dm874_jwt": ann}))
            self.send(talks, "lost", bob_id)
            self.assertIn("may not have been sent", self.hears(talks)["error"])
