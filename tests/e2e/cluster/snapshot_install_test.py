"""A snapshot install keeps the log that its receiver needs afterwards, however much is written meanwhile."""
import contextlib
import re
import select
import socket
import threading
import time

import pytest

from comparisons import assert_never_differed, wait_compared
from harness import Node, free_ports, wait

pytestmark = [pytest.mark.release, pytest.mark.needs("time")]
FLAGS = ("--partitions", "1", "--workers", "1", "--log-segment-mib", "4", "--log-keep-mib", "0",
         "--checkpoint-interval-ms", "100")
MIB = 1 << 20
DRIP_S, DRIP_BYTES = 8, 320_000  # one chunk; a sender gives up on a receiver that is silent for 20 s


class Valve(threading.Thread):
    """Stands before a peer port. After `limit` bytes it buffers what comes and only drips, until `opened` is set."""

    def __init__(self, port, target, limit):
        super().__init__()
        self.listener, self.target, self.limit = socket.create_server(("127.0.0.1", port)), target, limit
        self.partners, self.buffered, self.opened, self.closing = {}, [], False, False
        self.start()

    def accept(self):
        client, _ = self.listener.accept()
        try:
            server = socket.create_connection(("127.0.0.1", self.target))
        except ConnectionError:
            client.close()
            return
        self.partners.update({client: server, server: client})

    def relay(self, end):
        with contextlib.suppress(ConnectionError):
            if data := end.recv(65536):
                self.buffered.append((self.partners[end], data))
                return
        self.partners.pop(self.partners[end]).close()
        self.partners.pop(end).close()

    def run(self):
        dripped = time.monotonic()
        while not self.closing:
            if self.limit > 0:
                dripped = time.monotonic()
            elif time.monotonic() - dripped > DRIP_S:
                self.limit = DRIP_BYTES
            ends, poll = {end.fileno(): end for end in (self.listener, *self.partners)}, select.poll()
            for number in ends:
                poll.register(number, select.POLLIN)
            for end in (ends[number] for number, _ in poll.poll(20)):
                if end is self.listener:
                    self.accept()
                elif end in self.partners:
                    self.relay(end)
            while self.buffered and (self.opened or self.limit > 0):
                end, data = self.buffered.pop(0)
                self.limit -= len(data)
                with contextlib.suppress(OSError):
                    end.sendall(data)

    def close(self):
        self.closing = True
        self.join()
        for end in (self.listener, *self.partners):
            end.close()


def write_and_truncate(node, user, mib):
    """Writes that much, and waits until the node has dropped what it may drop of its log."""
    for _ in range(mib * MIB // 60000):
        assert user.post("/v1/reminders", {"title": "large", "content": "x" * 60000}).status == 201
    points = node.metric("belfry_checkpoints_total")

    def has_checkpointed():
        assert user.post("/v1/reminders", {"title": "small"}).status == 201
        return node.metric("belfry_checkpoints_total") >= points + 5
    wait("five more checkpoints", has_checkpointed)


def installs(node):
    return len(re.findall(r"partition 1: to [0-9a-f]{16}, as of entry", node.log_text()))


def test_replica_catches_up_with_one_snapshot_although_the_log_moves_on():
    leader_port, valve_port, replica_port = free_ports(3)
    with contextlib.ExitStack() as stack:
        leader = stack.enter_context(contextlib.closing(Node(*FLAGS)))
        leader.peer_listen = f"127.0.0.1:{leader_port}"
        leader.flags += ["--join", leader.peer_listen]
        user = leader.start().signup("ada")
        write_and_truncate(leader, user, 6)
        wait("the first segment is dropped", lambda: leader.metric("belfry_log_segments") == 1)

        valve = stack.enter_context(contextlib.closing(Valve(valve_port, replica_port, limit=MIB)))
        replica = Node(*leader.flags, "--advertise", f"127.0.0.1:{valve_port}")
        stack.enter_context(contextlib.closing(replica))
        replica.peer_listen = f"127.0.0.1:{replica_port}"
        replica.launch()
        wait("the install is under way", lambda: valve.limit <= 0)
        write_and_truncate(leader, user, 4)
        assert leader.metric("belfry_log_segments") >= 2
        valve.opened = True

        def is_released():
            assert user.post("/v1/reminders", {"title": "steady"}).status == 201
            return leader.metric("belfry_log_segments") == 1
        wait("the replica has caught up, and the log is dropped", is_released)
        assert installs(leader) == 1
        wait("the replica is ready", replica.wait_until_ready(0, 30).is_ready)
        wait_compared([leader, replica], (0, 1), copies=2)
        assert_never_differed([leader, replica])
