"""The budget of cold pages allows for colder followers, and starves no background work."""
import contextlib
import random
import threading
from pathlib import Path

import pytest

from cold_pages import COLD, TEXT, TURN_PAGES_MAX, Pages, add_reminders, date_in, records
from harness import Cluster, Node, wait
from harness.bulk import post_all
from harness.client import ok
from harness.hooks import advance, settle
from harness.records import partition_of
from two_sets import FLAGS as TWO_SETS, TwoSets, served

pytestmark = pytest.mark.needs("simulation")

FLAGS = ("--partitions", "6", "--workers", "2", "--limits", "off")
ACCOUNTS, EACH = 18, 64


@pytest.fixture
def node():
    with contextlib.closing(Node(*FLAGS)) as node:
        node.prefix = COLD
        yield node


@pytest.fixture
def cluster():
    """Only the last node is partly on disk."""
    with Cluster(3, *FLAGS, start=False) as cluster:
        cold = cluster.nodes[2]
        cold.prefix = [*COLD, f"STALL_STATE={cold.dir}/stall"]
        cluster.start()
        yield cluster


def add_burst(target, node, keys=None):
    """They are due in an hour."""
    for number in range(ACCOUNTS):
        add_reminders(node.signup(f"user{number}"), EACH, keys, due_at=date_in(target, hours=1))


def chill(node):
    settle(node, 120)
    node.stop()
    node.start()


def chill_last(cluster):
    settle(cluster, 120)
    cluster.stop(2)
    cluster.start()
    cluster.wait("the cold node leads some partitions again", lambda: min(cluster.wait_led(7)) >= 2, 120)


def commands(node, kind, op):
    return node.metrics().total("belfry_commands_total", kind=kind, op=op)


def test_warm_leaders_wait_for_a_cold_follower(cluster):
    add_burst(cluster, cluster.nodes[0])
    for span, events in ({"hours": 2}, ACCOUNTS * EACH), ({"days": 8}, 0):
        chill_last(cluster)
        advance(cluster, **span)
        settle(cluster, 120)
        pages = Pages().add(cluster.nodes[2])
        assert [records(node, "events") for node in cluster.nodes] == [events] * 3
        assert pages.costly_entries() == {} and 0 < pages.turn <= TURN_PAGES_MAX
        assert cluster.nodes[2].metric("belfry_background_pages_read_total") > TURN_PAGES_MAX


def test_a_follower_whose_disk_hangs_stops_no_reminder(cluster):
    warm = cluster.nodes[0]
    users = [warm.signup(f"user{number}") for number in range(ACCOUNTS)]
    chill_last(cluster)
    users = [user for user in users if partition_of(user.user["id"]) not in cluster.leads(2)]
    for user in users:
        add_reminders(user, EACH, due_at=date_in(cluster, minutes=1))
    settle(cluster)
    stall = Path(cluster.nodes[2].dir, "stall")
    stall.touch()
    try:
        advance(cluster, seconds=70)
        wait("all have fired", lambda: records(warm, "events") == len(users) * EACH > 0, 10)
    finally:
        stall.unlink()


def test_a_request_erases_few_expired_keys(node):
    client = node.start().signup("ada")
    add_reminders(client, 600, random.Random(1))
    chill(node)
    advance(node, days=1, seconds=5)  # the alarm waits for a minute
    client = node.login("ada")
    post_all(client, "/v1/reminders", [{"title": "hot"}] * 32)
    assert 10 < Pages().add(node).entries["reminders do_create"] <= 64


def test_a_backlog_in_memory_gets_large_commands(node):
    client = node.start().signup("ada")
    ok(client.put("/v1/topics/t", {"retention_ms": 60_000}))
    post_all(client, "/v1/topics/t/messages", [{"messages": [{"body": "m"}] * 1000}] * 30)
    advance(node, minutes=5)
    settle(node, 120)
    assert ok(client.get("/v1/topics/t"))["messages"] == 0
    assert 30 < commands(node, "queue", "do_ring") < 400  # at the size of a cold one they would be 3,750


@pytest.mark.parametrize("faults, is_rehearsed", [("sweeps", False), ("1", True)])
def test_a_backlog_is_rehearsed_only_while_it_reads_pages(node, faults, is_rehearsed):
    """The state is partly on disk in both cases, but with `sweeps` no reminder is."""
    node.prefix = ["env", "REHEARSE=" + faults]
    add_reminders(node.start().signup("ada"), 10 * EACH, due_at=date_in(node, hours=1))
    settle(node)
    before = node.metric("belfry_state_rehearsals_total")
    advance(node, hours=2)
    settle(node, 120)
    firings, rehearsals = commands(node, "reminders", "do_fire"), node.metric("belfry_state_rehearsals_total") - before
    assert firings >= 20 and (rehearsals >= firings / 2 if is_rehearsed else rehearsals <= firings / 4)


@contextlib.contextmanager
def writing(client):
    """Sends one write after the other, and all must succeed."""
    ended, statuses = threading.Event(), []

    def write():
        while not ended.is_set():
            statuses.append(client.post("/v1/reminders", {"title": "t", "content": TEXT}).status)
            ended.wait(0.02)
    thread = threading.Thread(target=write)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()
    assert set(statuses) == {201} and len(statuses) >= 20


def add_space(client, partitions):
    """Returns its path. It lies in one of these partitions, and erasing its messages takes many commands."""
    spaces = (ok(client.post("/v1/spaces", {"name": "Doomed"}))["id"] for _ in range(20))
    space = "/v1/spaces/" + next(each for each in spaces if partition_of(each) in partitions)
    channel = ok(client.post(space + "/channels", {"name": "c"}))["id"]
    post_all(client, f"/v1/channels/{channel}/messages", [{"text": TEXT}] * 2000)
    return space


def add_topic(client, name):
    """Returns its path. It has a group and a schedule."""
    topic = "/v1/topics/" + name
    ok(client.put(topic, {}))
    ok(client.put(topic + "/groups/g", {}))
    ok(client.put(topic + "/schedules/s", {"every_ms": 30 * 86_400_000, "message": {"body": "b"}}))
    return topic


def check_that_a_lease_ends(client, topic):
    ok(client.post(topic + "/messages", {"messages": [{"body": "job"}]}))
    receive = {"max": 1, "visibility_ms": 1000, "wait_ms": 5000}
    assert [ok(client.post(topic + "/groups/g/receive", receive))["messages"][0]["attempt"] for _ in "12"] == [1, 2]


def check_that_a_revocation_finishes(client, topic):
    """Returns the status of its request."""
    ok(client.get(topic + "/schedules/s"))
    status = client.post("/v1/users/me/credentials/revoke", {"password": "correct horse"}).status
    wait("the sweep has deleted the schedule", lambda: client.get(topic + "/schedules/s").status == 404, 30, 0.5)
    return status


def check_that_the_relay_delivers(client, assignee):
    body = {"title": "t", "assignee": ok(assignee.get("/v1/users/me"))["username"]}
    path = "/v1/reminders/" + ok(client.post("/v1/reminders", body))["id"]
    wait("the relay has told the assignee", lambda: assignee.get(path).status == 200, 5)


def test_all_kinds_of_work_go_on_beside_a_mass_deletion(node):
    node.prefix = ["env", "COLD_PAGES=5000"]
    add_burst(node, node.start(), random.Random(1))
    advance(node, hours=2)
    ada, bob = node.signup("ada"), node.signup("bob")
    add_reminders(ada, 4 * EACH, due_at=date_in(node, days=7))
    space = add_space(ada, range(1, 7))
    ok(ada.put("/v1/friends/bob"))
    ok(bob.put("/v1/friends/ada"))
    chill(node)
    assert records(node, "events") >= ACCOUNTS * EACH
    advance(node, days=8)
    ada, bob = node.login("ada"), node.login("bob")
    topic = add_topic(ada, "jobs")
    ok(ada.delete(space))
    with writing(node.login("user0")):
        check_that_a_lease_ends(ada, topic)
        check_that_the_relay_delivers(ada, bob)
        assert check_that_a_revocation_finishes(ada, topic) == 204
        ok(bob.delete_account())
        wait("all have fired", lambda: len(ada.items("/v1/reminders?scope=ringing&limit=200")) == 4 * EACH, 60, 2)
        assert records(node, "channel_messages") > 0, "all of this has happened beside the deletion"
        wait("the old events have expired", lambda: records(node, "events") < 5 * EACH, 60, 0.5)
        wait("the messages are erased", lambda: records(node, "channel_messages") == 0, 60, 0.5)
    assert Pages().add(node).turn <= TURN_PAGES_MAX


@pytest.mark.failover
def test_a_partition_that_is_down_holds_no_budget():
    with Cluster(6, *TWO_SETS, start=False) as cluster:
        for node in cluster.nodes:
            node.prefix = COLD
        cluster.start()
        sets = TwoSets(cluster)
        ada, leaver = sets.signup("ada", sets.kept), sets.signup("leaver", sets.kept)
        away = sets.signup("away", sets.lost)
        ok(ada.put("/v1/friends/away"))
        ok(away.put("/v1/friends/ada"))
        due_at = date_in(cluster, minutes=5)
        add_reminders(ada, EACH, due_at=due_at, assignee="away")
        add_reminders(ada, 4 * EACH, due_at=due_at)
        settle(cluster, 120)
        sets.lose()
        served(sets.node, ada.token, "GET", "/v1/reminders?limit=1&consistency=local")
        leaver.delete_account()  # it needs every partition, so its alarm tries again and again
        advance(cluster, minutes=6)
        holder = next(node for node in sets.survivors if records(node, "reminders") >= 5 * EACH)
        wait("all have fired", lambda: records(holder, "events") >= 5 * EACH, 15, 0.5)
        cluster.start()
        settle(cluster, 120)
        assert len(sets.node.login("away").items("/v1/reminders?scope=ringing")) == EACH
        assert sets.node.client().post("/v1/auth/login", {"login": "leaver", "password": "correct horse"}).status == 401


@pytest.mark.failover
def test_all_kinds_of_work_go_on_while_a_partition_is_down():
    with Cluster(6, *TWO_SETS, start=False) as cluster:
        for node in cluster.nodes:
            node.prefix = COLD
        cluster.start()
        sets = TwoSets(cluster)
        names = [sets.username(prefix, sets.kept) for prefix in ("ada", "bob", "eve")]
        ada, bob, eve = (sets.signup(name, sets.kept) for name in names)
        ok(ada.put("/v1/friends/" + names[1]))
        ok(bob.put("/v1/friends/" + names[0]))
        topic = add_topic(ada, sets.name("jobs", sets.kept))
        add_reminders(ada, 4 * EACH, due_at=date_in(cluster, minutes=5))
        advance(cluster, minutes=6)
        settle(cluster, 120)
        holder = next(node for node in sets.survivors if records(node, "events") >= 4 * EACH)
        space = add_space(ada, sets.kept)
        add_reminders(bob, EACH // 2, due_at=date_in(cluster, days=7))
        paths = ["/v1/reminders/" + each["id"] for each in bob.items("/v1/reminders")]
        settle(cluster, 120)
        assert records(holder, "channel_messages") == 2000
        sets.lose()
        advance(cluster, days=8)
        served(sets.node, None, "POST", "/v1/auth/login", {"login": names[0], "password": "correct horse"})
        ada, bob, eve = map(sets.node.login, names)
        ok(ada.delete(space))
        with writing(eve):
            wait("all have fired", lambda: all(ok(bob.get(path)).get("fired_at") for path in paths), 15, 0.5)
            check_that_a_lease_ends(ada, topic)
            check_that_the_relay_delivers(ada, bob)
            assert check_that_a_revocation_finishes(ada, topic) == 503, "it needs every partition"
            wait("the old events have expired", lambda: records(holder, "events") < EACH, 60, 0.5)
            wait("the messages are erased", lambda: records(holder, "channel_messages") == 0, 60, 0.5)
