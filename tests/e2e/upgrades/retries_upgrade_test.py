"""A request to the last release acts once, whichever node gets its repeats during and after the upgrade."""
import json
import time
import uuid

import pytest

from harness import Cluster, wait
from harness.client import ok
from releases import LAST_RELEASE, release_binary

TOPIC = "/v1/topics/t"
BODY = {"b": [9.99, "é"], "a": None}
TWO_HEADERS = {"Belfry-Header-a": "1", "Belfry-Header-b": "2"}
REQUESTS = [("/v1/reminders", {"title": "r", "due_at": "2099-01-01T00:00:00Z"}, {}),
            (TOPIC + "/messages", {"messages": [{"body": BODY, "key": key} for key in "abcd"]}, {}),
            (TOPIC + "/messages", {"messages": [{"body": "the same key again"}]}, {}),
            (TOPIC + "/messages/raw", BODY, {"Belfry-Priority": "1"}),
            (TOPIC + "/messages/raw", BODY, TWO_HEADERS),
            (TOPIC + "/schedules/s/trigger", {}, {})]
MESSAGES_FOR_EACH_KEY = 8


def uuid7():
    return str(uuid.UUID(int=time.time_ns() // 10**6 << 80 | 7 << 76))


@pytest.mark.needs("history")
@pytest.mark.release
def test_a_retry_acts_once_during_and_after_a_rolling_upgrade():
    first, keys = {}, []

    def send(client, key, path, body, headers, is_repeat):
        spelling = {"sort_keys": True, "ensure_ascii": False} if is_repeat and "messages" in body else {}
        headers = {"Authorization": "Bearer " + ada.token, "Content-Type": "application/json",
                   "Idempotency-Key": key, **headers}

        def attempt():  # a restart causes elections
            response = client.exchange("POST", path, json.dumps(body, **spelling).encode(), headers)
            return response.status != 503 and response
        response = wait("the request is served", attempt)
        assert not is_repeat or "Idempotency-Replayed" in response.headers, (key, path)
        return ok(response).get("ids") or response.json["id"]

    def send_all():
        keys.extend([uuid7(), f"order {len(keys)}"])
        for client in (node.client() for node in cluster.nodes):
            for key in keys:
                for n, request in enumerate(REQUESTS):
                    ids = send(client, key, *request, (key, n) in first)
                    assert first.setdefault((key, n), ids) == ids

    with Cluster(3, "--partitions", "2", "--limits", "off", start=False) as cluster:
        for node in cluster.nodes:
            node.binary = release_binary(LAST_RELEASE)
        cluster.start()
        cluster.wait_upgraded()
        ada = cluster.signup(0, "ada")
        ok(ada.put(TOPIC, {"partitions": 2, "dedup_window_ms": 3_600_000}))
        ok(ada.put(TOPIC + "/schedules/s", {"every_ms": 86_400_000, "message": {"body": "m"}}))
        send_all()
        for node in cluster.nodes:
            node.stop()
            node.binary = None
            node.start()
            send_all()
        cluster.wait_upgraded()
        send_all()
        ada = cluster.nodes[0].client(ada.token)
        assert ok(ada.get(TOPIC))["messages"] == MESSAGES_FOR_EACH_KEY * len(keys)
        assert len(ada.items("/v1/reminders")) == len(keys)
