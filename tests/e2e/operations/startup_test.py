"""A long start: the probes answer, and no request is refused or lost when the real listeners take over."""
import http.client
import json
import re
import socket
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from belfry import SLOW, Node, fill_log, in_time, wait_until
from certificates import Certificates
from harness.cli import belfry, succeeds
from harness.ports import free_ports
from stalled_start import HOLD_SECONDS, stalled_start

pytestmark = pytest.mark.real_time("it holds commands and nodes in calls that are not simulated")


@pytest.fixture
def node():
    node = Node("--partitions", "2", "--log-segment-mib", "4", "--trusted-proxies", "127.0.0.1")
    node.listen = "127.0.0.1:%d" % free_ports(1)[0]
    yield node.start()
    node.close()


def request(method, path, token, body=b""):
    head = f"{method} {path} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {token}\r\n"
    return (head + f"Content-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n").encode() + body


def response(connection):
    received = http.client.HTTPResponse(connection)
    received.begin()
    return received.status, received.read()


def test_probes_answer_during_a_long_start(node):
    node.signup("ada")
    succeeds("admin", "ada", "--data", node.data)
    token = node.login("ada").token
    fill_log(node.client(token), 500, "x" * 1000)
    with stalled_start(node):
        assert node.probe("/livez") == (200, "ok\n")
        status, text = node.probe("/readyz")
        progress = re.fullmatch(r"\[-\] start: checking the state and the log: (\S+) of at most (\S+) MiB read\n", text)
        assert status == 503 and progress, text
        assert 0.4 < float(progress[1]) < float(progress[2])
        assert belfry("status", "--data", node.data).stdout == text
        refused = node.client(token).post("/v1/reminders", {"title": "too early"})
        assert (refused.status, refused.headers["Retry-After"]) == (503, "1")
        assert "The node is starting" in refused.json["detail"]
    wait_until("the node is ready", node.is_ready)
    assert node.client(token).get("/v1/reminders").json["items"] == []


@pytest.mark.parametrize("secure", [False, True], ids=["plain", "tls"])
def test_connections_and_requests_survive_the_handover(node, secure):
    token = node.signup("ada").token
    me = request("GET", "/v1/users/me", token)
    upload = request("POST", "/v1/files?name=large", token, b"x" * 1_500_000)  # over the default limit of a body
    if secure:
        certificates = Certificates()
        certificates.signed("node")
        node.flags += ["--tls-cert-file", certificates.path("node.pem")]
        node.flags += ["--tls-key-file", certificates.path("node.key")]

    def dial():
        return socket.create_connection(("127.0.0.1", node.port), 30 * SLOW)

    def shake_hands(connection):
        return certificates.client().wrap_socket(connection, server_hostname="localhost") if secure else connection

    def exchange(connection, data):
        connection.sendall(data)
        return response(connection)

    def attempt():
        title = "held at %f" % time.monotonic()
        with ThreadPoolExecutor(1) as pool:
            with stalled_start(node):
                silent, proxied = dial(), dial()
                proxied.sendall(b"PROXY TCP4 192.0.2.7 127.0.0.1 1234 80\r\n")
                idle, held, partial, large, proxied = map(shake_hands, [dial(), dial(), dial(), dial(), proxied])
                for connection in idle, held, proxied:
                    assert exchange(connection, request("GET", "/livez", token)) == (200, b"ok\n")
                held.sendall(request("POST", "/v1/reminders", token, json.dumps({"title": title}).encode()))
                partial.sendall(me[:40])
                large.sendall(upload[:1000])
                for _ in range(2):  # after a whole turn of its loop, the node has read all of the above
                    exchange(idle, request("GET", "/livez", token))
                uploaded = pool.submit(exchange, large, upload[1000:])
            try:
                return title, {"held": response(held), "partial": exchange(partial, me[40:]),
                               "idle": exchange(idle, me), "proxied": exchange(proxied, me),
                               "silent": exchange(shake_hands(silent), me), "large": uploaded.result(),
                               "list": exchange(held, request("GET", "/v1/reminders", token))}
            except OSError as error:  # on a stalled machine, timeouts close connections; in_time then tries again
                return title, error

    title, responses = in_time(HOLD_SECONDS, attempt)
    assert isinstance(responses, dict), responses
    assert {name: status for name, (status, _) in responses.items()} == {
        "held": 201, "partial": 200, "idle": 200, "proxied": 200, "silent": 200, "large": 201, "list": 200}, responses
    assert [item["title"] for item in json.loads(responses["list"][1])["items"]].count(title) == 1
    assert json.loads(responses["large"][1])["size"] == 1_500_000


def test_no_new_connection_fails_during_the_handover(node):
    def probe_until_ready():
        while (status := node.probe("/readyz", 30)[0]) == 503:
            pass
        return status

    with ThreadPoolExecutor(3) as pool:
        with stalled_start(node):
            probes = [pool.submit(probe_until_ready) for _ in range(3)]
        assert [probe.result() for probe in probes] == [200] * 3
