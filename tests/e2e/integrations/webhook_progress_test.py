"""A webhook's good messages keep moving beside those that fail or hang. The suite runs in virtual time."""
import contextlib
import itertools
import threading
import time
from datetime import datetime

import pytest

import harness
from harness.cli import operate
from harness.client import expect
from harness.settings import SLOW
from webhook_receiver import LOOPBACK, Receiver

pytestmark = pytest.mark.needs("time")
numbers = itertools.count()


class Hook:
    """A new topic with these messages, and then a webhook. `respond` takes a message's body."""

    def __init__(self, owner, messages, respond, topic=None, group=None, **settings):
        self.owner, self.topic, self.respond = owner, f"/v1/topics/t{next(numbers)}", respond
        self.path, self.taken, self.receiver = self.topic + "/groups/g", [], Receiver(self.answer)
        expect(owner.put(self.topic, topic or {}), 201)
        expect(owner.put(self.path, group or {}), 201)
        self.publish(messages)
        self.first_at = None
        expect(owner.put(self.path + "/webhook", {"url": self.receiver.url, **settings}), 201)

    def answer(self, message):
        self.first_at = self.first_at or time.monotonic()
        response = self.respond(message["data"]["body"])
        if response == 204:
            self.taken.append(time.monotonic())
        return response

    def publish(self, messages):
        messages = [one if isinstance(one, dict) else {"body": one} for one in messages]
        for at in range(0, len(messages), 500):
            expect(self.owner.post(self.topic + "/messages", {"messages": messages[at:at + 500]}), 201)

    def takes(self, count, within_s):
        """Returns the time from the first request to the last of so many accepted ones."""
        deadline = time.monotonic() + within_s * SLOW
        while len(self.taken) < count and time.monotonic() < deadline:
            time.sleep(0.1)
        assert len(self.taken) >= count
        return self.taken[count - 1] - self.first_at

    def get(self, path=""):
        return expect(self.owner.get(self.path + path), 200)


@pytest.fixture
def node():
    with contextlib.closing(harness.Node("--partitions", "2", *LOOPBACK)) as started:
        yield started.start()


@pytest.fixture
def hook(node):
    owner = node.signup("owner")
    with contextlib.ExitStack() as stack:
        def make(*args, **more):
            made = Hook(owner, *args, **more)
            stack.callback(made.receiver.close)
            return made
        yield make


def of_tenants(**counts):
    return [{"body": tenant, "tenant": tenant} for tenant, count in counts.items() for _ in range(count)]


def seconds_until(date):
    return datetime.fromisoformat(date).timestamp() - time.time()


def test_two_percent_of_refusals_do_not_slow_the_rest(hook):
    """The server takes long enough for two rounds of retries. Half of the refusals could mean that it is down."""
    def run(refusals, count):
        return hook(range(3000), lambda n: time.sleep(0.05) or refusals.get(n % 100, 204)).takes(count, 60)
    usual_s = run({}, 3000)
    print(f"without refusals: {usual_s:.1f} s")
    refused_s = run({0: 422, 50: 500}, 2940)
    print(f"with refusals: {refused_s:.1f} s")
    assert refused_s <= 2 * usual_s


def test_a_server_that_is_down_is_spared_and_the_group_says_so(hook):
    """The bounds are twice what the single back-off of release 0.4.0 sent."""
    backlog = hook([{"body": n, "key": str(n)} for n in range(100)], lambda _: 503, {"partitions": 2})
    few = hook(range(4), lambda _: None, retry_ms=100)
    hanging = hook(range(100), lambda _: time.sleep(16))
    time.sleep(120)
    requests = [len(each.receiver.requests) for each in (backlog, few, hanging)]
    print("requests:", requests)
    assert all(count <= 2 * before for count, before in zip(requests, (21, 15, 17)))
    for each in backlog, few:
        assert each.get()["held_by"] == "webhook_backoff" and 0 < seconds_until(each.get()["held_until"]) <= 30
        each.respond = lambda _: 204
    few.takes(1, 35)
    backlog.takes(100, 45)
    assert "held_by" not in backlog.get()


def test_failing_messages_at_the_head_and_their_retries_delay_no_new_one(hook):
    hooks = [hook(messages + ["good"] * 30, lambda body, status=status: 204 if body == "good" else status)
             for messages, status in ((["bad"] * 15, 500), (["bad"] * 40, 422), (of_tenants(a=4, b=4, c=4, d=3), 404))]
    for each in hooks:
        each.takes(30, 5)
    time.sleep(25)
    for each in hooks:
        each.publish(of_tenants(good=1))
        each.takes(31, 1)


def test_a_hanging_probe_is_shown_as_a_backoff(hook):
    hooks = [hook([500] * 5, lambda status: status or time.sleep(10) or 204, retry_ms=60000) for _ in range(2)]
    time.sleep(2)
    hooks[1].publish([422])
    for each in hooks:
        each.publish([0, 204])
    time.sleep(3)
    assert [(each.get()["in_flight"], each.get().get("held_by")) for each in hooks] == [(1, "webhook_backoff")] * 2
    for each in hooks:
        each.takes(2, 10)
    time.sleep(1)
    assert not any("held_by" in each.get() for each in hooks)


def test_refusing_every_message_is_an_outage(hook):
    made = hook(range(200), lambda n: (400, 409, 413, 422)[n % 4], {"max_attempts": 5}, retry_ms=1000)
    time.sleep(60)
    print("requests:", len(made.receiver.requests))
    assert len(made.receiver.requests) <= 100 and made.get()["held_by"] == "webhook_backoff"
    made.respond = lambda _: 204
    made.takes(200, 90)


def test_refusing_every_retry_is_an_outage_after_a_restart_too(node, hook):
    made = hook(range(45), lambda _: 400, retry_ms=20000)
    time.sleep(10)
    node.stop()
    made.owner = node.start().client(made.owner.token)
    time.sleep(40)
    assert made.get()["held_by"] == "webhook_backoff"


def test_a_fifth_tenant_gets_past_four_refused_ones(hook):
    few, many = (hook(of_tenants(a=n, b=n, c=n, d=n), lambda body: 204 if body == "good" else 422, retry_ms=100)
                 for n in (4, 50))
    time.sleep(60)
    for each, wait_s in (few, 0.5), (many, 10):
        each.publish(of_tenants(good=1))
        time.sleep(wait_s)
        assert each.taken


def test_a_slot_is_used_again_when_its_request_ends(hook):
    hook(of_tenants(slow=20, quick=200), lambda body: 204 if body == "quick" else time.sleep(5) or 200,
         group={"tenant_max_in_flight": 2}).takes(200, 5)


def test_hanging_retries_leave_slots_to_new_messages(hook):
    made = hook(["bad"] * 10, lambda body: 204 if body == "good" else time.sleep(16), retry_ms=100)
    time.sleep(17)
    for count in range(1, 5):
        made.publish(["good"])
        made.takes(count, 1)
        time.sleep(1)


def test_retry_after_is_shown_outlasts_a_restart_and_ends_with_a_put(node, hook):
    made = hook(of_tenants(a=1), lambda body: (429, {"Retry-After": "3600"}) if body == "a" else 204)
    time.sleep(2)
    node.stop()
    made.owner = node.start().client(made.owner.token)
    made.publish(of_tenants(b=1))
    time.sleep(2)
    assert made.get()["held_by"] == "webhook_backoff" and 3500 < seconds_until(made.get()["held_until"]) < 3600
    assert not made.taken
    expect(made.owner.put(made.path + "/webhook", {"url": made.receiver.url}), 200)
    made.takes(1, 2)


def test_retry_after_can_pause_only_its_tenant(node, hook):
    made = hook(of_tenants(a=30, b=30), lambda body: (429, {"Retry-After": "10"}) if body == "a" else 204,
                {"partitions": 2}, retry_after_per_tenant=True)
    made.takes(30, 3)
    time.sleep(1)
    tenant, = made.get("/tenants")["items"]
    assert made.get()["held_by"] == tenant["held_by"] == "webhook_backoff" and seconds_until(tenant["held_until"]) > 5
    assert made.receiver.bodies().count("a") <= 10
    node.stop()
    operate(node, "verify")
    node.start()
    made.respond = lambda _: 204
    made.takes(60, 15)


def test_running_requests_are_settled_after_a_change_of_the_webhook(hook):
    deleted, replaced = (hook(["m"], lambda _, status=status: time.sleep(3) or status) for status in (204, 410))
    time.sleep(2)
    expect(deleted.owner.delete(deleted.path + "/webhook"), 204)
    replaced.respond = lambda _: 204
    expect(replaced.owner.put(replaced.path + "/webhook", {"url": replaced.receiver.url + "2"}), 200)
    time.sleep(3)
    assert deleted.get()["acked"] == replaced.get()["acked"] == 1 and "disabled_at" not in replaced.get("/webhook")


def test_a_first_retry_precedes_those_that_keep_failing(hook):
    statuses = iter([500])
    made = hook(["bad"] * 3, lambda body: 500 if body == "bad" else next(statuses, 204), retry_ms=100)
    time.sleep(30)
    made.publish(["unlucky"])
    made.takes(1, 35)


def test_running_requests_outlast_their_group_topic_and_node(node, hook):
    def respond(body):
        time.sleep(4)
        return 204 if body == "a" else (429, {"Retry-After": "60"})
    hooks = [hook(of_tenants(a=2, b=2), respond, {"partitions": 2}, retry_after_per_tenant=True) for _ in range(4)]
    group, topic, sought, kept = hooks
    time.sleep(2)
    expect(group.owner.delete(group.path), 204)
    expect(topic.owner.delete(topic.topic), 204)
    assert sought.owner.post(sought.path + "/seek", {"to": "end"}).status < 300
    time.sleep(5)
    expect(group.owner.get(group.path), 404)
    assert [len(each.receiver.requests) for each in hooks] == [4] * 4 and kept.get()["acked"] == 2
    kept.publish(["a"])
    time.sleep(1)
    node.stop()
    operate(node, "verify")


class Gate:
    """Keeps each request open until a response is released for it."""

    def __init__(self, status=204):
        self.released, self.status = threading.Semaphore(0), status

    def __call__(self, _):
        self.released.acquire()
        return self.status


def expect_requests(made, count):
    harness.wait(f"{count} requests have arrived", lambda: len(made.receiver.requests) >= count)
    time.sleep(0.3)
    assert len(made.receiver.requests) == count


@pytest.mark.parametrize("settings, group, limit", [({}, {}, 10), ({"concurrency": 1}, {}, 1),
                                                    ({"concurrency": 256}, {}, 256),
                                                    ({"concurrency": 100}, {"max_in_flight": 30}, 30)])
def test_a_backlog_opens_as_many_requests_as_allowed_on_kept_connections(hook, settings, group, limit):
    gate = Gate()
    made = hook(range(2 * limit), gate, {"partitions": 1 if group else 2}, group, **settings)
    for wave in 1, 2:
        expect_requests(made, wave * limit)
        gate.released.release(limit)
    harness.wait("all are acknowledged", lambda: made.get()["acked"] == 2 * limit)
    assert len(made.receiver.connections) == limit


def test_concurrency_changes_while_requests_are_open(hook):
    def put(status=200, **settings):
        return expect(made.owner.put(made.path + "/webhook", {"url": made.receiver.url, **settings}), status)
    gate = Gate()
    made = hook(range(100), gate, concurrency=5)
    expect_requests(made, 5)
    put(concurrency=40)
    expect_requests(made, 40)
    put(concurrency=2)
    for wrong in 0, 257:
        put(422, concurrency=wrong)
    assert put()["concurrency"] == made.get("/webhook")["concurrency"] == 2
    gate.released.release(38)
    harness.wait("these are acknowledged", lambda: made.get()["acked"] == 38)
    expect_requests(made, 40)
    gate.released.release(2)
    expect_requests(made, 42)
    gate.released.release(60)
    harness.wait("all are acknowledged", lambda: made.get()["acked"] == 100)


@pytest.mark.needs("simulation")
def test_a_hundred_failures_together_take_few_commands_and_one_short_pause(node, hook):
    gate = Gate(503)
    made = hook(range(100), gate, concurrency=100, retry_ms=1000)
    expect_requests(made, 100)
    before = node.metric("belfry_log_records_total")
    made.respond = lambda _: 204
    gate.released.release(100)
    harness.wait("the failures are stored", lambda: made.get("/webhook").get("failure") and made.get()["waiting"] > 50)
    assert node.metric("belfry_log_records_total") - before < 50
    made.takes(100, 5)
    assert len(made.receiver.requests) == 200


def test_quick_failures_among_a_hundred_slow_requests_are_no_outage(hook):
    gate = Gate()
    made = hook(range(120), lambda n: 500 if n < 20 else gate(n), concurrency=100, retry_ms=60000)
    expect_requests(made, 120)
    assert made.get().get("held_by") != "webhook_backoff"
    gate.released.release(100)


def test_a_server_that_is_down_is_spared_at_a_high_concurrency(hook):
    made = hook(range(1000), lambda _: 503, concurrency=100)
    time.sleep(10)
    assert len(made.receiver.requests) <= 200 and made.get()["held_by"] == "webhook_backoff"


@pytest.mark.needs("simulation")
def test_hanging_webhooks_of_a_high_concurrency_leave_room_for_others(hook):
    """They want all 512 requests of the node. The others end before the first of those times out."""
    gate = Gate()
    first = hook(range(256), lambda body: 204 if body == "small" else gate(body), concurrency=256)
    hook(range(256), None, url=first.receiver.url, concurrency=256)
    harness.wait("the node is full", lambda: len(first.receiver.requests) >= 448)
    same_host = hook(["small"] * 30, None, url=first.receiver.url)
    other_host = hook(range(300), lambda _: time.sleep(0.1) or 204, concurrency=100)
    time.sleep(5)
    acked = same_host.get()["acked"], other_host.get()["acked"]
    gate.released.release(512)
    assert acked == (30, 300)
    first.takes(30 + 512, 10)
    assert len(first.receiver.requests) == 30 + 512
