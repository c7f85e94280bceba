"""After a 2xx, the caller's next request sees its effect, at any node."""
import hashlib
import itertools
import uuid

import pytest

import sqs
from beanstalk_connection import Beanstalk
from harness import Cluster, wait
from harness.client import expect, ok
from harness.hooks import settle
from milliseconds import back_to_back
from two_sets import FLAGS, PARTITIONS, TwoSets, served

ROUNDS = 6
numbers = itertools.count()


@pytest.fixture(scope="module")
def cluster():
    with Cluster(3, "--partitions", "3", "--limits", "off", start=False) as started:
        started.sqs_ports, started.beanstalkd_ports = map(started.add_facade, ("sqs", "beanstalkd"))
        started.start()
        started.wait_upgraded()
        yield started


def everywhere(cluster, user):
    """Returns a function that gives the user's client at the next node."""
    return itertools.cycle([cluster.at(i, user) for i in range(3)]).__next__


def contacts(user):
    return {contact["username"]: contact["state"] for contact in user.items("/v1/friends")}


@back_to_back()
def test_a_friendship_and_a_block_are_in_effect(cluster):
    for number in range(ROUNDS):
        names = f"ada{number}", f"bob{number}"
        ada, bob = (everywhere(cluster, cluster.signup(0, name)) for name in names)
        friend, block, task = f"/v1/friends/{names[1]}", f"/v1/users/{names[1]}/block", {"title": "Tea"}
        shared = "/v1/lists/" + ok(ada().post("/v1/lists", {"name": "Home"}))["id"]
        for path in f"/v1/users/{names[1]}/follow", f"{shared}/members/{names[1]}":
            ok(ada().put(block))
            assert contacts(ada()) == {names[1]: "blocked"}
            ok(ada().delete(block))
            ok(ada().put(path))
        ok(ada().put(block))
        ok(ada().delete(block))
        assert ok(bob().post("/v1/reminders", task | {"assignee": names[0]}))["assignee"] == names[0]

        ok(ada().put("/v1/users/me/privacy", {"direct_messages": "friends"}))
        ok(bob().put(f"/v1/friends/{names[0]}"))
        assert (contacts(bob()), contacts(ada())) == ({names[0]: "asked"}, {names[1]: "asks_you"})
        ok(ada().put(friend))
        assert ok(bob().post("/v1/reminders", task | {"assignee": names[0]}))["assignee"] == names[0]
        ok(ada().delete(friend))
        assert contacts(ada()) == contacts(bob()) == {}


@pytest.fixture(scope="module")
def owner(cluster):
    return cluster.signup(0, "owner")


def changed_topics(cluster, owner, before, after):
    """Yields a topic's path just after its change, with the number of another node."""
    for at, partitions in itertools.product(range(3), (1,) if "dedup_by_body" in after else (1, 3)):
        path = f"/v1/topics/changed{next(numbers)}"
        ok(owner.put(path, {"partitions": partitions, "publish": ["*"], **before}))
        settle(cluster)
        ok(cluster.at(at, owner).put(path, after))
        yield path, (at + 1) % 3


@back_to_back()
@pytest.mark.parametrize("before, after, body, counts", [
    ({}, {"delay_ms": 600_000}, "job", {"delayed": 2}), ({"delay_ms": 600_000}, {"delay_ms": 0}, "job", {"delayed": 0}),
    ({"max_message_bytes": 10}, {"max_message_bytes": 100}, "x" * 50, {"published": 2}),
    ({}, {"max_message_bytes": 10}, "x" * 50, {"published": 0}),
    ({}, {"dedup_by_body": True}, "job", {"published": 1})],
    ids=["delay", "no delay", "larger", "smaller", "dedup"])
@pytest.mark.parametrize("headers", [{}, {"Idempotency-Key": "k"}], ids=["plain", "keyed"])
@pytest.mark.needs("time")
def test_a_publish_uses_the_new_settings(cluster, owner, before, after, body, counts, headers):
    for path, at in changed_topics(cluster, owner, before, after):
        response = cluster.at(at, owner).post(path + "/messages", {"messages": [{"body": body}] * 2}, headers=headers)
        expect(response, 422 if counts == {"published": 0} else 201)
        assert counts.items() <= ok(owner.get(path)).items()


@back_to_back()
@pytest.mark.parametrize("before, after", [(1, 3), (3, 1), (3, 2)])
@pytest.mark.needs("time")
def test_a_publish_uses_the_partitions_of_a_recreated_topic(cluster, owner, before, after):
    def partitions_of_keys(client):
        ids = expect(client.post(path + "/messages", {"messages": messages}), 201)["ids"]
        return [each.partition("-")[0] for each in ids]
    messages = [{"body": "job", "key": f"k{number}"} for number in range(12)]
    for at in range(3):
        path, creator = f"/v1/topics/recreated{next(numbers)}", cluster.at(at, owner)
        ok(creator.put(path, {"partitions": before}))
        settle(cluster)
        ok(creator.delete(path))
        ok(creator.put(path, {"partitions": after}))
        at_once = partitions_of_keys(cluster.at((at + 1) % 3, owner))
        settle(cluster)
        assert at_once == partitions_of_keys(creator) and len(set(at_once)) == after


@back_to_back()
@pytest.mark.needs("time")
def test_the_facades_use_the_new_settings(cluster, owner):
    key, large = sqs.signing_key(owner), "x" * 2000
    changes = {"max_message_bytes": 1024}, {"max_message_bytes": 4096, "delay_ms": 600_000}
    for path, at in changed_topics(cluster, owner, *changes):
        body = {"QueueUrl": "http://sqs/000000000000/" + path.rpartition("/")[2], "MessageBody": large}
        ok(sqs.Request(cluster.sqs_ports[at], sqs.Signer(key), "SendMessage", body).send())
        assert ok(owner.get(path))["delayed"] == 1
    for before, after, word in (*changes, "INSERTED"), (*reversed(changes), "JOB_TOO_BIG"):
        for path, at in changed_topics(cluster, owner, before, after):
            with Beanstalk(cluster.beanstalkd_ports[at]) as tube:
                tube.say("use " + path.rpartition("/")[2])
                assert tube.put(large.encode())[0] == word


def pair_partition(*users):
    """As pair_address() in actors/people/pair.c."""
    ids = b"".join(sorted(uuid.UUID(user.user["id"]).bytes for user in users))
    digest = hashlib.blake2b((16).to_bytes(8, "little") + ids, digest_size=16).digest()
    return 1 + int.from_bytes(digest[:8], "big") % PARTITIONS


@pytest.mark.release
@pytest.mark.needs("time")
def test_a_block_succeeds_while_the_other_users_partition_is_down():
    """The pair and the username have partitions too, so it takes users for whom those are up."""
    with Cluster(6, *FLAGS) as cluster:
        sets = TwoSets(cluster)
        ada = sets.signup(sets.username("ada", sets.kept), sets.kept)
        others = (sets.signup(sets.username(f"bob{n}x", sets.kept), sets.lost) for n in itertools.count())
        bob = next(other for other in others if pair_partition(ada, other) in sets.kept)
        name = bob.user["username"]
        ok(bob.put("/v1/friends/" + ada.user["username"]))
        sets.lose()
        expect(served(sets.node, ada.token, "PUT", f"/v1/users/{name}/block"), 204)
        assert contacts(ada) == {name: "blocked"}
        cluster.start()
        wait("the other user's request is gone",
             lambda: served(sets.node, bob.token, "GET", "/v1/friends").json["items"] == [])
