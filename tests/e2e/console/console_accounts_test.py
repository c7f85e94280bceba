"""Signing out offline, the account's menu, invitation links and private channels, in Chromium."""
import contextlib
import re
from types import SimpleNamespace

import pytest
from accounts import administrator
from console_users import PASSWORD, SIGN_IN, Tab, User
from harness import Node, free_ports, wait
from harness.browser import Browser
from harness.client import ok
from mail_server import MailServer
from shared_fixtures import closing_fixture, node_fixture

pytestmark = [pytest.mark.release, pytest.mark.heavy, pytest.mark.needs("browser")]

VIEW = 0x40
STORED = """new Promise(done => { indexedDB.open("belfry").onsuccess = ({target: {result}}) => {
    result.transaction("local").objectStore("local").getAll().onsuccess =
        ({target}) => done(JSON.stringify(target.result))
    result.close()
}})"""

server = node_fixture("--partitions", "2")
browser = closing_fixture(Browser)


@pytest.fixture
def tab(browser):
    browser.errors.clear()
    with contextlib.ExitStack() as tabs:
        yield lambda user, view: tabs.enter_context(contextlib.closing(Tab(browser, user, view)))
    assert [error for error in browser.errors if not re.search("status of 4|WebSocket|net::ERR_", error)] == []


def block(page, *urls):
    page.call("Network.enable")
    page.call("Network.setBypassServiceWorker", bypass=True)
    page.call("Network.setBlockedURLs", urls=urls)


def test_signing_out_needs_no_node_and_ends_the_session_later(server, tab):
    ada, bob = User(server, "ada"), User(server, "bob")
    page = tab(ada, "me/security")
    page.has(".sessions")
    block(page, "*/v1/*")
    page.choose(".account", "Sign out")
    page.has("[name=login]")
    wait("the copies are erased", lambda: page.js(STORED) == "[]")
    page.reload()
    page.has("[name=login]")
    assert len(ada.call("GET", "/auth/sessions")["items"]) == 2
    page.call("Network.deleteCookies", name="belfry_session", domain="127.0.0.1")  # as after 15 minutes
    block(page)
    ada.until("/auth/sessions", lambda found: len(found["items"]) == 1)
    page.js(SIGN_IN, bob.name, PASSWORD)
    page.go("home")
    page.has(".post", "even without an account")
    page.check(".post")


def test_quiet_hours_and_deleting_with_the_password(server, tab):
    ada = User(server, "ada")
    page = tab(ada, "me/notifications")
    page.push("", ".account .menu > button")
    page.check("[role=menu]")
    page.push("Daily quiet hours", "[role=menuitem]")
    page.check()
    page.submit(start="21:30")
    page.has(".do-not-disturb", "from 21:30 to 07:00")
    page.lacks("dialog")
    page.push("Privacy", ".tabs a")
    page.push("Delete my account")
    page.submit(password="wrong")
    page.has("dialog .error")
    page.check()
    page.submit(password=PASSWORD)
    page.has("[name=login]")
    assert ada.request("GET", "/users/me").status == 401


def test_a_private_channel_from_admission_to_leaving(server, tab):
    ada, bob, eve = (User(server, name) for name in ("ada", "bob", "eve"))
    space, _ = ada.community(bob, eve)
    private = {"name": "plans", "overrides": [{"role": space, "deny": VIEW}]}
    channel = ada.call("POST", f"/spaces/{space}/channels", private)["id"]
    ada.write(channel, "a secret")
    ada.call("PUT", f"/channels/{channel}/overrides/{bob.id}", {"allow": VIEW})
    page = tab(bob, f"spaces/{space}/{channel}")
    page.has(".empty", "Earlier messages are hidden")
    page.check(".pane")
    ada.call("PUT", f"/channels/{channel}/overrides/{bob.id}", {"allow": VIEW, "history": True})
    page.has(".message", "a secret")

    page.wait("document.activeElement.matches('.composer textarea')")
    page.keys("@")
    page.has(".names", ada.name)
    assert page.texts(".names .name") == [ada.name, bob.name]
    page.send(f"{eve.name}, @{ada.name} @here look")
    page.has(".news", f"Not notified: @{eve.name} cannot read this channel. @here notifies nobody")
    page.choose(".pane > header", "Who can read this")
    page.check()
    assert page.texts("dialog .name") == [ada.name, bob.name]
    page.press("Escape")
    page.lacks("dialog")

    wait("the copy is saved", lambda: "a secret" in page.js(STORED), interval=0.2)
    page.choose(".pane > header", "Leave channel")
    page.check()
    page.submit()
    page.lacks("aside a", "plans")
    wait("the copy is dropped", lambda: "a secret" not in page.js(STORED), interval=0.2)

    ada.call("PUT", f"/channels/{channel}/overrides/{eve.id}", {"allow": VIEW})
    page.open("about:blank")
    page = tab(ada, f"spaces/{space}/{channel}")
    page.choose(".pane > header", "Edit")
    page.has("dialog [data-member]:checked")
    page.submit(history=True)
    eve.until(f"/channels/{channel}/messages", lambda found: len(found["items"]) == 2)


def test_one_link_leads_from_no_account_to_the_community(tab):
    with contextlib.closing(Node("--partitions", "1")) as node:
        ada = User(node.start(), "ada")
        space, _ = ada.community()
        ok(administrator(node).patch("/v1/users/" + ada.name, {"role": "admin"}))
        node.stop()
        node.start("--signup", "invite")
        page = tab(ada, "spaces/" + space)
        page.push("Invite")
        page.has("dialog [name=signup]:checked")
        page.check()
        page.push("Create link")
        address = page.wait("document.querySelector('.share input')?.value")
        page.open("about:blank")
        page.open_as_stranger(address)
        page.has("[name=invitation]")
        page.check(".door")
        page.fill(username="newcomer", password=PASSWORD)
        page.push("Create an account")
        page.push("Join")
        page.has(".composer")

        page.open("about:blank")
        node.stop()
        page.open_as_stranger(f"http://127.0.0.1:{node.start('--signup', 'closed').port}/")
        page.has(".door", "Sign-up is closed")
        assert page.texts("h2") == ["Sign in"]
        page.check(".door")
        page.open("about:blank")  # or it may still be loading modules when the node stops


def test_a_mistyped_address_is_corrected_and_verified_and_the_only_administrator_is_warned(tab):
    with contextlib.closing(MailServer()) as smtp, contextlib.closing(Node("--partitions", "1", *smtp.flags)) as node:
        node.listen = f"127.0.0.1:{free_ports(1)[0]}"
        origin = f"http://{node.listen}/"
        node.start("--public-url", origin, "--require-verified-email")
        administrator(node)
        page = tab(SimpleNamespace(node=node, name="root"), "operate/accounts")
        page.push("root", ".accounts .what")
        page.has(".about", "only active administrator")

        page.open("about:blank")
        page.open_as_stranger(origin)
        page.fill(username="ada", email="ada@exmple.org", password=PASSWORD)
        page.push("", "form button")
        page.has(".door .lead", "Verify your email address")
        page.has(".card", "ada@exmple.org")
        page.push("Change")
        page.fill(email="ada@example.org", password=PASSWORD)
        page.push("Save")
        token = re.search(r"#email=([\w-]+)", smtp.wait("ada@example.org").get_content())[1]
        ok(node.client().post("/v1/auth/email", {"token": token, "password": PASSWORD}))
        page.arrive(lambda: page.js("dispatchEvent(new Event('focus'))"), "the reload")
        page.has("nav")
        page.open("about:blank")
