"""Topics that release 0.4.0 has left inconsistent are found by `verify`, and repaired or reported after the upgrade."""
import contextlib
import http.client
import json
import re

import pytest

from harness import Node, wait
from harness.cli import belfry, operate
from harness.client import expect, ok
from harness.cuts import Cutter
from harness.hooks import advance, settle
from releases import release_binary
from two_sets import partition_of_name
from wide_topics import COUNT, MESSAGES, WideTopic

pytestmark = [pytest.mark.release, pytest.mark.old_releases,
              pytest.mark.real_time("it preloads a library that interrupts requests")]
QUEUE, DO_LOWER, DO_RUN_DUE = 5, 47, 39


def logged(node, text):
    return set(re.findall(text + r".*?topic (\w+):", node.log_text()))


def leave_orphan(node, cutter, topic, message=None):
    """A PATCH visits the partitions upwards while a DELETE goes downwards, so it creates the last one again."""
    with contextlib.ExitStack() as stack:
        def send(method, path, body=None):
            connection = stack.enter_context(contextlib.closing(http.client.HTTPConnection(node.host, node.port)))
            connection.request(method, path, body and json.dumps(body),
                               {"Authorization": "Bearer " + topic.owner.token, "Content-Type": "application/json"})
            for _ in range(3):  # each takes a turn of the only worker, which meanwhile begins the request
                node.probe("/livez")
            return connection

        with cutter.holding(1):
            sent = [send("PATCH", topic.path, {"max_attempts": 3})]
            wait("the home is changed", cutter.commands)
            sent.append(send("DELETE", topic.path))
            while (ops := [command.op for command in cutter.commands()]).count(DO_LOWER) < 4:
                count = len(ops)
                cutter.hold_from(count + 1)
                wait("the next command", lambda count=count: len(cutter.commands()) > count)
            if message:
                sent.append(send("POST", topic.path + "/messages", {"messages": [message]}))
        statuses = [connection.getresponse().status for connection in sent]
    assert statuses[1:] == ([204, 201] if message else [204]), cutter.commands()
    expect(topic.owner.get(topic.path), 404)


def message_of_last_partition(ada):
    topic = WideTopic(ada)
    ids = ok(ada.post(topic.path + "/messages", MESSAGES))["ids"]
    last = (partition_of_name(topic.name, 4) + 2) % 4 + 1
    return next(message for message, one in zip(MESSAGES["messages"], ids) if one.startswith(f"{last}-"))


def test_topics_are_aligned_without_losing_a_message():
    flags = "--partitions", "4", "--workers", "1", "--limits", "off"
    with contextlib.closing(Node(*flags, binary=release_binary("0.4.0"))) as node:
        cutter = Cutter(node)
        cutter.ignore(QUEUE, DO_RUN_DUE)
        ada = node.start().signup("ada")
        resumed = WideTopic(ada, "resumed").with_group(paused=True).fill()
        deleted, begun, shortened, capped = (WideTopic(ada, name).fill()
                                             for name in ("deleted", "begun", "shortened", "capped"))
        extended = WideTopic(ada, "extended", retention_ms=2000)
        orphan, used, taken = (WideTopic(ada, name) for name in ("orphan", "used", "taken"))
        assert begun.drain("fast") == COUNT
        for n in range(8):  # each is in one random partition
            begun.settle("ack", begun.take(group=f"slow{n}"), f"slow{n}")
        message = message_of_last_partition(ada)
        for topic, left in (orphan, None), (used, message), (taken, message):
            leave_orphan(node, cutter, topic, left)
        bob = node.signup("bob")
        assert cutter.cut(bob, "PUT", taken.path, {"partitions": 4}, after=1, by="kill")
        for request in (("POST", resumed.group + "/resume"), ("DELETE", deleted.path),
                        ("PATCH", extended.path, {"retention_ms": 86_400_000}),
                        ("PATCH", shortened.path, {"retention_ms": 1000, "max_attempts": 3}),
                        ("PATCH", capped.path, {"max_messages": 1, "overflow": "drop_oldest"})):
            assert cutter.cut(ada, *request, after=1, by="kill")
        at_home = resumed.drain()
        assert 0 < at_home < COUNT
        expect(ada.get(deleted.path), 404)
        accepted = sum(ada.post(deleted.path + "/messages", {"messages": [one]}).status == 201
                       for one in MESSAGES["messages"])

        repaired = {"resumed", "begun", "extended", "orphan"}
        reported = {"deleted", "shortened", "capped", "used", "taken"}
        node.stop()
        node.binary = None
        found = belfry("verify", "--data", node.data, "--invariants", status=1).stdout
        assert set(re.findall(r"topic (\w+):", found)) == repaired | reported
        assert "do not run `belfry recover`: once the upgrade is finished" in found
        node.start()
        ada.close()
        wait("each topic is logged", lambda: logged(node, "repaired an") >= repaired
             and logged(node, "needs the operator") == reported, 60)
        settle(node)

        extended.fill()
        advance(node, seconds=8)
        settle(node)
        assert resumed.drain() == COUNT - at_home
        assert extended.drain() == COUNT
        ok(ada.post(begun.path + "/trim"))
        assert {begun.drain(f"slow{n}") for n in range(8)} == {COUNT - 1}
        assert (shortened.get()["messages"], capped.get()["messages"]) == (COUNT - at_home, COUNT - at_home + 1)
        assert deleted.drain() == 2 * accepted
        assert used.drain() == 1
        expect(bob.get(taken.path + "/messages"), 404)
        expect(ada.get(orphan.path), 404)

        for topic in shortened, capped:
            ok(ada.patch(topic.path, {}))
        ok(bob.put(taken.path, {}))
        assert bob.items(taken.path + "/messages") == []
        for topic in deleted, used:
            ok(ada.delete(topic.path))
        settle(node)
        node.stop()
        assert operate(node, "verify", "--invariants").startswith("whole\n")
