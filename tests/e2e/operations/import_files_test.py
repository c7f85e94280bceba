"""belfry import reads dumps as people make and save them, or names the cause, and reports what it cuts or guesses."""
import contextlib
import gzip
import json
import re

import pytest

from belfry import SANITIZER
from dumps import dumpdata, lines, pg_dump, sqlite_json, werkzeug
from facade import Product
from harness import Node
from harness import free_ports
from harness.cli import belfry, fails, operate

HASH = werkzeug("correct horse")
BOM = b"\xef\xbb\xbf"
FACADES = ("minitwit", "remindme", "tasks", "chat")


def oid(number):
    return {"$oid": f"5e1c2f00aabbccddeeff{number:04x}"}


def person(number, name, **more):
    return {"id": number, "username": name, "password": HASH, **more}


def twitter(number, name, **more):
    return {"user_id": number, "username": name, "pw_hash": HASH, **more}


def utf16(text):
    """What `>` writes in Windows PowerShell."""
    return ("\ufeff" + text.replace("\n", "\r\n")).encode("utf-16-le")


class Importer:
    def __init__(self, node, ports):
        self.node, self.ports, self.said = node, ports, ""
        node.signup("root")
        operate(node, "admin", "root")
        self.admin = self.enter("root")

    def enter(self, login):
        session = self.node.client().post("/v1/auth/login", {"login": login, "password": "correct horse"})
        assert session.status == 200, session.text
        return self.node.client(session.json["access_token"])

    def run(self, product, dump, *flags, status=0):
        """Returns {type: {outcome: count}} without zeros and without records of other tests; `said` is stderr."""
        done = belfry("import", product, "-", "--data", self.node.data, "-o", "json", *flags,
                      input=dump if isinstance(dump, bytes) else dump.encode(), text=False)
        self.said = done.stderr.decode()
        assert done.returncode == status, self.said
        items = json.loads(done.stdout)["items"] if done.stdout else []
        counts = {item.pop("thing"): {k: n for k, n in item.items() if n and k != "left"} for item in items}
        return {kind: outcomes for kind, outcomes in counts.items() if outcomes}

    def ids(self, product):
        """{(type, old id): belfry's id}"""
        items = self.admin.get(f"/v1/cluster/products/{product}/records").json["items"]
        return {(item["type"], item["id"]): item.get("here") for item in items}

    def usernames(self):
        return {user["username"] for user in self.admin.get("/v1/users?limit=100").json["items"]}

    def new_name(self, account):
        return re.search(rf"^renamed: account {account} \((.*?)\): ", self.said, re.M).group(1)


@pytest.fixture(scope="module")
def im():
    ports = dict(zip(FACADES, free_ports(len(FACADES))))
    flags = [word for name, port in ports.items() for word in ("--listen", f"127.0.0.1:{port},facade={name}")]
    with contextlib.closing(Node("--partitions", "2", *flags)) as node:
        yield Importer(node.start(), ports)


# ---- files that are refused ----

MINITWIT = sqlite_json([twitter(900, "never")])
REMINDME = dumpdata([person(900, "never")], [{"id": 900, "title": "café", "created_by": "never"}])
TASKS = lines({"_id": oid(900), "username": "never", "password": HASH})
CHAT = pg_dump(users=[person(900, "never")])
BEEP = pg_dump(users=[person("u", "never", email="n@example.org", TOTPAuthentication=False)])
COPY = CHAT[CHAT.index("COPY"):CHAT.index("\\.") + 3]
CLUSTER = "--\n-- PostgreSQL database cluster dump\n--\n"
REFUSED = {
    "remindme as minitwit": ("minitwit", REMINDME, "those of remindme, not minitwit: use belfry import remindme"),
    "minitwit as remindme": ("remindme", MINITWIT, "those of minitwit, not remindme"),
    "tasks as chat": ("chat", TASKS, "those of tasks, not chat"),
    "chat as beep": ("beep", CHAT, "those of chat, not beep"),
    "beep as chat": ("chat", BEEP, "those of beep, not chat"),
    "an unknown product": ("chat", CHAT.replace("password", "digest"), "public.users has no column password"),
    "an unknown table": ("beep", pg_dump(users=[person("u", "never")], messages=[{"id": 1, "body": "x"}]),
                         "public.messages has no column channel_id"),
    "two schemas": ("chat", CHAT.replace(COPY, COPY.replace("public", "a") + COPY.replace("public", "b")),
                    "both a.users and b.users"),
    "two databases": ("chat", CLUSTER + f"\\connect one\n{CHAT}\\connect two\n{CHAT}"
                      "-- PostgreSQL database cluster dump complete\n", "both one.public.users and two.public.users"),
    "half of pg_dumpall": ("chat", CLUSTER + f"\\connect one\n{CHAT}", "it is truncated"),
    "trailing spaces": ("chat", CHAT.replace("\n", " \n"), "line 9: white space was added"),
    "inserts": ("chat", CHAT.replace(COPY, "INSERT INTO public.users VALUES (1, 'a', 'b');\n"), "without --inserts"),
    "schema only": ("chat", CHAT.replace(COPY, ""), "without --schema-only"),
    "natural primary": ("remindme", REMINDME.replace('"pk": 900, ', "", 1), "without --natural-primary"),
    "MariaDB": ("remindme", "-- MariaDB dump 10.19\n", "a dump of MariaDB; nothing was done\nA dump of remindme is "
                "made with: python -X utf8 manage.py dumpdata"),
    "custom format": ("beep", b"PGDMP\x01\x0e\x00", "pg_restore -f - FILE"),
    "gzip": ("beep", gzip.compress(BEEP.encode()), "compressed with gzip"),
    "cp1252": ("remindme", b'[\n{"title": "caf\xe9"}]', "not UTF-8: line 2, column 15"),
    "JSON in UTF-16": ("remindme", utf16(REMINDME), "--encoding utf-16"),
    "pg_dump in UTF-16": ("chat", utf16(CHAT), "--encoding utf-16"),
    "pg_dump against its declaration": (
        "chat", pg_dump(users=[person(900, "never"), person(901, "rené")]).encode("cp1252"), "it is not UTF-8: line 9"),
    "NUL": ("minitwit", MINITWIT.replace("900", "900\0"), "a NUL byte"),
    "a column twice": ("minitwit", MINITWIT.replace("{", '{"username": "x", '), "the same column twice"),
}


@pytest.mark.release
@pytest.mark.parametrize("case", REFUSED)
def test_refused_before_anything_is_written(im, case):
    product, dump, cause = REFUSED[case]
    assert im.run(product, dump, status=1) == {}
    assert cause in im.said
    assert "never" not in im.usernames()


@pytest.mark.release
def test_too_little_memory(tmp_path):
    def attempt(path):
        return fails("import", "minitwit", path, "--data", tmp_path, prefix=["prlimit", f"--data={48 << 20}"])

    if SANITIZER:
        pytest.skip("a sanitizer cannot start under a memory limit")
    dump = tmp_path / "dump.json"
    dump.write_text(MINITWIT + '{"author_id":900,"message_id":1,"text":""}\n' * 200_000)
    assert "not enough memory" in attempt(dump)
    with open(dump, "ab") as file:
        file.truncate(3 << 30)  # sparse
    assert "larger than 2147483647 bytes" in attempt(dump)


# ---- files that are read ----

def test_json_encodings(im):
    dump = dumpdata([person(1, "zoë")], [{"id": 1, "title": "café", "created_by": "zoë"}])
    dump = json.dumps(json.loads(dump), ensure_ascii=False, indent=1)
    assert im.run("remindme", BOM + dump.encode()) == {"account": {"new": 1}, "reminder": {"new": 1}}
    for saved, *flags in ((utf16(dump), "--encoding=utf-16"), (dump.encode("cp1252"), "--encoding=windows-1252"),
                          (BOM + b"[]\n" + BOM + dump.replace('"title"', '"Title"').encode(),)):
        assert im.run("remindme", saved, *flags) == {"account": {"same": 1}, "reminder": {"same": 1}}
    assert [item["title"] for item in im.enter("zoë").get("/v1/reminders").json["items"]] == ["café"]


def test_pg_dump_encodings(im):
    dump = pg_dump(users=[person(1, "rené€")])
    assert im.run("chat", dump.replace("UTF8", "WIN1252").encode("cp1252")) == {"account": {"new": 1}}
    assert "rené€" in im.usernames()
    legacy = dump.replace("UTF8", "WIN1252")
    for saved, *flags in ((utf16(legacy), "--encoding=utf-16"), (dump.encode("cp1252"), "--encoding=windows-1252"),
                          (legacy.encode(), "--encoding=utf-8"), (BOM + legacy.encode(),),
                          (BOM + dump.replace("\n", "\r").replace("é", r"\303\xa9").encode(),)):
        assert im.run("chat", saved, *flags) == {"account": {"same": 1}}
    assert im.run("chat", legacy.encode("cp1252").replace(b"\x80", b"\x81"), status=1) == {}
    assert "it is not in its client_encoding: line 8" in im.said
    assert im.run("chat", dump.replace("é", r"\351"), status=1) == {"account": {"refused": 1}}
    assert "column username is not UTF-8 at its byte 4; use pg_dump --encoding=UTF8" in im.said


def test_the_public_schema_wins(im):
    dump = pg_dump(users=[person(2, "ada")])
    dump = dump.replace("COPY", f'COPY backup.users (id, username, password) FROM stdin;\n2\told\t{HASH}\n\\.\nCOPY')
    dump = f"{CLUSTER}\\connect chat\n{dump}-- PostgreSQL database cluster dump complete\n"
    assert im.run("chat", dump) == {"account": {"new": 1}}
    assert "skipped: 1 row of chat.backup.users" in im.said
    assert {"ada", "old"} & im.usernames() == {"ada"}


def test_values(im):
    times = {1614600000.25: "12:00:00.250", "1614600001.5": "12:00:01.500", 1614600002123: "12:00:02.123",
             "2021-03-01 12:00:00+0100": "11:00:00.000", "2021-03-01 12:01": "12:01:00.000",
             "2021-03-01T12:02:00,1234567890 UTC": "12:02:00.123", "2021-03-01": "00:00:00.000",
             "2021-03-01 12:03:00.5 -0130 NST m=+0.1": "13:33:00.500"}
    rows = [{"text": f"at {given}", "pub_date": given} for given in times]
    rows += [{"text": 3.14}, {"text": "shown", "flagged": "false"}, {"text": "undated", "pub_date": None},
             {"pub_date": "01/03/2021 12:00:00"}, {"pub_date": "2021-03-01 01:00:00 PM"}, {"flagged": "maybe"},
             {"text": None}]
    posts = [{"message_id": i, "author_id": 1, "text": "t", "pub_date": 1614500000, "likes": 1, **row}
             for i, row in enumerate(rows)]
    dump = sqlite_json([twitter(1, "val")], posts).replace("3.14", "3.1400000000000001243")
    assert im.run("minitwit", dump, status=1)["post"] == {"new": 12, "refused": 3}
    wall = im.ids("minitwit")["account", "1"]
    shown = {m["text"]: m["created_at"] for m in im.admin.get(f"/v1/channels/{wall}/messages").json["items"]
             if not m.get("hidden")}
    assert {given: shown.pop(f"at {given}") for given in times} == {g: f"2021-03-01T{t}Z" for g, t in times.items()}
    assert set(shown) == {"3.14", "shown", "undated", ""}
    for line in ("guessed: post 10: pub_date is empty, so it gets the time of its first import",
                 "guessed: post 2: pub_date is 1614600002123, which is read as 2021-03-01T12:00:02.123Z",
                 'guessed: post 6: pub_date is "2021-03-01", which is read as',
                 "guessed: times without a zone are read as UTC: 1 in message", "skipped: columns of message: likes",
                 "guessed: post 14: text is null and becomes empty",
                 'refused: post 11: column pub_date is "01/03/2021 12:00:00": ',
                 'refused: post 13: column flagged is "maybe": The value must be true or false'):
        assert line in im.said


def test_what_is_cut_and_a_missing_table(im):
    users = lines({"_id": oid(1), "username": "tom", "password": HASH}, {"_id": oid(2), "username": "no password"})
    tasks = lines({"_id": oid(11), "title": "word " * 40 + "order 4711"},
                  {"_id": oid(12), "title": "a\nb", "status": "later", "assignedTo": oid(99)})
    assert im.run("tasks", users + tasks) == {"account": {"new": 2}, "reminder": {"new": 2}}
    for line in ('0b: title has more than 200 characters and loses its end: "order 4711"',
                 "0c: the line breaks and control characters in title become spaces", '0c: the unknown status "later"',
                 "which is no user in the file; the task has no assignee", "belong to the first user: 2 in tasks"):
        assert line in im.said
    task = "/v1/reminders/" + im.ids("tasks")["reminder", oid(11)["$oid"]]
    assert im.run("tasks", users, "--prune") == {"account": {"same": 2}}
    assert "not pruned: 2 of type reminder" in im.said
    assert im.admin.get(task).json["title"] == "word " * 40
    assert im.run("tasks", users, "--prune-missing")["reminder"] == {"removed": 2}
    assert im.admin.get(task).status == 404


def test_deleted_here(im):
    dump = dumpdata([person(2, "dee")], [{"id": i, "title": "t", "created_by": "dee"} for i in (2, 3)])
    im.run("remindme", dump)
    assert im.enter("dee").delete("/v1/reminders/" + im.ids("remindme")["reminder", "2"]).status == 204
    assert im.run("remindme", dump)["reminder"] == {"same": 1, "deleted": 1}


def test_a_community_deleted_here(im):
    tables = {"users": [person("a", "amy"), person("b", "ben")], "friends": [{"user_id": "a", "friend_id": "b"}],
              "servers": [{"id": "s", "name": "", "owner_id": "a", "description": "é" * 3000}],
              "roles": [{"id": "r", "server_id": "s", "name": "r", "permissions": 0}],
              "members": [{"id": "m", "server_id": "s", "user_id": "b"}],
              "member_role": [{"member_id": "m", "role_id": "r"}],
              "channels": [{"id": name, "server_id": "s", "name": name, "type": 0} for name in "cd"],
              "messages": [{"id": "t", "channel_id": "c", "owner_id": "a", "content": "x", "parent_message_id": "z"}]}
    im.run("beep", pg_dump(**tables))
    for line in ("cut: space s: description has more than 4096 bytes", "guessed: space s: it has no name",
                 "cut: message t: it replies to a message that is not in the file"):
        assert line in im.said
    amy, ids = im.enter("amy"), im.ids("beep")
    space = "/v1/spaces/" + ids["space", "s"]
    assert (amy.get(space).json["name"], amy.get(space).json["description"]) == ("untitled", "é" * 2048)
    for path in (f"/v1/channels/{ids['channel', 'c']}/messages/{ids['message', 't']}", "/v1/friends/ben",
                 "/v1/channels/" + ids["channel", "d"], f"{space}/members/{ids['account', 'b']}",
                 f"{space}/roles/{ids['role', 'r']}"):
        assert amy.delete(path).status == 204, path
    assert im.run("beep", pg_dump(**tables)) == {
        "account": {"same": 2}, "space": {"same": 1}, "channel": {"same": 1, "deleted": 1},
        **{kind: {"deleted": 1} for kind in ("role", "member", "holder", "friend", "message")}}


# ---- names and addresses ----

def test_remindme_names_and_addresses(im):
    def sign_in(name, password="correct horse"):
        client = Product(im.ports["remindme"])
        done = client.post("/api/user-login/", {"username": name, "password": password}).status == 200
        return client.get("/api/current-user/").json["id"] if done else None

    squatter = {"name": "x", "username": "uma@home", "email": "x@example.org", "password": "correct horse"}
    assert Product(im.ports["tasks"]).post("/users/signup", squatter).status in (200, 201)
    users = [person(11, "sam", email=" sam@example.org"), person(12, "tim", email="none"),
             person(13, "uma@home", email="uma@example.org"), person(14, "vic ", email="Sam@example.org")]
    tasks = [{"id": 11 + i, "title": name, "created_by": name} for i, name in enumerate(("Sam", "uma@home", "vic "))]
    assert im.run("remindme", dumpdata(users, tasks)) == {"account": {"new": 4}, "reminder": {"new": 3}}
    assert 'cut: account 12 (tim): imported without the email address "none", which is not valid' in im.said
    assert '"Sam@example.org", which belongs to an earlier user in the file' in im.said
    assert 'guessed: reminder 11: created_by is "Sam", which matches account 11' in im.said
    assert re.fullmatch("user-[0-9a-f]{10}", im.new_name(13)) and im.new_name(14) == "vic"
    assert [sign_in(name) for name in ("tim", "uma@home", "vic ", "sam@example.org")] == [12, 13, 14, 11]
    assert sign_in("uma@home", "wrong") is None
    for login, title in (("sam@example.org", "Sam"), ("uma@example.org", "uma@home")):
        assert [item["title"] for item in im.enter(login).get("/v1/reminders").json["items"]] == [title]

    users[2]["first_name"] = "Uma"
    assert im.run("remindme", dumpdata(users, tasks))["account"] == {"same": 3, "changed": 1}
    users[2]["username"] = "another@person"
    tasks += [{"id": 14, "title": "t", "created_by": "nobody"}, {"id": 15, "created_by": "sam", "completed": "half"}]
    assert im.run("remindme", dumpdata(users, tasks), status=1)["account"] == {"same": 3, "refused": 1}
    assert 'refused: reminder 14: column created_by is "nobody": No user in the file has this name' in im.said
    assert 'refused: reminder 15: column completed is "half"' in im.said


def test_minitwit_and_chat_names(im):
    users = [twitter(21, "bob "), twitter(22, "bob"), twitter(23, "Bob"), twitter(24, "bo@example.org")]
    posts = [{"message_id": 100 + i, "author_id": i, "text": str(i), "pub_date": 1614600000} for i in range(21, 25)]
    assert im.run("minitwit", sqlite_json(users, posts)) == {"account": {"new": 4}, "post": {"new": 4}}
    assert 'the username "Bob" belongs to an earlier user in the file, ignoring case' in im.said
    for old, new in (("bob ", im.new_name(21)), ("bob", "bob"), ("bo@example.org", im.new_name(24))):
        page = Product(im.ports["minitwit"], form=True)
        assert page.post("/login", {"username": old, "password": "correct horse"}).status == 302
        assert f"sign out [{new}]" in page.get("/").text
    del users[1], posts[1]  # "Bob" is free now, but its account keeps the name that it got
    assert im.run("minitwit", sqlite_json(users[1:], posts[1:]))["account"] == {"changed": 1, "same": 1}

    im.run("chat", pg_dump(users=[person(25, "bo@example.org")]))
    chat = Product(im.ports["chat"])
    token = chat.post("/login", {"username": "bo@example.org", "password": "correct horse"}).json["payload"]
    assert [25, im.new_name(25)] in chat.get("/users", headers={"dm874_jwt": token}).json


# ---- belfry spaces import ----

def test_spaces_import(im, tmp_path):
    def attempt(export, people):
        (tmp_path / "export").write_bytes(export)
        (tmp_path / "people").write_bytes(people)
        done = belfry("spaces", "import", tmp_path / "export", tmp_path / "people", "--data", im.node.data)
        return done.returncode, done.stdout + done.stderr

    space = im.admin.post("/v1/spaces", {"name": "Jardin d'été"}).json["id"]
    operate(im.node, "spaces", "export", space, str(tmp_path / "clean"))
    export, root = (tmp_path / "clean").read_bytes(), im.admin.get("/v1/users/me").json["id"]
    people = f"# owner\n{root} root\n"
    status, said = attempt(BOM + export.replace(b"\n", b" \r\n") + b"\r\n", BOM + f"{root}\troot\n".encode())
    assert status == 0 and "1 of its 1 users have an account" in said, said
    assert im.admin.get("/v1/spaces/" + said.split()[0]).json["name"] == "Jardin d'été"
    # The same file and list are the same import.
    assert attempt(export, people.upper().replace("\n", "\r\n").encode()) == (0, said)
    assert attempt(b"\n" + export.replace(b"\n", b"\r"), people.replace("\n", "\r").encode()) == (0, said)
    for bad_export, bad_people, cause in ((utf16(export.decode()), people, "iconv -f utf-16"),
                                          (export.replace("é".encode(), b"\xe9"), people, "the line is not UTF-8"),
                                          (export.replace(b"true", b"true\0"), people, "is not a JSON object"),
                                          (export + export, people, "text behind its last item"),
                                          (export, f"{root};root", "line 1: put a space or a tab")):
        status, said = attempt(bad_export, bad_people.encode())
        assert status == 1 and cause in said, said
