"""An API key works at every node at once, does only what its scopes grant, and ends when it is revoked."""
import contextlib
import datetime
import itertools
import json
import re
from concurrent.futures import ThreadPoolExecutor

import pytest

from events import Stream
from harness import wait
from harness.cli import operate
from harness.client import expect
from harness.hooks import advance, now_ms, settle
from shared_fixtures import cluster_fixture
from ws import Socket

PASSWORD = "correct horse"
SOME_ID = "01900000-0000-8001-8000-000000000001"
ALL_SCOPES = [f"{area}:{access}" for area in ("topics", "channels", "reminders") for access in ("read", "write")]

numbers = itertools.count()

cluster = cluster_fixture("--partitions", "2", "--workers", "1")


def sign_up(cluster):
    return cluster.nodes[0].signup(f"user{next(numbers)}", PASSWORD)


def new_key(user, *scopes, **more):
    return expect(user.post("/v1/api-keys", {"name": "job", **({"scopes": scopes} if scopes else {}), **more}), 201)


def with_key(cluster, user, *scopes):
    return cluster.nodes[1].client(new_key(user, *scopes)["key"])


def wait_refused(cluster, key):
    for node in cluster.nodes:
        wait("the key is refused", lambda: node.client(key).get("/v1/reminders").status == 401)


def test_a_new_key_works_at_every_node_at_once(cluster):
    ada = sign_up(cluster)
    for node in cluster.nodes * 3:
        assert expect(node.client(new_key(ada)["key"]).get("/v1/users/me"), 200)["id"] == ada.user["id"]
        with contextlib.closing(Socket(node.port, token=new_key(ada)["key"])) as socket:
            assert socket.call("GET", "/v1/users/me")["status"] == 200


def test_a_key_is_listed_with_its_last_use_and_without_its_secret(cluster):
    ada, bob = sign_up(cluster), sign_up(cluster)
    made = new_key(ada, "reminders:read")
    listed, = expect(ada.get("/v1/api-keys"), 200)["items"]
    assert listed == {"id": made["id"], "name": "job", "scopes": ["reminders:read"], "created_at": listed["created_at"]}
    expect(cluster.nodes[2].client(made["key"]).get("/v1/reminders"), 200)
    wait("its use is noted", lambda: "used_at" in ada.get("/v1/api-keys").json["items"][0])
    assert expect(bob.get("/v1/api-keys"), 200)["items"] == []
    expect(bob.delete("/v1/api-keys/" + made["id"]), 404)
    altered = made["key"][:-5] + ("B" if made["key"][-5] == "A" else "A") + made["key"][-4:]
    expect(cluster.nodes[2].client(altered).get("/v1/reminders"), 401)


def operations(client):
    """Yields method, template and path of each operation that needs a token."""
    for template, methods in client.get("/openapi.json").json["paths"].items():
        for method, operation in methods.items():
            if "operationId" in operation and operation["security"] and {} not in operation["security"]:
                yield method.upper(), template, re.sub(r"{\w+}", SOME_ID, template)


def refusal(client, method, path):
    response = client.exchange(method, path, None, {"Authorization": "Bearer " + client.token})
    assert response.status == 403, f"{method} {path}: {response.status} {response.text}"
    assert "insufficient_scope" in response.headers["WWW-Authenticate"]
    return response.json["detail"]


def test_every_operation_refuses_a_key_without_its_scope(cluster):
    ada = sign_up(cluster)
    elsewhere = with_key(cluster, ada, "topics:read:other", "topics:write:other", "channels:read:" + ada.user["id"],
                         "channels:write:" + ada.user["id"])
    without = {scope: with_key(cluster, ada, *(set(ALL_SCOPES) - {scope})) for scope in ALL_SCOPES}
    named = set()
    for method, template, path in operations(ada):
        if template == "/v1/events":  # it filters instead: key_scopes_test.py
            continue
        for scope in re.findall(r"\w+:(?:read|write)", refusal(elsewhere, method, path)):
            refusal(without[scope], method, path)
            named.add((method, template, scope))
    assert len(named) > 150
    assert {("POST", "/v1/topics/{topic}/groups/{group}/receive", "topics:read"),
            ("PUT", "/v1/topics/{topic}/groups/{group}/webhook", "topics:read"),
            ("POST", "/v1/channels/{id}/messages", "channels:write"),
            ("GET", "/v1/channels/{id}/webhooks", "channels:write"),
            ("PATCH", "/v1/reminders/{id}", "reminders:write")} <= named


def test_no_key_changes_credentials_or_administers(cluster):
    ada = sign_up(cluster)
    operate(cluster.nodes[0], "admin", ada.user["username"])
    admin = cluster.nodes[0].client()
    admin.token = expect(admin.post("/v1/auth/login", {"login": ada.user["username"], "password": PASSWORD}),
                         200)["access_token"]
    key = with_key(cluster, admin)
    secret = r"/auth/|api-keys|password|second-factor|identities|/email|/username$|/v1/cluster|/v1/bots|/v1/push"
    closed = [(method, path) for method, template, path in operations(ada) if re.search(secret, template)]
    assert len(closed) > 50
    for method, path in [*closed, ("POST", "/v1/users/me/deletion")]:
        refusal(key, method, path)


def test_scopes_grant_what_they_name(cluster):
    ada = sign_up(cluster)
    expect(ada.put("/v1/topics/orders", {}), 201)
    producer, consumer = with_key(cluster, ada, "topics:write:orders"), with_key(cluster, ada, "topics:read")
    expect(producer.post("/v1/topics/orders/messages", {"messages": [{"body": "job"}]}), 201)
    slip = {"messages": [{"body": "job", "destinations": ["other"]}]}
    assert "topics:write" in expect(producer.post("/v1/topics/orders/messages", slip), 403)["detail"]
    message, = expect(consumer.post("/v1/topics/orders/groups/g/receive", {}), 200)["messages"]
    expect(consumer.post("/v1/topics/orders/groups/g/ack", {"receipts": [message["receipt"]]}), 200)
    wall = f"/v1/channels/{ada.user['id']}/messages"
    expect(with_key(cluster, ada, "channels:write:" + ada.user["id"]).post(wall, {"text": "hello"}), 201)
    with contextlib.closing(Socket(cluster.nodes[2].port, token=consumer.token)) as socket:
        assert (socket.call("GET", "/v1/topics/orders")["status"], socket.call("GET", wall)["status"]) == (200, 403)
        assert socket.ask(type="auth", token=producer.token)["type"] == "error"


@pytest.mark.parametrize("body, code", (
    ({"scopes": []}, "too_few"), ({"scopes": ["topics:read"] * 33}, "too_many"),
    ({"scopes": ["topics"]}, "not_a_scope"), ({"scopes": ["topics:read:a b"]}, "not_a_scope"),
    ({"scopes": ["topics:read:*"]}, "not_a_scope"), ({"scopes": ["channels:read:general"]}, "not_a_scope"),
    ({"scopes": ["reminders:readonly"]}, "not_a_scope"), ({"expires_at": "2020-01-01T00:00:00Z"}, "in_the_past")))
def test_bad_input_is_refused(cluster, body, code):
    assert expect(sign_up(cluster).post("/v1/api-keys", {"name": "job", **body}), 422)["errors"][0]["code"] == code


def test_the_limit_is_named(cluster):
    ada = sign_up(cluster)
    for _ in range(50):
        new_key(ada)
    assert "at most 50 API keys" in ada.post("/v1/api-keys", {"name": "more"}).json["detail"]


def test_revocation_ends_requests_and_streams(cluster):
    ada = sign_up(cluster)
    made, other = new_key(ada), new_key(ada)
    streams = [Stream(node.port, made["key"]) for node in cluster.nodes]
    expect(ada.delete("/v1/api-keys/" + made["id"]), 204)
    for stream in streams:
        with contextlib.closing(stream):
            event = stream.next()
            assert (event.name, event.data["reason"]) == ("stream.end", "revoked")
    wait_refused(cluster, made["key"])
    expect(ada.post("/v1/auth/logout?everywhere=true"), 204)
    expect(cluster.nodes[0].client(other["key"]).get("/v1/reminders"), 200)


def test_a_long_poll_gets_nothing_after_its_key_is_revoked(cluster):
    ada = sign_up(cluster)
    made, group = new_key(ada), "/v1/topics/polled/groups/g"
    expect(ada.put("/v1/topics/polled", {}), 201)
    with ThreadPoolExecutor(1) as pool:
        poll = pool.submit(cluster.nodes[1].client(made["key"]).post, group + "/receive", {"wait_ms": 25000})
        wait("the poll has made its group", lambda: ada.get(group).status == 200)
        expect(ada.delete("/v1/api-keys/" + made["id"]), 204)
        wait_refused(cluster, made["key"])
        expect(ada.post("/v1/topics/polled/messages", {"messages": [{"body": "secret"}]}), 201)
        expect(poll.result(), 401)
    message, = expect(ada.post(group + "/receive", {}), 200)["messages"]
    assert (message["body"], message["attempt"]) == ("secret", 1)


@pytest.mark.parametrize("verb", ("disable", "delete"))
def test_keys_end_with_their_account(cluster, verb):
    ada = sign_up(cluster)
    keys = [new_key(ada)["key"] for _ in range(50)]  # as many as an account can have
    for key in keys:
        expect(cluster.nodes[1].client(key).get("/v1/reminders"), 200)
    operate(cluster.nodes[0], "accounts", verb, ada.user["username"])
    for key in keys:
        wait_refused(cluster, key)


def test_a_bot(cluster):
    def command(*words):
        return json.loads(operate(cluster.nodes[0], *words, "-o", "json"))

    assert command("bots", "create", "robot")["bot"] is True
    made = command("bots", "key", "robot", "chat", "channels:read,channels:write")
    bot = cluster.nodes[1].client(made["key"])
    me = expect(bot.get("/v1/users/me"), 200)
    assert expect(bot.post(f"/v1/channels/{me['id']}/messages", {"text": "beep"}), 201)["automatic"] is True
    assert expect(cluster.nodes[2].client().get("/v1/users/robot"), 200)["bot"] is True
    expect(cluster.nodes[2].client().post("/v1/auth/login", {"login": "robot", "password": ""}), 401)
    for words, error in ((("accounts", "password-link", "robot"), "no password"),
                         (("bots", "key", sign_up(cluster).user["username"], "theft"), "Only a bot")):
        with pytest.raises(AssertionError, match=error):
            command(*words)
    assert "channels:write" in operate(cluster.nodes[0], "accounts", "keys", "robot")
    operate(cluster.nodes[0], "accounts", "revoke-key", "robot", made["id"])
    wait_refused(cluster, made["key"])


def test_time_ends_only_keys_that_expire(cluster):
    """Also after the nodes have forgotten the revocation. Comes last, since it ends all access tokens."""
    ada = sign_up(cluster)
    in_an_hour = datetime.datetime.fromtimestamp(now_ms(cluster) // 1000 + 3600, datetime.timezone.utc).isoformat()
    lasting, expiring, revoked = new_key(ada), new_key(ada, expires_at=in_an_hour), new_key(ada)
    clients = [cluster.nodes[1].client(made["key"]) for made in (lasting, expiring, revoked)]
    assert [client.get("/v1/reminders").status for client in clients] == [200, 200, 200]
    expect(ada.delete("/v1/api-keys/" + revoked["id"]), 204)
    settle(cluster)
    advance(cluster, hours=2)
    settle(cluster)
    assert [client.get("/v1/reminders").status for client in clients] == [200, 401, 401]
