"""A rotation of the cluster secret covers every secret that release 0.3.0 stored."""
import contextlib

import pytest

from authenticator import App
from chat_users import PASSWORD, Community, User
from harness import Node, free_ports, wait
from harness.hooks import settle
from releases import release_binary
from secret_files import NEW, OLD, counts, give, wait_complete
from sqs import Request, Signer
from webhook_receiver import LOOPBACK, Receiver, signature

pytestmark = [pytest.mark.release, pytest.mark.old_releases]

WEBHOOK_SECRETS = "whsec_" + "A" * 32, "whsec_" + "B" * 32


def enrol(node):
    user = User(node)
    user.app = App(user.call(201, "POST", "/users/me/second-factor", {"password": PASSWORD})["secret"])
    user.key = user.call(201, "POST", "/api-keys", {"name": "k", "signing": True})
    return user


def confirm_factor(node, user):
    user.sign_in(node)
    user.call(200, "POST", "/users/me/second-factor/confirm", {"code": user.app.code()})


def test_every_secret_is_kept():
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

        give(node, NEW, OLD).binary = None
        assert counts(wait_complete(node.start()), "current") == stored | {"channel_webhooks": 1}
        settle(node)
        give(node, NEW).start()
        for user in ada, bob:
            confirm_factor(node, user)
            assert Request(port, Signer(user.key), "ListQueues").send().status == 200
        ada.client = node.client(ada.client.token)
        ada.call(201, "POST", "/topics/t/messages", {"messages": [{"body": "x"}]})
        _, headers, body = wait("a delivery", lambda: receiver.requests)[0]
        assert set(headers["webhook-signature"].split()) == {signature(key, headers, body) for key in WEBHOOK_SECRETS}
