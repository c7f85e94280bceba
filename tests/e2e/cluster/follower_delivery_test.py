"""A waiting consumer shares the sync of a publish, also where that is forwarded. The suite runs in virtual time."""
import contextlib
import itertools
import json
import socket
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import Client, settings
from harness.client import expect
from rig.simulation.lab import SimulatedLab
from rig.workloads.sqs_fifo import signed_headers

pytestmark = [pytest.mark.release, pytest.mark.needs("simulation")]

SYNC_S, SETTLE_S, TIMEOUT_S = 0.02, 0.08, 2
HINTS_PORT, SQS_PORT, BEANSTALKD_PORT = 8090, 9324, 11300
WAYS = ("poll", "sqs", "beanstalkd")
numbers = itertools.count()


class Lab(SimulatedLab):
    def build_machine(self, number, zone):
        machine = super().build_machine(number, zone)
        for port, option in ((HINTS_PORT, f"url=http://{machine.host}"), (SQS_PORT, "facade=sqs"),
                             (BEANSTALKD_PORT, "facade=beanstalkd")):
            machine.own_flags += ["--listen", f"{machine.host}:{port},{option}"]
        return machine


@pytest.fixture(scope="module")
def nodes():
    flags = ["--partitions", "1", "--workers", "1", "--limits", "off", "--log-segment-mib", "4"]
    with contextlib.closing(Lab(settings.BINARY, flags, None, True, 1)) as lab:
        lab.found(3)
        lab.wait_healthy()
        time.sleep(6)  # until leaderships are spread
        for member in lab.members:
            member.disk.impair(sync_extra_s=SYNC_S)
        follower, _, leader = sorted(lab.members, key=lambda member: 1 in member.leads())
        yield {"leader": leader, "follower": follower, "gateway": lab.guests[0]}


class Topic(contextlib.ExitStack):
    """Its publisher uses one node."""

    def __init__(self, node, way):
        super().__init__()
        self.name, self.way = f"topic{next(numbers)}", way
        self.owner, self.path = node.signup(self.name), f"/v1/topics/{self.name}"
        self.group = f"{self.path}/groups/{way}"
        self.key = expect(self.owner.post("/v1/api-keys", {"name": "sqs", "signing": True}), 201)
        expect(self.owner.put(self.path, {"consume": ["*"], "visibility_ms": 3_600_000}), 201)
        expect(self.owner.put(self.group, {}), 201)

    def consumer(self, node):
        """Returns the socket of a consumer that waits."""
        if self.way == "beanstalkd":
            client = socket.create_connection((node.host, BEANSTALKD_PORT), TIMEOUT_S)
            client.sendall(f"watch {self.name}\r\n".encode())
            assert client.recv(100) == b"WATCHING 2\r\n"
            client.sendall(b"reserve\r\n")
        elif self.way == "sqs":
            body = json.dumps({"QueueUrl": self.name, "WaitTimeSeconds": 20})
            client = post(node.host, SQS_PORT, "/", signed_headers(self.key, "ReceiveMessage", body.encode()), body)
        else:
            headers = {"Host": "x", "Authorization": f"Bearer {self.owner.token}", "Content-Type": "application/json"}
            client = post(node.host, node.port, self.group + "/receive", headers, '{"wait_ms": 60000}')
        time.sleep(SETTLE_S)
        return self.enter_context(client)

    def publish(self, **fields):
        expect(self.owner.post(self.path + "/messages", {"messages": [{"body": "the job", **fields}]}), 201)

    def syncs_to_deliver(self, consumer, **fields):
        time.sleep(SETTLE_S)
        with ThreadPoolExecutor(1) as thread:
            began, published = time.monotonic(), thread.submit(self.publish, **fields)
            assert b"the job" in consumer.recv(65536)
            syncs = (time.monotonic() - began) / SYNC_S
        published.result()
        return syncs


def post(host, port, path, headers, body):
    client = socket.create_connection((host, port), TIMEOUT_S)
    head = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
    client.sendall(f"POST {path} HTTP/1.1\r\n{head}Content-Length: {len(body)}\r\n\r\n{body}".encode())
    return client


def receives(nodes):
    time.sleep(SETTLE_S)
    return nodes["leader"].metrics().total("belfry_commands_total", op="do_receive")


@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize("role", ["leader", "follower", "gateway"])
def test_a_delivery_takes_one_sync_and_one_receive(nodes, role, way):
    with Topic(nodes[role], way) as topic:
        consumers, before = [topic.consumer(nodes[role]) for _ in range(5)], receives(nodes)
        syncs = sorted(map(topic.syncs_to_deliver, consumers))
        assert syncs[2] < 2  # the median, since a background write may come between
        assert receives(nodes) - before == 5


@pytest.mark.parametrize("way", WAYS)
def test_a_follower_stops_asking_early_while_the_leader_has_consumers(nodes, way):
    with Topic(nodes["follower"], way) as topic:
        first, *others = [topic.consumer(nodes["follower"]) for _ in range(4)]
        before = receives(nodes)
        for _ in range(5):
            topic.syncs_to_deliver(topic.consumer(nodes["leader"]))
        assert receives(nodes) - before == 5 + 1
        assert topic.syncs_to_deliver(first) > 2
        assert min(map(topic.syncs_to_deliver, others)) < 2


@pytest.mark.parametrize("way", WAYS)
def test_nothing_is_leased_to_a_client_that_has_left_or_before_its_time(nodes, way):
    with Topic(nodes["follower"], way) as topic:
        topic.consumer(nodes["follower"]).close()
        assert topic.syncs_to_deliver(topic.consumer(nodes["follower"])) > 1
        assert topic.syncs_to_deliver(topic.consumer(nodes["follower"]), delay_ms=500) * SYNC_S > 0.5
        assert expect(topic.owner.get(topic.group), 200)["delivered"] == 2


@pytest.mark.parametrize("wait_ms", [0, 100])
def test_an_empty_receive_names_the_leader(nodes, wait_ms):
    topic = Topic(nodes["leader"], "poll")
    time.sleep(SETTLE_S)
    for role, node in nodes.items():
        with contextlib.closing(Client(HINTS_PORT, token=topic.owner.token, host=node.host)) as client:
            response = client.post(topic.group + "/receive", {"wait_ms": wait_ms})
        assert expect(response, 200) == {"messages": []}
        hint = None if role == "leader" else f"http://{nodes['leader'].host}"
        assert response.headers.get("X-Belfry-Leader") == hint
