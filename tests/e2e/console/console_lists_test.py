"""Lists and steps in the console, with an owner and a member in two browsers."""
import contextlib
import json
import re
from datetime import datetime, timedelta, timezone

import pytest

from console_users import User
from harness import wait
from harness.browser import Browser
from offline_tabs import OfflineTab
from shared_fixtures import node_fixture
from slow_link import SlowLink

pytestmark = [pytest.mark.release, pytest.mark.heavy, pytest.mark.needs("browser")]

STEPS = [{"id": name, "text": name} for name in ("flour", "eggs", "sugar")]
# The response to the first POST is lost, and the first DELETE waits for proceed().
INTERRUPT = """(real => { window.fetch = async (url, options) => {
    if (options.method === "DELETE" && !window.proceed) await new Promise(done => { window.proceed = done })
    const response = await real(url, options)
    if (options.method !== "POST" || window.wasLost) return response
    throw window.wasLost = new TypeError("lost")
}})(fetch)"""

node = node_fixture("--partitions", "2", "--limits", "off")


@contextlib.contextmanager
def device(node, name):
    with contextlib.closing(Browser()) as browser, contextlib.closing(SlowLink()) as link:
        link.target, user = node.port, User(node, name)
        page = OfflineTab(browser, user, link)
        page.user = user
        for module in ("steps", "list_dialogs", "paste_dialog"):  # as the service worker keeps them
            page.module(module, "0")
        yield page
        assert [error for error in browser.errors if not re.search("status of 4|net::ERR_|WebSocket", error)] == []


@pytest.fixture(scope="module")
def owner(node):
    with device(node, "ada") as page:
        yield page


@pytest.fixture(scope="module")
def member(node):
    with device(node, "bob") as page:
        yield page


@pytest.fixture
def shared(owner, member):
    """The id of a list that both have open."""
    list_id = owner.user.call("POST", "/lists", {"name": "Shopping"})["id"]
    for page in (owner, member):
        page.user.call("PUT", f"/lists/{list_id}/members/{member.user.name}")
        page.go("reminders/list/" + list_id)
        page.has(f"[aria-current][href$='{list_id}']")
    yield list_id
    assert owner.user.request("DELETE", "/lists/" + list_id).status in (204, 404)


def create(page, title, **fields):
    return "/reminders/" + page.user.call("POST", "/reminders", {"title": title, **fields})["id"]


def contents(page, query):
    """By title, the steps of each reminder. Those that are done are in capitals."""
    assert page.flush() == []
    return sorted((one["title"], [step["text"].upper() if step["done"] else step["text"]
                                  for step in one.get("steps") or []])
                  for one in page.user.call("GET", "/reminders?" + query)["items"])


def add_step(page, text):
    page.type("[name=step]", text)
    page.press("Enter")


def test_a_list_is_made_and_filled_offline_then_shared_left_and_deleted(owner, member):
    owner.link.cut()
    owner.push("New list")
    owner.submit(name="Summer trip")
    owner.has("h1", "Summer trip")
    owner.add("Pack")
    owner.in_menu("Pack", "Steps")
    owner.paste("[name=step]", "tent\nstove")
    owner.push("tent", ".checklist label")
    owner.push("Today", ".list-links a")
    owner.lacks(".title", "Pack")
    owner.add("Book #summer trip")
    owner.has(".new-reminder .when", "Summer trip")
    assert owner.flush() == []
    trip, = owner.user.call("GET", "/lists")["items"]
    assert contents(owner, "list=" + trip["id"]) == [("Book", []), ("Pack", ["TENT", "stove"])]

    owner.push("Summer trip", ".list-links a")
    owner.choose(".heading", "Share")
    owner.submit(username="nobody")
    owner.has("dialog .error", "User not found")
    owner.submit(username=member.user.name)
    member.has(".news", "invited you to the list")
    owner.review("members", "dialog")
    member.push("", "[name=lists]")
    member.review("lists", "dialog")
    member.push("Summer trip", "dialog button")
    member.has("dialog form")
    member.review("invitation", "dialog")
    member.push("Join", "dialog form button")
    member.has(".title", "Pack")
    owner.go("me/privacy")
    owner.push("Delete my account")
    owner.has("dialog", "Your shared list Summer trip")

    owner.go("reminders/list/" + trip["id"])
    owner.choose(".heading", "Rename")
    owner.submit(name="Trip")
    member.has("h1", "Trip")
    for page, action in ((member, "Leave"), (owner, "Delete")):
        page.lacks("dialog")
        page.choose(".heading", action)
        page.submit()
        page.lacks(".list-links a", "Trip")
    member.has(".empty", "No reminders")
    owner.has(".title", "Pack")


def test_two_browsers_of_which_one_is_offline_lose_nothing_and_ask_nothing(owner, member, shared):
    create(owner, "Cake", list=shared, steps=STEPS)
    for page in (owner, member):
        page.in_row("Cake", "[name=steps]")
    member.link.cut()
    for page, ticked, step, item in ((member, "flour", "salt", "Milk"), (owner, "eggs", "butter", "Tea")):
        page.push(ticked, ".checklist label")
        add_step(page, step)
        page.add(item)
        page.has("[name=steps]", "1/4")
    member.edit("Cake", title="Cake for Sunday")
    assert owner.flush() == []
    assert contents(member, "list=" + shared) == [
        ("Cake for Sunday", ["FLOUR", "EGGS", "sugar", "butter", "salt"]), ("Milk", []), ("Tea", [])]
    for page in (owner, member):
        page.has("[name=steps]", "2/5")
        wait("both show all", lambda: sorted(page.texts(".title")) == ["Cake for Sunday", "Milk", "Tea"])
        page.lacks("dialog, .unsent, .not-saved")
    member.review("list", "body")


def test_ticks_belong_to_one_occurrence_and_a_member_can_undo(owner, member, shared):
    path = create(owner, "Bake", list=shared, steps=STEPS, due_at="2099-01-05", recurrence="FREQ=WEEKLY")
    member.in_menu("Bake", "Delete")
    member.undo("Bake · Deleted")
    member.in_row("Bake", "[name=steps]")
    member.push("", ".checklist [name=close]")
    member.undo("flour · Deleted")
    member.push("flour", ".checklist label")
    member.in_row("Bake", ".tick")
    member.has("[name=steps]", "0/3")
    member.undo("Next")
    assert contents(member, "list=" + shared) == [("Bake", ["FLOUR", "eggs", "sugar"])]
    member.link.cut()
    member.js("document.querySelector('[name=steps][aria-expanded=false]')?.click()")
    member.push("eggs", ".checklist label")
    owner.user.call("PATCH", path, {"completed": True, "due_at": "2099-01-05"})
    assert contents(member, "list=" + shared) == [("Bake", ["flour", "eggs", "sugar"])]


def test_a_member_sees_a_change_that_has_an_earlier_date(owner, member, shared):
    """As after the cluster's clock was set back."""
    path = create(owner, "Bake", list=shared)
    member.has("main", "Bake")
    known = owner.user.call("GET", path) | {"title": "Ahead", "updated_at": "2099-01-01T00:00:00.000Z"}
    member.module("lists", f"module.lastChange.set({json.dumps({'id': known['id'], 'reminder': known})})")
    member.has("main", "Ahead")
    owner.user.call("PATCH", path, {"title": "Boil"})
    member.has("main", "Boil")


def test_an_interrupted_move_to_another_owner_leaves_one_whole_reminder(owner, member, shared):
    path = create(member, "Pie", steps=STEPS, due_at="2099-01-05", recurrence="FREQ=WEEKLY", public=True)
    member.user.call("PATCH", path, {"due_at": "2099-01-06"})
    member.go("reminders")
    member.has(".what", "moved from")
    member.js(INTERRUPT)
    member.edit("Pie", list=shared)
    member.wait("Boolean(window.proceed)")
    member.user.call("PUT", path + "/steps/eggs", {"done": True})
    member.js("proceed()")
    whole = [("Pie", ["flour", "EGGS", "sugar"])]
    assert (contents(member, "scope=mine"), contents(member, "list=" + shared)) == ([], whole)
    member.undo("Pie · Saved")
    assert (contents(member, "scope=mine"), contents(member, "list=" + shared)) == (whole, [])
    assert member.user.call("GET", "/reminders?scope=mine")["items"][0]["public"]
    wait("it shows once", lambda: member.texts(".title") == ["Pie"])
    member.has(".what", "moved from")


def test_offline_it_rings_for_no_bystander_and_a_removed_member_keeps_only_their_text(owner, member, shared):
    def copies():
        return member.module("local", "module.table('copies').all().then(JSON.stringify)")

    create(owner, "Surprise", list=shared, due_at="2090-01-01")
    create(owner, "Candles", list=shared, due_at="2090-01-01", assignee=member.user.name)
    wait("the copy has it", lambda: "Surprise" in copies(), interval=0.2)
    member.go("talks")
    member.lacks(".quick")
    member.link.cut()
    member.go("reminders/list/" + shared)
    member.has(".title", "Surprise")
    member.set_clock(70 * 365 * 24 * 60)
    member.has(".ringing")
    assert member.texts(".ringing strong") == ["Candles"]
    member.set_clock(0)
    member.add("Balloons")
    owner.choose(".heading", "Share")
    owner.push("Remove", "dialog li button")
    owner.push("Remove", "dialog .danger")
    assert owner.flush() == []
    assert [entry["label"] for entry in member.flush()] == ["Balloons"]
    member.has(".empty", "you are not a member")
    wait("the copies are dropped", lambda: not re.search("Surprise|Candles", copies()), interval=0.2)
    member.push("Show", ".unsent button")
    member.has("dialog", "Balloons")
    member.push("Discard")


def test_a_shared_list_shows_its_members_counts_and_for_whom_it_rings(owner, member, shared):
    ada, bob, lines = owner.user.name, member.user.name, [f"Line {number}" for number in range(8)]
    member.has(".list-members", f"{ada} and {bob}")
    member.link.cut()
    member.paste(".quick input", "\n".join(lines))
    member.push("Add 8")
    member.has(f".list-links [href$='{shared}'] small", "8")
    assert member.texts(".title") == lines
    assert member.flush() == []
    wait("the owner has the same order", lambda: owner.texts(".title") == lines)

    create(owner, "Physio", list=shared, due_at="2020-01-01")
    create(member, "Dentist", list=shared, due_at="2099-01-01")
    create(member, "Call the bank")
    member.add(f"Pick up Cleo in 3 days @{bob}")
    owner.has(".what", "assigned to " + bob)
    member.has(".what", "Rings for " + ada)
    member.has(".list-links [href$=today] small", "1")
    member.review("shared", "body")
    member.in_row("Physio", ".what")
    member.has(".editing", "Added by " + ada)
    assert member.texts("[name=list] option") == ["Shopping"]
    member.review("others-editor")
    member.push("Cancel")

    member.choose(".heading", "Calendar feed")
    member.push("Create a link")
    member.has("dialog input")
    member.review("feed", "dialog")
    address = member.js("document.querySelector('dialog input').value")
    assert "SUMMARY:Physio" in member.user.request("GET", address.partition("/v1")[2]).text
    member.push("Close", "dialog button")
    member.choose(".heading", "Calendar feed")
    member.push("Revoke")
    member.push("Revoke", "dialog .danger")
    member.lacks("dialog", "Revoke")
    assert member.user.request("GET", f"/lists/{shared}/feed").status == 404

    member.go("reminders/inbox")
    member.has(".title", "Call the bank")
    assert not {"Dentist", "Pick up Cleo", *lines} & set(member.texts(".title"))
    member.review("inbox")
    member.js("document.querySelector('.news .quiet')?.click()")
    owner.choose(".heading", "Delete")
    owner.has("dialog strong")
    assert owner.texts("dialog strong") == [f"1 open reminder with a time will stop ringing for {bob}."]
    owner.review("delete-list", "dialog")
    owner.submit()
    wait("the page has left the list", lambda: shared not in owner.js("location.href"))
    member.has(".news", "You no longer have the list “Shopping”")


def test_five_notices_leave_half_of_a_phone_to_the_list(member, shared):
    def shown():
        return member.js("[...document.querySelectorAll('.ringing strong')].filter(one => one.offsetHeight)"
                         ".map(one => one.textContent)")

    now = datetime.now(timezone.utc)
    pills = create(member, "Pills", list=shared, due_at=(now - timedelta(hours=23)).isoformat(), steps=STEPS,
                   recurrence="FREQ=DAILY")
    train = create(member, "Train", list=shared, due_at=(now + timedelta(hours=1)).isoformat())
    member.has(".what", "Train")
    due_at = member.user.call("GET", train)["due_at"]
    for path in pills, train:
        alert = {**member.user.call("GET", path), "due_at": due_at}
        member.module("ring", f"module.announceUpcoming({json.dumps(alert)})")
        member.has(".upcoming", alert["title"])
    create(member, "Oven", list=shared, due_at=datetime.now(timezone.utc).isoformat())
    member.has(".ringing", "Oven")
    member.link.cut()
    member.add("Milk")
    member.has(".unsent")
    member.review("notices", "body")
    assert shown() == ["Oven", "Train", "Pills"]
    member.look(width=390, height=844)
    assert member.js("document.querySelector('.reminders li').getBoundingClientRect().top") < 844 / 2
    assert shown() == ["Oven"]
    member.check("body")
    member.push("2 more")
    wait("the rest is open", lambda: len(shown()) == 3)
    member.review("notices-open", ".ringing")
    member.push("Done", ".upcoming:last-child button")
    member.lacks(".upcoming", "Pills")
    assert member.flush() == []
    assert datetime.fromisoformat(member.user.call("GET", pills)["due_at"]) - datetime.fromisoformat(due_at) \
        == timedelta(days=1)


def test_a_quoted_reply_keeps_its_author_on_a_phone(owner, member):
    chat = owner.user.chat(member.user)
    quoted = member.user.write(chat, "Who has the shopping list? " * 10)
    owner.user.call("POST", f"/channels/{chat}/messages", {"text": "Me", "reply_to": quoted})
    owner.go("talks/" + chat)
    owner.has(".answers .name", member.user.name)
    owner.review("quote", ".answers")
    owner.look(width=390, height=844)
    assert owner.js("(name => name.scrollWidth - name.clientWidth)(document.querySelector('.answers .name'))") == 0
