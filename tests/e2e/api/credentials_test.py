"""Getting an account back, notices, and accounts without a password. access_matrix_test.py tries each credential."""
import concurrent.futures

import pytest

from account_links import NEW_PASSWORD
from chat_users import PASSWORD, Community
from credential_site import Owner, credential_site
from explorer.vocabulary import totp
from harness import wait
from harness.cli import belfry, operate
from harness.client import expect
from harness.hooks import advance, now_ms, settle

REVOKE, FACTOR = "/users/me/credentials/revoke", "/v1/users/me/second-factor"


@pytest.fixture(scope="module")
def site():
    with credential_site() as made:
        yield made


@pytest.mark.parametrize("revokes", [False, True])
def test_a_reset_can_end_the_access_of_whoever_first_named_the_address(site, revokes):
    ada = Owner(site, verifies=False)
    key = ada.call(201, "POST", "/api-keys", {"name": "squatter"})["key"]
    ada.link_identity(ada.name + "-squatter")
    ada.verify()
    expect(site.post("password", token=ada.reset_token(), new=NEW_PASSWORD, revoke_credentials=revokes), 204)
    assert site.status_of(key) == (401 if revokes else 200)
    assert (expect(site.sign_in_by_ldap(ada.name + "-squatter"), 200)["user"]["id"] != ada.id) == revokes
    notice = ada.notice("Your password was changed")
    assert "- two-factor" in notice and ("- API keys" in notice) == ("- linked identities" in notice) != revokes


def test_revoking_needs_the_password_and_keeps_the_present_way_in(site):
    ada = Owner(site, verifies=False)
    kept, _ = ada.link_identity("kept"), ada.link_identity("other")
    ada.client = site.client(site.sign_in_by_ldap("kept").json["access_token"])
    assert ada.invalid("POST", REVOKE, {}) == ("/password", "required")
    ada.call(401, "POST", REVOKE, {"password": "a wrong guess"})
    assert len(ada.items("/auth/sessions")) == 2
    ada.call(204, "POST", REVOKE, {"password": PASSWORD})
    assert [one["id"] for one in ada.items("/users/me/identities")] == [kept]
    assert [one["identity"] for one in ada.items("/auth/sessions")] == [kept]
    ada.sign_in(site)


def test_revoking_leaves_an_account_without_a_password_a_way_in(site):
    for login in "first", "second":
        site.directory.add_user(login)
    alan = site.client(site.sign_in_by_ldap("first").json["access_token"])
    second = expect(alan.post("/v1/users/me/identities/ldap", {"login": "second", "password": "secret"}), 201)
    alan = site.client(site.sign_in_by_ldap("second").json["access_token"])
    expect(alan.post("/v1" + REVOKE, {}), 204)
    assert alan.items("/v1/users/me/identities") == [second]


@pytest.mark.parametrize("method, path, body", [
    ("POST", REVOKE, {"password": PASSWORD}),
    ("PUT", "/users/me/password", {"old": PASSWORD, "new": NEW_PASSWORD, "revoke_credentials": True})])
def test_a_request_that_has_taken_effect_succeeds_although_its_token_is_revoked(site, method, path, body):
    ada = Owner(site, verifies=False)
    key = ada.call(201, "POST", "/api-keys", {"name": "old"})["key"]
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        response = pool.submit(ada.client.request, method, "/v1" + path, body)
        wait("the request has taken effect", lambda: site.status_of(key) == 401)
        expect(site.client(ada.client.token).post("/v1/auth/logout", {}), 204)
        expect(response.result(), 204)
    assert site.status_of(ada.client.token) == 401


def test_a_sweep_of_several_commands_spares_other_users(site):
    ada, bob = Owner(site, verifies=False), Owner(site, verifies=False)
    gardens = [Community(ada) for _ in range(5)]
    for garden, count in zip(gardens, [1000, 20, 20, 20, 20]):
        for _ in range(count):
            ada.call(201, "POST", garden.path + "/invitations", {})
    bobs = Community(bob).path + "/invitations"
    bob.call(201, "POST", bobs, {})
    before = bob.items(bobs)
    ada.call(204, "PUT", "/users/me/password", {"old": PASSWORD, "new": NEW_PASSWORD, "revoke_credentials": True})
    assert [one for garden in gardens for one in ada.items(garden.path + "/invitations")] == []
    assert bob.items(bobs) == before
    ada.call(201, "POST", gardens[0].path + "/invitations", {})  # the revoked ones no longer fill its limit


def test_a_schedule_on_another_accounts_topic_stops_but_stays(site, tmp_path):
    owner, admin = Owner(site), Owner(site)
    operate(site, "admin", admin.name)
    admin.sign_in(site)
    path, settings = "/topics/billing/schedules/nightly", {"every_ms": 60_000, "message": {"body": "bill"}}
    for user, topic in (owner, "billing"), (admin, "chores"):
        user.call(201, "PUT", "/topics/" + topic, {})
        admin.call(201, "PUT", f"/topics/{topic}/schedules/nightly", settings)
    key = admin.call(201, "POST", "/api-keys", {"name": "deploy"})
    expect(site.post("password", token=admin.reset_token(), new=PASSWORD, revoke_credentials=True), 204)
    assert "API key" in expect(site.client(key["key"]).get("/v1/reminders"), 401)["detail"]
    admin.sign_in(site)
    admin.call(404, "GET", "/topics/chores/schedules/nightly")
    for label in "schedule nightly of topic billing", "schedule nightly of topic chores", "API key " + key["id"]:
        wait("the audit log has " + label, lambda: label in site.log_text())

    revoked = owner.get(path)
    assert revoked["failure"].startswith("revoked: ") and "revoked_at" in revoked and "next_at" not in revoked
    for verb in "trigger", "resume":
        assert "revoked" in owner.call(409, "POST", f"{path}/{verb}")["detail"]
    export = belfry("topics", "export", "billing", tmp_path / "export", "--data", site.data, status=0)
    assert "the revoked schedule nightly" in export.stderr and "every_ms" not in (tmp_path / "export").read_text()
    advance(site, seconds=61)
    settle(site)
    assert owner.get(path) == revoked
    assert "revoked_at" not in owner.call(200, "PUT", path, revoked)
    advance(site, seconds=61)
    wait("it runs again", lambda: owner.get(path)["published"] > revoked["published"])


def test_an_alarm_finishes_the_sweep_after_a_crash(site):
    ada = Owner(site, verifies=False)
    key = ada.call(201, "POST", "/api-keys", {"name": "job"})["key"]
    ada.call(201, "POST", "/reminders/feed")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pool.submit(ada.client.post, "/v1" + REVOKE, {"password": PASSWORD})
        wait("the key is revoked", lambda: site.status_of(key) == 401)
        site.kill()
    site.start()
    settle(site)
    advance(site, seconds=6)
    settle(site)
    ada.sign_in(site)
    ada.call(404, "GET", "/reminders/feed")


def test_each_new_way_in_sends_a_notice(site):
    ada = Owner(site)
    ada.call(201, "POST", "/api-keys", {"name": "job"})
    ada.call(201, "POST", "/users/me/app-passwords", {"name": "app", "password": PASSWORD})
    ada.link_identity(ada.name)
    ada.call(201, "POST", "/reminders/feed")
    ada.call(201, "PUT", "/users/me/webhook", {"url": f"http://127.0.0.1:{site.port}/hook"})
    ada.call(204, "PUT", "/users/me/password", {"old": PASSWORD, "new": PASSWORD})
    expect(site.post("login", login=ada.name, password=PASSWORD, code=ada.enrol()[0]), 200)
    ada.call(200, "PUT", "/users/me/username", {"username": "renamed"})
    subjects = {"api_key": "An API key was created", "app_password": "An app password was created",
                "identity": "A sign-in method was added", "calendar_feed": "A calendar feed was created",
                "account_webhook": "A webhook was set up", "password": "Your password was changed",
                "second_factor": "Two-factor authentication was turned on"}
    for subject in *subjects.values(), "A recovery code was used", "Your username was changed":
        ada.notice(subject)
    assert {one["name"] for one in ada.items("/auth/credential-types") if one["sends_notice"]} == set(subjects)
    ada.delete_account()
    assert "Hello renamed," in ada.notice("Your account was deleted")


@pytest.mark.parametrize("guessed, status", [("password", 200), ("code", 429)])
def test_a_reset_ends_a_lockout_by_passwords_but_not_one_by_codes(site, guessed, status):
    ada = Owner(site)
    right = {"login": ada.name, "password": PASSWORD, "code": ada.enrol()[0]}
    assert [site.post("login", **right | {guessed: "a guess"}).status for _ in range(21)] == [401] * 20 + [429]
    expect(site.post("password", token=ada.reset_token(), new=NEW_PASSWORD), 204)
    expect(site.post("login", **right | {"password": NEW_PASSWORD}), status)


def test_a_recent_sign_in_stands_for_a_missing_password(site):
    site.directory.add_user("grace")
    grace = site.client(site.sign_in_by_ldap("grace").json["access_token"])
    advance(site, minutes=11)
    assert grace.post(FACTOR, {}).code == "recent_sign_in_required"
    grace = site.client(site.sign_in_by_ldap("grace").json["access_token"])
    code = totp(expect(grace.post(FACTOR, {}), 201)["secret"], now_ms(site) / 1000)
    recovery = expect(grace.post(FACTOR + "/confirm", {"code": code}), 200)["recovery_codes"]
    assert site.sign_in_by_ldap("grace").code == "second_factor_required"
    assert grace.post(FACTOR + "/disable", {"code": "a guess"}).code == "invalid_code"
    expect(grace.post(FACTOR + "/disable", {"code": recovery[0]}), 204)
    assert Owner(site, verifies=False).invalid("POST", "/users/me/second-factor", {}) == ("/password", "required")


def test_imports_are_listed_as_sources_of_passwords(site):
    sources = {one["name"]: one["created_by"] for one in Owner(site, verifies=False).items("/auth/credential-types")}
    assert {"import_users", "import_records", "make_first_administrator"} <= set(sources["password"])


def test_sign_in_codes_are_off_by_default(site):
    assert "--email-sign-in" in expect(site.post("code", email="ada@example.org"), 409)["detail"]
    expect(site.post("code/session", email="ada@example.org", code="12345678"), 409)


def test_a_full_disk_refuses_no_new_password():
    with credential_site() as site:
        ada = Owner(site)
        site.stop()
        site.start("--disk-reserve-mib", "1000000")
        ada.sign_in(site)
        wait("the disk is full", lambda: ada.client.post("/v1/reminders", {"title": "a"}).status == 507)
        ada.call(204, "PUT", "/users/me/password", {"old": PASSWORD, "new": NEW_PASSWORD})
        expect(site.post("password", token=ada.reset_token(), new=PASSWORD, revoke_credentials=True), 204)
        ada.sign_in(site)
