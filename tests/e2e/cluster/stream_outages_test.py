"""An event stream needs only its account's partition. Events of the others follow when those return, each once."""
import contextlib
import json

import pytest

from chat_users import Community, User
from events import Stream
from harness import Cluster, wait
from harness.cli import operate
from harness.hooks import advance, settle
from harness.records import partition_of
from ws import Socket

pytestmark = pytest.mark.needs("time")
SMALL = ("--partitions", "4", "--workers", "1", "--limits", "off")


@pytest.fixture
def stack():
    with contextlib.ExitStack() as opened:
        yield opened


def placed_in(partitions, make):
    return next(made for made in (make() for _ in range(200)) if partition_of(made.id) in partitions)


def community_in(partitions, node, member):
    """Its owner's account is in these partitions too."""
    owner = placed_in(partitions, lambda: User(node))
    community = placed_in(partitions, lambda: Community(owner))
    member.call(200, "POST", community.path + "/join")
    return community


def say(community, text, to="everyone"):
    community.owner.say(community.general, f"@{to} {text}")


def listen(stack, node, user, cursor=None, channels=()):
    stream = Stream(node.port, user.client.token, "?channels=" + ",".join(channels) if channels else "", cursor)
    stack.callback(stream.close)
    assert stream.status == 200
    stream.with_chat_events = True
    stream.cursor = stream.block().id
    return stream


def take(stream, count):
    """The next events' texts, in order, by the last word of their names."""
    texts = {}
    for _ in range(count):
        event = stream.next()
        stream.cursor, kind = event.id, event.name.split(".")[1]
        texts.setdefault(kind, []).append(event.data.get("title") or event.data["text"].split()[1])
    return texts


def rename_a_reminder(user, title):
    user.call(200, "PATCH", "/reminders/" + user.call(201, "POST", "/reminders", {"title": "new"})["id"],
              {"title": title})


def test_a_stream_opens_while_a_leader_is_paused(stack):
    cluster = stack.enter_context(Cluster(3, *SMALL))
    cluster.wait("the leaders are spread", lambda: sorted(cluster.wait_led(5)) == [1, 2, 2])
    node = cluster.nodes[cluster.leader(0)]
    paused = next(other for other in cluster.nodes if other is not node)
    ada = placed_in({1, 2, 3, 4} - paused.leads(), lambda: User(node))
    far = community_in(paused.leads(), node, ada)
    say(far, "old")
    settle(cluster)

    paused.halt()
    stream = listen(stack, node, ada, channels=[far.general])
    rename_a_reminder(ada, "during")
    assert take(stream, 1) == {"changed": ["during"]}
    paused.go_on()
    settle(cluster)
    say(far, "after")
    assert take(stream, 2) == {"created": ["after"], "mentioned": ["after"]}


def two_sets(cluster):
    """Once the cluster is sharded: the nodes and the partitions of each set."""
    view = json.loads(operate(cluster.nodes[0], "nodes", "-o", "json"))
    by_address = {node.peer_listen: node for node in cluster.nodes}
    nodes = {node["id"]: by_address.get(node.get("address")) for node in view["nodes"]}
    sets = {}
    for number, partition in enumerate(view["partitions"][1:], 1):
        sets.setdefault(frozenset(partition["voters"] + partition["learners"]), set()).add(number)
    is_sharded = view["settled"] and list(map(len, sets)) == [3, 3] and len(frozenset().union(*sets)) == 6
    return is_sharded and [([nodes[one] for one in ids], partitions) for ids, partitions in sets.items()]


def test_streams_open_and_resume_while_a_set_is_down(stack):
    cluster = stack.enter_context(Cluster(6, *SMALL, "--replace-after-s", "3600"))
    (healthy, up), (failing, down) = wait("two sets", lambda: two_sets(cluster), 60, 0.2, cluster.diagnose)
    ada = placed_in(up, lambda: User(healthy[0]))
    near, far = community_in(up, healthy[0], ada), community_in(down, healthy[0], ada)
    settle(cluster)
    channels = [near.general, far.general]
    before = listen(stack, healthy[1], ada, channels=channels)
    cursor = before.cursor
    missed = ["first", "second"]
    say(far, "first")
    say(far, "second", ada.name)
    assert take(before, 4) == {"created": missed, "mentioned": missed}
    advance(cluster, seconds=1)  # a channel that is down may start a moment early
    settle(cluster)

    survivor, *killed = sorted(failing, key=lambda node: (0 in node.leads(), len(node.leads())), reverse=True)
    for node in killed:
        node.kill()
    resumed = [listen(stack, healthy[1], ada, cursor, channels)]  # it may still count on the survivor as a leader
    cluster.wait("the set has no leader", lambda: not survivor.leads() & down)
    resumed.append(listen(stack, survivor, ada, cursor, channels))  # it has stale replicas
    assert stack.enter_context(contextlib.closing(Stream(healthy[0].port, far.owner.client.token))).status == 503
    new = [listen(stack, node, ada, channels=channels) for node in (healthy[2], survivor)]
    socket = stack.enter_context(contextlib.closing(Socket(healthy[2].port, token=ada.client.token)))
    assert socket.ask(type="subscribe", source="events?channels=" + far.general)["type"] == "ok"

    rename_a_reminder(ada, "during")
    say(near, "near")
    during = {"changed": ["during"], "created": ["near"], "mentioned": ["near"]}
    for stream in [before, *new, resumed[1]]:
        assert take(stream, 3) == during
    assert socket.event()["event"] == "reminder.changed"
    early, resumed = resumed[0], [resumed[1], listen(stack, healthy[0], ada, resumed[1].cursor, channels)]
    resumed_cursor, new_cursor = resumed[0].cursor, new[0].cursor

    cluster.start()
    settle(cluster)
    resumed.append(listen(stack, killed[0], ada, resumed_cursor, channels))
    new.append(listen(stack, killed[1], ada, new_cursor, channels))
    for stream in resumed:
        assert take(stream, 4) == {"created": missed, "mentioned": missed}
    assert sorted(take(early, 7)["mentioned"]) == sorted([*missed, "near"])
    say(far, "after")
    for stream in [before, early, *new, *resumed]:
        assert take(stream, 2) == {"created": ["after"], "mentioned": ["after"]}
    assert socket.event()["data"]["text"].endswith("after")


def test_malformed_lanes_are_an_invalid_cursor(node):
    ada = User(node)
    for lanes in ("0_", "0_2", "0_2_", "0_0_0", "0_2_0_6_0", f"0_{2**64 - 1}_0", "0_2_0_4_0_8_0_16_0"):
        assert ada.call(400, "GET", "/events?cursor=0-" + lanes)["code"] == "invalid_cursor"
