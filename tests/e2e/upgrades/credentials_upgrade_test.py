"""Credentials that 0.4.0 has created, on three nodes: while the upgrade is held, and after it."""
import contextlib

import pytest
from account_links import NEW_PASSWORD
from chat_users import PASSWORD, Community, User
from credential_site import next_mailed
from harness import Cluster
from harness.cli import operate
from harness.client import expect
from releases import release_binary
from strict_smtp import StrictSmtp

ADDRESS, REVOKE = "ada@example.net", "/users/me/credentials/revoke"


def upgrade(cluster, i):
    cluster.stop(i)
    cluster.nodes[i].binary = None
    cluster.nodes[i].flags += ["--email-sign-in", "--session-idle-s", "20m"]
    cluster.start()


def post(node, status, path, **body):
    return expect(node.client().post("/v1/auth/" + path, body), status)


def check_held(new, old, smtp, ada):
    ada.sign_in(new)
    assert ada.call(503, "POST", REVOKE, {"password": PASSWORD})["code"] == "upgrading"
    assert post(new, 503, "code", email=ADDRESS)["code"] == "upgrading"
    assert not ada.get("/auth/options").get("email_sign_in")
    ada.call(201, "POST", "/api-keys", {"name": "held"})
    ada.call(201, "POST", "/reminders/feed")
    token = next_mailed(smtp, ADDRESS, r"#password=([\w-]+)", lambda: post(new, 204, "forgot", email=ADDRESS))
    post(new, 503, "password", token=token, new=NEW_PASSWORD, revoke_credentials=True)
    post(new, 204, "password", token=token, new=PASSWORD)
    session = post(new, 200, "login", login=ada.name, password=PASSWORD)
    assert session["expires_in"] == 900
    lists = [node.client(session["access_token"]).items("/v1/auth/sessions") for node in (new, old)]
    assert lists[0] == lists[1]


@pytest.mark.needs("history")
def test_older_credentials_can_be_revoked_once_the_upgrade_is_finished():
    with contextlib.closing(StrictSmtp()) as smtp, Cluster(
            3, "--partitions", "3", "--public-url", "https://belfry.example", "--mail-from", "bell@belfry.example",
            "--smtp-url", f"smtp://127.0.0.1:{smtp.port}", start=False) as cluster:
        for node in cluster.nodes:
            node.binary = release_binary("0.4.0")
        cluster.start()
        cluster.wait_upgraded()
        first, _, last = cluster.nodes
        ada = User(first)
        post(first, 204, "email", token=next_mailed(smtp, ADDRESS, r"#email=([\w-]+)", lambda: ada.call(
            204, "PUT", "/users/me/email", {"email": ADDRESS, "password": PASSWORD})))
        key = ada.call(201, "POST", "/api-keys", {"name": "job"})["key"]
        webhooks = f"/channels/{Community(ada).general}/webhooks"
        ada.call(201, "POST", webhooks, {"name": "ci"})
        operate(first, "upgrade", "hold")
        upgrade(cluster, 0)
        upgrade(cluster, 1)
        check_held(first, last, smtp, ada)
        older = post(last, 200, "login", login=ada.name, password=PASSWORD)
        upgrade(cluster, 2)
        operate(first, "upgrade", "finish", "--yes")
        cluster.wait_upgraded()
        older = post(last, 200, "refresh", refresh_token=older["refresh_token"])
        assert older["expires_in"] == 600
        code = next_mailed(smtp, ADDRESS, r"code is (\d+)", lambda: post(first, 204, "code", email=ADDRESS))
        by_code = post(last, 200, "code/session", email=ADDRESS, code=code)
        ada.client = last.client(older["access_token"])
        ada.call(204, "POST", REVOKE, {"password": PASSWORD})
        assert [last.client(one).get("/v1/reminders").status for one in (key, by_code["access_token"])] == [401, 401]
        assert ada.items(webhooks) == ada.items("/api-keys") == []
        ada.call(404, "GET", "/reminders/feed")
