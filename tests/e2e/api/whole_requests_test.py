"""A request that ends access is done wholly, with its audit line, wherever its client or its node stops."""
import contextlib
import http.client
import itertools
import json
from types import SimpleNamespace

import pytest

from accounts import PASSWORD, administrator
from authenticator import App
from facade import Product
from harness import free_ports, wait
from harness.client import expect, ok
from harness.cuts import Cutter, reset
from harness.hooks import advance, now_ms, settle
from harness.node import Node
from harness.runs import faults_in_log
from http2 import Connection

pytestmark = pytest.mark.real_time("it preloads a library that interrupts requests")
NO_ALARM = ("--disable-operations", "events.resume_follow_ups,consistency.repair")  # both deliver follow-ups
numbers = itertools.count()


@pytest.fixture(scope="module")
def site():
    port, = free_ports(1)
    with contextlib.closing(Node("--partitions", "4", "--listen", f"127.0.0.1:{port},facade=tasks")) as node:
        cutter = Cutter(node)
        yield SimpleNamespace(node=node.start(), cutter=cutter, admin=administrator(node).token, tasks=port)


def status_of(site, token):
    with contextlib.closing(site.node.client(token)) as client:
        return client.get("/v1/reminders").status


def tasks_token(site, name, password=PASSWORD):
    return Product(site.tasks).post("/users/login", {"email": name, "password": password}).json["token"]


class User:
    """An account with two sessions, an API key and a facade's token."""

    def __init__(self, site):
        self.site, self.name = site, f"user{next(numbers)}"
        self.path, self.admin = "/v1/users/" + self.name, site.node.client(site.admin)
        self.own = site.node.signup(self.name)
        self.other = ok(site.node.client().post("/v1/auth/login", {"login": self.name, "password": PASSWORD}))
        self.key = ok(self.own.post("/v1/api-keys", {"name": "key"}))
        self.facade = tasks_token(site, self.name)

    def ended(self):
        def refresh(token):
            return self.site.node.client().post("/v1/auth/refresh", {"refresh_token": token}).status
        statuses = {"own_token": status_of(self.site, self.own.token),
                    "other_token": status_of(self.site, self.other["access_token"]),
                    "key": status_of(self.site, self.key["key"]),
                    "facade": Product(self.site.tasks, self.facade).get("/tasks").status,
                    "own_session": refresh(self.own.refresh_token),
                    "other_session": refresh(self.other["refresh_token"])}
        assert set(statuses.values()) <= {200, 401}, statuses
        return {name for name, status in statuses.items() if status == 401}


def reset_password(user):
    link = ok(user.admin.post(user.path + "/password-link"))["token"]
    return user.site.node.client(), "POST", "/v1/auth/password", {"token": link, "new": "battery staple"}


def end_other_session(user):
    other, = (session for session in user.own.items("/v1/auth/sessions") if not session.get("current"))
    return user.own, "DELETE", "/v1/auth/sessions/" + other["id"]


def confirm_second_factor(user):
    app = App(ok(user.own.post("/v1/users/me/second-factor", {"password": PASSWORD}))["secret"])
    step = now_ms(user.site.node) // 30_000
    return user.own, "POST", "/v1/users/me/second-factor/confirm", {"code": app.at(step)}


def end_app_password(user):
    made = ok(user.own.post("/v1/users/me/app-passwords", {"name": "app", "password": PASSWORD}))
    return user.own, "DELETE", "/v1/users/me/app-passwords/" + made["id"]


def change_password(user):
    return user.own, "PUT", "/v1/users/me/password", {"old": PASSWORD, "new": "battery staple"}


TOKENS = {"own_token", "other_token", "facade"}
SESSIONS = TOKENS | {"own_session", "other_session"}
# The request, what it ends, and its audit line.
CHANGES = {
    "disable": (lambda u: (u.admin, "PATCH", u.path, {"disabled": True}), SESSIONS | {"key"}, "account_disabled"),
    "role": (lambda u: (u.admin, "PATCH", u.path, {"role": "admin"}), TOKENS, "role_changed"),
    "end_sessions": (lambda u: (u.admin, "DELETE", u.path + "/sessions"), SESSIONS, "sessions_ended"),
    "delete": (lambda u: (u.admin, "DELETE", u.path), SESSIONS | {"key"}, "account_deleted"),
    "reset_password": (reset_password, SESSIONS, "password_changed"),
    "change_password": (change_password, {"other_token", "other_session", "facade"}, "password_changed"),
    "sign_out": (lambda u: (u.own, "POST", "/v1/auth/logout"), {"own_token", "own_session"}, None),
    "everywhere": (lambda u: (u.own, "POST", "/v1/auth/logout?everywhere=true"), SESSIONS, None),
    "end_other_session": (end_other_session, {"other_token", "other_session"}, None),
    "second_factor": (confirm_second_factor, {"other_token", "facade"}, "second_factor_on"),
    "app_password": (end_app_password, {"other_token", "facade"}, "app_password_ended"),
    "revoke_key": (lambda u: (u.own, "DELETE", "/v1/api-keys/" + u.key["id"]), {"key"}, "api_key_revoked"),
}


def audit_lines(node):
    settle(node)
    return [json.loads(line) for line in node.log_text().splitlines() if '"msg":"audit"' in line]


@pytest.mark.parametrize(("change", "by", "after"), [
    *itertools.product(CHANGES, ("response", "reset", "kill"), [1]),
    *itertools.product(["disable"], ("reset", "kill"), [2, 3])])
def test_a_change_ends_whole(site, change, by, after):
    prepare, ended, action = CHANGES[change]
    advance(site.node, seconds=10)  # or the cut may hit a late command of an earlier test
    user = User(site)
    client, *request = prepare(user)
    earlier = len(audit_lines(site.node))
    if by == "response":
        ok(client.request(*request))
    else:
        assert site.cutter.cut(client, *request, after=after, by=by)
        settle(site.node)
    assert user.ended() == ended
    if by == "kill" or change == "disable":
        advance(site.node, seconds=10)
    actions = [line["action"] for line in audit_lines(site.node)[earlier:]]
    if change == "delete":
        actions.remove("account_deletion_started")
    assert actions == [action] * bool(action) or (by == "kill" and after > 1 and actions == [action] * 2)


@pytest.mark.parametrize("change", ["disable", "delete"])
def test_a_late_audit_line_names_the_request(site, change):
    user = User(site)
    settle(site.node)
    site.cutter.cut(*CHANGES[change][0](user), after=1, by="kill", headers={"X-Request-Id": change})
    advance(site.node, seconds=10)
    line, = (line for line in audit_lines(site.node) if line["request_id"] == change)
    assert (line["user"], line["remote"]) == (user.name, "127.0.0.1")
    assert line["by"] == ok(user.admin.get("/v1/users/me"))["id"] and line["changed_at_ms"] < now_ms(site.node)


def test_a_refused_change_ends_nothing_and_has_no_line(site):
    user = User(site)
    earlier = audit_lines(site.node)
    expect(user.admin.patch(user.path, {"disabled": True}, headers={"If-Match": '"1"'}), 412)
    advance(site.node, seconds=10)
    assert audit_lines(site.node) == earlier and not user.ended()


@contextlib.contextmanager
def revocation_delayed(site, *request):
    settle(site.node)
    assert site.cutter.cut(*request, after=1, by="kill", restart=False)
    site.node.start(*NO_ALARM)
    yield
    site.node.stop()
    settle(site.node.start())


def test_a_late_revocation_does_not_undo_enabling(site):
    user = User(site)
    with revocation_delayed(site, user.admin, "PATCH", user.path, {"disabled": True}):
        assert status_of(site, user.key["key"]) == 200
        ok(user.admin.patch(user.path, {"disabled": False}))
        again = site.node.login(user.name)
        key = ok(again.post("/v1/api-keys", {"name": "new"}))["key"]
    assert (status_of(site, again.token), status_of(site, key), user.ended()) == (200, 200, SESSIONS | {"key"})


def test_a_late_revocation_does_not_end_a_later_sign_in(site):
    user = User(site)
    with revocation_delayed(site, user.own, "POST", "/v1/auth/logout?everywhere=true"):
        facade, again = tasks_token(site, user.name), site.node.login(user.name)
    assert Product(site.tasks, facade).get("/tasks").status == 200
    assert (status_of(site, again.token), user.ended()) == (200, SESSIONS)


def test_a_token_whose_revocation_is_late_creates_no_key(site):
    user = User(site)
    with revocation_delayed(site, *reset_password(user)):
        expect(site.node.client(user.own.token).post("/v1/api-keys", {"name": "kept"}), 409)
        assert user.ended() == SESSIONS


def test_a_password_change_beside_disabling_spares_no_token(site):
    user = User(site)
    with revocation_delayed(site, user.admin, "PATCH", user.path, {"disabled": True}):
        _, *request = change_password(user)
        ok(site.node.client(user.own.token).request(*request))
    assert user.ended() == SESSIONS | {"key"}


@pytest.mark.parametrize("by", ["response", "kill"])
def test_an_import_that_disables_an_account_ends_its_access(site, by):
    admin, path = site.node.client(site.admin), "/v1/cluster/products/remindme/records"
    record = {"type": "account", "id": str(1 + next(numbers)), "username": "imported-" + by}
    ok(admin.post(path, {"records": [record]}))
    link = ok(admin.post(f"/v1/users/imported-{by}/password-link"))["token"]
    ok(site.node.client().post("/v1/auth/password", {"token": link, "new": PASSWORD}))
    own = site.node.login(record["username"])
    key = ok(own.post("/v1/api-keys", {"name": "key"}))["key"]
    request = "POST", path, {"records": [record | {"disabled": True}]}
    settle(site.node)
    if by == "response":
        ok(admin.request(*request))
    else:
        assert site.cutter.cut(admin, *request, after=1, by=by)
        advance(site.node, seconds=10)
        settle(site.node)
    assert (status_of(site, own.token), status_of(site, key)) == (401, 401)


@pytest.mark.parametrize("protocol", ["length", "chunked", "http2"])
def test_a_procedure_keeps_its_input_after_the_client_has_gone(site, protocol):
    """A sign-up reads its input again after it has reserved the name. An alarm would undo it."""
    body = json.dumps({"username": protocol, "password": PASSWORD, "email": protocol + "@example.org"}).encode()
    headers = {"content-type": "application/json"}
    settle(site.node)
    with site.cutter.holding(1):
        if protocol == "http2":
            connection = Connection(site.node.port)
            exchange = connection.start("POST", "/v1/auth/signup", headers.items(), body)
        else:
            connection = http.client.HTTPConnection("127.0.0.1", site.node.port)
            connection.request("POST", "/v1/auth/signup", body if protocol == "length" else iter([body]), headers)
        wait("the first command is written", site.cutter.commands)
        if protocol == "http2":
            connection.cancel(exchange)
            connection.ping()
        else:
            reset(connection.sock)
    settle(site.node)
    connection.close()
    assert ok(site.node.login(protocol).get("/v1/users/me"))["email"] == protocol + "@example.org"


def test_a_request_within_one_partition_takes_one_entry(site):
    user = User(site)
    ok(user.own.put("/v1/topics/single", {}))
    for request in [("POST", "/v1/reminders", {"title": "one"}),
                    ("PATCH", "/v1/users/me", {"first_name": "Ada"}),
                    ("POST", "/v1/auth/login", {"login": user.name, "password": PASSWORD}),
                    ("POST", "/v1/auth/refresh", {"refresh_token": user.own.refresh_token}),
                    ("PATCH", "/v1/topics/single", {"visibility_ms": 600_000}),
                    ("PUT", "/v1/topics/single/groups/g", {}),
                    ("POST", "/v1/topics/single/messages", {"messages": [{"body": "one"}]}),
                    ("POST", "/v1/topics/single/groups/g/receive", {}),
                    ("POST", "/v1/topics/single/groups/g/pause")]:
        settle(site.node)
        with site.cutter.holding():
            ok(user.own.request(*request))
            settle(site.node)
        assert len(site.cutter.commands()) == 1, request


def test_access_ends_on_a_full_disk(site):
    disabled, signed_out = User(site), User(site)
    site.node.stop()
    site.node.start("--disk-reserve-mib", "1000000")
    own = site.node.client(signed_out.own.token)
    wait("writes are refused", lambda: own.post("/v1/reminders", {"title": "one"}).status == 507)
    ok(site.node.client(site.admin).patch(disabled.path, {"disabled": True}))
    ok(own.post("/v1/auth/logout?everywhere=true"))
    assert (disabled.ended(), signed_out.ended()) == (SESSIONS | {"key"}, SESSIONS)
    site.node.stop()
    site.node.start()


def test_a_response_waits_for_a_backlog_of_several_batches(site):
    user = User(site)
    site.node.stop()
    site.node.start(NO_ALARM[0], NO_ALARM[1] + ",events.deliver_follow_ups")
    own = site.node.client(user.own.token)
    for _ in range(40):
        assert expect(own.post("/v1/auth/logout"), 504)["detail"].startswith("The change is stored")
    site.node.stop()
    site.node.start(*NO_ALARM)
    ok(site.node.client(site.admin).patch(user.path, {"disabled": True}))
    assert user.ended() == SESSIONS | {"key"}
    site.node.stop()
    site.node.start()


def test_an_undeclared_procedure_succeeds_but_fails_its_test(monkeypatch):
    monkeypatch.setenv("UNDECLARED_COMMANDS", "1")
    with contextlib.closing(Node("--partitions", "4").start()) as node:
        node.expect_crash(b"declares no completion")
        for name in "ada", "bob", "cyd", "dan":
            ok(node.client().post("/v1/auth/signup",
                                  {"username": name, "password": PASSWORD, "email": name + "@example.org"}))
        settle(node)
        fault, = faults_in_log(node.log_text().encode())
        assert "sign_up writes to partitions" in fault
