"""The account rules on three nodes, beside a node of 0.4.0 and after the upgrade."""
import contextlib

import pytest
from accounts import PASSWORD, administrator
from harness import Cluster, wait
from harness.cli import operate
from harness.client import ok
from mail_server import MailServer, token
from releases import release_binary

RESEND = "/v1/users/me/email/verification"


def upgrade(cluster, i):
    cluster.stop(i)
    cluster.nodes[i].binary = None
    cluster.nodes[i].flags += ["--require-verified-email", "--count-communities"]
    cluster.start()


def drain(root):
    wait("no email waits", lambda: all(mail["status"] == "given_up" for mail in root.items("/v1/mails")))


def check_held(cluster, smtp, root, ada):
    """Verification is required already. Emails are not counted yet."""
    assert ada.get("/v1/reminders").code == "email_unverified"
    for sent in range(2, 12):
        ok(ada.post(RESEND))
        smtp.wait("ada@example.org", sent)
    ok(cluster.at(2, ada).post("/v1/auth/email", {"token": token(smtp.wait("ada@example.org", 11), "email")}))
    ok(root.put("/v1/users/ada/email", {"email": "ada@example.org"}))
    assert ok(cluster.at(2, ada).get("/v1/users/me/email"))["verified"]
    channels = f"/v1/spaces/{ok(ada.post('/v1/spaces', {'name': 'Garden'}))['id']}/channels"
    ok(ada.post(channels, {"name": "roses", "topic": "x" * 3000}))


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


@pytest.mark.needs("history")
def test_limits_wait_for_the_upgrade_and_then_hold_across_nodes():
    flags = "--partitions", "3", "--limits", "read=off", "--quotas", "storage-mib=1"
    with contextlib.closing(MailServer()) as smtp, Cluster(3, *flags, *smtp.flags, start=False) as cluster:
        for node in cluster.nodes:
            node.binary = release_binary("0.4.0")
        cluster.start()
        cluster.wait_upgraded()
        root, ada = administrator(cluster.nodes[0]), cluster.signup(0, "ada")
        drain(root)
        operate(cluster.nodes[0], "upgrade", "hold")
        upgrade(cluster, 0)
        upgrade(cluster, 1)
        root, ada = cluster.at(0, root), cluster.at(1, ada)
        check_held(cluster, smtp, root, ada)
        upgrade(cluster, 2)
        operate(cluster.nodes[0], "upgrade", "finish", "--yes")
        cluster.wait_upgraded()
        wait("the older channel counts", lambda: any(
            item["bytes"] >= item.get("community_bytes", 0) > 3000 for item in root.items("/v1/cluster/storage")))
        check_mail_limit(cluster, smtp, root)
