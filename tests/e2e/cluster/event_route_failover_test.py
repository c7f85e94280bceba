"""Each routed event is published exactly once and in order while nodes are killed."""
import contextlib
import http.client
import threading
import time

import pytest

from harness import Cluster
from harness.cli import operate
from harness.client import expect

pytestmark = [pytest.mark.failover, pytest.mark.needs("time")]


def create_reminders(cluster, user, stop):
    """Whether a failed request has created its reminder is found out at the end."""
    turn = 0
    while not stop.is_set():
        turn += 1
        with contextlib.suppress(OSError, http.client.HTTPException), \
                contextlib.closing(cluster.at(turn % 3, user)) as client:
            client.post("/v1/reminders", {"title": "job"})
        time.sleep(0.01)


def test_each_event_is_published_once_while_nodes_die():
    with Cluster(3, "--partitions", "3", "--workers", "1") as cluster:
        cluster.signup(0, "root")
        operate(cluster.nodes[0], "admin", "root")
        root = cluster.nodes[0].login("root")
        expect(root.put("/v1/topics/events", {}), 201)
        expect(root.put("/v1/cluster/event-route", {"topic": "events", "events": ["reminder.created"]}), 200)
        users, stop = [cluster.signup(i % 3, f"user{i}") for i in range(5)], threading.Event()
        threads = [threading.Thread(target=create_reminders, args=(cluster, user, stop)) for user in users]

        def published():
            return cluster.at(0, root).get("/v1/cluster/event-route").json.get("published", 0)
        for thread in threads:
            thread.start()
        try:
            for partition in 1, 2, 3:
                before = published()
                cluster.wait("events flow", lambda: published() > before + 20)
                leader = cluster.leader(partition)
                cluster.kill(leader)
                cluster.launch(leader)
                cluster.wait_ready()
        finally:
            stop.set()
            for thread in threads:
                thread.join()
        created = {user.user["id"]: sorted(one["id"] for one in cluster.at(0, user).items("/v1/reminders?limit=200"))
                   for user in users}
        cluster.wait("all are published", lambda: published() >= sum(map(len, created.values())))
        routed = {account: [] for account in created}
        for message in cluster.at(0, root).items("/v1/topics/events/messages?limit=200"):
            routed[message["key"]].append(message["body"]["data"]["id"])
        assert routed == created
