"""Credentials that 0.4.0 has created, on three nodes after the upgrade."""
import contextlib

import pytest
from chat_users import PASSWORD, Community, User
from credential_site import next_mailed
from harness import Cluster
from harness.client import expect
from releases import release_binary
from strict_smtp import StrictSmtp
from upgrading import upgrade_at_once

ADDRESS, REVOKE = "ada@example.net", "/users/me/credentials/revoke"


def post(node, status, path, **body):
    return expect(node.client().post("/v1/auth/" + path, body), status)


@pytest.mark.old_releases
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
        ada.call(201, "POST", "/reminders/feed")
        older = post(last, 200, "login", login=ada.name, password=PASSWORD)
        upgrade_at_once(cluster, "--email-sign-in", "--session-idle-s", "20m")
        older = post(last, 200, "refresh", refresh_token=older["refresh_token"])
        assert older["expires_in"] == 600
        code = next_mailed(smtp, ADDRESS, r"code is (\d+)", lambda: post(first, 204, "code", email=ADDRESS))
        by_code = post(last, 200, "code/session", email=ADDRESS, code=code)
        ada.client = last.client(older["access_token"])
        ada.call(204, "POST", REVOKE, {"password": PASSWORD})
        assert [last.client(one).get("/v1/reminders").status for one in (key, by_code["access_token"])] == [401, 401]
        assert ada.items(webhooks) == ada.items("/api-keys") == []
        ada.call(404, "GET", "/reminders/feed")
