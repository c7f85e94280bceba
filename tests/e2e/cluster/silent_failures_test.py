"""A leader falls silent while its connections stay open. In virtual time, with the default election timeout."""
import contextlib
import functools
import itertools
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import Cluster
from harness.client import ok
from two_sets import partition_of_name

pytestmark = [pytest.mark.needs("simulation"), pytest.mark.release, pytest.mark.failover]


def topic_in_each_partition(user, partitions):
    topics, names = {}, (f"t{number}" for number in itertools.count())
    while len(topics) < partitions:
        topics.setdefault(partition_of_name(name := next(names), partitions), name)
    for topic in topics.values():
        ok(user.put(f"/v1/topics/{topic}", {"partitions": 1}))
    return topics


def first_write_at(node, token, topic):
    with contextlib.closing(node.client(token)) as client:
        for _ in range(50):
            response = client.post(f"/v1/topics/{topic}/messages", {"messages": [{"body": "probe"}]})
            if response.status != 503:
                break
            time.sleep(0.02)
        ok(response)
        return time.time()


@pytest.mark.parametrize("partitions", [1, 16, pytest.param(256, marks=pytest.mark.soak)])
def test_all_partitions_take_a_write_after_a_quarter_of_a_second(partitions):
    with (Cluster(3, "--partitions", str(partitions), "--workers", "1", "--limits", "off") as cluster,
          ThreadPoolExecutor(partitions) as pool):
        user = cluster.nodes[0].signup("ann")
        topics, pauses = topic_in_each_partition(user, partitions), []
        for number in range(9):
            # A follower that was frozen three times, each within 2 s of the last, takes its leader for throttled.
            time.sleep(2.2 - time.time() % 0.1 + 0.001 + 0.006 * number)  # meets each phase of the heartbeats
            victim = cluster.leader(1) if partitions == 1 else cluster.most_leading()
            write = functools.partial(first_write_at, cluster.nodes[(victim + 1 + number % 2) % 3], user.token)
            lost = [topics[partition] for partition in sorted(cluster.leads(victim) - {0})]
            began = time.time()
            cluster.nodes[victim].halt()
            pauses.append(round(max(pool.map(write, lost)) - began, 3))
            assert sum(len(cluster.leads(i)) for i in range(3) if i != victim) == partitions + 1
            cluster.nodes[victim].go_on()
        print(pauses)
        assert 0.14 < min(pauses) and max(pauses) <= 0.25


def test_a_freeze_of_140_ms_causes_no_election():
    with Cluster(3, "--partitions", "4", "--workers", "1") as cluster:
        time.sleep(6)  # the leaders spread
        began = time.time()
        for node in cluster.nodes * 6:
            node.halt()
            time.sleep(0.14)
            node.go_on()
            time.sleep(0.213)
        assert cluster.elections(began) == {}


def test_a_throttled_leader_may_pause_longer_until_it_is_on_time_again():
    def freeze(seconds):
        node.halt()
        time.sleep(seconds)
        node.go_on()
        time.sleep(0.01)

    with Cluster(3, "--partitions", "4", "--workers", "1") as cluster:
        time.sleep(6)  # the leaders spread
        node, began = cluster.nodes[cluster.most_leading()], time.time()
        for seconds in [0.09] * 5 + [0.19, 0.09, 0.29]:
            freeze(seconds)
        time.sleep(3)
        assert cluster.elections(began) == {}
        freeze(0.24)
        time.sleep(1)
        assert cluster.elections(began) != {}
