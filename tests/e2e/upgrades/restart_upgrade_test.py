"""A stop repeats no webhook request beside nodes of the last release, or while the upgrade from it is held."""
import contextlib
import signal
import threading
import time

import pytest

from harness import Cluster, wait
from harness.cli import operate
from harness.client import ok
from releases import LAST_RELEASE, release_binary
from webhook_receiver import LOOPBACK, Receiver

pytestmark = [pytest.mark.needs("history"), pytest.mark.release]


def stop_during_requests(cluster, name):
    """Stops node 0 while it has requests of a topic's webhook and an account's. Returns the types of all requests."""
    node = cluster.nodes[0]
    cluster.wait("node 0 leads everything", lambda: node.leads() == {0, 1}, 60)
    types, release = [], threading.Event()

    def respond(event):
        types.append(event["type"])
        release.wait(60)
        return 204
    with contextlib.closing(Receiver(respond)) as server:
        user, topic = cluster.signup(1, name), f"/v1/topics/{name}"
        ok(user.put(topic, {}))
        for path in (f"{topic}/groups/g/webhook", "/v1/users/me/webhook"):
            ok(user.put(path, {"url": server.url}))
        ok(user.post(f"{topic}/messages", {"messages": [{"body": "x"}]}))
        ok(user.post("/v1/reminders", {"title": "x", "due_at": time.strftime("%FT%TZ", time.gmtime())}))
        wait("both requests are open", lambda: len(types) == 2)
        node.send_signal(signal.SIGTERM)
        time.sleep(2)  # the server's work, during which a new leader could repeat the requests
        release.set()
        node.wait_for_exit(0)
        wait("the job is done", lambda: user.get(f"{topic}/groups/g").json.get("acked") == 1)
    return sorted(types)


def test_a_stop_during_an_upgrade_repeats_nothing():
    def upgrade(i):
        cluster.stop(i)
        cluster.nodes[i].binary = None
        cluster.start()
    with Cluster(3, "--partitions", "1", "--workers", "1", *LOOPBACK, start=False) as cluster:
        for node in cluster.nodes:
            node.binary = release_binary(LAST_RELEASE)
        for node in cluster.nodes[1:]:
            node.flags.append("--avoid-leadership")
        cluster.start()
        cluster.wait_upgraded()
        operate(cluster.nodes[0], "upgrade", "hold")
        upgrade(0)
        assert stop_during_requests(cluster, "mixed") == ["queue.message", "reminder.fired"]
        cluster.start()
        upgrade(1)
        upgrade(2)
        assert stop_during_requests(cluster, "held") == ["queue.message", "reminder.fired"]
