"""The console without a node: reminders ring, and what is sent late acts only on what its author saw."""
import contextlib
import json
import os
import random
import re
from datetime import datetime, timedelta, timezone

import pytest

from console_users import User
from harness.browser import Browser
from offline_tabs import OfflineTab
from shared_fixtures import closing_fixture, node_fixture
from slow_link import CUT_ERRORS, SlowLink

pytestmark = [pytest.mark.release, pytest.mark.heavy, pytest.mark.needs("browser")]

FAR = "2099-01-05T08:00:00.000Z"
# The first PATCH gets no response, and is sent only by arrive().
HOLD_BACK = """(real => { window.fetch = (url, options) => {
    if (options.method !== "PATCH" || window.arrive) return real(url, options)
    window.arrive = () => real(url, {...options, signal: null}).then(response => response.status)
    return Promise.reject(new TypeError("timeout"))
}})(fetch)"""
# Each DELETE with keepalive is sent only by arrive(), and no other is. isRead: the page has handled a reminder's GET.
HOLD_DELETE = """(real => { window.fetch = async (url, options) => {
    if (options.method === "DELETE") {
        if (options.keepalive) window.arrive = () => real(url, {...options, signal: null}).then(one => one.status)
        return new Promise(() => {})
    }
    const response = await real(url, options)
    for (const name of url.includes("/reminders/") ? ["json", "text"] : []) {
        const read = response[name].bind(response)
        response[name] = () => read().finally(() => { window.isRead = true })
    }
    return response
}})(fetch)"""

node = node_fixture("--partitions", "2", "--limits", "off")
browser = closing_fixture(lambda: Browser(offline_copy=True))
link = closing_fixture(SlowLink)


@pytest.fixture
def ada(node):
    return User(node, "ada")


@pytest.fixture
def tab(node, browser, link, ada):
    browser.errors.clear()
    link.target = node.port
    link.mend()
    with contextlib.ExitStack() as tabs:
        yield lambda zone="UTC": tabs.enter_context(contextlib.closing(OfflineTab(browser, ada, link, zone)))
    assert [error for error in browser.errors if not re.search("status of 4|WebSocket|" + CUT_ERRORS, error)] == []


def create(user, title, **fields):
    return "/reminders/" + user.call("POST", "/reminders", {"title": title, **fields})["id"]


def members(user, path, *names):
    return list(map(user.call("GET", path).get, names))


def from_now(minutes):
    return (datetime.now(timezone.utc) + timedelta(minutes=minutes)).isoformat(timespec="seconds")


def ring(user, titles):
    user.until("/reminders?scope=ringing", lambda page: sorted(one["title"] for one in page["items"]) == sorted(titles))


@pytest.mark.parametrize("is_edited", [False, True])
def test_a_closing_page_deletes_only_what_its_user_saw(tab, ada, is_edited):
    path = create(ada, "milk")
    page = tab()
    page.js(HOLD_DELETE)
    page.in_row("milk", "[title=More]")
    page.push("Delete", "[role=menuitem]")
    page.wait("window.isRead")
    page.js("dispatchEvent(new Event('pagehide'))")
    page.wait("Boolean(window.arrive)")
    if is_edited:
        ada.call("PATCH", path, {"title": "milk, eggs"})
    assert page.js("arrive()") == (412 if is_edited else 204)


def test_what_was_created_moved_or_snoozed_offline_rings_there_and_on_arrival(tab, ada):
    for title in ("moved", "snoozed"):
        create(ada, title, due_at=FAR)
    page = tab()
    page.link.cut()
    page.set_clock(-30)
    for title in ("pills", "ticked", "deleted"):
        page.add(title + " in 10 minutes")
        page.has(".new-reminder", title)
    page.edit("pills", content="two")
    page.lacks(".editing")
    page.in_row("ticked", ".tick")
    page.in_row("deleted", "[title=More]")
    page.push("Delete", "[role=menuitem]")
    page.has(".news", "Deleted")
    page.push("", ".news .quiet")
    page.in_row("snoozed", ".menu > button")
    page.push("10 minutes", "[role=menuitem]")
    moved = from_now(-10)
    page.edit("moved", day=moved[:10], time=moved[11:16])
    page.lacks(".editing")
    page.set_clock(0)
    page.has(".ringing .total", "3 reminders")
    page.review("offline", "body")
    page.type(".heading input", "pil")
    page.lacks(".what")
    page.in_row("pills", ".new-reminder")
    page.fill(content="three")
    assert page.flush() == []
    ring(ada, ["moved", "pills", "snoozed"])
    page.push("Save")  # the editor has stayed open, although the reminder has a new id
    ada.until("/reminders?q=three", lambda found: found["items"])
    assert [one["title"] for one in ada.call("GET", "/reminders")["items"]] == ["ticked", "pills", "snoozed", "moved"]


def test_an_idle_console_rings_from_its_copy_in_any_view(tab, ada):
    path = create(ada, "stored", due_at=from_now(600))
    create(ada, "series", due_at=from_now(-840), recurrence="FREQ=DAILY")
    create(ada, "imported", due_at=from_now(-5))
    page = tab()
    page.go("talks")
    page.module("shell", "module.keepShell()")
    page.link.cut()
    for is_reloaded in (False, True):
        if is_reloaded:
            page.reload()
        page.set_clock(601)
        page.has(".ringing")
        assert sorted(page.texts(".ringing strong")) == ["series", "stored"]
    page.push("", f"#ringing-{path[-36:]} ~ [role=group] [name=snooze]")
    page.lacks(".ringing", "stored")
    page.push("", ".ringing [name=dismiss]")
    page.lacks(".ringing")
    page.set_clock(612)
    page.has(".ringing", "stored")
    page.push("Done", ".ringing button")
    page.lacks(".ringing")
    assert page.flush() == []
    assert members(ada, path, "completed") == [True]


def test_late_changes_of_reminders_merge_or_ask(tab, ada):
    paths = {title: create(ada, title, content="milk", due_at=FAR)
             for title in ("both", "mine", "theirs", "merged", "gone", "ticked", "snoozed", "deleted")}
    series = create(ada, "series", due_at=FAR, recurrence="FREQ=DAILY")
    page = tab()
    page.link.cut()
    for title in list(paths)[:5]:
        page.edit(title, content="milk, eggs", public=True)
        page.lacks(".editing")
    page.edit("merged", content="milk, eggs, tea")
    for title in ("ticked", "series"):
        page.in_row(title, ".tick")
    page.in_row("snoozed", ".menu > button")
    page.push("10 minutes", "[role=menuitem]")
    page.in_row("deleted", "[title=More]")
    page.push("Delete", "[role=menuitem]")
    page.has(".news", "Deleted")
    page.push("", ".news .quiet")
    for title in ("both", "mine", "theirs", "deleted"):
        ada.call("PATCH", paths[title], {"content": "milk, bread"})
    for title in ("merged", "ticked", "snoozed"):
        ada.call("PATCH", paths[title], {"due_at": "2099-02-01"})
    ada.call("PATCH", series, {"completed": True})
    ada.call("DELETE", paths["gone"])
    assert [entry["label"].split()[0] for entry in page.flush()] == [
        "both", "mine", "theirs", "gone", "ticked", "deleted"]
    page.push("Show", ".unsent button")
    page.review("conflicts", "dialog")
    for left, choice in zip(range(4, -1, -1), ("both", "mine", "theirs", "theirs", "mine")):
        page.push("", f"dialog [name={choice}]")
        page.wait(f"document.querySelectorAll('.conflict').length === {left}")
    assert [entry["label"] for entry in page.flush()] == ["gone\nmilk, eggs"]
    for title, content in (("both", "milk, bread\nmilk, eggs"), ("mine", "milk, eggs"), ("theirs", "milk, bread"),
                           ("merged", "milk, eggs, tea")):
        assert members(ada, paths[title], "content", "public") == [content, True]
    for title in ("merged", "ticked", "snoozed"):
        assert members(ada, paths[title], "due_at", "completed", "snoozed_until") == ["2099-02-01", False, None]
    assert members(ada, series, "due_at") == ["2099-01-06T08:00:00.000Z"]
    assert ada.request("GET", paths["deleted"]).status == 404


def test_a_held_back_edit_fails_and_an_open_editor_keeps_its_text(tab, ada):
    path = create(ada, "new")
    page = tab()
    page.js(HOLD_BACK)
    for before, title in (("new", "first"), ("first", "second")):
        page.edit(before, title=title)
        page.lacks(".editing")
    assert (page.flush(), page.js("arrive()"), members(ada, path, "title")) == ([], 412, ["second"])
    page.push("", ".what")
    page.fill(content="typed")
    ada.call("PATCH", path, {"content": "saved", "due_at": from_now(0)})
    page.has(".ringing")
    page.push("Save")
    page.has(".conflict")
    assert page.texts(".conflict dd") == ["saved", "typed"]


def test_late_messages_edits_and_replies(tab, node, ada):
    bob = User(node, "bob")
    space, channel = ada.community(bob)
    messages = f"/channels/{channel}/messages"
    own, question = ada.write(channel, "at 5"), bob.write(channel, "coming?")
    page = tab()
    page.go(f"spaces/{space}/{channel}")
    page.has(".message", "coming?")

    def edit(text):
        page.choose(".message.mine", "Edit")
        page.has(".change textarea")
        page.type(".change textarea", text)
        page.press("Enter")
        page.lacks(".change")

    page.link.cut()
    for hour in (6, 7):  # the second is based on the first, which the server stores in another form
        edit(f"@{bob.name} at {hour}")
    assert page.flush() == []
    page.link.cut()
    edit("at 8")
    page.send("hello")
    page.choose(".message:not(.mine)", "Reply")
    page.has(".composer .answers")
    page.send("yes")
    page.go("reminders")
    page.has(".quick")
    ada.call("PATCH", f"{messages}/{own}", {"text": "at 9"})
    bob.call("DELETE", f"{messages}/{question}")
    for text in (*"12345", f"@{ada.name} look"):
        bob.write(channel, text)
    assert [entry["label"] for entry in page.flush()] == ["at 8", "yes"]
    page.push("Show", ".unsent button")
    page.has("dialog", "The message that you replied to is gone.")
    page.push("Keep both")
    page.push("Try again")
    assert page.flush() == []
    assert members(ada, f"/channels/{channel}/read", "unread", "mentions") == [6, 1]
    assert [one["text"] for one in ada.call("GET", messages)["items"] if one["author"] == ada.name] == [
        "yes", "hello", "at 9\nat 8"]
    page.go(f"spaces/{space}/{channel}")
    page.push("", ".newest, .message")
    ada.until(f"/channels/{channel}/read", lambda read: read["unread"] == 0)


def test_the_editor_changes_only_what_was_touched(tab, ada):
    page = tab("America/New_York")
    for title, rule, first, moved, following in (("Review", "WEEKLY;INTERVAL=2;BYDAY=FR", "01-02", "01-05", "01-16"),
                                                 ("Rent", "MONTHLY", "01-01", "01-04", "02-01")):
        path = create(ada, title, due_at=f"2099-{first}T13:00:00Z", recurrence="FREQ=" + rule, time_zone="Europe/Paris")
        page.has(".what", "Europe/Paris")
        for fields, choice in (({"day": "2099-" + moved}, "one"), ({"time": "02:00"}, "all")):  # New York's day before
            page.edit(title, **fields)
            page.push("", f"dialog [name={choice}]")
            page.lacks(".editing")
            assert page.flush() == []
        assert members(ada, path, "recurrence", "time_zone", "due_at") == [
            "FREQ=" + rule, "Europe/Paris", f"2099-{moved}T01:00:00.000Z"]
        assert ada.call("PATCH", path, {"completed": True})["due_at"] == f"2099-{following}T01:00:00.000Z"
    page.lacks(".what", "moved from")
    page.edit("Rent", time_zone="America/New_York", status="doing", recurrence="custom")
    page.has(".what", "Doing")
    assert page.flush() == []
    assert members(ada, path, "recurrence", "due_at", "status") == ["FREQ=MONTHLY", "2099-02-01T07:00:00.000Z", "doing"]


def test_custom_repeats_are_stored_and_predicted_as_the_server_has_them(tab, ada):
    page = tab("America/Denver")
    monthly = {"frequency": "MONTHLY"}
    for title, fields, rule, words in (
            ("Gym", {"interval": "2", "WE": True, "SU": True, "end": "until", "until": "2099-01-21"},
             "WEEKLY;INTERVAL=2;BYDAY=MO,WE,SU;UNTIL=20990121", "Mon, Wed, and Sun"),
            ("Pay", {**monthly, "dates": "15, 30"}, "MONTHLY;BYMONTHDAY=15,30", "15 and 30"),
            ("Report", {**monthly, "nth": "-1", "among": "MO,TU,WE,TH,FR"}, "MONTHLY;BYDAY=MO,TU,WE,TH,FR;BYSETPOS=-1",
             "the last working day")):
        path = create(ada, title)
        page.in_row(title, ".what")
        page.fill(day="2099-01-05", time="19:00", recurrence="custom", **fields)
        if title != "Report":
            page.review("custom-" + title)
        page.push("Save")
        page.has(".what", words)
        assert page.flush() == []
        current = first = ada.call("GET", path)
        assert (first["recurrence"], first["time_zone"]) == ("FREQ=" + rule, "America/Denver")
        for _ in range(4):
            before, current = current, ada.call("PATCH", path, {"completed": True, "due_at": current["due_at"]})
            predicted = f"module.asDue({json.dumps(first)}, Date.parse('{current['due_at']}') - early).due_at"
            just_before, then = page.module("ring_offline", f"[1, 0].map(early => {predicted})")
            assert not current["completed"] and then == current["due_at"]
            assert just_before in (before["due_at"], first["due_at"])
    path = create(ada, "Class", due_at=FAR, recurrence="RRULE:FREQ=DAILY\nEXDATE;VALUE=DATE:20990107")
    page.edit("Class", recurrence="custom", end="count", count="0")
    page.has("[name=count]:invalid:focus")
    page.fill(count="5")
    page.push("Save")
    ada.until(path, lambda found: found["recurrence"] == "RRULE:FREQ=DAILY;COUNT=5\nEXDATE;VALUE=DATE:20990107")


@pytest.mark.soak
def test_two_browsers_lose_no_text_mention_or_ringing(tab, node, ada):
    seed = int(os.environ.get("SEED", "1"))
    print("seed", seed)
    chance, bob = random.Random(seed), User(node, "bob")
    space, channel = ada.community(bob)
    notes = {title: create(ada, title) for title in ("north", "south")}
    typed, due = {title: set() for title in notes}, []
    words = (f"w{number}x" for number in range(1000))

    def append(page, word):
        title = chance.choice(list(notes))
        page.in_row(title, ".what")
        page.has("[name=content]")
        page.fill(content=page.js("document.querySelector('[name=content]').value") + " " + word)
        page.push("Save")
        page.module("api", "module.reached.set(false)")  # as after a timeout
        page.lacks(".editing")
        typed[title].add(word)

    def remind(page, word):
        page.set_clock(-30)
        page.add(word + " in 10 minutes")
        page.has(".reminders", word)
        page.set_clock(0)
        due.append(word)

    with contextlib.ExitStack() as stack:
        other_link, other = (stack.enter_context(contextlib.closing(kind())) for kind in (SlowLink, Browser))
        other_link.target = node.port
        pages = [tab(), OfflineTab(other, ada, other_link)]
        stack.callback(node.go_on)
        for number in range(4):
            reader, is_frozen = chance.choice(pages), number % 2 == 1
            bob.write(channel, read := next(words))
            reader.go(f"spaces/{space}/{channel}")
            reader.has(".message", read)
            ada.until(f"/channels/{channel}/read", lambda marker: marker["unread"] == 0)
            for page in pages:
                page.link.freeze() if is_frozen else page.link.cut()
            bob.write(channel, f"@{ada.name} unseen")
            if is_frozen:
                node.halt()
            reader.send(next(words))
            for page in chance.sample(pages, 2):
                page.go("reminders")
                page.module("api", "module.reached.set(false)")  # as after a timeout
                for action in chance.sample([append, append, remind], 3):
                    action(page, next(words))
            node.go_on()
            for page in pages:
                page.link.mend()
            for page in chance.sample(pages, 2):
                while page.flush():
                    page.module("unsent", "module.showOutbox()")
                    page.push("Keep both")
            for title, path in notes.items():
                assert set(ada.call("GET", path)["content"].split()) == typed[title]
            assert members(ada, f"/channels/{channel}/read", "unread", "mentions") == [1, 1]
            ring(ada, due)
            for page in pages:
                page.js("document.querySelector('dialog')?.close()")
                page.has(".ringing .total", f"{len(due)} reminders")
