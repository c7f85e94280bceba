"""While an upgrade is held, schedules use only the commands of release 0.3.0."""
import contextlib

import pytest

from harness import Node, wait
from harness.cli import operate
from harness.client import expect, ok
from releases import release_binary

pytestmark = [pytest.mark.needs("history"), pytest.mark.soak]
SCHEDULES = "/v1/topics/t/schedules"


def test_schedules_run_through_a_held_upgrade_and_a_rollback():
    old = release_binary("0.3.0")
    with contextlib.closing(Node("--partitions", "2", binary=old)) as node:
        ada = node.start().signup("ada")
        ok(ada.put("/v1/topics/t", {}))
        for name in "allow", "skip":
            ok(ada.put(f"{SCHEDULES}/{name}", {"cron": "* * * * * *", "overlap": name, "message": {"body": 1}}))
        operate(node, "upgrade", "hold")

        def runs():
            return min(each["published"] + each["skipped"] for each in ada.items(SCHEDULES))

        for binary in None, old, None:
            node.stop()
            node.binary = binary
            ada = node.start().client(ada.token)
            before = runs()
            wait("both run", lambda: runs() > before + 1)
        assert "failure" not in ok(ada.get(SCHEDULES + "/skip"))
        assert expect(ada.post(SCHEDULES + "/allow/pause"), 503)["code"] == "upgrading"
        operate(node, "upgrade", "finish", "--yes")
        wait("the reason is shown", lambda: "failure" in ok(ada.get(SCHEDULES + "/skip")))
        assert ok(ada.post(SCHEDULES + "/allow/pause"))["paused"]
