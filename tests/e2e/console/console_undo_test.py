"""Slips in the console: Undo for each action on a reminder, drafts and pasting; and early alerts."""
import re
from datetime import datetime, timedelta, timezone

import pytest

from console_users import User
from harness.browser import Browser
from offline_tabs import OfflineTab
from shared_fixtures import closing_fixture, node_fixture
from slow_link import SlowLink

pytestmark = [pytest.mark.release, pytest.mark.heavy, pytest.mark.needs("browser")]

FAR = "2099-01-05T08:00:00.000Z"
DOUBLE_CLICK = """(async () => {
    const {x, y} = document.querySelector(".tick").getBoundingClientRect()
    for (const _ of [1, 2]) {
        document.elementFromPoint(x + 12, y + 12).closest("button")?.click()
        await new Promise(done => setTimeout(done, 150))
    }
})()"""
# The next PATCH succeeds, and changes nothing.
DROP_EDIT = """(real => { window.fetch = (url, options) => {
    if (options.method === "PATCH") window.fetch = real
    return real(url, options.method === "PATCH" ? {...options, body: "{}"} : options)
}})(fetch)"""

node = node_fixture("--partitions", "2", "--limits", "off")
browser = closing_fixture(Browser)
link = closing_fixture(SlowLink)


@pytest.fixture(scope="module")
def ada(node):
    return User(node, "ada")


@pytest.fixture(scope="module")
def tab(node, browser, link, ada):
    link.target = node.port
    return OfflineTab(browser, ada, link)


@pytest.fixture
def page(tab, ada):
    yield tab
    assert tab.flush() == []
    for one in ada.call("GET", "/reminders")["items"]:
        ada.call("DELETE", "/reminders/" + one["id"])
    tab.go("reminders")
    tab.has(".empty", "No reminders")
    assert [error for error in tab.browser.errors if not re.search("status of 4|net::ERR_|WebSocket", error)] == []


def create(user, title, **fields):
    return "/reminders/" + user.call("POST", "/reminders", {"title": title, **fields})["id"]


def stored(page, user, path, name):
    assert page.flush() == []
    return user.call("GET", path).get(name)


def test_an_edit_is_stored_or_the_editor_says_that_it_is_not(page, ada):
    path = create(ada, "Pills", due_at=FAR, recurrence="FREQ=DAILY")
    page.in_row("Pills", ".tick")
    page.has(".what", "January 6")
    page.js(DROP_EDIT)
    page.edit("Pills", day=FAR[:10], content="two")
    page.has("dialog", "changes for all occurrences: Note")
    page.review("only-this-one", "dialog")
    page.push("Only this one")
    page.has(".editing .error", "Not saved as you entered it: Note and Date")
    page.push("Save")
    page.push("Only this one")
    page.has(".news", "Saved")
    assert stored(page, ada, path, "due_at") == FAR
    page.undo("Pills · Saved")
    assert stored(page, ada, path, "content") == ""


def test_a_snooze_shows_both_times_and_can_be_taken_back(page, ada):
    path = create(ada, "Rent", due_at=FAR)
    page.in_menu("Rent", "In a week", "Snooze")
    page.undo("Rent · Snoozed")
    assert stored(page, ada, path, "snoozed_until") is None
    page.in_menu("Rent", "In a week", "Snooze")
    page.has(".what", "snoozed, due January 5, 2099")
    until = stored(page, ada, path, "snoozed_until")
    page.link.cut()
    for choice, notice in (("In an hour", "Snoozed until"), ("Cancel snooze", "cancelled")):
        page.in_menu("Rent", choice, "Snooze")
        page.undo(notice)
    assert stored(page, ada, path, "snoozed_until") == until
    page.in_row("Rent", ".what")
    page.has(".editing", "Snoozed until")
    page.push("Cancel snooze")
    page.push("Cancel", ".editing .buttons button")
    assert stored(page, ada, path, "snoozed_until") is None


def test_a_double_click_completes_one_which_then_heads_the_done_ones(page, ada):
    first, second = create(ada, "First", due_at=FAR), create(ada, "Second", due_at="2099-02-01")
    for number in range(101):
        create(ada, f"Newer {number}", completed=True)
    page.has(".what", "Second")
    page.js(DOUBLE_CLICK)
    page.has(".news", "First · Done")
    assert [stored(page, ada, path, "completed") for path in (first, second)] == [True, False]
    page.lacks(".ticked")
    page.push("Show completed")
    page.has(".done li:first-child", "First")
    page.in_row("First", ".tick")
    page.undo("Reopened")
    page.push("Hide completed")
    assert stored(page, ada, first, "completed")
    ada.call("DELETE", second)


def test_declining_and_dismissing_wait_for_undo(page, node, ada):
    bob = User(node, "bob")
    path = create(bob, "Bins", due_at=datetime.now(timezone.utc).isoformat(), assignee=ada.name, public=True)
    page.push("", ".ringing [name=dismiss]")
    page.lacks(".ringing")
    page.undo("Bins · Dismissed")
    page.has(".ringing", "Bins")
    page.in_menu("Bins", "Decline")
    page.lacks(".what")
    page.undo("Bins · Declined")
    assert len(stored(page, ada, "/reminders?scope=ringing", "items")) == 1
    page.in_menu("Bins", "Decline")
    page.push("Public", ".list-links a")
    bob.until(path, lambda found: not found.get("assignee"))
    page.has(".public li", bob.name)
    page.review("public")


def test_the_editor_keeps_a_draft_shows_dates_and_warns_of_a_new_count(page, ada):
    path = create(ada, "Class", due_at=FAR, recurrence="FREQ=WEEKLY;COUNT=5")
    page.in_row("Class", ".what")
    page.fill(content="room 4", alert_before_ms="900000", recurrence="custom", count="6")
    page.click("[name=WE]")
    page.go("talks")
    page.lacks(".editing")
    ada.call("PATCH", path, {"title": "Course"})
    page.reload()
    page.go("reminders")
    page.has(".next-dates", "Mon, Jan 5, 2099 · Wed, Jan 7, 2099 · Mon, Jan 12, 2099")
    page.review("editor")
    page.push("Save")
    page.has("dialog", "The count begins again: 6")
    page.push("Save", "dialog button")
    page.has(".what", "15 minutes before")
    assert [stored(page, ada, path, name) for name in ("title", "content")] == ["Course", "room 4"]


def test_pasted_lines_and_links(page, ada):
    address = "https://example.org/" + "x" * 197
    page.add(f"Read {address} tomorrow 9am")
    page.has(f".links [href='{address}']")
    page.undo("Read · Added")
    page.paste(".quick input", "- Milk\n- Call Bob tomorrow 9am\n- See https://example.org/a\n")
    page.review("paste", "dialog")
    page.push("Add 3 reminders")
    page.has(".links [href='https://example.org/a']")
    assert [(one["title"], "due_at" in one) for one in stored(page, ada, "/reminders?completed=false", "items")] == [
        ("Milk", False), ("Call Bob", True), ("See https://example.org/a", False)]
    page.undo("Added 3")
    assert stored(page, ada, "/reminders?completed=false", "items") == []


def test_an_early_alert_shows_with_and_without_a_node(page, ada):
    create(ada, "Plane", due_at=(datetime.now(timezone.utc) + timedelta(hours=2)).isoformat(), alert_before_ms=3600_000)
    soon = datetime.now(timezone.utc) + timedelta(days=1, seconds=4)
    create(ada, "Train", due_at=soon.isoformat(), alert_before_ms=86400_000)
    page.has(".upcoming", "Train")
    page.link.cut()
    page.set_clock(61)
    page.has(".upcoming", "Plane")
    page.set_clock(0)
    page.review("early", ".ringing")


def test_account_has_the_choices_about_assignments(page, ada):
    page.go("me/notifications")
    page.review("choices", ".reminder-notifications")
    page.click("[name=push_declined]")
    ada.until("/reminders/notifications", lambda found: found["push_declined"] and not found["push_completed"])
