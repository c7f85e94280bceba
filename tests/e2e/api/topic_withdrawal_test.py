"""A giver withdraws a topic with several partitions whole or not at all, whatever happens meanwhile."""
import contextlib
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import Node
from harness.client import expect
from harness.hooks import advance, settle
from planted_faults import attempt, plant
from shared_fixtures import node_fixture
from topics import Topic

node = node_fixture("--partitions", "8", "--limits", "off")
MESSAGES = [{"body": n, "key": str(n)} for n in range(40)]


@pytest.fixture(scope="module")
def users(node):
    return {name: node.signup(name) for name in ("giver", "owner", "third")}


def give(users):
    topic = Topic(users["giver"], publish=["*"], partitions=8)
    expect(topic.owner.post(topic.path + "/messages", {"messages": MESSAGES}), 201)
    expect(topic.owner.patch(topic.path, {"owner": "owner"}), 200)
    topic.owner = users["owner"]
    return topic


@pytest.mark.parametrize("publisher", ["third", "owner"])
def test_either_the_withdrawal_or_a_concurrent_publish_succeeds(users, publisher):
    with ThreadPoolExecutor(1) as pool:
        for n in range(20):
            topic = give(users)
            withdrawal = pool.submit(users["giver"].delete, topic.path)
            topic.owner.get(topic.path)  # lets the withdrawal begin
            sent = topic.send("mine", by=users[publisher], dedup_id=str(n))
            if withdrawal.result().status == 204:
                assert sent.status in (404, 503)
                expect(topic.owner.get(topic.path), 404)
                continue
            expect(withdrawal.result(), 403)
            expect(users["third"].post(topic.path + "/messages", {"messages": MESSAGES}), 201)
            assert topic.get()["published"] == 2 * len(MESSAGES) + (sent.status == 201)
            expect(topic.owner.delete(topic.path), 204)
    assert expect(users["giver"].get("/v1/topics?given=true"), 200)["items"] == []


def test_a_withdrawal_takes_a_precondition(users):
    topic, giver = give(users), users["giver"]
    tag = giver.get(topic.path).headers["ETag"]
    expect(giver.delete(topic.path, headers={"If-Match": '"0"'}), 412)
    expect(giver.delete(topic.path, headers={"If-Match": tag}), 204)


def test_a_withdrawal_that_is_cut_short_blocks_the_topic_only_briefly():
    with contextlib.closing(Node("--partitions", "8")) as node:
        plant(node, "kill", "do_seal", "topic")
        node.start()
        users = {name: node.signup(name) for name in ("giver", "owner")}
        topic = give(users)
        assert attempt(users["giver"], "DELETE", topic.path) == 0
        node.kill()
        node.prefix = []
        giver, topic.owner = node.start().client(users["giver"].token), node.client(users["owner"].token)
        expect(giver.post(topic.path + "/messages", {"messages": MESSAGES}), 503)
        expect(topic.send("accepts it"), 503)
        advance(node, seconds=30)
        settle(node)
        expect(topic.owner.post(topic.path + "/messages", {"messages": MESSAGES}), 201)
        expect(giver.delete(topic.path), 403)
