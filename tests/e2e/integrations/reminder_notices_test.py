"""The emails and pushes that both sides of an assignment can choose."""
import contextlib

import pytest
from harness import Node, wait
from harness.hooks import advance, settle
from mail_server import PUBLIC, MailServer, token
from push_device import FLAGS, Device
from shared_fixtures import closing_fixture
from strict_receivers import reply

SETTINGS = "/reminders/notifications"

server = closing_fixture(MailServer)


@pytest.fixture(scope="module")
def node(server):
    with contextlib.closing(Node(*FLAGS, *server.flags)) as node:
        yield node.start()


@pytest.fixture
def pair(node, server):
    """Two users of different partitions, who get reminders by email."""
    with contextlib.ExitStack() as stack:
        by_partition = {}
        while len(by_partition) < 2:
            device = stack.enter_context(contextlib.closing(Device(node)))
            by_partition[device.session["user"]["id"][15:18]] = device
        for device in by_partition.values():
            device.address = device.name + "@example.org"
            device.call("POST", "/auth/email", {"token": token(server.wait(device.address), "email")})
            device.call("PATCH", "/users/me/email", {"reminders": True})
        yield by_partition.values()


def mails_until(server, device, subject):
    def mails():
        return {mail["Subject"]: mail.get_content() for mail in server.to(device.address)[1:]}
    wait(f"{subject} is emailed", lambda: subject in mails())
    return mails()


def test_an_assignee_chooses_emails_and_their_details(node, server, pair):
    ada, bob = pair
    assert set(bob.call("GET", SETTINGS).values()) == {False}
    ada.remind("before", assignee=bob.name)
    settle(node)
    bob.call("PATCH", SETTINGS, {"email_assigned": True})
    bob.call("PATCH", SETTINGS, {"email_details": True})
    ada.remind("after", assignee=bob.name, content="two litres\n.\nof milk")
    text, = mails_until(server, bob, "after").values()
    assert f"from {ada.name} is due" in text and PUBLIC + "/#/reminders" in text
    assert "two litres\n.\nof milk" in text.replace("\r", "")
    assert "litres" not in mails_until(server, ada, "after")["after"]


def test_a_waiting_email_does_not_reach_a_former_assignee(node, server, pair):
    ada, bob = pair
    bob.call("PATCH", SETTINGS, {"email_assigned": True})
    refusals = ["451 later"]
    server.on_recipient = lambda to: refusals.pop() if to == bob.address and refusals else None
    made = ada.remind("taken back", assignee=bob.name)
    wait("the email is delayed", lambda: not refusals)
    ada.call("PATCH", "/reminders/" + made["id"], {"assignee": None})
    for subject in ("next", "last"):
        bob.remind(subject)
        assert "taken back" not in mails_until(server, bob, subject)
        advance(node, hours=1)


def test_the_creator_chooses_pushes_of_what_the_assignee_does(pair):
    ada, bob = pair
    for setting in ("push_completed", "push_declined"):
        ada.call("PATCH", SETTINGS, {"push_completed": False, setting: True})
        for title, user, method, action, body in [("own", ada, "PATCH", "", {"completed": True}),
                                                  ("done", bob, "PATCH", "", {"completed": True}),
                                                  ("declined", bob, "POST", "/decline", None),
                                                  ("patched", bob, "PATCH", "", {"assignee": None})]:
            made = ada.call("POST", "/reminders", {"title": title, "assignee": bob.name})
            user.call(method, f"/reminders/{made['id']}{action}", body)
        ada.remind(setting)
        ada.wait_for(setting)
    assert [(post.json["type"], post.json["title"], post.json.get("from")) for post in ada.service.posts] == [
        ("reminder_completed", "done", bob.name), ("reminder", "push_completed", None),
        ("reminder_declined", "declined", bob.name), ("reminder_declined", "patched", bob.name),
        ("reminder", "push_declined", None)]


def test_an_early_alert_is_pushed_and_emailed(node, server, pair):
    ada, bob = pair
    made = ada.remind("Dentist", in_s=3900, assignee=bob.name, alert_before_ms=3_600_000)
    advance(node, minutes=6)
    wanted = {"type": "reminder_upcoming", "id": made["id"], "title": "Dentist", "due_at": made["due_at"]}
    wait("both get the alert", lambda: all(wanted in [post.json for post in one.service.posts] for one in pair))
    assert "is coming up" in mails_until(server, ada, "Dentist")["Dentist"]


def test_waiting_pushes_that_are_no_longer_true_are_dropped(node, pair):
    ada, bob = pair
    ada.call("PATCH", SETTINGS, {"push_completed": True})
    ada.service.replies.append(reply(429, Retry_After=3600))
    ada.remind("pause")
    wait("the pause is noted", ada.failure)
    path = "/reminders/" + ada.remind("Dentist", in_s=7500, assignee=bob.name, alert_before_ms=7_200_000)["id"]
    advance(node, minutes=6)
    settle(node)
    bob.call("PATCH", path, {"completed": True})
    ada.call("PATCH", path, {"completed": False, "due_at": "2099-01-01"})
    advance(node, hours=1)
    ada.remind("last")
    settle(node)
    assert "Dentist" not in ada.wait_for("last")


def test_waiting_alerts_of_a_series_do_not_pile_up(node, pair):
    ada, _ = pair
    ada.service.replies.append(reply(429, Retry_After=4200))
    ada.remind("pause")
    wait("the pause is noted", ada.failure)
    ada.remind("Pills", in_s=2100, recurrence="FREQ=HOURLY", alert_before_ms=1_800_000)
    for minutes in (6, 30, 30, 10):
        advance(node, minutes=minutes)
        settle(node)
    ada.remind("last")
    ada.wait_for("last")
    assert [post.json["type"] for post in ada.service.posts].count("reminder_upcoming") == 1
