"""Publishing cannot use up the rate limit that an account's consumers need."""
import contextlib

import pytest

from harness import Node
from ws import Socket

QUOTA = 6
GROUP = "/groups/g"


@pytest.fixture(scope="module")
def limited():
    with contextlib.closing(Node("--partitions", "1", "--limits", f"write={QUOTA}/86400")) as node:
        yield node.start()


@pytest.mark.parametrize("transport", ["http", "websocket"])
def test_publishes_receives_and_settlements_each_have_their_own_limit(limited, transport):
    user, topic = limited.signup(transport), f"/v1/topics/{transport}"
    assert user.put(topic, {}).status == 201
    with contextlib.closing(Socket(limited.port, token=user.token)) as socket:
        def post(path, **body):
            if transport == "http":
                response = user.post(topic + path, body)
                return response.status, response.json
            response = socket.call("POST", topic + path, body)
            return response["status"], response["body"]

        assert [post("/messages", messages=[{"body": n}])[0] for n in range(QUOTA)] == [201] * (QUOTA - 1) + [429]
        status, received = post(GROUP + "/receive", max=10)
        assert status == 200
        first, *receipts = (message["receipt"] for message in received["messages"])
        assert post(GROUP + "/receive", ack=[first]) == (200, {"messages": [], "results": ["ok"]})
        assert [post(GROUP + "/receive")[0] for _ in range(QUOTA - 1)] == [200] * (QUOTA - 2) + [429]

        for verb, receipt in zip(("extend", "extend", "ack", "nack", "release", "fail"), receipts[:2] + receipts):
            assert post(f"{GROUP}/{verb}", receipts=[receipt]) == (200, {"results": ["ok"]})
        assert post(GROUP + "/ack", receipts=[first])[0] == 429


def test_requests_with_a_wrong_token_share_one_limit(limited):
    stranger = limited.client()
    stranger.token = "wrong"
    paths = ["/messages", GROUP + "/receive", GROUP + "/ack"] * 3
    assert [stranger.post("/v1/topics/t" + path, {}).status for path in paths] == [401] * QUOTA + [429] * 3
