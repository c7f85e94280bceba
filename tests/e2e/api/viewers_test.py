"""Public routes know every credential, and blocked and disabled users are hidden in every list and stream.

`tools/explore --search viewers` asks the same of all routes and facades.
"""
import contextlib

import pytest

from chat_users import Community, User, path_of
from events import Stream
from harness import wait
from harness.cli import operate
from harness.client import expect
from harness.hooks import settle
from shared_fixtures import node_fixture

node = node_fixture("--partitions", "4", "--limits", "off")
ADMINISTRATOR = 1
GIF = bytes.fromhex("47494638396101000100800000000000ffffff21f90401000000002c00000000010001000002024401003b")


@pytest.fixture(scope="module")
def admin(node):
    user = User(node)
    operate(node, "admin", user.name)
    wait("a new token has the role", lambda: user.sign_in(node) or user.client.get("/v1/users").status == 200)
    return user


def disable(admin, user, disabled=True):
    admin.call(200, "PATCH", "/users/" + user.name, {"disabled": disabled})


def block(user, other, method="PUT"):
    user.call(204, method, f"/users/{other.name}/block")


def key_of(user, *scopes):
    key = user.call(201, "POST", "/api-keys", {"name": "key", **({"scopes": scopes} if scopes else {})})["key"]
    return {"Authorization": "Bearer " + key}


def cookie(token):
    return {"Cookie": "belfry_session=" + token}


def ids(items):
    return [item["id"] for item in items]


def reactions(message):
    return {one["emoji"]: one.get("me", False) for one in message.get("reactions", [])}


def listen(node, user, *walls, cursor=None):
    query = "?channels=" + ",".join(wall.id for wall in walls)
    return contextlib.closing(Stream(node.port, user.client.token, query, last_id=cursor))


def test_a_public_list_is_the_same_with_every_credential(node):
    ada, bob, eve = User(node), User(node), User(node)
    post, unwanted = bob.say(bob.id, "hello"), eve.say(eve.id, "spam")
    ada.react(post, "a")
    eve.react(post, "e")
    block(ada, eve)

    def view(headers):
        items = expect(node.client().request("GET", "/v1/timeline/public?limit=2", None, headers), 200)["items"]
        return unwanted["id"] in ids(items), reactions(items[ids(items).index(post["id"])])

    own = cookie(ada.client.token)
    for headers in {"Authorization": "Bearer " + ada.client.token}, own, key_of(ada), key_of(ada, "channels:read"):
        assert view(headers) == (False, {"a": True})
    for headers in ({}, own | {"Origin": "https://other.example"}, own | {"Sec-Fetch-Site": "cross-site"},
                    key_of(ada, "topics:read"), key_of(ada, "channels:read:" + bob.id)):
        assert view(headers) == (True, {"a": False, "e": False})


def test_an_ended_token_is_refused_only_where_the_reader_matters(node):
    ada = User(node)
    ada.call(204, "POST", "/auth/logout")
    public = "/timeline/public", *(f"/users/{ada.name}{end}" for end in ("", "/posts", "/following", "/followers"))
    for headers in {"Authorization": "Bearer " + ada.client.token}, cookie(ada.client.token):
        def status(path):
            return node.client().request("GET", path, None, headers).status
        wait("the token has ended", lambda: status("/v1/users/me") == 401)
        assert [status("/v1" + path) for path in public] == [401] * 5 and status("/metrics") == 401
        assert [status("/v1" + path) for path in ("/auth/options", "/auth/providers", "/nodes")] == [200] * 3
    security = node.client().get("/openapi.json").json["paths"]["/v1/timeline/public"]["get"]["security"]
    assert security == [{}, {"bearer": []}, {"cookie": []}, {"apiKey": ["channels:read"]}]


def wall_as_seen(reader, post, file):
    """Whether each way to the post shows it."""
    wall, one = "/channels/" + post["channel"], path_of(post)
    lists = (wall + "/messages", wall + "/pins", wall + "/search?q=hello", f"/users/{post['author']}/posts")
    return {*(post["id"] in ids(reader.items(path)) for path in lists),
            *(reader.client.get("/v1" + path).status == 200 for path in (one, one + "/reactions", "/files/" + file))}


def pinned_post(user):
    file = user.upload(user.id, "a")
    post = user.say(user.id, "hello", files=[file])
    user.call(200, "PUT", path_of(post) + "/pin")
    return post, file


def test_a_wall_is_withheld_from_users_whom_its_owner_blocks(node, admin):
    ada, bob, eve = User(node), User(node), User(node)
    post, file = pinned_post(ada)
    block(ada, eve)
    block(ada, admin)
    assert [wall_as_seen(user, post, file) for user in (eve, bob, admin)] == [{False}, {True}, {True}]
    assert [post["id"] in ids(user.items("/timeline/public")) for user in (eve, bob, admin)] == [False, True, True]
    block(ada, eve, "DELETE")
    assert wall_as_seen(eve, post, file) == {True}


def test_a_blocked_user_adds_no_reaction_and_the_owner_clears_earlier_ones(node):
    ada, bob, eve = User(node), User(node), User(node)
    post = ada.say(ada.id, "hello")
    eve.react(post, "one")
    eve.react(post, "two")
    block(ada, eve)
    for number in range(25):
        eve.react(post, f"is a thief {number}")
    eve.react(post, "two", "DELETE")
    bob.react(post, "friend")
    for reader in ada, bob:
        assert set(reactions(reader.get(path_of(post)))) == {"one", "friend"}
        assert {one["emoji"] for one in reader.items(path_of(post) + "/reactions")} == {"one", "friend"}
    ada.call(204, "DELETE", path_of(post) + "/reactions?emoji=one")
    assert set(reactions(bob.get(path_of(post)))) == {"friend"}


def test_an_open_stream_follows_blocks_and_disabling(node, admin):
    ada, bob, eve = User(node), User(node), User(node)
    post = ada.say(ada.id, "hello")
    with listen(node, eve, ada, eve) as stream:
        def delivers(emoji):
            bob.react(post, emoji)
            return emoji in reactions(stream.next().data)

        assert delivers("first")
        for number, change in enumerate((lambda on: block(ada, eve, "PUT" if on else "DELETE"),
                                         lambda on: disable(admin, ada, on))):
            unseen = ada.say(ada.id, "unseen")
            assert stream.next().data["id"] == unseen["id"]
            change(True)
            admin.call(200, "PATCH", path_of(unseen), {"hidden": True})
            settle(node)
            for _ in range(2):  # the second read of the stream has all that was before the first
                own = eve.say(eve.id, "mine")
                assert stream.next().data["id"] == own["id"]
            change(False)
            assert delivers(f"again {number}")


def test_a_disabled_users_wall_and_profile_are_withheld_until_the_enabling(node, admin):
    bob, eve = User(node), User(node)
    cursor = bob.get(f"/channels/{eve.id}/messages")["position"]
    post, file = pinned_post(eve)
    eve.call(200, "PATCH", "/users/me", {"status": "buy", "biography": "pills"})

    def about(client):
        return {"status", "biography"} & client.get("/v1/users/" + eve.name).json.keys()

    disable(admin, eve)
    assert (wall_as_seen(bob, post, file), wall_as_seen(admin, post, file)) == ({False}, {True})
    assert (about(node.client()), about(bob.client), len(about(admin.client))) == (set(), set(), 2)
    assert post["id"] not in ids(admin.items("/timeline/public"))
    with listen(node, bob, eve, bob, cursor=cursor) as stream:
        own = bob.say(bob.id, "mine")
        assert stream.next().data["id"] == own["id"]
    disable(admin, eve, False)
    assert wall_as_seen(bob, post, file) == {True} and len(about(node.client())) == 2


def test_an_accounts_images_are_withheld_with_its_profile(node, admin):
    bob, eve, kinds = User(node), User(node), ("profile", "banner")
    for kind in kinds:
        expect(eve.client.post(f"/v1/files?name=x.gif&picture={kind}&channel={eve.id}", GIF, raw=True), 201)

    def shown(reader):
        return {*(kind in reader.get("/pictures/" + eve.id) for kind in kinds),
                *(reader.client.get(f"/v1/pictures/{eve.id}/{kind}").status == 200 for kind in kinds)}

    block(bob, eve)
    for change in lambda on: block(eve, bob, "PUT" if on else "DELETE"), lambda on: disable(admin, eve, on):
        change(True)
        assert (shown(bob), shown(admin)) == ({False}, {True})
        change(False)
        assert shown(bob) == {True}


@pytest.mark.parametrize("cause", ("the reader blocks", "the author blocks", "disabled"))
def test_lists_leave_out_a_hidden_author(node, admin, cause):
    ada, bob, eve = User(node), User(node), User(node)
    Community(bob, ada, eve)
    for follower, followed in (eve, bob), (bob, eve):
        follower.call(204, "PUT", f"/users/{followed.name}/follow")
    public = eve.call(201, "POST", "/reminders", {"title": "spam", "public": True})["id"]
    settle(node)

    def shown(reader):
        queries = "public", "all", "public&sort=due", "all&completed=false"
        return {*(public in ids(reader.items("/reminders?scope=" + query)) for query in queries),
                *(eve.id in ids(reader.items(f"/users/{bob.name}/{end}")) for end in ("followers", "following"))}

    def hide(on):
        if cause == "disabled":
            disable(admin, eve, on)
        else:
            block(*((ada, eve) if cause == "the reader blocks" else (eve, ada)), "PUT" if on else "DELETE")

    hide(True)
    assert (shown(ada), shown(admin)) == ({False}, {True})
    assert ids(ada.items("/people?q=user")) == [bob.id]
    ada.call(200 if cause == "the reader blocks" else 404, "GET", "/reminders/" + public)
    hide(False)
    assert shown(ada) == {True} and set(ids(ada.items("/people?q=user"))) == {bob.id, eve.id}


def test_users_keep_what_is_their_own_of_a_disabled_account(node, admin):
    ada, eve = User(node), User(node)
    ada.call(204, "PUT", f"/users/{eve.name}/follow")
    task = eve.call(201, "POST", "/reminders", {"title": "task", "public": True, "assignee": ada.name})["id"]
    disable(admin, eve)
    assert task in ids(ada.items("/reminders?scope=all"))
    following = f"/users/{ada.name}/following"
    assert ids(ada.items(following)) == [eve.id] and node.client().items("/v1" + following) == []
    ada.call(204, "DELETE", f"/users/{eve.name}/follow")
    block(ada, eve)
    assert ada.items(following) == []


def test_hidden_users_take_no_place_among_suggestions_and_end_no_list(node, admin):
    ada, *others = (User(node, f"known{number}") for number in range(4))
    Community(ada, *others)
    for other in others:
        other.call(204, "PUT", f"/users/{ada.name}/follow")
    settle(node)
    disable(admin, others[0])
    disable(admin, others[2])
    assert ids(ada.get("/people?q=known&limit=1")["items"]) == [others[1].id]
    assert ids(node.client().items(f"/v1/users/{ada.name}/followers?limit=1")) == [others[1].id]


@pytest.mark.parametrize("leaves", (False, True))
def test_a_disabled_member_gets_no_community(node, admin, leaves):
    ada, first, second, enabled = (User(node) for _ in range(4))
    garden = Community(ada, first, second, enabled)
    secret = garden.channel("secret", private=True)
    ada.say(secret, "not for an heir")
    garden.role(first, permissions=ADMINISTRATOR)
    disable(admin, first)
    disable(admin, second)
    assert ada.invalid("PUT", garden.path + "/owner", {"member": first.id}) == ("/member", "disabled")
    if leaves:
        ada.call(204, "DELETE", garden.path + "/members/me")
    else:
        ada.delete_account()
    wait("the enabled member inherits", lambda: enabled.get(garden.path)["owner"] == enabled.name)
    assert [member["id"] for member in enabled.items(garden.path + "/members") if member.get("owner")] == [enabled.id]
    assert enabled.texts(secret) == []


def test_a_community_of_disabled_members_stays_with_the_first_in_line(node, admin):
    ada, first, second = User(node), User(node), User(node)
    garden = Community(ada, first, second)
    disable(admin, first)
    disable(admin, second)
    ada.delete_account()
    settle(node)
    assert admin.get("/cluster" + garden.path)["owner"] == first.name
