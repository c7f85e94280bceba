"""The limits of a topic: the longest back-off, and its size."""
from harness.hooks import advance, settle
from topics import HOUR_MS, Topic


def test_the_default_maximum_does_not_cut_the_back_off(node):
    ada = node.signup("ada")
    worker = node.client(ada.post("/v1/api-keys", {"name": "outlives the token"}).json["key"])
    topic = Topic(worker, backoff_ms=HOUR_MS)
    assert topic.get()["backoff_max_ms"] == HOUR_MS
    topic.publish("job")
    topic.settle("nack", topic.take())
    for delivered in (0, 1):
        advance(node, minutes=35)
        settle(node)
        assert len(topic.receive()) == delivered
