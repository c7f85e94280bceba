"""Requests that say what their author knew: `entered_at` of reminders, and `read_to` of messages."""
import contextlib
from datetime import datetime, timedelta, timezone

import pytest
from console_users import User
from events import Stream
from harness.hooks import advance, now_ms, settle
from shared_fixtures import node_fixture

node = node_fixture("--partitions", "2", "--limits", "off")


def at(node, minutes):
    return datetime.fromtimestamp(now_ms(node) // 1000 + 60 * minutes, timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")


def ringing(user):
    settle(user.node)
    return sorted(one["title"] for one in user.call("GET", "/reminders?scope=ringing")["items"])


def test_a_reminder_fires_if_its_time_was_ahead_when_it_was_entered(node):
    ada = User(node, "ada")
    for title, entered, more in (("ahead", -10, {}), ("series", -10, {"recurrence": "FREQ=DAILY"}), ("past", -2, {}),
                                 ("done", -10, {"completed": True}), ("imported", None, {}),
                                 ("fast clock", 600, {"due_at": at(node, 0)})):
        query = f"?entered_at={at(node, entered)}" if entered else ""
        ada.call("POST", "/reminders" + query, {"title": title, "due_at": at(node, -5), **more})
    assert ringing(ada) == ["ahead", "fast clock", "series"]
    assert ada.request("POST", "/reminders?entered_at=soon", {"title": "x"}).status == 422


@pytest.mark.parametrize("entered", ["0001-01-01T00:00:00Z", "9999-12-31T23:59:59Z"])
def test_entered_at_may_be_any_time(node, entered):
    ada = User(node, "ada")
    body = {"title": "x", "due_at": "2099-01-01", "recurrence": "FREQ=DAILY", "time_zone": "America/New_York"}
    made = ada.call("POST", "/reminders?entered_at=" + entered, body)
    done = ada.call("PATCH", f"/reminders/{made['id']}?entered_at={entered}", {"completed": True})
    assert done["due_at"] == "2099-01-02"


@pytest.mark.parametrize("rule, hours", [("HOURLY", 192), ("HOURLY;COUNT=100", 99), ("DAILY;INTERVAL=3", 144)])
def test_a_late_series_fires_once_for_its_last_missed_occurrence(node, rule, hours):
    ada, bob, first = User(node, "ada"), User(node, "bob"), at(node, -192 * 60 - 30)
    body = {"title": "late", "due_at": first, "recurrence": "FREQ=" + rule, "assignee": bob.name}
    path = "/reminders/" + ada.call("POST", "/reminders?entered_at=" + first, body)["id"]
    assert ringing(ada) == ["late"]
    fired = ada.call("GET", path)
    ada.call("DELETE", path)
    with contextlib.closing(Stream(node.port, bob.token, "?cursor=0")) as stream:
        assert list(iter(lambda: stream.next().name, "reminder.deleted")).count("reminder.fired") == 1
    assert datetime.fromisoformat(fired["due_at"]) - datetime.fromisoformat(first) == timedelta(hours=hours)


def test_a_late_move_or_reopening_fires(node):
    ada, entered = User(node, "ada"), at(node, 0)
    changes = {"earlier": {"due_at": at(node, 2)}, "later": {"due_at": at(node, 6)}, "reopened": {"completed": False},
               "snoozed": {"due_at": at(node, 6)}}
    paths = {title: "/reminders/" + ada.call("POST", "/reminders", {
        "title": title, "due_at": at(node, 4), "completed": title == "reopened"})["id"] for title in changes}
    ada.call("POST", paths["snoozed"] + "/snooze", {"until": at(node, 60)})
    advance(node, minutes=10)
    assert ringing(ada) == ["earlier", "later"]
    for title, change in changes.items():
        ada.call("PATCH", f"{paths[title]}?entered_at={entered}", change)
    assert ringing(ada) == list(changes)


def test_a_message_marks_as_read_only_what_its_author_has_seen(node):
    ada, bob = User(node, "ada"), User(node, "bob")
    _, channel = ada.community(bob)
    first, second, _ = (bob.write(channel, text) for text in (f"@{ada.name} one", "two", f"@{ada.name} three"))

    def counts_after(**fields):
        ada.call("POST", f"/channels/{channel}/messages", {"text": "late", **fields})
        read = ada.call("GET", f"/channels/{channel}/read")
        return read["unread"], read["mentions"]

    assert counts_after(read_to=None) == (3, 2)
    assert counts_after(read_to=first) == (2, 1)
    bob.call("PATCH", f"/channels/{channel}/messages/{second}", {"text": f"@{ada.name} two"})
    assert counts_after(read_to=second) == counts_after(read_to=first) == (1, 2)
    assert counts_after() == counts_after(read_to="f" + first[1:]) == (0, 0)
    bob.write(channel, "four")
    assert counts_after(read_to=None) == (1, 0)
