"""A cluster of release 0.1.0, built from git history, is upgraded to this build node by node under load."""
import contextlib
import http.client
import itertools
import subprocess
import threading
import unittest
from pathlib import Path

import pytest

from belfry import BINARY, wait_until
from calls import Caller, channel_at
from cluster import Cluster
from events import Stream
from harness import client as harness_client
from presence_test import Listener
from replay import Replay
from scenario import Scenario, operate
from ws import Socket

RELEASE, RELEASE_COMMIT, RELEASE_VERSION = "0.1.0", "a8fdf882", 1
ROOT = Path(__file__).resolve().parents[2]
UNAVAILABLE = ("no_quorum", "overloaded", "shutting_down")


class Abandoned(Exception):
    """The test has failed, and the writer's node may never come back."""


class Writer(threading.Thread):
    """A client of one node. It repeats each write until it is acknowledged, in a way that stores it once."""

    def __init__(self, node, token, channel):
        super().__init__(daemon=True)
        self.client, self.channel = node.client(token), channel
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
            self.write("/v1/topics/load/messages", {"messages": [{"body": name, "dedup_id": name}]})
            file = self.write(f"/v1/files?channel={self.channel}&name={name}", name.encode(), name, raw=True)["id"]
            self.write(f"/v1/channels/{self.channel}/messages", {"text": name, "nonce": name, "files": [file]})
            self.files[name] = file
            if self.stopping.wait(0.2):  # paces the load
                return


def items(client, path):
    found, cursor = [], ""
    while cursor is not None:
        page = client.get(f"{path}?limit=100" + (f"&cursor={cursor}" if cursor else "")).json
        found += page["items"]
        cursor = page["next_cursor"]
    return found


@pytest.mark.release
class RollingUpgrade(unittest.TestCase):
    def setUp(self):
        built = subprocess.run([ROOT / "tools/release-binary", RELEASE_COMMIT], capture_output=True, text=True)
        self.assertEqual(built.returncode, 0, built.stderr)
        # Responses of the release need not fit this build's OpenAPI description.
        self.addCleanup(harness_client.observers.extend, harness_client.observers[:])
        harness_client.observers.clear()

        self.cluster = self.enterContext(Cluster(3, "--partitions", "5", start=False))
        self.nodes = self.cluster.nodes
        for node in self.nodes:
            node.binary = built.stdout.strip()
        self.cluster.start()
        self.users = [self.nodes[0].signup(f"user{i}") for i in range(3)]
        owner = self.users[0]
        self.space = owner.post("/v1/spaces", {"name": "Load", "public": True}).json["id"]
        for user in self.users[1:]:
            self.assertLess(user.post(f"/v1/spaces/{self.space}/join").status, 300)
        self.channel = self.new_channel("load")
        self.assertEqual(owner.put("/v1/topics/load", {"partitions": 3, "dedup_window_ms": 3_600_000}).status, 201)
        self.writers = [Writer(node, owner.token, self.channel) for node in self.nodes]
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

    def upgrade(self, i, *flags):
        node = self.nodes[i]
        self.wait_for_writes()
        node.stop()
        if i > 0:  # it has applied entries that this build wrote, and must have got this build's rows
            self.assertEqual(Replay(Path(node.data), RELEASE_VERSION).differences(), [])
        node.binary = BINARY
        node.launch(*flags)
        self.cluster.wait_ready(i)
        self.cluster.wait("each node leads two partitions", lambda: self.cluster.wait_led(6) == [2, 2, 2])
        self.assertEqual(operate(self.nodes[0], "nodes").count(f" {RELEASE}\n"), 2 - i)

    def test_node_by_node(self):
        with contextlib.closing(Scenario(self.nodes[0])) as scenario:
            self.upgrade(0, *scenario.flags)
            scenario.run()  # this build encodes every kind of command, and the release applies it
        self.check_live_events()
        self.check_calls()
        self.upgrade(1)
        self.upgrade(2)
        self.wait_for_writes()
        self.stop_writers()
        self.check_writes()
        self.cluster.stop_all()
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

    def check_writes(self):
        """Each acknowledged write is there, once."""
        files = {name: file for writer in self.writers for name, file in writer.files.items()}
        for node in self.nodes:
            client = node.client(self.users[0].token)
            self.assertEqual(sorted(item["title"] for item in items(client, "/v1/reminders")), sorted(files))
            messages = items(client, f"/v1/channels/{self.channel}/messages")
            self.assertEqual(sorted((item["text"], item["files"][0]["id"]) for item in messages), sorted(files.items()))
            for name, file in files.items():
                self.assertEqual(client.get("/v1/files/" + file).text, name)
        received = []
        while batch := client.post("/v1/topics/load/groups/g/receive", {"max": 1000}).json["messages"]:
            received += [message["body"] for message in batch]
        self.assertEqual(sorted(received), sorted(files))
