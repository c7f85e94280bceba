"""Undoing a completion restores a reminder exactly; a search finds words in any order and without accents."""
import random
from datetime import datetime, timedelta, timezone
from urllib.parse import quote

import pytest
from chat_users import User
from harness.hooks import advance, now_ms, settle
from shared_fixtures import node_fixture

node = node_fixture("--partitions", "2", "--limits", "off")

DONE = {"completed": True}
DAILY = {"due_at": "2099-01-01T08:00:00.000Z", "recurrence": "FREQ=DAILY;COUNT=3", "time_zone": "Europe/Paris"}


def create(user, **fields):
    return "/reminders/" + user.call(201, "POST", "/reminders", {"title": "Pills", **fields})["id"]


def state(reminder):
    return {name: value for name, value in reminder.items() if name != "updated_at"}


def finish_all(user, path):
    """The due time of each remaining occurrence."""
    times, reminder = [], user.get(path)
    while not reminder["completed"]:
        times.append(reminder.get("due_at"))
        reminder = user.call(200, "PATCH", path, {**DONE, "due_at": reminder.get("due_at")})
    return times


@pytest.mark.parametrize("fields, steps", [
    ({}, []),
    ({"status": "doing", "due_at": "2099-01-01"}, []),
    ({"due_at": "2099-01-01T08:00:00Z"}, [("POST", "/snooze", {"for_ms": 86400000})]),
    (DAILY, [("PATCH", "", {"due_at": "2099-01-01T11:00:00Z"})]),
    (DAILY, [("PATCH", "", {**DONE, "due_at": DAILY["due_at"]}), ("POST", "/snooze", {"for_ms": 86400000})]),
    ({**DAILY, "recurrence": "FREQ=DAILY;COUNT=1"}, []),
    ({**DAILY, "due_at": "2099-01-01"}, [("PATCH", "", {"due_at": "2098-12-30"})]),
], ids=["undated", "doing", "snoozed", "moved", "second and snoozed", "last", "moved day"])
def test_undo_restores_what_shows_and_what_follows(node, fields, steps):
    ada = User(node)
    path, twin = create(ada, **fields), create(ada, **fields)
    for method, action, body in steps:
        for one in (path, twin):
            ada.call(200, method, one + action, body)
    before = ada.get(path)
    for _ in range(2):  # a repeated request keeps the state of before the first
        assert state(ada.call(200, "PATCH", path, DONE)) != state(before)
    assert state(ada.call(200, "POST", path + "/undo")) == state(before)
    assert "Nothing to undo" in ada.call(409, "POST", path + "/undo")["detail"]
    assert finish_all(ada, path) == finish_all(ada, twin)


def test_a_moved_occurrence_says_where_it_was(node):
    ada = User(node)
    path = create(ada, **DAILY)
    assert ada.call(200, "PATCH", path, {"due_at": "2099-01-01T11:00:00Z"})["occurrence_at"] == DAILY["due_at"]
    assert "occurrence_at" not in ada.call(200, "PUT", path, {**ada.get(path), "due_at": DAILY["due_at"]})


def test_only_creator_and_assignee_undo_and_only_a_completion(node):
    ada, bob, eve = User(node), User(node), User(node)
    path, private = create(ada, **DAILY, assignee=bob.name, public=True), create(ada)
    bob.call(200, "PATCH", path, DONE)
    ada.call(200, "PATCH", path, {"title": "Drops"})
    eve.call(403, "POST", path + "/undo")
    eve.call(404, "POST", private + "/undo")
    undone = bob.call(200, "POST", path + "/undo")
    assert (undone["title"], undone["due_at"]) == ("Drops", DAILY["due_at"])
    for method, action, body in (("POST", "/snooze", {"for_ms": 60000}), ("PATCH", "", {"time_zone": "Asia/Tokyo"}),
                                 ("PATCH", "", {**DONE, "due_at": "2099-06-01T08:00:00Z"})):
        path = create(ada, **DAILY)
        ada.call(200, "PATCH", path, DONE)
        ada.call(200, method, path + action, body)
        ada.call(409, "POST", path + "/undo")


def test_search_ignores_order_and_accents(node):
    ada = User(node)
    for title, content in (("Réunion d’équipe", "Salle Œillet"), ("Pay Visa bill", ""), ("C++ course", "reunion")):
        create(ada, title=title, content=content)
    for query, titles in {"reunion": "CR", "RÉUNION": "CR", "bill visa": "P", "isa  bil": "P", "oeillet réu": "R",
                          "d'equipe": "R", '"visa bill"': "P", '"bill visa"': "", "bill tax": "", "c++": "C", "l++": "",
                          "a " * 15 + "visa bill": "P", "a " * 15 + "bill visa": ""}.items():
        assert "".join(one["title"][0] for one in ada.items("/reminders?q=" + quote(query))) == titles, query


def test_time_passes_between_done_and_undo(node):
    ada = User(node)
    soon = (datetime.fromtimestamp(now_ms(node) // 1000, timezone.utc) + timedelta(minutes=10)).isoformat()
    once, hourly, old = create(ada, due_at=soon), create(ada, due_at=soon, recurrence="FREQ=HOURLY"), create(ada)
    for path in (once, hourly, old):
        ada.call(200, "PATCH", path, DONE)
    advance(node, minutes=20)
    ada.sign_in(node)
    assert "fired_at" not in ada.call(200, "POST", once + "/undo")
    settle(node)
    assert "fired_at" in ada.get(once)
    advance(node, minutes=55)
    settle(node)
    ada.sign_in(node)
    assert "Nothing to undo" in ada.call(409, "POST", hourly + "/undo")["detail"]
    assert "one hour" in ada.call(409, "POST", old + "/undo")["detail"]


def patch_current(user, path, body, tag=None):
    tag = tag or user.client.get("/v1" + path).headers["ETag"]
    return user.client.request("PATCH", "/v1" + path, body, headers={"If-Match": tag})


@pytest.mark.parametrize("fields", [DAILY, {**DAILY, "due_at": "2099-01-01"}], ids=["time", "day"])
def test_only_an_edit_of_the_current_version_reopens_an_occurrence(node, fields):
    ada = User(node)
    path, twin, back = create(ada, **fields), create(ada, **fields), {"due_at": fields["due_at"]}
    old_tag = ada.client.get("/v1" + path).headers["ETag"]
    second = ada.call(200, "PATCH", path, DONE)["due_at"]
    assert patch_current(ada, path, back, old_tag).status == 412
    assert ada.call(200, "PATCH", path, back)["due_at"] == second
    assert patch_current(ada, path, back, "*").json["due_at"] == second
    assert patch_current(ada, path, {**back, **DONE}).json["due_at"] == second
    assert patch_current(ada, path, back).json["due_at"] == fields["due_at"]
    assert finish_all(ada, path) == finish_all(ada, twin)


def test_a_reopened_occurrence_fires(node):
    ada = User(node)
    due_at = datetime.fromtimestamp(now_ms(node) // 1000 + 120, timezone.utc).isoformat()
    path = create(ada, due_at=due_at, recurrence="FREQ=DAILY")
    ada.call(200, "PATCH", path, DONE)
    patch_current(ada, path, {"due_at": due_at})
    advance(node, minutes=3)
    settle(node)
    assert "fired_at" in ada.get(path)


def test_a_conditional_edit_stores_the_time_that_was_sent(node):
    ada = User(node)
    path = create(ada, **{**DAILY, "recurrence": "FREQ=DAILY"})
    for _ in range(60):
        due_at = f"2099-01-0{random.randint(1, 4)}T0{random.choice('889')}:00:00.000Z"
        patch_current(ada, path, random.choice([DONE, {"title": "Drops"}]))
        assert patch_current(ada, path, {"due_at": due_at, **random.choice([{}, {"status": "doing"}])}).status == 200
        assert ada.get(path)["due_at"] == due_at
