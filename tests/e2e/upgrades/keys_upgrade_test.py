"""A request acts once, whichever stage of an upgrade sees it first, and whatever form its key has."""
import contextlib

import pytest

from harness import Node
from harness.cli import operate
from harness.client import ok
from releases import LAST_RELEASE, release_binary
from upgrading import upgrade_node

TOPIC = "/v1/topics/t"
FORMS = ["017f22e2-79b0-7cc3-98c4-dc0c0c07398%d", '"ffffffff-ffff-7cc3-98c4-dc0c0c07398%d"', "mjg1x2y3-abc-%d",
         "919108f7-52d1-4320-9bac-f847db4148a%d", "00000000-0000-7000-8000-00000000000%d", "order %d"]
REQUESTS = [("/v1/reminders", {"title": "r"}), ("/v1/spaces", {"name": "garden"}),
            (TOPIC + "/messages", {"messages": [{"body": {"price": 9.99}}]}),
            (TOPIC + "/messages/raw", {"price": 9.99})]


@pytest.mark.needs("history")
@pytest.mark.parametrize("release", [pytest.param("0.4.0", marks=pytest.mark.old_releases), LAST_RELEASE])
def test_a_retry_acts_once_with_every_form_of_key(release):
    first = {}

    def send_up_to(stage):
        for key in [form % number for form in FORMS for number in range(stage + 1)]:
            for path, body in REQUESTS:
                response = ada.request("POST", path, body, headers={"Idempotency-Key": key})
                ids = ok(response).get("ids") or response.json["id"]
                assert ("Idempotency-Replayed" in response.headers) == ((key, path) in first), (key, path)
                assert first.setdefault((key, path), ids) == ids

    def restart(binary):
        node.stop()
        node.binary = binary
        return node.start().client(ada.token)

    with contextlib.closing(Node("--partitions", "2", binary=release_binary(release))) as node:
        ada = node.start().signup("ada")
        ok(ada.put(TOPIC, {"partitions": 2, "dedup_window_ms": 3_600_000}))
        send_up_to(0)
        if release == LAST_RELEASE:
            operate(node, "upgrade", "hold")
            for binary in None, node.binary, None:  # with a rollback
                ada = restart(binary)
                send_up_to(1)
            operate(node, "upgrade", "finish", "--yes")
        ada = upgrade_node(node).client(ada.token)
        send_up_to(2)
        send_up_to(2)
