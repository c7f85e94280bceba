"""Admission control at its default target. The node's clock is frozen, and a held sync keeps writes in their window.

A body is validated after admission, so a 422 shows that a request was admitted, and needs no sync.
"""
import contextlib
from pathlib import Path

import pytest

from accounts import administrator
from frozen import FreezableNode
from harness.hooks import settle
from http2 import Connection
from open_requests import (BODY, SMALL, assert_refused, await_waiting, begin_upload, finish, publisher, send,
                           use_up_share)
from topics import Topic

TARGET_MS, WINDOW = 400, 64
STALLED_MS = 1000  # a write that has run so long leaves the window


@pytest.fixture
def node(monkeypatch):
    monkeypatch.delenv("BELFRY_QUEUE_TARGET_MS", raising=False)
    with contextlib.closing(FreezableNode(*SMALL, "--partitions", "1")) as node:
        node.prefix.append(f"STALL_SYNC={node.dir}/stall")
        yield node.start()


@contextlib.contextmanager
def writes_held(node):
    hold = Path(node.dir, "stall")
    hold.touch()
    try:
        yield
    finally:
        hold.unlink()


def publish(topic, count):
    return [send(topic.owner, topic.path + "/messages", {"messages": [{"body": "m"}]}) for _ in range(count)]


def statuses(requests):
    return {finish(request).status for request in requests}


def refusals(node, queue):
    return node.metric("belfry_admission_refused_total", queue=queue)


def test_a_standing_queue_refuses_the_heavy_account_and_takes_the_light_one(node):
    heavy, light = Topic(node.signup("ada")), Topic(node.signup("bob"))
    settle(node)
    with node.frozen():
        with writes_held(node):
            accepted = publish(heavy, 7 * WINDOW)
            await_waiting(node, "write", 6 * WINDOW)
            for windows in 5, 3:  # the window doubles, since the latency does not rise with the load
                node.step(STALLED_MS)
                await_waiting(node, "write", windows * WINDOW)
            assert refusals(node, "write") == 0
            assert_refused(heavy.send("refused"))
            assert light.owner.post(light.path + "/messages", {}).status == 422
        assert statuses(accepted) == {201}
        assert refusals(node, "write") == 1
        heavy.publish("the queue is empty again")
    assert len(heavy.receive(max=1000)) == 7 * WINDOW + 1


def test_settling_and_reading_do_not_wait_behind_publishes(node):
    topic = Topic(node.signup("ada"))
    settle(node)
    with node.frozen():
        with writes_held(node):
            accepted = publish(topic, WINDOW + 1)
            await_waiting(node, "write", 1)
            invalid = send(topic.owner, topic.path + "/messages", {})
            await_waiting(node, "write", 2)
            for verb in "ack", "nack", "release", "fail", "extend":
                assert topic.owner.post(f"{topic.path}/groups/g/{verb}", {}).status == 422
            for path in "/v1/reminders", "/livez":
                assert topic.owner.get(path).status == 200
            await_waiting(node, "write", 2)
        assert statuses(accepted) == {201} and finish(invalid).status == 422


def test_administration_does_not_wait_behind_publishes(node):
    root = administrator(node)
    topic = Topic(root)
    settle(node)
    with node.frozen():
        with writes_held(node):
            accepted = publish(topic, WINDOW + 1)
            await_waiting(node, "write", 1)  # the operation is exempt, not the account
            assert root.post("/v1/users", {}).status == 422
            await_waiting(node, "write", 1)
        assert statuses(accepted) == {201}


@pytest.mark.parametrize("delay_ms, for_ms, stands", [(2 * TARGET_MS, 2 * TARGET_MS, True),
                                                      (2 * TARGET_MS - 1, 2 * TARGET_MS, False),
                                                      (2 * TARGET_MS, 2 * TARGET_MS - 1, False)])
def test_a_queue_stands_when_its_delay_has_been_twice_the_target_for_as_long(node, delay_ms, for_ms, stands):
    ada = publisher(node, "ada")
    with node.frozen():
        running = use_up_share(node, ada)
        waiting = [begin_upload(ada) for _ in range(6)]
        await_waiting(node, "upload", 6)
        for ms, left in (delay_ms, 5), (for_ms, 4):
            node.step(ms)
            running.pop().close()
            await_waiting(node, "upload", left)
        if stands:
            assert_refused(finish(begin_upload(ada), BODY))
            with contextlib.closing(Connection(node.port)) as connection:
                headers = [("authorization", "Bearer " + ada.token), ("content-length", len(BODY))]
                assert_refused(connection.request("POST", ada.raw_path, headers, BODY))
        else:
            waiting.append(begin_upload(ada))
            await_waiting(node, "upload", 5)
        assert refusals(node, "upload") == (2 if stands else 0)


def test_no_request_waits_longer_than_25_targets(node):
    ada = publisher(node, "ada")
    with node.frozen():
        running, first = use_up_share(node, ada), begin_upload(ada)
        await_waiting(node, "upload", 1)
        node.step(1)
        second = begin_upload(ada)
        await_waiting(node, "upload", 2)
        node.step(25 * TARGET_MS - 1)
        assert_refused(finish(first, BODY))
        running.clear()
        assert finish(second, BODY).status == 201
