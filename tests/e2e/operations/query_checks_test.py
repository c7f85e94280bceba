"""A failed CHECK in a query is a 500, and leaves nothing behind."""
import contextlib
import http.client

import pytest

from harness import Node, ports, settings, wait
from harness.client import Endpoint, expect
from harness.gateway import GatewayNode
from harness.hooks import settle
from planted_faults import log_lines, plant, reminder

FAILURES, MESSAGE = "belfry_query_check_failures_total", "internal error in a query"


@contextlib.contextmanager
def faulty(operation, *flags, node_type=Node):
    with contextlib.closing(node_type("--partitions", "1", "--workers", "1", "--limits", "off", *flags)) as node:
        plant(node, "check", operation)
        yield node.start()
        node.stop()


@pytest.mark.parametrize("operation, path", [("list_reminders", "/v1/reminders"),
                                             ("search_messages", "/v1/search?q=a")])
def test_on_a_worker_and_on_a_reader_thread(operation, path):
    with faulty(operation) as node:
        amy = node.signup("amy")
        for _ in range(20):
            created = expect(amy.post("/v1/reminders", reminder("secret")), 201)
            response = amy.get(path, headers={"X-Request-Id": "find-me"})
            assert (response.status, response.code) == (500, "internal")
            assert "secret" not in response.text and "CHECK" not in response.text
            expect(amy.get(f"/v1/reminders/{created['id']}"), 200)
        settle(node)
        lines = log_lines(node, MESSAGE)
        assert len(lines) == node.metric(FAILURES) == 20
        assert {(line["level"], line["operation"], line["request_id"]) for line in lines} == {
            ("error", operation, "find-me")}
        assert lines[0]["detail"].startswith("CHECK failed") and "0x" in lines[0]["stack"]


def test_for_a_procedure():
    port, = ports.free_ports(1)
    with faulty("minitwit.public", "--listen", f"127.0.0.1:{port},facade=minitwit") as node:
        assert Endpoint("127.0.0.1", port, 30 * settings.SLOW).probe("/public")[0] == 500
        assert node.metric(FAILURES) == 1


def test_for_another_node():
    with faulty("get_reminder", node_type=GatewayNode) as gateway:
        amy = gateway.signup("amy")
        created = expect(amy.post("/v1/reminders", reminder("x")), 201)
        assert amy.get(f"/v1/reminders/{created['id']}").code == "internal"
        assert len(amy.items("/v1/reminders")) == 1
        assert gateway.storage.metric(FAILURES) > 0 and gateway.metric(FAILURES) == 0


def test_while_rows_are_collected_for_another_node():
    with faulty("search_messages", node_type=GatewayNode) as gateway:
        assert gateway.signup("amy").get("/v1/search?q=a").code == "internal"
        wait("the holder has run the query", lambda: gateway.storage.metric(FAILURES) > 0)


def test_a_stream_ends_without_the_events_of_the_failed_read():
    with faulty("stream_new_reminders") as node:
        amy = node.signup("amy")
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.port, 30 * settings.SLOW)) as connection:
            connection.request("GET", "/v1/reminders/new", headers={"Authorization": f"Bearer {amy.token}"})
            stream = connection.getresponse()
            expect(amy.post("/v1/reminders", reminder("secret")), 201)
            events = stream.read().decode()
        assert stream.status == 200 and '"internal"' in events and "secret" not in events
        assert node.metric(FAILURES) == 1
