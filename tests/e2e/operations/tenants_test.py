"""Communities as tenants: their quotas, and their move to another cluster."""
import base64
import hashlib
import json
import os
import random
import re
import select
import socket
import threading

import pytest

from accounts import administrator
from belfry import SLOW, Node, NodeTest, wait_until
from harness.cli import belfry

MIB = 1 << 20
VIEW, SEND = 0x40, 0x80
PNG = b"\x89PNG\r\n\x1a\n"
JPEG = b"\xff\xd8" + (b"\xff\xdb\xff\xff" + bytes(65533)) * 17 + b"\xff\xda\x00\x02data\xff\xd9"  # a segment lies across the end of the first MiB
ID = r"[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}"


class TenantsTest(NodeTest):
    def printed(self, node, *words, status=0):
        done = belfry(*words, "--data", node.data, status=status)
        return done.stdout + done.stderr

    def make(self, client, path, **body):
        return self.expect(client.post(path, body), 201).json


class Quotas(TenantsTest):
    flags = ("--quotas", "space-members=2 space-channels=2 space-messages=3 space-file-mib=1")

    def test_the_cluster_s_hold_until_a_community_has_its_own(self):
        boss = administrator(self.node, "boss")
        ada, ben, cat = (self.node.signup(name) for name in ("ada", "ben", "cat"))
        space = self.make(ada, "/v1/spaces", name="Garden", public=True)
        path = "/v1/spaces/" + space["id"]

        def full(answer):
            self.expect(answer, 409, "space_full")

        def used():
            return {name: use["used"] for name, use in self.expect(ada.get(path + "/quota"), 200).json.items()}

        self.expect(ben.post(path + "/join"), 200)
        invitation = "/v1/invitations/" + self.make(ada, path + "/invitations")["code"]
        one, two = (self.make(ada, path + "/channels", name=name)["id"] for name in ("one", "two"))
        messages, files = "/v1/channels/%s/messages" % one, "/v1/files?channel=" + one
        webhook = self.make(ada, "/v1/channels/%s/webhooks" % one, name="hook")["address"]
        webhook = webhook[webhook.index("/v1/"):]
        file = self.expect(ben.post(files, bytes(MIB - 1), raw=True), 201).json
        self.make(ben, messages, text="a file", files=[file["id"]])
        self.make(self.node.client(), webhook, text="by a webhook")
        last = self.make(ada, "/v1/channels/%s/messages" % two, text="the third", nonce="n")
        self.assertEqual(used(), {"members": 2, "channels": 2, "messages": 3, "file_bytes": MIB - 1})
        full(cat.post(path + "/join"))
        full(cat.post(invitation))
        full(ada.post(path + "/channels", {"name": "three"}))
        full(ada.post(messages, {"text": "more"}))
        full(self.node.client().post(webhook, {"text": "more"}))
        full(ada.post(files, b"12", raw=True))
        # what takes no room here goes on
        self.expect(ben.post(path + "/join"), 200)
        self.assertEqual(self.make(ada, "/v1/channels/%s/messages" % two, text="the third", nonce="n")["id"], last["id"])
        for _ in range(4):
            self.make(ada, "/v1/users/me/posts", text="on the wall")
        self.expect(ada.post("/v1/files", bytes(MIB + 1), raw=True), 201)
        self.expect(ada.delete("/v1/channels/%s/messages/%s" % (two, last["id"])), 204)
        self.make(ada, "/v1/channels/%s/messages" % two, text="in its place")

        self.expect(ben.get(path + "/quota"), 403)
        self.expect(ada.put(path + "/quota", {"members": 9}), 403)
        self.expect(boss.put(path + "/quota", {"members": -1}), 422)
        self.expect(boss.put("/v1/spaces/%s/quota" % one, {}), 404)
        own = self.expect(boss.put(path + "/quota", {"members": 3, "messages": 1, "file_mib": 2}), 200).json
        self.assertEqual((own["members"], own["channels"]), ({"used": 2, "limit": 3, "own": True}, {"used": 2, "limit": 2, "own": False}))
        self.expect(cat.post(invitation), 200)
        self.expect(ada.post(files, b"12", raw=True), 201)
        self.expect(ada.delete("/v1/channels/" + one), 204)
        wait_until("what was in the channel is erased", lambda: used() == {"members": 3, "channels": 1, "messages": 1, "file_bytes": 2})
        full(ada.post("/v1/channels/%s/messages" % two, {"text": "more"}))
        self.expect(boss.put(path + "/quota", {}), 200)
        self.make(ada, "/v1/channels/%s/messages" % two, text="more")
        self.assertIn("messages", self.printed(self.node, "spaces", "quota", space["id"]))


class Breaking:
    """A data directory whose socket leads to a node, until a request has these bytes."""

    def __init__(self, node, mark):
        self.data = node.dir
        self.listener, self.node = socket.socket(socket.AF_UNIX), socket.socket(socket.AF_UNIX)
        self.listener.bind(os.path.join(self.data, "belfry.sock"))
        self.listener.listen()
        self.listener.settimeout(60 * SLOW)
        self.node.connect(os.path.join(node.data, "belfry.sock"))
        self.thread = threading.Thread(target=self.relay, args=(mark,))

    def relay(self, mark):
        with self.listener:
            client = self.listener.accept()[0]
        with client, self.node:
            while True:  # until the command has ended
                source = select.select([client, self.node], [], [])[0][0]
                data = source.recv(MIB)
                if not data or mark in data:
                    return
                (self.node if source is client else client).sendall(data)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.thread.join()


@pytest.mark.needs("time")
class Moves(TenantsTest):
    """Ada's community goes from `node` to `target`. There ben is called benedict, and dan is somebody else."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.target = Node().start()

    @classmethod
    def tearDownClass(cls):
        cls.target.close()
        super().tearDownClass()

    def build(self, people):
        ada, ben, cat, dan, eve, fay = people.values()
        space = self.make(ada, "/v1/spaces", name="Garden", description="two\nlines", public=True)["id"]
        path = "/v1/spaces/" + space

        def channel(name, **more):
            return "/v1/channels/" + self.make(ada, path + "/channels", name=name, **more)["id"]

        def say(who, where, text, **more):
            return where + "/messages/" + self.make(who, where + "/messages", text=text, **more)["id"]

        def last(address):
            return address.rpartition("/")[2]

        for member in (ben, cat, dan, eve, fay):
            self.expect(member.post(path + "/join"), 200)
        staff, muted, gone = (self.make(ada, path + "/roles", name=name, colour="#112233", position=position)["id"]
                              for name, position in (("staff", 3), ("muted", 2), ("gone", 1)))
        late = channel("late", topic="opened later", position=1)  # older than the folder that it goes into
        folder, talk, hidden = channel("folder", type="folder", position=2), channel("talk", position=3), channel("hidden", position=4)
        self.expect(ada.patch(late, {"parent": last(folder)}), 200)
        for where, role, words in ((hidden, space, {"deny": VIEW}), (hidden, staff, {"allow": VIEW}), (late, space, {"deny": VIEW}), (talk, muted, {"deny": SEND}),
                                   (folder, muted, {"deny": SEND}), (folder, gone, {"allow": SEND})):
            self.expect(ada.put("%s/overrides/%s" % (where, role), words), 200)
        for member, role in ((ben, staff), (dan, staff), (cat, muted), (fay, muted), (ben, gone)):
            self.expect(ada.put("%s/members/%s/roles/%s" % (path, member.user["id"], role)), 204)
        self.expect(ada.delete(path + "/roles/" + gone), 204)
        self.expect(ada.put("%s/overrides/%s" % (folder, muted), {"deny": SEND}), 200)  # which forgets the deleted role
        self.expect(ben.patch("%s/members/%s" % (path, ben.user["id"]), {"nickname": "Benny"}), 200)
        liked = say(ada, talk, "more reactions than a page has")
        for who in (ada, ben, cat, eve, fay):
            for emoji in range(20):
                self.expect(who.put("%s/reactions/%d" % (liked, emoji)), 204)
        self.expect(fay.delete(path + "/members/me"), 204)
        self.expect(ada.put("%s/bans/%s" % (path, eve.user["id"]), {"reason": "rude"}), 204)
        say(ada, late, "before it was opened")
        self.expect(ada.delete("%s/overrides/%s" % (late, space)), 204)
        wait_until("a message is behind the opening", lambda: cat.get(say(ada, late, "after it was opened")).status == 200)
        first = say(ada, talk, "hello @ben and @staff")
        answer = say(ben, talk, "an answer", reply_to=last(first))
        self.expect(ben.patch(answer, {"text": "an edited answer with a \0"}), 200)
        self.expect(ada.put(first + "/pin"), 200)
        self.expect(ada.patch(say(ben, talk, "moderated"), {"hidden": True}), 200)
        self.expect(ben.delete(say(ben, talk, "deleted")), 204)
        for who, emoji in ((ada, "a"), (ben, "a"), (cat, "b")):
            self.expect(who.put(first + "/reactions/" + emoji), 204)
        address = self.make(ada, talk + "/webhooks", name="hook")["address"]
        self.make(self.node.client(), address[address.index("/v1/"):], text="by a webhook")
        for i in range(110):  # more than a page
            say(ada, talk, "number %d" % i)
        files = [self.expect(ben.post("/v1/files?name=f%d&channel=%s" % (i, last(hidden)), content, raw=True), 201).json["id"]
                 for i, content in enumerate((PNG + random.randbytes(MIB + 5), b"", JPEG))]
        say(ben, hidden, "a secret", files=files)
        self.expect(ada.post("/v1/files?picture=icon&channel=" + space, PNG + b"icon", raw=True), 201)
        by_dan = self.expect(dan.post("/v1/files?channel=" + last(hidden), b"of dan", raw=True), 201).json["id"]
        self.expect(dan.put(say(dan, hidden, "of dan", files=[by_dan]) + "/reactions/c"), 204)
        say(ada, hidden, "for @dan")
        return space

    def items(self, client, path):
        return client.items(path, pages_max=10)

    def view(self, client, space):
        """All that somebody sees, with each id replaced by the number of its first place; without what is of dan."""
        path = "/v1/spaces/" + space
        seen = [self.expect(client.get(path), 200).json, self.items(client, path + "/roles"), client.get("/v1/pictures/%s/icon" % space).body.hex(),
                [m for m in self.items(client, path + "/members") if m["username"] != "dan"], client.get(path + "/bans").json.get("items")]
        del seen[0]["members"], seen[0]["updated_at"]
        for channel in self.items(client, path + "/channels"):
            seen.append(channel)
            where = "/v1/channels/" + channel["id"]
            messages = [] if channel["type"] == "folder" else self.items(client, where + "/messages?limit=100") + self.items(client, where + "/pins")
            for message in messages:
                if message["text"] != "of dan" and not message["text"].startswith("for "):
                    seen.append(message)
                    seen += [hashlib.sha256(self.expect(client.get("/v1/files/" + file["id"]), 200).body).hexdigest() for file in message.get("files", ())]
                    if message.get("reactions"):
                        seen.append(sorted((r["emoji"], r["username"]) for r in self.items(client, "%s/messages/%s/reactions?limit=100" % (where, message["id"]))))
        seen += [[m["text"] for m in self.items(client, at)] for at in ("/v1/inbox", path + "/search?q=answer")]
        numbers = {}
        return json.loads(re.sub(ID, lambda id: "#%d" % numbers.setdefault(id.group(), len(numbers)), json.dumps(seen).replace("benedict", "ben")))

    def write(self, name, text):
        with open(os.path.join(self.node.dir, name), "w") as f:
            f.write(text)
        return f.name

    def test_a_forged_cursor_gives_no_reactions_of_another_channel(self):
        boss = administrator(self.node, "boss")
        space = self.make(boss, "/v1/spaces", name="Yard")["id"]
        first, second = sorted(self.make(boss, "/v1/spaces/%s/channels" % space, name=name)["id"] for name in ("one", "two"))
        message = self.make(boss, "/v1/channels/%s/messages" % first, text="liked")["id"]
        self.expect(boss.put("/v1/channels/%s/messages/%s/reactions/a" % (first, message)), 204)
        for channel, sorts in ((first, ["reaction", "end"]), (second, ["end"])):
            place = b"\x08" + bytes(16) + bytes.fromhex((channel + message).replace("-", "")) + b"\0"  # before the first reaction
            page = self.expect(boss.get("/v1/cluster/spaces/%s/export?cursor=%s" % (space, base64.urlsafe_b64encode(place).decode().rstrip("="))), 200).json
            self.assertEqual([sort for item in page["items"] for sort in item], sorts)

    @pytest.mark.real_time("it calls select(), which is not simulated")
    def test_members_see_what_they_saw(self):
        here = {name: self.node.signup(name) for name in ("ada", "ben", "cat", "dan", "eve", "fay")}
        there = {name: self.target.signup("benedict" if name == "ben" else name) for name in here}
        boss = administrator(self.target, "boss")
        space = self.build(here)
        file = os.path.join(self.node.dir, "garden.space")
        self.expect(here["ada"].get("/v1/cluster/spaces/%s/export" % space), 403)
        self.printed(self.node, "spaces", "export", space, file)
        self.assertEqual(os.stat(file).st_mode & 0o777, 0o600)
        with open(file) as f:
            lines = f.readlines()

        def imports(file, people, status=0):
            return self.printed(self.target, "spaces", "import", file, self.write("people", people), status=status)

        # nobody is matched unless the operator says so
        self.assertIn("needs an account", imports(file, self.printed(self.target, "spaces", "people", file), 1))
        people = self.printed(self.target, "spaces", "people", file, "--same-names")
        ben, dan = here["ben"].user["id"], here["dan"].user["id"]
        self.assertIn(ben + "\n", people)
        self.assertIn(dan + " dan\n", people)
        people = people.replace(dan + " dan", dan).replace(ben, ben + " benedict")
        self.assertIn("on another line", imports(file, people.replace(dan, dan + " cat"), 1))
        self.assertIn("not a complete file", imports(self.write("short", "".join(lines[:-1])), people, 1))
        self.assertEqual(self.items(boss, "/v1/cluster/spaces"), [])

        # an item that no export has: what came before it stays closed, and stands in the way of another file
        twice = next(i for i, line in enumerate(lines) if "number 7" in line)
        self.assertIn("out of order", imports(self.write("twice", "".join(lines[:twice + 1] + lines[twice:])), people, 1))
        [half] = self.items(boss, "/v1/cluster/spaces")
        self.expect(there["ada"].get("/v1/spaces/" + half["id"]), 404)
        self.expect(there["dan"].post("/v1/spaces/%s/join" % half["id"]), 404)
        self.assertEqual(self.items(there["ada"], "/v1/spaces") + self.items(there["ben"], "/v1/inbox"), [])
        self.assertIn("another file", imports(file, people, 1))
        self.printed(self.target, "spaces", "delete", half["id"])

        # a break in the middle of a file
        with Breaking(self.target, b"?at=%d " % MIB) as way:
            self.printed(way, "spaces", "import", file, self.write("people", people), status=3)
        self.assertEqual(len(self.items(boss, "/v1/cluster/spaces")), 1)
        said = imports(file, people)
        self.assertEqual(imports(file, people), said)
        [moved] = self.items(boss, "/v1/cluster/spaces")
        self.assertEqual(said, moved["id"] + " is the imported community; 5 of its 6 users have an account\n")
        path = "/v1/spaces/" + moved["id"]

        views = {name: self.view(there[name], moved["id"]) for name in ("ada", "ben", "cat")}
        for name, view in views.items():
            self.assertEqual(view, self.view(here[name], space), name)
        for text, readers in (("a secret", ["ada", "ben"]), ("before it was opened", ["ada"]), ("after it was opened", ["ada", "ben", "cat"]), ("moderated", ["ada", "ben"])):
            self.assertEqual([name for name, view in views.items() if text in json.dumps(view)], readers, text)
        usage = [self.expect(client.get("/v1/spaces/%s/quota" % id), 200).json for client, id in ((here["ada"], space), (there["ada"], moved["id"]))]
        self.assertEqual({**usage[0], "members": 0}, {**usage[1], "members": 0})

        channels = {c["name"]: "/v1/channels/%s/messages" % c["id"] for c in self.items(there["ada"], path + "/channels")}
        named, of_dan, secret = self.items(there["ben"], channels["hidden"])
        self.assertEqual((named["text"], of_dan["author"], of_dan.get("author_id"), of_dan.get("reactions")), ("for @dan", "dan@elsewhere", None, None))
        self.assertEqual(there["ben"].get("/v1/files/" + of_dan["files"][0]["id"]).body, b"of dan")
        self.assertEqual([file["size"] for file in secret["files"]], [len(PNG) + MIB + 5, 0, len(JPEG)])
        self.assertEqual(self.items(there["dan"], "/v1/spaces"), [])
        self.expect(there["dan"].post(path + "/join"), 200)
        self.expect(there["dan"].get(channels["hidden"]), 404)
        self.expect(there["dan"].get("/v1/files/" + secret["files"][0]["id"]), 404)
        self.expect(there["eve"].post(path + "/join"), 403)
        self.expect(there["fay"].post(path + "/join"), 200)
        self.expect(there["fay"].post(channels["talk"], {"text": "still muted"}), 403)
        new = self.make(there["ben"], channels["talk"], text="life goes on")
        self.assertEqual(self.items(there["cat"], channels["talk"] + "?limit=100")[0]["id"], new["id"])
        self.expect(there["ben"].delete(channels["hidden"] + "/" + secret["id"]), 204)
