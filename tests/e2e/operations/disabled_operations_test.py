"""Routes, alarms and background jobs are disabled after two crashes, or by the operator."""
import contextlib
import http.client
import signal
import socket
from datetime import UTC, datetime
from pathlib import Path

import pytest

from frozen import FreezableNode
from harness import ports, settings, wait
from harness.cli import belfry
from harness.client import Endpoint, expect
from harness.hooks import advance, now_ms, settle
from harness.waiting import WaitTimeout
from planted_faults import attempt, fatal_lines, log_lines, plant, reminder
from topics import Topic
from webhook_receiver import LOOPBACK, Receiver

LIST = "/v1/reminders"


@pytest.fixture
def node():
    with contextlib.closing(FreezableNode("--partitions", "1", "--limits", "off", *LOOPBACK)) as new:
        new.config, new.record = Path(new.dir, "config"), Path(new.data, "crashed-operations")
        new.config.touch()
        new.flags += ["--config", str(new.config)]
        yield new


@pytest.fixture
def receiver():
    with contextlib.closing(Receiver()) as started:
        yield started


def disabled(node, reason="crashes"):
    return node.metric("belfry_operations_disabled", reason=reason)


def await_crash(node):
    wait("the node has crashed", lambda: not node.is_running())


def crash(node, token, times):
    for _ in range(times):
        assert attempt(node.client(token), "GET", LIST) == 0
        await_crash(node)
        node.start()


def crash_twice(node, fault="segv"):
    clock = node.prefix
    plant(node, fault, "list_reminders")
    node.prefix += clock
    token = node.start().signup("amy").token
    crash(node, token, 2)
    return token


def reload(node, names, msg="settings reloaded"):
    before = len(log_lines(node, msg))
    node.config.write_text(f"disable-operations = {names}\n" if names else "")
    node.send_signal(signal.SIGHUP)
    return wait(msg, lambda: log_lines(node, msg)[before:])[0]


def test_a_route_is_disabled_for_ten_minutes(node):
    token = crash_twice(node, "overflow")
    response = node.client(token).get(LIST)
    assert (response.status, response.code) == (503, "operation_disabled") and response.headers["Retry-After"]
    expect(node.client(token).post(LIST, reminder("x")), 201)
    line, = log_lines(node, "operation disabled")
    assert (line["level"], line["operation"], line["reason"]) == ("error", "list_reminders", "crashes")
    assert "list_reminders has crashed this node" in belfry("status", "--data", node.data).stdout
    reload(node, "list_reminders")
    reload(node, "")
    assert node.client(token).get(LIST).code == "operation_disabled" and node.is_ready()
    node.stop()
    with node.frozen():
        offset = node.launch()
        wait("it is disabled again", lambda: '"operation disabled"' in node.log_text(offset))
        node.step(599_000)
        with pytest.raises(WaitTimeout):
            wait("it is enabled too early", lambda: log_lines(node, "operation enabled"), 0.3)
        node.step(1_000)
        node.within(1_000, "it is enabled", lambda: log_lines(node, "operation enabled"))
    assert disabled(node.wait_until_ready(offset, 30)) == 0
    node.stop()
    assert disabled(node.start()) == 0
    crash(node, node.login("amy").token, 1)
    assert disabled(node) == 1


def test_another_build_starts_afresh(node):
    token = crash_twice(node)
    node.stop()
    node.prefix = []
    expect(node.start().client(token).get(LIST), 200)


@pytest.mark.parametrize("fault", ["kill", "memory", "bus"])
def test_a_fault_of_the_machine_blames_no_route(node, fault):
    plant(node, fault, "list_reminders")
    attempt(node.start().signup("amy"), "GET", LIST)
    await_crash(node)
    assert not node.record.exists()


def test_lack_of_memory_blames_no_entry(node):
    plant(node, "memory", text="x")
    attempt(node.start().signup("amy"), "POST", LIST, reminder("x"))
    await_crash(node)
    assert "out of memory" in fatal_lines(node)[0]["detail"] and not list(Path(node.data).glob("halt-*"))


def test_a_corrupt_record_never_stops_a_start(node):
    crash_twice(node)
    line = node.record.read_text()
    for content, count, warnings in [(line.replace("\n", " \r\n").encode("utf-8-sig"), 1, 0),
                                     (b"\xff garbage\n" + line.encode(), 1, 1),
                                     (line.replace("crashes=2", "crashes=3").encode(), 0, 2), (bytes(4096), 0, 3)]:
        node.kill()
        node.record.write_bytes(content)
        assert disabled(node.start()) == count
        assert len(log_lines(node, "ignoring unreadable crash counts")) == warnings


def test_a_facade_and_a_route_that_crash_in_turn(node):
    port, = ports.free_ports(1)
    node.flags += ["--listen", f"127.0.0.1:{port},facade=minitwit"]
    facade = Endpoint("127.0.0.1", port, 30 * settings.SLOW)
    plant(node, "segv", "list_reminders")
    token = node.start().signup("amy").token
    for _ in range(2):
        plant(node, "segv", "minitwit.public")
        crash(node, token, 1)
        facade.probe("/public")
        await_crash(node)
        plant(node, "segv", "list_reminders")
        node.start()
    assert (facade.probe("/public")[0], disabled(node)) == (503, 2)


def crash_at_two_starts(node, operation):
    for _ in range(2):
        node.launch()
        await_crash(node)
    assert [line["operation"] for line in fatal_lines(node)] == [operation] * 2
    settle(node.start())
    assert disabled(node) == 1


def test_an_alarm_that_crashes_on_several_threads(node):
    node.flags += ["--partitions", "4", "--workers", "4"]
    plant(node, "segv", "reminders.fire", "due")
    crash_at_two_starts(node, "reminders.fire")


def test_a_job_that_crashes_loses_no_work(node, receiver):
    topic = Topic(node.start("--disable-operations", "queue.run_webhook").signup("amy"))
    expect(topic.owner.put(topic.path + "/groups/g/webhook", {"url": receiver.url}), 201)
    topic.publish("x")
    node.stop()
    plant(node, "check", "queue.run_webhook")
    crash_at_two_starts(node, "queue.run_webhook")
    node.stop()
    assert not receiver.requests
    node.prefix = []
    node.start()
    wait("the message is posted", lambda: receiver.requests)


def test_the_operator_delays_an_alarm_and_an_idle_job(node, receiver):
    amy = node.start().signup("amy")
    topic = Topic(amy)
    expect(amy.put(topic.path + "/groups/g/webhook", {"url": receiver.url}), 201)
    due_at = datetime.fromtimestamp(now_ms(node) // 1000 + 300, UTC).isoformat()
    path = f"{LIST}/{expect(amy.post(LIST, {'title': 'x', 'due_at': due_at}), 201)['id']}"
    settle(node)
    reload(node, "reminders.fire, queue.run_webhook,")
    topic.publish("x")
    advance(node, minutes=6)
    settle(node)
    assert disabled(node, "setting") == 2 and not receiver.requests and not amy.get(path).json.get("fired_at")
    reload(node, "queue.run_webhook")
    wait("the reminder fires", lambda: amy.get(path).json.get("fired_at"))
    reload(node, "")
    wait("the message is posted", lambda: receiver.requests)
    assert node.metric("belfry_background_failures_total") == 0


def test_the_operator_disables_routes_and_an_open_stream(node):
    port, = ports.free_ports(1)
    amy = node.start("--listen", f"127.0.0.1:{port},facade=beanstalkd").signup("amy")
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.port, 30 * settings.SLOW)) as connection:
        connection.request("GET", LIST + "/new", headers={"Authorization": f"Bearer {amy.token}"})
        stream = connection.getresponse()
        reload(node, "list_reminders,stream_new_reminders,beanstalkd.list-tubes")
        expect(amy.post(LIST, reminder("x")), 201)
        assert b"operation_disabled" in stream.read()
    with socket.create_connection(("127.0.0.1", port), 30 * settings.SLOW) as tube:
        tube.sendall(b"list-tubes\r\n")
        assert tube.recv(100) == b"INTERNAL_ERROR\r\n"
    assert "reminders.fire" in reload(node, "reminders.fier", "invalid setting: no settings were reloaded")["detail"]
    assert amy.get(LIST).code == "operation_disabled"
    reload(node, "")
    expect(amy.get(LIST), 200)


@pytest.mark.parametrize("name", ["list_reminder", "reminders.do_create", "get_cluster", "/v1/reminders"])
def test_typos_commands_and_the_pages_for_operators_are_refused(node, name):
    result = belfry("serve", "--check-config", "--data", node.data, "--disable-operations", name, status=2)
    assert f'"{name}" is not a route, alarm or background job' in result.stderr
