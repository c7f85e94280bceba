"""The rotation of the cluster secret that release 0.3.0 documents works while the upgrade from it is unfinished."""
import contextlib
import re

import pytest

from authenticator import App
from chat_users import PASSWORD, Community, User
from harness import Cluster, Node, free_ports, wait
from harness.cli import operate
from harness.hooks import settle
from releases import release_binary
from secret_files import NEW, OLD, counts, give, wait_complete
from sqs import Request, Signer
from webhook_receiver import LOOPBACK, Receiver, signature

pytestmark = [pytest.mark.release, pytest.mark.needs("history")]

WEBHOOK_SECRETS = "whsec_" + "A" * 32, "whsec_" + "B" * 32


def audited(*nodes):
    """The counts in the audit log's lines, by kind of value."""
    lines = re.findall(r'"(\w+)_resealed".*"detail":"(\d+)"', "".join(node.log_text() for node in nodes))
    return [(name, int(count)) for name, count in lines]


def enrol(node):
    user = User(node)
    user.app = App(user.call(201, "POST", "/users/me/second-factor", {"password": PASSWORD})["secret"])
    user.key = user.call(201, "POST", "/api-keys", {"name": "k", "signing": True})
    return user


def confirm_factor(node, user):
    user.sign_in(node)
    user.call(200, "POST", "/users/me/second-factor/confirm", {"code": user.app.code()})


def test_a_held_node_keeps_every_secret_and_can_roll_back():
    port, = free_ports(1)
    flags = "--partitions", "1", "--limits", "off", "--listen", f"127.0.0.1:{port},facade=sqs", *LOOPBACK
    with contextlib.closing(Node(*flags, binary=release_binary("0.3.0"))) as node, \
            contextlib.closing(Receiver()) as receiver:
        give(node, OLD).start()
        ada, bob = enrol(node), enrol(node)
        ada.get("/push/key")
        ada.call(201, "POST", f"/channels/{Community(ada).general}/webhooks", {"name": "w"})
        ada.call(201, "PUT", "/topics/t", {})
        for user, path in (ada, "/topics/t/groups/g/webhook"), (bob, "/users/me/webhook"):
            for status, secret in zip((201, 200), WEBHOOK_SECRETS):
                user.call(status, "PUT", path, {"url": receiver.url, "secret": secret, "overlap_ms": 3_600_000})
        stored = {"second_factors": 2, "api_keys": 2, "push_keys": 1, "topic_webhooks": 1, "event_webhooks": 1,
                  "topic_webhooks_previous": 1, "event_webhooks_previous": 1}
        operate(node, "upgrade", "hold")

        give(node, NEW, OLD).binary = None
        node.start()
        wait("a new signing key", lambda: len(node.client().get("/.well-known/jwks.json").json["keys"]) == 2)
        settle(node)
        for user, binary in (ada, None), (bob, release_binary("0.3.0")):
            give(node, NEW).binary = binary
            confirm_factor(node.start(), user)
            assert Request(port, Signer(user.key), "ListQueues").send().status == 200
        assert sorted(audited(node)) == sorted(stored.items())
        ada.client = node.client(ada.client.token)
        ada.call(201, "POST", "/topics/t/messages", {"messages": [{"body": "x"}]})
        _, headers, body = wait("a delivery", lambda: receiver.requests)[0]
        assert set(headers["webhook-signature"].split()) == {signature(key, headers, body) for key in WEBHOOK_SECRETS}

        give(node, NEW, OLD).binary = None
        settle(node.start())
        operate(node, "upgrade", "finish")
        assert counts(wait_complete(node), "current") == stored | {"channel_webhooks": 1}


@pytest.mark.failover
def test_upgraded_leaders_do_not_wait_for_a_node_that_reports_no_secrets():
    with Cluster(3, "--partitions", "1", "--limits", "off", start=False) as cluster:
        old, *upgraded = (give(node, OLD, NEW) for node in cluster.nodes)
        old.binary = release_binary("0.3.0")
        cluster.start()
        ada = enrol(old)
        for node in upgraded:
            give(node, NEW, OLD)
        cluster.start()
        operate(old, "drain", old.identity())
        cluster.wait("both values are re-encrypted",
                     lambda: dict(audited(*upgraded)) == {"second_factors": 1, "api_keys": 1})
        confirm_factor(upgraded[0], ada)
