"""Chats and communities in the console, in a real browser."""
import contextlib
import re
import uuid

import pytest

from console_users import Tab, User
from harness import wait
from harness.browser import Browser
from shared_fixtures import closing_fixture, node_fixture

pytestmark = [pytest.mark.release, pytest.mark.heavy, pytest.mark.needs("browser")]

# A WebSocket is refused if it reconnects between the end of its session and the response to the sign-out.
REFUSED = "status of 4|WebSocket connection .*(Authentication failed|response code: 401)"
# From now on the page's timers never fire, so whatever it still learns was pushed to it.
STOP_TIMERS = """() => {
    const last = setTimeout(() => {})
    for (let id = 1; id <= last; id++) clearTimeout(id)
    window.setTimeout = window.setInterval = () => 0
}"""
UPLOAD = """async content => {
    const canvas = Object.assign(document.createElement("canvas"), {width: 600, height: 300})
    canvas.getContext("2d").fillRect(0, 0, 400, 300)
    const files = new DataTransfer()
    files.items.add(new File([content ?? await new Promise(done => canvas.toBlob(done))], "picture.png"))
    Object.assign(document.querySelector(".picture input"), {files: files.files}).dispatchEvent(new Event("change"))
}"""


server = node_fixture("--partitions", "2")
browser = closing_fixture(lambda: Browser(full=True))


@pytest.fixture
def ada(server):
    return User(server, "ada")


@pytest.fixture
def bob(server):
    return User(server, "bob")


@pytest.fixture
def tab(browser):
    """Opens tabs. An error in a page fails the test; a refused request is none."""
    browser.errors.clear()
    with contextlib.ExitStack() as tabs:
        yield lambda user, view: tabs.enter_context(contextlib.closing(Tab(browser, user, view)))
    assert [error for error in browser.errors if not re.search(REFUSED, error)] == []


def test_a_message_that_overtakes_the_list_is_not_lost(tab, ada, bob):
    chat = ada.chat(bob)
    first = ada.write(chat, "first")
    page = tab(bob, f"talks/{chat}/{first}")
    page.has(".message.found")
    page.lacks(".newest")  # all is loaded, and the page listens
    page.js("""held => {
        const real = fetch, released = new Promise(done => { window.release = done })
        window.fetch = async (url, ...more) => {
            const response = await real(url, ...more)
            if (url.endsWith(held)) await (window.holds = released)
            return response
        }
    }""", "/messages?limit=100")
    page.go(f"talks/{chat}")
    page.wait("'holds' in window")
    ada.write(chat, "second")
    page.has(".message", "second")
    page.js("release()")
    page.lacks(".message.found")  # the list without the second message has come
    page.has(".message", "second")


def test_a_hidden_tab_learns_of_a_first_message_and_a_mention_without_a_timer(tab, browser, ada, bob):
    browser.call("Browser.grantPermissions", permissions=["notifications"])
    reminder = "/reminders/" + bob.call("POST", "/reminders", {"title": "Tea"})["id"]
    page = tab(bob, "reminders")
    page.has(".reminders", "Tea")
    page.js("""async () => {
        window.notes = []
        ServiceWorker.prototype.postMessage = note => notes.push([note.title, note.body])
        const {listen} = await import(document.querySelector("script").src.replace("main", "live"))
        listen("events", event => { window.hears ||= event === "reminder.changed" })
    }""", None)
    wait("the page's socket is open", interval=0.2,
         condition=lambda: bob.call("PATCH", reminder, {"content": uuid.uuid4().hex}) and page.js("window.hears"))
    with contextlib.closing(browser.page()) as front:
        front.call("Page.bringToFront")
        wait("the tab is hidden", lambda: page.js("document.hidden"))
        page.js(STOP_TIMERS, None)
        ada.write(ada.chat(bob), "hello")
        wait("the title counts the message", lambda: page.js("document.title") == "(1) Reminders · belfry")
        _, channel = ada.community(bob)
        ada.write(channel, f"@{bob.name} look")
        wait("the title shows the mention", lambda: page.js("document.title") == "(@2) Reminders · belfry")
        wait("both are notified", lambda: page.js("notes.length") >= 2)
        assert page.js("notes")[:2] == [[ada.name, "hello"], [ada.name, f"@{bob.name} look"]]
    browser.call("Browser.resetPermissions")


def test_chats_follow_their_last_message_and_are_read_only_with_the_focus(tab, server, ada, bob):
    cleo = User(server, "cleo")
    older, newer = ada.chat(bob), cleo.chat(bob)
    cleo.write(newer, "from cleo")
    page = tab(bob, "talks/" + older)
    page.has(".chats li:first-child:has(time) small", "from cleo")
    page.has(".empty", "No messages yet.")
    page.js("document.hasFocus = () => false; dispatchEvent(new Event('blur'))")  # another window is in front
    secret = ada.write(older, "hunter2")
    page.has(".message", "hunter2")
    page.has(".chats li:first-child:has(.count) small", "hunter2")
    assert bob.call("GET", f"/channels/{older}/read")["unread"] == 1
    page.js("delete document.hasFocus; dispatchEvent(new Event('focus'))")
    bob.until(f"/channels/{older}/read", lambda read: read["unread"] == 0)
    page.lacks(".chats li:first-child .count")
    page.choose(".message", "Mark as unread")
    page.has(".chats li:first-child .count", "1")
    bob.until(f"/channels/{older}/read", lambda read: read["unread"] == 1)
    ada.call("DELETE", f"/channels/{older}/messages/{secret}")
    page.lacks(".chats", "hunter2")
    bob.call("PUT", f"/channels/{newer}/read", {"message": cleo.write(newer, "read elsewhere")})
    page.has(".chats small", "read elsewhere")
    page.wait("document.title === 'Chats · belfry'")

    page.fill(names=f"{ada.name}, {cleo.name[:-1]}")
    page.has(f"datalist option[value='{ada.name}, {cleo.name}']")
    page.fill(names=f"{ada.name}, {cleo.name}")
    page.push("Start")
    page.has(".pane h2", " and ")
    page.choose(".pane > header", "Leave group")
    page.submit()
    page.wait("location.hash === '#/talks' && document.querySelectorAll('.chats li').length === 2")


def test_a_draft_outlasts_a_reload_but_not_the_session(tab, ada, bob):
    chat = ada.chat(bob)
    page = tab(bob, "talks/" + chat)
    page.type(".composer textarea", "half a thought :smil")
    page.has("[role=option]:first-child", ":smile:")
    page.press("Tab")
    page.arrive(lambda: page.call("Page.reload"), "the reload")
    page.wait("document.querySelector('.composer textarea')?.value === 'half a thought 😄 '")
    page.type(".composer textarea", "sent :tada: `:tada:`")
    page.press("Enter")
    page.has(".message:not(.waits)")
    assert [one["text"] for one in ada.call("GET", f"/channels/{chat}/messages")["items"]] == ["sent 🎉 `:tada:`"]
    page.type(".composer textarea", "a secret")
    assert "a secret" in page.js("JSON.stringify(localStorage)")
    page.go("me")
    page.push("Sign out")
    page.has(".door form")
    assert "a secret" not in page.js("JSON.stringify(localStorage)")


def test_what_can_be_done_with_a_message(tab, ada, bob):
    space, channel = ada.community(bob)
    message = bob.write(channel, "the deployment\nfailed")
    path = f"/channels/{channel}/messages/{message}"
    bob.call("PUT", path + "/reactions/%F0%9F%91%8D")
    page = tab(ada, f"spaces/{space}/{channel}")
    page.push("👍 1", ".reactions [aria-pressed=false]")
    page.has(".reactions [aria-pressed=true]", "👍 2")
    page.choose(".message", "Add reaction")
    page.wait("""(one => one && (one.click(), true))(document.querySelector("emoji-picker")?.shadowRoot
        .querySelector("[role=tabpanel] button.emoji[id='emo-😀']"))""")
    page.has(".reactions [aria-pressed=true]", "😀 1")
    bob.call("DELETE", path + "/reactions/%F0%9F%91%8D")
    page.has(".reactions [aria-pressed=true]", "👍 1")  # an event does not say whose it is
    page.choose(".message", "Reactions")
    page.has("dialog li", ada.name)
    page.check()
    page.push("Remove all reactions")
    page.has("dialog", "loses its 2 reactions")
    page.submit()
    page.lacks(".reactions button")
    assert not bob.call("GET", path).get("reactions")

    page.lacks("dialog")
    page.js("navigator.clipboard.writeText = async text => { window.copied = text }; 0")
    page.choose(".message", "Copy link")
    link = page.wait("window.copied")
    assert link.endswith(f"/#/spaces/{space}/{channel}/{message}")
    page.choose(".message", "Remind me")
    page.check()
    page.submit()
    ada.until("/reminders", lambda all: all["items"])
    [reminder] = ada.call("GET", "/reminders")["items"]
    assert (reminder["title"], reminder["content"]) == (f"{bob.name}: the deployment failed", link)

    for typed, choice in (("gene", "general · Garden"), ("deploy", f"{bob.name}: the deployment")):
        page.lacks("dialog")
        page.go("reminders")
        page.has(".quick")
        page.push("", "nav button.jump")
        page.has("dialog[open]")
        page.type("dialog input", typed)
        page.push(choice, "[role=option]")
        page.has(".message")
    page.has(".message.found")
    page.go("talks/search/deploy from:" + bob.name)
    page.has(".posts .message", "the deployment")

    page.go(f"spaces/at/{channel}/{message}")
    page.choose(".message.found", "Delete")
    page.check()
    assert bob.request("GET", path).status == 200
    page.submit()
    page.lacks(".message")
    assert bob.request("GET", path).status == 404  # not only in this page


def test_lists_follow_what_others_change(tab, ada, bob):
    space, general = ada.community(bob)
    page = tab(bob, f"spaces/{space}/{general}")
    page.has(".composer")
    channel = ada.call("POST", f"/spaces/{space}/channels", {"name": "tools"})["id"]
    ada.write(channel, "for all")
    page.has("aside li:has(.count:not(.named))", "tools1")
    ada.write(channel, f"for @{bob.name}")
    page.has("aside li:has(.count.named)", "tools@2")
    page.check("aside")
    ada.call("PUT", f"/channels/{channel}/overrides/{space}", {"deny": 64})
    page.lacks("aside li", "tools")
    page.lacks(".count")
    ada.call("DELETE", f"/spaces/{space}/members/{bob.id}")
    page.lacks(".composer")


def test_an_owner_takes_over_a_paused_webhook(tab, ada, bob):
    space, channel = ada.community(bob)
    ada.call("PUT", f"/channels/{channel}/overrides/{bob.id}", {"allow": 0x20})
    address = bob.call("POST", f"/channels/{channel}/webhooks", {"name": "ci"})["address"]
    ada.call("DELETE", f"/spaces/{space}/members/{bob.id}")
    page = tab(ada, f"spaces/{space}/{channel}")
    page.choose(".pane > header", "Webhooks")
    page.has(".webhooks .error", "its creator has left")
    page.push("Take over", "dialog button")
    page.lacks(".webhooks .error")
    assert ada.node.client().post(address, {"text": "build done"}).status == 201


def test_an_owner_sets_up_channels(tab, ada, bob):
    space, _ = ada.community(bob)
    role = ada.call("POST", f"/spaces/{space}/roles", {"name": "staff"})["id"]
    page = tab(ada, "spaces/" + space)
    page.choose("aside header", "New channel")
    page.submit(name="Office", type="folder")
    page.has(".folder", "Office")
    page.lacks("dialog")
    folder = next(one["id"] for one in ada.call("GET", f"/spaces/{space}/channels")["items"] if one["name"] == "Office")
    page.choose("aside header", "New channel")
    page.fill(name="salaries", topic="Who earns what", parent=folder, closed=True)
    page.push("staff", "dialog label")  # the members' boxes have the same name, and may load first
    page.check()
    page.submit()
    page.has(".pane > header", "Who earns what")
    page.has(".folder li:has(.lock)", "salaries")
    path = "/channels/" + page.js("location.hash").split("/")[3]
    assert bob.request("GET", path).status == 404
    assert {(one["role"], one["allow"], one["deny"]) for one in ada.call("GET", path)["overrides"]} == {
        (space, 0, 64), (role, 64, 0)}

    page.lacks("dialog")
    page.choose(".pane > header", "Edit channel")
    page.submit(topic="Open books", parent="", closed=False)
    page.lacks("dialog")
    opened = bob.call("GET", path)
    assert (opened["name"], opened["topic"], opened.get("parent")) == ("salaries", "Open books", None)

    page.choose(".pane > header", "Webhooks")
    page.submit(name="ci")
    url = page.wait("document.querySelector('.webhooks input')?.value")
    page.check()
    assert ada.node.client().post("/" + url.split("/", 3)[3], {"text": "build done"}).status < 300
    page.has(".message", "build done")
    page.push("Delete", "dialog button")
    page.has("dialog", "its URL stops working")
    page.submit()
    page.lacks("dialog")
    assert ada.call("GET", path + "/webhooks")["items"] == []

    page.push("Invite")
    page.fill(hours="24", uses="3")
    page.check()
    page.push("Create link")
    code = page.wait("document.querySelector('.share input')?.value").rsplit("/", 1)[1]
    assert bob.call("GET", "/invitations/" + code)["id"] == space
    page.go(f"spaces/{space}/settings")
    page.has(".found li", "at most 3 uses, expires: ")
    page.js(UPLOAD, None)
    page.has("aside header img.face")
    assert list(bob.call("GET", "/pictures/" + space)) == ["icon"]
    page.check(".pane")
    page.go(f"spaces/{space}/audit")
    page.has(".audit li", "deleted a webhook")
    page.check(".pane")


def test_an_owner_bans_hands_over_leaves_and_deletes(tab, server, ada, bob):
    spammer = User(server, "spammer")
    space, channel = ada.community(bob, spammer)
    spammer.write(channel, "buy pills")
    page = tab(ada, f"spaces/{space}/members")
    page.choose(f".found li:has(a[href$='{spammer.name}'])", "Ban")
    page.fill(reason="spam", hours="24")
    page.check()
    page.submit()
    page.lacks("dialog")
    assert [one["reason"] for one in ada.call("GET", f"/spaces/{space}/bans")["items"]] == ["spam"]
    assert bob.call("GET", f"/channels/{channel}/messages")["items"] == []

    page.choose("aside header", "Leave")
    page.has("dialog", "You own this community.")
    page.push("Transfer ownership")
    page.submit(owner=spammer.name)
    page.has("dialog .error", "No member has this username.")
    page.check()
    page.submit(owner=bob.name)
    page.lacks("dialog")
    assert bob.call("GET", "/spaces/" + space)["owner"] == bob.name
    page.choose("aside header", "Leave")
    page.submit()
    page.has(".empty", "You have not joined a community yet.")
    assert bob.call("GET", "/spaces/" + space)["members"] == 1

    own, _ = ada.community()
    page.push("Garden", ".choices.large a")
    page.choose("aside header", "Leave")
    page.push("Delete community")
    page.submit(name="Gardn")
    page.has("dialog .error", "This is not the community’s name.")
    assert ada.request("GET", "/spaces/" + own).status == 200
    page.submit(name="Garden")
    page.has(".empty", "You have not joined a community yet.")
    assert ada.request("GET", "/spaces/" + own).status == 404


def test_account_settings_and_friends(tab, server, ada, bob):
    ada.call("PUT", "/users/me/email", {"email": ada.name + "@example.org", "password": "correct horse"})
    page = tab(ada, "me")
    page.has(".card", "Not verified: this server does not send email.")
    assert "Resend email" not in page.texts("button")
    page.js(UPLOAD, "no picture")
    page.has(".news", "cannot be read as a picture")
    assert ada.call("GET", "/pictures/" + ada.id) == {}
    page.js(UPLOAD, None)
    page.has(".picture img")
    page.arrive(lambda: page.call("Page.reload"), "the reload")
    page.wait("document.querySelector('.picture img')?.naturalWidth === 256")
    page.push("Remove", ".picture button")
    page.submit()
    bob.until("/pictures/" + ada.id, lambda pictures: pictures == {})

    page.go("me/notifications")
    page.fill(text="Back on Monday")
    page.push("Start auto-reply")
    page.has(".auto-reply", "On:")
    assert ada.call("GET", "/users/me/auto-reply")["text"] == "Back on Monday"
    page.go("me/privacy")
    page.fill(direct_messages="friends")
    ada.until("/users/me/privacy", lambda privacy: privacy["direct_messages"] == "friends")
    page.go("me")
    page.push("Change username")
    page.submit(username=bob.name)
    page.has("dialog .error", "This username is taken.")
    page.submit(username="countess")
    page.lacks("dialog")
    assert bob.call("GET", "/users/countess")["id"] == ada.id

    page.go("talks/friends")
    page.has(".empty", "No friends yet.")
    bob.call("PUT", "/friends/countess")
    page.push("Accept")
    page.has(".pane section", "Your friends")
    bob.until("/friends", lambda all: [one["state"] for one in all["items"]] == ["friend"])

    page.open_as_stranger(f"http://127.0.0.1:{server.port}/")
    page.has(".door .hint", "This server does not send email.")
