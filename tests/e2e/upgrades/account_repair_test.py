"""What interrupted requests of 0.4.0 have left of accounts is found by `verify`, and repaired by the upgrade."""
import re
from collections import Counter

import pytest

from accounts import administrator
from claim_site import claim_site, send
from harness import wait
from harness.cli import belfry, operate
from harness.client import ok
from harness.hooks import settle
from releases import release_binary

pytestmark = [pytest.mark.release, pytest.mark.old_releases,
              pytest.mark.real_time("it preloads a library that interrupts requests")]

FAULTS = {"disabled_accounts": 1, "leaked_names": 4}


def repairs(node):
    return Counter(re.findall(r'repaired an inconsistency.*?"check":"(\w+)"', node.log_text()))


def new_key(user):
    return ok(user.post("/v1/api-keys", {"name": "k"}))["key"]


def test_keys_addresses_and_identities_are_repaired():
    with claim_site(release_binary("0.4.0")) as site:
        node = site.node
        root = administrator(node)
        site.smtp.wait("root@example.org")
        (barred_name, barred), (mover_name, mover), (_, leaver) = site.user(), site.user(), site.user()
        barred_key, kept_key = new_key(barred), new_key(mover)
        ok(send(site.linking(mover, "kept")))

        def cut(request, after):
            wait("no email will be sent again", lambda: not ok(root.get("/v1/mails"))["items"])
            assert site.cutter.cut(*request, after=after, by="kill")
            for client in root, mover, leaver:
                client.close()

        cut((root, "PATCH", f"/v1/users/{barred_name}", {"disabled": True}), 2)
        cut(site.linking(mover, "of-a-live-account"), 1)
        cut(site.linking(leaver, "of-a-deleted-account"), 1)
        cut(site.verifying(mover, "moved@example.net"), 2)
        cut(site.verifying(leaver, "lost@example.net"), 1)
        ok(leaver.delete_account())

        def symptoms():
            return [node.client(barred_key).get("/v1/users/me").status,
                    site.takes(f"{mover_name}@example.org"), site.takes("lost@example.net"),
                    site.sign_on("of-a-live-account").status, site.sign_on("of-a-deleted-account").status]

        assert symptoms() == [200, False, False, 409, 409]
        node.stop()
        node.binary = None
        found = belfry("verify", "--data", node.data, "--invariants", status=1).stdout
        assert Counter(re.findall(r"invariants: (\w+)", found)) == FAULTS

        node.start()
        wait("each repair is logged", lambda: repairs(node) == FAULTS, 60)
        assert symptoms() == [401, True, True, 200, 200]
        assert node.client(kept_key).get("/v1/users/me").status == 200
        assert site.owner("moved@example.net") == ok(site.sign_on("kept"))["user"]["id"] == mover.user["id"]
        settle(node)
        node.stop()
        assert operate(node, "verify", "--invariants").startswith("whole\n")
