"""Nobody sees another person's data in a cache, and nobody overwrites what they have not seen (RFC 9110, section 13)."""
import re
import time

from belfry import NodeTest
from facade import FacadeTest
from harness.hooks import settle

SHARED = {"/openapi.json"}  # whoever asks gets the same


class Caching(FacadeTest):
    facade = "tasks"

    def test_no_answer_may_be_kept_but_those_that_are_the_same_for_everybody(self):
        user = self.node.signup("cached")
        paths = self.node.client().get("/openapi.json").json["paths"]
        asked = 0
        for path, operations in paths.items():
            for method in operations.keys() & {"get", "put", "post", "patch", "delete"}:
                if path.endswith(("/events", "/stream")):
                    continue
                target = re.sub(r"\{[^}]*\}", "x", path)
                for client in (user, self.node.client()):
                    answer = client.request(method.upper(), target, {} if method in ("put", "post", "patch") else None)
                    shared = path in SHARED and answer.status == 200
                    self.assertEqual(answer.headers["Cache-Control"], "public, max-age=60" if shared else "no-store", (method, path, answer.status))
                    asked += 1
        self.assertGreater(asked, 80)
        for target in ("/", "/nothing"):
            self.assertEqual(user.get(target).headers["Cache-Control"], "no-store")
            self.assertEqual(self.product().request("GET", target).headers["Cache-Control"], "no-store")

    def test_another_account_has_another_tag(self):
        users = [self.node.signup("tagged%d" % i) for i in range(40)]
        tags = [user.get("/v1/users/me").headers["ETag"] for user in users]
        self.assertEqual(len(set(tags)), len(users))
        everybody = ", ".join(tags[1:])
        self.expect(users[0].get("/v1/users/me", headers={"If-None-Match": everybody}), 200)
        same = self.expect(users[1].get("/v1/users/me", headers={"If-None-Match": everybody}), 304)
        self.assertEqual((same.headers["Cache-Control"], same.headers["ETag"], same.headers["Content-Type"], same.body), ("no-store", tags[1], None, b""))


class Conditions(NodeTest):
    def setUp(self):
        self.user = self.node.signup("c%d" % time.monotonic_ns())

    def changes(self, path, tag, *calls):
        """Each call, of which the last ends the thing, heeds what it must; those before change it."""
        for method, target, body in calls:
            for headers in ({"If-Match": '"1"'}, {"If-Match": "W/" + tag}, {"If-None-Match": "*"}, {"If-None-Match": tag}, {"If-None-Match": '"a", W/' + tag}, {"If-None-Match": "a"}):
                self.expect(self.user.request(method, target, body, headers), 412, "precondition_failed")
                self.assertEqual(self.user.get(path).headers["ETag"], tag, (method, headers))
        for method, target, body in calls:
            old = tag
            answer = self.user.request(method, target, body, {"If-Match": '"a,b", %s' % tag, "If-None-Match": '"1"'})
            self.assertIn(answer.status, (200, 201, 204), (method, target, answer.text))
            tag = self.user.get(path).headers["ETag"]
            if answer.headers["ETag"]:
                self.assertEqual(tag, answer.headers["ETag"])
            if method != "DELETE":
                self.assertNotEqual(tag, old, (method, target))
                self.expect(self.user.request(method, target, body, {"If-Match": old}), 412)

    def test_reminders(self):
        path = "/v1/reminders/" + self.user.post("/v1/reminders", {"title": "x", "due_at": "2100-01-01T00:00:00Z"}).json["id"]
        self.changes(path, self.user.get(path).headers["ETag"], ("PUT", path, {"title": "y", "due_at": "2100-01-01T00:00:00Z"}), ("PATCH", path, {"title": "z"}),
                     ("POST", path + "/snooze", {"for_ms": 60000}), ("DELETE", path, None))
        for headers in ({"If-Match": "*"}, {"If-Match": '"1"'}, {"If-None-Match": "*"}):
            self.expect(self.user.request("PUT", path, {"title": "x"}, headers), 404)

    def test_topics(self):
        path = "/v1/topics/t%d" % time.monotonic_ns()
        self.expect(self.user.put(path, {}, headers={"If-Match": "*"}), 412)
        self.expect(self.user.put(path, {}, headers={"If-None-Match": "*", "If-Match": '"1"'}), 412)
        self.expect(self.user.get(path), 404)
        made = self.expect(self.user.put(path, {"partitions": 3}, headers={"If-None-Match": "*"}), 201)
        self.expect(self.user.put(path, {"partitions": 3}, headers={"If-None-Match": "*"}), 412)  # nothing would change
        tag = self.user.get(path).headers["ETag"]
        self.assertEqual(made.headers["ETag"], tag)
        self.expect(self.user.post(path + "/messages", {"messages": [{"body": "x"}]}), 201)
        fresh = self.expect(self.user.get(path, headers={"If-None-Match": tag}), 200)  # the numbers are new, the settings are not
        self.assertEqual((fresh.json["messages"], fresh.headers["ETag"]), (1, tag))
        self.changes(path, tag, ("PUT", path, {"partitions": 3, "visibility_ms": 5}), ("DELETE", path, None))

    def test_accounts(self):
        path = "/v1/users/me"
        self.changes(path, self.user.get(path).headers["ETag"], ("PATCH", path, {"first_name": "A"}), ("PATCH", path, {"first_name": None}))
        self.expect(self.user.post(path + "/deletion", {"password": "correct horse"}, headers={"If-Match": '"1"'}), 412)
        settle(self.node)  # a revocation would be seen everywhere by now
        self.expect(self.user.get(path), 200)

    def test_the_feed(self):
        path = "/v1/reminders/feed"
        self.expect(self.user.post(path, headers={"If-Match": "*"}), 412)
        self.expect(self.user.post(path, headers={"If-None-Match": "*"}), 201)
        self.changes(path, self.user.get(path).headers["ETag"], ("POST", path, None), ("DELETE", path, None))

    def test_who_may_not_see_it_does_not_learn_whether_it_is_there(self):
        other = self.node.signup("o%d" % time.monotonic_ns())
        hidden = "/v1/reminders/" + self.user.post("/v1/reminders", {"title": "x"}).json["id"]
        public = "/v1/reminders/" + self.user.post("/v1/reminders", {"title": "x", "public": True}).json["id"]
        for headers in ({}, {"If-Match": "*"}, {"If-Match": '"1"'}, {"If-None-Match": "*"}):
            for method in ("PUT", "PATCH", "DELETE"):
                body = {"title": "x"} if method != "DELETE" else None
                self.expect(other.request(method, hidden, body, headers), 404)
                self.expect(other.request(method, public, body, headers), 403)
        none = hidden[:-4] + ("0000" if hidden[-4:] != "0000" else "0001")
        for method, end, body in (("PUT", "", {}), ("PUT", "", {"title": "x", "recurrence": "nonsense"}), ("PATCH", "", {"assignee": "nobody at all"}), ("PATCH", "", {"due_at": "never"}),
                                  ("POST", "/snooze", {}), ("POST", "/snooze", {"until": "2000-01-01T00:00:00Z"}), ("PATCH", "", {"completed": True, "status": "todo"})):
            told = [other.request(method, path + end, body).json for path in (hidden, none)]
            self.assertEqual(*[{**problem, "request_id": ""} for problem in told])  # whatever is wrong with the request

    def test_no_operation_ignores_them(self):
        """Also those whose resource has no tag: nothing equals it, so nothing is done: no password is compared (a wrong one
        would be 401), and nothing waited for."""
        me = self.expect(self.user.get("/v1/users/me"), 200)
        login = {"login": self.user.user["username"], "password": "correct horse"}
        self.expect(self.user.put("/v1/topics/none", {}), 201)
        session = self.user.get("/v1/auth/sessions").json["items"][0]["id"]
        calls = [("POST", "/v1/auth/login", login), ("POST", "/v1/auth/login", {**login, "password": "wrong"}), ("POST", "/v1/auth/logout", None), ("DELETE", "/v1/auth/sessions/" + session, None),
                 ("POST", "/v1/reminders", {"title": "x"}), ("POST", "/v1/topics/none/messages", {"messages": [{"body": "x"}]}),
                 ("PUT", "/v1/users/me/password", {"old": "correct horse", "new": "battery staple"}),
                 ("PUT", "/v1/users/me/password", {"old": "wrong", "new": "battery staple"}),
                 ("POST", "/v1/topics/none/groups/g/receive", {}), ("POST", "/v1/topics/none/groups/g/seek", {"to": "end"})]
        for method, path, body in calls:
            for headers in ({"If-Match": '"1"'}, {"If-None-Match": "*"}):
                self.expect(self.user.request(method, path, body, headers), 412, "precondition_failed")
        self.assertEqual(self.user.get("/v1/reminders").json["items"], [])
        self.expect(self.user.get("/v1/users/me", headers={"If-Match": me.headers["ETag"]}), 200)
        self.expect(self.user.get("/v1/users/me", headers={"If-Match": '"1"'}), 412)
        self.expect(self.user.get("/v1/reminders", headers={"If-Match": '"1"'}), 412)
        self.expect(self.user.post("/v1/reminders", {"title": "x"}, headers={"If-Match": "*", "If-None-Match": '"1"'}), 201)


class SentBack(NodeTest):
    """What GET gave is taken by PUT and, for a copy, by POST; what nobody gave is not. PATCH names what is to change: there
    a member that cannot is refused."""

    def test_all_kinds(self):
        user = self.node.signup("sent")
        due = {"due_at": "2100-01-01T09:00:00Z", "recurrence": "FREQ=DAILY", "time_zone": "Europe/Paris", "assignee": "sent", "content": "c"}
        path = "/v1/reminders/" + user.post("/v1/reminders", {"title": "x", **due}).json["id"]
        user.put("/v1/topics/sent", {"consume": ["sent"], "partitions": 2})
        for path in (path, "/v1/topics/sent"):
            got = self.expect(user.get(path), 200).json
            again = self.expect(user.put(path, got), 200).json
            self.assertEqual({**got, "updated_at": 0}, {**got, **again, "updated_at": 0})
            for wrong in ({**got, "titel": 1}, {**got, "owner_": 1}, {**got, "password": "x"}, {**got, "version": 1}, {**got, "tid": 1}):
                self.expect(user.put(path, wrong), 422, "invalid_fields")
        for path, wrong in ((user.get("/v1/reminders").json["items"][0]["id"], {"created_by": "eve"}), ("/v1/users/me", {"email": "new@example.org"})):
            self.expect(user.patch(path if path[0] == "/" else "/v1/reminders/" + path, wrong), 422, "invalid_fields")
        reminder = user.get("/v1/reminders").json["items"][0]
        copy = self.expect(user.post("/v1/reminders", {**reminder, "created_by": "nobody"}), 201).json
        self.assertEqual(copy["created_by"], "sent")
        self.assertNotEqual(copy["id"], reminder["id"])
        self.expect(user.post("/v1/topics/sent/groups/g/dead-letters/redrive", {"count": 5}), 422)
