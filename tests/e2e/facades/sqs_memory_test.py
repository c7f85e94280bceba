"""A large SQS body takes its account's share of memory, not that of its address."""
import contextlib
import socket
import time

from explorer.encoding import encode
from explorer.operations import Operation, Request
from harness import Node
from harness.ports import free_ports
from harness.settings import SLOW
from open_requests import BODY, SMALL, await_waiting, finish, publisher, use_up_share


def test_a_body_waits_for_its_account_once_the_key_has_signed_from_that_address():
    def begin(source, padding):
        message = encode(Request(Operation("sqs", "POST", "ListQueues"), body="{}" + " " * padding), key, time.time())
        sock = socket.create_connection(("127.0.0.1", port), 60 * SLOW, (source, 0))
        lines = ["POST / HTTP/1.1", f"Content-Length: {len(message.body)}", *map(": ".join, message.headers.items())]
        sock.sendall("\r\n".join([*lines, "", ""]).encode())
        return sock, message.body

    port, = free_ports(1)
    flags = "--queue-target-ms", "60000", "--listen", f"127.0.0.1:{port},facade=sqs"
    with contextlib.closing(Node(*SMALL, *flags)) as node:
        ada = publisher(node.start(), "ada")
        key = ada.post("/v1/api-keys", {"name": "key", "signing": True}).json
        assert finish(*begin("127.0.0.1", 0)).status == 200
        slow = use_up_share(node, ada)
        waiting = begin("127.0.0.1", len(BODY))
        await_waiting(node, "upload", 1)
        assert finish(*begin("127.0.0.2", len(BODY))).status == 200
        for sock in slow:
            sock.close()
        assert finish(*waiting).status == 200
