"""An event stream shows what a key's scopes allow, and topics:observe shows no message."""
import contextlib
import re

import pytest

from chat_users import Community, User
from events import Stream
from harness.client import expect
from harness.hooks import settle
from shared_fixtures import node_fixture
from ws import Socket

node = node_fixture("--partitions", "4", "--limits", "off")


def key_of(user, *scopes):
    return user.call(201, "POST", "/api-keys", {"name": "key", **({"scopes": scopes} if scopes else {})})["key"]


def test_a_stream_shows_what_the_scopes_allow(node):
    ada, bob = User(node), User(node)
    garden = Community(bob, ada)
    one, other, talk = garden.general, garden.channel("other"), bob.talk(ada)
    reminder = "/reminders/" + ada.call(201, "POST", "/reminders", {"title": "new"})["id"]
    settle(node)
    both = f"?channels={one},{other}"
    of_one = ["message.created one", "message.mentioned one", "channel.changed one"]
    chats = [*of_one, "message.created other", "message.mentioned other", "channel.changed other",
             "message.direct talk", "space.changed", "message.mentioned wall"]
    everything = [*chats, "reminder.changed", "friend.asked"]
    cases = [([], both, everything),
             (["channels:read", "reminders:read"], both, everything),
             (["channels:read", "channels:write", "reminders:write"], both, chats),
             (["reminders:read", "channels:write"], "", ["reminder.changed"]),
             ([f"channels:read:{one}", f"channels:write:{other}", f"topics:read:{other}"], both, of_one),
             ([f"channels:read:{one}", "reminders:read"], "", [*of_one[1:], "reminder.changed"]),
             ([f"channels:read:{talk}", f"channels:read:{bob.id}", f"channels:read:{garden.id}"], "",
              ["message.direct talk", "message.mentioned wall"])]
    names = {one: " one", other: " other", talk: " talk", bob.id: " wall"}

    def label(name, data):
        return name + ("" if name.startswith("friend") else names.get(data.get("channel") or data.get("id"), ""))

    with contextlib.ExitStack() as stack:
        keys = [key_of(ada, *scopes) for scopes, _, _ in cases]
        streams = [stack.enter_context(contextlib.closing(Stream(node.port, key, query)))
                   for key, (_, query, _) in zip(keys, cases)]
        assert [stream.status for stream in streams] == [200] * len(cases)
        bob.call(204, "PUT", "/friends/" + ada.name)
        bob.call(200, "PATCH", garden.path, {"name": "Park"})
        ada.call(200, "PATCH", reminder, {"title": "changed"})
        for channel in (other, one):
            bob.call(200, "PATCH", "/channels/" + channel, {"name": "new-" + names[channel].strip()})
        for channel in names:
            bob.say(channel, "@" + ada.name)
        settle(node)
        for key, stream, (scopes, query, expected) in zip(keys, streams, cases):
            socket = stack.enter_context(contextlib.closing(Socket(node.port, token=key)))
            socket.with_chat_events = stream.with_chat_events = True
            assert socket.ask(type="subscribe", source="events" + query, after=stream.block().id)["type"] == "ok"
            socket.ask(type="unsubscribe", source="events" + query)  # the backlog has come with the first response
            assert sorted(label(got["event"], got["data"]) for got in socket.others) == sorted(expected), scopes
        for key in ada.items("/api-keys"):
            ada.call(204, "DELETE", "/api-keys/" + key["id"])
        for stream, (scopes, _, expected) in zip(streams, cases):
            assert sorted(label(got.name, got.data) for got in stream.all()[:-1]) == sorted(expected), scopes


@pytest.mark.parametrize("scope, follows", [("topics:read", False), ("channels:write", False),
                                            ("reminders:write", False), ("reminders:read", True),
                                            ("channels:read:01900000-0000-8001-8000-000000000001", True)])
def test_a_stream_outside_the_scopes_is_refused(node, scope, follows):
    ada = User(node)
    response = node.client(key_of(ada, scope)).get("/v1/events" + ("?channels=" + ada.id if follows else ""))
    assert "channels:read" in expect(response, 403)["detail"]


def test_an_observer_sees_statistics_and_nothing_else(node):
    ada = User(node)
    ada.call(201, "PUT", "/topics/orders", {})
    ada.call(201, "POST", "/topics/orders/messages", {"messages": [{"body": "secret"}]})
    ada.call(200, "POST", "/topics/orders/groups/g/receive", {})
    paths = ada.client.get("/openapi.json").json["paths"]
    operations = [(method.upper(), path, operation["security"]) for path, methods in paths.items()
                  for method, operation in methods.items()
                  if "operationId" in operation and operation["security"] and {} not in operation["security"]]

    def allowed(scope):
        client = node.client(key_of(ada, scope))
        for method, template, _ in operations:
            path = re.sub(r"{\w+}", ada.id, template.replace("{topic}", "orders").replace("{group}", "g"))
            response = client.exchange(method, path, None, {"Authorization": "Bearer " + client.token})
            if response.status != 403:
                assert (method, response.status) == ("GET", 200) and "secret" not in response.text
                yield template

    of_topic = {"/v1/topics/{topic}", "/v1/topics/{topic}/groups", "/v1/topics/{topic}/groups/{group}",
                "/v1/topics/{topic}/groups/{group}/consumers", "/v1/topics/{topic}/groups/{group}/history"}
    described = {path for _, path, security in operations if {"apiKey": ["topics:observe"]} in security}
    assert set(allowed("topics:observe")) == described == {"/v1/topics", *of_topic}
    assert set(allowed("topics:observe:orders")) == of_topic
    assert set(allowed("topics:observe:other")) == set()
    ada.call(422, "POST", "/api-keys", {"name": "key", "scopes": ["channels:observe"]})
