"""Sign-in with a code, revoking all other access, and the page of a reset link, in Chromium."""
import contextlib

import pytest

from account_links import NEW_PASSWORD
from chat_users import PASSWORD
from console_users import Tab
from credential_site import Owner, credential_site, next_mailed
from harness import free_ports
from harness.browser import Browser

pytestmark = [pytest.mark.release, pytest.mark.heavy, pytest.mark.needs("browser")]


def test_a_user_gets_their_account_back():
    with credential_site() as site, contextlib.closing(Browser()) as browser:
        site.listen = f"127.0.0.1:{free_ports(1)[0]}"
        origin = "http://" + site.listen
        site.stop()
        site.start("--email-sign-in", "--public-url", origin)
        ada = Owner(site)
        ada.link_identity("squatter")
        key = ada.call(201, "POST", "/api-keys", {"name": "stolen key"})["key"]
        page = Tab(browser, ada, "me")
        page.choose(".account", "Sign out")
        recovery = ada.enrol()

        page.push("Sign in with a code by email")
        page.has("button", "Send code")
        page.type("[name=email]", ada.address)
        code = next_mailed(site.smtp, ada.address, r"code is (\d+)", lambda: page.press("Enter"))
        for name, value in ("code", code), ("second_factor_code", recovery[0]):
            page.wait(f"document.activeElement.name === '{name}'")
            page.keys(value)
            page.press("Enter")
        page.has("nav")

        page.go("me/apps")
        page.has(".card", "stolen key")
        page.go("me/security")
        page.has(".card", "squatter")
        page.push("Revoke all other access")
        page.has("dialog [name=password]")
        page.type("dialog [name=password]", PASSWORD)
        page.press("Enter")
        page.sees("All other access is revoked.")
        page.lacks(".card", "squatter")
        page.go("me/apps")
        page.has(".keys")
        page.lacks(".waiting")
        page.lacks(".card", "stolen key")
        assert site.status_of(key) == site.status_of(ada.client.token) == 401

        ada.client.token = site.post("login", login=ada.name, password=PASSWORD, code=recovery[1]).json["access_token"]
        key = ada.call(201, "POST", "/api-keys", {"name": "another"})["key"]
        page.open(f"{origin}/link#password={ada.reset_token()}")
        page.click("[value=yes]")
        page.type("[name=new]", NEW_PASSWORD)
        page.press("Enter")
        page.sees("You have a new password")
        assert site.status_of(key) == 401
