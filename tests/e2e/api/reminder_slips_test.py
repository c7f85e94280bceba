"""The ends of a snooze, completions and their order, early alerts, and many series that are due together."""
import contextlib
import random
import re
from datetime import datetime, timezone

import pytest
from account_events import Events
from chat_users import User
from harness import cli
from harness.bulk import post_all
from harness.hooks import advance, now_ms, settle
from shared_fixtures import node_fixture

node = node_fixture("--partitions", "2", "--limits", "off")

DONE, DAILY = {"completed": True}, {"recurrence": "FREQ=DAILY"}
MINUTE_MS, DAY = 60_000, 1440
WEEK = {"for_ms": 7 * DAY * MINUTE_MS}


class Scene:
    """Two users, and times in minutes after the test's start."""

    def __init__(self, node):
        self.node, self.ada, self.bob = node, User(node), User(node)
        self.start_s, self.minute = now_ms(node) // 1000, 0
        self.cursor = self.read_events("")[1]

    def at(self, minute):
        return datetime.fromtimestamp(self.start_s + minute * 60, timezone.utc).strftime("%FT%T.000Z")

    def create(self, minute=None, **fields):
        due = {} if minute is None else {"due_at": self.at(minute)}
        return "/reminders/" + self.ada.call(201, "POST", "/reminders", {"title": "Pills", **due, **fields})["id"]

    def read_events(self, query):
        with contextlib.closing(Events(self.ada, query)) as stream:
            self.ada.call(204, "DELETE", self.create(title="end"))
            seen = []
            while (event := stream.next()).data.get("title") != "end":
                if event.name in ("reminder.fired", "reminder.upcoming"):
                    due_s = datetime.fromisoformat(event.data["due_at"]).timestamp()
                    seen.append((event.name.removeprefix("reminder."), (due_s - self.start_s) / 60))
            return seen, event.id

    def until(self, minute):
        """Advances the clock, and returns ada's new firings and alerts with their due times."""
        settle(self.node)
        advance(self.node, minutes=minute - self.minute)
        self.minute = minute
        settle(self.node)
        self.ada.sign_in(self.node)
        seen, self.cursor = self.read_events("?cursor=" + self.cursor)
        return seen


@pytest.fixture
def s(node):
    scene = Scene(node)
    yield scene
    for reminder in scene.ada.items("/reminders?completed=false"):  # or they would fire in all later tests
        if "recurrence" in reminder:
            scene.ada.call(204, "DELETE", "/reminders/" + reminder["id"])


# ---- snoozes ----

ENDS = {
    "decline": lambda s, path: s.bob.call(204, "POST", path + "/decline"),
    "decline by patch": lambda s, path: s.bob.call(200, "PATCH", path, {"assignee": None}),
    "reassign": lambda s, path: s.ada.call(200, "PATCH", path, {"assignee": User(s.node).name}),
    "put": lambda s, path: s.ada.call(200, "PUT", path, {"title": "Pills", "due_at": s.at(10), **DAILY}),
    "block": lambda s, path: s.bob.call(204, "PUT", f"/users/{s.ada.name}/block"),
    "deleted account": lambda s, path: s.bob.delete_account(),
    "undo after a decline": lambda s, path: (s.bob.call(200, "PATCH", path, DONE), ENDS["decline"](s, path),
                                             s.ada.call(200, "POST", path + "/undo")),
    "cancel": lambda s, path: s.ada.call(200, "DELETE", path + "/snooze"),
}


@pytest.mark.parametrize("end", ENDS)
def test_an_assignees_snooze_ends(s, end):
    path = s.create(10, assignee=s.bob.name, **DAILY)
    s.bob.call(200, "POST", path + "/snooze", WEEK)
    ENDS[end](s, path)
    assert s.until(5) == [] and "snoozed_until" not in s.ada.get(path)
    assert s.until(DAY + 11) == [("fired", 10), ("fired", DAY + 10)]


def test_the_owners_snooze_outlasts_an_assignment(s):
    path = s.create(10, assignee=s.bob.name)
    s.bob.call(200, "POST", path + "/snooze", WEEK)
    s.ada.call(200, "POST", path + "/snooze", {"until": s.at(20)})
    s.bob.call(204, "POST", path + "/decline")
    assert (s.until(11), s.until(21)) == ([], [("fired", 10)])


@pytest.mark.parametrize("end, fires", [("reassign", [("fired", 10)]), ("cancel", [])])
def test_occurrences_do_not_pile_up_behind_a_snooze(s, end, fires):
    path = s.create(10, assignee=s.bob.name, recurrence="FREQ=HOURLY")
    s.bob.call(200, "POST", path + "/snooze", WEEK)
    assert s.until(200) == []
    ENDS[end](s, path)
    assert (s.until(201), s.until(251)) == (fires, [("fired", 250)])


def test_who_may_cancel_a_snooze(s):
    path, eve = s.create(10, assignee=s.bob.name, public=True), User(s.node)
    old = {"If-Match": s.ada.client.get("/v1" + path).headers["ETag"]}
    s.ada.call(200, "POST", path + "/snooze", WEEK)
    eve.call(403, "DELETE", path + "/snooze")
    eve.call(404, "DELETE", s.create(10) + "/snooze")
    assert s.bob.client.request("DELETE", f"/v1{path}/snooze", headers=old).status == 412
    cancelled = s.bob.call(200, "DELETE", path + "/snooze")
    assert "snoozed_until" not in cancelled and s.bob.call(200, "DELETE", path + "/snooze") == cancelled


# ---- completions ----

def completion(reminder):
    return reminder.get("completed_at"), reminder.get("completed_by")


def test_a_completion_has_its_time_and_its_user(s):
    path = s.create(assignee=s.bob.name)
    done = s.bob.call(200, "PATCH", path, DONE)
    assert completion(done) == (done["updated_at"], s.bob.name)
    assert completion(s.ada.call(200, "PUT", path, {**done, "completed_by": "eve"})) == completion(done)
    assert completion(s.ada.call(200, "PATCH", path, {"completed": False})) == (None, None)
    assert completion(s.ada.call(200, "PATCH", f"{path}?entered_at={s.at(-5)}", DONE)) == (s.at(-5), s.ada.name)


def test_a_series_shows_its_last_completion(s):
    path = s.create(10, assignee=s.bob.name, recurrence="FREQ=DAILY;COUNT=2")
    first = s.bob.call(200, "PATCH", path, DONE)
    assert completion(first) == (first["updated_at"], s.bob.name)
    last = s.ada.call(200, "PATCH", path, {**DONE, "due_at": first["due_at"]})
    assert last["completed"] and last["completed_by"] == s.ada.name
    assert completion(s.ada.call(200, "POST", path + "/undo")) == completion(first)
    current = {"If-Match": s.ada.client.get("/v1" + path).headers["ETag"]}
    reopened = s.ada.client.request("PATCH", "/v1" + path, {"due_at": s.at(10)}, headers=current).json
    assert completion(reopened) == (None, None)


def test_pages_by_completion(s):
    kinds = [{}, {"minute": 10}, {"minute": 20, **DAILY}, {"assignee": s.bob.name}, {"public": True}]
    paths = [s.create(**fields) for fields in kinds * 5]
    for path in random.sample(paths, 15):
        s.ada.call(200, "PATCH", f"{path}?entered_at={s.at(-random.randint(1, 6))}", DONE)
    for user, query in [(s.ada, "completed=true"), (s.ada, "completed=false"), (s.ada, "scope=all"),
                        (s.ada, "due_after=" + s.at(15)), (s.bob, "scope=assigned")]:
        wanted = sorted(user.items("/reminders?" + query), key=lambda one: one.get("completed_at", ""), reverse=True)
        for limit in (2, 100):
            assert wanted and user.items(f"/reminders?{query}&sort=completed&limit={limit}") == wanted, query


@pytest.mark.parametrize("due_at, rule, until, trigger", [
    ("2099-01-01T08:00:00Z", "FREQ=DAILY", "20990102T080000Z", "-PT900S"),
    ("2099-01-01", "FREQ=DAILY;COUNT=9", "20990102", "PT31500S")])
def test_the_feed_has_the_alert_and_the_end_of_a_series(s, due_at, rule, until, trigger):
    path = s.create(due_at=due_at, recurrence=rule, time_zone="Europe/Paris", alert_before_ms=15 * MINUTE_MS)
    url = s.ada.call(201, "POST", "/reminders/feed")["url"]
    s.ada.call(200, "PATCH", path, DONE)
    s.ada.call(200, "PATCH", path, {**DONE, "whole_series": True})
    assert re.findall(r"FREQ=DAILY\S*", s.node.client().get(url).text) == ["FREQ=DAILY;UNTIL=" + until]
    s.ada.call(200, "POST", path + "/undo")
    assert {"RRULE:" + rule, "TRIGGER:" + trigger} <= set(s.node.client().get(url).text.split())


# ---- early alerts ----

def test_each_occurrence_has_one_alert_which_changes_nothing(s):
    path = s.create(30, recurrence="FREQ=HOURLY", alert_before_ms=10 * MINUTE_MS)
    tag = s.ada.client.get("/v1" + path).headers["ETag"]
    assert (s.until(15), s.until(21)) == ([], [("upcoming", 30)])
    assert s.ada.client.get("/v1" + path).headers["ETag"] == tag and s.ada.items("/reminders?scope=ringing") == []
    s.ada.call(200, "PATCH", path, DONE)
    s.ada.call(200, "POST", path + "/undo")
    assert (s.until(31), s.until(81)) == ([("fired", 30)], [("upcoming", 90)])
    s.ada.call(200, "PATCH", path, DONE)
    assert s.until(91) == [("fired", 90)]
    assert s.until(151) == [("fired", 150)]  # the alert is too late


@pytest.mark.parametrize("method, action, body, wanted", [
    ("PATCH", "", DONE, []),
    ("DELETE", "", None, []),
    ("POST", "/snooze", WEEK, []),
    ("POST", "/snooze", {"for_ms": MINUTE_MS}, [("fired", 30), ("upcoming", 30), ("fired", 30)]),
    ("PATCH", "", {"alert_before_ms": None}, [("fired", 30)]),
    ("PATCH", "", {"alert_before_ms": 40 * MINUTE_MS}, [("fired", 30)]),
    ("PATCH", "", {"due_at": 20}, [("upcoming", 20), ("fired", 20)]),
    ("PUT", "", {"title": "Drops", "due_at": 40}, [("upcoming", 40), ("fired", 40)])])
def test_an_alert_follows_its_reminder(s, method, action, body, wanted):
    path = s.create(30, alert_before_ms=10 * MINUTE_MS)
    if body and "due_at" in body:
        body = {**body, "due_at": s.at(body["due_at"])}
    s.ada.call(200 if body else 204, method, path + action, body)
    assert [event for minute in (11, 21, 31, 41) for event in s.until(minute)] == wanted


# ---- firing ----

@pytest.mark.parametrize("rules, entries", [
    (["FREQ=DAILY", "FREQ=WEEKLY;BYDAY=MO,FR"] * 64, 2),
    (["FREQ=DAILY;BYMONTH=2;BYMONTHDAY=30"] * 6, 3)], ids=["plain", "costly"])
def test_an_entry_fires_as_many_series_as_their_rules_allow(s, rules, entries):
    s.until(60)  # what other tests have left
    post_all(s.ada.client, "/v1/reminders", [
        {"title": "Pills", "due_at": s.at(70), "recurrence": rule, "time_zone": "Europe/Paris"} for rule in rules])
    before = s.node.holder.metrics().total("belfry_commands_total", op="do_fire")
    assert len(s.until(71)) == len(rules)
    assert s.node.holder.metrics().total("belfry_commands_total", op="do_fire") - before == entries


def test_the_indexes_are_intact_and_a_restart_repeats_no_alert(s):
    for minute in (20, 40):
        s.create(minute, alert_before_ms=15 * MINUTE_MS)
    assert s.until(6) == [("upcoming", 20)]
    s.node.stop()
    cli.succeeds("verify", "--data", s.node.data, "--invariants")
    s.node.start()
    behind_ms = (s.start_s + 6 * 60) * 1000 - now_ms(s.node)
    advance(s.node, seconds=max(behind_ms // 1000, 1))
    assert (s.until(10), s.until(26)) == ([], [("fired", 20), ("upcoming", 40)])
