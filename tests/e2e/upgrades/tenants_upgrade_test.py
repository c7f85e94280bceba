"""While an upgrade from 0.4.0 is held, a request for one tenant is refused, and never applied to all of them."""
import contextlib

import pytest

from harness import Node, wait
from harness.cli import operate
from harness.client import expect, ok
from releases import release_binary

TOPIC, GROUP = "/v1/topics/t", "/v1/topics/t/groups/g"


@pytest.mark.needs("history")
def test_tenant_control_waits_for_the_upgrade_and_covers_older_jobs():
    with contextlib.closing(Node("--partitions", "2", binary=release_binary("0.4.0"))) as node:
        ada = node.start().signup("ada")
        ok(ada.put(TOPIC, {"partitions": 2}))
        ok(ada.put(GROUP, {}))
        ok(ada.post(TOPIC + "/messages", {"messages": [{"body": 1, "tenant": name} for name in "abc"]}))
        operate(node, "upgrade", "hold")
        node.stop()
        node.binary = None
        ada = node.start().client(ada.token)
        requests = [("POST", GROUP + "/resume", {"tenant": "a"}), ("POST", GROUP + "/pause", {"tenant": "a"}),
                    ("POST", TOPIC + "/purge-tenant", {"tenant": "b"}), ("GET", GROUP + "/jobs?tenant=a", None),
                    ("PUT", GROUP + "/tenant-settings?tenant=a", {}), ("PUT", TOPIC, {"tenant_max_backlog": 1}),
                    ("PUT", GROUP, {"tenant_order": "fewest_in_flight"})]
        for request in requests:
            assert expect(ada.request(*request), 503)["code"] == "upgrading"
        expect(ada.post(GROUP + "/resume"), 204)
        operate(node, "topics", "export", "t", f"{node.dir}/t.topic")
        operate(node, "upgrade", "finish", "--yes")
        wait("the upgrade is finished", lambda: ada.request(*requests[0]).status == 204)
        for request in requests:
            ok(ada.request(*request))
        expect(ada.post(TOPIC + "/messages", {"messages": [{"body": 1, "tenant": "a"}]}), 409)
        assert [job["tenant"] for _ in "abc" for job in ok(ada.post(GROUP + "/receive", {}))["messages"]] == ["c"]
