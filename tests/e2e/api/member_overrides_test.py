"""A private channel admits single members, on every path to its contents."""
import contextlib

import pytest

from account_events import Events
from beep import ORIGIN, Beep
from belfry import Node
from chat_users import PASSWORD, VIEW, Community, User, path_of
from harness import free_ports
from harness.cli import operate
from harness.client import expect
from harness.hooks import settle

MANAGE_CHANNELS, SEND = 0x10, 0x80


@pytest.fixture(scope="module")
def server():
    port, = free_ports(1)
    flags = "--partitions", "3", "--cors-origins", ORIGIN, "--listen", f"127.0.0.1:{port},facade=beep"
    with contextlib.closing(Node(*flags)) as node:
        node.beep_port = port
        yield node.start()


@pytest.fixture
def team(server):
    amy, ben, cat = (User(server) for _ in range(3))
    garden = Community(amy, ben, cat)
    return amy, ben, cat, garden, garden.channel("board", private=True)


def override(by, channel, user, status=200, **body):
    return by.call(status, "PUT", f"/channels/{channel}/overrides/{user.id}", body)


def own_overrides(user, channel):
    return {one["role"]: (one["allow"], one["deny"])
            for one in user.get("/channels/" + channel)["overrides"] if one.get("member")}


def test_every_path_follows_the_override(server, team):
    amy, ben, cat, garden, board = team

    def paths(user, message, file):
        with contextlib.closing(Beep(server.beep_port)) as beep:
            expect(beep.sign_in(user.name + "@example.org", PASSWORD), 200)
            in_beep = beep.get(f"/channels/{board}/messages").status == 200
        return {"list": board in [one["id"] for one in user.items(garden.path + "/channels")],
                "message": user.client.get("/v1" + path_of(message)).status == 200,
                "search": user.search("salaries") == [message["id"]],
                "inbox": message["id"] in [one["id"] for one in user.items("/inbox")],
                "unread": board in [one["channel"] for one in user.items("/unread")],
                "file": user.client.get("/v1/files/" + file).status == 200, "beep": in_beep}

    with contextlib.closing(Events(ben)) as events:
        override(amy, board, ben, allow=VIEW, history=True)
        assert events.of("channel.shown")[1]["name"] == "board"
        file = amy.upload(board, "pay.txt")
        message = amy.say(board, f"salaries @{ben.name} @{cat.name}", files=[file])
        assert events.of("message.")[1]["id"] == message["id"]
        assert set(paths(ben, message, file).values()) == {True}
        assert set(paths(cat, message, file).values()) == {False}
        amy.call(204, "DELETE", f"/channels/{board}/overrides/{ben.id}")
        assert events.of("channel.") == ("channel.hidden", {"id": board, "space": garden.id})
    assert set(paths(ben, message, file).values()) == {False}


def test_history_is_hidden_unless_it_is_given_or_was_read(team):
    amy, ben, cat, garden, board = team
    amy.say(board, "earlier")
    override(amy, board, ben, allow=VIEW)
    override(amy, board, cat, allow=VIEW, history=True)
    assert "earlier" not in ben.texts(board) and cat.texts(board) == ["earlier"]
    amy.say(garden.general, "open")
    override(amy, garden.general, ben, allow=VIEW)
    amy.call(200, "PUT", f"/channels/{garden.general}/overrides/{garden.id}", {"deny": VIEW})
    assert ben.texts(garden.general) == ["open"]


def test_a_moderator_creates_a_channel_for_peers(server, team):
    amy, ben, cat, garden, _ = team
    garden.role(ben, cat, permissions=MANAGE_CHANNELS)
    private = [{"role": user.id, "member": True, "allow": VIEW} for user in (ben, cat)]
    private.append({"role": garden.id, "deny": VIEW})
    made = ben.call(201, "POST", garden.path + "/channels", {"name": "two", "overrides": private})
    assert own_overrides(cat, made["id"]) == {ben.id: (VIEW, 0), cat.id: (VIEW, 0)}
    ben.call(201, "POST", garden.path + "/channels", {"name": "copy", "overrides": made["overrides"]})
    assert "not below yours" in override(ben, made["id"], cat, 403)["detail"]
    override(ben, made["id"], cat, 403, allow=VIEW | 0x400)  # a permission that Ben lacks
    stranger = User(server)
    override(amy, made["id"], stranger, 404, allow=VIEW)
    body = {"name": "x", "overrides": [{"role": stranger.id, "member": True, "allow": VIEW}]}
    assert amy.invalid("POST", garden.path + "/channels", body) == ("/overrides", "not_a_role")


def test_a_moderator_opens_nothing_to_themselves_or_a_peer(server, team):
    amy, ben, cat, garden, board = team
    moderators, dan = garden.role(ben, cat, permissions=MANAGE_CHANNELS), User(server)
    dan.call(200, "POST", garden.path + "/join")
    amy.say(board, "earlier")
    override(amy, board, ben, allow=VIEW)
    override(ben, board, cat, 403, allow=VIEW)
    amy.call(200, "PUT", f"/channels/{board}/overrides/{moderators}", {"allow": VIEW})
    amy.call(204, "DELETE", f"/channels/{board}/overrides/{ben.id}")
    for user in ben, cat:
        override(ben, board, user, 403, allow=VIEW, history=True)
        override(ben, board, user, 403, allow=VIEW | MANAGE_CHANNELS)  # it would outlast the role
        override(ben, board, user, allow=VIEW)
        assert "earlier" not in user.texts(board)
        override(ben, garden.general, user, allow=VIEW, history=True)  # none is hidden
    override(ben, board, dan, allow=VIEW)
    ben.call(204, "DELETE", f"/channels/{board}/overrides/{ben.id}")


def test_a_denial_wins_and_nobody_lifts_their_own(team):
    amy, ben, _, garden, _ = team
    muted = garden.role(ben, permissions=MANAGE_CHANNELS)
    override(amy, garden.general, ben, deny=SEND)
    override(ben, garden.general, ben, 403)
    amy.call(200, "PUT", f"/channels/{garden.general}/overrides/{muted}", {"deny": SEND})
    override(amy, garden.general, ben, allow=SEND)
    ben.call(403, "POST", f"/channels/{garden.general}/messages", {"text": "x"})


@pytest.mark.parametrize("how", ["leaves", "is removed", "is banned"])
def test_access_ends_with_the_membership_but_denials_stay(team, how):
    amy, ben, _, garden, board = team
    override(amy, board, ben, allow=VIEW)
    override(amy, garden.general, ben, allow=VIEW, deny=SEND)
    if how == "is banned":
        garden.ban(ben)
        amy.call(204, "DELETE", f"{garden.path}/bans/{ben.id}")
    else:
        (ben if how == "leaves" else amy).call(204, "DELETE", f"{garden.path}/members/{ben.id}")
    assert own_overrides(amy, board) == {}
    ben.call(200, "POST", garden.path + "/join")
    ben.call(404, "GET", "/channels/" + board)
    ben.call(403, "POST", f"/channels/{garden.general}/messages", {"text": "x"})


def test_a_deleted_account_leaves_no_override(server, team):
    amy, ben, cat, garden, board = team
    for user in ben, cat:
        override(amy, board, user, allow=VIEW, deny=SEND)
    cat.call(204, "DELETE", garden.path + "/members/me")
    assert own_overrides(amy, board) == {ben.id: (VIEW, SEND), cat.id: (0, SEND)}
    for user in ben, cat:
        user.delete_account()
    settle(server)
    assert own_overrides(amy, board) == {}


def test_an_admitted_member_keeps_the_history_that_an_heir_does_not_get(server, team):
    amy, ben, cat, garden, board = team
    garden.role(ben, permissions=SEND)  # makes Ben the heir
    override(amy, board, cat, allow=VIEW, history=True)
    amy.say(board, "sealed")
    amy.delete_account(keep_messages=True)
    settle(server)
    assert ben.get(garden.path)["owner"] == ben.name
    assert (ben.texts(board), cat.texts(board)) == ([], ["sealed"])


def test_overrides_and_tags_move_with_the_community(server, team, tmp_path):
    amy, ben, cat, garden, board = team
    heir = User(server)
    for user in ben, cat:
        override(amy, board, user, allow=VIEW, history=True)
    amy.say(board, f"see <#{garden.general}>")
    operate(server, "spaces", "export", garden.id, tmp_path / "garden")
    (tmp_path / "people").write_text(f"{amy.id} {amy.name}\n{ben.id} {heir.name}\n{cat.id}\n")
    operate(server, "spaces", "import", tmp_path / "garden", tmp_path / "people")
    moved, = heir.items("/spaces")
    channels = {one["name"]: one["id"] for one in heir.items(f"/spaces/{moved['id']}/channels")}
    assert own_overrides(heir, channels["board"]) == {heir.id: (VIEW, 0)}
    assert heir.texts(channels["board"]) == [f"see <#{channels['general']}>"]
