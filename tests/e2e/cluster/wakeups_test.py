"""A message wakes one consumer of a group, and none waits beside a ready job. Strangers cost a listener nothing.

The suite runs in virtual time, where a sleep lets the nodes finish all that they have to do.
"""
import contextlib
import itertools
import json
import re
import socket
import statistics
import time

import pytest

from chat_users import Community, User
from events import Stream, reset
from harness import Cluster, free_ports, wait
from harness.bulk import post_all
from harness.gateway import GatewayNode
from harness.hooks import advance
from releases import LAST_RELEASE, release_binary
from sqs import Request, Signer, signing_key
from ws import Socket

pytestmark = pytest.mark.needs("simulation")
SHARDS = 8
FLAGS = ("--workers", "1", "--limits", "off")
WAYS = ("poll", "stream", "socket", "sqs", "beanstalkd")
MOMENT_S = 0.08  # far less than a line waits for a stuck consumer

numbers = itertools.count()


@pytest.fixture
def stack():
    with contextlib.ExitStack() as opened:
        yield opened


@pytest.fixture(scope="module")
def gateway():
    ports = dict(zip(("sqs", "beanstalkd"), free_ports(2)))
    listeners = [word for name, port in ports.items() for word in ("--listen", f"127.0.0.1:{port},facade={name}")]
    with contextlib.closing(GatewayNode(*FLAGS, "--partitions", str(SHARDS), *listeners)) as node:
        node.start()
        node.ports = ports
        wait("both nodes have searched for an administrator",
             lambda: node.log_text().count("no administrator yet") == 2)
        yield node


def rows_fetched(node, action):
    before = node.metric("belfry_remote_rows_total")
    action()
    return node.metric("belfry_remote_rows_total") - before


# ---- consumers ----

class Jobs:
    """A topic with one group, and consumers that take one job at a time."""

    def __init__(self, stack, node, way, shards=SHARDS):
        self.stack, self.way, self.user, self.consumers = stack, way, User(node), []
        self.name = f"topic{next(numbers)}"
        self.path = "/topics/" + self.name
        self.group = f"{self.path}/groups/{way if way in ('sqs', 'beanstalkd') else 'g'}"
        self.signer = Signer(signing_key(self.user.client)) if way == "sqs" else None
        self.user.call(201, "PUT", self.path, {"partitions": shards, "visibility_ms": 600_000, "consume": ["*"]})
        self.publish(20 * shards)  # the first delivery of a shard reads the other shards too
        while received := self.user.call(200, "POST", self.group + "/receive", {"max": 1000})["messages"]:
            self.user.call(200, "POST", self.group + "/ack", {"receipts": [one["receipt"] for one in received]})

    def add(self, node, count):
        self.consumers += [Consumer(self, node) for _ in range(count)]
        time.sleep(MOMENT_S)

    def publish(self, count=1):
        bodies = [f"job={next(numbers)}=" for _ in range(count)]
        self.user.call(201, "POST", self.path + "/messages", {"messages": [{"body": b, "key": b} for b in bodies]})
        return sorted(bodies)

    def taken(self, within_s=MOMENT_S):
        time.sleep(within_s)
        return sorted(job for consumer in self.consumers for job in consumer.read())

    def busy(self):
        return [consumer for consumer in self.consumers if consumer.delivery]

    def run(self, count):
        for _ in range(count):
            assert self.publish() == self.taken()
            self.busy()[0].finish()
            time.sleep(MOMENT_S)


class Consumer:
    def __init__(self, jobs, node):
        self.jobs, self.delivery, self.request = jobs, "", b""
        token, source = jobs.user.client.token, jobs.group + "/stream?credit=1"
        head = f"HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {token}\r\n"
        port = node.ports[jobs.way] if jobs.way in ("sqs", "beanstalkd") else node.port
        if jobs.way == "socket":
            client = Socket(port, token=token)
            client.say(id=1, type="subscribe", source=source[1:])
            self.socket = client.socket
        else:
            self.socket = socket.create_connection(("127.0.0.1", port))
        if jobs.way == "stream":
            self.socket.sendall(f"GET /v1{source} {head}\r\n".encode())
        elif jobs.way == "poll":
            body = json.dumps({"wait_ms": 60_000})
            self.request = (f"POST /v1{jobs.group}/receive {head}Content-Type: application/json\r\n"
                            f"Content-Length: {len(body)}\r\n\r\n{body}").encode()
        elif jobs.way == "sqs":
            body = {"QueueUrl": f"http://127.0.0.1:{port}/000000000000/{jobs.name}", "WaitTimeSeconds": 20}
            self.request = bytes(Request(port, jobs.signer, "ReceiveMessage", body))
        elif jobs.way == "beanstalkd":
            self.socket.sendall(f"watch {jobs.name}\r\nignore default\r\n".encode())
            self.request = b"reserve\r\n"
        if self.request:
            self.socket.sendall(self.request)
        self.socket.setblocking(False)
        jobs.stack.callback(self.close)

    def text(self):
        data = b""
        with contextlib.suppress(BlockingIOError):
            while part := self.socket.recv(65536):
                data += part
        return data.decode("latin-1")

    def read(self):
        text = self.text()
        jobs = set(re.findall(r"job=\d+=", text))
        if jobs:
            self.delivery = text
        return jobs

    def finish(self):
        """Gets ready for the next job."""
        if self.request:
            self.socket.sendall(self.request)
        else:
            receipts = re.findall(r'"receipt":"([^"]+)"', self.delivery)
            self.jobs.user.call(200, "POST", self.jobs.group + "/ack", {"receipts": receipts})
        self.delivery = ""

    def close(self):
        self.socket.close()


@pytest.fixture
def jobs_of(gateway):
    with contextlib.ExitStack() as opened:
        yield lambda way, shards=SHARDS: Jobs(opened, gateway.storage, way, shards)
    time.sleep(1.2)  # the gateway returns the jobs of closed streams, twice


@pytest.mark.parametrize("fields", [{}, {"priority": 1}])
def test_a_shard_does_not_get_the_turns_of_the_empty_ones_before_it(jobs_of, fields):
    jobs = jobs_of("poll")

    def publish(keys):
        messages = [{"body": 0, "key": key, **fields} for key in keys]
        return jobs.user.call(201, "POST", jobs.path + "/messages", {"messages": messages})["ids"]
    keys = list(map(str, range(1000)))
    neighbours = [key for key, name in zip(keys, publish(keys)) if name[0] in "12"]
    jobs.user.call(200, "POST", jobs.path + "/purge", {})
    publish(neighbours)
    taken = [jobs.user.call(200, "POST", jobs.group + "/receive", {})["messages"][0]["id"][0] for _ in range(120)]
    assert 28 < taken.count("2") < 92  # six standard deviations; one turn in eight would be 15


@pytest.mark.parametrize("way", WAYS)
def test_ten_times_the_consumers_cost_at_most_twice_the_rows(gateway, jobs_of, way):
    jobs = jobs_of(way)
    jobs.add(gateway, 2)
    few = rows_fetched(gateway, lambda: jobs.run(4))
    jobs.add(gateway, 18)
    many = rows_fetched(gateway, lambda: jobs.run(4))
    assert 0 < many <= 2 * few
    assert jobs.publish(20) == jobs.taken(2 * MOMENT_S)


def test_a_wake_names_its_shard(gateway, jobs_of):
    def rows(shards):
        jobs = jobs_of("poll", shards)
        jobs.add(gateway, 2)
        return rows_fetched(gateway, lambda: (jobs.publish(), jobs.taken()))

    assert 0 < rows(SHARDS) <= rows(2) + 2


@pytest.mark.parametrize("acknowledges", (False, True))
def test_an_empty_long_poll_fetches_all_shards_once(gateway, jobs_of, acknowledges):
    jobs, round_trips = jobs_of("poll"), []
    with contextlib.closing(gateway.client()) as client:
        client.token = jobs.user.client.token
        for _ in range(7):  # an unrelated commit can make a receive check again
            jobs.publish()
            job, = client.post(f"/v1{jobs.group}/receive", {}).json["messages"]
            body = {"wait_ms": 50} | ({"ack": [job["receipt"]]} if acknowledges else {})
            client.post(f"/v1{jobs.group}/receive", {"wait_ms": 50})  # a new subscription wakes its watches
            before = gateway.metric("belfry_peer_round_trips_total")
            assert client.post(f"/v1{jobs.group}/receive", body).json["messages"] == []
            round_trips.append(gateway.metric("belfry_peer_round_trips_total") - before)
    # With a receipt: the settings, the command, the next shard, and all others.
    assert statistics.median(round_trips) <= (4 if acknowledges else 1)


def test_an_acknowledgement_wakes_its_own_stream(gateway, jobs_of):
    def finish_some():
        for consumer in jobs.consumers[-2:]:
            consumer.finish()
            assert len(jobs.taken()) == 1 and consumer.delivery

    jobs, rows = jobs_of("stream", 1), []
    jobs.publish(40)
    for count in (2, 18):
        jobs.add(gateway, count)
        assert len(jobs.taken(0.6)) == count
        rows.append(rows_fetched(gateway, finish_some))
    assert rows[1] <= 2 * rows[0]


@pytest.mark.parametrize("way", ("poll", "stream"))
@pytest.mark.parametrize("is_remote", (False, True))
def test_the_turn_passes_consumers_that_leave_or_are_held(gateway, jobs_of, way, is_remote):
    jobs = jobs_of(way, 1)
    jobs.add(gateway if is_remote else gateway.storage, 8)
    reset(jobs.consumers.pop(0))
    jobs.consumers.pop(0).close()
    assert jobs.taken() == []
    assert jobs.publish() == jobs.taken()
    jobs.user.call(204, "POST", jobs.group + "/pause", {"duration_ms": 300})
    paused = jobs.publish(2)
    assert (jobs.taken(), jobs.taken(0.4)) == ([], paused)
    jobs.user.call(200, "PUT", jobs.group, {"max_in_flight": 4})
    limited, first = jobs.publish(3), jobs.taken()
    jobs.user.call(200, "PUT", jobs.group, {"max_in_flight": 6})
    assert len(first) == 1 and sorted(first + jobs.taken()) == limited


def test_streams_without_credit_notice_a_seek_and_a_deletion(gateway, jobs_of):
    jobs = jobs_of("stream", 1)
    jobs.add(gateway, 12)
    assert jobs.publish(12) == jobs.taken(0.6)
    jobs.user.call(204, "POST", jobs.group + "/seek", {"to": "end"})
    assert jobs.publish(12) == jobs.taken(2 * MOMENT_S)
    jobs.user.call(204, "DELETE", jobs.path)
    time.sleep(2 * MOMENT_S)
    assert all("stream.end" in consumer.text() for consumer in jobs.consumers)


def test_a_socket_closes_with_several_subscriptions_in_one_line(gateway, jobs_of):
    jobs = jobs_of("socket", 1)
    with contextlib.closing(Socket(gateway.port, token=jobs.user.client.token)) as client:
        for credit in (1, 2):
            assert client.ask(type="subscribe", source=f"{jobs.group[1:]}/stream?credit={credit}")["type"] == "ok"
        published = jobs.publish(4)
        time.sleep(0.6)
    jobs.add(gateway, 4)
    assert jobs.taken(3) == published


# ---- listeners ----

def listen(stack, node, user, channels, cursor=None):
    stream = Stream(node.port, user.client.token, "?channels=" + ",".join(channels), cursor)
    stack.callback(stream.close)
    return stream


def test_strangers_add_no_rows_for_a_listener_that_waits_or_resumes(gateway, stack):
    def rows(strangers):
        def hear():
            post_all(ada.client, f"/v1/channels/{loud}/messages", [{"text": "noise"}] * strangers)
            assert ada.say(quiet, "live")["id"] == stream.next().data["id"]

        def resume():
            assert listen(stack, gateway, ada, [quiet], cursor).next().data["text"] == "live"
            time.sleep(MOMENT_S)

        ada.say(quiet, "first")
        cursor = stream.next().id
        time.sleep(MOMENT_S)
        return rows_fetched(gateway, hear), rows_fetched(gateway, resume)

    ada = User(gateway.storage)
    community = Community(ada)
    quiet, loud = community.general, community.channel("loud")
    stream = listen(stack, gateway, ada, [quiet])
    few, many = rows(30), rows(600)
    assert many[0] == few[0] and many[1] <= few[1] + 10


def test_an_idle_listener_gets_a_fresh_position_without_the_strangers_rows(gateway, stack):
    def await_position():
        event = stream.next(timeout=20)
        assert event.name == "stream.position"
        assert event.id.split(".")[1] == ada.get(f"/channels/{loud}/messages?limit=1")["position"]

    ada = User(gateway.storage)
    community = Community(ada)
    loud = community.channel("loud")
    stream = listen(stack, gateway, ada, [community.general])
    post_all(ada.client, f"/v1/channels/{loud}/messages", [{"text": "noise"}] * 200)
    advance(gateway, minutes=1)
    assert rows_fetched(gateway, await_position) < 20


# ---- failovers and upgrades ----

@pytest.mark.failover
@pytest.mark.parametrize("release", (None, pytest.param(LAST_RELEASE, marks=pytest.mark.needs("history"))))
def test_nothing_is_lost_or_left_waiting_while_the_leaders_change(stack, release):
    """Each data node is killed in turn. With a release, it comes back upgraded."""
    def work():
        sent = [ada.say(channel, "hello")["id"] for channel in channels * 2]
        assert [stream.next().data["id"] for _ in sent] == sent
        for jobs in topics:
            published, taken = jobs.publish(3), []
            wait("all jobs are delivered", lambda: taken.extend(jobs.taken()) or sorted(taken) == published, 3)
            for consumer in jobs.busy():
                consumer.finish()

    cluster = stack.enter_context(Cluster(4, *FLAGS, "--partitions", "2", start=False))
    *holders, entry = cluster.nodes
    entry.flags.append("--gateway")
    for node in holders:
        node.binary = release and release_binary(release)
    cluster.start()
    cluster.wait("the gateway holds no data", lambda: entry.metric("belfry_partitions_held") == 0)
    ada = User(entry)
    community = Community(ada)
    channels = [community.general, community.channel("other")]
    stream = listen(stack, entry, ada, channels)
    topics = [Jobs(stack, entry, way, 2) for way in ("poll", "stream")]
    for jobs in topics:
        jobs.add(entry, 3)
    work()
    for i, node in enumerate(holders):
        cluster.kill(i)
        work()
        node.binary = None
        cluster.start()
    cluster.wait_upgraded()
    work()
    work()
