"""Idle and total lifetimes of sessions, and sessions whose reason has gone."""
from datetime import datetime

import pytest

from beep import Beep
from chat_users import PASSWORD
from credential_site import Owner, credential_site
from facade import Product
from harness.client import expect
from harness.hooks import advance

STRICT = ("--session-idle-s", "20m", "--session-max-s", "1h", "--sso-session-max-s", "30m")


@pytest.fixture(scope="module")
def strict():
    with credential_site(*STRICT) as made:
        yield made


@pytest.fixture(scope="module")
def usual():
    with credential_site() as made:
        yield made


def new_session(user):
    return expect(user.site.post("login", login=user.name, password=PASSWORD), 200)


def refreshes(site, session):
    response = site.post("refresh", refresh_token=session["refresh_token"])
    session.update(response.json)
    return response.status == 200


def at_beep(user):
    browser = Beep(user.site.beep_port)
    expect(browser.sign_in(user.name, PASSWORD), 200)
    return browser


def test_an_idle_session_ends_with_all_its_tokens(strict):
    ada, tasks = Owner(strict, verifies=False), Product(strict.tasks_port)
    session, browser = new_session(ada), at_beep(ada)
    tasks.token = expect(tasks.post("/users/login", {"email": ada.name, "password": PASSWORD}), 200)["token"]
    assert session["expires_in"] == 600
    listed = ada.items("/auth/sessions")[0]
    assert (datetime.fromisoformat(listed["expires_at"]) - datetime.fromisoformat(listed["used_at"])).seconds == 1200
    advance(strict, minutes=21)
    assert not refreshes(strict, session)
    assert browser.get("/users/@me").status == tasks.get("/tasks").status == 401


def test_use_extends_no_session_beyond_its_total_lifetime(strict):
    ada = Owner(strict, verifies=False)
    ada.link_identity(ada.name)
    session, by_sso, browser = new_session(ada), strict.sign_in_by_ldap(ada.name).json, at_beep(ada)
    for minute in 19, 38, 57:
        advance(strict, minutes=19)
        assert refreshes(strict, session) and refreshes(strict, by_sso) == (minute < 30)
        assert "accessToken" in browser.post("/authentication/refresh").json
    assert session["expires_in"] <= 180
    advance(strict, seconds=185)
    assert strict.status_of(session["access_token"]) == browser.get("/users/@me").status == 401
    assert not refreshes(strict, session)


def test_a_session_ends_with_its_identity(usual):
    ada = Owner(usual, verifies=False)
    identity, _ = ada.link_identity("unlinked"), ada.link_identity("kept")
    session, kept = usual.sign_in_by_ldap("unlinked").json, usual.sign_in_by_ldap("kept").json
    ada.call(204, "DELETE", "/users/me/identities/" + identity)
    assert usual.status_of(session["access_token"]) == 401 and not refreshes(usual, session)
    assert refreshes(usual, kept) and usual.status_of(ada.client.token) == 200


@pytest.mark.parametrize("method, path, body, success", [
    ("PUT", "email", {"email": "g@example.org"}, 204), ("POST", "deletion", {}, 204),
    ("POST", "credentials/revoke", {}, 204), ("POST", "second-factor", {}, 201),
    ("POST", "identities/ldap", {"login": "second", "password": "secret"}, 201)])
def test_without_a_password_a_sensitive_action_needs_a_recent_sign_in(usual, method, path, body, success):
    """A refresh is none."""
    name = "grace-" + path.replace("/", "-")
    for login in {name, body.get("login", name)}:
        usual.directory.add_user(login)
    old = usual.sign_in_by_ldap(name).json
    advance(usual, minutes=2)
    recent = usual.sign_in_by_ldap(name).json
    advance(usual, minutes=9)
    assert refreshes(usual, old)
    refusal, response = (usual.client(session["access_token"]).request(method, "/v1/users/me/" + path, body)
                         for session in (old, recent))
    assert (refusal.status, refusal.code, response.status) == (403, "recent_sign_in_required", success)


def by_qr_code(approver):
    browser = Beep(approver.port)
    code = expect(browser.get("/authentication/qr-code"), 200)["token"]
    browser.listen("qr-code/" + code)
    expect(approver.post("/authentication/qr-code/" + code), 204)
    key = browser.events.hear("qr-code/" + code)
    expect(browser.post("/authentication/signin", {"token": code, "passKey": key}), 200)
    browser.close()
    return browser


def test_beep_asks_an_old_session_to_sign_in_before_it_removes_the_second_factor(usual):
    ada = Owner(usual, verifies=False)
    recovery_codes = ada.enrol()

    def sign_in():
        browser = Beep(usual.beep_port)
        expect(browser.sign_in(ada.name, PASSWORD, totpToken=recovery_codes.pop()), 200)
        return browser
    old = sign_in()
    advance(usual, minutes=11)
    expect(old.post("/authentication/refresh"), 200)
    for browser in by_qr_code(old), old:
        cookies = dict(browser.cookies)
        expect(browser.post("/authentication/totp/disable"), 401)
        assert browser.cookies == {}, "otherwise the client only reloads its page"
        browser.cookies = cookies
        expect(browser.get("/users/@me"), 401)
    assert usual.post("login", login=ada.name, password=PASSWORD).code == "second_factor_required"
    expect(sign_in().post("/authentication/totp/disable"), 204)
    new_session(ada)


def test_a_displaced_session_loses_its_cookie(usual):
    ada = Owner(usual, verifies=False)
    browser = at_beep(ada)
    for _ in range(49):
        new_session(ada)
    expect(browser.get("/users/@me"), 200)
    new_session(ada)
    expect(browser.get("/users/@me"), 401)


def test_the_list_has_the_sessions_that_work(usual):
    ada = Owner(usual, verifies=False)
    browser = at_beep(ada)
    _, in_use = ada.items("/auth/sessions")
    for _ in range(17):
        advance(usual, hours=47)
        assert "accessToken" in browser.post("/authentication/refresh").json
    ada.sign_in(usual)
    assert [one["id"] for one in ada.items("/auth/sessions") if not one.get("current")] == [in_use["id"]]


def test_a_shorter_setting_applies_to_existing_sessions_and_a_longer_one_revives_none():
    with credential_site() as site:
        ada = Owner(site, verifies=False)
        earlier = new_session(ada)
        site.stop()
        site.start("--session-max-s", "1h")
        expired = new_session(ada)
        advance(site, minutes=61)
        assert not refreshes(site, earlier)
        live = new_session(ada)
        site.stop()
        site.start("--session-idle-s", "90d")
        assert not refreshes(site, expired) and refreshes(site, live)
        advance(site, hours=89 * 24)
        assert refreshes(site, live)


@pytest.mark.parametrize("query", ["", "?everywhere=true"])
def test_a_sign_out_ends_its_session_although_another_session_used_its_key(usual, query):
    user = Owner(usual)
    for _ in range(2):
        session = new_session(user)
        client = usual.client(session["access_token"])
        expect(client.post("/v1/auth/logout" + query, headers={"Idempotency-Key": "sign-out"}), 204)
        assert client.get("/v1/users/me").status == 401 and not refreshes(usual, session)
