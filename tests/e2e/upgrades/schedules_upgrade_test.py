"""The schedules of release 0.3.0 run after the upgrade."""
import contextlib

import pytest

from harness import Node, wait
from harness.client import ok
from releases import release_binary
from upgrading import upgrade_node

pytestmark = pytest.mark.old_releases
SCHEDULES = "/v1/topics/t/schedules"


def test_older_schedules_run_and_can_be_paused():
    with contextlib.closing(Node("--partitions", "2", binary=release_binary("0.3.0"))) as node:
        ada = node.start().signup("ada")
        ok(ada.put("/v1/topics/t", {}))
        for name in "allow", "skip":
            ok(ada.put(f"{SCHEDULES}/{name}", {"cron": "* * * * * *", "overlap": name, "message": {"body": 1}}))

        def runs():
            return min(each["published"] + each["skipped"] for each in ada.items(SCHEDULES))

        ada = upgrade_node(node).client(ada.token)
        before = runs()
        wait("both run", lambda: runs() > before + 1)
        wait("the reason is shown", lambda: "failure" in ok(ada.get(SCHEDULES + "/skip")))
        assert ok(ada.post(SCHEDULES + "/allow/pause"))["paused"]
