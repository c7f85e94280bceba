"""The access matrix of links: each kind of reset or verification link, against each change to an account.

The rule: a link ends when the account's address or password changes, and survives everything else.
Several cells are faults that other products had: github.com/decred/dcrstakepool/issues/320,
vanilla/vanilla/issues/2903, natlas/natlas/issues/136, joomla/joomla-cms/pull/22843, owncloud/core/pull/26140 and
Automattic/newspack-workspace/pull/951.
"""
from concurrent.futures import ThreadPoolExecutor

import pytest

from account_links import (CHANGES, LINKS, NEW_PASSWORD, Account, administrators_reset_link, command_line_reset_link,
                           emailed_reset_link, everything_else, mailing_node, new_address_link, own_password,
                           verification_link)
from chat_users import PASSWORD, User
from harness import wait
from harness.client import expect
from harness.hooks import advance, hashing_paused, settle
from strict_smtp import HANG


@pytest.fixture(scope="module")
def server():
    with mailing_node() as node:
        yield node


@pytest.mark.parametrize("change", CHANGES)
@pytest.mark.parametrize("issue", LINKS)
def test_a_change_of_address_or_password_ends_a_link(server, issue, change):
    account = Account(server)
    link = issue(account)
    change(account)
    assert expect(server.client().post(*link), 401)["code"] == "invalid_link"


@pytest.mark.parametrize("issue", LINKS)
def test_a_link_survives_everything_else_and_works_once(server, issue):
    account = Account(server)
    link = issue(account)
    everything_else(account)
    assert [account.open(link), account.open(link)] == [204, 401]


def test_a_reset_by_email_cancels_the_pending_address(server):
    account = Account(server)
    reset, pending = emailed_reset_link(account), new_address_link(account)
    assert [account.open(reset), account.open(pending)] == [204, 401]
    email = server.login(account.name, NEW_PASSWORD).get("/v1/users/me/email").json
    assert email == {"email": account.address, "verified": True, "reminders": False}


def test_a_request_that_a_reset_overtakes_leaves_no_pending_address(server):
    account = Account(server)
    reset, body = emailed_reset_link(account), {"email": "stranger@example.org", "password": PASSWORD}
    with ThreadPoolExecutor(7) as pool, hashing_paused(server):
        opened = pool.submit(account.open, reset)
        wait("the reset is at its hash", lambda: server.metric("belfry_compute_jobs") == 1)
        asked = [pool.submit(server.client(account.client.token).put, "/v1/users/me/email", body) for _ in range(6)]
        wait("all have read the old password", lambda: server.metric("belfry_compute_jobs") == 7)
    assert opened.result() == 204 and {one.result().status for one in asked} <= {204, 401}
    assert "wanted" not in server.login(account.name, NEW_PASSWORD).get("/v1/users/me/email").json


def test_verifying_the_same_address_is_no_change(server):
    account = Account(server)
    reset = administrators_reset_link(account)
    assert [account.open(verification_link(account)), account.open(reset)] == [204, 204]


def test_an_address_can_be_verified_after_a_new_password(server):
    account = Account(server)
    ended = verification_link(account)
    own_password(account)
    account.call(204, "POST", "/users/me/email/verification")
    assert [account.open(ended), account.open(verification_link(account, password=NEW_PASSWORD))] == [401, 204]


def test_a_link_verifies_only_the_address_that_received_it():
    with mailing_node() as node:
        account = Account(node)
        link = new_address_link(account)
        node.smtp.script["RCPT"] = HANG  # so that no new link replaces it
        User(node, "blocker")
        wait("the sender is busy", lambda: any("blocker@" in command for command in list(node.smtp.commands)))
        account.call(204, "PUT", "/users/me/email", {"email": "stranger@example.org", "password": PASSWORD})
        assert account.open(link) == 401


def test_a_delayed_email_does_not_revive_the_pending_address():
    with mailing_node() as node:
        account = Account(node)
        node.smtp.script["RCPT", "late@example.org"] = "450 4.2.0 Greylisted"
        account.call(204, "PUT", "/users/me/email", {"email": "late@example.org", "password": PASSWORD})
        settle(node)
        own_password(account)
        node.smtp.script.clear()
        advance(node, hours=1)
        settle(node)
        assert not node.smtp.messages("late@example.org")


def test_a_rehash_at_sign_in_is_no_change():
    with mailing_node() as node:
        links = {account: issue(account) for issue in LINKS for account in [Account(node)]}
        settle(node)
        node.stop()
        node.start("--argon2-passes", "6")
        for account, link in links.items():
            account.sign_in(node)
            assert account.open(link) == 204


def test_a_new_address_ends_a_link_without_email_delivery(node):
    account = Account(node)
    link = command_line_reset_link(account)
    account.call(204, "PUT", "/users/me/email", {"email": "new-" + account.address, "password": PASSWORD})
    assert account.open(link) == 401
