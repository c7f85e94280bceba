"""Requests that are under way while their session is revoked leave no credential behind."""
import concurrent.futures
import contextlib

import pytest

from chat_users import PASSWORD, User
from credential_site import directory_with_flags
from harness import Cluster, wait
from harness.client import expect
from strict_smtp import StrictSmtp

KEY = "POST", "/v1/api-keys", {"name": "late"}
APP_PASSWORD = "POST", "/v1/users/me/app-passwords", {"name": "late", "password": PASSWORD}


@pytest.fixture(scope="module")
def cluster():
    with contextlib.closing(StrictSmtp()) as smtp, directory_with_flags() as (directory, ldap), Cluster(
            3, "--partitions", "3", "--limits", "off", *ldap, "--public-url", "https://belfry.example",
            "--mail-from", "bell@belfry.example", "--smtp-url", f"smtp://127.0.0.1:{smtp.port}") as made:
        made.directory = directory
        yield made


def revoke_during(cluster, owner, token, requests):
    """The other session repeats each request at each node, until it is refused."""
    def repeat(node, request):
        with contextlib.closing(node.client(token)) as client:
            for _ in range(60):
                if client.request(*request).status == 401:
                    return
    with concurrent.futures.ThreadPoolExecutor(9) as pool:
        loops = [pool.submit(repeat, node, request) for node in cluster.nodes for request in requests]
        expect(owner.post("/v1/users/me/credentials/revoke", {"password": PASSWORD}), 204)
        for loop in loops:
            loop.result()


@pytest.mark.parametrize("entry", range(3))
def test_no_key_or_app_password_is_left(cluster, entry):
    ada = User(cluster.nodes[entry])
    revoke_during(cluster, ada.client, cluster.nodes[0].login(ada.name, PASSWORD).token, [KEY, KEY, APP_PASSWORD])
    assert (ada.items("/api-keys"), ada.items("/users/me/app-passwords")) == ([], [])


def test_an_account_without_a_password_is_left_no_pending_address(cluster):
    cluster.directory.add_user("grace")
    node, login = cluster.nodes[0], {"login": "grace", "password": "secret"}
    own, other = (expect(node.client().post("/v1/auth/ldap", login), 200)["access_token"] for _ in range(2))
    revoke_during(cluster, node.client(own), other, [("PUT", "/v1/users/me/email", {"email": "late@example.org"})] * 3)
    assert "late@example.org" not in expect(node.client(own).get("/v1/users/me/email"), 200).values()


def test_a_displaced_session_is_not_taken_for_a_revoked_one(cluster):
    ada = User(cluster.nodes[0])
    for _ in range(50):
        cluster.nodes[0].login(ada.name, PASSWORD).close()
    cluster.directory.add_user(ada.name)
    login = {"login": ada.name, "password": "secret", "own_password": PASSWORD}
    for request in KEY, APP_PASSWORD, ("POST", "/v1/users/me/identities/ldap", login):
        expect(ada.client.request(*request), 201)


def test_a_node_that_has_not_heard_of_the_revocation_creates_no_key(cluster):
    # Otherwise a leader may be handing its partition to the node that is halted.
    wait("the leaders are spread", lambda: sorted(cluster.wait_led(4)) == [1, 1, 2], 30)
    near, _, late = sorted(cluster.nodes, key=lambda node: 0 not in node.leads())
    ada = User(near)
    clients = [late.login(ada.name, PASSWORD) for _ in range(8)]
    for client in clients:
        client.items("/v1/api-keys")
    with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
        late.halt()
        try:
            responses = [pool.submit(client.request, *KEY) for client in clients]
            wait("the others lead", lambda: sum(len(node.leads()) for node in cluster.nodes if node is not late) == 4)
            ada.call(204, "POST", "/users/me/credentials/revoke", {"password": PASSWORD})
        finally:
            late.go_on()
    assert 201 not in [response.result().status for response in responses]
    assert ada.items("/api-keys") == []
