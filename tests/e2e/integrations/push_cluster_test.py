"""Web Push across a failover, a restore and a new cluster secret."""
import contextlib
from pathlib import Path

import pytest
from harness import Cluster, Node, wait
from harness.cli import succeeds
from harness.hooks import advance, settle
from push_device import FLAGS, Device
from strict_receivers import HANG

pytestmark = pytest.mark.release


def test_reminders_arrive_although_their_leader_is_killed():
    """One is on its way to the push service, one waits behind it, and one is not due yet."""
    with Cluster(3, *FLAGS, "--partitions", "1", "--workers", "1") as cluster, \
            contextlib.closing(Device(cluster.nodes[0], target=cluster)) as phone:
        keys = {cluster.at(i, phone.client).get("/v1/push/key").json["public_key"] for i in range(3)}
        assert keys == {phone.service.server_key}
        phone.service.default, accept = HANG, phone.service.default
        phone.remind("under way")
        wait("the first is sent", lambda: phone.service.posts)
        waiting = phone.remind("waiting")
        wait("the second fires", lambda: "fired_at" in phone.call("GET", "/reminders/" + waiting["id"]))
        phone.remind("later", in_s=300)
        phone.service.default = accept  # the request that hangs stays unanswered
        cluster.kill(cluster.leader(1))
        wait("the next leader sends both", lambda: "waiting" in phone.service.titles(), timeout=60)
        advance(cluster, minutes=5)
        assert phone.wait_for("later") == ["under way", "waiting", "later"]
        assert [post.json["title"] for post in phone.service.posts].count("under way") >= 2


def test_the_key_outlives_a_restore_and_a_new_secret_until_it_is_deleted(tmp_path):
    old, new, both, backup, key = (tmp_path / name for name in ("old", "new", "both", "backup", "key"))
    for secret in (old, new, key):
        succeeds("secret", secret)
    both.touch(0o600)
    both.write_text(new.read_text() + old.read_text())
    with contextlib.closing(Node(*FLAGS)) as first, contextlib.closing(Node(*FLAGS)) as node, \
            contextlib.closing(Device(first.start("--secret-file", str(old)))) as phone:
        succeeds("backup", backup, "--data", first.data, "--key-file", key)
        first.stop()
        succeeds("restore", backup, "--data", node.data, "--key-file", key)
        settle(node.start("--secret-file", str(both)))
        wait("the new signing key", lambda: len(node.client().get("/.well-known/jwks.json").json["keys"]) == 2)
        node.stop()
        Path(node.data, "secret").unlink(missing_ok=True)
        phone.node = phone.target = node.start("--secret-file", str(new))
        succeeds("admin", phone.name, "--data", node.data)
        phone.use(node.client().post("/v1/auth/login", {"login": phone.name, "password": "correct horse"}))
        phone.remind("same key")
        assert phone.wait_for("same key") == ["same key"]
        assert node.signup("other").delete("/v1/push/key").status == 403
        phone.call("DELETE", "/push/key")
        assert phone.call("GET", "/push/key")["public_key"] != phone.service.server_key
        wait("the subscription ends with its key", lambda: phone.subscriptions() == [])
        with contextlib.closing(Device(node, phone.name)) as again:
            again.remind("new key")
            assert again.wait_for("new key") == ["new key"] and phone.service.titles() == ["same key"]
