"""A key that goes bad while a node runs gives an error, never a 404 or a short list, and the node is repaired."""
import contextlib
import os

import pytest

from harness import Cluster, Node, wait
from harness.client import ok
from state_pages import NODE_HEADER, StatePages, state_file

SMALL = ("--partitions", "1", "--workers", "1", "--limits", "off")
TOPICS = [f"topic-{number:03}" for number in range(60)]
TOPIC_KEY = bytes([0, 1, 55])  # partition 1, TABLE_TOPIC


def store_topics(node, user):
    """A stop flushes all rows, and no later write copies the pages of these."""
    for topic in TOPICS:
        ok(user.put("/v1/topics/" + topic, {}))
    node.stop()
    node.start()


def hide_topic(node, where):
    """Raises the last byte of a topic's key, and returns the path of a topic that LMDB then misses."""
    pages = StatePages(node.data)
    nodes = [at for page in pages.pages[where] for at in pages.nodes(page) if pages.key(at).startswith(TOPIC_KEY)]
    at = sorted(nodes, key=pages.key)[len(nodes) // 2]
    key = pages.key(at)
    number, = (number for number, topic in enumerate(TOPICS) if key.endswith(topic.encode()))
    with open(state_file(node.data), "r+b") as file:
        os.pwrite(file.fileno(), bytes([key[-1] ^ 0x40]), at + NODE_HEADER + len(key) - 1)
    return "/v1/topics/" + TOPICS[number + (where == "branch")]  # from the wrong leaf, a search reaches the next row


@pytest.mark.parametrize("where", ["leaf", "branch"])
@pytest.mark.parametrize("method, body", [("GET", None), ("PUT", {})], ids=["GET", "PUT"])
def test_a_hidden_topic_is_neither_missing_nor_created_again(where, method, body):
    with contextlib.closing(Node(*SMALL)) as node:
        user = node.start().signup("amy")
        store_topics(node, user)
        user = node.client(user.token)
        for topic in TOPICS:  # nothing that was verified before may excuse the key
            ok(user.get("/v1/topics/" + topic))
            assert user.get(f"/v1/topics/{topic}-not").status == 404
        assert user.request(method, hide_topic(node, where), body).status == 503
        assert node.metric("belfry_corrupt") == 1


def test_a_node_that_meets_a_bad_key_is_repaired_from_its_peers():
    with Cluster(3, *SMALL) as cluster:
        user, node = cluster.signup(0, "amy"), cluster.nodes[1]
        store_topics(node, user)
        wait("it has caught up", lambda: cluster.at(1, user).get("/v1/topics/" + TOPICS[-1]).status == 200)
        node.stop()
        node.start()
        path = hide_topic(node, "leaf")
        statuses = []

        def is_served():
            with contextlib.suppress(OSError):  # the node restarts meanwhile
                statuses.append(cluster.at(1, user).get(path).status)
            return statuses[-1:] == [200]
        wait("the node serves the topic again", is_served, 60, 0.1, node.log_tail)
        assert set(statuses) == {503, 200}
        assert "a corrupt row was read" in node.log_text() and node.metric("belfry_corrupt") == 0
