"""Web Push against a local push service: what is sent to whom, the service's responses, and subscriptions."""
import contextlib

import pytest
from harness import Node, wait
from harness.cli import operate
from harness.hooks import advance, settle
from push_device import FLAGS, Device, names
from push_service import encode
from shared_fixtures import node_fixture
from strict_receivers import DISCONNECT, reply

SUBSCRIPTIONS = "/v1/push/subscriptions"

node = node_fixture(*FLAGS, "--public-url", "https://belfry.example")


@pytest.fixture
def devices(node):
    with contextlib.ExitStack() as stack:
        yield lambda name=None: stack.enter_context(contextlib.closing(Device(node, name)))


def records(node, table):
    settle(node)
    return node.holder.metrics().total("belfry_records", kind=table)


# ---- what is sent ----

def test_a_reminder_reaches_each_device_of_its_creator_and_assignee(devices):
    phone, stranger, *assignees = (devices() for _ in range(5))
    laptop = devices(phone.name)
    for assignee in assignees:
        made = phone.remind(assignee.name, content='"\x01😀' * 5000, assignee=assignee.name)
        assert assignee.wait_for(assignee.name) == [assignee.name]
    assert phone.wait_for(made["title"]) == laptop.wait_for(made["title"]) == [one.name for one in assignees]
    post = phone.service.posts[-1]
    assert post.json == {"type": "reminder", "id": made["id"], "title": made["title"], "body": made["content"][:200],
                         "due_at": made["due_at"]}
    assert post.headers["Urgency"] == "high" and 86000 < int(post.headers["TTL"]) <= 86400
    assert phone.service.claims["sub"] == "https://belfry.example"
    assert stranger.service.posts == []


say, bodies_until, community = Device.say, Device.bodies_until, Device.community


def test_direct_messages_are_pushed_unless_own_muted_or_blocked(node, devices):
    ada, bob, cleo = devices(), devices(), devices()
    pair = bob.call("POST", "/direct", {"usernames": [ada.name]})["id"]
    first = say(bob, pair, "hello")
    bodies_until(ada, "hello")
    assert ada.service.received() == [
        {"type": "message", "id": first["id"], "title": bob.name, "body": "hello", "channel": pair}]
    group = bob.call("POST", "/direct", {"usernames": [ada.name, cleo.name]})["id"]
    ada.call("PUT", f"/channels/{pair}/notifications", {"level": "nothing"})
    ada.call("PUT", f"/channels/{group}/notifications", {"level": "mentions"})
    ada.call("PUT", f"/users/{cleo.name}/block")
    settle(node)
    say(bob, pair, f"muted @{ada.name}")
    say(bob, group, "no mention")
    say(cleo, group, f"blocked @{ada.name}")
    settle(node)
    say(bob, group, f"last @{ada.name}")
    assert bodies_until(ada, f"last @{ada.name}") == ["hello", f"last @{ada.name}"]
    assert [payload["title"] for payload in bob.service.received()] in ([], [cleo.name])


def test_mentions_by_name_and_of_everyone_are_pushed_once(node, devices):
    owner, ada, muted, outsider = (devices() for _ in range(4))
    space, channel = community(owner, ada, muted)
    muted.call("PUT", f"/spaces/{space}/notifications", {"level": "nothing"})
    say(owner, channel, "no mention")
    texts = [f"@{ada.name} @{muted.name} @{outsider.name}", "@everyone", f"@everyone and @{ada.name}", "edited"]
    for text in texts[:3]:
        message = say(owner, channel, text)
        bodies_until(ada, text)
    assert ada.service.received()[-1] == {"type": "mention", "id": message["id"], "title": owner.name, "body": texts[2],
                                          "channel": channel, "space": space}
    texts[3] += " @" + ada.name
    owner.call("PATCH", f"/channels/{channel}/messages/{say(owner, channel, 'draft')['id']}", {"text": texts[3]})
    assert bodies_until(ada, texts[3]) == texts
    assert owner.service.posts == muted.service.posts == outsider.service.posts == []


def test_a_webhooks_message_names_the_webhook(node, devices):
    owner, ada = devices(), devices()
    _, channel = community(owner, ada)
    webhook = owner.call("POST", f"/channels/{channel}/webhooks", {"name": owner.name})
    node.client().post(webhook["address"][webhook["address"].index("/v1/"):], {"text": "@" + ada.name})
    bodies_until(ada, "@" + ada.name)
    assert ada.service.received()[-1]["webhook"] == webhook["id"]


def test_what_is_read_deleted_or_hidden_while_it_waits_is_not_pushed(node, devices):
    ada, bob = devices(), devices()
    space, channel = community(bob, ada)
    pair = bob.call("POST", "/direct", {"usernames": [ada.name]})["id"]
    ada.service.replies.append(reply(429, Retry_After=3600))
    say(bob, pair, "refused")
    wait("the refusal is noted", ada.failure)
    ada.call("PUT", f"/channels/{pair}/read", {"message": say(bob, pair, "read")["id"]})
    bob.call("DELETE", f"/channels/{pair}/messages/{say(bob, pair, 'deleted')['id']}")
    say(bob, channel, f"secret @{ada.name}")
    ada.call("DELETE", f"/spaces/{space}/members/me")
    settle(node)
    say(bob, pair, "last")
    advance(node, hours=1)
    settle(node)
    assert bodies_until(ada, "last") == ["refused", "last"] and len(ada.service.posts) == 2


@pytest.mark.needs("time")
@pytest.mark.release
def test_everyone_reaches_more_subscribers_than_one_step_takes():
    with contextlib.closing(Node(*FLAGS, "--partitions", "1")) as node, \
            contextlib.closing(Device(node.start())) as owner:
        space, channel = community(owner)
        for _ in range(105):
            member = node.signup(next(names))
            assert member.post(f"/v1/spaces/{space}/join").status < 300
            assert member.post(SUBSCRIPTIONS, owner.service.subscription()).status == 201
        settle(node)
        say(owner, channel, "@everyone")
        wait("all are pushed", lambda: len(owner.service.posts) >= 105, timeout=60)
        settle(node)
        assert len(owner.service.posts) == 105
        operate(node, "admin", owner.name)
        assert node.login(owner.name).delete("/v1/push/key").status == 204
        wait("all subscriptions end with their key", lambda: records(node, "push_subscriptions") == 0)


# ---- the service's responses ----

@pytest.mark.parametrize("status", (404, 410))
def test_a_subscription_that_is_gone_is_removed(devices, status):
    phone = devices()
    laptop = devices(phone.name)
    phone.service.default = reply(status)
    phone.remind("first")
    wait("the subscription goes", lambda: phone.subscriptions() == [laptop.subscription])
    phone.remind("second")
    assert laptop.wait_for("second") == ["first", "second"]
    assert phone.service.titles() == ["first"]


def test_after_413_a_brief_message_is_tried_once(devices):
    phone = devices()
    phone.service.replies += [reply(413), reply(201), reply(413), reply(413)]
    phone.remind("a" * 100, content="long")
    phone.wait_for("a" * 40)
    phone.remind("b")
    wait("the refusal is noted", phone.failure)
    assert phone.failure() == "the push service responded with status 413"
    phone.remind("c")
    phone.wait_for("c")
    assert [(post.json["title"], post.json.get("body")) for post in phone.service.posts] == [
        ("a" * 100, "long"), ("a" * 40, None), ("b", None), ("b", None), ("c", None)]
    assert phone.failure() is None


def test_429_pauses_one_subscription_for_its_retry_after(node, devices):
    phone = devices()
    laptop = devices(phone.name)
    phone.service.replies.append(reply(429, Retry_After=7200))
    phone.remind("first")
    wait("the refusal is noted", phone.failure)
    handled = phone.remind("handled meanwhile")
    laptop.wait_for("handled meanwhile")
    phone.remind("last")
    laptop.wait_for("last")
    phone.call("PATCH", "/reminders/" + handled["id"], {"completed": True})
    advance(node, hours=1)
    settle(node)
    assert len(phone.service.posts) == 1
    advance(node, hours=1)
    settle(node)
    assert phone.wait_for("last") == ["first", "last"]
    assert [post.json["title"] for post in phone.service.posts] == ["first", "first", "last"]
    assert int(phone.service.posts[1].headers["TTL"]) <= 22 * 3600


def test_a_failing_service_is_asked_again_for_a_day(node, devices):
    phone = devices()
    phone.service.replies += [DISCONNECT, reply(503)]
    phone.remind("late")
    wait("the third attempt", lambda: advance(node, seconds=3) or settle(node) or len(phone.service.posts) == 3)
    phone.service.replies.append(reply(503, Retry_After=10 ** 9))
    phone.remind("too late")
    wait("the failure is noted", lambda: len(phone.service.posts) == 4 and phone.failure())
    advance(node, hours=25)
    assert records(node, "push_outbox") == 0
    assert len(phone.service.posts) == 4


def test_an_address_that_webhooks_may_not_use_gets_nothing():
    with contextlib.closing(Node("--partitions", "2")) as node, contextlib.closing(Device(node.start())) as phone:
        phone.remind("private")
        assert wait("the refusal is noted", phone.failure) == "the server's address is not public"
        assert (phone.service.posts, phone.service.faults) == ([], [])


# ---- subscriptions ----

def test_a_session_has_one_subscription_which_only_its_account_sees(devices):
    phone, stranger = devices(), devices()
    path = f"{SUBSCRIPTIONS}/{phone.subscription['id']}"
    again = phone.client.post(SUBSCRIPTIONS, phone.service.subscription())
    assert (again.status, again.json) == (200, phone.subscription) and phone.client.get(path).json == again.json
    assert set(again.json) == {"id", "session", "endpoint", "created_at"}
    assert (stranger.client.get(path).status, stranger.client.delete(path).status) == (404, 404)
    laptop = devices(phone.name)
    moved = phone.call("POST", "/push/subscriptions", laptop.service.subscription())
    assert phone.subscriptions() == [moved]
    laptop.call("DELETE", "/push/subscriptions/" + moved["id"])
    assert phone.subscriptions() == []


def test_bad_subscriptions_are_refused(devices):
    phone = devices()
    good = phone.service.subscription()
    off_the_curve = encode(phone.service.point[:-1] + bytes([phone.service.point[-1] ^ 1]))
    for pointer, change in (("/endpoint", {"endpoint": good["endpoint"].replace("http:", "ftp:")}),
                            ("/keys/p256dh", {"keys": {**good["keys"], "p256dh": off_the_curve}}),
                            ("/keys/p256dh", {"keys": {"auth": good["keys"]["auth"]}}),
                            ("/keys/auth", {"keys": {**good["keys"], "auth": "c2hvcnQ"}})):
        response = phone.client.post(SUBSCRIPTIONS, good | change)
        assert (response.status, response.json["errors"][0]["pointer"]) == (422, pointer)
    assert phone.subscriptions() == [phone.subscription]


def test_a_subscription_ends_with_its_session_or_account(node, devices):
    before = records(node, "push_subscriptions")
    phone = devices()
    signed_out, ended, idle = (devices(phone.name) for _ in range(3))
    signed_out.call("POST", "/auth/logout")
    phone.call("DELETE", "/auth/sessions/" + ended.subscription["session"])
    assert records(node, "push_subscriptions") == before + 2
    phone.call("DELETE", "/push/subscriptions/" + idle.subscription["id"])
    phone.remind("only here")
    phone.wait_for("only here")
    assert records(node, "push_subscriptions") == before + 1
    assert signed_out.service.posts == ended.service.posts == idle.service.posts == []
    phone.service.default = reply(503)
    phone.remind("waits")
    wait("the failure is noted", phone.failure)
    phone.call("POST", "/users/me/deletion", {"password": "correct horse"})
    assert (records(node, "push_subscriptions"), records(node, "push_outbox")) == (before, 0)
