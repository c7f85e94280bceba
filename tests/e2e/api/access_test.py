"""Beside the access matrix: pausing and resuming, heirs, what keys read, and what users can refuse."""
import json

import pytest

from chat_users import MANAGE_WEBHOOKS, VIEW, Community, User, path_of
from harness import wait
from harness.cli import operate
from harness.client import expect
from harness.hooks import advance, operator_metrics, settle
from shared_fixtures import closing_fixture, node_fixture
from strict_receivers import Server

ADMINISTRATOR = 1

node = node_fixture("--partitions", "3", "--webhook-allow", "127.0.0.1")


@pytest.fixture
def ada(node):
    return User(node)


@pytest.fixture
def bob(node):
    return User(node)


class Receiver(Server):
    def check(self, post):
        assert post.headers["webhook-signature"]

    def received(self, member):
        return [post.json["data"][member] for post in list(self.posts) if member in post.json["data"]]


server = closing_fixture(Receiver, scope="function")


def promote(node, user):
    operate(node, "admin", user.name)
    user.sign_in(node)


def texts(user, channel):
    return [message["text"] for message in user.items(f"/channels/{channel}/messages")]


# ---- disabled accounts ----

def test_paused_webhooks_lose_nothing(node, ada, bob, server):
    ada.call(201, "PUT", "/topics/paused", {"publish": [bob.name], "max_attempts": 1})
    task = bob.call(201, "POST", "/reminders", {"title": "old", "assignee": ada.name})
    settle(node)
    for path in "/topics/paused/groups/g", "/users/me":
        ada.call(201, "PUT", path + "/webhook", {"url": server.url})
    settle(node)
    operate(node, "accounts", "disable", ada.name)
    bob.call(201, "POST", "/topics/paused/messages", {"messages": [{"body": "order"}]})
    bob.call(200, "PATCH", "/reminders/" + task["id"], {"title": "new"})
    settle(node)
    advance(node, hours=1)
    settle(node)
    assert server.posts == []
    operate(node, "accounts", "enable", ada.name)
    wait("both resume", lambda: (server.received("body"), server.received("title")) == (["order"], ["new"]))


def test_the_operator_takes_over_a_paused_webhook(node, ada, server):
    ada.call(201, "PUT", "/topics/taken", {})
    ada.call(201, "PUT", "/topics/taken/groups/g", {})
    ada.call(201, "PUT", "/topics/taken/groups/g/webhook", {"url": server.url})
    operate(node, "accounts", "disable", ada.name)
    operate(node, "api", "POST", "/v1/topics/taken/messages", '{"messages":[{"body":"order"}]}')
    settle(node)
    assert server.posts == []
    path = "/v1/topics/taken/groups/g/webhook"
    assert "paused: the account that set it up is disabled" in json.loads(operate(node, "api", "GET", path))["failure"]
    assert json.loads(operate(node, "api", "GET", "/v1/topics/taken/groups/g"))["held_by"] == "webhook_paused"
    assert operator_metrics(node).value("belfry_queue_held", topic="taken", reason="webhook_paused") == 1
    operate(node, "api", "PUT", path, json.dumps({"url": server.url}))
    assert "paused" not in operate(node, "api", "GET", path)
    wait("it resumes", lambda: server.received("body") == ["order"])


def test_disabling_lists_what_it_pauses(node, ada, bob, server):
    for user in bob, ada:  # the list must not have Bob's
        promote(node, user)
        garden, topic = Community(user), f"/topics/{user.name}%2Fx"
        user.call(201, "PUT", topic, {})
        paths = {"calendar_feed": "/reminders/feed"}
        user.call(201, "POST", "/reminders/feed")
        for kind, path, body in (("account_webhook", "/users/me/webhook", {"url": server.url}),
                                 ("topic_webhook", topic + "/groups/g/webhook", {"url": server.url}),
                                 ("script", "/users/me/scripts/mention", {"source": "log(1)"}),
                                 ("auto_reply", "/users/me/auto-reply", {"text": "away"})):
            assert user.client.put("/v1" + path, body).status < 300
            paths[kind] = path
        for kind, path, body in (("channel_webhook", f"/channels/{garden.general}/webhooks", {"name": "ci"}),
                                 ("invitation", garden.path + "/invitations", {}),
                                 ("signup_invitation", "/auth/invitations", {})):
            paths[kind] = path + "/" + user.call(201, "POST", path, body)["id"]
    lines = operate(node, "accounts", "disable", ada.name).splitlines()
    assert lines[:2] == [ada.name + " is disabled", "paused until belfry accounts enable:"]
    assert sorted((line.split()[0], line.split()[-1][3:]) for line in lines[3:]) == sorted(paths.items())
    assert operate(node, "accounts", "delegations", ada.name).splitlines() == lines[2:]
    shown, path = json.loads(operate(node, "accounts", "disable", ada.name, "-o", "json")), f"/users/{ada.name}"
    assert shown["disabled"] and shown["paused"] == bob.items(path + "/delegations?limit=1")
    bob.call(400, "GET", path + "/delegations?cursor=junk")
    bob.call(404, "GET", "/users/nobody/delegations")
    User(node).call(403, "GET", path + "/delegations")


def test_an_incoming_webhook_says_why_it_is_paused(node, ada, bob):
    garden = Community(bob, ada)
    role, path = garden.role(ada, permissions=MANAGE_WEBHOOKS), f"/channels/{garden.general}/webhooks"
    address, override = ada.call(201, "POST", path, {"name": "ci"})["address"], f"/channels/{garden.general}/overrides/"
    bob.call(200, "PUT", override + role, {"deny": MANAGE_WEBHOOKS})
    assert "its creator" in expect(node.client().post(address, {"text": "refused"}), 403)["detail"]
    expect(node.client().post(address + "x", {"text": "wrong key"}), 404)
    bob.call(204, "DELETE", override + role)
    expect(node.client().post(address, {"text": "resumed"}), 201)
    assert texts(bob, garden.general) == ["resumed"]


# ---- keys and bots ----

def test_no_key_reads_the_email_address(node, ada):
    key = node.client(ada.call(201, "POST", "/api-keys", {"name": "job"})["key"])
    address = ada.get("/users/me")["email"]
    ada.say(ada.id, "hello")
    paths = [template.replace("{username}", ada.name).replace("{id}", ada.id)
             for template, methods in key.get("/openapi.json").json["paths"].items()
             if "get" in methods and template.startswith("/v1/") and "event-stream" not in json.dumps(methods["get"])]
    assert "/v1/users/me" in paths
    for path in paths:
        assert address not in key.exchange("GET", path, None, {"Authorization": "Bearer " + key.token}).text, path
    headers = {"If-Match": key.get("/v1/users/me").headers["ETag"]}
    assert "email" not in expect(key.patch("/v1/users/me", {"first_name": "Ada"}, headers=headers), 200)
    assert ada.call(200, "PATCH", "/users/me", {})["email"] == address


def test_bots_are_listed_and_marked(node, ada):
    operate(node, "bots", "create", "mailer")
    assert [line.split()[0] for line in operate(node, "bots").splitlines()] == ["USERNAME", "mailer"]
    rows = {line.split()[0]: line.split()[1:] for line in operate(node, "accounts").splitlines()}
    assert rows["USERNAME"] == ["EMAIL", "ROLE", "DISABLED", "CREATED"]
    assert (rows["mailer"][0], rows[ada.name][0]) == ("(bot)", ada.get("/users/me")["email"])


# ---- heirs ----

def bequeath(node, owner):
    owner.delete_account(keep_messages=True)
    advance(node, seconds=1)  # messages of the inheritance's millisecond are hidden too


def test_an_heir_gets_no_hidden_history(node, ada, bob):
    insider, outsider, second_account = User(node), User(node), User(node)
    garden = Community(ada, bob, insider, outsider)
    private, opened = garden.channel("private", private=True), garden.channel("opened", private=True)
    staff = garden.role(insider, permissions=0)
    ada.call(200, "PUT", f"/channels/{private}/overrides/{staff}", {"allow": VIEW, "history": True})
    file = insider.upload(private, "secret.txt")
    secret = insider.say(private, "secret", files=[file])
    ada.say(opened, "secret")
    ada.call(204, "DELETE", f"/channels/{opened}/overrides/{garden.id}")
    advance(node, seconds=1)
    for channel in opened, garden.general:
        ada.say(channel, "public")
    bequeath(node, ada)
    garden.owner = bob
    assert bob.get(garden.path)["owner"] == bob.name
    insider.say(private, "later", reply_to=secret["id"])

    def reads_no_secret(user):
        assert [texts(user, channel) for channel in (private, opened, garden.general)] == [
            ["later"], ["public"], ["public"]]
        assert "secret" not in json.dumps(user.items(f"/channels/{private}/messages"))
        assert user.search("secret", garden.path) == []
        user.call(404, "GET", path_of(secret))
        user.call(404, "GET", "/files/" + file)

    reads_no_secret(bob)
    second_account.call(200, "POST", garden.path + "/join")
    for user in bob, second_account:
        bob.call(204, "PUT", f"{garden.path}/members/{user.id}/roles/{staff}")
    garden.role(insider, outsider, permissions=ADMINISTRATOR)
    bob.call(204, "PUT", garden.path + "/owner", {"member": second_account.id})
    for user in bob, second_account, outsider:
        reads_no_secret(user)
    assert texts(insider, private) == ["later", "secret"]


@pytest.mark.parametrize("grant", ["override", "role", "lifted denial", "deleted denial"])
def test_no_later_grant_opens_hidden_history(node, ada, bob, grant):
    insider, member = User(node), User(node)
    garden = Community(ada, bob, insider, member)
    private = garden.channel("private", private=True)
    denied = [member] if "denial" in grant else []
    staff, muted = garden.role(insider, *denied, permissions=0), garden.role(*denied, permissions=0)
    overrides, roles = f"/channels/{private}/overrides/", f"{garden.path}/members/{member.id}/roles/"
    ada.call(200, "PUT", overrides + staff, {"allow": VIEW, "history": True})
    ada.call(200, "PUT", overrides + muted, {"deny": VIEW})
    ada.say(private, "secret")
    bequeath(node, ada)
    bob.call(*{"override": (200, "PUT", overrides + garden.id, {"allow": VIEW, "history": True}),
               "role": (204, "PUT", roles + staff),
               "lifted denial": (204, "DELETE", roles + muted),
               "deleted denial": (204, "DELETE", f"{garden.path}/roles/{muted}")}[grant])
    settle(node)
    bob.say(private, "later")
    assert (texts(member, private), texts(insider, private)) == (["later"], ["later", "secret"])


def test_history_stays_hidden_over_more_inheritances_than_a_channel_records(node, tmp_path):
    users = [User(node) for _ in range(11)]
    garden = Community(*users)
    private = garden.channel("private", private=True)
    for owner, heir in zip(users, users[1:]):
        owner.say(private, "secret")
        assert texts(owner, private) == ["secret"]
        bequeath(node, owner)
        assert texts(heir, private) == []
    assert texts(heir, move(node, garden.id, tmp_path, heir)[1]["private"]) == []


def move(node, space, folder, *users):
    """Imports a copy of the community for the same users. Returns its id, and its channels' ids by name."""
    before = {item["id"] for item in users[0].items("/spaces")}
    operate(node, "spaces", "export", space, folder / space)
    (folder / "people").write_text("".join(f"{user.id} {user.name}\n" for user in users))
    operate(node, "spaces", "import", folder / space, folder / "people")
    copy, = {item["id"] for item in users[0].items("/spaces")} - before
    return copy, {item["name"]: item["id"] for item in users[0].items(f"/spaces/{copy}/channels")}


def test_a_moved_community_hides_the_same_history(node, ada, bob, tmp_path):
    users = bob, insider, guest, demoted, muted, promoted, newcomer = bob, *(User(node) for _ in range(6))
    garden = Community(ada, *users[:-1])
    folder = ada.call(201, "POST", garden.path + "/channels", {
        "name": "folder", "type": "folder", "overrides": [{"role": garden.id, "deny": VIEW}]})["id"]
    inner = ada.call(201, "POST", garden.path + "/channels", {"name": "inner", "parent": folder})["id"]
    private = garden.channel("private", private=True)
    staff, gone = garden.role(insider, demoted, muted, permissions=0), garden.role(muted, permissions=0)
    for channel in folder, private:
        for subject in staff, guest.id:
            ada.call(200, "PUT", f"/channels/{channel}/overrides/{subject}", {"allow": VIEW, "history": True})
    ada.call(200, "PUT", f"/channels/{private}/overrides/{gone}", {"deny": VIEW})
    for channel in private, inner:
        ada.say(channel, "secret")
    bequeath(node, ada)
    garden.owner = bob
    newcomer.call(200, "POST", garden.path + "/join")
    bob.call(204, "DELETE", f"{garden.path}/roles/{gone}")
    bob.call(204, "DELETE", f"{garden.path}/members/{demoted.id}/roles/{staff}")
    for user in promoted, newcomer:
        bob.call(204, "PUT", f"{garden.path}/members/{user.id}/roles/{staff}")
    garden.role(demoted, permissions=ADMINISTRATOR)
    for channel in private, inner:
        bob.say(channel, "later")
    space, channels = garden.id, {"private": private, "inner": inner}
    for moves in range(3):
        if moves:
            space, channels = move(node, space, tmp_path, *users)
        for name, readers in ("private", [insider, guest, demoted]), ("inner", [insider, guest, demoted, muted]):
            assert [texts(user, channels[name]) for user in users] == [
                ["later"] + ["secret"] * (user in readers) for user in users], (moves, name)


def test_an_administrator_inherits_everything(node, ada, bob):
    garden = Community(ada, bob)
    private = garden.channel("private", private=True)
    ada.say(private, "secret")
    garden.role(bob, permissions=ADMINISTRATOR)
    bequeath(node, ada)
    assert texts(bob, private) == ["secret"]


# ---- what users can refuse ----

def test_a_community_can_be_returned_and_refused(node, ada, bob):
    garden = Community(ada, bob)
    ada.call(204, "PUT", garden.path + "/owner", {"member": bob.id})
    bob.call(204, "PUT", f"/users/{ada.name}/block")
    bob.call(204, "PUT", garden.path + "/owner", {"member": ada.id})
    settle(node)
    assert "does not accept" in ada.call(403, "PUT", garden.path + "/owner", {"member": bob.id})["detail"]
    bob.call(204, "DELETE", garden.path + "/members/me")
    ada.call(422, "PUT", garden.path + "/owner", {"member": bob.id})


def test_an_unwilling_heir_can_delete_the_community(ada, bob):
    garden = Community(ada, bob)
    bob.call(204, "PUT", f"/users/{ada.name}/block")
    garden.role(bob, permissions=ADMINISTRATOR)
    ada.call(204, "DELETE", garden.path + "/members/me")
    bob.call(204, "DELETE", garden.path)
    bob.call(404, "GET", garden.path)


def test_groups_follows_and_friend_requests_can_be_removed_and_refused(node, ada, bob):
    def impose():
        group = ada.talk(bob, User(node))
        for path in f"/v1/users/{bob.name}/follow", f"/v1/friends/{bob.name}":
            assert ada.client.put(path).status < 300
        return group

    def imposed():
        settle(node)
        return [len(bob.items(path)) for path in ("/direct", "/friends?state=asks_you", f"/users/{bob.name}/followers")]

    group = impose()
    assert imposed() == [1, 1, 1]
    bob.call(204, "DELETE", f"/spaces/{group}/members/me")
    bob.call(204, "DELETE", "/friends/" + ada.name)
    assert imposed() == [0, 0, 1]
    bob.call(204, "PUT", f"/users/{ada.name}/block")
    assert imposed() == [0, 0, 0]
    impose()
    assert imposed() == [0, 0, 0]
