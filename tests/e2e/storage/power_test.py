"""The power fails: a node's every write, sync and change of a directory is recorded (tests/power/shim.c) while it
is written to, killed, stopped and started; then images of its disk are made as a power failure at any moment may
leave it: what was synced is there, of everything else each 512-byte sector is the old or the new one, names not
synced may be lost. Each image must start; nothing acknowledged is missing, nothing is half-made, and no group's
term or vote goes back. IMAGES=1000 is what the release is checked with."""
import fcntl
import http.client
import json
import os
import random
import re
import shutil
import struct
import tempfile
import threading
import time
import traceback
import unittest

import pytest

from belfry import Node
from deferred_checks import STARTED, defer_at_any_size, start_defers
from harness import preload, wait
from harness.cli import belfry
from power_journal import CREATE, DIR_SYNC_END, MKDIR, RENAME, SYNC_BEGIN, SYNC_END, UNLINK, WRITE, Disk, journal

IMAGES = int(os.environ.get("IMAGES", "60"))
# Without what is kept for other replicas the log is dropped, and its files are recycled, while it is recorded.
FLAGS = ("--log-segment-kib", "128", "--log-keep-mib", "0", "--checkpoint-interval-ms", "40", "--workers", "2")


class Recording:
    """A node under load with everything it writes recorded, and what it acknowledged when."""

    def __init__(self, seed):
        self.chance = random.Random(seed)
        self.node = defer_at_any_size(Node(*FLAGS))
        os.makedirs(self.node.data)
        self.path = tempfile.mktemp(prefix="power-", dir="/dev/shm" if os.path.isdir("/dev/shm") else None)
        os.environ.update(POWER_JOURNAL=self.path, POWER_DIR=self.node.data)
        self.made, self.deleted, self.tried, self.dying = {}, {}, set(), set()
        self.lock = threading.Lock()

    def start(self):
        os.environ["LD_PRELOAD"] = preload.library("power_shim")
        try:
            self.node.start()
        finally:
            del os.environ["LD_PRELOAD"]

    def kill(self):
        """Between two of its records: a change of the disk that is not in the journal would be missing in the images."""
        with open(self.path, "rb") as f:
            fcntl.flock(f, fcntl.LOCK_EX)
            self.node.kill()

    def now(self):
        return os.path.getsize(self.path)

    def write(self, round_, n, stop):
        client, mine, i = self.node.client(self.user.token), [], 0
        while not stop.is_set():
            i += 1
            title = "r%d.%d.%d" % (round_, n, i)
            try:
                if i % 6 == 5 and mine:
                    victim = mine.pop(self.chance.randrange(len(mine)))
                    with self.lock:
                        self.dying.add(victim)
                    if client.delete("/v1/reminders/" + self.made[victim][1]).status == 204:
                        with self.lock:
                            self.deleted[victim] = self.now()
                else:
                    with self.lock:
                        self.tried.add(title)
                    answer = client.post("/v1/reminders", {"title": title, "public": i % 2 == 0, "content": "x" * self.chance.choice((0, 50, 5000, 30000))})
                    if answer.status == 201:
                        with self.lock:
                            self.made[title] = (self.now(), answer.json["id"])
                        mine.append(title)
                        if self.chance.random() < 0.3:
                            time.sleep(0.01)
            except (OSError, http.client.HTTPException):
                return  # the node is gone

    def run(self, rounds):
        self.start()
        self.user, self.signed_in = self.node.signup("writer"), time.monotonic()
        self.signed = self.now()
        for round_ in range(rounds):
            stop = threading.Event()
            threads = [threading.Thread(target=self.write, args=(round_, n, stop)) for n in range(3)]
            for t in threads:
                t.start()
            time.sleep(self.chance.uniform(0.3, 0.8))
            try:
                wait("segments are recycled", lambda: self.node.metric("belfry_log_segments_recycled_total") > 1)
            except BaseException:
                stop.set()
                raise
            wait("the check ends", lambda: self.node.metric("belfry_state_check_pending") == 0)
            if round_ % 3 == 0:
                self.kill()
            stop.set()
            for t in threads:
                t.join()
            if round_ % 3 == 1:
                self.node.stop()
            elif round_ % 3 == 2:
                time.sleep(0.2)  # idle: the log is sealed
                self.kill()
                self.system_crash()
            self.start()
        self.node.stop()
        self.end = self.now()

    def system_crash(self):
        """The node shall believe that the system went down: it takes its state back to the durable point."""
        path = self.node.data + "/running"
        with open(path, "r+b") as f:
            f.write(b"11111111")
        name = os.path.realpath(path).encode()
        with open(self.path, "ab") as f:
            inode = os.stat(path).st_ino
            f.write(struct.pack("<BQQIII", WRITE, inode, 0, 8, 0, len(name)) + name + b"11111111")
            for op in (SYNC_BEGIN, SYNC_END):
                f.write(struct.pack("<BQQIII", op, inode, 0, 0, 0, len(name)) + name)

    def close(self):
        self.node.close()
        os.remove(self.path)


def signed_in(recording, node):
    """Access tokens are good for a quarter of an hour, and 3,000 images take longer."""
    if time.monotonic() - recording.signed_in < 600:
        return node.client(recording.user.token)
    return node.login("writer")


def check_image(recording, at, disk, node):
    """None, or what is wrong."""
    verify = belfry("verify", "--data", node.data)
    if os.path.exists(node.data + "/identity") and os.path.exists(node.data + "/lock") and os.path.exists(node.data + "/log"):
        if verify.returncode != 0:
            return "verify: " + verify.stdout[:500] + verify.stderr
        seen = {int(m[0]): (int(m[1]), int(m[2])) for m in re.findall(r"partition (\d+):.*term (\d+), vote (\d+)", verify.stdout)}
        for group, hard in disk.hard.items():
            if seen[group][0] < hard[0] or (seen[group][0] == hard[0] and hard[1] not in (0, seen[group][1])):
                return "group %d went back from %s to %s" % (group, hard, seen[group])
    elif disk.hard:
        return "hard states were synced, and the log is gone"
    if start_defers(node):  # even after a graceful stop, an image is a copy
        return "the start has deferred its check"
    if node.client().get("/readyz").status != 200:
        return node.client().get("/readyz").text
    if at < recording.signed:
        return None
    client, found, cursor = signed_in(recording, node), {}, ""
    while cursor is not None:
        answer = client.get("/v1/reminders?limit=200" + ("&cursor=" + cursor if cursor else ""))
        if answer.status != 200:
            return answer.text
        for item in answer.json["items"]:
            if item["title"] in found:
                return "twice: " + item["title"]
            found[item["title"]] = item["id"]
        cursor = answer.json["next_cursor"]
    for title, (when, id_) in recording.made.items():
        if when <= at and title not in recording.dying and found.get(title) != id_:
            return "missing: " + title
    for title, when in recording.deleted.items():
        if when <= at and title in found:
            return "came back: " + title
    strange = [t for t in found if t not in recording.tried]
    if strange:
        return "out of nowhere: " + strange[0]
    made = client.post("/v1/reminders", {"title": "after the power came back"})
    return None if made.status == 201 else made.text


class Power(unittest.TestCase):
    def moments(self, recording, chance):
        """Record ends at which the power fails: anywhere, and around the rare operations."""
        ends, rare = [], []
        for end, op, *_ in journal(recording.path):
            ends.append(end)
            if op in (CREATE, RENAME, UNLINK, MKDIR, DIR_SYNC_END):
                rare.append(len(ends) - 1)
        chosen = [chance.choice(rare) + chance.randint(-3, 3) if i % 3 == 0 else chance.randrange(len(ends)) for i in range(IMAGES)]
        return sorted(ends[min(max(i, 0), len(ends) - 1)] for i in chosen)

    def worker(self, recording, moments, seed, share, out):
        chance, failures, started = random.Random(seed * 2 + share), [], 0
        disk = Disk(os.path.realpath(recording.node.data))
        node = defer_at_any_size(Node(*FLAGS))
        todo = iter(moments[share::2])
        at = next(todo, None)
        for end, op, inode, offset, data, path in journal(recording.path):
            disk.feed(op, inode, offset, data, path)
            while at is not None and at <= end:
                disk.image(chance, node.data)
                wrong = None
                try:
                    wrong = check_image(recording, end, disk, node)
                except Exception as e:
                    wrong = repr(e)
                if node.process and node.process.poll() is None:
                    node.kill()
                started += 1
                if wrong and len(failures) < 5:
                    failures.append("at %d of %d: %s" % (end, recording.end, wrong))
                at = next(todo, None)
            if at is None:
                break
        if not disk.hard:
            failures.append("the test found no hard state in what was written")
        shutil.rmtree(node.dir, ignore_errors=True)
        with open(out, "w") as f:
            json.dump([started, failures], f)

    @pytest.mark.needs("time")
    def test_power_failures(self):
        seed = int(os.environ.get("SEED", str(random.randrange(1 << 30))))
        recording = Recording(seed)
        self.addCleanup(recording.close)
        recording.run(7)
        self.assertTrue(recording.made, "no write was acknowledged")
        self.assertEqual(recording.node.log_text().count(STARTED), 5)  # after three kills and two stops
        moments = self.moments(recording, random.Random(seed))
        print("seed", seed, "images", IMAGES, "journal", recording.end >> 20, "MiB, acknowledged", len(recording.made), "deleted", len(recording.deleted))
        children = []
        for share in range(2):
            out = tempfile.mktemp(prefix="power-result-")
            pid = os.fork()
            if pid == 0:
                try:
                    self.worker(recording, moments, seed, share, out)
                    os._exit(0)
                finally:
                    traceback.print_exc()
                    os._exit(1)
            children.append((pid, out))
        total, failures = 0, []
        for pid, out in children:
            self.assertEqual(os.waitpid(pid, 0)[1], 0)
            with open(out) as f:
                started, wrong = json.load(f)
            os.remove(out)
            total, failures = total + started, failures + wrong
        self.assertEqual(failures, [])
        self.assertEqual(total, IMAGES)
        print("images that started with all that was acknowledged:", total)
