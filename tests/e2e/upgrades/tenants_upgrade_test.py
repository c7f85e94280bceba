"""A request for one tenant covers the jobs that 0.4.0 stored."""
import contextlib

import pytest

from harness import Node
from harness.client import expect, ok
from releases import release_binary
from upgrading import upgrade_node

TOPIC, GROUP = "/v1/topics/t", "/v1/topics/t/groups/g"


@pytest.mark.old_releases
def test_tenant_control_covers_older_jobs():
    with contextlib.closing(Node("--partitions", "2", binary=release_binary("0.4.0"))) as node:
        ada = node.start().signup("ada")
        ok(ada.put(TOPIC, {"partitions": 2}))
        ok(ada.put(GROUP, {}))
        ok(ada.post(TOPIC + "/messages", {"messages": [{"body": 1, "tenant": name} for name in "abc"]}))
        ada = upgrade_node(node).client(ada.token)
        requests = [("POST", GROUP + "/resume", {"tenant": "a"}), ("POST", GROUP + "/pause", {"tenant": "a"}),
                    ("POST", TOPIC + "/purge-tenant", {"tenant": "b"}), ("GET", GROUP + "/jobs?tenant=a", None),
                    ("PUT", GROUP + "/tenant-settings?tenant=a", {}), ("PUT", TOPIC, {"tenant_max_backlog": 1}),
                    ("PUT", GROUP, {"tenant_order": "fewest_in_flight"})]
        for request in requests:
            ok(ada.request(*request))
        expect(ada.post(TOPIC + "/messages", {"messages": [{"body": 1, "tenant": "a"}]}), 409)
        assert [job["tenant"] for _ in "abc" for job in ok(ada.post(GROUP + "/receive", {}))["messages"]] == ["c"]
