"""Writing and reading a channel, and the operator's lists, at a desktop and on a phone."""
import contextlib

import pytest

from console_users import Tab, User
from harness.browser import Browser
from harness.cli import operate
from harness.hooks import settle
from shared_fixtures import closing_fixture, node_fixture

pytestmark = [pytest.mark.release, pytest.mark.needs("browser")]

IS_WHOLE = """selector => [...document.querySelectorAll(selector)].every(one =>
    one.clientWidth > 0 && one.scrollWidth <= one.clientWidth && one.scrollHeight <= one.clientHeight + 1)"""

node = node_fixture("--partitions", "1", "--limits", "off", "--log-level", "info")
browser = closing_fixture(Browser)


@pytest.fixture(scope="module")
def ada(node):
    user = User(node, "ada")
    operate(node, "admin", user.name)
    user.token = node.login(user.name).token
    return user


@pytest.fixture(scope="module")
def page(browser, ada):
    with contextlib.closing(Tab(browser, ada, "talks")) as tab:
        yield tab
    assert [error for error in browser.errors if "WebSocket" not in error] == []


@pytest.fixture
def phone(page):
    page.look(width=390, height=800)
    page.call("Emulation.setTouchEmulationEnabled", enabled=True)
    yield page
    page.call("Emulation.setTouchEmulationEnabled", enabled=False)
    page.look(width=1280, height=800)


def enter(page, ada, *members):
    space, channel = ada.community(*members)
    page.go(f"spaces/{space}/{channel}")
    page.has(f"[aria-current][href$='{channel}']")
    page.has(".empty", "No messages yet")
    return space, channel


def test_a_mention_after_a_code_block_counts_and_the_editor_is_like_the_composer(node, page, ada):
    bob, cleo = User(node, "bob"), User(node, "cleo")
    enter(page, ada, bob, cleo)
    page.type(".composer textarea", "```SELECT\n" + "  a,\n" * 7 + f"  b FROM mails```\n@{bob.name} slow?")
    page.press("Enter")
    bob.until("/inbox", lambda inbox: inbox["items"])
    page.has(".message:not(.waits) pre", "SELECT\n  a,")
    page.check("main")
    page.press("ArrowUp")
    page.wait("document.activeElement.matches('.change textarea')")
    assert page.js(IS_WHOLE, ".change textarea")
    page.keys(" @cl")
    page.has(".change .names", cleo.name)
    page.check("main")
    page.press("Escape")
    page.lacks(".names")
    page.keys("e")
    page.has(".change .names", cleo.name)
    page.press("Enter")
    page.lacks(".names")
    page.press("Enter")
    cleo.until("/inbox", lambda inbox: inbox["items"])


def test_on_a_phone_send_keeps_the_focus_and_an_edit_can_add_a_line(phone, ada):
    _, channel = enter(phone, ada)
    phone.type(".composer textarea", "one")
    phone.js("document.activeElement.onblur = () => { window.wasBlurred = true }; 0")
    phone.click(".composer [aria-label=Send]")
    phone.has(".message:not(.waits)", "one")
    assert phone.js("document.activeElement.matches('.composer textarea') && !window.wasBlurred")
    phone.choose(".message", "Edit")
    phone.wait("document.activeElement.matches('.change textarea')")
    phone.press("Enter")
    phone.keys("two")
    phone.push("Save")
    ada.until(f"/channels/{channel}/messages", lambda found: found["items"][0]["text"] == "one\ntwo")


def test_a_reply_quotes_a_message_that_is_not_loaded(node, page, ada):
    bob, eve = User(node, "bob"), User(node, "eve")
    space, channel = ada.community(bob, eve)
    address = ada.call("POST", f"/channels/{channel}/webhooks", {"name": bob.name})["address"]
    quoted = [eve.write(channel, "blocked"), bob.write(channel, "the question"),
              node.client().post(address[address.index("/v1/"):], {"text": "Pay this"}).json["id"]]
    for n in range(220):
        bob.write(channel, str(n))
    for message in quoted:
        ada.call("POST", f"/channels/{channel}/messages", {"text": "a reply", "reply_to": message})
    ada.call("PUT", f"/users/{eve.name}/block")
    settle(node)  # a block applies once the outbox has delivered it
    page.go(f"spaces/{space}/{channel}")
    page.has(".answers", "Pay this")
    assert page.texts(".answers") == ["an earlier message", f"{bob.name}: the question", f"[Bot] {bob.name}: Pay this"]
    bob.call("DELETE", f"/channels/{channel}/messages/{quoted[1]}")
    page.lacks(".answers", "the question")


def test_readers_show_who_is_online_and_a_long_name_is_not_cut(node, page, ada):
    space, _ = enter(page, ada, User(node, "bob"))
    ada.call("PATCH", "/spaces/" + space, {"name": "Weekend Gardeners"})
    page.has("aside h1", "Weekend")
    assert page.js(IS_WHOLE, "aside h1 .name")
    page.choose(".pane > header", "Who can read this")
    page.has("dialog li:has(.online)", ada.name)
    assert (len(page.texts("dialog li")), len(page.texts("dialog .online"))) == (2, 1)
    page.check()
    page.press("Escape")


def test_logs_open_without_own_requests_and_fit_a_phone(node, phone, ada):
    ada.call("GET", "/users/me/privacy")
    User(node, "bob").request("GET", "/reminders/" + ada.id)
    phone.go("operate/logs")
    phone.has(".entries li")
    phone.click(".search [type=checkbox]")  # follows, as lines are written a moment later
    phone.has(".entries li", f"/reminders/{ada.id} 404")
    assert [line for line in phone.texts(".gist") if "/console/" in line or "/privacy" in line] == []
    assert phone.js(IS_WHOLE, ".entries :is(time, .gist)")
    phone.push("Show all lines", "a")
    phone.has(".entries li", "/privacy")


def test_check_boxes_and_links_to_groups_have_the_accent_colour(page, ada):
    def style(selector, name):
        page.has(selector)
        return page.js("(selector, name) => getComputedStyle(document.querySelector(selector))[name]", selector, name)
    ada.call("PUT", "/topics/mails", {})
    ada.call("PUT", "/topics/mails/groups/senders", {})
    page.go("me/notifications")
    accent = style("[name=push_declined]", "accentColor")
    page.go("me/topics/mails")
    assert style("a[href$=senders] .gist", "color") == accent != style("body", "color")


def test_today_ends_at_midnight(page, ada):
    ada.write(enter(page, ada)[1], "good night")
    page.has(".day", "today")
    page.js("""dayMs => {
        window.Date = class extends Date {
            constructor(...parts) { super(...parts.length ? parts : [Date.now() + dayMs]) }
        }
        document.dispatchEvent(new Event("visibilitychange"))
    }""", 86400000)
    page.has(".day", "yesterday")


def test_everyones_posts_follow_a_block_also_after_the_cookie_has_expired(node, browser, page, ada):
    bob, eve = User(node, "bob"), User(node, "eve")
    ada.call("PUT", f"/users/{eve.name}/block")
    post = f"/channels/{bob.id}/messages/{bob.write(bob.id, 'welcome post')}"
    ada.call("PUT", post + "/reactions/mine")
    eve.call("PUT", post + "/reactions/insult")
    eve.write(eve.id, "unwanted post")
    for has_expired in False, True:
        page.go("me")
        page.lacks(".posts")
        if has_expired:
            cookies = page.call("Network.getCookies", urls=[f"http://127.0.0.1:{node.port}/v1/"])["cookies"]
            session, = (one for one in cookies if one["name"] == "belfry_session")
            page.call("Network.deleteCookies", **{key: session[key] for key in ("name", "domain", "path")})
            page.js("id => { document.cookie = `belfry_until=1.${id}; Path=/` }", ada.id)
        page.go("home/*")
        page.has(".posts", "welcome post")
        assert not [text for text in page.texts(".posts > li") if "unwanted post" in text or "insult" in text]
        page.has(".posts .reactions [aria-pressed=true]", "mine")
    browser.errors[:] = [error for error in browser.errors if "401" not in error]  # of reads that were under way
