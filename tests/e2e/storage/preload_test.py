"""A write whose pages are on the disk waits for them before it is proposed, so it delays no write for another address.

tests/hooks/preload.c holds such commands back. They wait for half a second at most, so these tests need virtual time.
"""
import contextlib
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from harness import Cluster, Node, wait
from harness.bulk import post_all
from harness.cli import succeeds
from harness.client import ok
from harness.hooks import post_as_operator, settle

FLAGS = "--partitions", "1", "--limits", "off", "--mailbox-limit", "4"
COLD, COLD_VALUE = "<preload>", "<cold z>" * 1000  # the second is for tests/hooks/cold.c
WAITING, PRELOADS = "belfry_state_preloads_waiting", "belfry_state_preloads_total"
REHEARSALS = "belfry_state_rehearsals_total"
virtual_time = pytest.mark.needs("simulation")


def prepare(node):
    node.prefix = ["env", "REHEARSE=1", f"SLOW_DISK={node.dir}/slow", f"HOLD_PRELOADS={node.dir}/hold",
                   f"STALL_STATE={node.dir}/stall", f"STALL_CHECKPOINT={node.dir}/late"]


def create_cold(owner):
    """A repeat reads the reminder in its reducer. A change would read it earlier, and so load it without a preload."""
    return owner.post("/v1/reminders", {"title": "old", "content": COLD_VALUE}, headers={"Idempotency-Key": "old"})


def make_cold(target, nodes):
    """Returns the owner of a reminder whose pages stay on the disk."""
    owner, other = nodes[0].signup("owner"), nodes[0].signup("other")
    ok(create_cold(owner))
    settle(target)
    for node in nodes:
        wait("the state is partly on disk", lambda: node.metric("belfry_state_partly_on_disk") == 1)
    # The metric is the first worker's. Another one begins to guard its reads at its own next tick.
    wait("the partition's worker guards its reads",
         lambda: ok(create(other, COLD)) and any(node.metric(PRELOADS) for node in nodes))
    return owner


@pytest.fixture
def node():
    with contextlib.closing(Node(*FLAGS)) as node:
        prepare(node)
        node.start()
        node.ada, node.bob = node.signup("ada"), node.signup("bob")
        node.owner = make_cold(node, [node])
        yield node


@pytest.fixture
def cluster():
    with Cluster(3, *FLAGS, start=False) as cluster:
        for node in cluster.nodes:
            prepare(node)
        cluster.start()
        cluster.ada = cluster.signup(0, "ada")
        make_cold(cluster, cluster.nodes)
        yield cluster


@contextlib.contextmanager
def held(node):
    """Yields a function that starts a request, and returns when its command is in the node's mailbox."""
    def start(request, *args):
        depth = node.metric("belfry_mailbox_depth")
        response = pool.submit(request, *args)
        wait("the command waits", lambda: node.metric("belfry_mailbox_depth") == depth + 1, 0.2, 0.002)
        return response
    with ThreadPoolExecutor(8) as pool:
        Path(node.dir, "hold").touch()
        try:
            yield start
        finally:
            Path(node.dir, "hold").unlink()


def create(client, title, **fields):
    return client.post("/v1/reminders", {"title": title, **fields})


def created(client):
    """The titles, in the order of their commands."""
    return [each["title"] for each in sorted(client.items("/v1/reminders"), key=lambda each: each["id"])]


@virtual_time
def test_a_write_in_memory_passes_a_cold_one(node):
    before = node.metric(PRELOADS)
    with held(node) as start:
        repeat = start(create_cold, node.owner)
        ok(create(node.bob, "hot"))
        assert not repeat.done() and node.metric(WAITING) == 1
    assert ok(repeat.result())["content"] == COLD_VALUE
    assert node.metric(PRELOADS) == before + 1 and node.metric(WAITING) == 0


@virtual_time
def test_it_gets_the_time_of_its_proposal(node):
    with held(node) as start:
        cold = start(create, node.ada, COLD)
        time.sleep(0.1)
        hot = ok(create(node.bob, "hot"))
    assert ok(cold.result())["created_at"] >= hot["created_at"] and ok(cold.result())["id"] > hot["id"]


@virtual_time
def test_one_address_keeps_its_order_and_its_limit(node):
    titles = [COLD, "second", COLD + " third", "fourth"]
    with held(node) as start:
        responses = [start(create, node.client(node.ada.token), title) for title in titles]
        assert node.metric(WAITING) == 2, "the third loads beside the first"
        assert create(node.ada, "fifth").status == 503
        assert not any(each.done() for each in responses)
    assert [each.result().status for each in responses] == [201] * 4
    assert created(node.ada) == titles


@virtual_time
def test_it_counts_in_the_memory_budget_with_its_copy(node):
    def used():
        return node.metric("belfry_memory_used_bytes", pool="replication")
    before = used()
    with held(node) as start:
        response = start(lambda: create(node.ada, COLD, content="x" * 8000))
        assert used() > before + 2 * 8000
    ok(response.result())
    wait("the memory is free again", lambda: used() <= before, 5)


@virtual_time
def test_a_publish_stays_ahead_of_the_receive_that_it_wakes(node):
    ok(node.ada.put("/v1/topics/t", {}))
    ok(node.ada.put("/v1/topics/t/groups/g", {}))
    with ThreadPoolExecutor(1) as pool:
        consumer = pool.submit(node.client(node.ada.token).post, "/v1/topics/t/groups/g/receive", {"wait_ms": 20000})
        time.sleep(1)
        before = node.metrics().total("belfry_commands_total", kind="queue")
        Path(node.dir, "hold").touch()
        with ThreadPoolExecutor(1) as other:
            publish = other.submit(node.ada.post, "/v1/topics/t/messages", {"messages": [{"body": COLD}]})
            wait("both commands wait", lambda: node.metric("belfry_mailbox_depth") == 2, 0.2, 0.002)
            Path(node.dir, "hold").unlink()
        ok(publish.result())
    assert [each["body"] for each in ok(consumer.result())["messages"]] == [COLD]
    assert node.metrics().total("belfry_commands_total", kind="queue") == before + 2


@virtual_time
def test_a_load_that_hangs_delays_its_command_by_half_a_second(node):
    with held(node) as start:
        began = time.monotonic()
        assert start(create, node.ada, COLD).result().status == 201
        assert 0.45 < time.monotonic() - began < 0.6
        assert node.metric(WAITING) == 0
    settle(node)
    assert created(node.ada) == [COLD]


@virtual_time
def test_a_late_checkpoint_leaves_two_jobs(node):
    users = [node.signup(f"user{number}") for number in range(6)]

    def jobs():
        ok(create(node.bob, "hot"))
        with held(node) as start:
            responses = [start(create, user, COLD) for user in users]
            time.sleep(0.05)
            count = Path(node.dir, "hold").stat().st_size
        assert [each.result().status for each in responses] == [201] * 6
        return count
    late = Path(node.dir, "late")
    assert jobs() == 6
    late.touch()
    time.sleep(5)
    assert jobs() == 2
    late.unlink()
    time.sleep(1)
    assert jobs() == 6


@virtual_time
def test_the_pause_of_a_backup_holds_a_loaded_command(node):
    with ThreadPoolExecutor(1) as pool:
        Path(node.dir, "hold").touch()
        response = pool.submit(create, node.ada, COLD)
        wait("the command waits", lambda: node.metric(WAITING) == 1, 0.2, 0.002)
        post_as_operator(node, "/backup/pause?ms=600", 5)
        Path(node.dir, "hold").unlink()
        time.sleep(0.3)
        assert node.metric(WAITING) == 0 and not response.done()
    assert response.result().status == 201


@virtual_time
def test_a_stop_finishes_it_without_its_pages(node):
    with ThreadPoolExecutor(1) as pool:
        with held(node) as start:
            response, stop = start(create, node.ada, COLD), pool.submit(node.stop)
            assert response.result(0.2).status == 201
        stop.result()
    assert created(node.start().login("ada")) == [COLD]


@virtual_time
@pytest.mark.parametrize("end", ["drain", "stop", "kill", "freeze"])
def test_it_fails_over_and_is_applied_once(cluster, end):
    i = cluster.leader(1)
    leader, client = cluster.nodes[i], cluster.at((i + 1) % 3, cluster.ada)
    ends = {"drain": lambda: succeeds("drain", leader.identity(), "--data", leader.data), "stop": leader.stop,
            "kill": leader.kill, "freeze": leader.halt}
    with ThreadPoolExecutor(1) as pool:
        with held(leader) as start:
            response, ending = start(create, client, COLD), pool.submit(ends[end])
            assert response.result(0.3 if end in ("drain", "stop") else 5).status == 201
        ending.result()
    if end == "freeze":
        leader.go_on()
    elif end != "drain":
        cluster.start()
    settle(cluster)
    assert created(client) == [COLD] and leader.metric(WAITING) == 0


@virtual_time
def test_followers_rehearse_the_entry_and_its_leader_does_not_again(cluster):
    i = cluster.leader(1)
    client, leader, follower = cluster.at(i, cluster.ada), cluster.nodes[i], cluster.nodes[(i + 1) % 3]
    before = {node: node.metric(REHEARSALS) for node in (leader, follower)}
    Path(follower.dir, "stall").touch()  # or its state writer may come first
    for _ in range(8):
        ok(create(client, COLD))
    wait("the follower's rehearsals", lambda: follower.metric(REHEARSALS) >= before[follower] + 8, 0.4, 0.01)
    Path(follower.dir, "stall").unlink()
    assert leader.metric(REHEARSALS) - before[leader] in (16, 17), "a guarded one and a load; one entry may erase too"


@pytest.mark.needs("time")
@pytest.mark.asan
@pytest.mark.tsan
def test_writes_and_flushes_on_cold_pages_leave_the_replicas_intact():
    with Cluster(3, "--partitions", "2", "--limits", "off", start=False) as cluster:
        for node in cluster.nodes:
            node.prefix = ["env", "REHEARSE=1", "COLD_STATE=3"]
        cluster.start()
        users = [cluster.signup(i, f"user{i}") for i in range(3)]
        body = {"title": "t", "content": "x" * 500, "due_at": "2099-01-01T00:00:00Z"}

        def has_loaded():
            for user in users:
                post_all(user, "/v1/reminders", [body] * 20)
            rounds.append(None)
            return sum(node.metric(PRELOADS) for node in cluster.nodes) >= 10 and all(
                node.metric("belfry_state_flush_pages_read_total") > 0 for node in cluster.nodes)
        rounds = []
        wait("commands and flushes have loaded pages", has_loaded, 60, 0.5)
        assert [len(user.items("/v1/reminders?limit=200")) for user in users] == [20 * len(rounds)] * 3
        cluster.stop_all()
        for node in cluster.nodes:
            assert "internal error" not in node.log_text()
            succeeds("verify", "--data", node.data, "--invariants")
