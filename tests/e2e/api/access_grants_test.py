"""The access matrix of grants: each route of granting, by a manager who has what it grants and by one who lacks it.

The rule: nobody grants more history or permissions than they have. Several cells are reports about another product:
github.com/discord/discord-api-docs/issues/ 641, 2522, 2902 and 6798.
"""
import contextlib

import pytest

from beep import ORIGIN, Beep
from chat_users import MANAGE_MESSAGES, MANAGE_WEBHOOKS, PASSWORD, VIEW, Community, User
from harness import Node, free_ports
from harness.hooks import advance

ADMINISTRATOR, MANAGE_ROLES, INVITE, MANAGE_CHANNELS, SEND = 1, 4, 8, 0x10, 0x80
MANAGER = MANAGE_ROLES | INVITE | MANAGE_CHANNELS | MANAGE_WEBHOOKS | VIEW


@pytest.fixture(scope="module")
def server():
    port, = free_ports(1)
    with contextlib.closing(Node("--partitions", "2", "--limits", "off", "--cors-origins", ORIGIN,
                                 "--listen", f"127.0.0.1:{port},facade=beep")) as node:
        node.start()
        node.users, node.beep = [User(node) for _ in range(3)], Beep(port)
        assert node.beep.sign_in(node.users[1].name, PASSWORD).status == 200
        yield node


class Scene(Community):
    """A channel in a folder. The manager ranks above the member, who has the role `low`."""

    def __init__(self, node):
        super().__init__(*node.users)
        self.node, (_, self.manager, self.member) = node, node.users
        self.managers = self.role(self.manager, permissions=MANAGER, position=5, history=True)
        self.low, self.folder = self.role(self.member), self.new_folder()
        self.owner.call(200, "PATCH", "/channels/" + self.general, {"parent": self.folder})

    def new_folder(self):
        return self.owner.call(201, "POST", self.path + "/channels", {"name": "folder", "type": "folder"})["id"]

    def override(self, channel, subject, **body):
        self.owner.call(200, "PUT", f"/channels/{channel}/overrides/{subject}", body)

    def write(self, text):
        advance(self.node, seconds=1)  # history is granted by the millisecond
        self.owner.say(self.general, text)

    def admit_manager(self, history):
        self.override(self.general, self.manager.id, deny=VIEW)
        self.override(self.general, self.manager.id, allow=VIEW, history=history)

    def reads(self, user):
        return user.texts(self.general) if self.permissions(user) else []

    def permissions(self, user):
        return user.client.get("/v1/channels/" + self.general).json.get("permissions", 0)

    def send(self, method, path, body=None):
        """As the manager. Returns whether the request was carried out."""
        client, prefix = (self.node.beep, "") if "/servers/" in path else (self.manager.client, "/v1")
        response = client.request(method, prefix + path, body)
        assert response.status in (200, 201, 204, 403), response.text
        return response.status != 403


@pytest.fixture
def s(server):
    return Scene(server)


# ---- the routes: each withholds a permission from the member, and returns the request that grants it ----

def withhold(s, channel, permission):
    s.override(channel, s.managers, allow=permission)
    s.override(channel, s.id, deny=permission)


def allow(s, channel, subject, permission):
    withhold(s, channel, permission)
    return "PUT", f"/channels/{channel}/overrides/{subject}", {"allow": permission, "history": True}


def allow_member(s, permission):
    return allow(s, s.general, s.member.id, permission)


def allow_role(s, permission):
    return allow(s, s.general, s.low, permission)


def allow_everybody(s, permission):
    return allow(s, s.general, s.id, permission)


def make_public(s, permission):
    withhold(s, s.general, permission)
    return "PUT", f"/channels/{s.general}/overrides/{s.id}", {"allow": 0, "deny": 0, "history": True}


def lift_denial(s, permission):
    s.override(s.general, s.low, deny=permission)
    return "PUT", f"/channels/{s.general}/overrides/{s.low}", {"history": True}


def delete_override(s, permission):
    s.override(s.general, s.member.id, deny=permission)
    return "DELETE", f"/channels/{s.general}/overrides/{s.member.id}"


def allow_member_in_folder(s, permission):
    return allow(s, s.folder, s.member.id, permission)


def allow_role_in_folder(s, permission):
    return allow(s, s.folder, s.low, permission)


def allow_everybody_in_folder(s, permission):
    return allow(s, s.folder, s.id, permission)


def move_out_of_folder(s, permission):
    withhold(s, s.folder, permission)
    return "PATCH", "/channels/" + s.general, {"parent": None, "history": True}


def move_to_another_folder(s, permission):
    s.override(s.folder, s.member.id, deny=permission)
    return "PATCH", "/channels/" + s.general, {"parent": s.new_folder(), "history": True}


def allowing_role(s, channel, permission):
    role = s.role()
    s.override(channel, role, allow=permission)
    withhold(s, channel, permission)
    return role


def assign_role(s, permission):
    return "PUT", f"{s.path}/members/{s.member.id}/roles/{allowing_role(s, s.general, permission)}"


def assign_role_of_folder(s, permission):
    return "PUT", f"{s.path}/members/{s.member.id}/roles/{allowing_role(s, s.folder, permission)}"


def assign_role_at_beep(s, permission):
    role = allowing_role(s, s.general, permission)
    return "POST", f"/v1/servers/{s.id}/roles/{role}/assignation", {"memberIds": [s.member.id]}


def delete_role(s, permission):
    s.override(s.general, s.low, deny=permission)
    return "DELETE", f"{s.path}/roles/{s.low}"


def delete_role_at_beep(s, permission):
    s.override(s.folder, s.low, deny=permission)
    return "DELETE", f"/servers/{s.id}/roles/{s.low}"


def revoke_role(s, permission):
    s.override(s.general, s.low, deny=permission)
    return "DELETE", f"{s.path}/members/{s.member.id}/roles/{s.low}"


def revoke_role_at_beep(s, permission):
    s.override(s.folder, s.low, deny=permission)
    return "DELETE", f"/v1/servers/{s.id}/members/{s.member.id}/roles/{s.low}"


def edit_role(s, permission, role=None):
    s.owner.call(200, "PATCH", f"{s.path}/roles/{s.id}", {"permissions": 0})
    return "PATCH", f"{s.path}/roles/{role or s.low}", {"permissions": permission, "history": True}


def edit_default_role(s, permission):
    return edit_role(s, permission, s.id)


def assign_community_role(s, permission):
    edit_role(s, permission)
    return "PUT", f"{s.path}/members/{s.member.id}/roles/{s.role(permissions=permission, history=True)}"


IN_CHANNEL = [allow_member, allow_role, allow_everybody, make_public, lift_denial]
BY_FOLDER = [allow_member_in_folder, allow_role_in_folder, allow_everybody_in_folder, move_out_of_folder,
             move_to_another_folder]
BY_ROLE = [assign_role, assign_role_of_folder, assign_role_at_beep, delete_role, delete_role_at_beep, revoke_role,
           revoke_role_at_beep]
COMMUNITY_WIDE = [edit_role, edit_default_role, assign_community_role]
WITH_HISTORY = IN_CHANNEL + BY_FOLDER + BY_ROLE + COMMUNITY_WIDE


@pytest.mark.parametrize("route", WITH_HISTORY)
def test_hidden_history_stays_hidden(s, route):
    request = route(s, VIEW)
    s.write("hidden")
    s.admit_manager(history=False)
    s.write("known")
    assert s.send(*request) == (route in IN_CHANNEL)
    assert (s.reads(s.manager), s.reads(s.member)) == (["known"], ["known"] if route in IN_CHANNEL else [])


@pytest.mark.parametrize("route", WITH_HISTORY)
def test_a_manager_who_has_missed_nothing_grants_all_history(s, route):
    request = route(s, VIEW)
    s.admit_manager(history=False)
    s.write("known")
    private = s.channel("for the owner", private=True)
    s.owner.say(private, "not affected")
    assert s.reads(s.member) == []
    assert s.send(*request)
    assert s.reads(s.member) == ["known"]


@pytest.mark.parametrize("route", [*IN_CHANNEL, *BY_FOLDER, delete_override, edit_role, edit_default_role])
def test_a_manager_without_history_admits_without_history(s, route):
    method, path, *body = route(s, VIEW)
    s.write("hidden")
    s.admit_manager(history=False)
    assert s.send(method, path, *(fields | {"history": False} for fields in body))
    s.write("later")
    assert s.reads(s.member) == ["later"]


@pytest.mark.parametrize("route", [*IN_CHANNEL, *BY_FOLDER, *BY_ROLE, delete_override])
def test_a_channel_permission_is_granted_only_by_those_who_have_it(s, route):
    request = route(s, SEND)
    s.override(s.general, s.manager.id, deny=SEND)
    assert not s.send(*request) and not s.permissions(s.member) & SEND
    s.override(s.general, s.manager.id)
    assert s.send(*request) and s.permissions(s.member) & SEND


@pytest.mark.parametrize("route", BY_ROLE + COMMUNITY_WIDE)
def test_a_hidden_channel_stays_hidden(s, route):
    request = route(s, VIEW)
    s.override(s.general, s.manager.id, deny=VIEW)
    assert not s.send(*request) and not s.permissions(s.member)


@pytest.mark.parametrize("route", COMMUNITY_WIDE)
def test_a_community_permission_is_granted_only_by_those_who_have_it(s, route):
    request = route(s, MANAGE_MESSAGES)
    s.channel("for the owner", private=True)
    assert not s.send(*request)
    s.role(s.manager, permissions=MANAGE_MESSAGES)
    assert s.send(*request)


def test_managers_do_not_open_history_to_themselves(s):
    veterans, held = s.role(), s.role(s.manager)
    s.override(s.general, veterans, allow=VIEW)
    s.override(s.general, s.id, deny=VIEW)
    s.write("hidden")
    s.override(s.general, s.managers, allow=VIEW)
    assert "cannot read" in s.manager.call(403, "PUT", f"{s.path}/members/{s.manager.id}/roles/{veterans}")["detail"]
    assert s.send("PUT", f"/channels/{s.general}/overrides/{held}", {"allow": VIEW, "history": True})
    assert s.send("PUT", f"/channels/{s.general}/overrides/{s.id}", {"allow": 0, "deny": 0, "history": True})
    assert s.reads(s.manager) == s.reads(s.member) == []


def test_a_role_may_be_given_to_a_member_who_has_its_history(s):
    s.override(s.general, s.member.id, allow=VIEW)
    request = assign_role(s, VIEW)
    s.write("hidden")
    s.admit_manager(history=False)
    assert s.send(*request)
    assert s.send("PUT", f"/channels/{s.general}/overrides/{s.low}", {"allow": VIEW, "history": True})
    assert s.reads(s.member) == ["hidden"]


def test_history_does_not_open_by_two_roles_together(s):
    withhold(s, s.general, VIEW)
    s.override(s.general, s.role(s.member), allow=VIEW, history=True)
    request = allow_role_in_folder(s, VIEW)
    s.write("hidden")
    s.admit_manager(history=False)
    assert not s.send(*request)


@pytest.mark.parametrize("route", [allow_everybody_in_folder, delete_role, move_to_another_folder, edit_default_role])
def test_history_does_not_open_to_somebody_who_joins_later(s, route):
    request = route(s, VIEW)
    s.write("hidden")
    s.admit_manager(history=False)
    s.member.call(204, "DELETE", s.path + "/members/me")
    assert not s.send(*request)
    s.member.call(200, "POST", "/invitations/" + s.manager.call(201, "POST", s.path + "/invitations", {})["code"])
    assert s.reads(s.member) == []


def test_a_new_role_has_no_hidden_history(s):
    edit_role(s, VIEW)
    s.write("hidden")
    s.admit_manager(history=False)
    assert not s.send("POST", s.path + "/roles", {"name": "new", "permissions": VIEW, "history": True})
    assert s.send("POST", s.path + "/roles", {"name": "new", "permissions": VIEW})


def test_a_muting_role_can_be_revoked_and_deleted_beside_a_read_only_channel(s):
    s.override(s.general, s.id, deny=SEND)
    assert s.send(*revoke_role(s, SEND)) and s.send(*delete_role(s, SEND))


def test_a_member_is_unmuted_in_a_channel_that_the_manager_cannot_see(s):
    s.override(s.general, s.manager.id, deny=VIEW)
    assert s.send(*revoke_role(s, SEND)) and s.permissions(s.member) & SEND


@pytest.mark.parametrize("denied, is_lifted", [(SEND, True), (VIEW, False)])
def test_managers_drop_a_role_that_mutes_them_but_none_that_hides_a_channel(s, denied, is_lifted):
    role = s.role(s.manager)
    s.override(s.general, role, deny=denied)
    assert s.send("DELETE", f"{s.path}/members/{s.manager.id}/roles/{role}") == is_lifted


def test_keys_webhooks_transfers_and_new_channels_grant_nothing_more(s):
    request = allow_member(s, VIEW)
    s.write("hidden")
    s.admit_manager(history=False)
    key = s.node.client(s.manager.call(201, "POST", "/api-keys", {"name": "bot"})["key"])
    assert key.request(request[0], "/v1" + request[1], request[2]).status == 200
    assert key.items(f"/v1/channels/{s.general}/messages") == s.reads(s.member) == []
    address = s.manager.call(201, "POST", f"/channels/{s.general}/webhooks", {"name": "ci"})["address"]
    posted = s.node.client().post(address, {"text": "@everyone"})
    assert posted.status == 201 and not posted.json.get("mentions")
    assert not s.send("PUT", s.path + "/owner", {"member": s.manager.id})
    assert not s.send("PUT", f"{s.path}/members/{s.member.id}/roles/{s.role(permissions=ADMINISTRATOR)}")
    assert not s.send("PUT", f"/servers/{s.id}/roles/{s.low}", {"name": "low", "permissions": ADMINISTRATOR})
    assert not s.send("POST", s.path + "/channels",
                      {"name": "new", "overrides": [{"role": s.low, "allow": MANAGE_MESSAGES}]})


@pytest.mark.parametrize("route", [lambda s, permission: allow(s, s.folder, s.member.id, permission), revoke_role])
def test_nothing_is_granted_to_a_member_whom_the_manager_could_admit_next(s, route):
    request = route(s, SEND)
    s.override(s.general, s.manager.id, deny=SEND)
    assert s.send("PUT", f"/channels/{s.general}/overrides/{s.member.id}", {"deny": VIEW})
    assert not s.send(*request)


def crowd(s, muted):
    """100 channels with 41 comparisons each: a newcomer, and the named members of the old and the new overrides."""
    for _ in range(20):
        user = User(s.node)
        user.call(200, "POST", s.path + "/join")
        s.override(s.folder, user.id, allow=VIEW)
    for _ in range(100):
        s.owner.call(201, "POST", s.path + "/channels",
                     {"name": "read-only", "parent": s.folder, "overrides": [{"role": muted, "deny": SEND}]})


def test_a_change_with_too_many_cases_needs_an_administrator(s):
    crowd(s, s.managers)
    refusal = s.manager.call(403, "PUT", f"/channels/{s.folder}/overrides/{s.low}", {"allow": SEND})
    assert "too many cases" in refusal["detail"]
    s.override(s.folder, s.low, allow=SEND)


def test_channels_that_overrule_their_folder_are_no_cases(s):
    crowd(s, s.id)
    assert s.send("PUT", f"/channels/{s.folder}/overrides/{s.low}", {"allow": SEND})
