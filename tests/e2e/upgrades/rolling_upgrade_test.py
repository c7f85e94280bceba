"""A cluster of the last release, built from git history, is upgraded to this build node by node under load."""
import contextlib
import http.client
import itertools
import threading
import unittest
from pathlib import Path

import pytest

from belfry import BINARY, wait_until
from calls import Caller, channel_at
from cluster import Cluster
from comparisons import COMPARISONS, assert_never_differed, wait_compared
from events import Stream
from harness import client as harness_client
from harness.cli import operate
from make_sharded import settled_layout
from presence_listener import Listener
from releases import LAST_RELEASE, ROOT, Fixture, release_binary
from replay import Replay
from scenario import Scenario, features
from ws import Socket

pytestmark = [pytest.mark.release, pytest.mark.needs("history"), pytest.mark.real_time("calls use UDP")]
UNAVAILABLE = ("no_quorum", "overloaded", "shutting_down")


class Abandoned(Exception):
    """The test has failed, and the writer's node may never come back."""


class Writer(threading.Thread):
    """A client of one node. It repeats each write until it is acknowledged, in a way that stores it once."""

    def __init__(self, node, name):
        """Each has its own account, community and topic, and the topic spans four partitions."""
        super().__init__(daemon=True)
        self.client, self.topic = node.signup(name), "/v1/topics/" + name
        space = self.client.post("/v1/spaces", {"name": name}).json["id"]
        self.channel = self.client.post(f"/v1/spaces/{space}/channels", {"name": "load"}).json["id"]
        assert self.client.put(self.topic, {"partitions": 4, "dedup_window_ms": 3_600_000}).status == 201
        self.stopping, self.abandoned = threading.Event(), False
        self.files = {}  # of each finished round: its name -> the id of its file

    def write(self, path, body, key=None, **options):
        def acknowledged():
            if self.abandoned:
                raise Abandoned
            try:
                response = self.client.post(path, body, headers={"Idempotency-Key": key} if key else None, **options)
            except (OSError, http.client.HTTPException):  # the node is being restarted
                return None
            if response.status == 504 or (response.status == 503 and response.code in UNAVAILABLE):
                return None
            assert response.status in (200, 201), f"POST {path}: {response.status} {response.text}"
            return response
        return wait_until("POST " + path + " is acknowledged", acknowledged, timeout=60, interval=0.05).json

    def run(self):
        with contextlib.suppress(Abandoned):
            self.write_rounds()

    def write_rounds(self):
        for count in itertools.count():
            name = f"{self.client.port}-{count}"
            self.write("/v1/reminders", {"title": name}, name)
            self.write(self.topic + "/messages", {"messages": [{"body": name, "dedup_id": name}]})
            file = self.write(f"/v1/files?channel={self.channel}&name={name}", name.encode(), name, raw=True)["id"]
            self.write(f"/v1/channels/{self.channel}/messages", {"text": name, "nonce": name, "files": [file]})
            self.files[name] = file
            if self.stopping.wait(0.2):  # paces the load
                return


def items(client, path):
    return client.items(path + "?limit=100")


def run_features(scenario, version):
    """Without the requests that need flags of their own."""
    for feature in features():
        if feature.__package__ == f"version{version}" and not hasattr(feature, "FLAGS"):
            feature.run(scenario)


class UpgradeTest(unittest.TestCase):
    """A cluster of the release, with a writer at each node."""

    def start(self, count, *flags):
        self.old_binary = release_binary(LAST_RELEASE)
        # Responses of the release need not fit this build's OpenAPI description.
        self.addCleanup(harness_client.observers.extend, harness_client.observers[:])
        harness_client.observers.clear()

        self.cluster = self.enterContext(Cluster(count, *flags, start=False))
        self.nodes = self.cluster.nodes
        for node in self.nodes:
            node.binary = self.old_binary
        self.cluster.start()

    def start_writers(self):
        self.users = [self.nodes[0].signup(f"user{i}") for i in range(3)]
        owner = self.users[0]
        self.space = owner.post("/v1/spaces", {"name": "Load", "public": True}).json["id"]
        for user in self.users[1:]:
            self.assertLess(user.post(f"/v1/spaces/{self.space}/join").status, 300)
        self.writers = [Writer(node, f"writer{i}") for i, node in enumerate(self.nodes)]
        self.addCleanup(self.stop_writers, abandon=True)
        for writer in self.writers:
            writer.start()

    def stop_writers(self, abandon=False):
        for writer in self.writers:
            writer.abandoned = abandon
            writer.stopping.set()
        for writer in self.writers:
            writer.join()

    def at(self, i):
        """User i at node i."""
        return self.cluster.at(i, self.users[i])

    def new_channel(self, name):
        return self.at(0).post(f"/v1/spaces/{self.space}/channels", {"name": name}).json["id"]

    def wait_for_writes(self):
        """Until each node has acknowledged two more rounds."""
        goals = [(writer, len(writer.files) + 2) for writer in self.writers]
        self.cluster.wait("writes at each node", lambda: all(len(writer.files) >= goal for writer, goal in goals))

    def restart(self, i, binary, *flags, while_stopped=lambda node: None):
        node = self.nodes[i]
        self.wait_for_writes()
        node.stop()
        while_stopped(node)
        node.binary = binary
        node.launch(*flags)
        self.cluster.wait_ready(i)
        old = sum(node.binary == self.old_binary for node in self.nodes)
        self.cluster.wait(f"{old} nodes are listed as {LAST_RELEASE}",
                          lambda: operate(self.nodes[0], "nodes").count(f" {LAST_RELEASE}") == old)

    def finish(self):
        self.cluster.wait_upgraded()
        self.wait_for_writes()
        self.stop_writers()
        for writer in self.writers:
            self.check_writes(writer)
        print(4 * sum(len(writer.files) for writer in self.writers), "acknowledged writes are there, each once")
        wait_compared(self.nodes, range(len(self.nodes[0].metrics().samples(COMPARISONS))))
        self.cluster.stop_all()
        assert_never_differed(self.nodes)
        for node in self.nodes:
            self.assertNotRegex(node.log_text(),
                                "damage|begins anew|is corrupt|corruption detected|a corrupt |CHECK failed")
            self.assertRegex(operate(node, "verify"), "^whole\n")

    def check_live_events(self):
        """Each user is at another node, and sees the others come online, type and write."""
        channel, ids = self.new_channel("live"), [user.user["id"] for user in self.users]
        with contextlib.ExitStack() as stack:
            listeners, streams = [], []
            for node, user in zip(self.nodes, self.users):
                listeners.append(Listener(node, user, space=self.space, users=ids, channels=channel))
                stack.callback(listeners[-1].socket.close)
                streams.append(stack.enter_context(contextlib.closing(
                    Stream(node.port, user.token, "?channels=" + channel))))
            for listener in listeners:
                listener.until(lambda heard: all(heard.states.get(user) == "online" for user in ids), 30)
            for i, user in enumerate(self.users):
                with contextlib.closing(Socket(self.nodes[i].port, token=user.token)) as typist:
                    self.assertEqual(typist.ask(type="typing", channel=channel)["type"], "ok")
                    for listener in listeners[:i] + listeners[i + 1:]:
                        listener.until(lambda heard: f"user{i}" in heard.typing.get(channel, []), 30)
                self.assertEqual(self.at(i).post(f"/v1/channels/{channel}/messages", {"text": f"at {i}"}).status, 201)
                for stream in streams:
                    event = next(event for event in iter(stream.next, None) if event.name == "message.created")
                    self.assertEqual(event.data["text"], f"at {i}")

    def check_calls(self):
        """A user at the new node calls one at an old node. The call's host is the new node, then an old one."""
        for host in (0, 2):
            channel = channel_at(self, self.nodes, host, self.space, self.at(0), self.users[1])
            first, second = (Caller(self, self.nodes[i].port, self.users[i].token, channel) for i in (0, 1))
            first.speak(audio=True)
            first.sees("user0")
            second.speak()
            first.take_offer()
            self.assertIn(first.fingerprint, second.take_offer())
            self.assertIn(second.fingerprint, first.take_offer())
            self.assertTrue(second.sees("user0", "user1")["user0"]["audio"])
            (one,), (other,) = first.ports.values(), second.ports.values()
            one.ask(), other.ask()
            for sender, receiver in ((one, other), (other, one)):
                packet = b"\x80" + bytes(range(99))
                self.assertEqual(sender.reach(receiver, packet), (packet, receiver.port))
            self.assertEqual(second.say("leave"), "ok")
            first.kept.clear()
            first.sees("user0")
            first.socket.close()
            second.socket.close()

    def check_writes(self, writer):
        """Each acknowledged write is there, once."""
        files = writer.files
        for node in self.nodes:
            client = node.client(writer.client.token)
            self.assertEqual(sorted(item["title"] for item in items(client, "/v1/reminders")), sorted(files))
            messages = items(client, f"/v1/channels/{writer.channel}/messages")
            self.assertEqual(sorted((item["text"], item["files"][0]["id"]) for item in messages), sorted(files.items()))
            for name, file in files.items():
                self.assertEqual(client.get("/v1/files/" + file).text, name)
        received = []
        while batch := client.post(writer.topic + "/groups/g/receive", {"max": 1000}).json["messages"]:
            received += [message["body"] for message in batch]
        self.assertEqual(sorted(received), sorted(files))


class RollingUpgrade(UpgradeTest):
    def test_three_nodes(self):
        version = Fixture(ROOT / "tests/fixtures" / LAST_RELEASE).version

        def check_rows(node):
            """It has applied entries that this build wrote, and must have got this build's rows."""
            self.assertEqual(Replay(Path(node.data), version).differences(), [])

        def upgrade(i, *flags, **options):
            self.restart(i, BINARY, *flags, **options)
            self.cluster.wait("each node leads two partitions", lambda: self.cluster.wait_led(6) == [2, 2, 2])

        self.start(3, "--partitions", "5", "--workers", "2")
        self.start_writers()
        with contextlib.closing(Scenario(self.nodes[0])) as scenario:
            upgrade(0, *scenario.flags)
            scenario.run()  # this build encodes every kind of command, and the release applies it
            scenario.run_version_2()
            for later in range(3, version + 1):
                run_features(scenario, later)
        self.check_live_events()
        self.check_calls()
        upgrade(1, while_stopped=check_rows)
        upgrade(2, while_stopped=check_rows)
        self.finish()

    def test_a_sharded_cluster(self):
        """No node holds all partitions, so each release serves remote reads, files and events to the other."""
        self.start(6, "--partitions", "4", "--workers", "1", "--replace-after-s", "3600")
        layout = settled_layout(self.cluster)
        self.start_writers()
        self.restart(0, BINARY)
        self.restart(0, self.old_binary)  # a rollback
        for i in range(6):
            self.restart(i, BINARY)
            if i == 1:
                self.check_live_events()
            self.check_latest_writes()
        self.assertEqual(settled_layout(self.cluster), layout)
        self.finish()

    def check_latest_writes(self):
        """Each node serves the last file that each writer got acknowledged."""
        for writer, node in itertools.product(self.writers, self.nodes):
            name, file = writer.files.copy().popitem()
            with contextlib.closing(node.client(writer.client.token)) as client:
                self.assertEqual(client.get("/v1/files/" + file).text, name)
