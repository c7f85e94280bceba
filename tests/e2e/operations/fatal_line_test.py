"""The log line of a fatal error names the entry or the request that caused it."""
import contextlib
import json

import pytest

from harness import Node, wait
from harness.cli import operate
from harness.hooks import settle
from planted_faults import POISON, attempt, fatal_lines, plant, reminder


@pytest.fixture
def victim():
    with contextlib.closing(Node("--partitions", "1")) as node:
        yield node


def last_words(node):
    wait("the node has crashed", lambda: not node.is_running())
    line, = fatal_lines(node)
    return line


@pytest.mark.parametrize("fault, detail", [("check", "CHECK failed"), ("segv", "signal SEGV"),
                                           ("overflow", "signal SEGV")])
def test_a_reducer_is_named_with_its_entry(victim, fault, detail):
    plant(victim, fault)
    amy = victim.start().signup("amy")
    settle(victim)
    applied = json.loads(operate(victim, "api", "GET", "/v1/cluster"))["partitions"][1]["applied"]
    attempt(amy, "POST", "/v1/reminders", reminder(POISON))
    line = last_words(victim)
    assert line["detail"].startswith(detail)
    assert (line["partition"], line["kind"], line["operation"]) == (1, "reminders", "do_create")
    assert line["entry"] > applied and "route" not in line


@pytest.mark.parametrize("fault", ["segv", "overflow"])
def test_a_query_is_named_with_its_request(victim, fault):
    plant(victim, fault, "list_reminders")
    attempt(victim.start().signup("amy"), "GET", "/v1/reminders", headers={"X-Request-Id": "find-me"})
    line = last_words(victim)
    assert (line["route"], line["operation"], line["request_id"]) == ("/v1/reminders", "list_reminders", "find-me")
    assert "entry" not in line
