"""Backups: made under load, read back, restored into a new cluster; refused when a bit is flipped or the key is
another one, before anything is written."""
import base64
import contextlib
import ctypes
import glob
import json
import os
import random
import re
import signal
import subprocess
import threading
import time
import unittest

import pytest

from backups import hashes
from belfry import BINARY, SANITIZER, Node, NodeTest, SLOW, fill_log
from events import Stream
from harness import preload
from harness.cli import belfry, succeeds
from restored_rows import check_restored_rows

MESSAGES = 50000


def files_of(directory):
    """name -> bytes, of all files below it."""
    return {os.path.join(at, f): open(os.path.join(at, f), "rb").read()
            for at, _, names in os.walk(directory) for f in names if f != "belfry.sock"}


def signing_key(data, public):
    """The Ed25519 key of a node as libsodium has it, opened as node/crypto/seal.c describes; and what it was sealed as."""
    sodium = ctypes.CDLL("libsodium.so.23")
    secret = bytes.fromhex(open(data + "/secret").read())

    def derive(label):
        out = ctypes.create_string_buffer(32)
        sodium.crypto_generichash(out, ctypes.c_size_t(32), label, ctypes.c_ulonglong(len(label)), secret, ctypes.c_size_t(32))
        return out.raw
    head = b"\x01" + derive(b"belfry.seal.id")[:8]
    kid = public["kid"].encode()
    more = head + b"signing key\0" + b"\x0c" + kid
    for content in files_of(data).values():
        at = content.find(head)
        if at >= 0:
            sealed = content[at:at + 9 + 24 + 64 + 16]
            key = ctypes.create_string_buffer(64)
            opened = sodium.crypto_aead_xchacha20poly1305_ietf_decrypt(
                key, None, None, sealed[33:], ctypes.c_ulonglong(80), more, ctypes.c_ulonglong(len(more)), sealed[9:33], derive(b"belfry.seal.key"))
            if opened == 0:
                return key.raw, sealed
    raise AssertionError("no sealed key is in " + data)


class Backup(NodeTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.key = cls.node.dir + "/key"
        assert belfry("secret", cls.key).returncode == 0
        cls.user = cls.node.signup("writer")

    def good(self, done):
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    @pytest.mark.needs("time")
    def test_under_load_and_restored(self):
        made, stop, lock = {}, threading.Event(), threading.Lock()

        def write(n):
            client, i = self.node.client(self.user.token), 0
            while not stop.is_set():
                i += 1
                title = "t%d.%d" % (n, i)
                answer = client.post("/v1/reminders", {"title": title, "content": "c" * (i % 50) * 100})
                with lock:
                    made[answer.json["id"]] = title
        threads = [threading.Thread(target=write, args=(n,)) for n in range(3)]
        for t in threads:
            t.start()
        time.sleep(0.5 * SLOW)
        files = []
        for i in range(3):
            with lock:
                before = dict(made)
            file = "%s/b%d" % (self.node.dir, i)
            printed = hashes(succeeds("backup", file, "--data", self.node.data, "--key-file", self.key))
            files.append((file, before, printed))
            time.sleep(0.2 * SLOW)
        stop.set()
        for t in threads:
            t.join()
        for file, before, printed in reversed(files):
            self.assertEqual(hashes(succeeds("verify", file, "--key-file", self.key)), printed)
            node = Node()
            self.addCleanup(node.close)
            self.assertEqual(hashes(succeeds("restore", file, "--data", node.data, "--key-file", self.key)), printed)
            check_restored_rows(file, self.key, node.data)
            node.start()
            time.sleep(1.1)  # by then it has looked at its wall clock
            self.assertNotRegex(node.log_text(), "did not shut down gracefully|wall clock")
            identities = [open(d + "/identity").read() for d in (node.data, self.node.data)]
            for line in ("cluster", "node"):
                a, b = (re.search(line + " (.*)", i).group(1) for i in identities)
                self.assertNotEqual(a, b)
            client, found, cursor = node.client(self.user.token), {}, ""
            while cursor is not None:
                page = self.expect(client.get("/v1/reminders?limit=200" + ("&cursor=" + cursor if cursor else "")), 200).json
                found.update((r["id"], r["title"]) for r in page["items"])
                cursor = page["next_cursor"]
            self.assertEqual({i: found.get(i) for i in before}, before)
            self.assertEqual({i: t for i, t in found.items() if made.get(i) != t}, {})
            self.expect(client.post("/v1/reminders", {"title": "after"}), 201)
            self.expect(client.post("/v1/auth/login", {"login": "writer", "password": "correct horse"}), 200)
            node.kill()
            node.start()
            node.stop()

    def test_the_backup_of_a_killed_single_node_has_every_write(self):
        """So soon after its first start, the state's file mostly has nothing at all."""
        node, file = Node().start(), self.node.dir + "/killed"
        self.addCleanup(node.close)
        user = node.signup("ada")
        path = "/v1/reminders/" + self.expect(user.post("/v1/reminders", {"title": "last"}), 201).json["id"]
        node.kill()
        self.assertEqual(belfry("backup", file, "--data", node.data, "--key-file", self.key, status=0).stderr, "")
        for flags in (), ("--with-log", node.data):
            restored = Node()
            self.addCleanup(restored.close)
            succeeds("restore", file, *flags, "--data", restored.data, "--key-file", self.key)
            self.expect(restored.start().client(user.token).get(path), 200)

    def test_a_serving_node_is_backed_up_although_it_sees_another_boot_id(self):
        """As under systemd-nspawn, where the service sees the host's and a shell the container's."""
        node, file = Node().start(), self.node.dir + "/other-boot"
        self.addCleanup(node.close)
        with open(node.data + "/running", "r+b") as boot_id:
            boot_id.write(b"ffffffff")
        succeeds("backup", file, "--data", node.data, "--key-file", self.key)
        node.kill()
        done = belfry("backup", file + "2", "--data", node.data, "--key-file", self.key)
        self.assertEqual(done.returncode, 1)
        self.assertIn("the system crashed", done.stderr)

    def test_a_backup_while_the_log_is_applied_again_does_not_claim_to_be_whole(self):
        node, file = Node("--checkpoint-interval-ms", "3600000").start(), self.node.dir + "/replayed"
        self.addCleanup(node.close)
        fill_log(node.signup("ada"), MESSAGES)
        node.crash()
        node.launch()
        until = time.monotonic() + 60 * SLOW
        while "contains all writes acknowledged by" not in (done := belfry("backup", file, "--data", node.data, "--key-file", self.key)).stdout:
            self.assertIsNone(node.process.poll(), node.log_text()[-500:])
            self.assertLess(time.monotonic(), until, done.stdout + done.stderr)
            with contextlib.suppress(FileNotFoundError):
                os.unlink(file)
        restored = Node()
        self.addCleanup(restored.close)
        succeeds("restore", file, "--data", restored.data, "--key-file", self.key)
        self.assertEqual(restored.start().login("ada").get("/v1/topics/t").json["messages"], MESSAGES)

    def test_who_was_further_than_the_backup_loads_anew(self):
        """Else he would hear nothing until the new cluster is as old as the lost one was."""
        client, file = self.user, self.node.dir + "/early"
        query = "?channels=" + client.user["id"]
        kept = self.expect(client.post("/v1/users/me/posts", {"text": "kept"}), 201).json
        succeeds("backup", file, "--data", self.node.data, "--key-file", self.key)
        stream = Stream(self.node.port, client.token, query)
        self.addCleanup(stream.close)
        self.expect(client.post("/v1/users/me/posts", {"text": "lost"}), 201)
        last = stream.next().id
        node = Node()
        self.addCleanup(node.close)
        succeeds("restore", file, "--data", node.data, "--key-file", self.key)
        node.start()
        client = node.client(client.token)
        resumed = Stream(node.port, client.token, query, last_id=last)
        self.addCleanup(resumed.close)
        self.assertEqual(resumed.next().name, "stream.gap")
        self.assertEqual([m["id"] for m in client.get("/v1/users/me/posts").json["items"]], [kept["id"]])
        self.expect(client.post("/v1/users/me/posts", {"text": "new"}), 201)
        self.assertEqual(resumed.next().data["text"], "new")

    def test_no_signing_key_is_in_clear_on_the_disk_nor_in_a_backup(self):
        """Whoever copies the state or the log without the secret file cannot sign an administrator's token."""
        file = self.node.dir + "/sealed"
        succeeds("backup", file, "--data", self.node.data, "--key-file", self.key)
        public, = self.node.client().get("/.well-known/jwks.json").json["keys"]
        key, sealed = signing_key(self.node.data, public)
        self.assertEqual(key[32:], base64.urlsafe_b64decode(public["x"] + "="))
        files = {**files_of(self.node.data), file: open(file, "rb").read()}
        self.assertTrue([f for f in files if "/log/" in f and sealed in files[f]], "the log has it sealed")
        for name, content in files.items():
            for form in (key[:32], key[:32].hex().encode(), base64.b64encode(key[:30]), base64.urlsafe_b64encode(key[:30])):
                self.assertNotIn(form, content, name)
        self.assertEqual(os.stat(self.node.data + "/secret").st_mode & 0o777, 0o600)

    def test_another_secret_is_refused_with_the_way_back(self):
        node = Node().start()
        self.addCleanup(node.close)
        user, own = node.signup("owner"), node.data + "/secret"
        file = node.dir + "/own"
        node.signup("boss")
        succeeds("admin", "boss", "--data", node.data)  # else a node warns, a second after its start, that there is none
        node.stop()
        os.rename(own, file)
        with self.assertRaisesRegex(AssertionError, "were encrypted with the secret [0-9a-f]{16}, but [0-9a-f]{16} is configured") as refused:
            node.start()
        node.start("--secret-file", os.path.relpath(file))
        self.expect(node.client(user.token).get("/v1/reminders"), 200)
        succeeds("backup", node.dir + "/backup", "--data", node.data, "--key-file", self.key)
        node.stop()
        restored = Node()  # with no secret file at all
        self.addCleanup(restored.close)
        succeeds("restore", node.dir + "/backup", "--data", restored.data, "--key-file", self.key)
        restored.start()
        self.expect(restored.client(user.token).get("/v1/reminders"), 200)
        self.assertNotRegex(restored.log_text(), '"level":"(warn|error)"')  # it is a start like any other
        lost = re.search("--lost-secret ([0-9a-f]{16})", str(refused.exception)).group(1)
        node.start("--lost-secret", lost)
        self.expect(node.client(user.token).get("/v1/reminders"), 401)
        token = node.login("owner").token
        node.stop()
        node.start()  # it has a key of its own by now
        self.expect(node.client(token).get("/v1/reminders"), 200)

    @pytest.mark.needs("time")
    def test_damaged_or_wrong_key_is_refused_before_anything_is_written(self):
        file, other = self.node.dir + "/damaged", self.node.dir + "/otherkey"
        succeeds("backup", file, "--data", self.node.data, "--key-file", self.key)
        succeeds("secret", other)
        data = open(file, "rb").read()
        chance = random.Random(os.environ.get("SEED"))
        broken = [data[:n] for n in (0, 7, 20, 40, len(data) // 2, len(data) - 1)] + [data + b"x"]
        for at in [0, 9, 33, len(data) - 1] + [chance.randrange(len(data)) for _ in range(30)]:
            broken.append(data[:at] + bytes([data[at] ^ 1 << chance.randrange(8)]) + data[at + 1:])
        target = self.node.dir + "/target"
        for content in broken:
            with open(file, "wb") as f:
                f.write(content)
            verify = belfry("verify", file, "--key-file", self.key)
            self.assertEqual((verify.returncode, verify.stdout.split("\n")[0]), (1, "damaged"))
            self.assertEqual(belfry("restore", file, "--data", target, "--key-file", self.key).returncode, 1)
            self.assertFalse(os.path.exists(target))
        with open(file, "wb") as f:
            f.write(data)
        self.assertEqual(belfry("restore", file, "--data", target, "--key-file", other).returncode, 1)
        self.assertFalse(os.path.exists(target))
        self.assertEqual(belfry("restore", file, "--data", self.node.data, "--key-file", self.key).returncode, 1)
        self.assertIn("exists", belfry("backup", file, "--data", self.node.data, "--key-file", self.key).stderr)
        os.chmod(other, 0o644)
        self.assertIn("readable by others", belfry("verify", file, "--key-file", other).stderr)

    @pytest.mark.real_time("it preloads a library that records or fails writes")
    @pytest.mark.needs("time")
    @unittest.skipIf(SANITIZER, "the shim cannot be preloaded there; the release build runs it")
    def test_a_restore_cut_short(self):
        file = self.node.dir + "/whole"
        user = self.node.signup("cutter")
        for i in range(30):
            user.post("/v1/reminders", {"title": "t%d" % i})
        printed = hashes(succeeds("backup", file, "--data", self.node.data, "--key-file", self.key))
        shim = preload.library("power_shim")
        for step in range(1, 120):
            node = Node()
            self.addCleanup(node.close)
            args = [BINARY, "restore", file, "--data", node.data, "--key-file", self.key]
            env = dict(os.environ, LD_PRELOAD=shim, POWER_KILL_AT=str(step))
            if subprocess.run(args, capture_output=True, env=env).returncode != 137:
                break
            if os.path.exists(node.data + "/restoring"):
                with self.assertRaisesRegex(AssertionError, "was interrupted"):
                    node.start()
                self.assertEqual(hashes(succeeds(*args[1:])), printed)
            elif os.path.exists(node.data + "/restoring.tmp"):
                self.assertEqual(hashes(succeeds(*args[1:])), printed)
            elif os.path.exists(node.data) and os.listdir(node.data):
                check_restored_rows(file, self.key, node.data)
        else:
            self.fail("it never ended")
        self.assertGreater(step, 10)
        check_restored_rows(file, self.key, node.data)
        node.start()
        node.crash()
        node.start()
        self.assertEqual(len(self.expect(node.client(user.token).get("/v1/reminders"), 200).json["items"]), 30)

    def test_on_a_schedule_and_asked_for(self):
        where, conf = self.node.dir + "/scheduled", self.node.dir + "/c.conf"
        os.mkdir(where)
        def every(seconds):
            with open(conf, "w") as f:
                f.write("backup-every-s = %d\n" % seconds)
        every(3600)
        node = Node("--backup-dir", where, "--backup-key-file", self.key, "--config", conf, "--backup-keep", "2").start()
        self.addCleanup(node.close)
        cluster = re.search("cluster (.*)", open(node.data + "/identity").read()).group(1)
        ahead = where + "/belfry-20990101T000000000Z-%s.backup" % cluster  # by a clock that was wrong for a while
        open(ahead, "w").close()
        every(1)
        node.process.send_signal(signal.SIGHUP)
        admin = node.signup("boss")
        self.expect(admin.post("/v1/cluster/backup"), 403, "forbidden")
        self.expect(node.client().post("/v1/cluster/backup"), 401)
        succeeds("admin", "boss", "--data", node.data)
        token = node.login("boss").token
        client = node.client(token)
        self.expect(client.post("/v1/cluster/backup"), 202)
        until, seen = time.monotonic() + 30 * SLOW, set()
        while len(seen) < 4:
            self.assertLess(time.monotonic(), until)
            seen |= set(glob.glob(where + "/*.backup"))
            time.sleep(0.05)
        time.sleep(0.3 * SLOW)
        status = self.expect(client.get("/v1/cluster/backup"), 200).json
        self.assertTrue(status["running"] or (status["last"]["ok"] and status["last"]["bytes"] > 0), status)
        os.chmod(self.key, 0o644)
        self.addCleanup(os.chmod, self.key, 0o600)
        while '"backup failed"' not in node.log_text():
            self.assertLess(time.monotonic(), until)
            time.sleep(0.05)
        node.stop()  # while backups fail: a stop between a backup and its pruning would leave three
        os.chmod(self.key, 0o600)
        said = [json.loads(line) for line in node.log_text().splitlines()]
        self.assertIn("readable by others", next(line for line in said if line["msg"] == "backup failed")["detail"])
        kept = sorted(glob.glob(where + "/*.backup"))
        self.assertLessEqual(len(kept), 2)
        self.assertNotIn(ahead, kept)
        self.assertIn("whole", succeeds("verify", kept[-1], "--key-file", self.key))

    def test_not_configured(self):
        self.node.signup("chief")
        succeeds("admin", "chief", "--data", self.node.data)
        token = self.node.login("chief").token
        self.expect(self.node.client(token).post("/v1/cluster/backup"), 409, "conflict")
