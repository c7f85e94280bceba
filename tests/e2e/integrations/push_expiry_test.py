"""Reminders are pushed however long their owner stays away, but never after the session was ended."""
import contextlib

import pytest
from harness import wait
from harness.cli import succeeds
from harness.client import ok
from harness.hooks import advance, settle
from push_device import FLAGS, Device, names
from shared_fixtures import node_fixture

WEEK_S = 7 * 86400
node = node_fixture(*FLAGS)


@pytest.fixture
def devices(node):
    with contextlib.ExitStack() as stack:
        yield lambda name=None: stack.enter_context(contextlib.closing(Device(node, name)))


@pytest.mark.parametrize("weeks", [7, pytest.param(52, marks=pytest.mark.soak)])
def test_a_weekly_reminder_is_pushed_without_a_visit_unless_the_session_was_ended(node, devices, weeks):
    root = next(names)
    node.signup(root)
    succeeds("admin", "--data", node.data, root)
    endings = (lambda name: node.login(name).post("/v1/auth/logout?everywhere=true"),
               lambda name: node.login(name).put("/v1/users/me/password",
                                                 {"old": "correct horse", "new": "tin staple"}),
               lambda name: node.login(root).patch("/v1/users/" + name, {"disabled": True}))
    away, signed_out = devices(), devices()
    ended_after = {week: [devices() for _ in endings] for week in (0, 5)}  # before and after the expiry
    for device in (away, signed_out, *ended_after[0], *ended_after[5]):
        device.remind("bins", in_s=WEEK_S - 3600, recurrence="FREQ=WEEKLY")
    signed_out.call("POST", "/auth/logout")
    for week in range(weeks):
        for end, device in zip(endings, ended_after.get(week, [])):
            ok(end(device.name))
        settle(node)
        advance(node, days=7)
        settle(node)
        wait("all is pushed", lambda: node.metrics().total("belfry_records", kind="push_outbox") == 0)
    assert (away.service.titles(), signed_out.service.titles()) == (["bins"] * weeks, [])
    for week, ended in ended_after.items():
        assert [device.service.titles() for device in ended] == [["bins"] * week] * len(endings)


def test_an_expired_session_gets_no_messages_and_its_subscription_can_be_removed(node, devices):
    phone = devices()
    advance(node, days=31)
    laptop, bob = devices(phone.name), devices()
    bob.say(bob.call("POST", "/direct", {"usernames": [phone.name]})["id"], "private")
    laptop.bodies_until("private")
    laptop.remind("rent")
    assert phone.wait_for("rent") == ["rent"]
    assert laptop.subscriptions() == [phone.subscription, laptop.subscription]
    laptop.call("DELETE", "/push/subscriptions/" + phone.subscription["id"])
    assert laptop.subscriptions() == [laptop.subscription]


def test_many_sign_ins_elsewhere_do_not_silence_a_device(node, devices):
    phone = devices()
    for _ in range(51):
        script = node.login(phone.name)
    assert len(script.items("/v1/auth/sessions")) == 50
    assert script.items("/v1/push/subscriptions") == [phone.subscription]
