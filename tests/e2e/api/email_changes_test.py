"""After overlapping or refused changes, an account holds only the email address that it has in the end."""
import contextlib
from concurrent.futures import ThreadPoolExecutor

import pytest
from accounts import PASSWORD, administrator
from harness import Node
from harness.client import ok
from harness.hooks import advance
from mail_server import MailServer, token
from shared_fixtures import closing_fixture

smtp = closing_fixture(MailServer)


@pytest.fixture
def node(smtp):
    with contextlib.closing(Node("--partitions", "2", *smtp.flags)) as made:
        yield made.start()


def change(node, root, name, address):
    return node.client(root.token).put(f"/v1/users/{name}/email", {"email": address}).status


def taken(node, root, addresses):
    node.signup("other")
    return [address for address in addresses if change(node, root, "other", address) == 409]


def test_concurrent_changes(node):
    root, ada, addresses = administrator(node), node.signup("ada"), [f"ada{n}@example.org" for n in range(16)]
    with ThreadPoolExecutor(8) as pool:
        assert set(pool.map(lambda new: change(node, root, "ada", new), addresses)) == {204}
    assert taken(node, root, ["ada@example.org", *addresses]) == [ok(ada.get("/v1/users/me/email"))["email"]]


def test_an_expired_link_takes_no_address(node, smtp):
    bob = node.signup("bob")
    smtp.wait("bob@example.org")
    ok(bob.put("/v1/users/me/email", {"email": "late@example.org", "password": PASSWORD}))
    link = token(smtp.wait("late@example.org"), "email")
    advance(node, hours=100)
    node.signup("late")
    assert node.client().post("/v1/auth/email", {"token": link}).code == "invalid_link"
    signed_in = ok(node.client().post("/v1/auth/login", {"login": "late@example.org", "password": PASSWORD}))
    assert signed_in["user"]["username"] == "late"
