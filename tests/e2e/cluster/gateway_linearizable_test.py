"""Reads at gateways are linearizable, also while the leader of their partition dies.

One writer counts a register up, so a history is linearizable exactly if no read returns a count that was not yet being
written, or less than an operation that ended before the read began.
"""
import bisect
import concurrent.futures
import itertools
import threading
import time
from typing import NamedTuple

import pytest

import belfry  # noqa: F401
from harness import Cluster, free_ports

pytestmark = [pytest.mark.failover, pytest.mark.needs("time")]

GATEWAYS = (3, 4)
WRITES_EACH_PHASE = 40


class Operation(NamedTuple):
    what: str
    start: float
    end: float
    count: int


def violations(writes, reads):
    ended = sorted(writes + reads, key=lambda operation: operation.end)
    ends = [operation.end for operation in ended]
    highest = [0, *itertools.accumulate((operation.count for operation in ended), max)]
    starts = [write.start for write in writes]
    found = []
    for read in reads:
        least, most = highest[bisect.bisect_left(ends, read.start)], bisect.bisect_right(starts, read.end)
        if not least <= read.count <= most:
            found.append(f"{read.what} returned {read.count}, expected {least} to {most}")
    return found


@pytest.mark.parametrize("reads, wrong", [
    ([(0, 1, 0), (2, 3, 0), (2, 4, 1), (7, 8, 1)], 0),
    ([(7, 8, 0)], 1),  # stale
    ([(0, 0.5, 1)], 1),  # from the future
    ([(2, 3, 1), (4, 5, 0)], 1),  # goes back during the write
])
def test_the_check_finds_violations(reads, wrong):
    assert len(violations([Operation("write", 1, 6, 1)], [Operation("read", *read) for read in reads])) == wrong


class Register:
    """A count in one JSON member, and the requests that read it."""

    def __init__(self, path, member, read_paths):
        self.path, self.member, self.read_paths = path, member, read_paths
        self.writes, self.reads = [], []

    def write(self, client):
        count, start = len(self.writes) + 1, time.monotonic()
        response = client.patch(self.path, {self.member: str(count)})
        assert response.status == 200, response.text
        self.writes.append(Operation("write", start, time.monotonic(), count))

    def read(self, client):
        for path in self.read_paths:
            start = time.monotonic()
            response = client.get(path)
            assert response.status == 200, f"{path}: {response.text}"
            record, = response.json.get("items", [response.json])
            self.reads.append(Operation(path, start, time.monotonic(), int(record[self.member])))


@pytest.fixture
def cluster():
    """Three ordinary nodes and two gateways."""
    with Cluster(3, "--workers", "1", "--partitions", "2") as started:
        join = started.nodes[0].flags[1]
        for _ in GATEWAYS:
            port, peer_port = free_ports(2)
            node = started.new_node("--gateway", "--join", f"{join},127.0.0.1:{peer_port}", "--workers", "1")
            node.port, node.listen, node.peer_listen = port, f"127.0.0.1:{port}", f"127.0.0.1:{peer_port}"
            started.nodes.append(node)
        started.start()
        yield started


def test_reads_at_gateways_are_linearizable_while_the_leader_dies(cluster):
    ada = cluster.signup(GATEWAYS[0], "ada")
    assert ada.patch("/v1/users/me", {"first_name": "0"}).status == 200
    reminder = "/v1/reminders/" + ada.post("/v1/reminders", {"title": "0"}).json["id"]
    # A query that travels to the leader, a procedure on remote rows, and a list over all partitions.
    registers = [Register("/v1/users/me", "first_name", ["/v1/users/me", "/v1/users/ada"]),
                 Register(reminder, "title", [reminder, "/v1/reminders"])]
    partition = int(ada.user["id"].replace("-", "")[13:16], 16)
    done = threading.Event()

    def read(gateway):
        client = cluster.at(gateway, ada)
        while not done.is_set():
            for register in registers:
                register.read(client)

    def write(nodes):
        clients = [cluster.at(node, ada) for node in nodes]
        for client in itertools.islice(itertools.cycle(clients), WRITES_EACH_PHASE):
            for register in registers:
                register.write(client)
            for register in registers:  # so that each write is followed by a read, however the threads are scheduled
                register.read(clients[0])

    with concurrent.futures.ThreadPoolExecutor(len(GATEWAYS) + 1) as pool:
        readers = [pool.submit(read, gateway) for gateway in GATEWAYS]
        try:
            write([*GATEWAYS, 0, 1, 2])
            leader = cluster.leader(partition)
            before = len(registers[0].writes)
            writer = pool.submit(write, [*GATEWAYS, (leader + 1) % 3])
            cluster.wait("the writer has begun", lambda: writer.done() or len(registers[0].writes) > before + 2)
            cluster.kill(leader)
            writer.result()
            write(GATEWAYS)
        finally:
            done.set()
        for reader in readers:
            reader.result()
    for register in registers:
        assert violations(register.writes, register.reads) == []
