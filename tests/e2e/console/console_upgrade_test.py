"""While an upgrade from 0.4.0 is held, the console does what it did then, and keeps the text of what is refused."""
import contextlib

import pytest

from console_users import User
from harness import Node
from harness.browser import Browser
from harness.cli import operate
from offline_tabs import OfflineTab
from releases import release_binary
from shared_fixtures import closing_fixture
from slow_link import SlowLink

pytestmark = [pytest.mark.release, pytest.mark.heavy, pytest.mark.needs("browser", "history")]

REFUSAL = "until all nodes are upgraded"

browser = closing_fixture(Browser)
link = closing_fixture(SlowLink)


@pytest.fixture(scope="module")
def node():
    with contextlib.closing(Node("--partitions", "2", "--limits", "off", binary=release_binary("0.4.0"))) as held:
        operate(held.start(), "upgrade", "hold")
        held.stop()
        held.binary = None
        yield held.start()


@pytest.fixture(scope="module")
def ada(node):
    return User(node, "ada")


@pytest.fixture(scope="module")
def page(node, browser, link, ada):
    link.target = node.port
    return OfflineTab(browser, ada, link)


def test_unread_messages_are_counted(node, page, ada):
    bob = User(node, "bob")
    _, channel = ada.community(bob)
    for count in "123":
        bob.call("POST", f"/channels/{channel}/messages", {"text": count})
        page.has("a[href='#/spaces'] .count", count)


def test_what_is_refused_keeps_its_text_and_holds_up_nothing(page, ada):
    ada.call("POST", "/reminders", {"title": "Cake", "due_at": "2099-01-05"})
    page.edit("Cake", content="for six", alert_before_ms="900000")
    page.has(".editing .error", REFUSAL)
    page.fill(alert_before_ms="")
    page.push("Save")
    page.has(".note", "for six")
    page.in_menu("Cake", "Steps")
    page.type("[name=step]", "flour")
    page.press("Enter")
    page.in_row("Cake", ".tick")
    assert [entry["label"] for entry in page.flush()] == ["flour"]
    page.lacks(".ticked")
    page.push("Show completed")
    page.has(".done", "Cake")
    page.push("Hide completed")
    page.push("New list")
    page.submit(name="Trip")
    page.has("dialog .error", REFUSAL)
    page.press("Escape")


def test_completed_reminders_show_offline(page, ada):
    ada.call("POST", "/reminders", {"title": "Rent", "completed": True})
    for _ in ("online", "offline"):
        page.push("Show completed")
        page.has(".done", "Rent")
        page.push("Hide completed")
        page.link.cut()
    page.link.mend()
