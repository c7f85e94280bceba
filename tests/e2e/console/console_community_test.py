"""Invitations, private channels, tags, search results, nicknames and profiles in the console, in a real browser."""
import contextlib

import pytest

from console_users import Tab, User
from harness.browser import Browser
from shared_fixtures import closing_fixture, node_fixture

pytestmark = [pytest.mark.release, pytest.mark.heavy, pytest.mark.needs("browser")]

CHOOSE_BANNER = """async size => {
    const canvas = Object.assign(document.createElement("canvas"), size), files = new DataTransfer()
    canvas.getContext("2d").fillRect(0, 0, 400, 400)
    files.items.add(new File([await new Promise(done => canvas.toBlob(done))], "banner.png"))
    Object.assign(document.querySelector(".banner input"), {files: files.files}).dispatchEvent(new Event("change"))
}"""
MARKS = """async cases => {
    const {matcher} = await import(document.querySelector("script").src.replace("main", "search_marks"))
    return cases.map(([query, text]) => matcher(query)(text).map((part, i) => i % 2 ? `[${part}]` : part).join(""))
}"""

server = node_fixture("--partitions", "2")
browser = closing_fixture(Browser)


@pytest.fixture
def ada(server):
    return User(server, "ada")


@pytest.fixture
def bob(server):
    return User(server, "bob")


@pytest.fixture
def tab(browser):
    browser.errors.clear()
    with contextlib.ExitStack() as tabs:
        yield lambda user, view: tabs.enter_context(contextlib.closing(Tab(browser, user, view)))
    assert [error for error in browser.errors if "status of 4" not in error and "WebSocket" not in error] == []


def stored_texts(user, channel):
    return [one["text"] for one in reversed(user.call("GET", f"/channels/{channel}/messages")["items"])]


def test_inviting_and_joining(tab, ada, bob):
    own, channel = bob.community()
    page = tab(bob, f"spaces/{own}/{channel}")
    page.push("Invite")
    page.submit(invitee="nobody")
    page.has("dialog .error")
    page.submit(invitee="@" + ada.name)
    page.has("dialog [role=status]", ada.name)
    page.check()
    assert [one["by"] for one in ada.call("GET", "/invitations")["items"]] == [bob.name]

    spaces = {name: ada.call("POST", "/spaces", {"name": name})["id"] for name in ("Choir", "Chess")}
    for space in spaces.values():
        ada.call("POST", f"/spaces/{space}/invitations", {"username": bob.name})
    page.has("nav [href='#/spaces'] .count", "2")
    page.go("spaces")
    page.has(".received li", "Choir")
    page.check("main")
    page.push("Decline", ".received li:first-child button")
    page.submit()
    page.lacks(".received li", "Chess")
    page.push("Join", ".received button")
    page.has("aside h1", "Choir")
    page.lacks("nav [href='#/spaces'] .count")
    assert ada.call("GET", "/spaces/" + spaces["Chess"])["members"] == 1


def test_a_private_channel_by_member_and_nicknames(tab, server, ada, bob):
    cleo = User(server, "cleo")
    cleo.call("PATCH", "/users/me", {"first_name": "Cleo", "last_name": "Zimmer", "status": "away"})
    space, general = ada.community(bob, cleo)
    ada.call("PUT", f"/spaces/{space}/members/{bob.id}/roles/" +
             ada.call("POST", f"/spaces/{space}/roles", {"name": "staff", "permissions": 0x10})["id"])
    bob.write(general, "hello")
    page = tab(bob, f"spaces/{space}/{general}")
    page.choose("aside header", "New channel")
    page.fill(name="two", closed=True, member="zim")
    page.lacks("dialog label", ada.name)
    page.push("Cleo Zimmer", "dialog label")
    page.has("dialog label:has(:checked)", bob.name)
    page.check()
    page.submit()
    page.has(".pane h2", "two")
    assert [one["name"] for one in cleo.call("GET", f"/spaces/{space}/channels")["items"]] == ["general", "two"]
    page.choose(".pane > header", "Edit channel")
    page.wait("document.querySelectorAll('dialog [data-member]:checked').length === 2")
    page.push("Cleo Zimmer", "dialog label")
    page.submit()
    cleo.until(f"/spaces/{space}/channels", lambda channels: len(channels["items"]) == 1)

    page.go(f"spaces/{space}/{general}")
    page.has(".message", "hello")
    page.choose("aside header", "Nickname")
    page.check()
    page.submit(nickname="Bobby")
    page.has(".message .by", "Bobby")
    page.js("document.querySelector('.composer textarea').focus()")
    page.keys("@zim")
    page.has("#names", "Cleo Zimmer")
    page.go(f"spaces/{space}/members")
    page.has(".found li", "away")
    page.check("main")


def test_tags_and_search_results(tab, ada, bob):
    space, general = ada.community(bob)
    releases, notes, hidden = (ada.call("POST", f"/spaces/{space}/channels", {"name": name})["id"]
                               for name in ("releases", "releases (notes)", "layoffs"))
    ada.call("PUT", f"/channels/{hidden}/overrides/{space}", {"deny": 0x40})
    ada.write(general, f"Réunion in <#{hidden}>")
    page = tab(bob, f"spaces/{space}/{general}")
    page.has(".message", "Réunion in #unavailable channel")
    page.wait("document.activeElement.matches('.composer textarea')")
    page.keys("see #rel")
    page.has("#names", "#releases (notes)")
    page.check(".composer")
    page.press("Tab")
    rest = "`#releases` a.org/#releases #releases-old #layoffs #1."
    page.send("and #Releases (notes), " + rest)
    page.has(f".message a[href$='{notes}']", "#releases (notes)")
    sent = f"see <#{releases}> and <#{notes}>, " + rest
    page.lacks(".message.waits")
    assert stored_texts(ada, general)[1:] == [sent]
    page.press("ArrowUp")
    page.wait("document.activeElement.value?.startsWith('see #releases and #releases (notes),')")
    page.keys("!")
    page.press("Enter")
    ada.until(f"/channels/{general}/messages", lambda messages: messages["items"][0]["text"] == sent + "!")
    ada.call("PATCH", "/channels/" + releases, {"name": "shipped"})
    page.has(".message a", "#shipped")

    page.go("talks/search/reuni in:general")
    page.has(".posts .day", "#general · Garden")
    assert page.texts(".posts mark") == ["Réunion"]
    page.check("main")
    cases = {('"cat" from:cat', "[Cat], category"), ("上海 🎉", "我在[上海]东边 [🎉]"), ("a has:link", "[a] link, has an"),
             ("strasse <b>", "[Straße] <[b]>"), ("in:“two words”", "two words")}
    typed = [(query, text.replace("[", "").replace("]", "")) for query, text in cases]
    assert page.js(MARKS, typed) == [text for _, text in cases]


def test_status_biography_and_banner(tab, ada):
    page = tab(ada, "me")
    page.fill(status="sleeping", biography="<b>Two</b>\nlines")
    page.js(CHOOSE_BANNER, {"width": 600, "height": 400})
    page.has("img.banner")
    page.push("Save")
    ada.until("/users/me", lambda me: me.get("status") == "sleeping")
    page.go("home/" + ada.name)
    page.has(".person", "sleeping")
    page.wait("document.querySelector('img.banner')?.naturalWidth === 1200")
    assert page.texts(".biography") == ["<b>Two</b>\nlines"]
    page.check("main")
