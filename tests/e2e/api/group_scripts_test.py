"""User scripts run in group conversations if their owners ask for it."""
import contextlib

import pytest

import ws
from chat_users import User, path_of
from harness import wait
from shared_fixtures import node_fixture

node = node_fixture("--partitions", "3", "--limits", "off")


@pytest.fixture
def group(node):
    amy, bob, cat, dan = (User(node) for _ in range(4))
    return amy.talk(bob, cat, dan), amy, bob, cat, dan


def put(user, event, source, status=200, **settings):
    return user.call(status, "PUT", "/users/me/scripts/" + event, {"source": source, **settings})


def texts(user, channel):
    return [message["text"] for message in user.items(f"/channels/{channel}/messages")][::-1]


def test_scripts_stay_out_of_groups_by_default(group):
    channel, amy, bob, *_ = group
    put(amy, "outgoing", "message.text = 'changed'")
    assert "groups" not in put(bob, "incoming", "drop() reply('away')")
    amy.say(channel, "hello")
    assert texts(bob, channel) == ["hello"]
    assert put(amy, "reminder", "log(1)", 422, groups=True)["errors"][0]["pointer"] == "/groups"


def test_an_outgoing_script_rewrites(group):
    channel, amy, *others = group
    assert put(amy, "outgoing", "message.text = tostring(message.group) .. ': ' .. message.to", groups=True)["groups"]
    is_group, to = amy.say(channel, "hello")["text"].split(": ")
    assert (is_group, sorted(to.split(", "))) == ("true", sorted(user.name for user in others))
    assert amy.say(amy.talk(others[0]), "hello")["text"] == "nil: " + others[0].name


def test_each_member_drops_for_themselves_and_replies_once(group):
    channel, amy, bob, cat, dan = group
    put(bob, "incoming", "if message.text:find('spoiler') then drop() end", groups=True)
    put(cat, "incoming", "reply(message.to .. ' is away')", groups=True)
    put(dan, "incoming", "drop() reply('a') reply('b')", groups=True)
    for _ in range(2):
        message = amy.say(channel, f"spoiler for @{bob.name}", nonce="once")
    away = cat.name + " is away"
    assert texts(bob, channel) == [away]
    assert texts(amy, channel) == texts(cat, channel) == texts(dan, channel) == [message["text"], away]
    bob.call(404, "GET", path_of(message))
    assert (bob.get(f"/channels/{channel}/read")["unread"], bob.items("/inbox"), bob.search("spoiler")) == (1, [], [])


@contextlib.contextmanager
def listen(node, user, channel):
    """Yields a function that returns the id of the next message that the user hears of."""
    def next_id():
        while not (event := socket.event())["event"].startswith("message."):
            pass
        return event["data"]["id"]

    with contextlib.closing(ws.Socket(node.port, token=user.client.token)) as socket:
        assert socket.ask(type="subscribe", source="events?channels=" + channel)["type"] == "ok"
        yield next_id


def test_a_stream_leaves_out_what_was_dropped(node, group):
    channel, amy, bob, cat, _ = group
    put(bob, "incoming", "if message.text == 'spoiler' then drop() end", groups=True)
    with listen(node, bob, channel) as bobs, listen(node, cat, channel) as cats:
        dropped = amy.say(channel, "spoiler")
        assert cats() == dropped["id"]
        amy.call(204, "DELETE", path_of(dropped))
        assert amy.say(channel, "last")["id"] == bobs()


def test_a_script_does_not_see_a_blocked_writer(group):
    channel, amy, bob, *_ = group
    amy.say(channel, "before")
    put(bob, "incoming", "reply('seen')", groups=True)
    bob.call(204, "PUT", f"/users/{amy.name}/block")
    wait("the block applies", lambda: texts(bob, channel) == [])
    amy.say(channel, "hello")
    assert texts(amy, channel) == ["before", "hello"]
