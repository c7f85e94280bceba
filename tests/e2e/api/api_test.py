"""Accounts and reminders over HTTP, as docs/reference/ says."""
import base64
import concurrent.futures
import json
import socket
import threading
import time
import unittest

import pytest
from belfry import SANITIZER, SLOW, NodeTest, raw
from harness.cli import belfry, succeeds
from harness.hooks import settle


class Accounts(NodeTest):
    def test_signup_signin_and_profile(self):
        alice = self.node.signup("Alice")
        self.assertEqual(alice.user["role"], "user")
        self.assertNotIn("password", json.dumps(alice.user))
        me = self.expect(alice.get("/v1/users/me"), 200)
        self.assertEqual(me.json["username"], "Alice")
        self.assertTrue(me.headers["ETag"])
        login = self.expect(self.node.client().post("/v1/auth/login", {"login": "aLICE", "password": "correct horse"}), 200)
        self.assertEqual(login.json["token_type"], "Bearer")
        self.assertEqual(login.json["expires_in"], 900)
        self.assertEqual(login.headers["Cache-Control"], "no-store")
        self.expect(self.node.client().post("/v1/auth/login", {"login": "alice@example.org", "password": "correct horse"}), 200)
        profile = self.expect(self.node.client().get("/v1/users/alice"), 200).json
        self.assertEqual(sorted(profile), ["created_at", "id", "username"])
        self.expect(self.node.client().get("/v1/users/nobody"), 404, "not_found")

    def test_names_are_unique_without_regard_to_case(self):
        self.node.signup("bob")
        client = self.node.client()
        body = {"username": "BOB", "email": "other@example.org", "password": "gravel otter"}
        self.expect(client.post("/v1/auth/signup", body), 409, "username_taken")
        body = {"username": "bob2", "email": "BOB@example.org", "password": "gravel otter"}
        self.expect(client.post("/v1/auth/signup", body), 409, "email_taken")
        # The username of the attempt that failed on its email is free again.
        body["email"] = "bob2@example.org"
        self.expect(client.post("/v1/auth/signup", body), 201)

    def test_signup_refuses_bad_fields(self):
        client = self.node.client()
        good = {"username": "carol", "email": "carol@example.org", "password": "gravel otter"}
        for change, pointer in [({"username": ""}, "/username"), ({"username": "a@b"}, "/username"), ({"username": "x" * 65}, "/username"),
                                ({"email": "nobody"}, "/email"), ({"email": "a@b@c"}, "/email"), ({"password": "short"}, "/password"),
                                ({"password": "x" * 1025}, "/password"), ({"password": "\u00e4" * 7}, "/password"), ({"admin": True}, "/admin"), ({"username": 7}, "/username")]:
            answer = self.expect(client.post("/v1/auth/signup", {**good, **change}), 422, "invalid_fields")
            self.assertIn(pointer, [e["pointer"] for e in answer.json["errors"]], answer.text)
        answer = self.expect(client.post("/v1/auth/signup", {"username": ""}), 422, "invalid_fields")
        self.assertEqual({e["pointer"] for e in answer.json["errors"]}, {"/username", "/password"})

    def test_wrong_password_and_unknown_user_look_the_same(self):
        self.node.signup("dave")
        client = self.node.client()
        wrong = self.expect(client.post("/v1/auth/login", {"login": "dave", "password": "wrong"}), 401, "invalid_credentials").json
        unknown = self.expect(client.post("/v1/auth/login", {"login": "nobody", "password": "wrong"}), 401, "invalid_credentials").json
        for problem in (wrong, unknown):
            del problem["request_id"]
        self.assertEqual(wrong, unknown)

    def test_token_is_required_and_checked(self):
        erin = self.node.signup("erin")
        answer = self.expect(self.node.client().get("/v1/users/me"), 401, "unauthorized")
        self.assertTrue(answer.headers["WWW-Authenticate"].startswith("Bearer"))
        head, payload, signature = erin.token.split(".")

        def forged(header):
            return base64.urlsafe_b64encode(json.dumps(header).encode()).rstrip(b"=").decode()
        claims = json.loads(base64.urlsafe_b64decode(payload + "=="))
        self.assertEqual(sorted(claims), ["email_verified", "exp", "iat", "iss", "jti", "role", "sid", "sub"])
        kid = json.loads(base64.urlsafe_b64decode(head + "=="))["kid"]
        admin = base64.urlsafe_b64encode(json.dumps({**claims, "role": "admin"}).encode()).rstrip(b"=").decode()
        for token in ["x", "a.b.c", head + "." + payload, head + "." + payload + ".", head + "." + admin + "." + signature,
                      forged({"alg": "none", "kid": kid}) + "." + payload + ".", forged({"alg": "HS256", "kid": kid}) + "." + payload + "." + signature,
                      head + "." + payload + "." + ("A" if signature[9] != "A" else "B").join([signature[:9], signature[10:]]), "." * 2000]:
            self.expect(self.node.client(token).get("/v1/users/me"), 401, "unauthorized")
        keys = self.expect(self.node.client().get("/.well-known/jwks.json"), 200).json["keys"]
        self.assertEqual([(k["kty"], k["crv"], k["kid"]) for k in keys], [("OKP", "Ed25519", kid)])

    def refresh(self, token):
        return self.node.client().post("/v1/auth/refresh", {"refresh_token": token})

    def test_tabs_that_refresh_at_once_stay_signed_in(self):
        frank = self.node.signup("frank")
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            answers = [self.expect(answer, 200).json for answer in pool.map(self.refresh, [frank.refresh_token] * 8)]
        self.assertEqual(len({answer["refresh_token"] for answer in answers}), 1)
        self.assertNotEqual(answers[0]["refresh_token"], frank.refresh_token)
        answers.append(self.expect(self.refresh(answers[0]["refresh_token"]), 200).json)
        answers.append(self.expect(self.refresh(frank.refresh_token), 200).json)  # a tab that did not hear of it yet
        for answer in answers:
            self.assertEqual(answer["refresh_token"], answers[0]["refresh_token"])
            self.expect(self.node.client(answer["access_token"]).get("/v1/users/me"), 200)
        self.assertEqual(len(self.expect(frank.get("/v1/auth/sessions"), 200).json["items"]), 1)

    def test_a_lost_answer_to_a_refresh_is_asked_for_again(self):
        fred = self.node.signup("fred")
        body = json.dumps({"refresh_token": fred.refresh_token}).encode()
        with socket.create_connection(("127.0.0.1", self.node.port)) as s:
            s.sendall(b"POST /v1/auth/refresh HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
            self.assertEqual(s.recv(12), b"HTTP/1.1 200")  # it was exchanged, but nobody reads with what
        fresh = self.expect(self.refresh(fred.refresh_token), 200).json
        self.expect(self.refresh(fresh["refresh_token"]), 200)
        self.expect(self.node.client(fresh["access_token"]).get("/v1/users/me"), 200)

    def forged(self, token, at):
        return token[:at] + ("A" if token[at] != "A" else "B") + token[at + 1:]

    def test_a_refresh_token_that_is_not_the_present_one_ends_the_session(self):
        """Whether it is from long ago or forged is the same to the node; ten seconds later: actors/auth/session_test.c."""
        fay = self.node.signup("fay")
        fresh = self.expect(self.refresh(fay.refresh_token), 200).json
        self.expect(self.refresh(self.forged(fay.refresh_token, 80)), 401, "invalid_refresh_token")  # its secret
        self.expect(self.refresh(fresh["refresh_token"]), 401, "invalid_refresh_token")
        self.expect(self.node.client(fresh["access_token"]).get("/v1/users/me"), 401, "unauthorized")

    def test_refresh_refuses_what_is_no_token_of_a_session(self):
        fitz = self.node.signup("fitz")
        for token in ("nonsense", self.forged(fitz.refresh_token, 60), fitz.refresh_token + "A", "A" * len(fitz.refresh_token)):
            self.expect(self.refresh(token), 401, "invalid_refresh_token")
        self.expect(self.refresh(fitz.refresh_token), 200)

    def test_a_browser_keeps_the_session_in_cookies(self):
        """Its pages can neither read the tokens nor use them from another site."""
        ours, jar, lines = "http://127.0.0.1:%d" % self.node.port, {}, []

        def browse(method, path, body=None, status=200, origin=ours, **more):
            headers = {"Cookie": "; ".join("=".join(pair) for pair in jar.items()), **({"Origin": origin} if origin else {}), **more}
            answer = self.expect(self.node.client().request(method, path, body, headers=headers), status)
            lines[:] = answer.headers.get_all("Set-Cookie") or []
            for line in lines:
                name, _, value = line.partition(";")[0].partition("=")
                jar[name] = value
            return answer.json if answer.body else None
        flo = self.node.signup("flo")
        browse("POST", "/v1/auth/cookie", status=401)
        for origin in (None, "null", "http://elsewhere.example", "http://127.0.0.1"):
            browse("POST", "/v1/auth/cookie", {"refresh_token": flo.refresh_token}, 403, origin)
        self.assertEqual(lines + list(jar), [])
        kept = browse("POST", "/v1/auth/cookie", {"refresh_token": flo.refresh_token})
        self.assertEqual((sorted(kept), kept["user"]["username"]), (["expires_in", "user"], "flo"))
        self.assertEqual([line.partition("; ")[2] for line in lines], ["Path=/; Max-Age=900; HttpOnly; SameSite=Strict",
                         "Path=/v1/auth/cookie; Max-Age=2592000; HttpOnly; SameSite=Strict"])
        # A page's own reads come without Origin; for everything else there is one.
        browse("GET", "/v1/users/me", origin=None)
        browse("GET", "/v1/users/me", None, 403, None, **{"Sec-Fetch-Site": "same-site"})
        made = browse("POST", "/v1/reminders", {"title": "x"}, 201)
        for origin in (None, "null", "http://elsewhere.example"):
            browse("POST", "/v1/reminders", {"title": "y"}, 403, origin)
            browse("DELETE", "/v1/reminders/" + made["id"], None, 403, origin)
        self.assertEqual(len(browse("GET", "/v1/reminders")["items"]), 1)
        browse("POST", "/v1/auth/cookie")  # by the cookie alone
        browse("GET", "/v1/users/me")
        behind = self.node.client().request("POST", "/v1/auth/cookie", headers={
            "Host": "chat.example", "Origin": "https://chat.example", "Cookie": "belfry_refresh=" + jar["belfry_refresh"]})
        self.assertEqual([line.endswith("; Secure") for line in behind.headers.get_all("Set-Cookie")], [True, True])
        before = dict(jar)
        browse("POST", "/v1/auth/logout", None, 204)
        self.assertEqual(jar, {"belfry_session": "", "belfry_refresh": ""})
        jar.update(before)
        browse("GET", "/v1/users/me", None, 401)
        browse("POST", "/v1/auth/cookie", None, 401)

    def test_a_password_is_the_same_from_every_keyboard(self):
        def login(password):
            return self.node.client().post("/v1/auth/login", {"login": "gale", "password": password})
        gale = self.node.signup("gale", "gr\u00e4ssy otter")
        for typed in ("gr\u00e4ssy otter", "gra\u0308ssy otter", "gr\u00e4\uff53\uff53y otter"):
            self.expect(login(typed), 200)
        self.expect(login("grassy o\u0308tter"), 401, "invalid_credentials")
        self.expect(gale.put("/v1/users/me/password", {"old": "gra\u0308ssy otter", "new": "\u1112\u1161\u11ab correct horse"}), 204)
        self.expect(login("\ud55c correct\u00a0horse"), 200)

    def test_a_misspelt_member_and_the_missing_one_are_told_together(self):
        answer = self.expect(self.node.client().post("/v1/auth/login", {"username": "x", "password": 5}), 422, "invalid_fields")
        self.assertEqual([(e["pointer"], e["code"]) for e in answer.json["errors"]], [("/username", "unknown_field"), ("/password", "wrong_type"), ("/login", "required")])

    def test_names_that_look_the_same_are_the_same_or_refused(self):
        self.node.signup("gwen")

        def signup(name, email="gwen2@example.org"):
            return self.node.client().post("/v1/auth/signup", {"username": name, "email": email, "password": "correct horse"})
        for name in ("gwen\u200b", "gw\u00aden", "\uff27wen", "gwen\ufe0f"):
            self.expect(signup(name), 409, "username_taken")
        for name in ("gwen\u00a0", "gwen\u2800", "gwen\ue000", "gw  en", "x\uff20example.org", "a\uff0fb", "\u3164"):
            self.assertEqual(self.expect(signup(name), 422, "invalid_fields").json["errors"][0]["code"], "not_a_username", ascii(name))
        self.expect(signup("gwen the first", "first@example.org"), 201)
        self.expect(signup("gwen\u3164the\uffa0first"), 409, "username_taken")  # shown as blanks
        self.expect(signup("gwen2", "gwen\u2800@example.org"), 422, "invalid_fields")
        self.expect(signup("gwen2", "GWEN\uff20example.org"), 422, "invalid_fields")  # no email would arrive
        self.expect(signup("gwen2", "\uff27WEN@example.org"), 409, "email_taken")
        for i, name in enumerate(("\u0433\u0432\u0435\u043d", "\u4e9a\u8fbe", "\u0639\u062f\u0629", "gwen the second")):
            self.expect(signup(name, "gwen-%d@example.org" % i), 201)
        self.expect(self.node.client().post("/v1/auth/login", {"login": "gwen\uff20example.org", "password": "correct horse"}), 200)

    def test_some_names_are_reserved(self):
        for name in ("me", "ME", "m\u200be", ".", "..", "\u2025", "*", "everyone", "here", "system", "deleted", "public", "login", "logout", "register", "add_message"):
            answer = self.node.client().post("/v1/auth/signup", {"username": name, "email": "reserved@example.org", "password": "correct horse"})
            self.assertEqual([(e["pointer"], e["code"]) for e in self.expect(answer, 422, "invalid_fields").json["errors"]], [("/username", "reserved_username")], name)
        self.node.signup("system2")

    def test_logout_ends_this_session_or_all(self):
        grace = self.node.signup("grace")
        other = self.node.login("grace")
        sessions = self.expect(grace.get("/v1/auth/sessions"), 200).json["items"]
        self.assertEqual(len(sessions), 2)
        self.assertEqual(sorted(sessions[0].keys() - {"current"}), ["created_at", "id", "remote", "used_at"])
        self.expect(grace.post("/v1/auth/logout"), 204)
        self.expect(grace.get("/v1/users/me"), 401, "unauthorized")
        self.expect(self.node.client().post("/v1/auth/refresh", {"refresh_token": grace.refresh_token}), 401)
        self.expect(other.get("/v1/users/me"), 200)
        self.expect(other.post("/v1/auth/logout?everywhere=true"), 204)
        self.expect(other.get("/v1/users/me"), 401, "unauthorized")
        again = self.expect(self.node.client().post("/v1/auth/login", {"login": "grace", "password": "correct horse"}), 200).json
        again = self.node.client(again["access_token"])
        session = self.expect(again.get("/v1/auth/sessions"), 200).json["items"]
        self.assertEqual(len(session), 1)
        self.expect(again.delete("/v1/auth/sessions/01a1fd35-03c5-8000-b42c-870189e739ab"), 404, "not_found")
        self.expect(again.delete("/v1/auth/sessions/" + session[0]["id"]), 204)
        self.expect(again.get("/v1/users/me"), 401)

    def test_password_change_ends_other_sessions(self):
        heidi = self.node.signup("heidi")
        other = self.node.login("heidi")
        self.expect(heidi.put("/v1/users/me/password", {"old": "wrong", "new": "battery staple"}), 401, "invalid_credentials")
        self.expect(heidi.put("/v1/users/me/password", {"old": "correct horse", "new": "x"}), 422, "invalid_fields")
        self.expect(heidi.put("/v1/users/me/password", {"old": "correct horse", "new": "battery staple"}), 204)
        self.expect(heidi.get("/v1/users/me"), 200)
        self.expect(other.get("/v1/users/me"), 401, "unauthorized")
        self.expect(self.node.client().post("/v1/auth/login", {"login": "heidi", "password": "correct horse"}), 401)
        self.expect(self.node.login("heidi", "battery staple").get("/v1/users/me"), 200)

    def test_patch_me_with_etags(self):
        ivan = self.node.signup("ivan")
        tag = ivan.get("/v1/users/me").headers["ETag"]
        self.expect(ivan.get("/v1/users/me", headers={"If-None-Match": tag}), 304)
        answer = self.expect(ivan.patch("/v1/users/me", {"first_name": "Ivan", "last_name": "I."}, headers={"If-Match": tag}), 200)
        self.assertEqual((answer.json["first_name"], answer.json["last_name"]), ("Ivan", "I."))
        self.expect(ivan.patch("/v1/users/me", {"first_name": "X"}, headers={"If-Match": tag}), 412, "precondition_failed")
        self.assertNotIn("last_name", self.expect(ivan.patch("/v1/users/me", {"last_name": None}), 200).json)
        self.expect(ivan.patch("/v1/users/me", {"emial": "x@y"}), 422, "invalid_fields")

    def test_delete_me_removes_everything(self):
        judy = self.node.signup("judy")
        kim = self.node.signup("kim")
        for i in range(450):
            self.expect(judy.post("/v1/reminders", {"title": "r%d" % i, "public": True}), 201)
        theirs = self.expect(kim.post("/v1/reminders", {"title": "for judy", "assignee": "judy"}), 201).json
        self.expect(judy.delete_account(), 204)
        self.expect(judy.get("/v1/users/me"), 401, "unauthorized")
        self.expect(self.node.client().get("/v1/users/judy"), 404)
        self.assertEqual([r for r in kim.get("/v1/reminders?scope=public&limit=200").json["items"] if r["created_by"] == "judy"], [])
        self.assertNotIn("assignee", kim.get("/v1/reminders/" + theirs["id"]).json)
        fresh = self.node.signup("judy")
        self.assertEqual(fresh.get("/v1/reminders?scope=all&limit=200").json["items"][:1], kim.get("/v1/reminders?scope=public&limit=1").json["items"])

    def test_admin_is_granted_on_the_node(self):
        liam = self.node.signup("liam")
        self.expect(liam.get("/v1/users"), 403, "forbidden")
        self.assertEqual(belfry("admin", "--data", self.node.data, "nobody-there").returncode, 1)
        succeeds("admin", "--data", self.node.data, "liam")
        self.expect(liam.get("/v1/users"), 401, "unauthorized")  # the old token says "user"
        token = self.expect(self.node.client().post("/v1/auth/refresh", {"refresh_token": liam.refresh_token}), 200).json
        admin = self.node.client(token["access_token"])
        users = self.expect(admin.get("/v1/users?limit=200"), 200).json["items"]
        self.assertIn("liam", [u["username"] for u in users])
        self.node.signup("mia")
        self.assertEqual(self.expect(admin.patch("/v1/users/mia", {"role": "admin"}), 200).json["role"], "admin")
        self.expect(admin.patch("/v1/users/mia", {"role": "king"}), 422, "invalid_fields")
        self.expect(admin.patch("/v1/users/nobody", {"role": "admin"}), 404, "not_found")

    def test_concurrent_signups_of_one_name_make_one_account(self):
        results = []

        def attempt(i):
            body = {"username": "race", "email": "race%d@example.org" % i, "password": "gravel otter"}
            results.append(self.node.client().post("/v1/auth/signup", body).status)
        threads = [threading.Thread(target=attempt, args=(i,)) for i in range(16)]
        for t in threads:
            t.start()
        for t in threads:
            t.join()
        self.assertEqual(sorted(results), [201] + [409] * 15)

    def test_session_count_is_bounded(self):
        noah = self.node.signup("noah")
        for _ in range(55):
            last = self.node.login("noah")
        sessions = last.get("/v1/auth/sessions").json["items"]
        self.assertEqual(len(sessions), 50)


class Reminders(NodeTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.ann = cls.node.signup("ann")
        cls.ben = cls.node.signup("ben")
        cls.eve = cls.node.signup("eve")

    def create(self, client, **body):
        return self.expect(client.post("/v1/reminders", {"title": "t", **body}), 201)

    def test_create_read_change_delete(self):
        answer = self.create(self.ann, title="buy milk", content="two\nlitres", due_at="2030-01-02T03:04:05+02:00")
        reminder = answer.json
        self.assertEqual(answer.headers["Location"], "/v1/reminders/" + reminder["id"])
        self.assertEqual(reminder["due_at"], "2030-01-02T01:04:05.000Z")
        self.assertEqual((reminder["public"], reminder["status"], reminder["completed"], reminder["created_by"]), (False, "todo", False, "ann"))
        path = answer.headers["Location"]
        got = self.expect(self.ann.get(path), 200)
        self.assertEqual(got.json, reminder)
        self.assertEqual(got.headers["ETag"], answer.headers["ETag"])
        head = self.expect(self.ann.request("HEAD", path), 200)
        self.assertEqual((head.body, head.headers["Content-Length"]), (b"", str(len(got.body))))
        self.expect(self.ann.get(path, headers={"If-None-Match": got.headers["ETag"]}), 304)
        done = self.expect(self.ann.patch(path, {"completed": True}, headers={"If-Match": got.headers["ETag"]}), 200)
        self.assertEqual((done.json["status"], done.json["completed"]), ("done", True))
        self.expect(self.ann.patch(path, {"title": "x"}, headers={"If-Match": got.headers["ETag"]}), 412, "precondition_failed")
        for tag in ["W/" + done.headers["ETag"], done.headers["ETag"].replace('"', '"0', 1), "x", '""']:
            self.expect(self.ann.patch(path, {"title": "x"}, headers={"If-Match": tag}), 412, "precondition_failed")
        self.expect(self.ann.patch(path, {"title": "x"}, headers={"If-Match": "*"}), 200)
        self.expect(self.ann.delete(path, headers={"If-Match": got.headers["ETag"]}), 412, "precondition_failed")
        put = self.expect(self.ann.put(path, {"title": "whole"}), 200).json
        self.assertEqual((put["content"], put["status"], "due_at" in put), ("", "todo", False))
        self.assertEqual(put["created_at"], reminder["created_at"])
        patched = self.expect(self.ann.request("PATCH", path, json.dumps({"content": "c"}), {"Content-Type": "application/merge-patch+json"}, raw=True), 200)
        self.assertEqual(patched.json["content"], "c")
        self.expect(self.ann.delete(path), 204)
        self.expect(self.ann.get(path), 404, "not_found")
        self.expect(self.ann.delete(path), 404, "not_found")

    def test_status_and_completed_agree(self):
        path = self.create(self.ann, status="doing").headers["Location"]
        self.expect(self.ann.patch(path, {"status": "done", "completed": False}), 422, "invalid_fields")
        self.assertTrue(self.expect(self.ann.patch(path, {"status": "done"}), 200).json["completed"])
        self.assertEqual(self.expect(self.ann.patch(path, {"completed": False}), 200).json["status"], "todo")

    def test_private_is_invisible_to_others(self):
        path = self.create(self.ann).headers["Location"]
        for call in (self.ben.get, self.ben.delete):
            self.expect(call(path), 404, "not_found")
        self.expect(self.ben.patch(path, {"title": "x"}), 404, "not_found")
        self.expect(self.ben.put(path, {"title": "x"}), 404, "not_found")
        self.expect(self.node.client().get(path), 401, "unauthorized")

    def test_public_is_read_by_all_and_changed_by_its_creator(self):
        path = self.create(self.ann, public=True).headers["Location"]
        self.expect(self.ben.get(path), 200)
        self.expect(self.ben.patch(path, {"status": "done"}), 403, "forbidden")
        self.expect(self.ben.put(path, {"title": "x"}), 403, "forbidden")
        self.expect(self.ben.delete(path), 403, "forbidden")

    def test_assignee_may_change_the_status_and_nothing_else(self):
        self.expect(self.ann.post("/v1/reminders", {"title": "x", "assignee": "no one"}), 422, "invalid_fields")
        answer = self.create(self.ann, assignee="BEN")
        path = answer.headers["Location"]
        self.assertEqual(answer.json["assignee"], "ben")
        self.expect(self.ben.get(path), 200)
        self.assertEqual(self.expect(self.ben.patch(path, {"status": "doing"}), 200).json["status"], "doing")
        self.expect(self.ben.patch(path, {"title": "mine now"}), 403, "forbidden")
        self.expect(self.ben.delete(path), 403, "forbidden")
        self.expect(self.ann.patch(path, {"assignee": None}), 200)
        self.expect(self.ben.get(path), 404, "not_found")

    def test_the_operator_has_no_reminders_and_sees_the_public_ones(self):
        shown = self.expect(self.ann.post("/v1/reminders", {"title": "for all", "public": True}), 201).json
        for scope, ids in (("mine", []), ("all", [shown["id"]]), ("public", [shown["id"]])):
            with socket.socket(socket.AF_UNIX) as s:
                s.connect(self.node.data + "/belfry.sock")
                s.sendall(b"GET /v1/reminders?limit=1&scope=%s HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n" % scope.encode())
                answer = b"".join(iter(lambda: s.recv(65536), b""))
            self.assertEqual([r["id"] for r in json.loads(answer.split(b"\r\n\r\n", 1)[1])["items"]], ids, scope)

    def test_lists_by_scope_and_filter_in_pages(self):
        lou, max_ = self.node.signup("lou"), self.node.signup("max")
        made = [self.create(lou, title="r%02d" % i, content="even Straße" if i % 2 == 0 else "odd", due_at="2030-01-%02dT00:00:00Z" % (i + 1)).json["id"] for i in range(25)]
        self.create(max_, title="max private")
        public = self.create(max_, title="max public", public=True).json["id"]
        assigned = self.create(max_, title="for lou", assignee="lou").json["id"]

        def ids(query, client=lou):
            return [r["id"] for r in self.expect(client.get("/v1/reminders" + query), 200).json["items"]]
        self.assertEqual(ids("?limit=200"), made[::-1])
        self.assertEqual(ids("?scope=assigned"), [assigned])
        self.assertIn(public, ids("?scope=public"))
        everything = ids("?scope=all&limit=200")
        self.assertEqual([i for i in everything if i in made + [assigned, public]], sorted(made + [assigned, public], reverse=True))
        pages, cursor, link = [], "", None
        while cursor is not None:
            answer = self.expect(lou.get("/v1/reminders?limit=7" + ("&cursor=" + cursor if cursor else "")), 200)
            pages += [r["id"] for r in answer.json["items"]]
            cursor, link = answer.json["next_cursor"], answer.headers["Link"]
            self.assertEqual(cursor is None, link is None)
        self.assertEqual(pages, made[::-1])
        self.assertEqual(ids("?limit=200&q=STRASSE"), made[::2][::-1])
        self.assertEqual(ids("?due_before=2030-01-03T00:00:00Z"), made[:2][::-1])
        self.assertEqual(ids("?due_after=2030-01-24T00:00:00Z"), made[23:][::-1])
        days = ["2030-01-%02dT00:00:00Z" % day for day in range(1, 7)]
        self.assertEqual([ids("?due_after=%s&due_before=%s" % day) for day in zip(days, days[1:])], [[r] for r in made[:5]], "each on one day")
        lou.patch("/v1/reminders/" + made[3], {"status": "done"})
        self.assertEqual(ids("?completed=true"), [made[3]])
        self.assertEqual(ids("?status=done"), [made[3]])
        self.assertEqual(len(ids("?completed=false")), 24)
        plus = self.expect(lou.get("/v1/reminders?due_before=2030-01-03T00:00:00+01:00"), 422, "invalid_fields").json["errors"][0]
        self.assertEqual((plus["pointer"], plus["code"]), ("?due_before", "not_a_time"))
        self.assertIn("%2B", plus["detail"])
        for bad in ["?limit=0", "?limit=201", "?scope=none", "?status=x", "?due_before=tomorrow", "?colour=red", "?limit=1&limit=2", "?q=%zz"]:
            self.expect(lou.get("/v1/reminders" + bad), 422, "invalid_fields")
        self.expect(lou.get("/v1/reminders?cursor=xyz"), 400, "invalid_cursor")

    def test_bad_bodies(self):
        def post(body, content_type="application/json"):
            return self.ann.request("POST", "/v1/reminders", body, {"Content-Type": content_type}, raw=True)
        for body in [b"{", b"", b"[" * 100000, b'{"title":"a","title":"b"}', b'{"title":"a"} x', b'{"title":"\xff"}', b'{"title":' + b"[" * 40 + b"]" * 40 + b"}", b'{"title":"\\ud800"}', b"nul"]:
            answer = post(body)
            self.assertIn(answer.status, (400, 422), (body[:50], answer.text))
            if body != b"":
                self.expect(answer, 400, "invalid_json")
        for body in [{"title": ""}, {"title": "x" * 201}, {"title": "t", "content": "x" * 65537}, {"title": "t", "nope": 1}, {"title": 3}, {"title": None},
                     {"title": "t", "due_at": "soon"}, {"title": "t", "status": "later"}, {"title": "t", "public": "yes"}, {"title": "a\nb"}, {"title": "a\u0000b"}, []]:
            self.expect(post(json.dumps(body).encode()), 422, "invalid_fields")
        self.expect(post(b'{"title":"t"}', "text/plain"), 415, "unsupported_media_type")
        self.expect(post(b'{"title":"t"}', "application/merge-patch+json"), 415, "unsupported_media_type")
        self.expect(post(b'{"title":"t"}', "application/json; charset=utf-8"), 201)
        self.assertEqual(self.create(self.ann, title="\U0001f514 Größe").json["title"], "\U0001f514 Größe")

    def test_bad_ids_and_methods(self):
        for path in ["x", "01a1fd35-03c5-4000-b42c-870189e739ab", "01a1fd35-03c5-8fff-b42c-870189e739ab", "01a1fd35-03c5-8001-b42c-870189e739ab", "%00", "..", "a/b"]:
            self.expect(self.ann.get("/v1/reminders/" + path), 404, "not_found")
        answer = self.expect(self.ann.post("/v1/reminders/x", {}), 405, "method_not_allowed")
        self.assertEqual(answer.headers["Allow"], "GET, HEAD, PUT, PATCH, DELETE, OPTIONS")
        self.assertEqual(self.expect(self.ann.request("OPTIONS", "/v1/reminders"), 204).headers["Allow"], "GET, HEAD, POST, OPTIONS")
        self.expect(self.ann.get("/nowhere"), 404, "not_found")

    def test_idempotency_key(self):
        key = {"Idempotency-Key": "k1"}
        first = self.expect(self.ann.post("/v1/reminders", {"title": "once"}, headers=key), 201)
        self.assertIsNone(first.headers["Idempotency-Replayed"])
        second = self.expect(self.ann.post("/v1/reminders", {"title": "once"}, headers=key), 201)
        self.assertEqual((second.json, second.headers["Idempotency-Replayed"], second.headers["Location"]), (first.json, "true", first.headers["Location"]))
        self.expect(self.ann.post("/v1/reminders", {"title": "twice"}, headers=key), 422, "idempotency_key_reuse")
        other = self.expect(self.ben.post("/v1/reminders", {"title": "once"}, headers=key), 201)
        self.assertNotEqual(other.json["id"], first.json["id"])
        self.ann.delete(first.headers["Location"])
        self.assertEqual(self.expect(self.ann.post("/v1/reminders", {"title": "once"}, headers=key), 201).json, first.json)
        self.expect(self.ann.post("/v1/reminders", {"title": "t"}, headers={"Idempotency-Key": "x" * 256}), 400, "bad_request")

    def test_an_idempotency_key_is_of_one_path(self):
        key, body = {"Idempotency-Key": "snooze"}, {"until": time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(time.time() + 86400))}
        made = [self.create(self.ann, title="s%d" % i, due_at=body["until"]).json for i in range(2)]
        for reminder in made:
            path = "/v1/reminders/" + reminder["id"]
            snoozed = self.expect(self.ann.post(path + "/snooze", body, headers=key), 200)
            self.assertIsNone(snoozed.headers["Idempotency-Replayed"])
            self.assertEqual((snoozed.json["id"], snoozed.json["snoozed_until"]), (reminder["id"], body["until"]))
            again = self.expect(self.ann.post(path + "/snooze", body, headers=key), 200)
            self.assertEqual((again.json, again.headers["Idempotency-Replayed"]), (snoozed.json, "true"))
            self.assertEqual(self.ann.get(path).json["snoozed_until"], body["until"])

    def test_read_your_writes_from_many_threads(self):
        wrong = []

        def work(n):
            client = self.node.client(self.ann.token)
            for i in range(30):
                made = client.post("/v1/reminders", {"title": "w%d.%d" % (n, i)})
                other = self.node.client(self.ann.token)
                got = other.get(made.headers["Location"])
                if got.status != 200 or got.json != made.json:
                    wrong.append(got.text)
                other.close()
        threads = [threading.Thread(target=work, args=(n,)) for n in range(8)]
        for t in threads:
            t.start()
        for t in threads:
            t.join()
        self.assertEqual(wrong, [])

    def test_pages_of_the_node(self):
        client = self.node.client()
        self.assertEqual(self.expect(client.get("/livez"), 200).text, "ok\n")
        self.assertIn("[+] leaders", self.expect(client.get("/readyz?verbose"), 200).text)
        api = self.expect(client.get("/openapi.json"), 200).json
        self.assertEqual(api["openapi"], "3.1.0")
        self.assertIn("post", api["paths"]["/v1/reminders"])
        self.assertEqual(api["paths"]["/v1/reminders/{id}"]["get"]["parameters"][0]["in"], "path")
        metrics = self.expect(client.get("/metrics"), 200).text
        if self.node.storage:  # commands count where they are applied
            metrics += self.node.storage.probe("/metrics")[1]
        for name in ["belfry_http_requests_total{", "belfry_http_request_duration_seconds_bucket{", "belfry_commands_total{kind=\"reminders\",op=\"do_create\"",
                     "belfry_records{kind=\"reminders\"}", "belfry_mailbox_depth", "belfry_log_sync_seconds_count", "belfry_partition_lag_entries"]:
            self.assertIn(name, metrics)
        given = self.expect(client.get("/livez", headers={"X-Request-Id": "my-id"}), 200)
        self.assertEqual(given.headers["X-Request-Id"], "my-id")

    def test_log_names_the_request_and_no_secret(self):
        oscar = self.node.signup("oscar", "a very secret word")
        self.node.client().post("/v1/auth/login", {"login": "oscar", "password": "a wrong secret"})
        oscar.get("/v1/users/me", headers={"X-Request-Id": "find-me"})
        settle(self.node)
        log = self.node.log_text()
        lines = [json.loads(line) for line in log.splitlines()]
        mine = [line for line in lines if line.get("request_id") == "find-me"]
        self.assertEqual([(m["method"], m["route"], m["status"], m["user"]) for m in mine], [("GET", "/v1/users/me", 200, oscar.user["id"])])
        self.assertTrue({"ts", "level", "node", "msg", "remote", "bytes", "duration_ms"} <= set(mine[0]))
        self.assertTrue(any(line.get("action") == "signup" and line.get("user") == "oscar" for line in lines))
        self.assertTrue(any(line.get("action") == "login_failed" for line in lines))
        for secret in ["secret", oscar.token, oscar.refresh_token]:
            self.assertNotIn(secret, log)


class Cors(NodeTest):
    """Several origins are allowed: which one asks decides."""
    flags = ("--cors-origins", "https://a.example https://b.example")

    def test_cors(self):
        client = self.node.client()
        answer = client.request("OPTIONS", "/v1/reminders", headers={"Origin": "https://b.example", "Access-Control-Request-Method": "POST"})
        self.expect(answer, 204)
        self.assertEqual(answer.headers["Access-Control-Allow-Origin"], "https://b.example")
        self.assertIn("PATCH", answer.headers["Access-Control-Allow-Methods"])
        self.assertTrue(answer.headers["Access-Control-Allow-Headers"].endswith(", X-Request-Id"))
        self.assertIsNone(client.get("/livez", headers={"Origin": "https://c.example"}).headers["Access-Control-Allow-Origin"])
        self.assertEqual(client.get("/livez", headers={"Origin": "https://a.example"}).headers["Access-Control-Allow-Origin"], "https://a.example")
        for headers in ({}, {"Origin": "https://a.example"}, {"Origin": "https://c.example"}):
            vary = client.get("/openapi.json", headers=headers).headers.get_all("Vary")
            self.assertEqual(vary, ["Accept-Encoding", "Origin"])

    def test_a_page_may_ask_for_what_is_not_there(self):
        """A browser asks first; were that a 404, the page would not see the one of its request."""
        client, origin = self.node.client(), {"Origin": "https://b.example"}
        asked = client.request("OPTIONS", "/v1/nowhere", headers={**origin, "Access-Control-Request-Method": "GET", "Access-Control-Request-Headers": "authorization"})
        self.assertEqual(self.expect(asked, 204).headers["Access-Control-Allow-Origin"], "https://b.example")
        self.assertEqual(self.expect(client.get("/v1/nowhere", headers=origin), 404, "not_found").headers["Access-Control-Allow-Origin"], "https://b.example")
        self.expect(client.request("OPTIONS", "/v1/nowhere", headers=origin), 404, "not_found")

    def test_whatever_is_refused(self):
        """A page sees no answer without these headers, not even why."""
        origin = b"Origin: https://b.example\r\nX-Request-Id: mine\r\n"
        start = b"POST /v1/reminders HTTP/1.1\r\nHost: a\r\n" + origin
        cases = [
            (413, start + b"Content-Length: 9999999\r\n\r\n"),
            (417, start + b"Expect: tea\r\n\r\n"),
            (414, b"GET /" + b"x" * 9000 + b" HTTP/1.1\r\nHost: a\r\n" + origin + b"\r\n"),
            (431, start + b"X: " + b"x" * 17000 + b"\r\n\r\n"),
            (431, start + b"X: y\r\n" * 101 + b"\r\n"),
            (400, b"GET / HTTP/1.1\r\nHost: a b\r\n" + origin + b"\r\n"),
            (400, b"GET /\r\nHost: a\r\n" + origin + b"\r\n"),
            (501, b"BREW / HTTP/1.1\r\nHost: a\r\n" + origin + b"\r\n"),
            (501, start + b"Transfer-Encoding: gzip\r\n\r\n"),
        ]
        for status, data in cases:
            out, closed = raw(self.node.port, data)
            self.assertTrue(closed and out.startswith(b"HTTP/1.1 %d " % status), (data[:60], out))
            self.assertIn(b"\r\nAccess-Control-Allow-Origin: https://b.example\r\n", out)
            self.assertIn(b"\r\nVary: Origin\r\n", out)
            self.assertNotIn(b"Allow-Origin", raw(self.node.port, data.replace(b"b.example", b"evil.example"))[0])
        out, _ = raw(self.node.port, cases[0][1].replace(b"POST", b"HEAD"))
        self.assertTrue(out.startswith(b"HTTP/1.1 413 ") and out.endswith(b"\r\n\r\n"), out)
        self.assertIn(b"\r\nX-Request-Id: mine\r\n", out)

    @pytest.mark.release
    @unittest.skipIf(SANITIZER, "it only waits, and the release build runs it")
    def test_a_request_that_times_out(self):
        with socket.create_connection(("127.0.0.1", self.node.port), timeout=30 * SLOW) as s:
            s.sendall(b"POST /v1/reminders HTTP/1.1\r\nHost: a\r\nOrigin: https://b.example\r\n")
            out = s.recv(10000)
        self.assertTrue(out.startswith(b"HTTP/1.1 408 ") and b"Allow-Origin: https://b.example\r\n" in out, out)

    def allowed(self, asked):
        """What a preflight allows beside the headers that are always allowed."""
        answer = self.node.client().request("OPTIONS", "/v1/topics/t/messages/raw", headers={
            "Origin": "https://b.example", "Access-Control-Request-Method": "POST", "Access-Control-Request-Headers": asked})
        return answer.headers["Access-Control-Allow-Headers"].split(", X-Request-Id", 1)[1]

    def test_headers_of_raw_requests(self):
        self.assertEqual(self.allowed("authorization,belfry-delay-ms,belfry-header-trace.id,x-other, Belfry-Key "), ", belfry-delay-ms, belfry-header-trace.id, Belfry-Key")
        self.assertEqual(self.allowed(", ,belfry-,belfry,belfry-a b,belfry-a(b,belfry-\xe4,belfry-a:b,belfry-\"a\",xbelfry-a"), "")
        self.assertEqual(self.allowed("belfry-header-" + "x" * 128), ", belfry-header-" + "x" * 128)
        self.assertEqual(self.allowed("belfry-header-" + "x" * 129), "")
        self.assertEqual(self.allowed(",".join("belfry-header-%d" % i for i in range(400))).count("belfry-"), 64)


class CorsFlag(unittest.TestCase):
    def test_what_no_browser_would_write_is_refused(self):
        def ask(origins):
            return belfry("serve", "--cors-origins", origins, "--print-config")
        for origins in ("https://a.example/", "https://a.example,https://b.example", "a.example", "https://A.example", "* https://a.example", "https://", "null"):
            answer = ask(origins)
            self.assertNotEqual(answer.returncode, 0, origins)
            self.assertIn("--cors-origins", answer.stderr)
        for origins in ("", "*", "https://a.example", " http://localhost:3000  http://[::1]:80 moz-extension://0f-a "):
            self.assertEqual(ask(origins).returncode, 0, origins)


class CorsOfOne(NodeTest):
    flags = ("--cors-origins", "https://a.example")

    def test_it_is_said_even_to_whose_origin_was_not_read(self):
        for data in (b"GET /" + b"x" * 9000, b"GET /livez HTTP/1.1\r\nHost: a\r\n\r\n", b"GET /no HTTP/1.1\r\nHost: a\r\n\r\n"):
            out, _ = raw(self.node.port, data)
            self.assertIn(b"\r\nAccess-Control-Allow-Origin: https://a.example\r\n", out)
            self.assertNotIn(b"Vary", out)
