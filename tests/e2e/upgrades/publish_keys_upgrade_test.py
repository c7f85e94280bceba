"""The retry of a publish gets its first response, whichever rows its key has and whatever happened to the node."""
import contextlib
import json
import shutil
import time
import uuid

import pytest

from harness import Node, wait
from harness.cli import operate, succeeds
from harness.client import ok
from harness.hooks import advance, settle
from releases import release_binary

TOPIC, WINDOW_MS = "/v1/topics/t", 3_600_000
CLOCK_ERRORS_MS = [sign * ms for ms in (100, 60_000, 365 * 86_400_000) for sign in (1, -1)]
TWO_ROWS_BYTES = 116  # in dedup_bytes


@pytest.mark.old_releases
@pytest.mark.release
def test_a_retry_acts_once_from_0_6_0_to_a_restore(tmp_path):
    first = {}

    def send(key):
        response = ada.exchange("POST", TOPIC + "/messages", json.dumps({"messages": [{"body": "m"}]}).encode(), {
            "Authorization": "Bearer " + ada.token, "Content-Type": "application/json", "Idempotency-Key": key})
        assert ("Idempotency-Replayed" in response.headers) == (key in first)
        assert first.setdefault(key, ok(response)["ids"]) == response.json["ids"]

    def send_new_and_all():
        for error_ms in CLOCK_ERRORS_MS:
            send(str(uuid.UUID(int=(time.time_ns() // 10**6 + error_ms) << 80 | 7 << 76 | len(first))))
        for key in first:
            send(key)
        return ok(ada.get(TOPIC))["dedup_bytes"] / len(first)

    def restart():
        node.stop()
        succeeds("verify", "--data", node.data, "--invariants")
        return node.start().login("ada")

    with contextlib.closing(Node("--partitions", "1", "--limits", "off", binary=release_binary("0.6.0"))) as node:
        ada = node.start().signup("ada")
        wait("the cluster has its version", lambda: node.metric("belfry_upgrade_pending") == 0)
        ok(ada.put(TOPIC, {"dedup_window_ms": WINDOW_MS}))
        assert send_new_and_all() == TWO_ROWS_BYTES
        node.binary = None
        ada = restart()
        wait("a key has one row", lambda: send_new_and_all() < TWO_ROWS_BYTES)
        for window_ms in 2 * WINDOW_MS, WINDOW_MS:
            ok(ada.put(TOPIC, {"dedup_window_ms": window_ms}))
            send_new_and_all()
        backup = [tmp_path / "backup", "--key-file", tmp_path / "key"]
        succeeds("secret", tmp_path / "key")
        operate(node, "backup", *backup)
        node.stop()
        shutil.rmtree(node.data)
        operate(node, "restore", *backup)
        node.start()
        ada = restart()
        send_new_and_all()
        assert ok(ada.get(TOPIC))["messages"] == len(first)

        advance(node, seconds=WINDOW_MS / 1000 + 1)
        settle(node)
        ada = node.login("ada")
        assert "dedup_bytes" not in ok(ada.get(TOPIC))
        expired, first = list(first), {}
        for key in 2 * expired:
            send(key)
        assert ok(ada.get(TOPIC))["messages"] == 2 * len(first)
