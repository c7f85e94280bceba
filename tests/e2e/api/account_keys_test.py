"""A backend's key looks up, lists, creates and disables accounts, and gains nothing more by that."""
import json
import re

import pytest

from chat_users import PASSWORD, User
from harness import Node, free_ports
from harness.cli import fails, operate
from harness.client import expect
from shared_fixtures import node_fixture

SOME_ID = "01900000-0000-8001-8000-000000000001"
BOTH = "accounts:read", "accounts:write"
ADMINISTRATIVE = {("GET", "/v1/accounts/{id}"): ["accounts:read"], ("GET", "/v1/users"): ["accounts:read"],
                  ("POST", "/v1/users"): ["accounts:write"], ("PATCH", "/v1/users/{username}"): list(BOTH),
                  ("GET", "/v1/imported-users/{external_id}"): ["accounts:read"],
                  ("POST", "/v1/users/{username}/invitation"): ["accounts:write"],
                  ("DELETE", "/v1/users/{username}/invitation"): ["accounts:write"],
                  ("PUT", "/v1/accounts/{id}/claims"): ["claims:write"]}

node = node_fixture("--partitions", "3", "--workers", "1", "--limits", "off")


def administrator(node):
    user = User(node)
    operate(node, "admin", user.name)
    user.sign_in(node)
    return user


@pytest.fixture(scope="module")
def root(node):
    return administrator(node)


def key_of(node, user, *scopes):
    body = {"name": "backend", **({"scopes": scopes} if scopes else {})}
    return node.client(user.call(201, "POST", "/api-keys", body)["key"])


def test_a_tokens_subject_is_looked_up(node, root):
    key = key_of(node, root, "accounts:read")
    ada = expect(node.client().post("/v1/auth/signup", {"username": "ada", "email": "ada@example.org",
                                                        "first_name": "Ada", "password": PASSWORD}), 201)["user"]
    path = "/v1/accounts/" + ada["id"]
    impostor = User(node, ada["id"])
    details = ada | {"email_verified": False, "disabled": False, "bot": False}
    assert expect(key.get(path), 200) == expect(root.client.get(path), 200) == details
    assert json.loads(operate(node, "accounts", "find", ada["id"], "-o", "json")) == details
    assert ada | {"email_verified": False} in key.items("/v1/users?q=" + ada["id"])
    expect(impostor.client.get(path), 403)
    expect(node.client().get(path), 401)
    root.call(204, "DELETE", "/users/ada")
    for missing in ada["id"], SOME_ID, "00000000-0000-0000-0000-000000000000", "ffffffff-ffff-ffff-ffff-ffffffffffff":
        expect(key.get("/v1/accounts/" + missing), 404)
    assert "no account with the id" in fails("accounts", "find", SOME_ID, "--data", node.data)


def test_a_key_creates_disables_and_enables_an_account(node, root):
    key = key_of(node, root, *BOTH)
    made = expect(key.post("/v1/users", {"username": "made", "password": PASSWORD}), 201)
    assert made["role"] == "user"
    session = node.login("made")
    expect(key.patch("/v1/users/made", {"disabled": True}), 200)
    expect(session.get("/v1/users/me"), 401)
    assert expect(key.get("/v1/accounts/" + made["id"]), 200)["disabled"]
    expect(key.patch("/v1/users/made", {"disabled": False}), 200)
    node.login("made")


def test_only_an_administrator_gets_such_a_key_and_only_while_being_one(node, root):
    body = {"name": "backend", "scopes": ["topics:read", "accounts:read"]}
    assert "Only an administrator" in User(node).call(403, "POST", "/api-keys", body)["detail"]
    root.call(201, "POST", "/bots", {"username": "backend"})
    assert "belfry admin" in root.call(403, "POST", "/users/backend/api-keys", body)["detail"]
    root.call(200, "PATCH", "/users/backend", {"role": "admin"})
    key = node.client(root.call(201, "POST", "/users/backend/api-keys", body)["key"])
    expect(key.get("/v1/users"), 200)
    root.call(200, "PATCH", "/users/backend", {"role": "user"})
    assert "no longer an administrator" in expect(key.get("/v1/users"), 403)["detail"]
    expect(key.get("/v1/topics"), 200)
    root.call(422, "POST", "/api-keys", {"name": "backend", "scopes": ["accounts:read:ada"]})


def test_a_key_gains_nothing(node, root):
    key, user, other = key_of(node, root, *BOTH, "topics:read"), User(node), administrator(node)
    assert "roles" in expect(key.patch("/v1/users/" + user.name, {"role": "admin"}), 403)["detail"]
    for body in {"disabled": True}, {"disabled": False}, {}:
        assert "administrator's account" in expect(key.patch("/v1/users/" + other.name, body), 403)["detail"]
    other.get("/users?limit=1")
    expect(key.post("/v1/users", {"username": "climber", "password": PASSWORD, "role": "admin"}), 422)
    user.call(201, "PUT", "/topics/private", {})
    expect(key.get("/v1/topics/private/messages"), 404)
    expect(key.post("/v1/api-keys", {"name": "more"}), 403)


@pytest.mark.generated
def test_each_route_for_administrators_needs_the_scopes_that_it_lists(node, root):
    keys = {scopes: key_of(node, root, *scopes) for scopes in [(), ("accounts:read",), ("accounts:write",), BOTH]}
    listed = {}
    for template, methods in root.client.get("/openapi.json").json["paths"].items():
        for method, operation in methods.items():
            if {"bearer": ["admin"]} not in operation["security"]:
                continue
            needed = listed[method.upper(), template] = operation["security"][-1].get("apiKey")
            for scopes, key in keys.items():
                if not needed or not set(needed) <= set(scopes):
                    response = key.exchange(method.upper(), re.sub(r"{\w+}", SOME_ID, template), None,
                                            {"Authorization": "Bearer " + key.token})
                    assert response.status == 403, (method, template, scopes)
                    assert not (needed and scopes) or " and ".join(needed) in response.json["detail"]
    assert {route: needed for route, needed in listed.items() if needed} == ADMINISTRATIVE and len(listed) > 40


def test_the_admin_listener_and_closed_sign_up_apply_to_keys():
    port, = free_ports(1)
    node = Node("--partitions", "1", "--workers", "1", "--admin-listen", f"127.0.0.1:{port}", "--signup", "closed")
    try:
        node.start()
        operate(node, "bots", "create", "backend")
        operate(node, "admin", "backend")
        key = json.loads(operate(node, "bots", "key", "backend", "key", ",".join(BOTH), "-o", "json"))["key"]
        outside, inside, body = node.client(key), node.client(key), {"username": "ada", "password": PASSWORD}
        inside.port = port
        assert outside.exchange("GET", "/v1/users", None, {"Authorization": "Bearer " + key}).status == 404
        expect(inside.post("/v1/users", body), 201)
    finally:
        node.close()


def test_concurrent_changes_of_claims_lose_nothing(node, root):
    account = expect(root.client.post("/v1/users", {"username": "teams", "password": PASSWORD}), 201)
    path, key = "/v1/accounts/" + account["id"], key_of(node, root, "accounts:read", "claims:write")

    def join(team, read):
        teams = read.json.get("claims", {}).get("teams", [])
        return key.put(path + "/claims", {"claims": {"teams": [*teams, team]}},
                       headers={"If-Match": read.headers["ETag"]}).status

    first = key.get(path)
    expect(key.get(path, headers={"If-None-Match": first.headers["ETag"]}), 304)
    assert [join(team, first) for team in "abcd"] == [204, 412, 412, 412]
    assert [join(team, key.get(path)) for team in "bcd"] == [204] * 3
    assert key.get(path).json["claims"] == {"teams": list("abcd")}
    assert key.get(path).headers["ETag"] == root.client.get("/v1/users/teams").headers["ETag"]


def test_the_etag_of_an_unused_account_is_a_precondition(root):
    expect(root.client.post("/v1/imported-users", {"users": [{"external_id": "unused", "username": "unused"}]}), 200)
    tag = root.client.get("/v1/imported-users/unused").headers["ETag"]
    changed = root.client.patch("/v1/users/unused", {"role": "admin"}, headers={"If-Match": tag})
    assert changed.status == 200 and changed.headers["ETag"] != tag
    expect(root.client.patch("/v1/users/unused", {"role": "user"}, headers={"If-Match": changed.headers["ETag"]}), 200)
