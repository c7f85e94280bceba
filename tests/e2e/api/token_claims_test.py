"""An application's own claims in access tokens: who sets them, and what a backend reads."""
import json

import jwt
import pytest

from accounts import administrator, login
from harness.cli import operate
from harness.client import expect
from shared_fixtures import node_fixture

PARTY = "p" * 255  # the longest issuer and audience
node = node_fixture("--partitions", "2", "--workers", "1", "--limits", "off", "--token-issuer", PARTY,
                    "--token-audience", PARTY)


@pytest.fixture(scope="module")
def root(node):
    return administrator(node)


def verified(node, token):
    key = jwt.PyJWKSet.from_dict(node.client().get("/.well-known/jwks.json").json).keys[0].key
    return jwt.decode(token, key, algorithms=["EdDSA"], audience=PARTY, leeway=5)


def refresh(user):
    session = expect(user.post("/v1/auth/refresh", {"refresh_token": user.refresh_token}), 200)
    user.token, user.refresh_token = session["access_token"], session["refresh_token"]
    return user.token


def path_of(user):
    return f"/v1/accounts/{user.user['id']}/claims"


def test_claims_reach_the_next_token_and_replace_none_of_belfrys(node, root):
    ada = node.signup("ada")
    plain = verified(node, ada.token)
    assert plain["email_verified"] is False and "app" not in plain
    claims = {"role": "admin", "sub": "x", "exp": 1.5, "email_verified": True, 'a"}': ["é😀\n", None, 2 ** 63 - 1]}
    expect(root.put(path_of(ada), {"claims": claims}), 204)
    for token in refresh(ada), refresh(ada), node.login("ada").token:
        found = verified(node, token)
        assert found["app"] == claims and all(found[name] == plain[name] for name in ("role", "sub", "email_verified"))
        expect(node.client(token).get("/v1/users"), 403)
    assert ada.get("/v1/users/me").json["claims"] == root.get("/v1/accounts/" + plain["sub"]).json["claims"] == claims
    assert "claims" not in node.client().get("/v1/users/ada").json
    expect(root.put(path_of(ada), {"claims": {}}), 204)
    assert verified(node, refresh(ada)).keys() == plain.keys()


def test_only_an_administrator_or_the_scope_sets_them(node, root):
    def key(*scopes):
        body = {"name": "key", **({"scopes": scopes} if scopes else {})}
        return node.client(expect(root.post("/v1/api-keys", body), 201)["key"])
    bob, body = node.signup("bob"), {"claims": {"role": "editor"}}
    for client in bob, key(), key("accounts:read", "accounts:write"):
        expect(client.put(path_of(bob), body), 403)
    expect(bob.post("/v1/api-keys", {"name": "key", "scopes": ["claims:write"]}), 403)
    bob.patch("/v1/users/me", body)
    assert "app" not in verified(node, refresh(bob))
    writer = key("claims:write")
    expect(writer.put(path_of(bob), body), 204)
    expect(writer.get("/v1/accounts/" + bob.user["id"]), 403)
    expect(root.delete("/v1/users/bob"), 204)
    expect(writer.put(path_of(bob), body), 404)


def test_claims_that_would_break_the_token_are_refused(node, root):
    cleo = node.signup("cleo")
    for claims in "{}", [], 1, None, {"a": "\0"}, {"a": 2 ** 64}, {"a": "x" * 1017}:
        expect(root.put(path_of(cleo), {"claims": claims}), 422)


def test_the_longest_token_works_and_fits_a_cookie(node, root):
    operate(node, "import", "users", "-", input=json.dumps({
        "id": '"' * 255, "username": "dan", "email": "dan@example.org", "email_verified": True,
        "claims": {"a": "x" * 1016}, "password_hash": "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW"}))
    dan = node.client(login(node, "dan", "U*U").json["access_token"])
    assert len("belfry_session=" + dan.token) < 4000 and verified(node, dan.token)["email_verified"]
    expect(dan.get("/v1/users/me"), 200)
    expect(root.put("/v1/users/dan/email", {"email": "other@example.org"}), 204)
    assert verified(node, node.login("dan", "U*U").token)["email_verified"] is False
