"""The account rules on three nodes, after an upgrade from 0.4.0."""
import contextlib

import pytest
from accounts import PASSWORD, administrator
from harness import Cluster, wait
from harness.client import ok
from mail_server import MailServer
from releases import release_binary
from upgrading import upgrade_at_once

RESEND = "/v1/users/me/email/verification"


def drain(root):
    wait("no email waits", lambda: all(mail["status"] == "given_up" for mail in root.items("/v1/mails")))


def check_mail_limit(cluster, smtp, root):
    addresses, users = [f"eve+{i}@example.org" for i in range(3)], []
    for i, node in enumerate(cluster.nodes):
        body = {"username": f"eve{i}", "email": addresses[i], "password": PASSWORD}
        users.append(node.client(ok(node.client().post("/v1/auth/signup", body))["access_token"]))
    for _ in range(10):
        drain(root)
        for user in users:
            ok(user.post(RESEND))
    drain(root)
    assert [len(smtp.to(address)) for address in addresses] == [10, 10, 10]


@pytest.mark.old_releases
def test_limits_cover_older_data_and_hold_across_nodes():
    flags = "--partitions", "3", "--limits", "read=off", "--quotas", "storage-mib=1"
    with contextlib.closing(MailServer()) as smtp, Cluster(3, *flags, *smtp.flags, start=False) as cluster:
        for node in cluster.nodes:
            node.binary = release_binary("0.4.0")
        cluster.start()
        cluster.wait_upgraded()
        root, ada = administrator(cluster.nodes[0]), cluster.signup(0, "ada")
        drain(root)
        channels = f"/v1/spaces/{ok(ada.post('/v1/spaces', {'name': 'Garden'}))['id']}/channels"
        ok(ada.post(channels, {"name": "roses", "topic": "x" * 3000}))
        upgrade_at_once(cluster, "--require-verified-email")
        root = cluster.at(0, root)
        assert cluster.at(1, ada).get("/v1/reminders").code == "email_unverified"
        wait("the older channel counts", lambda: any(
            item["bytes"] >= item.get("community_bytes", 0) > 3000 for item in root.items("/v1/cluster/storage")))
        check_mail_limit(cluster, smtp, root)
