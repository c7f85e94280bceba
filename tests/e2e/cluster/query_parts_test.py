"""Lists over all partitions run at the data: every node gives the same pages, and only their items are sent."""
import contextlib
import json
import random
from concurrent import futures
from urllib.parse import quote

import pytest

from harness import wait
from harness.cli import operate
from harness.cluster import Cluster
from harness.gateway import GatewayNode
from harness.hooks import settle
from releases import LAST_RELEASE, release_binary

PARTITIONS = 8
FLAGS = "--workers", "1", "--partitions", str(PARTITIONS)
PASSWORD = "correct horse"
VIEW = 64
SLACK = 2 * PARTITIONS + 8  # rows that are no items: positions, and the caller's blocks and follows

SPARE_SUGGESTIONS = 10
LISTS = ["unread?", "inbox?", "direct?", "direct?sort=last_message", "timeline?", "timeline/public?", "people?q=u",
         "spaces?", "spaces/discover?q=rose", "topics?prefix=narrow", "users/me/export?",
         *("search?q=" + quote(q) for q in ("rose", "rose in:only3", "in:out", "from:user2")),
         *("reminders?" + q for q in ("q=rose", "scope=all", "scope=all&sort=due", "scope=public&q=rose",
                                      "scope=assigned&completed=false", "scope=all&sort=due&q=rose"))]
WITH_LOOKUPS = ["topics?", "invitations?"]  # some items need a second partition
NEW = ["reminders?scope=all&sort=completed", "lists?"]
OF_ADMINISTRATORS = ["users?q=user", "cluster/spaces?"]


def call(client, method, path, body=None):
    """Fast, because it is not checked against the OpenAPI description."""
    headers = {"Authorization": "Bearer " + client.token, "Content-Type": "application/json"}
    response = client.exchange(method, "/v1/" + path, None if body is None else json.dumps(body), headers)
    assert response.status < 300, f"{method} {path}: {response.text}"
    return response.json if response.body else None


def say(user, channel, text):
    return f"channels/{channel}/messages/" + call(user, "POST", f"channels/{channel}/messages", {"text": text})["id"]


def community(owner, members, channels, name="Garden"):
    space = call(owner, "POST", "spaces", {"name": name, "public": True})["id"]
    for member in members:
        call(member, "POST", f"spaces/{space}/join")
    return space, [call(owner, "POST", f"spaces/{space}/channels", {"name": name})["id"] for name in channels]


def populate(node):
    """Returns two readers with the same acquaintances. Bob blocks two of them."""
    rng = random.Random(1)
    readers = {name: node.signup(name, PASSWORD) for name in ("ada", "bob")}
    users = [node.signup(f"user{i}", PASSWORD) for i in range(6)]
    places = []
    for i, user in enumerate(users):
        space, channels = community(user, [*readers.values(), users[i - 1]], ["talk", f"only{i}"], f"rose {i}")
        places += [(author, channel, other) for channel in channels
                   for author, other in ((user, users[i - 1]), (users[i - 1], user))]
        private = {"name": "staff", "overrides": [{"role": space, "deny": VIEW}]}
        say(user, call(user, "POST", f"spaces/{space}/channels", private)["id"], "secret rose @ada")
        closed, (channel,) = community(user, [], ["talk"])
        say(user, channel, "secret rose")
        for name, reader in readers.items():
            call(user, "POST", f"spaces/{closed}/invitations", {"username": name})
            call(reader, "PUT", f"users/user{i}/follow")
            places.append((user, call(user, "POST", "direct", {"usernames": [name]})["id"], reader))
            call(reader, "PUT", f"topics/narrow{i}{name}", {})
            call(reader, "POST", "reminders", {"title": rng.choice(["rose", "tulip"])})
            for more in ({}, {"due_at": f"209{i % 3}-01-01T00:00:00Z"}, {"completed": True}):
                call(user, "POST", "reminders",
                     {"title": rng.choice(["rose", "tulip"]), "public": i % 2 == 0, "assignee": name, **more})
        call(user, "POST", "users/me/posts", {"text": "post"})
    call(readers["ada"], "PUT", "topics/wide", {"partitions": 3})
    call(readers["ada"], "POST", "topics/wide/messages", {"messages": [{"body": "x", "key": k} for k in "abcdef"]})
    for i, (author, channel, other) in enumerate(rng.sample(places, len(places))):
        call(other, "PUT", say(author, channel, rng.choice(["rose", "rose @ada @bob"])) + "/reactions/x")
        message = say(author, channel, rng.choice(["tulip", "in:out"]))
        if i % 5 == 0:
            call(author, "DELETE", message)
    for name in ("user0", "user4"):
        call(readers["bob"], "PUT", f"users/{name}/block")
    return list(readers.values())


def pages(node, user, path, limit):
    client, path = node.client(user.token), f"{path}&limit={limit}".replace("?&", "?")
    result = [call(client, "GET", path)]
    while cursor := result[-1].get("next_cursor"):
        assert len(result) < 200
        result.append(call(client, "GET", f"{path}&cursor={quote(cursor)}"))
    return result


def items(node, user, path, limit=20):
    return [item for page in pages(node, user, path, limit) for item in page["items"]]


def cost(gateway, user, path):
    """Returns a page, the rows and items that the gateway has fetched for it, and its messages."""
    def counters():
        metrics = gateway.metrics()
        sent = metrics.samples("belfry_peer_sent_messages_total")
        return (metrics.value("belfry_remote_rows_total"),
                sum(value for labels, value in sent if labels["type"] in ("fetch", "fetch_batch")))
    before = counters()
    page = call(gateway.client(user.token), "GET", path.replace("?&", "?"))
    return page, *(after - earlier for after, earlier in zip(counters(), before))


@pytest.fixture(scope="module")
def gateway():
    with contextlib.closing(GatewayNode(*FLAGS)) as node:
        node.start()
        wait("both nodes have searched for an administrator",  # the gateway's search fetches rows
             lambda: node.log_text().count("no administrator yet") == 2)
        yield node


@pytest.fixture(scope="module")
def readers(gateway):
    users = populate(gateway.storage)
    for owner, other in zip(users * 2, ("bob", "ada") * 2):
        call(owner, "PUT", f"lists/{call(owner, 'POST', 'lists', {'name': 'Shopping'})['id']}/members/{other}")
    operate(gateway.storage, "admin", "user5")
    settle(gateway)
    return users


@pytest.mark.parametrize("path", LISTS + WITH_LOOKUPS + NEW)
def test_gateway_gives_the_pages_of_the_holder(gateway, readers, path):
    for user in readers:
        for limit in (3, 20):
            expected = pages(gateway.storage, user, path, limit)
            assert pages(gateway, user, path, limit) == expected
            assert expected[0]["items"] and "secret rose" not in str(expected)


def test_an_address_is_looked_up_at_a_gateway(gateway, readers):
    admin = gateway.storage.login("user5", PASSWORD)
    assert [user["username"] for user in items(gateway, admin, "users?email=user1@example.org")] == ["user1"]


@pytest.mark.parametrize("path", OF_ADMINISTRATORS)
def test_lists_of_administrators(gateway, readers, path):
    admin = gateway.storage.login("user5", PASSWORD)
    assert pages(gateway, admin, path, 3) == pages(gateway.storage, admin, path, 3)
    assert cost(gateway, admin, path)[1] == len(items(gateway.storage, admin, path))


@pytest.mark.parametrize("path", LISTS + NEW)
def test_only_matches_are_sent_in_one_message(gateway, readers, path):
    matches = len(items(gateway.storage, readers[0], path))
    for limit in (1, 20):
        _, rows, messages = cost(gateway, readers[0], f"{path}&limit={limit}")
        most = min(matches, limit * PARTITIONS)
        if path.startswith("people"):  # each is known from two communities and a conversation, and has an account
            most = min(3 * matches, (limit + SPARE_SUGGESTIONS) * PARTITIONS) + min(matches, limit)
        assert rows <= most + SLACK
        assert messages <= (2 if path in ("timeline?", "search?q=in%3Aout", "people?q=u") else 1)


def test_many_unread_messages_cost_one_item_for_each_channel(gateway):
    """A page ends after 1,000 rows, so here within a community."""
    author, reader = (gateway.storage.signup(name, PASSWORD) for name in ("carl", "dora"))
    channels = [channel for _ in range(3) for channel in community(author, [reader], "abcdef")[1][::2]]
    for channel in channels * 70:
        say(author, channel, "@dora")
    expected = pages(gateway.storage, reader, "unread?", 50)
    assert len(expected) > 1 and pages(gateway, reader, "unread?", 50) == expected
    _, rows, messages = cost(gateway, reader, "unread")
    assert rows <= len(channels) + 1 and messages == 1


def test_part_that_is_too_long_for_a_worker(gateway):
    """Folding this much text that is not ASCII exceeds even the budget of a fetch."""
    user = gateway.storage.signup("emil", PASSWORD)
    for title in ["needle"] + ["hay"] * 100:
        call(user, "POST", "reminders", {"title": title, "content": "É" * 2000})
    page, rows, messages = cost(gateway, user, "reminders?scope=all&q=needle")
    assert ([item["title"] for item in page["items"]], rows, messages) == (["needle"], 1, 1)


def test_large_part_is_computed_again_for_a_caller_with_blocks(gateway):
    author, reader, _ = (gateway.storage.signup(f"ivy{i}", PASSWORD) for i in range(3))
    for title in ["thorn"] * 10 + ["hay"] * 40:
        call(author, "POST", "reminders", {"title": title, "content": "𐐀" * 2000, "assignee": "ivy1"})
    call(reader, "PUT", "users/ivy2/block")
    settle(gateway)
    page, rows, _ = cost(gateway, reader, "reminders?scope=assigned&q=thorn")
    assert len(page["items"]) == 10 and rows <= 2 * 10 + SLACK


def test_part_waits_for_busy_reader_threads(tmp_path):
    """The entry node cannot foresee that this query is long. It must not report a lost quorum after 1.8 seconds."""
    with contextlib.closing(GatewayNode("--workers", "1", "--partitions", "2")) as node:
        node.prefix = ["env", f"HOLD={tmp_path}"]
        user = node.start().signup("ada", PASSWORD)
        for name in ["needle"] + ["hay"] * 40:
            call(user, "POST", "spaces", {"name": name, "public": True, "description": "𐐀" * 1000})
        (tmp_path / "readers").touch()
        with futures.ThreadPoolExecutor() as pool:
            page = pool.submit(call, user, "GET", "spaces/discover?q=needle")
            finished_early = futures.wait([page], 2.5).done
            (tmp_path / "readers").unlink()
            assert [item["name"] for item in page.result()["items"]] == ["needle"] and not finished_early


def test_each_write_shows_in_the_next_list(gateway):
    author, reader = (gateway.storage.signup(name, PASSWORD) for name in ("fay", "gus"))
    spaces = [community(author, [reader], ["talk"]) for _ in range(4)]
    for count, (_, (channel,)) in enumerate(spaces, 1):
        say(author, channel, "fresh")
        assert len(items(gateway, reader, "unread?")) == count
    for method, path, count in (("PUT", "users/fay/block", 0), ("DELETE", "users/fay/block", 4),
                                ("DELETE", f"spaces/{spaces[0][0]}/members/me", 3)):
        call(reader, method, path)
        settle(gateway.storage)  # a block reaches its account through the outbox
        assert len(items(gateway, reader, "unread?")) == len(items(gateway, reader, "search?q=fresh")) == count


@pytest.mark.parametrize("path", ("unread?cursor=x", "search?q=a&cursor=x", "topics?cursor=nothing",
                                  "search?q=" + quote("rose " + "in:talk " * 9)))
def test_errors_are_those_of_the_holder(gateway, readers, path):
    here, there = (node.client(readers[0].token).get("/v1/" + path) for node in (gateway, gateway.storage))
    assert here.status == there.status >= 400 and here.json["detail"] == there.json["detail"]


def test_revoking_credentials_sweeps_all_partitions_at_once(gateway):
    user = gateway.storage.signup("hal", PASSWORD)
    path = f"spaces/{community(user, [], [])[0]}/invitations"
    call(user, "POST", path, {})
    before = gateway.metric("belfry_peer_round_trips_total")
    call(gateway.client(user.token), "PUT", "users/me/password",
         {"old": PASSWORD, "new": PASSWORD * 2, "revoke_credentials": True})
    assert gateway.metric("belfry_peer_round_trips_total") - before <= PARTITIONS
    assert call(gateway.storage.login("hal", PASSWORD * 2), "GET", path)["items"] == []


def outline(node, user, path):
    """Each page's size and cursor. A cursor holds its last item's key."""
    return [(len(page["items"]), page.get("next_cursor")) for page in pages(node, user, path, 8)]


STABLE = [path for path in LISTS + WITH_LOOKUPS if "export" not in path]  # an export has events, which arrive later


def test_nodes_that_hold_half_of_the_partitions():
    with Cluster(6, *FLAGS) as cluster:
        cluster.wait("each node holds half",
                     lambda: all(node.metric("belfry_partitions_held") == PARTITIONS / 2 for node in cluster.nodes))
        _, bob = populate(cluster.nodes[0])
        settle(cluster)
        for path in STABLE:
            first, *others = (outline(node, bob, path) for node in cluster.nodes[:4])  # so from both sets
            assert first[0][0] > 0 and others == [first] * 3, path
        assert len(items(cluster.nodes[0], bob, "spaces?", 1)) == 6


@pytest.mark.needs("history")
def test_beside_the_last_release():
    def outlines(node):
        """The old release cannot settle, and Bob's blocks may still be ending his assignments."""
        return {path: outline(node, ada if path.startswith("reminders") else bob, path) for path in STABLE}

    with contextlib.closing(GatewayNode(*FLAGS, binary=release_binary(LAST_RELEASE))) as old:
        storage = old.start().storage
        ada, bob = populate(storage)
        wait("the blocks are in effect", lambda: len(items(storage, bob, "friends?state=blocked")) == 2)
        expected = outlines(storage)
        with contextlib.closing(GatewayNode(*FLAGS, shared_storage=storage)) as new:
            new.start()
            assert outlines(new) == expected
            storage.stop()
            storage.binary = None
            storage.start(*FLAGS)
            for node in (old, new):
                wait("the gateway reads again", lambda: node.client(bob.token).get("/v1/spaces").status == 200)
                assert outlines(node) == expected
