"""Two users share a list through the console's modules, in Node.js: for whom it rings, and what Undo takes back."""
import contextlib
import json
import os
import random
import subprocess
from datetime import datetime, timedelta
from pathlib import Path

import pytest

from console_modules import download
from harness import Node, wait
from harness.hooks import advance, settle
from harness.settings import ROOT
from milliseconds import next_millisecond
from shared_lists import ListUser, due_in

pytestmark = [pytest.mark.release, pytest.mark.needs("node", "npm")]

SEED = int(os.environ.get("SEED", "1"))
FAR = "2099-01-05T08:00:00.000Z"


class Console(ListUser):
    """A new user. Calling it runs an action of list_page.mjs."""

    def __init__(self, node, process):
        super().__init__(node)
        self.process = process

    def __call__(self, *action):
        print(json.dumps(action), file=self.process.stdin, flush=True)
        return json.loads(self.process.stdout.readline())

    def sync(self):
        assert self("sync", self.list) == []


@pytest.fixture(scope="module")
def node(binary_with_hooks):
    with contextlib.closing(Node("--partitions", "2", "--limits", "off")) as started:
        yield started.start()


@pytest.fixture(scope="module")
def processes(node, tmp_path_factory):
    folder = download(node, tmp_path_factory.mktemp("console"), "reminders.js", "reminder_editor.js", "steps.js",
                      "list_move.js", "outbox_dialogs.js")
    packages = subprocess.check_output([ROOT / "tools/deps", "--npm"], text=True).strip()
    command = ["node", Path(__file__).with_name("list_page.mjs"), folder, f"http://127.0.0.1:{node.port}", packages]
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                                                    env={**os.environ, "TZ": "UTC"})) for _ in range(2)]


@pytest.fixture
def users(node, processes):
    """The owner of a list, and a member."""
    ada, bob = (Console(node, process) for process in processes)
    ada.list = bob.list = ada.share(bob)
    for user in ada, bob:
        user("open", user.client.token)
        user("writes")
    return ada, bob


def add(users, title, **fields):
    """The first user adds a reminder, and all see it."""
    path = users[0].add(title, list=users[0].list, **fields)
    for user in users:
        user.sync()
    return path


def soon(node):
    return due_in(node, 300).replace("+00:00", ".000Z")


def test_whoever_gives_it_a_time_hears_it(node, users):
    ada, bob = users
    path = add(users, "Parcel")
    for action in ("snooze", "Parcel", FAR), ("edit", "Parcel", {"day": "2099-01-05"}):
        bob(*action)
        assert f"Assigned to you. Rings for {ada.name} and you." in bob("notice")
        assert ada.get(path)["assignee_id"] == bob.id
        bob("undo")
        assert not {"due_at", "assignee"} & ada.get(path).keys()
    ada("snooze", "Parcel", FAR)
    bob.sync()
    bob("snooze", "Parcel", soon(node))
    assert bob("notice").endswith(f"Rings for {ada.name}.") and "assignee" not in ada.get(path)


def test_a_new_username_changes_nothing(node, users):
    ada, bob = users
    path = add(users, "Bins", assignee=ada.name, due_at=FAR)
    ada.call(200, "PUT", "/users/me/username", {"username": ada.name + "new"})
    settle(node)
    for user in users:
        user("open", user.client.token)
        assert user("rows")["Bins"]["relation"]["isAssignee"] == (user is ada)
    assert bob("rows")["Bins"]["rings"] == f"Rings for {ada.name}new"
    bob("edit", "Bins", {"assignee": ""})
    assert "assignee" not in ada.get(path)
    bob("undo")
    assert ada.get(path)["assignee_id"] == ada.id


def test_a_lost_list_is_named_once_and_after_an_undo(users):
    ada, bob = users
    bob("add", {"title": "Own"})
    ada.call(204, "DELETE", "/lists/" + ada.list)
    assert bob("undo")
    wait("the notice", lambda: bob("notice") == "You no longer have the list “Shopping”.")
    bob("open", bob.client.token)
    assert bob("notice") is None


@pytest.mark.parametrize("fields", [{}, {"due_at": FAR, "recurrence": "FREQ=DAILY"}], ids=["single", "series"])
@pytest.mark.parametrize("history", ["cut tick undo ADA", "cut tick ADA sync undo", "ADA tick undo",
                                     "ADA loseResponse tick undo", "tick cut undo REOPEN ADA"])
def test_undo_leaves_the_completion_of_another_user(users, history, fields):
    ada, bob = users
    path = add(users, "Tea", **fields)
    for step in history.split():
        if step == "ADA":
            ada("tick", "Tea")
        elif step == "REOPEN":
            ada.call(200, "POST", path + "/undo")
        else:
            bob(step, bob.list if step == "sync" else "Tea")
    bob.sync()
    assert ada.get(path).get("completed_by") == ada.name
    if history.startswith("cut tick undo"):
        assert bob("writes") == []
    else:
        assert "Tea · Not undone" in bob("notice")


@pytest.mark.parametrize("fields", [{}, {"due_at": FAR, "recurrence": "FREQ=DAILY"}], ids=["single", "series"])
def test_undo_works_after_a_lost_response(users, fields):
    ada, bob = users
    path = add(users, "Tea", **fields)
    bob("loseResponse")
    bob("tick", "Tea")
    assert ada.get(path)["completed_by_id"] == bob.id
    bob("undo")
    bob.sync()
    assert "completed_by" not in ada.get(path) and bob("notice") is None


@pytest.mark.parametrize("fields", [{}, {"due_at": FAR, "recurrence": "FREQ=DAILY"}], ids=["single", "series"])
@pytest.mark.parametrize("fault", ["cut", "loseResponse"])
@pytest.mark.parametrize("ada_ticks", [True, False])
def test_unticking_an_unsent_tick_takes_back_only_that_tick(users, ada_ticks, fault, fields):
    ada, bob = users
    path = add(users, "Tea", **fields)
    if ada_ticks:
        ada("tick", "Tea")
    before = ada.get(path)
    for action in fault, "tick", "cut", "tick":
        bob(action, "Tea")
    bob.sync()
    for name in "completed", "completed_by", "due_at":
        assert ada.get(path).get(name) == before.get(name)


def test_undo_of_adding_leaves_the_step_of_another_user(users):
    ada, bob = users
    bob("add", {"title": "Cake", "list": bob.list})
    cake, = ada.items("/reminders?list=" + ada.list)
    next_millisecond()  # Undo recognises a change by updated_at
    ada.call(200, "PUT", f"/reminders/{cake['id']}/steps/a", {"text": "Flour"})
    bob("undo")
    assert ada.titles("list=" + ada.list) == ["Cake"]


def test_undo_of_adding_or_moving_takes_nothing_from_another_user(users):
    ada, bob = users
    bob("add", {"title": "Cake", "list": bob.list})
    ada.sync()
    ada("tick", "Cake")
    bob("undo")
    ada.sync()
    assert ada("rows")["Cake"]["completed"]
    ada("edit", "Cake", {"list": ""})
    assert not ada("undo"), "moving it back would not return it to its author"


@pytest.mark.parametrize("action", ["tick", "snooze"])
def test_acting_on_what_is_gone_does_nothing(users, action):
    ada, bob = users
    path = add(users, "Bread")
    bob("cut")
    bob(action, "Bread", FAR)
    ada.call(204, "DELETE", path)
    assert bob("sync", bob.list) == []


def test_ticks_mean_the_occurrence_of_the_alert(node, users):
    ada, _ = users
    paths = {title: add(users, title, due_at=due_in(node, 300 - 86400), recurrence="FREQ=DAILY",
                        alert_before_ms=120_000,
                        steps=[{"id": "a", "text": "red", "done": True}, {"id": "b", "text": "blue"}])
             for title in ("tick", "tickStep")}
    advance(node, seconds=181)
    settle(node)
    alerts = {data["title"]: data for name, data in ada.news() if name == "reminder.upcoming"}
    ada("cut")
    for title in paths:
        ada("alert", alerts[title])
        assert ada("rows")[title]["due_at"] == alerts[title]["due_at"]
        ada(title, title, "b")
    ada.sync()
    advance(node, seconds=120)
    settle(node)
    assert ada.titles("scope=ringing") == ["tickStep"]
    assert [step["done"] for step in ada.get(paths["tickStep"])["steps"]] == [False, True]


def test_unticking_a_step_removes_its_unsent_tick(users):
    ada, bob = users
    path = add(users, "Fruit", steps=[{"id": "a", "text": "Apples"}, {"id": "b", "text": "Pears"}])
    bob("cut")
    for step, done in ("a", True), ("b", True), ("a", False):
        bob("tickStep", "Fruit", step, done)
    ada("tickStep", "Fruit", "a")
    bob.sync()
    assert [step["done"] for step in ada.get(path)["steps"]] == [True, True]
    assert bob("writes") == [f"PUT /v1{path}/steps/b"]


def test_unticking_a_step_is_sent_if_its_tick_may_have_arrived(users):
    ada, bob = users
    path = add(users, "Fruit", steps=[{"id": "a", "text": "Apples"}])
    bob("loseResponse")
    bob("tickStep", "Fruit", "a")
    assert ada.get(path)["steps"][0]["done"]
    bob("tickStep", "Fruit", "a", False)
    bob.sync()
    assert not ada.get(path)["steps"][0]["done"]


class Household:
    """Random actions of both users. Only the server's records say who has changed what."""

    def __init__(self, node, users, seed):
        self.users, self.random, self.undone = users, random.Random(seed), 0
        self.start = datetime.fromisoformat(due_in(node, 300)).replace(second=0)
        self.records, self.changers = {}, {}  # by title; by title and field
        self.offline = set()
        self.intended = {user: [] for user in users}  # titles of the actions that are neither sent nor undone

    def run(self, user, *action):
        print(user.name, *action)
        result = user(*action)
        records = {one["title"]: one for one in user.items("/reminders?limit=200&list=" + user.list)}
        for title in records.keys() | self.records.keys():
            before, after = self.records.get(title, {}), records.get(title, {})
            changed = {name for name in before | after if before.get(name) != after.get(name)} - {"updated_at"}
            if changed and title not in self.intended[user]:  # so an Undo did it
                assert {self.changers[title, name] for name in changed} == {user}, (before, after)
                self.undone += 1
            self.changers.update({(title, name): user for name in changed})
        self.records = records
        if user not in self.offline:
            self.intended[user].clear()
        return result

    def sync(self, user):
        self.offline.discard(user)
        self.run(user, "sync", user.list)

    def act(self, user, number):
        choice, rows = self.random.choice, user("rows")
        at = self.start + timedelta(minutes=self.random.randrange(3))
        if not rows or self.random.random() < 0.12:
            title = f"r{number:03}"
            action = "add", {"title": title, "list": user.list, **choice([{}, {"due_at": f"{at:%FT%T}.000Z"}])}
        else:
            title = choice(sorted(rows)[-2:])
            action = choice([("tick", title)] + (not rows[title]["completed"]) * [
                ("snooze", title, f"{at:%FT%T}.000Z"), ("edit", title, {"content": choice("ab")}),
                ("edit", title, {"day": f"{at:%F}", "time": f"{at:%R}"}),
                ("edit", title, {"assignee": choice(["", *(one.name for one in self.users)])})])
        user("close")
        self.intended[user].append(title)
        self.run(user, *action)

    def step(self, number):
        user = self.random.choice(self.users)
        kind, = self.random.choices(["act", "undo", "cut", "sync"], [5, 3, 1, 3])
        if kind == "act":
            self.act(user, number)
        elif kind == "sync":
            self.sync(user)
        elif kind == "cut":
            self.offline.add(user)
            user("cut")
        elif self.run(user, "undo") and self.intended[user]:
            self.intended[user].pop()


@pytest.mark.parametrize("seed", range(SEED, SEED + int(os.environ.get("RUNS", "1"))))
def test_it_rings_for_those_whom_its_row_names_and_no_undo_reverts_the_other_user(node, users, seed):
    household = Household(node, users, seed)
    for number in range(250):
        household.step(number)
    for user in users * 2:
        household.sync(user)
    advance(node, minutes=8)
    settle(node)
    ringing = {user.name: user.titles("scope=ringing") for user in users}
    for reader in users:
        for title, row in reader("rows").items():
            named = (row["rings"].removeprefix("Rings for ") or "you").split(" and ")
            heard = ["you" if name == reader.name else name for name in ringing if title in ringing[name]]
            assert sorted(heard) == (sorted(named) if "due_at" in row and not row["completed"] else []), row
    assert household.undone > 0 and any(ringing.values())
