"""The outbox serves all partitions concurrently, and a silent one delays no other."""
import contextlib
import time

import pytest

from chat_users import Community, User
from events import Stream
from harness import Cluster
from harness.hooks import settle
from harness.records import partition_of
from rig.simulation import world

pytestmark = [pytest.mark.release, pytest.mark.needs("simulation")]

FLAGS = ("--workers", "1", "--limits", "off")
ROUND_TRIP_S = 0.03
LOOPBACK = 31  # LOOPBACK_MACHINE of tests/simulation


@pytest.fixture
def stack():
    with contextlib.ExitStack() as opened:
        yield opened


def one_in_each(node, count):
    """Users in this many different partitions."""
    users = {}
    while len(users) < count:
        user = User(node)
        users[partition_of(user.id)] = user
    return users


def listen(stack, node, user):
    stream = stack.enter_context(contextlib.closing(Stream(node.port, user.client.token)))
    stream.with_chat_events = True
    stream.block()
    return stream


def entries(node, **labels):
    return node.metrics().total("belfry_commands_total", kind="events", **labels)


@contextlib.contextmanager
def distance():
    """Delays the clients' connections too."""
    world.set_route(LOOPBACK, LOOPBACK, [world.Route(delay_s=ROUND_TRIP_S / 2)])
    yield
    world.set_route(LOOPBACK, LOOPBACK, [])


@pytest.mark.parametrize("partitions, reached", [(16, 12), pytest.param(64, 64, marks=pytest.mark.soak)])
def test_events_and_follow_ups_take_ten_round_trips_at_most(stack, partitions, reached):
    cluster = stack.enter_context(Cluster(3, *FLAGS, "--partitions", str(partitions)))
    cluster.wait("the leaders are spread", lambda: min(cluster.wait_led(partitions + 1)) >= partitions // 3)
    node = cluster.nodes[0]
    owner, members = User(node), one_in_each(node, reached)
    community = Community(owner, *members.values())
    owner.call(201, "PUT", "/topics/wide", {"partitions": 16})
    settle(cluster)
    streams = [listen(stack, node, member) for member in members.values()]
    targets = {*members, partition_of(owner.id)} - {partition_of(community.id)}
    before, began = entries(node), time.monotonic()
    with distance():
        owner.say(community.general, "@everyone")
        assert all(stream.next().name == "message.mentioned" for stream in streams)
        mention_s = time.monotonic() - began
        settle(cluster)
        used, began = entries(node) - before, time.monotonic()
        owner.call(200, "PUT", "/topics/wide", {"partitions": 16, "max_attempts": 3})
        change_s = time.monotonic() - began
    print(f"{len(targets)} targets: {used:g} entries, {mention_s:.3f} s; a topic's change: {change_s:.3f} s")
    assert len(targets) < used <= 1.3 * len(targets)
    assert 2 * ROUND_TRIP_S < mention_s <= 10 * ROUND_TRIP_S + 0.05
    assert change_s <= 10 * ROUND_TRIP_S + 0.05


def test_a_silent_target_delays_no_other_and_then_gets_all_in_order(stack):
    cluster = stack.enter_context(Cluster(3, *FLAGS, "--partitions", "8", "--election-timeout-ms", "3000"))
    cluster.wait("the leaders are spread", lambda: cluster.wait_led(9) == [3, 3, 3])
    owner, members = User(cluster.nodes[0]), one_in_each(cluster.nodes[0], 8)
    community = Community(owner, *members.values())
    node = cluster.nodes[cluster.leader(partition_of(community.id))]
    silent = next(other for other in cluster.nodes if other is not node and 0 not in other.leads())
    manager = members.pop(partition_of(community.id))
    community.role(manager, permissions=owner.get(community.path)["permissions"])
    manager.client = node.client(manager.client.token)
    settle(cluster)
    streams = {partition: listen(stack, node, member) for partition, member in members.items()}
    late = [streams.pop(partition) for partition in silent.leads()]
    names, before = [f"channel{n}" for n in range(10)], entries(node, op="deliver")

    silent.halt()
    began = time.monotonic()
    for name in names:
        manager.call(201, "POST", community.path + "/channels", {"name": name})
        assert [stream.next().data["name"] for stream in streams.values()] == [name] * len(streams)
    assert time.monotonic() - began < 0.6  # only the first round waits its 100 ms
    silent.go_on()
    for stream in late:
        assert [stream.next().data["name"] for _ in names] == names
    settle(cluster)
    assert entries(node, op="deliver") - before == len(names) * len(streams) + 2 * len(late)
