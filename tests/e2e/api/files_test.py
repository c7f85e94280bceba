"""Files: uploads, downloads and ranges, who gets them, and what lies on the nodes' disks."""
import os
import random
import socket
import struct
import subprocess
import urllib.parse

import pytest

from belfry import BINARY, Node, NodeTest, wait_until
from cluster import ClusterTest
from harness.cli import belfry, succeeds

PNG = b"\x89PNG\r\n\x1a\n"
MIB = 1 << 20
PART = MIB  # LIMIT_FILE_PART_BYTES
BODY = 3 * MIB  # of one request


def some_bytes(count, start=PNG):
    return start + random.randbytes(count - len(start))


def on_disk(node):
    return set(os.listdir(os.path.join(node.holder.data, "files")))


class FilesTest(NodeTest):
    def upload(self, client, content, name="a.png", status=201, code=None, **query):
        query = urllib.parse.urlencode({"name": name, **query})
        return self.expect(client.post("/v1/files?" + query, content, raw=True), status, code)

    def send(self, client, files, channel=None, status=201):
        path = "/v1/channels/%s/messages" % (channel or client.user["id"])
        return self.expect(client.post(path, {"text": "look", "files": [f["id"] for f in files]}), status)

    def download(self, client, file, status=200, code=None, **headers):
        return self.expect(client.get("/v1/files/" + file["id"], headers=headers), status, code)


class Files(FilesTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.amy, cls.bob, cls.cat = (cls.node.signup(name) for name in ("amy", "bob", "cat"))

    def test_goes_with_its_message(self):
        content = some_bytes(5000)
        made = self.upload(self.amy, content)
        file = made.json
        self.assertEqual((made.headers["Location"], file["size"], file["type"], file["name"], file["channel"]),
                         ("/v1/files/" + file["id"], 5000, "image/png", "a.png", self.amy.user["id"]))
        self.assertEqual(self.download(self.amy, file).body, content)
        self.download(self.bob, file, 404)  # no message shows it yet
        message = self.send(self.amy, [file]).json
        self.assertEqual(message["files"], [{key: file[key] for key in ("id", "name", "type", "size")}])
        self.assertEqual(self.download(self.bob, file).body, content)
        self.expect(self.amy.delete("/v1/files/" + file["id"]), 409)
        self.expect(self.node.client().get("/v1/files/" + file["id"]), 401)
        path = "/v1/channels/%s/messages/%s" % (message["channel"], message["id"])
        self.expect(self.amy.patch(path, {"hidden": True}), 200)
        self.download(self.bob, file, 404)
        self.download(self.amy, file)
        self.expect(self.amy.delete(path), 204)
        for client in (self.amy, self.bob):
            self.download(client, file, 404)
            self.download(client, file, 404, Range="bytes=0-1")
        wait_until("its bytes are erased", lambda: file["id"] not in on_disk(self.node))

    def test_answers_as_browsers_need_it(self):
        file = self.upload(self.amy, some_bytes(3000), 'a".png').json
        whole = self.download(self.amy, file)
        self.assertEqual([whole.headers[name] for name in ("Content-Type", "X-Content-Type-Options", "Content-Security-Policy",
                                                           "Accept-Ranges", "Content-Disposition")],
                         ["image/png", "nosniff", "sandbox", "bytes", "inline; filename=\"a_.png\"; filename*=UTF-8''a%22.png"])
        self.assertEqual(self.download(self.amy, file, 304, **{"If-None-Match": whole.headers["ETag"]}).body, b"")
        head = self.expect(self.amy.request("HEAD", "/v1/files/" + file["id"]), 200)
        self.assertEqual((head.headers["Content-Length"], head.headers["ETag"], head.body), ("3000", whole.headers["ETag"], b""))
        for content in (b"<svg xmlns='http://www.w3.org/2000/svg'><script>alert(1)</script></svg>", b"<html>", b"%PDF-1.7"):
            saved = self.download(self.amy, self.upload(self.amy, content, "x").json)
            self.assertEqual((saved.headers["Content-Type"], saved.headers["Content-Disposition"].partition(";")[0], saved.body),
                             ("application/octet-stream", "attachment", content))

    def test_ranges(self):
        content = some_bytes(BODY - 5)
        file = self.upload(self.amy, content).json
        whole = self.download(self.amy, file)
        self.assertTrue(whole.body == content)
        for asked, first, end in (("0-0", 0, 1), ("5-", 5, len(content)), ("-7", len(content) - 7, len(content)),
                                  ("%d-%d" % (PART - 3, PART + 3), PART - 3, PART + 4), ("9-99999999", 9, len(content)),
                                  ("%d-%d" % (PART, 2 * PART - 1), PART, 2 * PART)):
            some = self.download(self.amy, file, 206, Range="bytes=" + asked)
            self.assertTrue(some.body == content[first:end], asked)
            self.assertEqual(some.headers["Content-Range"], "bytes %d-%d/%d" % (first, end - 1, len(content)))
        for asked in ("lines=1-2", "bytes=4-2", "bytes=0-1,4-5", "bytes=x-", "bytes=-"):
            self.assertEqual(len(self.download(self.amy, file, Range=asked).body), len(content), asked)
        for asked in ("bytes=%d-" % len(content), "bytes=-0"):
            refused = self.download(self.amy, file, 416, "no_such_range", Range=asked)
            self.assertEqual((refused.headers["Content-Range"], refused.headers["Content-Disposition"]), ("bytes */%d" % len(content), None))
        for tag, status in ((whole.headers["ETag"], 206), ('"0"', 200)):
            self.download(self.amy, file, status, Range="bytes=0-1", **{"If-Range": tag})

    def test_bounds(self):
        self.upload(self.amy, bytes(BODY + 1), status=413)
        self.upload(self.amy, b"x", "a\nb", status=422)
        self.upload(self.amy, b"x", "photo\u202egnp.exe", status=422)  # shown as photoexe.png
        empty = self.upload(self.amy, b"").json
        self.assertEqual(self.download(self.amy, empty).body, b"")
        self.download(self.amy, empty, 416, Range="bytes=0-")
        self.expect(self.bob.delete("/v1/files/" + empty["id"]), 404)
        self.expect(self.amy.delete("/v1/files/" + empty["id"]), 204)
        self.download(self.amy, empty, 404)

    def test_only_the_own_files_and_once(self):
        mine, theirs = self.upload(self.amy, b"1").json, self.upload(self.bob, b"2").json
        for files in ([theirs], [mine, theirs], [mine, mine], [{"id": "x"}], [{"id": mine["id"][:-4] + "0000"}]):
            refused = self.send(self.amy, files, status=422)
            self.assertEqual([(e["pointer"], e["code"]) for e in refused.json["errors"]], [("/files", "no_such_file")])
        self.assertEqual(self.send(self.amy, [mine] * 11, status=422).json["errors"][0]["code"], "too_many")
        wordless = self.expect(self.amy.post("/v1/users/me/posts", {"files": [mine["id"]]}), 201).json
        self.assertEqual((wordless["text"], len(wordless["files"])), ("", 1))
        self.expect(self.amy.post("/v1/users/me/posts", {"files": []}), 422)
        self.send(self.amy, [mine], status=422)
        self.upload(self.amy, b"3", channel=self.bob.user["id"], status=403)

    def test_a_member_who_is_thrown_out_gets_nothing_more(self):
        space = self.expect(self.amy.post("/v1/spaces", {"name": "Garden", "public": True}), 201).json
        path = "/v1/spaces/" + space["id"]
        channel = self.expect(self.amy.post(path + "/channels", {"name": "general"}), 201).json["id"]
        self.upload(self.bob, b"1", channel=channel, status=404)
        self.expect(self.bob.post(path + "/join"), 200)
        file = self.upload(self.amy, some_bytes(100), channel=channel).json
        self.send(self.amy, [file], status=422)  # on her wall
        self.send(self.amy, [file], channel)
        self.download(self.bob, file)
        self.download(self.cat, file, 404)
        self.expect(self.amy.delete("%s/members/%s" % (path, self.bob.user["id"])), 204)
        self.download(self.bob, file, 404)
        self.download(self.bob, file, 404, Range="bytes=0-1")
        self.expect(self.amy.delete("/v1/channels/" + channel), 204)
        wait_until("its bytes are erased", lambda: file["id"] not in on_disk(self.node))

    def test_a_deleted_account_leaves_no_bytes(self):
        dan = self.node.signup("dan")
        files = [self.upload(dan, b"%d" % n).json for n in range(3)]
        self.send(dan, files[:1])
        self.assertTrue({f["id"] for f in files} <= on_disk(self.node))
        self.expect(dan.delete_account(), 204)
        wait_until("they are erased", lambda: not {f["id"] for f in files} & on_disk(self.node))


class Parts(FilesTest):
    """Files that are larger than a request."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.amy, cls.bob = cls.node.signup("amy"), cls.node.signup("bob")

    def put(self, file, at, content, status=200, code=None, client=None):
        return self.expect((client or self.amy).put("/v1/files/%s?at=%d" % (file["id"], at), content, raw=True), status, code)

    def in_parts(self, content, step):
        file = self.upload(self.amy, content[:step], size=len(content)).json
        while "received" in file:
            at = file["received"]
            file = self.put(file, at, content[at:at + step]).json
        return file

    def test_comes_in_parts(self):
        content = some_bytes(2 * BODY + 777)
        file = self.upload(self.amy, content[:BODY], size=len(content)).json
        self.assertEqual((file["size"], file["received"]), (len(content), BODY))
        self.download(self.amy, file, 409)
        self.send(self.amy, [file], status=422)
        self.put(file, BODY + 1, b"x" * MIB, 409)
        self.put(file, BODY, b"x", 422)
        self.put(file, BODY, content[BODY:2 * BODY], 404, client=self.bob)
        for _ in range(2):  # the first answer was lost
            file = self.put(file, BODY, content[BODY:2 * BODY]).json
            self.assertEqual(file["received"], 2 * BODY)
        self.put(file, 2 * BODY, content[2 * BODY:] + b"x", 413)
        for _ in range(2):
            whole = self.put(file, 2 * BODY, content[2 * BODY:]).json
            self.assertEqual((whole["size"], whole.get("received")), (len(content), None))
        self.assertTrue(self.download(self.amy, file).body == content)
        tail = self.download(self.amy, file, 206, Range="bytes=-%d" % (MIB + 5))
        self.assertTrue(tail.body == content[-MIB - 5:])
        self.upload(self.amy, b"x" * MIB, size=25 * MIB + 1, status=413)

    def test_pictures_forget_where_they_were_taken(self):
        def segment(marker, data):
            return bytes([0xff, marker]) + (len(data) + 2).to_bytes(2, "big") + data
        turned = b"\x01\x12\0\x03\0\0\0\x01\0\x06\0\0"
        exif = b"Exif\0\0MM\0*\0\0\0\x08\0\x02" + turned + b"\x88\x25\0\x04\0\0\0\x01\0\0\0\x26" + b"\0\0\0\0" + b"52N 13E" * 5000
        picture = segment(0xda, b"\x01") + random.randbytes(MIB).replace(b"\xff", b"\xfe") + b"\xff\xd9"
        only_turned = segment(0xe1, b"Exif\0\0MM\0*\0\0\0\x08\0\x01" + turned + b"\0\0\0\0")
        sent = b"\xff\xd8" + segment(0xdb, b"\x02" * 60) + segment(0xe1, exif) + picture + b"a film, and 52N 13E again"
        for file in (self.upload(self.amy, sent).json, self.in_parts(sent, 128 * 1024)):
            kept = self.download(self.amy, file).body
            self.assertEqual(file["size"], len(kept))
            self.assertTrue(kept == b"\xff\xd8" + segment(0xdb, b"\x02" * 60) + only_turned + picture)


class Links(FilesTest):
    def test_a_link_gives_what_its_maker_may_see(self):
        amy, bob, anybody = self.node.signup("amy"), self.node.signup("bob"), self.node.client()
        content = some_bytes(100)
        file, other = self.upload(amy, content).json, self.upload(amy, content).json
        message = self.send(amy, [file, other]).json
        link = self.expect(bob.post("/v1/files/%s/link" % file["id"]), 200).json["url"]
        self.assertEqual(self.expect(anybody.get(link), 200).body, content)
        self.expect(anybody.get(link, headers={"Range": "bytes=0-1"}), 206)
        self.expect(anybody.get(link.replace(file["id"], other["id"])), 401)
        self.expect(anybody.get(link[:-5]), 401)
        self.expect(anybody.delete(link), 401)
        self.expect(anybody.get(link.replace("/v1/files/" + file["id"], "/v1/timeline")), 401)
        self.expect(amy.delete("/v1/channels/%s/messages/%s" % (message["channel"], message["id"])), 204)
        self.expect(anybody.get(link), 404)
        self.expect(anybody.get(link, headers={"Range": "bytes=0-1"}), 404)


class Backup(FilesTest):
    def test_files_are_in_backups(self):
        amy = self.node.signup("amy")
        content = some_bytes(PART + 5)
        file = self.upload(amy, content).json

        key, backup, restored = (os.path.join(self.node.dir, name) for name in ("key", "backup", "restored"))
        succeeds("secret", key)
        succeeds("backup", backup, "--data", self.node.data, "--key-file", key)
        succeeds("restore", backup, "--data", restored, "--key-file", key)
        again = Node()
        self.addCleanup(again.close)
        again.data = restored
        again.start()
        self.assertTrue(self.expect(again.client(amy.token).get("/v1/files/" + file["id"]), 200).body == content)

    @pytest.mark.real_time("it runs a command in the background")
    def test_a_backup_waits_for_files_or_says_how_many_it_lacks(self):
        node = Node().start()
        self.addCleanup(node.close)
        amy = node.signup("amy")
        late, holed = (os.path.join(node.data, "files", self.upload(amy, some_bytes(PART + 5)).json["id"]) for _ in range(2))
        self.upload(amy, some_bytes(PART), size=2 * PART)  # is not finished
        key, aside, first, second = (os.path.join(node.dir, name) for name in ("key", "aside", "first", "second"))

        succeeds("secret", key)
        os.rename(late, aside)
        with subprocess.Popen([BINARY, "backup", first, "--data", node.data, "--key-file", key], stdout=subprocess.PIPE, text=True) as backup:
            self.assertRegex(backup.stdout.readline(), "^waiting for uploaded files .*: 1$")
            os.rename(aside, late)
            self.assertNotIn("missing uploaded files", backup.stdout.read())
        self.assertEqual(backup.returncode, 0)
        node.stop()
        os.remove(late)
        with open(holed, "r+b") as f:
            f.write(bytes(PART))  # as if only its end had been fetched
        self.assertIn("lacks uploaded files (2)", belfry("backup", second, "--data", node.data, "--key-file", key, status=0).stderr)
        self.assertIn("missing uploaded files: 2\n", succeeds("verify", second, "--key-file", key))
        restore = "restore", second, "--data", node.dir + "/restored", "--key-file", key
        self.assertIn("lacks uploaded files (2)", belfry(*restore, status=1).stderr)
        succeeds(*restore, "--accept-loss")


class Quota(FilesTest):
    flags = ("--quotas", "file-mib=2")

    def test_quota(self):
        amy, bob = self.node.signup("amy"), self.node.signup("bob")
        first = self.upload(amy, bytes(2 * MIB)).json
        before = on_disk(self.node)
        self.upload(amy, b"1", status=422, code="limit_reached")
        self.assertEqual(on_disk(self.node), before)
        self.upload(bob, b"1")
        self.expect(amy.delete("/v1/files/" + first["id"]), 204)
        self.upload(amy, b"1")

    def test_uploads_that_are_broken_off_count(self):
        cat, before, size = self.node.signup("cat"), on_disk(self.node), MIB + 1  # there is room for one
        head = "POST /v1/files HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\nContent-Length: %d\r\n\r\n" % (cat.token, size)
        conns = [socket.create_connection(("127.0.0.1", self.node.port)) for _ in range(6)]
        for conn in conns:
            conn.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))  # close resets it
            conn.sendall(head.encode() + bytes(size - 1))
        for conn in conns:
            conn.sendall(b"x")
        wait_until("bytes are written", lambda: on_disk(self.node) - before)
        for conn in conns:
            conn.close()
        last = self.upload(cat, b"1").json["id"]  # the disk does one job after the other
        self.assertEqual(len(on_disk(self.node) - before - {last}), 1)
        self.upload(cat, bytes(size), status=422, code="limit_reached")

    def test_an_upload_that_is_sent_again_counts_once(self):
        dan, before = self.node.signup("dan"), on_disk(self.node)
        ids = {self.expect(dan.post("/v1/files", bytes(MIB), raw=True, headers={"Idempotency-Key": "once"}), 201).json["id"] for _ in range(3)}
        self.assertEqual(len(ids), 1)
        wait_until("the copies are erased", lambda: on_disk(self.node) - before == ids)


class ThreeNodes(ClusterTest):
    """What a majority has, nobody loses; and who lacks it gets it."""

    def test_bytes_are_where_the_rows_are(self):
        cluster = self.cluster()
        nodes = cluster.nodes
        amy = nodes[0].signup("amy")
        cluster.kill(2)
        content = some_bytes(2 * PART + 9)
        made = self.expect(amy.post("/v1/files", content, raw=True), 201).json
        path = "/v1/files/" + made["id"]
        self.assertEqual([made["id"] in on_disk(node) for node in nodes], [True, True, False])
        cluster.launch(2)
        cluster.wait_ready(2)

        def is_whole(node):
            try:
                with open(os.path.join(node.data, "files", made["id"]), "rb") as f:
                    return f.read() == content
            except FileNotFoundError:
                return False
        wait_until("the third node gets it", lambda: is_whole(nodes[2]))
        with open(os.path.join(nodes[1].data, "files", made["id"]), "r+b") as f:
            f.seek(PART + 5)
            f.write(b"damaged")
        for node in nodes:
            self.assertTrue(self.expect(node.client(amy.token).get(path), 200).body == content)
        self.assertTrue(is_whole(nodes[1]))
        self.expect(nodes[1].client(amy.token).delete(path), 204)
        wait_until("all erase it", lambda: not any(made["id"] in on_disk(node) for node in nodes))

    def test_without_a_majority_nothing_is_taken(self):
        cluster = self.cluster()
        amy = cluster.nodes[0].signup("amy")
        cluster.kill(1)
        cluster.kill(2)
        self.assertEqual(amy.post("/v1/files", b"1", raw=True).status, 503)
