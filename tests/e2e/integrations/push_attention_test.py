"""Which notifications are pushed when: requests, the level `all`, a user who is reading, and do-not-disturb."""
import contextlib
from datetime import datetime, timezone

import pytest
from harness import Node, wait
from harness.hooks import advance, now_ms, settle
from push_device import FLAGS, Device, names
from shared_fixtures import node_fixture
from strict_receivers import reply
from ws import Socket

QUIET = "/users/me/do-not-disturb"
VIEW = 0x40
WAITING = 256  # notifications of one subscription

node = node_fixture(*FLAGS)


@pytest.fixture
def devices(node):
    with contextlib.ExitStack() as stack:
        yield lambda name=None: stack.enter_context(contextlib.closing(Device(node, name)))


def in_hours(node, hours):
    return datetime.fromtimestamp(now_ms(node) // 1000 + hours * 3600, timezone.utc).isoformat()


def chat(one, other):
    return one.call("POST", "/direct", {"usernames": [other.name]})["id"]


def pause(device):
    """Makes what follows wait in the outbox until the clock has advanced by an hour."""
    device.service.replies.append(reply(429, Retry_After=3600))
    device.remind("pause")
    wait("the pause is noted", device.failure)


# ---- requests ----

def test_a_friend_request_and_an_assignment_are_pushed_once(node, devices):
    ada, bob = devices(), devices()
    for _ in range(2):
        bob.call("PUT", "/friends/" + ada.name)
    ada.wait_for(bob.name)
    made = bob.remind("Buy milk", in_s=10 ** 8, assignee=ada.name)
    ada.wait_for("Buy milk")
    bob.call("PATCH", "/reminders/" + made["id"], {"content": "two litres"})
    bob.call("POST", "/reminders", {"title": "undated", "assignee": ada.name})
    ada.wait_for("undated")
    request, assignment, undated = (post.json for post in ada.service.posts)
    assert request == {"type": "friend_request", "id": bob.call("GET", "/users/me")["id"], "title": bob.name}
    assert assignment == {"type": "assignment", "id": made["id"], "title": "Buy milk", "from": bob.name,
                          "due_at": made["due_at"]}
    assert "due_at" not in undated and bob.service.posts == []


def test_an_invitation_and_a_private_channel_by_member(node, devices):
    ada, bob = devices(), devices()
    space = bob.call("POST", "/spaces", {"name": "Garden"})["id"]
    invitation = bob.call("POST", f"/spaces/{space}/invitations", {"username": ada.name})["id"]
    ada.wait_for("Garden")
    assert ada.service.posts[0].json == {"type": "invitation", "id": invitation, "title": "Garden", "from": bob.name,
                                         "space": space}
    ada.call("POST", f"/spaces/{space}/invitations/{invitation}")
    closed = {"role": space, "deny": VIEW}
    admitted = {"role": ada.call("GET", "/users/me")["id"], "member": True, "allow": VIEW}
    hidden, shared = (bob.call("POST", f"/spaces/{space}/channels", {"name": name, "overrides": overrides})["id"]
                      for name, overrides in (("hidden", [closed]), ("shared", [closed, admitted])))
    for channel in hidden, shared:
        bob.call("POST", f"/channels/{channel}/messages", {"text": f"@{ada.name} <#{hidden}> <#{shared}>"})
    wait("the mention is pushed", lambda: len(ada.service.posts) > 1)
    settle(node)
    assert [(post.json["channel"], post.json["body"]) for post in ada.service.posts[1:]] == [
        (shared, f"@{ada.name} #… #shared")]


def test_requests_that_have_ended_meanwhile_are_not_pushed(node, devices):
    ada, accepted, blocked = devices(), devices(), devices()
    pause(ada)
    for other in accepted, blocked:
        other.call("PUT", "/friends/" + ada.name)
    blocked.call("POST", "/reminders", {"title": "spam", "assignee": ada.name})
    declined, done = (accepted.call("POST", "/reminders", {"title": "old", "assignee": ada.name}) for _ in range(2))
    settle(node)
    ada.call("PUT", "/friends/" + accepted.name)
    ada.call("PUT", f"/users/{blocked.name}/block")
    ada.call("POST", f"/reminders/{declined['id']}/decline")
    accepted.call("PATCH", "/reminders/" + done["id"], {"completed": True})
    accepted.call("POST", "/reminders", {"title": "last", "assignee": ada.name})
    settle(node)
    advance(node, hours=1)
    settle(node)
    assert ada.wait_for("last") == ["pause", "last"]


# ---- ordinary messages ----

def test_ordinary_messages_are_pushed_to_those_who_chose_all(node, devices):
    owner, by_channel, by_space, default, excepted, gone = (devices() for _ in range(6))
    space, channel = owner.community(by_channel, by_space, default, excepted, gone)
    private = owner.call("POST", f"/spaces/{space}/channels",
                         {"name": "private", "overrides": [{"role": space, "deny": VIEW}]})["id"]
    for member in owner, by_space, excepted, gone:
        member.call("PUT", f"/spaces/{space}/notifications", {"level": "all"})
    by_channel.call("PUT", f"/channels/{channel}/notifications", {"level": "all"})
    excepted.call("PUT", f"/channels/{channel}/notifications", {"level": "mentions"})
    gone.call("DELETE", f"/spaces/{space}/members/me")
    settle(node)
    owner.say(private, "secret")
    texts = ["one", "two", f"@{by_channel.name}", "@everyone", "last"]
    sent = [owner.say(channel, text) for text in texts]
    for member in by_channel, by_space:
        for text in texts:
            member.bodies_until(text)
        assert sorted(post.json["body"] for post in member.service.posts) == sorted(texts)
    post, = (post for post in by_space.service.posts if post.json["body"] == "one")
    assert post.json == {"type": "channel_message", "id": sent[0]["id"], "title": owner.name, "body": "one",
                         "channel": channel, "space": space, "channel_name": "news"}
    assert post.headers["Urgency"] == "normal"
    assert default.bodies_until("@everyone") == excepted.bodies_until("@everyone") == ["@everyone"]
    assert owner.service.posts == gone.service.posts == []


def test_a_full_outbox_drops_messages_before_a_reminder(node, devices):
    ada, bob = devices(), devices()
    talk = chat(bob, ada)
    pause(ada)
    for _ in range(WAITING):
        read = bob.say(talk, "chatter")
    ada.call("PUT", f"/channels/{talk}/read", {"message": read["id"]})
    bob.say(talk, "last")
    settle(node)
    advance(node, hours=1)
    settle(node)
    ada.bodies_until("last")
    assert [post.json["title"] for post in ada.service.posts] == ["pause", "pause", bob.name]


def test_a_timed_mute_returns_to_the_level_before(node, devices):
    owner, ada = devices(), devices()
    space, channel = owner.community(ada)
    path, listed = f"/channels/{channel}/notifications", f"/spaces/{space}/notification-settings"
    refused = ada.client.put("/v1" + path, {"level": "nothing", "afterwards": "all"})
    assert (refused.status, refused.json["errors"][0]["pointer"]) == (422, "/until")
    ada.call("PUT", f"/spaces/{space}/notifications", {"level": "nothing", "until": in_hours(node, 1)})
    muted = ada.call("PUT", path, {"level": "nothing", "until": in_hours(node, 1), "afterwards": "all"})
    assert ada.call("GET", listed)["items"][1] == {**muted, "about": channel}
    assert owner.call("GET", listed)["items"] == [] and devices().client.get("/v1" + listed).status == 403
    owner.say(channel, "muted")
    settle(node)
    advance(node, hours=2)
    assert ada.call("GET", listed)["items"] == [{"level": "all", "about": channel}]
    owner.say(channel, "heard")
    assert ada.bodies_until("heard") == ["heard"]


@pytest.mark.soak
@pytest.mark.release
def test_a_burst_in_a_large_community_reaches_everybody_with_fewer_notifications():
    members, messages = 105, 30
    with contextlib.closing(Node(*FLAGS)) as node, contextlib.closing(Device(node.start())) as owner:
        space, channel = owner.community()
        for _ in range(members):
            member = node.signup(next(names))
            assert member.post(f"/v1/spaces/{space}/join").status < 300
            assert member.put(f"/v1/spaces/{space}/notifications", {"level": "all"}).status == 200
            assert member.post("/v1/push/subscriptions", owner.service.subscription()).status == 201
        settle(node)
        for number in range(messages):
            owner.say(channel, str(number))

        def bodies():
            return [post.json["body"] for post in list(owner.service.posts)]
        wait("all have the newest", lambda: bodies().count(str(messages - 1)) == members, timeout=60)
        settle(node)
        steps = node.holder.metrics().total("belfry_commands_total", op="do_channel")
        assert len(bodies()) == members * len(set(bodies())) == members * steps / 2  # one message in each round


# ---- a user who is reading ----

def test_what_an_active_user_reads_is_not_pushed_and_delays_no_reminder(node, devices):
    ada, bob = devices(), devices()
    writer = devices()
    open_chat, unseen_chat = chat(ada, bob), chat(writer, bob)
    with contextlib.closing(Socket(node.port, token=bob.client.token)) as page:
        me = bob.call("GET", "/users/me")["id"]
        assert page.ask(type="subscribe", source=f"presence?users={me}&space={open_chat}")["type"] == "ok"
        wait("Bob is online", lambda: "online" in str(page.event(30)["data"]))
        began_ms = now_ms(node)
        writer.say(unseen_chat, "unseen")
        for number in range(10):
            last = ada.say(open_chat, str(number))
        settle(node)
        bob.remind("meanwhile")
        bob.wait_for("meanwhile")
        bob.call("PUT", f"/channels/{open_chat}/read", {"message": last["id"]})
        is_in_time = now_ms(node) - began_ms < 10_000  # on a stalled machine the messages are rightly pushed
        ada.say(open_chat, "last")
        settle(node)
        advance(node, seconds=11)
        bodies = bob.bodies_until("last")
    assert bodies == [None, "unseen", "last"] or not is_in_time
    assert all(post.arrived * 1000 > began_ms + 9000 for post in bob.service.posts if post.json["type"] == "message")


# ---- do not disturb ----

def test_do_not_disturb_drops_messages_and_holds_reminders_until_its_end(node, devices):
    ada, bob = devices(), devices()
    laptop, talk = devices(ada.name), chat(bob, ada)
    assert ada.call("GET", QUIET) == {"enabled": False, "allow_reminders": False}
    setting = ada.call("PUT", QUIET, {"enabled": True, "until": in_hours(node, 1)})
    assert laptop.call("GET", QUIET) == setting and setting["enabled"] and not bob.call("GET", QUIET)["enabled"]
    waits, done = ada.remind("waits"), ada.remind("done meanwhile")
    bob.say(talk, "dropped")
    bob.call("PUT", "/friends/" + ada.name)
    settle(node)
    ada.call("PATCH", "/reminders/" + done["id"], {"completed": True})
    assert "fired_at" in ada.call("GET", "/reminders/" + waits["id"])
    assert ada.service.posts == laptop.service.posts == []
    assert [one["unread"] for one in ada.call("GET", "/unread")["items"]] == [1]
    advance(node, hours=1)
    assert ada.call("GET", QUIET) == {"enabled": False, "allow_reminders": False}
    bob.say(talk, "afterwards")
    for device in ada, laptop:
        assert device.bodies_until("afterwards") == [None, "afterwards"]
        assert device.service.titles() == ["waits", bob.name]


def test_do_not_disturb_may_allow_reminders_and_can_be_ended(node, devices):
    ada, bob = devices(), devices()
    talk = chat(bob, ada)
    refused = ada.client.put("/v1" + QUIET, {"enabled": True, "until": in_hours(node, -1)})
    assert (refused.status, refused.json["errors"][0]["pointer"]) == (422, "/until")
    ada.call("PUT", QUIET, {"enabled": True, "allow_reminders": True})
    bob.say(talk, "dropped")
    settle(node)
    ada.remind("pills")
    assert ada.wait_for("pills") == ["pills"]
    ada.call("PUT", QUIET, {"enabled": False})
    bob.say(talk, "heard")
    assert ada.bodies_until("heard") == [None, "heard"]


def test_a_reminder_that_repeats_during_do_not_disturb_is_pushed_once(node, devices):
    ada = devices()
    ada.call("PUT", QUIET, {"enabled": True})
    ada.remind("water", in_s=60, recurrence="FREQ=HOURLY")
    for _ in range(3):
        advance(node, hours=1)
        settle(node)
    ada.call("PUT", QUIET, {"enabled": False})
    ada.remind("last")
    ada.wait_for("last")
    assert [post.json["title"] for post in ada.service.posts] == ["water", "last"]


def test_a_reminder_in_its_last_second_still_has_a_ttl(node, devices):
    """WNS refuses a TTL of 0. On a slow machine the reminder has expired by then, and is not sent."""
    ada = devices()
    ada.call("PUT", QUIET, {"enabled": True})
    ada.remind("late")
    settle(node)
    advance(node, seconds=24 * 3600 - 1)
    ada.call("PUT", QUIET, {"enabled": False})
    settle(node)
    ada.remind("last")
    ada.wait_for("last")
    assert all(int(post.headers["TTL"]) > 0 for post in ada.service.posts)
