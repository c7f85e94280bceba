"""On an invite-only server, one link leads from no account to a community."""
import contextlib
import itertools
from datetime import datetime, timedelta

import pytest
from accounts import PASSWORD, administrator
from harness import Node, wait
from harness.client import expect, ok
from releases import release_binary

INVITE = 8
numbers = itertools.count()


@pytest.fixture(scope="module")
def node():
    with contextlib.closing(Node("--partitions", "2")) as made:
        administrator(made.start())
        made.signup("member")
        made.stop()
        yield made.start("--signup", "invite")


def link(user, **fields):
    path = "/v1/spaces/" + ok(user.post("/v1/spaces", {"name": "Team"}))["id"]
    return path, ok(user.post(path + "/invitations", fields))


def sign_up(node, invitation, name=None):
    body = {"username": name or f"new{next(numbers)}", "password": PASSWORD, "invitation": invitation["code"]}
    return node.client().post("/v1/auth/signup", body)


def test_a_single_use_covers_the_account_and_the_membership(node):
    _, made = link(node.login("root"), signup=True, max_uses=1)
    expect(sign_up(node, made, "member"), 409)  # this uses nothing up
    user = node.client(expect(sign_up(node, made), 201)["access_token"])
    assert sign_up(node, made).code == "invalid_invitation"
    assert ok(user.post("/v1/invitations/" + made["code"]))["members"] == 2
    assert made["signup"] is True and ok(user.get("/v1/auth/options"))["signup"] == "invite"


@pytest.mark.parametrize("end", ["revoked", "used by an existing user", "community deleted"])
def test_the_sign_up_ends_with_the_link(node, end):
    root = node.login("root")
    before = root.items("/v1/auth/invitations?limit=200")
    path, made = link(root, signup=True, max_uses=1)
    assert made["signup"]
    if end == "used by an existing user":
        ok(node.login("member").post("/v1/invitations/" + made["code"]))
    else:
        ok(root.delete(f"{path}/invitations/{made['id']}" if end == "revoked" else path))
    wait("it is erased", lambda: root.items("/v1/auth/invitations?limit=200") == before)
    assert sign_up(node, made).code == "invalid_invitation"


@pytest.mark.parametrize("how", ["kicked", "banned", "left"])
def test_the_sign_up_ends_when_its_creator_goes(node, how):
    root, owner = node.login("root"), node.login("member")
    path, entry = link(owner)
    space = ok(root.post("/v1/invitations/" + entry["code"]))["id"]
    ok(owner.patch(f"{path}/roles/{space}", {"permissions": INVITE}))
    made, creator = ok(root.post(path + "/invitations", {"signup": True})), ok(root.get("/v1/users/me"))["id"]
    guest = node.client(ok(sign_up(node, made))["access_token"])
    ok(guest.post("/v1/invitations/" + made["code"]))
    ok(guest.delete(path + "/members/me"))
    ok(sign_up(node, made))
    if how == "banned":
        ok(owner.put(f"{path}/bans/{creator}", {}))
    else:
        ok(owner.delete(f"{path}/members/{creator}") if how == "kicked" else root.delete(path + "/members/me"))
    assert sign_up(node, made).code == "invalid_invitation"


def test_only_a_link_made_and_held_by_an_administrator_signs_up(node):
    root, member = node.login("root"), node.login("member")
    path, earlier = link(member)
    expect(member.post(path + "/invitations", {"signup": True}), 403)
    ok(root.patch("/v1/users/member", {"role": "admin"}))
    for made in earlier, link(root)[1], link(root, signup=False)[1]:
        assert made["signup"] is False and sign_up(node, made).code == "invalid_invitation"
    _, later = link(node.login("member"), signup=True)
    ok(sign_up(node, later))
    ok(root.patch("/v1/users/member", {"role": "user"}))
    assert sign_up(node, later).code == "invalid_invitation"


@pytest.mark.parametrize("fields, days", [({}, 7), ({"expires_at": "2999-01-01T00:00:00Z"}, 366)])
def test_the_sign_up_lasts_a_week_unless_an_expiry_is_given(node, fields, days):
    root = node.login("root")
    before = root.items("/v1/auth/invitations?limit=200")
    link(root, signup=True, **fields)
    [made] = [one for one in root.items("/v1/auth/invitations?limit=200") if one not in before]
    assert datetime.fromisoformat(made["expires_at"]) - datetime.fromisoformat(made["created_at"]) == timedelta(days)


@pytest.mark.old_releases
def test_the_upgrade_widens_no_invitation_and_no_override():
    with contextlib.closing(Node("--partitions", "1")) as node:
        current, node.binary = node.binary, release_binary("0.3.0")
        root, member = administrator(node.start()), node.signup("member")
        path, stored = link(root)
        space = ok(member.post("/v1/invitations/" + stored["code"]))["id"]
        private = {"name": "private", "overrides": [{"role": space, "deny": 64}]}
        channel = "/v1/channels/" + ok(root.post(path + "/channels", private))["id"]
        ok(root.post(channel + "/messages", {"text": "hidden"}))
        for history in False, True:
            ok(root.put(f"{channel}/overrides/{member.user['id']}", {"allow": 64, "history": history}))
        node.kill()  # so that the new binary replays the log
        node.binary = current
        root = node.start("--signup", "invite").login("root")
        wait("the cluster's version rises", lambda: root.post(path + "/invitations", {"signup": True}).status == 201)
        assert sign_up(node, stored).code == "invalid_invitation"
        assert ok(node.login("member").get(channel + "/messages"))["items"] == []
