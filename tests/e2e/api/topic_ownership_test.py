"""Who may create a topic, and whose quota it counts against."""
import contextlib
import http.client
import itertools
import socket

import pytest
from accounts import administrator

import sqs
from harness import Node, free_ports, wait
from harness.client import expect
from shared_fixtures import node_fixture
from topics import Topic

names = (f"user{n}" for n in itertools.count())

node = node_fixture("--partitions", "2", "--quotas", "topics=2")


@pytest.fixture
def users(node):
    return node.signup(next(names)), node.signup(next(names))


def give(giver, receiver, **settings):
    topic = Topic(giver, owner=receiver.user["username"], **settings)
    topic.owner = receiver
    return topic


def room(user):
    """How many more topics the user can create."""
    created = [path for path in ("/v1/topics/a", "/v1/topics/b", "/v1/topics/c") if user.put(path, {}).status == 201]
    for path in created:
        expect(user.delete(path), 204)
    return len(created)


def test_a_given_topic_counts_against_the_giver_until_it_is_accepted(users):
    ada, bob = users
    topic = give(ada, bob, partitions=2)
    assert topic.get()["accepted"] is False
    assert (room(ada), room(bob)) == (0, 2)
    assert "gave away" in expect(ada.put("/v1/topics/more", {"owner": bob.user["username"]}), 422)["detail"]
    own = Topic(bob)
    expect(bob.put(topic.path, {}), 422)
    expect(bob.delete(own.path), 204)
    assert "accepted" not in expect(bob.put(topic.path, topic.get()), 200)
    assert (room(ada), room(bob)) == (2, 0)


def test_only_the_owners_publish_accepts(users):
    ada, bob = users
    topic = Topic(ada, publish=["*"])
    expect(ada.patch(topic.path, {"owner": bob.user["username"]}), 200)
    topic.publish("job")
    expect(ada.put(topic.path, {}), 200)
    assert (room(ada), room(bob)) == (1, 2)
    topic.publish("job", by=bob)
    assert (room(ada), room(bob)) == (2, 1)


def listed(user, query=""):
    return [topic["name"] for topic in expect(user.get("/v1/topics" + query), 200)["items"]]


def test_the_giver_lists_and_withdraws_until_the_owner_receives(node, users):
    ada, bob = users
    withdrawn = give(ada, bob, partitions=2)
    assert (listed(ada), listed(ada, "?given=true"), listed(bob, "?given=true")) == ([], [withdrawn.name], [])
    expect(ada.delete(withdrawn.path), 204)
    assert (listed(bob), room(ada)) == ([], 2)
    kept = give(ada, bob, partitions=2)
    worker = expect(bob.post("/v1/api-keys", {"name": "worker", "scopes": ["topics:read"]}), 201)["key"]
    expect(node.client(worker).post(kept.path + "/groups/g/receive", {}), 200)
    assert (listed(ada, "?given=true"), room(ada), room(bob)) == ([], 2, 0)
    expect(ada.delete(kept.path), 403)


@pytest.mark.parametrize("partitions", [1, 2])
def test_a_topic_with_messages_from_after_the_transfer_cannot_be_withdrawn(node, users, partitions):
    ada, bob = users
    third = node.signup(next(names))
    for key in (None, "a", "b", "c", "d"):
        topic = Topic(ada, publish=["*"], partitions=partitions)
        expect(ada.post(topic.path + "/messages", {"messages": [{"body": n, "key": str(n)} for n in range(9)]}), 201)
        expect(ada.patch(topic.path, {"owner": bob.user["username"]}), 200)
        if key:
            expect(third.post(topic.path + "/messages", {"messages": [{"body": "mine", "key": key}]}), 201)
            assert "since the transfer" in expect(ada.delete(topic.path), 403)["detail"]
            assert len(expect(bob.get(topic.path + "/messages"), 200)["items"]) == 10
        expect((bob if key else ada).delete(topic.path), 204)


def test_the_owners_stream_accepts(node, users):
    ada, bob = users
    topic = give(ada, bob)
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.port, timeout=30)) as connection:
        connection.request("GET", topic.path + "/groups/g/stream", headers={"Authorization": "Bearer " + bob.token})
        assert connection.getresponse().status == 200
    assert "accepted" not in topic.get()


def test_acceptance_by_use_keeps_to_the_quota(users):
    ada, bob = users
    topic, own = give(ada, bob), Topic(bob, partitions=2)
    for response in topic.send("refused"), bob.post(topic.path + "/groups/g/receive", {}):
        assert "quota is 2 topics" in expect(response, 422)["detail"]
    expect(bob.delete(own.path), 204)
    topic.publish("job", key="once")
    assert (topic.get()["messages"], room(bob)) == (1, 1)


def test_a_block_hides_the_topics_that_name_you(node, users):
    (ada, bob), eve = users, node.signup(next(names))
    named = {"consume": [bob.user["username"]]}
    topics = [Topic(ada, **named), give(ada, eve, **named), Topic(eve, **named)]
    expect(bob.put(f"/v1/users/{ada.user['username']}/block"), 204)
    wait("they are hidden", lambda: listed(bob, "?limit=1") == listed(bob) == [topics[2].name])
    expect(bob.delete(f"/v1/users/{ada.user['username']}/block"), 204)
    wait("they are back", lambda: len(listed(bob)) == 3)


def test_the_receiver_returns_deletes_and_blocks(users):
    ada, bob = users
    returned, deleted = give(ada, bob), give(ada, bob)
    assert "accepted" not in expect(bob.patch(returned.path, {"owner": ada.user["username"]}), 200)
    expect(bob.delete(deleted.path), 204)
    assert (room(ada), room(bob)) == (1, 2)
    expect(bob.put(f"/v1/users/{ada.user['username']}/block"), 204)
    wait("the block is listed", lambda: "blocked" in bob.get("/v1/friends?state=blocked").text)
    for topic in (returned, deleted):
        expect(ada.put(topic.path, {"owner": bob.user["username"]}), 403)


def test_a_deleted_giver_leaves_the_receivers_quota_alone(users):
    ada, bob = users
    topic = give(ada, bob, partitions=2)
    tag = bob.get(topic.path).headers["ETag"]
    assert ada.delete_account().status < 300
    wait("the giver is erased", lambda: bob.get(topic.path).headers["ETag"] != tag)
    assert room(bob) == 2


def test_a_topic_from_an_administrator_counts_at_once(node, users):
    ada, bob = users
    root, pending = administrator(node), give(ada, bob)
    assert "accepted" not in give(root, bob).get()
    assert expect(root.patch(pending.path, {"max_attempts": 2}), 200)["accepted"] is False
    assert (room(ada), room(bob)) == (1, 1)
    expect(root.patch(pending.path, {"owner": bob.user["username"]}), 200)
    assert (room(ada), room(bob)) == (2, 0)


@pytest.mark.parametrize("flags, remedy", [((), "belfry bots key"), (("--topic-creators", "admins"), "topics create")],
                         ids=["default", "admins"])
def test_a_stranger_cannot_take_a_topics_name(flags, remedy, monkeypatch):
    monkeypatch.delenv("BELFRY_TOPIC_CREATORS")
    tube_port, sqs_port = free_ports(2)
    listeners = "--listen", f"127.0.0.1:{tube_port},facade=beanstalkd", "--listen", f"127.0.0.1:{sqs_port},facade=sqs"
    with contextlib.closing(Node(*flags, *listeners)) as node:
        root, ada = administrator(node.start()), node.signup("ada")
        expect(root.post("/v1/bots", {"username": "backend"}), 201)
        bot = node.client(expect(root.post("/v1/users/backend/api-keys", {"name": "key"}), 201)["key"])
        roots_key, adas_key = (node.client(expect(user.post("/v1/api-keys", {"name": "key"}), 201)["key"])
                               for user in (root, ada))
        for user in ada, adas_key:
            for body, headers in (({"publish": ["*"]}, {}), ({"owner": "backend"}, {}), ({}, {"If-None-Match": "*"})):
                detail = expect(user.put("/v1/topics/emails", body, headers=headers), 403)["detail"]
                assert "--topic-creators" in detail and remedy in detail
        expect(ada.patch("/v1/topics/emails", {}), 404)
        queue = sqs.Request(sqs_port, sqs.Signer(sqs.new_key(node)), "CreateQueue", {"QueueName": "emails"}).send()
        assert queue.status == 403 and remedy in queue.text

        expect(bot.put("/v1/topics/emails", {}), 403 if flags else 201)
        expect(roots_key.put("/v1/topics/reports", {}), 403 if flags else 201)
        expect(ada.put(give(root, ada, partitions=2).path, {"max_attempts": 2}), 200)
        with socket.create_connection(("127.0.0.1", tube_port), 30) as tube, tube.makefile("rb") as replies:
            put = b"put 0 0 60 1\r\nx\r\n"
            if flags:
                for command in (put, b"pause-tube default 1\r\n"):
                    tube.sendall(command)
                    assert replies.readline() == b"INTERNAL_ERROR\r\n"
                Topic(root, "default", publish=["*"])
            tube.sendall(put)
            assert replies.readline().startswith(b"INSERTED")


@pytest.mark.parametrize("provisioners", ["bots", "all"])
def test_a_provisioners_topics_count_against_their_owners(provisioners):
    with contextlib.closing(Node("--partitions", "2", "--quotas", "topics=2", "--topic-provisioners",
                                 provisioners)) as node:
        root, ada = administrator(node.start()), node.signup("ada")
        expect(root.post("/v1/bots", {"username": "backend"}), 201)
        bot = node.client(expect(root.post("/v1/users/backend/api-keys", {"name": "key"}), 201)["key"])
        bob, eve, kim = (node.signup(next(names)) for _ in range(3))
        own = Topic(bot, partitions=2)
        topics = [give(bot, bob, partitions=2), give(bot, eve)]
        assert (room(bot), room(bob), room(eve)) == (0, 0, 1)
        expect(bot.delete(topics[0].path), 403)
        assert "new owner" in expect(bot.put("/v1/topics/more", {"owner": bob.user["username"]}), 422)["detail"]
        expect(bot.patch(own.path, {"owner": kim.user["username"]}), 200)
        assert (room(bot), room(kim)) == (2, 0)
        give(ada, eve)
        assert (room(ada), room(eve)) == {"bots": (1, 1), "all": (2, 0)}[provisioners]
