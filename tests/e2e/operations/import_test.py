"""belfry import: the databases of the five products move in, again and again, and their clients go on as before."""
import base64
import concurrent.futures
import hashlib
import json
import os
import re
import uuid

import ws
from beep import ORIGIN, Beep
from belfry import Node, NodeTest, wait_until
from dumps import dumpdata, lines, pg_dump, sqlite_json, werkzeug
from facade import Product, claims
from harness import free_ports
from harness.cli import belfry, succeeds

FACADES = ("minitwit", "minitwit-api", "remindme", "tasks", "chat", "beep")
SIMULATOR = {"Authorization": "Basic " + base64.b64encode(b"simulator:super_safe!").decode()}
# Made by crypt(3).
BCRYPT = {"U*U": "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW", "U*U*": "$2a$05$CCCCCCCCCCCCCCCCCCCCC.VGOzA784oUp/Z0DY336zx7pLYAy0lwK"}


def werkzeug_scrypt(password):
    return "scrypt:64:8:1$sAlt1234sAlt1234$" + hashlib.scrypt(password.encode(), salt=b"sAlt1234sAlt1234", n=64, r=8, p=1).hex()


def django(password):
    return "pbkdf2_sha256$60$pepper$" + base64.b64encode(hashlib.pbkdf2_hmac("sha256", password.encode(), b"pepper", 60)).decode()


def adonis(password):
    salt = bytes(range(240, 256))
    parts = (salt, hashlib.scrypt(password.encode(), salt=salt, n=128, r=8, p=1, dklen=64))
    return "$scrypt$n=128,r=8,p=1$" + "$".join(base64.b64encode(part).decode().rstrip("=") for part in parts)


class ImportTest(NodeTest):
    @classmethod
    def setUpClass(cls):
        cls.ports = dict(zip(FACADES, free_ports(len(FACADES))))
        cls.node = Node("--cors-origins", ORIGIN, *[word for name, port in cls.ports.items() for word in ("--listen", "127.0.0.1:%d,facade=%s" % (port, name))]).start()

    def command(self, product, text, *more):
        done = belfry("import", product, "-", "--data", self.node.data, *more,
                      input=text.encode("utf-8", "surrogateescape"), text=False)
        return done.returncode, done.stdout.decode(), done.stderr.decode()

    def bring(self, product, text, *more, status=0):
        """{thing: {outcome: count}}, without zeros; self.said has the remarks."""
        code, out, self.said = self.command(product, text, "-o", "json", *more)
        self.assertEqual(code, status, out + self.said)
        return {item.pop("thing"): {k: n for k, n in item.items() if n} for item in json.loads(out)["items"]}

    def twice(self, product, text, **counts):
        self.assertEqual(self.bring(product, text), {thing: {"new": n} for thing, n in counts.items()}, self.said)
        self.assertEqual(self.bring(product, text), {thing: {"same": n} for thing, n in counts.items()}, self.said)

    def login(self, name, password):
        return self.node.client().post("/v1/auth/login", {"login": name, "password": password})

    def enter(self, name, password):
        return self.node.client(self.expect(self.login(name, password), 200).json["access_token"])


class Privacy(ImportTest):
    def test_tasks_hides_the_addresses_of_minitwit_from_other_users(self):
        self.bring("minitwit", sqlite_json([{"user_id": 900, "username": "imported", "email": "imported@example.org", "pw_hash": werkzeug("pw")}]))
        self.expect(Product(self.ports["minitwit-api"]).post("/register", {"username": "registered", "email": "registered@example.org", "pwd": "pw"}, headers=SIMULATOR), 204)
        tasks = Product(self.ports["tasks"])
        other = Product(self.ports["tasks"], token=tasks.post("/users/signup", {"password": "pw"}).json["token"])
        for name in ("imported", "registered"):
            user = self.expect(tasks.post("/users/login", {"email": name, "password": "pw"}), 200).json["user"]
            self.assertEqual(user["email"], name + "@example.org")
            self.assertNotIn("email", self.expect(other.get("/users/" + user["_id"]), 200).json)
            self.expect(self.enter(name, "pw").patch("/v1/users/me", {"minitwit": False}), 200)
            self.assertNotIn("email", self.expect(other.get("/users/" + user["_id"]), 200).json)

    def test_tasks_hides_an_address_that_was_a_username_in_another_product(self):
        self.bring("minitwit", sqlite_json([{"user_id": 901, "username": "minitwit@example.org", "email": "m@x", "pw_hash": werkzeug("pw")}]))
        self.bring("remindme", dumpdata([{"id": 1, "username": "remindme@example.org", "password": django("pw")}]))
        self.bring("chat", pg_dump(users=[{"id": 1, "username": "chat@example.org", "password": BCRYPT["U*U"], "is_admin": False}]))
        self.bring("beep", pg_dump(users=[{"id": str(uuid.uuid4()), "username": "beep@example.org", "password": adonis("pw")}]))
        tasks = Product(self.ports["tasks"])
        signup = tasks.post("/users/signup", {"username": "tasks@example.org", "password": "pw"}).json
        other = Product(self.ports["tasks"], token=tasks.post("/users/signup", {"password": "pw"}).json["token"])
        self.assertEqual(other.get("/users/" + signup["user"]["_id"]).json["username"], "tasks@example.org")
        for product, password in (("minitwit", "pw"), ("remindme", "pw"), ("chat", "U*U"), ("beep", "pw")):
            user = self.expect(tasks.post("/users/login", {"email": product + "@example.org", "password": password}), 200).json["user"]
            self.assertNotIn("@", self.expect(other.get("/users/" + user["_id"]), 200).text, product)


class Products(ImportTest):
    def twit(self, name, password):
        page = Product(self.ports["minitwit"], form=True)
        return page.post("/login", {"username": name, "password": password}).status == 302

    def test_minitwit(self):
        api = Product(self.ports["minitwit-api"])
        users = [{"user_id": i + 1, "username": name, "email": "all@example.org", "pw_hash": made("pw " + name)}
                 for i, (name, made) in enumerate((("Roger Histand", werkzeug), ("mo", werkzeug_scrypt), ("ned", werkzeug), ("oli", werkzeug)))]
        follows = [{"who_id": who, "whom_id": whom} for who, whom in ((1, 2), (1, 2), (1, 3), (2, 2))]
        posts = [{"message_id": i, "author_id": 1 + i % 3, "text": "post %d" % i, "pub_date": 1614600000 + i // 50, "flagged": int(i == 7)} for i in range(1, 251)]
        self.twice("minitwit", sqlite_json(users, follows, posts), account=4, follow=2, post=250)
        shown = [{"content": p["text"], "pub_date": p["pub_date"], "user": users[p["author_id"] - 1]["username"]} for p in reversed(posts) if not p["flagged"]]
        self.assertEqual(api.get("/msgs?no=1000", headers=SIMULATOR).json, shown)
        self.assertEqual(sorted(api.get("/fllws/Roger%20Histand", headers=SIMULATOR).json["follows"]), ["mo", "ned"])
        self.assertFalse(self.twit("mo", "pw ned"))
        with concurrent.futures.ThreadPoolExecutor(4) as pool:  # each of them wants to replace the hash
            self.assertEqual(list(pool.map(lambda _: self.twit("mo", "pw mo"), range(4))), [True] * 4)
        self.expect(self.enter("ned", "pw ned").put("/v1/users/me/password", {"old": "pw ned", "new": "set in belfry"}), 204)

        # The old system went on. Of the three new passwords only that counts whose owner was never here.
        for user in users[1:]:
            user["pw_hash"] = werkzeug("changed there")
        posts[0]["flagged"] = 1
        posts.append({"message_id": 251, "author_id": 2, "text": "late", "pub_date": 1614700000, "flagged": 0})
        later = sqlite_json(users, follows[:2], posts)
        self.assertEqual(self.bring("minitwit", later), {"account": {"same": 1, "changed": 3}, "follow": {"same": 1, "left": 1}, "post": {"new": 1, "changed": 1, "same": 249}})
        self.assertEqual(self.said.count("The password was used or changed in belfry and is kept"), 2, self.said)
        tried = [("mo", "pw mo"), ("ned", "set in belfry"), ("oli", "changed there"), ("mo", "changed there"), ("ned", "changed there"), ("oli", "pw oli")]
        self.assertEqual([self.twit(*who) for who in tried], [True] * 3 + [False] * 3)
        self.assertEqual([p["content"] for p in api.get("/msgs?no=1000", headers=SIMULATOR).json], ["late"] + [p["content"] for p in shown[:-1]])
        self.assertEqual(len(api.get("/fllws/Roger%20Histand", headers=SIMULATOR).json["follows"]), 2)
        self.assertEqual(self.bring("minitwit", later, "--prune")["follow"], {"same": 1, "removed": 1})
        self.assertEqual(api.get("/fllws/Roger%20Histand", headers=SIMULATOR).json["follows"], ["mo"])

        # Its version in Django, on PostgreSQL.
        self.assertEqual(self.bring("minitwit", pg_dump(
            users_user=[{"id": 9, "username": "pia", "email": "pia@example.org", "password": django("pw pia")}], social_follower=[{"id": 1, "who_id": 9, "whom_id": 2}],
            msgs_message=[{"message_id": 900, "author_id": 9, "text": "a\tb\\c\nd", "pub_date": "2021-03-01 13:00:00.123456+01", "flagged": False}]))["post"], {"new": 1, "left": 251})
        self.assertEqual(api.get("/msgs/pia", headers=SIMULATOR).json, [{"content": "a\tb\\c\nd", "pub_date": 1614600000, "user": "pia"}])
        self.assertTrue(self.twit("pia", "pw pia"))

    def test_remindme(self):
        users = [{"id": 3, "username": "rita", "email": "rita@example.org", "password": django("p\ufb01 rita"), "first_name": "Rita", "is_superuser": True,
                  "is_active": True, "date_joined": "2022-04-01T10:00:00.123Z"},
                 {"id": 4, "username": "sam", "email": "sam@example.org", "password": django("pw sam"), "is_active": True}]
        tasks = [{"id": i, "title": "task %d" % i, "content": "two\nlines", "completed": i == 12, "regisDate": "2022-04-%dT08:00:00Z" % i, "created_by": by, "public": public}
                 for i, by, public in ((11, "rita", None), (12, "sam", True), (13, "sam", False), (14, "rita", False))]
        self.twice("remindme", dumpdata(users, tasks), account=2, reminder=4)
        rita, sam = Product(self.ports["remindme"]), Product(self.ports["remindme"])
        self.expect(rita.post("/api/user-login/", {"username": "rita", "password": "wrong"}), 403)
        self.expect(rita.post("/api/user-login/", {"username": "rita", "password": "p\ufb01 rita"}), 200)
        self.expect(self.login("rita@example.org", "pfi rita"), 200)  # the hash is ours now: that of Django knows no NFKC
        me = rita.get("/api/current-user/").json
        self.assertEqual((me["id"], me["date_joined"], me["first_name"], me["is_superuser"]), (3, "2022-04-01T10:00:00.123Z", "Rita", False))
        made = rita.post("/api/task-create/", {"title": "here"}).json["id"]
        self.assertEqual([t["id"] for t in rita.get("/api/task-list/").json if t["created_by"] in ("rita", "sam")], [made, 14, 12, 11])
        self.assertEqual(rita.get("/api/task-detail/12/").json, {**tasks[1], "regisDate": "2022-04-12T08:00:00.000Z"})
        self.expect(rita.get("/api/task-detail/13/"), 404)
        self.expect(rita.post("/api/task-update/12/", {"title": "not hers"}), 403)
        self.assertEqual(rita.post("/api/task-update/11/", {"title": "changed here"}).json["id"], 11)
        self.expect(rita.delete("/api/task-delete/14/"), 200)
        self.expect(sam.post("/api/user-login/", {"username": "sam", "password": "pw sam"}), 200)

        tasks[1]["title"] = tasks[3]["title"] = "changed there"
        self.assertEqual(self.bring("remindme", dumpdata(users, tasks), status=1)["reminder"], {"same": 2, "changed": 1, "refused": 1})
        self.assertIn("refused: reminder 14: This record, or one that it refers to, was deleted in belfry", self.said)
        self.assertEqual([rita.get("/api/task-detail/%d/" % i).json.get("title") for i in (11, 12, 14)], ["changed here", "changed there", None])
        users[1]["is_active"] = False  # which hides sam's public task
        self.bring("remindme", dumpdata(users, tasks), status=1)
        wait_until("the token of a disabled account ends", lambda: sam.get("/api/task-list/").status == 403)
        self.expect(self.login("sam", "pw sam"), 403, "account_disabled")
        self.assertEqual(self.bring("remindme", dumpdata(users, tasks[:1]), "--prune")["reminder"], {"same": 1, "removed": 3})
        self.expect(rita.get("/api/task-detail/12/"), 404)
        users[1]["is_active"] = True
        self.bring("remindme", dumpdata(users, tasks[:1]))
        self.assertIn("changed: account 4 (sam): The account is disabled in belfry and stays disabled", self.said)

    def test_tasks(self):
        def oid(n):
            return "5e1c2f00aabbccddeeff%04x" % n

        def row(n, **more):
            return {"_id": {"$oid": oid(n)}, "createdAt": {"$date": "2020-01-13T08:00:%02d.5Z" % n}, "updatedAt": {"$date": {"$numberLong": "1579000000000"}}, **more}
        users = [row(n, name="Tom", username="tom", email="tom%d@example.org" % n, password=BCRYPT[password], role="Admin") for n, password in ((1, "U*U"), (2, "U*U*"))]
        tasks = [row(11, title="first", status="Doing", assignedTo={"$oid": oid(2)}, deadline={"$date": "2020-02-01T12:00:00Z"}), row(12, title="second", status="whatever")]
        self.twice("tasks", lines(*users, *tasks), account=2, reminder=2)
        tom = Product(self.ports["tasks"])
        self.expect(tom.post("/users/login", {"email": "tom", "password": "U*U*"}), 401)  # the older one has the name
        self.assertEqual(tom.post("/users/login", {"email": "tom", "password": "U*U"}).json["user"]["_id"], oid(1))
        answer = tom.post("/users/login", {"email": "tom2@example.org", "password": "U*U*"}).json
        tom.token = answer["token"]
        self.assertEqual((claims(tom.token)[1]["_id"], answer["user"]["tasks"], answer["user"]["role"], answer["user"]["createdAt"]),
                         (oid(2), [oid(11)], "worker", "2020-01-13T08:00:02.500Z"))
        first = tom.get("/tasks/" + oid(11)).json
        self.assertEqual({**first, "assignedTo": first["assignedTo"]["_id"]},
                         {"_id": oid(11), "title": "first", "status": "Doing", "assignedTo": oid(2), "deadline": "2020-02-01T12:00:00.000Z",
                          "createdAt": "2020-01-13T08:00:11.500Z", "updatedAt": "2020-01-14T11:06:40.000Z", "__v": 0})
        changed = tom.put("/tasks/" + oid(12), {"assignedTo": oid(1)}).json
        self.assertEqual((changed["_id"], changed["assignedTo"], changed["status"]), (oid(12), oid(1), "to Do"))
        self.assertEqual([t["_id"] for t in tom.get("/users/" + oid(1)).json["tasks"]], [oid(12)])
        self.assertIsNone(tom.get("/tasks/" + oid(99)).json)

        tasks[0] = row(11, title="first", status="Done")
        self.assertEqual(self.bring("tasks", lines(*users, *tasks))["reminder"], {"same": 1, "changed": 1})
        gone = tom.delete("/tasks/" + oid(11)).json
        self.assertEqual((gone["_id"], gone["status"], gone.get("assignedTo"), gone.get("deadline")), (oid(11), "Done", None, None))

    def test_chat(self):
        self.twice("chat", pg_dump(users=[{"id": i, "username": name, "password": BCRYPT["U*U"], "is_admin": False} for i, name in ((10, "vic"), (9, "uma"))]), account=2)
        chat = Product(self.ports["chat"])
        self.assertEqual(chat.post("/login", {"username": "uma", "password": "U*U\0"}).json["$type"], "Error")
        uma, vic = (chat.post("/login", {"username": name, "password": "U*U"}).json["payload"] for name in ("uma", "vic"))
        self.assertEqual(claims(uma)[1]["id"], 9)
        self.assertEqual([user for user in chat.get("/users", headers={"dm874_jwt": uma}).json if user[0] < 1000], [[9, "uma"], [10, "vic"]])
        talks, hears = (ws.Socket(self.ports["chat"], "/ws", headers=["Sec-WebSocket-Protocol: " + token]) for token in (uma, vic))
        talks.say(**{"$type": "SendMessage", "message": "as before", "destinationUsers": [77, 10]})
        heard = next(message for message in (hears.hear() for _ in range(20)) if message != {"$type": "Ping"})
        self.assertEqual(heard, {"msg": "as before", "userId": 9, "$type": "ReceiveMessage"})

    def test_beep(self):
        ids = {name: str(uuid.uuid5(uuid.NAMESPACE_URL, name)) for name in "wes xia yan zoe server mods folder general voice talk hook".split()}

        def at(second):
            return "2024-05-01 10:%02d:%02d.25+00" % divmod(second, 60)

        def message(n, text, by="wes", channel="general", **more):
            return {"id": "m%d" % n, "content": text, "owner_id": ids[by], "channel_id": ids[channel], "created_at": at(n), "updated_at": at(n), "pinned": False, **more}

        def channel(name, type_, **more):
            return {"id": ids[name], "name": name, "type": type_, "server_id": ids["server"], "position": 0, "created_at": at(2), **more}
        db = {
            "users": [{"id": ids[name], "username": name, "first_name": name.title(), "last_name": "L", "email": name + "@example.org", "password": adonis("pw " + name),
                       "verified_at": at(0) if name == "wes" else None, "created_at": at(0), "TOTPAuthentication": name == "zoe"} for name in ("wes", "xia", "yan", "zoe")],
            "servers": [{"id": ids["server"], "name": "Old place", "owner_id": ids["wes"], "visibility": "private", "description": None, "created_at": at(1)}],
            "roles": [{"id": ids["server"], "server_id": ids["server"], "name": "BasicUser", "permissions": 0x8c0}, {"id": ids["mods"], "server_id": ids["server"], "name": "mods", "permissions": 0x410}],
            "members": [{"id": "of " + name, "server_id": ids["server"], "user_id": ids[name], "nickname": name.upper(), "joined_at": at(3)} for name in ("wes", "xia")],
            "member_role": [{"member_id": "of xia", "role_id": ids["mods"]}, {"member_id": "of xia", "role_id": ids["server"]}],
            "channels": [channel("general", 0, parent_id=ids["folder"]), channel("folder", 3), channel("voice", 1), channel("talk", 2, server_id=None)],
            "channels_users": [{"channel_id": ids["talk"], "user_id": ids[name]} for name in ("wes", "yan")],
            "friends": [{"user_id": ids["wes"], "friend_id": ids["yan"], "created_at": at(4)}],
            "webhooks": [{"id": ids["hook"], "name": "robot"}], "attachments": [{"id": 1}],
            "messages": [message(10, "hello @$%s and @$nobody" % ids["xia"], pinned=True), message(11, "an answer", "xia", parent_message_id="m10"), message(12, "I left", "yan"),
                         message(13, "beep", webhookId=ids["hook"]), message(14, "between us", "yan", "talk")]}
        self.twice("beep", pg_dump(**db), account=4, space=1, role=2, member=2, holder=1, folder=1, channel=2, friend=1, conversation=1, message=5)
        self.assertIn("skipped: 1 row of attachments", self.said)
        wes, xia, yan = (Beep(self.ports["beep"]) for _ in range(3))
        for name, browser in (("wes", wes), ("xia", xia), ("yan", yan)):
            self.expect(browser.sign_in(name + "@example.org", "pw " + name), 200)
        self.expect(self.login("zoe", "pw zoe"), 401)  # her password alone was never enough
        self.assertEqual([self.enter(name, "pw " + name).get("/v1/users/me/email").json["verified"] for name in ("wes", "xia")], [True, False])
        server, = xia.get("/v1/users/@me/servers").json
        self.assertEqual((server["name"], server["ownerId"]), ("Old place", wes.me))
        self.assertEqual(yan.get("/v1/users/@me/servers").json, [])
        own = self.enter("xia", "pw xia")
        space = "/v1/spaces/" + server["id"]
        self.assertEqual(own.get(space).json["created_at"], "2024-05-01T10:00:01.250Z")
        channels = {c["name"]: c for c in own.get(space + "/channels").json["items"]}
        self.assertEqual({name: (c["type"], c.get("parent")) for name, c in channels.items()},
                         {"folder": ("folder", None), "general": ("text", channels["folder"]["id"]), "voice": ("voice", None)})
        self.assertEqual([(m["nickname"], len(m["roles"]), m["joined_at"]) for m in own.get(space + "/members").json["items"]],
                         [("WES", 0, "2024-05-01T10:00:01.250Z"), ("XIA", 1, "2024-05-01T10:00:03.250Z")])
        self.assertEqual(own.get(space).json["permissions"] & 0xfff, 0x8c0 | 0x410)
        general = "/channels/%s/messages" % channels["general"]["id"]
        self.expect(xia.write(channels["general"]["id"], "new here"), 201)
        shown = xia.get(general).json
        self.assertEqual([m["content"] for m in shown], ["new here", "beep", "I left", "an answer", "hello @$%s and @$nobody" % xia.me])
        self.assertEqual((shown[3]["parentMessageId"], shown[3]["createdAt"], shown[2]["ownerId"], shown[4]["pinned"]), (shown[4]["id"], "2024-05-01T10:00:11.250Z", yan.me, True))
        self.assertEqual(own.get("/v1" + general).json["items"][1]["author"], "robot")
        self.assertNotEqual(yan.get(general).status, 200)
        wait_until("they are friends", lambda: [f["username"] for f in yan.get("/v1/users/@me/friends").json] == ["wes"])
        talk, = wes.get("/v1/users/@me/channels").json
        self.assertEqual([m["content"] for m in wes.get("/channels/%s/messages" % talk["id"]).json], ["between us"])
        self.assertNotEqual(xia.get("/channels/%s/messages" % talk["id"]).status, 200)

        # Enough for a block of the search, and then a message that belongs into its middle.
        def found(word):
            return [m["text"] for m in own.get("/v1/channels/%s/search?q=%s" % (channels["general"]["id"], word)).json["items"]]

        def blocks():
            return re.search(r'"search_blocks"[^ ]* [1-9]', self.node.holder.client().get("/metrics").text)
        db["messages"] += [message(n, "filler %d" % n) for n in range(100, 700, 2)]
        self.assertEqual(self.bring("beep", pg_dump(**db))["message"], {"same": 5, "new": 300})
        wait_until("a block is sealed", blocks)
        db["messages"][1]["content"] = "corrected"
        db["messages"].append(message(151, "straggler"))
        del db["messages"][2], db["channels"][1], db["member_role"][0], db["friends"][0]
        db["channels"][0]["parent_id"] = None
        db["servers"][0]["name"] = "Renamed"
        self.assertEqual({thing: {k: n for k, n in counts.items() if k != "same"} for thing, counts in self.bring("beep", pg_dump(**db), "--prune").items() if set(counts) != {"same"}},
                         {"space": {"changed": 1}, "holder": {"removed": 1}, "folder": {"removed": 1}, "channel": {"changed": 1}, "friend": {"removed": 1},
                          "message": {"new": 1, "changed": 1, "removed": 1}})
        wait_until("search knows them", lambda: [found(word) for word in ("straggler", "corrected", "left")] == [["straggler"], ["corrected"], []])
        self.assertEqual((own.get(space).json["name"], own.get(space).json["permissions"] & 0xfff), ("Renamed", 0x8c0))
        del db["members"][1], db["member_role"][0]
        self.assertEqual(self.bring("beep", pg_dump(**db), "--prune")["member"], {"same": 1, "removed": 1})
        self.expect(own.get(space), 404)


class Hostile(ImportTest):
    def test_only_administrators(self):
        user, admin = self.node.signup("user"), self.node.signup("boss")
        succeeds("admin", "boss", "--data", self.node.data)
        admin, path = self.enter("boss", "correct horse"), "/v1/cluster/products/chat/records"
        body = {"records": [{"type": "account", "id": str(i), "username": "sneak%d" % i, "password_hash": BCRYPT["U*U"]} for i in (1, 2, 3)]}
        for client, status in ((self.node.client(), 401), (user, 403)):
            self.expect(client.post(path, body), status)
            self.expect(client.get(path), status)
        self.assertEqual(admin.post(path, body).json, {"results": [{"outcome": "new"}] * 3})
        first = admin.get(path + "?limit=2").json
        items = first["items"] + admin.get(path + "?limit=2&cursor=" + first["next_cursor"]).json["items"]
        self.assertEqual(sorted(item["id"] for item in items), ["1", "2", "3"])
        self.assertEqual([item["here"] for item in items if item["id"] == "1"], [self.enter("sneak1", "U*U").get("/v1/users/me").json["id"]])
        self.expect(admin.get(path + "?cursor=AAA"), 400, "invalid_cursor")
        # Things without what they need, and with what they cannot have.
        types = "account follow post reminder space role member holder folder channel friend conversation message".split()
        for more in ({}, {"owner": "1", "other": "1", "place": "1", "parent": "1", "members": ["1", "1"], "name": "n", "created_at": "9999-12-31T23:59:59Z"}):
            results = admin.post(path, {"records": [{"type": t, "id": "7", **more} for t in types]}).json["results"]
            self.assertEqual([r["outcome"] for r in results], ["refused"] * len(types), results)
        self.assertEqual(admin.post(path, {"records": [{"type": "account", "id": "1", "gone": True}]}).json["results"][0]["outcome"], "refused")

    def test_nobody_gets_an_account_of_another(self):
        self.node.signup("ada")
        mine = django("the intruder's")
        users = [{"id": 1, "username": "ADA", "email": "new@example.org", "password": mine}, {"id": 2, "username": "other", "email": "Ada@example.org", "password": mine},
                 {"id": 3, "username": "fine", "email": "fine@example.org", "password": django("pw fine")}, {"id": 4, "username": "Fine", "password": mine},
                 {"id": 5, "username": "twin", "email": "fine@example.org", "password": mine}, {"id": 6, "username": "leaves", "password": django("pw leaves")}]
        tasks = [{"id": 1, "title": "planted", "created_by": "ADA"}, {"id": 2, "title": "planted", "created_by": "ada"}]
        self.assertEqual(self.bring("remindme", dumpdata(users, tasks), status=1), {"account": {"new": 4, "refused": 2}, "reminder": {"refused": 2}})
        self.assertIn("refused: account 1 (ADA): Another account has this username", self.said)
        self.assertIn("refused: account 2 (other): Another account has this email address", self.said)
        self.assertEqual(self.enter("ada", "correct horse").get("/v1/reminders").json["items"], [])
        self.expect(self.enter("leaves", "pw leaves").delete_account("pw leaves"), 204)
        # The same ids, of another installation; and who has deleted his account does not get it back.
        self.assertEqual(self.bring("remindme", dumpdata([{"id": 3, "username": "stranger", "password": mine}, users[5]]), status=1), {"account": {"refused": 1, "deleted": 1, "left": 2}})
        theirs = dumpdata([{"id": 3, "username": "stranger", "password": mine}], [{"id": 3, "title": "secret", "created_by": "stranger"}])
        self.assertEqual(self.bring("remindme", theirs, status=1)["reminder"], {"refused": 1})
        self.assertEqual(self.enter("fine", "pw fine").get("/v1/reminders").json["items"], [])
        for name in ("ada", "fine", "stranger", "fine@example.org"):
            self.expect(self.login(name, "the intruder's"), 401)
        self.expect(self.login("leaves", "pw leaves"), 401)
        self.expect(self.login("fine@example.org", "pw fine"), 200)

    def test_what_changes_hands_there(self):
        def say(channel, text):
            db["messages"].append({"id": text, "content": text, "owner_id": "al", "channel_id": channel})

        def texts(channel):
            return sorted(m["text"] for m in self.expect(bo.get("/v1/channels/%s/messages" % channel), 200).json["items"])
        db = {"users": [{"id": name, "username": name + "-beep", "password": adonis("pw")} for name in ("al", "bo", "cy")],
              "servers": [{"id": "s", "name": "place", "owner_id": "bo"}],
              "channels": [{"id": "c", "name": "c", "type": 0, "server_id": "s"}, {"id": "t", "type": 2}],
              "channels_users": [{"channel_id": "t", "user_id": name} for name in ("al", "bo")], "friends": [{"user_id": "bo", "friend_id": "al"}], "messages": []}
        say("t", "first")
        self.bring("beep", pg_dump(**db))
        bo = self.enter("bo-beep", "pw")
        self.node.signup("chief")
        succeeds("admin", "chief", "--data", self.node.data)
        here = {item["id"]: item.get("here") for item in self.enter("chief", "correct horse").get("/v1/cluster/products/beep/records").json["items"]}
        # A friendship has no direction, and its conversation outlives it.
        db["friends"].insert(0, {"user_id": "al", "friend_id": "bo"})
        self.assertEqual(self.bring("beep", pg_dump(**db), "--prune")["friend"], {"same": 1})
        db["friends"] = []
        say("t", "second")
        self.assertEqual(self.bring("beep", pg_dump(**db), "--prune")["friend"], {"removed": 1})
        self.assertEqual(texts(here["t"]), ["first", "second"])
        # What is written after bo has lost his place is not for him.
        db["channels_users"][1]["user_id"] = db["servers"][0]["owner_id"] = "cy"
        say("t", "for cy")
        say("c", "under cy")
        counts = self.bring("beep", pg_dump(**db), "--prune", status=1)
        self.assertEqual([counts[thing] for thing in ("space", "conversation", "message")], [{"refused": 1}, {"refused": 1}, {"refused": 4}])
        self.assertEqual((texts(here["t"]), texts(here["c"])), (["first", "second"], []))
        # What a pair wrote here is not the import's to delete.
        self.expect(bo.post("/v1/channels/%s/messages" % here["t"], {"text": "here"}), 201)
        self.assertEqual(self.bring("beep", pg_dump(users=db["users"]), "--prune-missing")["conversation"], {"removed": 1})
        self.assertEqual(texts(here["t"]), ["here"])
        self.assertEqual(self.bring("beep", pg_dump(**db))["message"], {"new": 4})
        self.assertEqual(texts(here["t"]), ["here"])

    def test_rows(self):
        good = werkzeug("pw")
        costly = ["pbkdf2:sha256:2000001$s$" + "00" * 32, "$2b$15$" + "C" * 53, "$scrypt$n=1048576,r=8,p=1$AAAA$" + "A" * 43, "pbkdf2:sha256:1$s$00", "pw", "",
                  "$argon2id$v=19$m=4194304,t=100,p=1$c2FsdHNhbHQ$" + "A" * 43]
        users = [{"user_id": 100 + i, "username": "costly%d" % i, "pw_hash": text} for i, text in enumerate(costly)]
        users += [{"user_id": 200 + i, "username": name, "pw_hash": good} for i, name in enumerate(("a/b", "me", "x" * 65, "\x1b[2Jred", "nul\0", None, ["list"], ""))]
        users += [{"user_id": wrong, "username": "odd", "pw_hash": good} for wrong in (None, {"a": 1}, 1.5, "x" * 81, 100)]
        posts = [{"message_id": 100 + i, "author_id": 100, "text": "t", "pub_date": 1614600000, **more} for i, more in enumerate((
            {}, {"text": "x" * 16385}, {"text": "x" * 2000000}, {"pub_date": 2**62}, {"pub_date": 4102444800}, {"pub_date": -1}, {"pub_date": "yesterday, about noon"},
            {"author_id": 999}, {"flagged": "maybe"}))]
        self.assertEqual(self.bring("minitwit", sqlite_json(users, posts, [{"what": 1}]), status=1), {"account": {"new": 14, "refused": 6}, "post": {"new": 1, "refused": 8}})
        self.assertEqual((self.said.count("Imported without a password"), self.said.count("refused: ")), (7, 14), self.said)
        self.assertNotIn("\x1b", self.said)
        self.assertIn("skipped: 1 row of no known table", self.said)
        self.expect(self.login("costly4", "pw"), 401)
        self.expect(self.login("costly5", ""), 401)
        # Ids that would stand for things of ours.
        for product, text in (("tasks", lines({"_id": "0194aabbccdd001000000000", "password": good})), ("remindme", dumpdata([{"id": 2**50, "username": "big"}]))):
            self.assertEqual(self.bring(product, text, status=1)["account"]["refused"], 1)

    def test_files(self):
        whole = pg_dump(users=[{"id": 50, "username": "never", "password": BCRYPT["U*U"]}])
        for text, why in (("", "neither JSON nor"), ("SQLite format 3\0", "neither JSON nor"), (whole[:whole.index("\\.")], "pg_dump's final line is missing"),
                          (whole.replace("never", "ne\tver"), "line 8: the number of values differs"), ('{"a":1}\n{"a":', "line 2: invalid or truncated JSON"), ("[" * 100000, "invalid or truncated JSON"),
                          (whole.replace("never", "\udcff"), "not UTF-8"),
                          ("[1]", "a row is not an object"), ("[]", "has no users of chat"), (pg_dump(user=[{"id": 1}]), "has no users of chat")):
            code, out, said = self.command("chat", text)
            self.assertEqual((code, out), (1, ""), said)
            self.assertIn(why, said)
        self.assertEqual(self.command("twitter", whole)[0], 2)
        self.expect(self.node.client().get("/v1/users/never"), 404)
        missing = belfry("import", "chat", os.path.join(self.node.dir, "none"), "--data", self.node.data)
        self.assertIn("no such file", missing.stderr)
