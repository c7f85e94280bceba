"""Badges and toasts for requests, do-not-disturb, and timed mutes, in Chromium."""
import contextlib
import time
from datetime import datetime, timezone

import pytest
from console_users import Tab, User
from harness.browser import Browser
from shared_fixtures import closing_fixture, node_fixture

pytestmark = [pytest.mark.release, pytest.mark.needs("browser")]

QUIET = "/users/me/do-not-disturb"
HOUR_MS = "3600000"

node = node_fixture("--partitions", "2", "--limits", "off")
browser = closing_fixture(Browser)


@pytest.fixture(scope="module")
def ada(node):
    return User(node, "ada")


@pytest.fixture(scope="module")
def page(browser, ada):
    with contextlib.closing(Tab(browser, ada, "me")) as tab:
        yield tab
    assert [error for error in browser.errors if "WebSocket connection" not in error] == []


def ends_in_an_hour(setting, chosen_after):
    return chosen_after - 1 <= datetime.fromisoformat(setting["until"]).timestamp() - 3600 <= time.time()


def test_requests_get_a_toast_and_a_badge_that_outlasts_a_reload(node, page, ada):
    chats, reminders = (f"nav [href='#/{place}'] .count" for place in ("talks", "reminders"))
    bob = User(node, "bob")
    ada.call("POST", "/reminders", {"title": "Own", "assignee": ada.name})
    bob.call("PUT", "/friends/" + ada.name)
    page.has(chats, "1")
    bob.call("POST", "/reminders", {"title": "<b>Milk", "assignee": ada.name})
    page.has(".news", "Assigned to you · <b>Milk")
    page.arrive(lambda: page.call("Page.reload"), "the reload")
    page.has(reminders, "1")
    page.wait("document.title.startsWith('(2) ')")
    page.check("nav")
    page.go("reminders")
    page.lacks(reminders)
    page.go("talks/friends")
    page.has(".panels [href='#/talks/friends'] .count", "1")
    page.push("Accept")
    page.lacks("nav .count")
    cleo = User(node, "cleo")
    cleo.call("PUT", "/friends/" + ada.name)
    page.has(".news", cleo.name + " sent you a friend request")
    cleo.call("DELETE", "/friends/" + ada.name)
    page.lacks("nav .count")


def test_do_not_disturb_is_set_for_a_time_and_keeps_badges_but_no_toasts(node, page, ada):
    page.go("me/notifications")
    page.check(".do-not-disturb")
    began = time.time()
    page.fill(duration=HOUR_MS, reminders=True)
    page.push("Pause notifications")
    page.has(".do-not-disturb", "Notifications are paused, until")
    page.check("nav .moon")
    assert ends_in_an_hour(ada.call("GET", QUIET), began) and ada.call("GET", QUIET)["allow_reminders"]
    dan = User(node, "dan")
    dan.call("PUT", "/friends/" + ada.name)
    page.has("nav [href='#/talks'] .count", "1")
    assert dan.name not in page.texts(".news")[0]
    page.push("Resume notifications")
    page.lacks("nav .moon")
    assert not ada.call("GET", QUIET)["enabled"]


def test_do_not_disturb_ends_while_the_computer_sleeps(node, page, ada):
    """The date moves on during sleep, and the page's timers do not. No event announces the end."""
    until_s = int(time.time()) + 600
    ada.call("PUT", QUIET, {"enabled": True, "until": datetime.fromtimestamp(until_s, timezone.utc).isoformat()})
    page.has("nav .moon")
    page.js("""sleptMs => {
        const {fetch} = window, {now} = Date, off = {enabled: false, allow_reminders: false}
        window.fetch = (url, ...rest) => String(url).endsWith("do-not-disturb") ? Promise.resolve(Response.json(off))
            : fetch(url, ...rest)
        Date.now = () => now() + sleptMs
    }""", 601000)
    page.lacks("nav .moon")
    ada.call("PUT", QUIET, {"enabled": False})
    page.reload()


def test_a_community_and_a_channel_are_muted_for_a_time(node, page, ada):
    space, channel = User(node, "eve").community(ada)
    listed = f"/spaces/{space}/notification-settings"

    def choose(menu, level, **duration):
        page.choose(menu, "Notifications and mute")
        page.push("", f"dialog [name=level][value='{level}']")
        page.check()
        page.submit(**duration)
        page.lacks("dialog")
        return {one.pop("about"): one for one in ada.call("GET", listed)["items"]}

    page.go(f"spaces/{space}/{channel}")
    assert choose(".pane > header", "all") == {channel: {"level": "all"}}
    began = time.time()
    muted = choose(".pane > header", "nothing", duration=HOUR_MS)[channel]
    assert (muted["level"], muted["afterwards"]) == ("nothing", "all") and ends_in_an_hour(muted, began)
    assert choose("aside > header", "nothing")[space] == {"level": "nothing"}
    assert choose(".pane > header", "") == {space: {"level": "nothing"}}
