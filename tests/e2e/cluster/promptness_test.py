"""What a cluster must do promptly. This suite runs in virtual time, so the machine's speed does not count."""
import contextlib
import resource
import socket
import time

import pytest

from chat_users import Community, User
from events import Stream
from harness.hooks import settle
from open_requests import finish
from presence_listener import Listener
from shared_fixtures import cluster_fixture
from ws import Socket

pytestmark = [pytest.mark.needs("simulation"), pytest.mark.release]
cluster = cluster_fixture("--partitions", "2", "--workers", "1", scope="function")

TYPING_S = 6


def test_a_logout_ends_streams_and_sockets_at_all_nodes_within_a_second(cluster):
    ada = cluster.nodes[0].signup("ada")
    settle(cluster)
    with contextlib.ExitStack() as stack:
        streams = [stack.enter_context(contextlib.closing(Stream(n.port, ada.token))) for n in cluster.nodes]
        sockets = [stack.enter_context(contextlib.closing(Socket(n.port, token=ada.token))) for n in cluster.nodes]
        assert ada.post("/v1/auth/logout").status == 204
        began = time.monotonic()
        assert [event.data for stream in streams for event in stream.all()] == [{"reason": "revoked"}] * 3
        assert [each.closed() for each in sockets] == [(4401, "revoked")] * 3
        assert time.monotonic() - began < 1


def test_typing_ends_with_its_socket_or_after_six_seconds(cluster):
    first, second, _ = cluster.nodes
    ada, bob = User(first), User(first)
    channel = Community(ada, bob).general
    settle(cluster)
    writer, listener = Socket(first.port, token=ada.client.token), Listener(second, bob.client, channels=channel)

    def seconds_of_typing(then):
        began = time.monotonic()
        writer.ask(type="typing", channel=channel)
        listener.until(lambda heard: heard.typing.get(channel))
        then()
        listener.until(lambda heard: not heard.typing[channel])
        return time.monotonic() - began
    with contextlib.closing(listener.socket):
        assert TYPING_S - 0.1 < seconds_of_typing(lambda: None) < TYPING_S + 3.5  # listeners are polled every 3 s
        assert seconds_of_typing(writer.close) < TYPING_S - 0.1


def test_a_thousand_clients_of_one_account_are_all_served(cluster):
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    ada = cluster.nodes[0].signup("ada")
    for line, body, status in ("POST /v1/reminders", '{"title":"t"}', 201), ("GET /v1/reminders?q=t&limit=1", "", 200):
        clients = [socket.create_connection(("127.0.0.1", ada.port), 60) for _ in range(1000)]
        for client in clients:
            client.sendall(f"{line} HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {ada.token}\r\n"
                           f"Content-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        assert {finish(client).status for client in clients} == {status}
