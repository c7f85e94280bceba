"""How many refusals a listener sends before it closes connections. The clock is frozen, so none is ever repaid."""
import contextlib
import re
import select
import socket

import sqs
from accounts import administrator
from frozen import FreezableNode
from harness import free_ports
from harness.hooks import settle
from harness.settings import SLOW
from open_requests import SMALL

CROWD = 760  # more writes than can run and wait with the smallest memory budget and concurrency limit
LARGE = 4096


def encode(client, method, path, body):
    return (f"{method} {path} HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {client.token}\r\n"
            f"Content-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n{body}").encode()


def connect(port):
    return socket.create_connection(("127.0.0.1", port), 60 * SLOW)


def fill_write_queue(stack, admin):
    pause = admin.exchange("POST", "/backup/pause?ms=100", None, {"Authorization": "Bearer " + admin.token})
    assert pause.status == 200
    responses = select.poll()
    for count in range(2 * CROWD):  # a slow request during the setup may have raised that limit
        sock = stack.enter_context(connect(admin.port))
        sock.sendall(encode(admin, "POST", "/v1/reminders", '{"title":"t"}'))
        responses.register(sock, select.POLLIN)
        if count >= CROWD and responses.poll(200):
            break
    assert responses.poll(60_000 * SLOW), "no write was refused"


def refusals_before_close(port, request, limit):
    with connect(port) as sock, sock.makefile("rb") as responses:
        for count in range(limit):
            sock.sendall(request)
            assert responses.readline().startswith(b"HTTP/1.1 503")
            headers = b"".join(iter(lambda: responses.readline().strip(), b""))
            if b"Connection: close" in headers:
                return count
            responses.read(int(re.search(rb"Content-Length: (\d+)", headers)[1]))
    return limit


def test_costly_requests_are_still_refused_where_small_ones_lose_their_connection():
    small, large, hashing, small_sqs, large_sqs = free_ports(5)  # each listener counts for itself
    listeners = small, large, hashing, f"{small_sqs},facade=sqs", f"{large_sqs},facade=sqs"
    with contextlib.ExitStack() as stack:
        node = stack.enter_context(contextlib.closing(FreezableNode(
            *SMALL, "--partitions", "1", "--limits", "off", *(f"--listen=127.0.0.1:{each}" for each in listeners))))
        admin = administrator(node.start(), "ada")
        signer = sqs.Signer(sqs.signing_key(admin))
        queue = sqs.Request(small_sqs, signer, "CreateQueue", {"QueueName": "jobs"}).send().json
        settle(node)

        def send_message(port, size):
            return bytes(sqs.Request(port, signer, "SendMessage", {**queue, "MessageBody": "x" * size}))

        def publish(size):
            return encode(admin, "POST", "/v1/topics/jobs/messages", '{"messages":[{"body":1}]}'.ljust(size))

        stack.enter_context(node.frozen())
        fill_write_queue(stack, admin)
        allowed = refusals_before_close(small, publish(LARGE - 1), 2000)
        assert 0 < allowed <= 1201  # fewer under a CPU quota
        more = allowed + 1
        assert refusals_before_close(small_sqs, send_message(small_sqs, 200), more) == allowed
        assert refusals_before_close(large, publish(LARGE), more) == more
        assert refusals_before_close(large_sqs, send_message(large_sqs, LARGE), more) == more
        assert refusals_before_close(hashing, encode(admin, "PUT", "/v1/users/me/password", "{}"), more) == more
