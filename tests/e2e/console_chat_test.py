"""Chats and communities in the console, in a real browser."""
import contextlib

import pytest

from browser import Browser
from console_users import Tab, User
from harness import Node

pytestmark = [pytest.mark.release, pytest.mark.heavy]


@pytest.fixture(scope="module")
def server():
    with contextlib.closing(Node()) as node:
        yield node.start()


@pytest.fixture(scope="module")
def browser():
    with contextlib.closing(Browser()) as started:
        yield started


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
    assert [error for error in browser.errors if "status of 4" not in error] == []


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
