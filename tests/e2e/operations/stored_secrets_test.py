"""Every stored secret survives a rotation of the cluster secret, whatever its state."""
import contextlib

import pytest

from authenticator import App
from chat_users import PASSWORD, Community, User
from frozen import FreezableNode
from harness import Node, wait
from harness.cli import belfry, operate
from harness.hooks import settle
from secret_files import NEW, NEWER, OLD, counts, give, report, wait_complete
from webhook_receiver import LOOPBACK, Receiver, signature

FIRST, SECOND = "whsec_" + "A" * 32, "whsec_" + "B" * 32
WEBHOOKS = ("/topics/t/groups/g/webhook", "/users/me/webhook")
PAUSED = ("--disable-operations", "rotation.reseal")
UNREADABLE = "belfry_stored_secrets_unreadable"
HOUR_MS = 3_600_000


@pytest.fixture
def node():
    with contextlib.closing(Node("--partitions", "2", "--limits", "off", *LOOPBACK)) as node:
        yield give(node, OLD).start()


@pytest.fixture
def receiver():
    with contextlib.closing(Receiver()) as receiver:
        yield receiver


def signing_keys(node):
    return len(node.client().get("/.well-known/jwks.json").json["keys"])


def rotate(node, old, new, *flags):
    give(node, new, old).start(*flags)
    wait("a new signing key", lambda: signing_keys(node) == 2)
    settle(node)
    give(node, new).start()


def put_webhook(user, path, receiver):
    user.call(201, "PUT", path, {"url": receiver.url, "secret": FIRST, "retry_ms": HOUR_MS})
    user.call(200, "PUT", path, {"url": receiver.url, "secret": SECOND, "overlap_ms": HOUR_MS})


@pytest.mark.parametrize("path", WEBHOOKS)
def test_a_disabled_webhook_keeps_both_secrets(node, receiver, path):
    def trigger():
        ada.call(201, "POST", "/topics/t/messages", {"messages": [{"body": "x"}]})
        reminder = ada.call(201, "POST", "/reminders", {"title": "x", "due_at": "2199-01-01T00:00:00Z"})
        ada.call(200, "POST", f"/reminders/{reminder['id']}/snooze", {"for_ms": 1})
    ada = User(node)
    ada.call(201, "PUT", "/topics/t", {})
    put_webhook(ada, path, receiver)
    receiver.answer = lambda _: 410
    trigger()
    disabled = wait("it is disabled", lambda: "disabled_at" in (webhook := ada.get(path)) and webhook)
    rotate(node, OLD, NEW)
    ada.sign_in(node)
    assert ada.get(path) == disabled
    receiver.answer, receiver.requests = lambda _: 204, []
    ada.call(200, "PUT", path, {"url": receiver.url})
    trigger()
    wait("an attempt", lambda: receiver.requests or "failure" in ada.get(path))
    assert "failure" not in ada.get(path)
    _, headers, body = receiver.requests[0]
    assert set(headers["webhook-signature"].split()) == {signature(key, headers, body) for key in (FIRST, SECOND)}


def test_channel_webhooks_show_their_addresses_after_two_rotations(node):
    """There are more of them than one command takes."""
    ada = User(node)
    community = Community(ada)
    paths = [f"/channels/{community.channel(f'c{n}')}/webhooks" for n in range(21)]
    made = [ada.call(201, "POST", path, {"name": "w"})["address"] for path in paths for _ in range(10)]
    rotate(node, OLD, NEW)
    rotate(node, NEW, NEWER)
    ada.sign_in(node)
    assert [webhook.get("address") for path in paths for webhook in ada.items(path)] == made
    assert counts(report(node), "current") == {"channel_webhooks": 210}
    assert node.log_text().count("channel_webhooks_resealed") == 4


def test_a_rotation_is_undone(node):
    give(node, NEW, OLD).start()
    wait("a new signing key", lambda: signing_keys(node) == 2)
    give(node, OLD, NEW).start()
    wait("another signing key", lambda: signing_keys(node) == 3, 5)
    User(give(node, OLD).start())


def test_the_command_counts_every_kind_and_a_line_that_went_too_early_is_put_back(node, receiver):
    ada = User(node)
    ada.call(201, "PUT", "/topics/t", {})
    ada.call(201, "POST", f"/channels/{Community(ada).general}/webhooks", {"name": "w"})
    unconfirmed = ada.call(201, "POST", "/users/me/second-factor", {"password": PASSWORD})["secret"]
    for signing in (True, False):
        ada.call(201, "POST", "/api-keys", {"name": "k", "signing": signing})
    ada.get("/push/key")
    for path in WEBHOOKS:
        put_webhook(ada, path, receiver)
    each = {item["name"]: 1 for item in report(node)["stored"]}
    ada.call(403, "GET", "/cluster/rotation")
    operate(node, "admin", ada.name)

    give(node, NEW, OLD).start(*PAUSED)
    wait("a new signing key", lambda: signing_keys(node) == 2)
    assert counts(report(node), "pending") == each
    assert "Pending values need an old secret" in belfry("rotation", "--data", node.data, status=1).stdout

    User(give(node, NEW).start()).call(201, "PUT", WEBHOOKS[1], {"url": receiver.url})
    found = wait_complete(give(node, NEWER, NEW).start())  # unreadable values hold up no others
    assert (counts(found, "unreadable"), counts(found, "current")) == (each, {"event_webhooks": 1})
    assert "No node can open" in operate(node, "rotation")
    wait("the alert's metric counts all but the channel webhook", lambda: node.metric(UNREADABLE) == len(each) - 1)

    wait_complete(give(node, NEWER, OLD).start())
    ada.sign_in(give(node, NEWER).start())
    assert counts(ada.get("/cluster/rotation"), "current") == each | {"event_webhooks": 2}
    ada.call(200, "POST", "/users/me/second-factor/confirm", {"code": App(unconfirmed).code()})


def test_an_unreadable_value_is_counted_until_it_is_deleted(receiver):
    with contextlib.closing(FreezableNode("--partitions", "1", *LOOPBACK)) as node:
        ada = User(give(node, OLD).start())
        ada.call(201, "PUT", WEBHOOKS[1], {"url": receiver.url})
        rotate(node, OLD, NEW, *PAUSED)
        wait("it is counted", lambda: node.metric(UNREADABLE) == 1)
        ada.sign_in(node)
        ada.call(204, "DELETE", WEBHOOKS[1])
        with node.frozen():
            node.step(60_000)
        wait("the next pass finds none", lambda: node.metric(UNREADABLE) == 0)
