"""A member invites a user by name, who accepts or declines."""
import contextlib

import pytest

from account_events import Events
from belfry import Node
from chat_users import Community, User
from harness.cli import operate
from harness.hooks import advance, settle
from shared_fixtures import node_fixture

server = node_fixture("--partitions", "3")


def club_of(node):
    amy, ben = User(node), User(node)
    club = Community(amy)
    amy.call(200, "PATCH", club.path, {"public": False})
    return amy, ben, club


@pytest.fixture
def team(server):
    return club_of(server)


def invite(by, club, user, status=201):
    return by.call(status, "POST", club.path + "/invitations", {"username": user.name})


def path(club, invitation):
    return f"{club.path}/invitations/{invitation['id']}"


def test_accepting(server, team):
    amy, ben, club = team
    with contextlib.closing(Events(ben)) as events:
        sent = invite(amy, club, ben)
        assert (sent["invitee"], sent["invitee_id"], "code" in sent) == (ben.name, ben.id, False)
        assert invite(amy, club, ben) == sent and amy.items(club.path + "/invitations") == [sent]
        received, = ben.items("/invitations")
        assert (received["name"], received["by"], received["space"]) == ("Garden", amy.name, club.id)
        assert events.of("invitation.") == ("invitation.received", received)
        ben.call(404, "GET", club.path)
        User(server).call(404, "POST", path(club, sent))
        for _ in range(2):
            assert ben.call(200, "POST", path(club, sent))["members"] == 2
        assert events.of("invitation.") == ("invitation.ended", {"id": sent["id"], "space": club.id})
    assert ben.items("/invitations") == amy.items(club.path + "/invitations") == []
    assert "already a member" in invite(amy, club, ben, 409)["detail"]
    amy.call(204, "DELETE", f"{club.path}/members/{ben.id}")
    ben.call(404, "POST", path(club, sent))


@pytest.mark.parametrize("end", ["declined", "revoked", "joined by link"])
def test_other_ends(team, end):
    amy, ben, club = team
    with contextlib.closing(Events(ben)) as events:
        sent = invite(amy, club, ben)
        if end == "joined by link":
            link = amy.call(201, "POST", club.path + "/invitations", {"max_uses": 1})
            ben.call(200, "POST", "/invitations/" + link["code"])
        else:
            (ben if end == "declined" else amy).call(204, "DELETE", path(club, sent))
        assert events.of("invitation.ended")[1]["id"] == sent["id"]
    assert ben.items("/invitations") == amy.items(club.path + "/invitations") == []
    ben.call(200 if end == "joined by link" else 404, "POST", path(club, sent))


def test_refusals_name_their_cause(server, team):
    amy, ben, club = team
    assert amy.invalid("POST", club.path + "/invitations", {"username": "no one"}) == ("/username", "no_such_user")
    invite(ben, club, User(server), 404)
    sent = invite(amy, club, ben)
    club.ban(ben)
    assert ben.items("/invitations") == []
    ben.call(403, "POST", path(club, sent))
    assert "banned" in invite(amy, club, ben, 403)["detail"]


def test_the_privacy_setting_applies(team):
    amy, ben, club = team
    ben.call(200, "PUT", "/users/me/privacy", {"direct_messages": "communities"})
    assert "from strangers" in invite(amy, club, ben, 403)["detail"]
    Community(ben, amy)
    invite(amy, club, ben)


def test_a_blocked_user_gets_a_normal_response_and_reaches_nobody(server, team):
    amy, ben, club = team
    cat = User(server)
    ben.call(204, "PUT", f"/users/{amy.name}/block")
    settle(server)
    with contextlib.closing(Events(ben)) as events:
        sent = invite(amy, club, ben)
        assert sent.keys() == invite(amy, club, cat).keys()
        settle(server)
        other = invite(cat, Community(cat), ben)
        assert events.of("invitation.")[1]["id"] == other["id"]
    ben.call(404, "POST", path(club, sent))
    ben.call(204, "DELETE", f"/users/{amy.name}/block")
    ben.call(204, "PUT", f"/users/{cat.name}/block")
    settle(server)
    assert ben.items("/invitations") == []
    again = invite(amy, club, ben)
    assert [one["id"] for one in ben.items("/invitations")] == [again["id"]]


def test_it_acts_for_its_creator(server, team):
    amy, ben, club = team
    sent = invite(amy, club, ben)
    operate(server, "accounts", "disable", amy.name)
    assert ben.items("/invitations") == []
    ben.call(404, "POST", path(club, sent))
    operate(server, "accounts", "enable", amy.name)
    ben.call(200, "POST", path(club, sent))


def test_expiry_and_deletions_leave_nothing():
    with contextlib.closing(Node("--partitions", "2")) as node:
        amy, ben, club = club_of(node.start())
        cat, doomed = User(node), Community(amy)
        first = invite(amy, club, ben)
        invite(amy, club, cat)
        invite(amy, doomed, ben)
        cat.delete_account()
        amy.call(204, "DELETE", doomed.path)
        settle(node)
        assert amy.items(club.path + "/invitations") == [first] and len(ben.items("/invitations")) == 1
        advance(node, days=31)
        for user in amy, ben:
            user.sign_in(node)
        assert ben.items("/invitations") == []
        assert invite(amy, club, ben)["id"] != first["id"]
