"""The file `clock` lets the cluster's time go on while a node is stopped."""
import contextlib
from pathlib import Path

import pytest

from harness import Node, wait
from harness.client import ok

pytestmark = pytest.mark.real_time("it edits a file that depends on the machine's boot clock")

HOUR_MS = 3_600_000


def test_downtime_counts_after_a_move_to_a_device_with_a_shorter_number():
    with contextlib.closing(Node()) as node:
        client = node.start().signup("ada")
        ok(client.put("/v1/topics/t", {}))
        ok(client.post("/v1/topics/t/messages", {"messages": [{"body": "later", "delay_ms": HOUR_MS}]}))
        clock = Path(node.data, "clock")
        wait("the time is saved", clock.read_text)
        node.stop()
        device = f" {Path(node.data).stat().st_dev} "
        clock.write_text(clock.read_text().replace(device, " 99999999999999999999 "))

        node.start()
        wait("the time is saved for this device", lambda: device in clock.read_text())
        node.stop()
        text = clock.read_text()
        base = text.split()[3]
        clock.write_text(text.replace(base, f"{int(base) + 2 * HOUR_MS:+020}", 1))  # as if two hours had passed

        client = node.start().login("ada")
        messages = ok(client.post("/v1/topics/t/groups/g/receive", {"wait_ms": 10_000}))["messages"]
        assert [message["body"] for message in messages] == ["later"]
