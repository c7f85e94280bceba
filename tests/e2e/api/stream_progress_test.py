"""A stream isolates a job that crashes it, and can keep moving beside one that hangs. It runs in virtual time."""
import contextlib
import http.client
import time

import pytest

import harness
from harness.client import expect
from rig.simulation.queue_model.consumers import streamed

pytestmark = pytest.mark.needs("time")
TOPIC = "/v1/topics/jobs"
GROUP = TOPIC + "/groups/g"
ATTEMPTS, LEASE_S = 6, 5


@pytest.fixture
def owner():
    with contextlib.closing(harness.Node("--partitions", "1")) as node:
        user = node.start().signup("owner")
        expect(user.put(TOPIC, {"max_attempts": ATTEMPTS, "visibility_ms": LEASE_S * 1000}), 201)
        yield user


@pytest.fixture
def tolerant(owner):
    expect(owner.patch(TOPIC, {"tolerate_hanging_jobs": True}), 200)


@contextlib.contextmanager
def stream(owner):
    with contextlib.closing(http.client.HTTPConnection(owner.host, owner.port, timeout=2 * LEASE_S)) as connection:
        connection.request("GET", GROUP + "/stream?credit=10", headers={"Authorization": f"Bearer {owner.token}"})
        with connection.getresponse() as response:
            yield streamed(response)


def publish(owner, *bodies):
    expect(owner.post(TOPIC + "/messages", {"messages": [{"body": body} for body in bodies]}), 201)


def take(messages, body, attempt):
    message = next(messages)
    assert (message["body"], message["attempt"]) == (body, attempt)
    return message


@pytest.mark.usefixtures("tolerant")
def test_a_hanging_job_is_isolated_only_on_its_last_attempt(owner):
    publish(owner, "hangs")
    with stream(owner) as messages:
        for attempt in range(1, ATTEMPTS + 1):
            take(messages, "hangs", attempt)
            publish(owner, "good")
            good = take(messages, "good", 1)
            assert expect(owner.get(GROUP), 200)["in_flight"] == (1 if attempt == ATTEMPTS else 2)
            expect(owner.post(GROUP + "/ack", {"receipts": [good["receipt"]]}), 200)


@pytest.mark.usefixtures("tolerant")
def test_a_job_that_crashes_its_consumer_costs_another_only_two_attempts(owner):
    publish(owner, "crashes", "good")
    for attempt in 1, 2, 3:  # and then it goes last
        with stream(owner) as messages:
            take(messages, "crashes", attempt)
            time.sleep(1)
        time.sleep(1)
    with stream(owner) as messages:
        take(messages, "good", 3)


@pytest.mark.usefixtures("tolerant")
def test_a_job_that_freezes_its_consumer_leaves_another_its_last_attempt(owner):
    publish(owner, "freezes", "good")
    with stream(owner) as messages:
        for attempt in range(1, ATTEMPTS + 1):
            take(messages, "freezes", attempt)
            take(messages, "good", attempt)
        assert expect(owner.get(GROUP), 200)["in_flight"] == 1


@pytest.mark.usefixtures("tolerant")
def test_a_suspect_stays_isolated_when_it_freezes_the_restarted_consumer(owner):
    """A watchdog kills the frozen client, first during its second lease and then during its seventh."""
    publish(owner, "freezes", "good")
    for leases in 1.5, 6.5:
        with stream(owner):
            time.sleep(leases * LEASE_S)
        time.sleep(1)
    assert [letter["body"] for letter in owner.items(GROUP + "/dead-letters")] == ["freezes"]


def test_without_tolerance_a_frozen_consumer_uses_up_the_attempts_of_one_message_at_a_time(owner):
    expect(owner.patch(TOPIC, {"retry_last_after": 0}), 200)
    publish(owner, "first", "second")
    with stream(owner) as messages:
        for attempt in 1, 2:
            take(messages, "first", attempt)
            take(messages, "second", attempt)
        for body in "first", "second":
            for attempt in range(3, ATTEMPTS + 1):
                assert take(messages, body, attempt).get("alone")
                publish(owner, "later")
        take(messages, "later", 1)
