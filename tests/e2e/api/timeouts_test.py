"""The timeouts of connections from both sides, and what must not wait for a timeout. The node's clock is frozen."""
import contextlib
import select
import signal
import socket

import pytest

from beanstalk_connection import Beanstalk
from events import Stream
from frozen import FreezableNode
from harness import free_ports, wait
from harness.client import ok
from harness.hooks import settle
from harness.settings import SLOW
from open_requests import finish, send
from topics import Topic
from ws import Socket

MARGIN_MS = 1000
LIVEZ = b"GET /livez HTTP/1.1\r\nHost: a\r\n\r\n"
LOGIN = b"POST /v1/auth/login HTTP/1.1\r\nHost: a\r\nContent-Length: 10\r\n\r\n"


@pytest.fixture
def node():
    port, = free_ports(1)
    flags = ("--workers", "1", "--partitions", "1", "--listen", f"127.0.0.1:{port},facade=beanstalkd")
    with contextlib.closing(FreezableNode(*flags)) as node:
        node.beanstalkd_port = port
        settle(node.start())
        yield node


def has_input(sock, timeout=0.0):
    poll = select.poll()
    poll.register(sock, select.POLLIN)
    return bool(poll.poll(1000 * timeout))


def catch_up(node):
    """The only worker has read all that was sent before."""
    for _ in range(2):
        assert node.client().get("/livez").status == 200


def assert_silent_for(node, sock, ms):
    catch_up(node)
    node.step(ms - MARGIN_MS)
    assert not has_input(sock, 0.1), "it ends too early"
    node.step(2 * MARGIN_MS)
    wait("the timeout", lambda: has_input(sock))


@pytest.mark.real_time("it duplicates a socket")
@pytest.mark.parametrize("sent, ms, response", [(b"GET / HT", 10_000, b"HTTP/1.1 408"),
                                                (LOGIN + b"x", 30_000, b"HTTP/1.1 408"),
                                                (b"", 75_000, b"")], ids=["head", "body", "idle"])
def test_http(node, sent, ms, response):
    with node.frozen(), socket.create_connection(("127.0.0.1", node.port), 30 * SLOW) as sock:
        sock.sendall(LIVEZ)
        assert finish(sock.dup()).status == 200
        sock.sendall(sent)
        assert_silent_for(node, sock, ms)
        assert sock.recv(12) == response


def test_a_websocket_without_a_token(node):
    with node.frozen(), contextlib.closing(Socket(node.port)) as client:
        assert_silent_for(node, client.socket, 10_000)
        assert client.closed()[0] == 4401


def test_the_longest_poll(node):
    topic = Topic(node.signup("ada"))
    topic.receive()
    settle(node)
    with node.frozen():
        poll = send(topic.owner, topic.path + "/groups/g/receive", {"wait_ms": 60_000})
        assert_silent_for(node, poll, 60_000)
    assert ok(finish(poll))["messages"] == []


def test_a_publish_wakes_a_poll(node):
    topic = Topic(node.signup("ada"))
    topic.receive()
    settle(node)
    with node.frozen():
        poll = send(topic.owner, topic.path + "/groups/g/receive", {"wait_ms": 60_000})
        catch_up(node)
        topic.publish("m")
        node.within(100, "the poll ends", lambda: has_input(poll))
    assert len(ok(finish(poll))["messages"]) == 1


def test_the_timeout_of_a_beanstalkd_reserve(node):
    with Beanstalk(node.beanstalkd_port) as client:
        assert client.say("reserve-with-timeout 0") == ["TIMED_OUT"]
        settle(node)
        with node.frozen():
            assert client.say("reserve-with-timeout 0") == ["TIMED_OUT"]
            client.socket.sendall(b"reserve-with-timeout 5\r\n")
            assert_silent_for(node, client.socket, 5000)
        assert client.file.readline() == b"TIMED_OUT\r\n"


def test_a_stop_waits_for_no_stream_and_no_poll(node):
    user = node.signup("ada")
    topic, reminder = Topic(user), user.post("/v1/reminders", {"title": "t"}).headers["Location"]
    topic.receive()
    with contextlib.closing(Stream(node.port, user.token, receive_buffer=4096)):
        for n in range(40):  # more than the sockets hold
            ok(user.patch(reminder, {"title": str(n), "content": "x" * 20000}))
        with node.frozen():
            poll = send(user, topic.path + "/groups/g/receive", {"wait_ms": 60_000})
            catch_up(node)
            node.send_signal(signal.SIGTERM)
            node.within(9000, "the node exits", lambda: not node.is_running())  # it gives open requests 10 s
    assert node.process.returncode == 0 and ok(finish(poll))["messages"] == []
