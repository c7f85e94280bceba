"""An invitation by email and a sign-up by address, in Chromium."""
import contextlib
import re
from types import SimpleNamespace

import pytest

from accounts import administrator
from console_users import PASSWORD, Tab
from harness import Node, free_ports
from harness.browser import Browser
from harness.client import ok
from mail_server import MailServer
from shared_fixtures import closing_fixture

pytestmark = [pytest.mark.release, pytest.mark.heavy, pytest.mark.needs("browser")]
browser, smtp = closing_fixture(Browser), closing_fixture(MailServer)


@pytest.fixture(scope="module")
def node(smtp):
    with contextlib.closing(Node("--partitions", "1", *smtp.flags)) as made:
        made.listen = f"127.0.0.1:{free_ports(1)[0]}"
        administrator(made.start("--public-url", f"http://{made.listen}/"))
        yield made


@pytest.fixture
def page(browser, node):
    with contextlib.closing(Tab(browser, SimpleNamespace(node=node, name="root"), "operate/accounts")) as tab:
        yield tab
    assert [error for error in browser.errors if not re.search("status of 4|WebSocket|net::ERR_", error)] == []


def invite(page, email):
    page.push("Invite by email", ".search button")
    page.check()
    page.submit(email=email)
    page.lacks("dialog")
    page.push(email, ".accounts .what")


def test_an_invitation_is_revoked_resent_and_accepted(node, smtp, page):
    invite(page, "mistake@example.org")
    page.push("Revoke invitation", ".about button")
    page.push("Revoke invitation", "dialog button")
    page.lacks(".accounts li", "mistake@example.org")
    invite(page, "joan@example.org")
    page.has(".accounts .badge", "invited")
    smtp.wait("joan@example.org")
    page.push("Resend invitation", ".about button")
    link, = re.findall(r"http\S+", smtp.wait("joan@example.org", 2).get_content())

    page.open("about:blank")
    page.open_as_stranger(link)
    assert page.js("[...document.querySelectorAll('input')].filter(one => one.offsetParent).map(one => one.name)") == [
        "new"]
    page.fill(new=PASSWORD)
    page.push("Accept invitation")
    page.sees("Your account is ready")
    page.open(f"http://{node.listen}/")
    page.push("Sign in", ".door a")
    page.fill(login="joan@example.org", password=PASSWORD)
    page.push("", "form button")
    page.push("Choose a username")
    page.submit(username="joan")
    page.lacks(".generated-name")
    assert ok(node.login("joan").get("/v1/users/me/email"))["verified"]


def test_an_invitation_with_claims_gets_past_a_squatter(node, page):
    ok(node.client().post("/v1/auth/signup", {"email": "ruth@example.org", "password": "battery staple"}))
    page.push("Invite by email", ".search button")
    page.submit(email="ruth@example.org", claims="{team")
    page.has("dialog .error", "not valid JSON")
    page.submit(claims='{"team": 9007199254740993}')
    page.has("[name=new_account]")
    page.check()
    page.submit(new_account=True)
    page.lacks("dialog")
    page.push("invited", ".accounts .what")
    page.has(".invited-to", "ruth@example.org")
    root = node.login("root")
    invited, = (user for user in ok(root.get("/v1/users"))["items"] if user.get("invited"))
    assert ok(root.get("/v1/accounts/" + invited["id"]))["claims"] == {"team": 9007199254740993}


def test_a_sign_up_by_address_gets_past_a_squatter(node, page):
    ok(node.client().post("/v1/auth/signup", {"email": "mary@example.org", "password": "battery staple"}))
    page.open("about:blank")
    page.open_as_stranger(f"http://{node.listen}/")
    page.fill(email="mary@example.org", password=PASSWORD)
    page.push("", "form button")
    page.has("[name=new_account]")
    page.check(".door")
    page.fill(new_account=True)
    page.push("", "form button")
    page.has(".unverified")
    page.has(".generated-name")
    page.check(".generated-name")
