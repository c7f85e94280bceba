"""Conversations, ownership, moderation, mentions and search, as a team meets them in daily use."""
import contextlib
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote

import pytest

from belfry import Node
from chat_users import (MANAGE_MEMBERS, MANAGE_MESSAGES, MANAGE_SPACE, MANAGE_WEBHOOKS, Community, User,
                        path_of)
from events import Stream
from harness import Cluster, wait
from harness.cli import operate
from harness.client import expect
from harness.hooks import advance
from releases import release_binary
from shared_fixtures import node_fixture

HEART, RED_HEART = "\u2764", "\u2764\ufe0f"

server = node_fixture("--partitions", "3")


@pytest.fixture
def amy(server):
    return User(server)


@pytest.fixture
def ben(server):
    return User(server)


@pytest.fixture
def cat(server):
    return User(server)


@pytest.fixture
def garden(amy, ben, cat):
    return Community(amy, ben, cat)


def befriend(one, other):
    one.call(204, "PUT", "/friends/" + quote(other.name))
    other.call(204, "PUT", "/friends/" + one.name)
    for user in (one, other):
        wait("they are friends", lambda: user.items("/friends?state=friend"))


def block(user, other):
    user.call(204, "PUT", f"/users/{other.name}/block")
    wait("the block applies", lambda: user.items("/friends?state=blocked"))


def texts(user, channel):
    return [message["text"] for message in user.items(f"/channels/{channel}/messages")]


def reactions(user, message):
    return user.get(path_of(message)).get("reactions", [])


def index_blocks(node):
    return node.holder.metrics().total("belfry_records", kind="search_blocks")


def index(node, user, channel):
    """Puts the channel's messages into a block of the search index: long texts fill it, and an edit has it built."""
    before = index_blocks(node)
    for _ in range(3):
        last = user.say(channel, "filler " * 2000)
    user.call(200, "PATCH", path_of(last), {"text": "filler " * 2001})
    wait("a block is built", lambda: index_blocks(node) > before, interval=0.1)


# ---- owners ----

def test_a_member_inherits_the_community(server, garden, amy, ben, cat):
    muted = User(server)
    muted.call(200, "POST", garden.path + "/join")
    garden.role(muted, permissions=0, position=9)
    garden.role(cat, permissions=MANAGE_MESSAGES, position=2)
    ben.say(garden.general, "still here")
    for leaving, heir in ((amy, cat), (cat, ben)):  # the highest role that allows something; the oldest account
        leaving.delete_account()
        wait("the heir owns it", lambda: ben.get(garden.path)["owner"] == heir.name)
    assert texts(ben, garden.general) == ["still here"]


def test_a_community_is_transferred(server, garden, amy, ben):
    ben.call(403, "PUT", garden.path + "/owner", {"member": ben.id})
    error, = amy.call(422, "PUT", garden.path + "/owner", {"member": User(server).id})["errors"]
    assert (error["pointer"], error["code"]) == ("/member", "not_a_member")
    amy.call(204, "PUT", garden.path + "/owner", {"member": ben.id})
    assert amy.get(garden.path)["owner"] == ben.name
    assert [member["id"] for member in amy.items(garden.path + "/members") if member["owner"]] == [ben.id]
    amy.call(403, "DELETE", garden.path)
    amy.call(204, "DELETE", garden.path + "/members/me")
    assert garden.audit(ben, "owner") == [("owner.changed", "")]


# ---- the audit log ----

def test_the_audit_log_names_no_hidden_channel(garden, amy, ben):
    garden.role(ben, permissions=MANAGE_SPACE)
    board, tools = garden.channel("board", private=True), garden.channel("tools")
    amy.call(200, "PATCH", "/channels/" + board, {"name": "board2"})
    amy.call(201, "POST", f"/channels/{board}/webhooks", {"name": "payroll"})
    assert garden.audit(ben, "channel") == [("channel.created", "general"), ("channel.created", "tools")]
    assert garden.audit(ben, "webhook") == []
    for channel in (board, tools):
        amy.call(204, "DELETE", "/channels/" + channel)
    assert [line for line in garden.audit(ben, ("channel", "webhook")) if line[1]] == [
        ("channel.created", "general"), ("channel.deleted", "tools")]
    assert {"board", "board2", "payroll"} < {detail for _, detail in garden.audit(amy, "")}


def test_the_nickname_of_a_deleted_account_leaves_the_audit_log(garden, amy, ben, cat):
    for member, nickname in ((ben, "Benjamin Q"), (cat, "Kitty")):
        amy.call(200, "PATCH", f"{garden.path}/members/{member.id}", {"nickname": nickname})
    ben.delete_account()
    wait("it is gone", lambda: garden.audit(amy, "member") == [("member.renamed", ""), ("member.renamed", "Kitty")])
    cat.call(204, "DELETE", garden.path + "/members/me")
    cat.call(200, "POST", garden.path + "/join")
    assert garden.audit(amy, "member") == [("member.renamed", "")] * 2  # erased, not only hidden


# ---- conversations ----

def test_a_conversation_outlives_the_friendship(amy, ben):
    befriend(amy, ben)
    talk = amy.talk(ben)
    ben.say(talk, "a threat")
    ben.call(204, "DELETE", "/friends/" + amy.name)
    wait("the friendship has ended", lambda: amy.items("/friends") == [])
    assert (amy.talk(ben), texts(amy, talk)) == (talk, ["a threat"])


def test_the_same_users_have_one_conversation(server, amy, ben, cat):
    def talk(user, *names):
        return user.call(200, "POST", "/direct", {"usernames": names})

    pair = talk(amy, ben.name)
    assert "group" not in pair
    assert talk(amy, ben.name, ben.name.upper()) == talk(amy, amy.name, ben.name) == pair
    with ThreadPoolExecutor(3) as pool:
        group, = set(pool.map(lambda users: users[0].talk(*users[1:]),
                              ((amy, ben, cat), (ben, cat, amy), (cat, ben, amy))))
    again = talk(amy, cat.name, ben.name)
    assert (again["id"], again["group"]) == (group, True)
    larger = amy.talk(ben, cat, User(server))
    notes = talk(amy, amy.name)
    assert talk(amy, amy.name, amy.name) == notes
    assert sorted(item["id"] for item in amy.items("/direct")) == sorted([pair["id"], group, larger, notes["id"]])


def test_a_group_can_be_left(amy, ben, cat):
    group, pair = amy.talk(ben, cat), amy.talk(ben)
    own = cat.say(group, "bye")
    cat.call(204, "DELETE", f"/spaces/{group}/members/me")
    cat.call(404, "GET", f"/channels/{group}/messages")
    cat.call(404, "POST", f"/channels/{group}/messages", {"text": "again"})
    assert cat.items("/direct") == [] and texts(amy, group) == ["bye"]
    assert {item["id"]: (len(item["members"]), item.get("group")) for item in amy.items("/direct")} == {
        group: (2, True), pair: (2, None)}
    amy.call(409, "DELETE", f"/spaces/{pair}/members/me")
    for user in (amy, ben):
        user.call(204, "DELETE", f"/spaces/{group}/members/me")
    cat.call(404, "GET", path_of(own))


def test_strangers_can_be_refused(server, amy, ben, cat):
    def refused(user, *others):
        return user.call(403, "POST", "/direct", {"usernames": [other.name for other in others]})["detail"]

    earlier, neighbour = User(server), User(server)
    talk = earlier.talk(amy)
    Community(amy, neighbour)
    befriend(amy, ben)
    assert amy.get("/users/me/privacy") == {"direct_messages": "everyone"}
    amy.call(200, "PUT", "/users/me/privacy", {"direct_messages": "friends"})
    for detail in (refused(cat, amy), refused(cat, ben, amy), refused(neighbour, amy)):
        assert detail.startswith(amy.name + " does not accept")
    assert earlier.talk(amy) == talk
    ben.talk(amy, cat)
    amy.call(200, "PUT", "/users/me/privacy", {"direct_messages": "communities"})
    assert amy.get("/users/me/privacy") == {"direct_messages": "communities"}
    refused(cat, amy)
    neighbour.talk(amy)
    assert amy.talk(cat) == cat.talk(amy)


def test_conversations_by_last_message(server, amy, ben, cat):
    def listed(limit=50):
        return amy.items(f"/direct?sort=last_message&limit={limit}")

    with_ben, group, with_cat, silent = amy.talk(ben), amy.talk(ben, cat), amy.talk(cat), amy.talk(User(server))
    long = ben.say(group, f"@{amy.name} " + "é" * 200)
    with_file = ben.say(with_ben, "", files=[ben.upload(with_ben, "a.txt")])
    ben.call(204, "DELETE", path_of(ben.say(with_ben, "deleted")))
    cat.say(group, "of a blocked user")
    block(amy, cat)
    previews = {item["id"]: item.get("last_message") for item in listed()}
    assert with_cat not in previews and previews[silent] is None
    assert previews[group] == {"id": long["id"], "author": ben.name, "author_id": ben.id, "files": 0,
                               "text": (f"@{amy.name} " + "é" * 200)[:140], "created_at": long["created_at"]}
    assert (previews[with_ben]["id"], previews[with_ben]["files"]) == (with_file["id"], 1)
    activity = {silent: silent, group: long["id"], with_ben: with_file["id"]}  # ids sort by time
    assert list(previews) == sorted(activity, key=activity.get, reverse=True)
    assert listed(1) == listed()


def test_names_are_suggested_among_known_users(server, amy):
    friend, member, partner, followed, blocked, _ = (
        User(server, name) for name in ("Zoe Friend", "zoé", "zora", "zorro", "zoltan", "zoe stranger"))
    befriend(amy, friend)
    Community(member, amy, blocked, friend)
    partner.talk(amy)
    amy.call(204, "PUT", "/users/zorro/follow")
    block(amy, blocked)
    assert amy.items("/people?q=ZO") == amy.items("/people") == [
        {"id": user.id, "username": user.name} for user in (friend, partner, followed, member)]
    assert [item["id"] for item in amy.items("/people?q=zor&limit=1")] == [partner.id]


def test_plain_letters_find_names_with_accents(server, amy):
    names = "gael2", "gabe", "Gaël", "gaëtan", "gäel", "Gæl", "Ĝaẹl", "gaf", "Élodie", "ελένη", "ẓed", "Łukasz"
    users = [User(server, name) for name in names]
    garden = Community(amy, *users)
    partner, friend = User(server, "Gaèlle"), User(server, "Gàel")
    partner.talk(amy)
    befriend(amy, friend)

    def members(q):
        path = f"/spaces/{garden.id}/members?limit=1&q={quote(q)}"
        pages = [amy.call(200, "GET", path)]
        while pages[-1].get("next_cursor"):
            pages.append(amy.call(200, "GET", f"{path}&cursor={pages[-1]['next_cursor']}"))
        return [item["username"] for page in pages for item in page["items"]]

    for q, found in {"gael": ["gael2", "Gaël", "gäel", "Gæl", "Ĝaẹl"], "GAË": ["Gaël", "gaëtan"], "elo": ["Élodie"],
                     "z": ["ẓed"], "luk": ["Łukasz"], "ελ": ["ελένη"], "gaex": []}.items():
        assert members(q) == found
    assert [item["username"] for item in amy.items("/people?q=gael")] == [
        "gael2", "Gaèlle", "Gaël", "Gàel", "gäel", "Gæl", "Ĝaẹl"]


# ---- reactions ----

def test_the_forms_of_an_emoji_are_one_reaction(garden, amy, ben, cat):
    message = amy.say(garden.general, "rules")
    for user, emoji in ((amy, HEART), (ben, RED_HEART), (ben, HEART), (cat, "👍")):
        user.react(message, emoji)
    seen_by_ben = [{"emoji": HEART, "count": 2, "me": True}, {"emoji": "👍", "count": 1}]
    amy.call(200, "PUT", path_of(message) + "/pin")
    for path in ("messages", "pins", "search?q=rules"):
        assert ben.items(f"/channels/{garden.general}/{path}")[0]["reactions"] == seen_by_ben
    who = cat.items(f"{path_of(message)}/reactions?emoji={quote(RED_HEART)}")
    assert {reaction["username"] for reaction in who} == {amy.name, ben.name}
    amy.react(message, RED_HEART, "DELETE")
    assert reactions(amy, message) == [{"emoji": HEART, "count": 1}, {"emoji": "👍", "count": 1}]


def test_a_community_can_take_only_emoji(garden, amy, ben):
    message = amy.say(garden.general, "rules")
    ben.react(message, "buy pills")
    assert amy.call(200, "PATCH", garden.path, {"reactions": "emoji"})["reactions"] == "emoji"
    assert ben.react(message, "more pills", status=422)["errors"][0]["code"] == "not_an_emoji"
    ben.react(message, "👍🏽")
    ben.react(message, "buy pills", "DELETE")
    assert reactions(amy, message) == [{"emoji": "👍🏽", "count": 1}]


def test_moderators_remove_reactions(server, garden, amy, ben, cat):
    message = amy.say(garden.general, "rules")
    path = path_of(message) + "/reactions"
    more = [User(server) for _ in range(4)]
    for user in more:
        user.call(200, "POST", garden.path + "/join")
    for user in (ben, cat, *more):  # more rows than one command takes
        for number in range(20):
            user.react(message, f"spam{number}")
    ben.call(403, "DELETE", path)
    amy.call(204, "DELETE", f"{path}?account={ben.id}")
    amy.call(204, "DELETE", f"{path}?emoji=spam0")
    amy.call(204, "DELETE", f"{path}?emoji=spam1&account={cat.id}")
    assert [reaction["count"] for reaction in reactions(amy, message)] == [4] + [5] * 18
    amy.call(204, "DELETE", path)
    assert reactions(amy, message) == amy.items(path) == []


def test_reactions_of_blocked_users_are_not_counted(server, amy, ben, cat):
    post = cat.say(cat.id, "my garden")
    amy.call(204, "PUT", f"/users/{cat.name}/follow")
    block(amy, ben)
    for user, emoji in ((ben, "insult"), (ben, "👍"), (cat, "👍")):
        user.react(post, emoji)
    for path in ("/timeline", f"/users/{cat.name}/posts", "/timeline/public"):
        shown, = (item for item in amy.items(path) if item["id"] == post["id"])
        assert shown["reactions"] == [{"emoji": "👍", "count": 1}], path
    assert [reaction["count"] for reaction in reactions(cat, post)] == [1, 2]
    position = cat.get("/users/me/posts")["position"]
    with contextlib.closing(Stream(server.port, amy.client.token, f"?channels={cat.id}.{position}")) as stream:
        cat.react(post, "🌹")
        while "reactions" not in (data := stream.next(30).data):
            pass
    assert data["reactions"] == [{"emoji": "👍", "count": 1}, {"emoji": "🌹", "count": 1}]


# ---- bans, and disabled accounts ----

def test_a_banned_users_messages_and_reactions_are_deleted(garden, amy, ben, cat):
    garden.role(cat, permissions=MANAGE_MEMBERS | MANAGE_MESSAGES)
    rules, elsewhere, staff = amy.say(garden.general, "rules"), Community(cat, ben), garden.channel("staff")
    for _ in range(105):  # more than one command takes
        ben.say(garden.general, "spam")
    ben.say(staff, "where cat is no moderator")
    amy.call(200, "PUT", f"/channels/{staff}/overrides/{garden.id}", {"deny": MANAGE_MESSAGES})
    ben.react(ben.say(elsewhere.general, "kept"), "👍")
    ben.react(rules, "buy pills")
    path = f"{garden.path}/bans/{ben.id}/messages"
    cat.call(404, "DELETE", path)
    garden.ban(ben)
    ben.call(403, "DELETE", path)
    cat.call(422, "DELETE", path + "?hours=169")
    assert cat.call(200, "DELETE", path + "?hours=1") == {"messages": 105, "reactions": 1}
    assert (texts(amy, garden.general), reactions(amy, rules)) == (["rules"], [])
    assert len(texts(amy, staff)) == len(cat.items(f"/channels/{elsewhere.general}/messages")[0]["reactions"]) == 1


def test_older_messages_of_a_banned_user_stay():
    with contextlib.closing(Node("--partitions", "1")) as node:
        amy, ben = User(node.start()), User(node)
        garden = Community(amy, ben)
        ben.say(garden.general, "two hours ago")
        garden.ban(ben)
        advance(node, hours=2)
        amy.sign_in(node)
        for hours, deleted in ((1, 0), (3, 1)):
            assert amy.call(200, "DELETE", f"{garden.path}/bans/{ben.id}/messages?hours={hours}")["messages"] == deleted


def test_a_moved_community_keeps_its_rule_for_reactions(server, amy, tmp_path):
    space = amy.call(201, "POST", "/spaces", {"name": "Strict", "reactions": "emoji"})["id"]
    export, people = str(tmp_path / "strict.space"), tmp_path / "strict.people"
    operate(server, "spaces", "export", space, export)
    people.write_text(operate(server, "spaces", "people", export, "--same-names"))
    operate(server, "spaces", "import", export, str(people))
    wait("the user is in both", lambda: len(amy.items("/spaces")) == 2)
    assert [amy.get("/spaces/" + item["id"]).get("reactions") for item in amy.items("/spaces")] == ["emoji", "emoji"]


def test_a_ban_deletes_the_users_webhooks(server, garden, amy, ben):
    garden.role(ben, permissions=MANAGE_WEBHOOKS)
    path = f"/channels/{garden.general}/webhooks"
    kept, revoked = (user.call(201, "POST", path, {"name": "ci"})["address"] for user in (amy, ben))
    assert [(hook["creator_id"], hook["creator"]) for hook in amy.items(path)] == [
        (amy.id, amy.name), (ben.id, ben.name)]
    garden.ban(ben)
    assert [server.client().post(address, {"text": "x"}).status for address in (kept, revoked)] == [201, 404]


def test_authors_keep_control_of_what_they_wrote(garden, amy, ben):
    file = ben.upload(garden.general, "mine.txt")
    own, other = ben.say(garden.general, "mine", files=[file]), amy.say(garden.general, "not his")
    garden.ban(ben)
    assert ben.get(path_of(own))["text"] == "mine" and ben.client.get("/v1/files/" + file).body == b"bytes"
    ben.call(404, "PATCH", path_of(own), {"text": "changed"})
    for method in ("GET", "DELETE"):
        ben.call(404, method, path_of(other))
    ben.call(204, "DELETE", path_of(own))
    ben.call(404, "GET", "/files/" + file)
    assert texts(amy, garden.general) == ["not his"]


def test_posts_of_a_disabled_account_are_withheld(server, amy, ben, cat):
    def lists_with_post():
        wall = f"/channels/{ben.id}"
        paths = ("/timeline/public", "/timeline", f"/users/{ben.name}/posts", wall + "/pins", wall + "/search?q=spam")
        return sum(post["id"] in [item["id"] for item in amy.items(path)] for path in paths)

    operate(server.holder, "admin", cat.name)
    cat.sign_in(server)
    post = ben.say(ben.id, "spam")
    ben.call(200, "PUT", path_of(post) + "/pin")
    amy.call(204, "PUT", f"/users/{ben.name}/follow")
    cat.call(200, "PATCH", "/users/" + ben.name, {"disabled": True})
    assert lists_with_post() == 0 and texts(cat, ben.id) == ["spam"]
    cat.call(200, "PATCH", "/users/" + ben.name, {"disabled": False})
    assert lists_with_post() == 5


# ---- mentions ----

UNCHANGED = [
    "https://example.org/@bob/123", "https://example.org/@everyone/x", "https://example.org/?user=@bob",
    "example.org/?a=1&b=@bob", "www.example.org?u=@bob", "[a post](https://example.org/@bob)", "npm i @types/node",
    "node_modules/@types", "josé@bob", "张三@bob.org", "@bob@example.org", "@bobby", "@bob-smith", "@bob.smith",
    "@bobé", "`@bob`", "```\n@bob\n```", "~~~\n@bob\n~~~", "code:\n\n    x\n    @bob", "> @bob", "@ bob", "@",
    "```\n@bob", "a\n ~~~\n@bob", "````\n```\n@bob", "```\na ``` @bob", "\\@bob", "\\@everyone", "amy_@bob", "@bob_",
    "_a_ @bob_", "_@bob_smith_"]
NAMED = [  # {} is the mention
    *[("bob", "@bob", text) for text in (
        "{}'s idea", "{}’s", "{}…", "{}👍", "{},look", "{}\u00a0hi", "{}，你好", "{}さん", "交给{}处理", "({})", "{}.",
        "**{}**", "see https://example.org {}", "见https://example.org，{}", "{} - hi", "a\n    {}",
        "_{}_", "__{}__", "_ask a_b or {}_.", "_{} knows_", "```\na\n````\n{}", "```a``` b\n{}", "\\\\{}", "\\`{}`",
        "```\r\na\r\n```\r\n{}")],
    ("bob", "＠bob", "{}"), ("bob", "@BOB", "{}"), ("Ada Lovelace", "@Ada Lovelace", "{} hi"),
    ("ada", "@Ada", "{} Lovelaces"), ("dev.ops", "@dev.ops", "{} hi"), ("tom", "@tom", "{} hi"),
    ("张三丰", "@张三丰", "请{}看一下"), ("张三", "@张三", "请{}看一下"), ("Иван", "@иван", "{}, привет")]


def test_mentions(server, amy, ben):
    def stored(writer, text):
        message = writer.say(garden.general, text)
        return message["text"], [mention["id"] for mention in message.get("mentions", [])]

    users = {name: User(server, name) for name in (
        "bob", "ada", "Ada Lovelace", "tom", "types", "dev.ops", "张三", "张三丰", "Иван", "mods", "tom hi", "dev hi")}
    garden = Community(amy, ben, users["tom"])
    roles = {name: garden.role(name=name) for name in ("tom", "dev", "mods", "bob fans", "Админы")}
    for text in UNCHANGED:
        assert stored(amy, text) == (text, [])
    for name, typed, text in NAMED:
        for writer in (amy, ben):
            assert stored(writer, text.format(typed)) == (text.format(f"<@{users[name].id}>"), [users[name].id]), text
    assert stored(ben, "@bob/@ada")[1] == [users["bob"].id, users["ada"].id]
    for text, role in (("@dev hi", "dev"), ("@mods", "mods"), ("@bob fans!", "bob fans"), ("@админы", "Админы"),
                       (f"<@{roles['tom']}>", "tom"), ("＠dev，", "dev")):
        assert stored(amy, text)[1] == [roles[role]], text
    ben.call(204, "PUT", "/users/Ada%20Lovelace/block")
    wait("the block applies", lambda: ben.items("/friends?state=blocked"))
    assert stored(ben, "@Ada Lovelace") == ("@Ada Lovelace", [])


# ---- search ----

ADDRESS = "https://git.example.org/team/app/blob/main/src/lib/util.c"


def write_searched(garden, writer, named):
    """Returns the ids that each query finds; `named` is to be renamed to robert."""
    channel = garden.general
    ids = [garden.owner.say(channel, text)["id"] for text in (
        "the deployment failed", "two invoices", ADDRESS, "كتاب علي", f"hi @{named.name}")]
    ids.append(writer.say(channel, "deploy", files=[writer.upload(channel, "budget-2026.xlsx")])["id"])
    return {"deploy": [ids[5], ids[0]], "deploym": [ids[0]], "invoice": [ids[1]], "voices": [], ADDRESS: [ids[2]],
            ADDRESS + "/other": [], "کتاب": [ids[3]], "علی": [ids[3]], "robert": [ids[4]], "hi @rob": [ids[4]],
            "robert failed": [], "budget": [ids[5]], "budget-2026.xlsx": [ids[5]], f"from:{writer.name}": [ids[5]],
            f'deploy from:"{garden.owner.name.upper()}"': [ids[0]], "from:me invoices": [ids[1]], "from:nobody": []}


def rename(garden, user, name):
    user.call(200, "PUT", "/users/me/username", {"username": name})
    wait("the community has the name", lambda: user.items(f"{garden.path}/members?q={name}"))


def check_searches(garden, expected):
    for below in ("", garden.path, "/channels/" + garden.general):
        assert {q: garden.owner.search(q, below) for q in expected} == expected


def test_search(server, garden, amy, ben, cat):
    expected = write_searched(garden, ben, cat)
    rename(garden, cat, "robert")
    check_searches(garden, expected)
    index(server, amy, garden.general)
    check_searches(garden, expected)
    assert amy.get(f"/channels/{garden.general}/messages/{expected['robert'][0]}")["mentions"] == [
        {"id": cat.id, "username": "robert"}]
    garden.ban(ben)
    assert amy.search("from:" + ben.name) == expected["budget"]


def test_search_of_all_chats(garden, amy, ben, cat):
    other = Community(cat, ben)
    mine = [amy.say(garden.general, "tomatoes"), cat.say(other.general, "tomato"), amy.say(amy.talk(ben), "tomato"),
            cat.say(cat.talk(amy, ben), "Tomato!")]
    for channel in (garden.channel("board", private=True), amy.talk(cat), Community(amy).general):
        amy.say(channel, "tomato")
    assert ben.search("tomato") == ben.search("tomato", limit=1) == sorted((m["id"] for m in mine), reverse=True)


# ---- data of release 0.1.0 ----

@pytest.mark.old_releases
@pytest.mark.release
def test_data_of_release_0_1_0(monkeypatch):
    monkeypatch.setattr("harness.client.observers", [])  # they compare responses with this build's OpenAPI description
    release = release_binary("0.1.0")
    with Cluster(1, "--partitions", "2", start=False) as cluster:
        node, = cluster.nodes
        current, node.binary = node.binary, release
        cluster.start()
        amy, ben, cat = users = [User(node) for _ in range(3)]
        garden = Community(amy, ben, cat)
        garden.role(ben, rights=MANAGE_SPACE | MANAGE_WEBHOOKS)  # that release's name of `permissions`
        garden.channel("board", private=True)
        hook = ben.call(201, "POST", f"/channels/{garden.general}/webhooks", {"name": "ci"})["address"]
        group, expected = amy.talk(ben, cat), write_searched(garden, ben, cat)
        message = amy.say(group, "hearts")
        for user, emoji in ((amy, HEART), (ben, RED_HEART), (cat, RED_HEART)):
            user.react(message, emoji)
        index(node, amy, garden.general)
        cluster.stop(0)
        node.binary = current
        cluster.start()
        for user in users:
            user.client = node.client(user.client.token)
        wait("the version has risen",
             lambda: amy.client.put("/v1/users/me/privacy", {"direct_messages": "everyone"}).status == 200)

        rename(garden, cat, "robert")
        check_searches(garden, expected)
        assert cat.talk(amy, ben) == group
        assert reactions(ben, message) == [{"emoji": HEART, "count": 3, "me": True}]
        ben.react(message, HEART, "DELETE")
        assert reactions(ben, message) == [{"emoji": HEART, "count": 2}]
        assert [detail for _, detail in garden.audit(ben, "channel")] == ["general", "", ""]
        garden.ban(ben)
        expect(node.client().post(hook, {"text": "x"}), 404)
