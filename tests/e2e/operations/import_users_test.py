"""`belfry import users`: hashes, file formats, repeated and interrupted imports."""
import base64
import concurrent.futures
import contextlib
import csv
import hashlib
import http.client
import io
import json
import subprocess
import sys
import time

import jwt
import pytest

from accounts import PASSWORD, administrator, login
from harness import Node, wait
from harness.cli import belfry, operate
from harness.client import expect
from harness.cuts import Cutter
from harness.hooks import advance, hashing_paused, settle
from shared_fixtures import node_fixture

FLAGS = "--partitions", "3", "--workers", "1", "--limits", "off"
# NFKC changes the second, and bcrypt reads only a part of the third.
PASSWORDS = ["short", "pa\u0308ß ﬁ 密码 😀", "é" * 35 + "語" * 300]
HASH = "pbkdf2:sha256:1$salt$" + hashlib.pbkdf2_hmac("sha256", PASSWORD.encode(), b"salt", 1).hex()
BCRYPT = "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW"  # of "U*U", a test vector of crypt_blowfish
SALT = bytes(range(0, 256, 16))
EVENTS, OUTBOX_ERASE = 4, 36

node = node_fixture(*FLAGS)


@pytest.fixture(scope="module")
def root(node):
    return administrator(node)


def run(node, content, *options, status=0):
    """Returns the counts that are not zero, and standard error."""
    if isinstance(content, list):
        content = "".join(json.dumps(record) + "\n" for record in content)
    done = belfry("import", "users", "-", "--data", node.data, "-o", "json", *options, status=status, text=False,
                  input=content.encode() if isinstance(content, str) else content)
    return {name: count for name, count in json.loads(done.stdout or "{}").items() if count}, done.stderr.decode()


def user(name, **changes):
    return {"external_id": name, "username": name, "email": name + "@example.org", "email_verified": True,
            "password_hash": HASH, **changes}


def account(root, external_id):
    return expect(root.get(f"/v1/imported-users/{external_id}"), 200)


def b64(raw):
    return base64.b64encode(raw).decode()


def keycloak_user(name, key, **data):
    return {"id": name, "username": name, "enabled": True, "emailVerified": False, "credentials": [
        {"type": "password", "secretData": json.dumps({"value": b64(key), "salt": b64(SALT)}),
         "credentialData": json.dumps(data)}]}


def check_sign_ins(node, passwords):
    for name, password in passwords.items():
        assert login(node, name, "x" + password).status == 401, name
        assert login(node, name, password).status == 200, name
        # Only belfry's own hash takes the ligature for two letters, and reads all of a long password.
        assert login(node, name, password.replace("ﬁ", "fi")).status == 200, name
        assert login(node, name, password + "x").status == 401, name


def test_pbkdf2_of_keycloak_and_scrypt_of_django(node):
    users, passwords = [], {}
    for algorithm, digest in ("pbkdf2", "sha1"), ("pbkdf2-sha256", "sha256"), ("pbkdf2-sha512", "sha512"):
        for number, password in enumerate(PASSWORDS):
            key = hashlib.pbkdf2_hmac(digest, password.encode(), SALT, 27, 64)
            users.append(keycloak_user(f"{digest}-{number}", key, algorithm=algorithm, hashIterations=27))
            passwords[f"{digest}-{number}"] = password
    key = hashlib.scrypt(PASSWORDS[1].encode(), salt=b"salt", n=16, r=8, p=5, dklen=64)
    users.append(user("scrypt", password_hash="scrypt$16$salt$8$5$" + b64(key)))
    assert run(node, users)[0] == {"created": 10}
    check_sign_ins(node, passwords | {"scrypt": PASSWORDS[1]})


DJANGO = """
import json, sys, django
from django.conf import settings
from django.core.management import call_command
settings.configure(INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth"], USE_TZ=True,
                   DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}})
django.setup()
from django.contrib.auth import hashers
from django.contrib.auth.models import User
call_command("migrate", verbosity=0)
passwords = json.load(sys.stdin)
User.objects.create_superuser("Zoë", "zoe@example.org", passwords[1], first_name="Zoë")
User.objects.create_user("mail@example.org", None, passwords[2])
User.objects.create_user("unusable")
User.objects.create(username="argon2", password=hashers.make_password(passwords[1], hasher="argon2"))
for kind in "PBKDF2SHA1", "Argon2", "BCryptSHA256", "BCrypt":
    hasher = getattr(hashers, kind + "PasswordHasher")()
    hasher.iterations, hasher.rounds, hasher.memory_cost = 10, 4, 64
    for number, password in enumerate(passwords):
        User.objects.create(username=f"{kind}-{number}", password=hashers.make_password(password, hasher=hasher))
User.objects.create(username="inactive", password=hashers.make_password("short", hasher=hasher), is_active=False)
call_command("dumpdata", "auth.user", format="jsonl")
"""


@pytest.mark.needs("django-admin")
def test_users_of_a_real_django(node, root):
    dump = subprocess.check_output([sys.executable, "-X", "utf8", "-c", DJANGO], input=json.dumps(PASSWORDS).encode())
    counts, report = run(node, dump)
    assert counts == {"created": 17} and "is_superuser" in report and "without a password in the file: 1" in report
    check_sign_ins(node, {f"{kind}-{number}": password for kind in ("PBKDF2SHA1", "Argon2", "BCryptSHA256", "BCrypt")
                          for number, password in enumerate(PASSWORDS)})
    check_sign_ins(node, {"Zoë": PASSWORDS[1], "mail@example.org": PASSWORDS[2], "argon2": PASSWORDS[1]})
    assert login(node, "inactive", "short").code == "account_disabled"
    assert login(node, "unusable", "").status == 401
    assert account(root, 1).items() >= {"role": "user", "first_name": "Zoë", "email_verified": False}.items()


@pytest.mark.needs("django-admin")  # these libraries are installed with it
def test_hashes_of_independent_libraries(node):
    import argon2
    import bcrypt
    users, passwords = [], {}
    parameters = {"hashLength": ["32"], "memory": ["64"], "type": ["id"], "version": ["1.3"], "parallelism": ["1"]}
    for number, password in enumerate(PASSWORDS):
        key = argon2.low_level.hash_secret_raw(password.encode(), SALT, 5, 64, 1, 32, argon2.Type.ID)
        users += [keycloak_user(f"k{number}", key, algorithm="argon2", hashIterations=5,
                                additionalParameters=parameters),
                  user(f"b{number}", password_hash=bcrypt.hashpw(password.encode(), bcrypt.gensalt(4, b"2a")).decode())]
        passwords |= {f"k{number}": password, f"b{number}": password}
    run(node, users)
    check_sign_ins(node, passwords)


def test_supabase(node, root):
    run(node, "id,email,encrypted_password,email_confirmed_at,banned_until,deleted_at,role\n"
              f"s1,s1@example.org,{BCRYPT},2024-05-01 10:00:00.123456+00,2001-01-01 00:00:00+00,null,admin\n"
              f"s2,s2@example.org,{BCRYPT},null,2199-01-01 00:00:00+00,,authenticated\n"
              "s3,s3@example.org,,,,2024-05-01 10:00:00+00,authenticated\n")
    session = expect(login(node, "S1@example.org", "U*U"), 200)
    assert session["user"]["username"].startswith("user-")
    refreshed = expect(root.post("/v1/auth/refresh", {"refresh_token": session["refresh_token"]}), 200)
    for token in session["access_token"], refreshed["access_token"]:
        claims = jwt.decode(token, options={"verify_signature": False})
        assert (claims["external_id"], claims["email_verified"], claims["role"]) == ("s1", True, "user")
    for name in "s2", "s3":
        assert account(root, name).items() >= {"disabled": True, "email_verified": False}.items()


BANS = "blocked", "banned", "suspended", "deactivated", "deleted", "disabled"


def test_each_name_of_a_ban_disables(node, root):
    columns = {name: (True, False) for ban in BANS for name in (ban, "is_" + ban, "is" + ban.title())}
    columns |= {ban + "_at": ("2024-05-01 10:00", None) for ban in BANS} | {"is_enabled": (False, True)}
    users = [{"id": f"ban{i}-{n}", "username": f"ban{i}-{n}", name: value}
             for i, (name, values) in enumerate(columns.items()) for n, value in enumerate(values)]
    assert "skipped" not in run(node, users)[1]
    assert [account(root, one["id"])["disabled"] for one in users] == [True, False] * len(columns)
    assert "the columns locked" in run(node, [user("locked-out", locked=True)])[1]
    assert not account(root, "locked-out")["disabled"]
    counts, report = run(node, "id,username,blocked,banned_at\nb1,b1,maybe,\nb2,b2,,spam 1\n", status=1)
    assert counts == {"refused": 2} and "blocked with" in report and "banned_at with" in report


def test_a_later_import_disables_a_user_whose_ban_was_skipped(node, root):
    run(node, [user("late-ban")])
    session = node.login("late-ban")
    run(node, [user("late-ban", blocked=True)])
    assert session.get("/v1/users/me").status == 401 and login(node, "late-ban").code == "account_disabled"


def test_empty_values_stay_empty(node, root):
    zeros = "1/1/0001 12:00:00 AM", "1/0/1900", "1970-01-01 00:00:00", "01.01.0001 00:00:00", "0", "\\N"
    header = "id,username,email,email_confirmed_at,deleted_at,banned_until,claims.role,claims.org,first_name,last_name"
    lines = [f"z{n},\\N,z{n}@example.org,{zero},{zero},{zero},NULL,\\N,Null,\\N" for n, zero in enumerate(zeros)]
    run(node, "\n".join([header, *lines]))
    for n in range(len(zeros)):
        stored = account(root, f"z{n}")
        assert (stored["email_verified"], stored["disabled"], stored["first_name"]) == (False, False, "Null")
        assert stored["username"].startswith("user-") and not stored.keys() & {"claims", "last_name"}
    run(node, [{"id": "unix", "email": "unix@example.org", "email_confirmed_at": 1700001970, "deleted_at": 0,
                "banned_at": -62135596800}])
    assert account(root, "unix").items() >= {"email_verified": True, "disabled": False}.items()


def test_the_username_null_is_ambiguous_only_in_csv(node, root):
    table = f"id,username,email,password_hash\nn1,NULL,n1@example.org,{HASH}\nn2,NULL,n2@example.org,{HASH}\n"
    counts, report = run(node, table, status=1)
    assert counts == {"refused": 2} and report.count("The username NULL may mean") == 2
    assert run(node, table, "--omit-invalid", status=1)[0] == {"created": 2}
    assert account(root, "n1")["username"].startswith("user-")
    run(node, [{"id": "n3", "username": "NULL", "last_name": "\\N", "claims.org": "NULL"}])
    assert account(root, "n3").items() >= {"username": "NULL", "last_name": "\\N", "claims": {"org": "NULL"}}.items()


def test_a_dry_run_finds_both_spellings_of_an_address(node):
    table = "id,email\nd1,dee@müller.example\nd2,dee@xn--mller-kva.example\n"
    assert "Line 2 has the same email address" in run(node, table, "--dry-run", status=1)[1]


def test_a_password_alone_does_not_replace_a_second_factor(node):
    key = hashlib.pbkdf2_hmac("sha256", PASSWORD.encode(), SALT, 1)
    record = keycloak_user("otp", key, algorithm="pbkdf2-sha256", hashIterations=1)
    record["credentials"].append({"type": "otp"})
    assert "line 1: The password is left out" in run(node, [record])[1]
    assert login(node, "otp").status == 401


def test_concurrent_first_sign_ins_all_succeed(node):
    run(node, [user("eager")])
    clients = [http.client.HTTPConnection("127.0.0.1", node.port) for _ in range(4)]
    with hashing_paused(node):
        for client in clients:
            client.request("POST", "/v1/auth/login", json.dumps({"login": "eager", "password": PASSWORD}),
                           {"Content-Type": "application/json"})
        expect(node.client().get("/v1/users/eager"), 200)
    assert [client.getresponse().status for client in clients] == [200] * 4


def test_a_spreadsheet_gives_the_same_accounts(node, root):
    def saved(true="TRUE", **dialect):
        text = io.StringIO()
        csv.writer(text, **dialect).writerows([
            ["ID", "User name", "E-Mail", "Email verified", "Password hash", "Last name", "claims.role", "Notes", ""],
            ["007/a", "Renée", " renee@example.org\u00a0", true, BCRYPT, 'Null, "Jr."', "editor", "two\nlines", ""],
            [""] * 9])
        return text.getvalue()
    assert run(node, saved())[0] == {"created": 1}
    values = {"external_id": "007/a", "username": "Renée", "email": "renee@example.org", "email_verified": True,
              "last_name": 'Null, "Jr."', "claims": {"role": "editor"}}
    assert account(root, "007%2Fa").items() >= values.items()
    for content in ([values], saved().encode("utf-8-sig"), saved(delimiter="\t"),
                    "sep=;\nOur users\n\n" + saved("WAHR", delimiter=";", quoting=csv.QUOTE_ALL, lineterminator="\r")):
        assert run(node, content)[0] == {"unchanged": 1}
    for encoding, declared in ("cp1252", "windows-1252"), ("utf-16", "utf-16"), ("utf-16-be", "utf-16be"):
        assert "name its encoding: --encoding" in run(node, saved().encode(encoding), status=1)[1]
        assert run(node, saved().encode(encoding), "--encoding", declared)[0] == {"unchanged": 1}
    for content, declared, cause in ((saved().encode("utf-8-sig"), "windows-1252", "declares UTF-8"),
                                     (saved().encode(), "windows-1252", "it is valid UTF-8"),
                                     ("id,username\n1,Álvaro".encode(), "windows-1252", "leave out --encoding"),
                                     (saved().encode("utf-16"), "windows-1252", "NUL byte"),
                                     (saved().encode("cp1252"), "ascii", "does not fit its --encoding: line 2"),
                                     (b"id,username\n1,\xf4\x90\x80\x80", "utf-8", "line 2, column 3"),
                                     (saved(), "ansi", "ansi is unknown")):
        assert cause in run(node, content, "--encoding", declared, status=1)[1]
    assert run(node, saved(), "--encoding", "utf-8")[0] == {"unchanged": 1}


BAD_LINES = {
    "good,other,,,": "Line 2 has the same id",
    "x1,GOOD,,,": "Line 2 has the same username",
    "x2,x2,Good@example.org,,": "Line 2 has the same email address",
    "x3,owner,,,": "Another account has this username",
    "x4,x4,owner@example.org,,": "Another account has this email address",
    "x,me,,,": "reserved",
    "x,,,,": "needs a username or an email address",
    "x,x,x@example.org.,,": "email address is not valid",
    f"x,{'x' * 65},,,": "username: ",
    "1.23457E+17,x,,,": "formatted number",
    "x,x,,,maybe": 'disabled with "maybe"',
    "x,x,,": "4 cells, but the header has 5",
    "x,x,,!plain secret,": "no supported form",
    f"x,x,,{BCRYPT[:-1]},": "incomplete",
    f"x,x,,{BCRYPT.replace('$05', '$15')},": "cost 14",
    f"x,x,,{HASH.replace(':1$', ':2000001$')},": "2,000,000 iterations",
    f"x,x,,{HASH.replace('salt', 's' * 33)},": "may have 32 bytes",
    f"x,x,,$pbkdf2-sha256$i=1${'A' * 44}${'A' * 43},": "may have 32 bytes",
    f"x,x,,scrypt$16384$salt$8$9${'A' * 44},": "N*r*p up to 2^20",
    f'x,x,,"$argon2id$v=19$m=131073,t=1,p=1${"A" * 22}${"A" * 43}",': "128 MiB",
    f'x,x,,"$argon2id$v=19$m=65536,t=9,p=1${"A" * 22}${"A" * 43}",': "512 MiB",
    f'x,x,,"$argon2id$v=19$m=64,t=1,p=1${"A" * 22}$",': "incomplete",
    'x,"x,,,': "quotation mark is not closed",
}


def test_bad_lines_are_named_and_a_dry_run_says_the_same(node, root):
    owner = node.signup("owner")
    before = root.items("/v1/users")
    content = "\n".join(["id,username,email,password,disabled", "good,good,good@example.org,,", *BAD_LINES, "z,z,,,"])
    dry_counts, dry_report = run(node, content, "--dry-run", status=1)
    assert root.items("/v1/users") == before
    counts, report = run(node, content, status=1)
    assert counts == {"created": 2, "refused": len(BAD_LINES)}
    assert (dry_counts, dry_report) == (counts | {"dry_run": True}, report) and "plain secret" not in report
    for number, cause in enumerate(BAD_LINES.values(), 3):
        line, = [line for line in report.splitlines() if line.startswith(f"refused: line {number}: ")]
        assert cause in line
    assert expect(login(node, "owner@example.org"), 200)["user"] == owner.user
    expect(owner.post("/v1/imported-users", {"users": [user("x")]}), 403)


@pytest.mark.parametrize("content, cause", [
    ("", "it is empty"), ("[\n{}]", "jq -c"), ("a,b\n1,2", "no header"), ("id,email,email\n", "two columns"),
    ('{"password": "secret', "line 1: The line is not valid JSON"), ('{"username":"a"}', "has no id"),
    ('{"id":1,"username":"a","credentials":[{"type":"password"}]}', "kc.sh export")])
def test_a_file_that_cannot_be_read(node, content, cause):
    report = run(node, content, status=1)[1]
    assert cause in report and '"secret' not in report


def test_a_later_import_keeps_what_was_changed_here(node, root):
    names = "idle", "active", "leaver"
    users = [user(name, email_verified=False, claims={"plan": "free"}) for name in names]
    run(node, users)
    active = node.login("active")
    expect(root.put(f"/v1/accounts/{account(root, 'active')['id']}/claims", {"claims": {"plan": "own"}}), 204)
    expect(root.delete("/v1/users/leaver"), 204)
    assert run(node, users)[0] == {"unchanged": 2, "deleted": 1}

    later = [user(name, password_hash=BCRYPT, claims={"plan": "paid"}, last_name="New") for name in names]
    counts, report = run(node, later, status=1)
    assert counts == {"updated": 1, "conflict": 1, "deleted": 1} and "password_hash, claims" in report
    for name, plan, password in ("idle", "paid", "U*U"), ("active", "own", PASSWORD):
        assert account(root, name).items() >= {"claims": {"plan": plan}, "last_name": "New",
                                               "email_verified": True}.items()
        assert login(node, name, password).status == 200

    key = node.client(expect(active.post("/v1/api-keys", {"name": "key"}), 201)["key"])
    assert run(node, [user("active", disabled=True)])[0] == {"updated": 1}
    assert active.get("/v1/users/me").status == key.get("/v1/users/me").status == 401
    assert account(root, "active")["last_name"] == "New"


def test_the_same_id_of_another_application_takes_no_account(node, root):
    run(node, [user("first")])
    other = user("first", email="second@example.org", password_hash=BCRYPT)
    assert "another username or email" in run(node, [other], status=1)[1]
    assert login(node, "first", "U*U").status == 401
    expect(root.put("/v1/users/first/email", {"email": other["email"]}), 204)
    assert run(node, [other])[0] == {"updated": 1}


def test_a_new_hash_ends_what_a_new_password_ends(node, root):
    run(node, [user("changer"), user("keeper")])
    links = [expect(root.post(f"/v1/users/{name}/password-link"), 201)["token"] for name in ("changer", "keeper")]
    assert run(node, [user("changer", password_hash=BCRYPT), user("keeper", last_name="New")])[0] == {"updated": 2}
    ended, kept = (root.post("/v1/auth/password", {"token": link, "new": PASSWORD}) for link in links)
    expect(kept, 204)
    assert expect(ended, 401)["code"] == "invalid_link"
    assert login(node, "changer", "U*U").status == 200


def test_a_changed_address_is_verified_if_the_file_says_so(node, root):
    run(node, [user("mover"), user("stayer")])
    for name in "mover", "stayer":
        expect(root.put(f"/v1/users/{name}/email", {"email": name + "@example.com"}), 204)
    assert run(node, [user("mover", email="mover@example.com"), user("stayer")])[0] == {"updated": 1, "unchanged": 1}
    assert account(root, "mover")["email_verified"] and not account(root, "stayer")["email_verified"]


def test_deeply_nested_claims_stop_no_other_line(node):
    users = [user(f"deep{depth}", claims={"a": json.loads("[" * depth + "]" * depth)}) for depth in range(28, 32)]
    counts, report = run(node, users, status=1)
    assert counts == {"created": 1, "refused": 3} and report.count("nested too deeply") == 3


def test_a_full_request_disables_its_users(node, root):
    for disabled, outcome in (False, "created"), (True, "updated"):
        users = [user(f"full{number}", disabled=disabled, password_hash="" if disabled else HASH,
                      email_verified=disabled, claims={"a": "x" * 1016}) for number in range(100)]
        assert run(node, users)[0] == {outcome: 100}
    assert account(root, "full99")["disabled"] and login(node, "full99").code == "invalid_credentials"


def test_concurrent_imports_create_each_user_once(node, root):
    users = [user(f"many{number}") for number in range(1000)]
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        for counts, report in pool.map(run, [node] * 2, [users] * 2):
            assert sum(counts.values()) == 1000 and "progress: 1000 users, 100%" in report
    assert sorted(item["external_id"] for item in root.items("/v1/users?q=many&limit=100")) == sorted(
        record["external_id"] for record in users)


@pytest.mark.parametrize("partitions, padding", [(16, 0), (1, 1000)])
def test_a_large_import_takes_few_syncs_and_small_commands(partitions, padding):
    """With the padding, 1,500 users exceed the limit of a body."""
    users = [user(f"large{number}", claims={"a": "x" * padding}) for number in range(1500)]
    with contextlib.closing(Node("--partitions", str(partitions), "--limits", "off")) as node:
        settle(node.start())
        before = node.metric("belfry_log_syncs_total")
        assert run(node, users)[0] == {"created": 1500}
        assert node.metric("belfry_log_syncs_total") - before < 0.15 * 1500
        assert run(node, [{**record, "disabled": True} for record in users[:500]])[0] == {"updated": 500}
        assert node.metric("belfry_command_max_rows", kind="imports", op="store_users") < 24_000


def test_a_request_refuses_its_own_repetitions(root):
    users = [user("twin"), user("twin", username="a", email=""), user("b", username="TWIN"), user("c", claims=[])]
    results = expect(root.post("/v1/imported-users", {"users": users}), 200)["results"]
    assert [result["outcome"] for result in results] == ["created", "refused", "refused", "refused"]
    users = [*(user(f"apart{number}") for number in range(150)), user("apart0"), user("d", username="APART1")]
    results = expect(root.post("/v1/imported-users", {"users": users}), 200)["results"]
    assert [result["outcome"] for result in results] == ["created"] * 150 + ["refused"] * 2


@pytest.mark.needs("simulation")
def test_the_names_of_a_killed_import_are_freed_faster_than_one_per_tick():
    """They are overdue after 5 seconds, and a tick takes 10 ms. The command gives up after a minute."""
    users = [user(f"left{number}") for number in range(600)]
    with contextlib.closing(Node("--partitions", "1", "--limits", "off")) as node:
        root = administrator(node.start())
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            request = pool.submit(root.post, "/v1/imported-users", {"users": users})
            wait("the first names are reserved",
                 lambda: node.holder.metrics().total("belfry_command_rows_total", op="reserve_user_names"),
                 interval=0.001)
            node.kill()
            assert request.exception()
        node.start()
        began = time.monotonic()
        assert sum(run(node, users)[0].values()) == 600
        assert time.monotonic() - began < 5 + 1200 * 0.010 / 2


@pytest.mark.real_time("it preloads a library that interrupts requests")
def test_an_import_that_is_killed_and_repeated_gives_each_user_once():
    with contextlib.closing(Node(*FLAGS)) as node:
        cutter = Cutter(node)
        cutter.ignore(EVENTS, OUTBOX_ERASE)  # it runs beside the request, which has three commands in each stage
        root = administrator(node.start())
        for after in 2, 4, 7:  # while it reserves names, stores accounts, and confirms names
            users = [user(f"cut{after}-{number}") for number in range(12)]
            settle(node)
            assert cutter.cut(root, "POST", "/v1/imported-users", {"users": users}, after=after, by="kill")
            advance(node, seconds=6)
            counts = run(node, users)[0]
            assert sum(counts.values()) == 12 and len(counts) == (2 if after == 4 else 1)
            assert len(root.items(f"/v1/users?q=cut{after}-")) == 12
            assert {login(node, record[name]).status for record in users for name in ("username", "email")} == {200}
        settle(node)
        node.stop()
        operate(node, "verify", "--invariants")
