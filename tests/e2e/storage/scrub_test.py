"""The scrub finds corruption that no client reads, repairs it from peers, and raises no false alarm."""
import contextlib
import json
import os
import random
import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from harness import Cluster, Node, wait
from harness.cli import belfry
from harness.metrics import Metrics
from harness.records import upload

pytestmark = pytest.mark.release
SMALL = ("--partitions", "2", "--workers", "1", "--log-segment-mib", "4")
MIB = 1 << 20
TITLE = "find this very title"


def scrub(node):
    """Returns the exit status of `belfry scrub`, and the pass."""
    done = belfry("scrub", "-o", "json", "--data", node.data)
    assert done.stdout, done.stderr
    return done.returncode, json.loads(done.stdout)["last"]


def findings(node):
    status, result = scrub(node)
    return status, result["corrupt"], result["repaired"]


def api(node, method, path="/v1/cluster/scrub"):
    done = belfry("api", method, path, "--data", node.data)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def poll(what, condition):
    return wait(what, condition, 60, 0.1)


def copy_at(node, file):
    return Path(node.data, "files", file)


def flip(path, *offsets):
    with open(path, "r+b", buffering=0) as file:
        for offset in offsets:
            os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, offset)[0] ^ 4]), offset)


def store_reminder(user):
    """The content is too large for a leaf page. So no later write copies it, and a flipped bit stays where it is."""
    response = user.post("/v1/reminders", {"title": "t", "content": TITLE + "x" * 5000})
    assert response.status == 201, response.text
    return "/v1/reminders/" + response.json["id"]


def corrupt_reminder(node):
    path = Path(node.data, "state", "data.mdb")

    def offsets():
        return [found.start() for found in re.finditer(TITLE.encode(), path.read_bytes())]
    # The backfill reads a partition's first reminder, and would find the corruption before the scrub.
    poll("the reminder is indexed", lambda: 'belfry_commands_total{kind="backfill"' in node.probe("/metrics")[1])
    poll("the reminder is in the state file", offsets)
    flip(path, *offsets())


def first_findings(node):
    """A pass sees a row once LMDB has committed it, and leaves a new file to the node's first verification."""
    return poll("a pass finds corruption", lambda: (found := findings(node))[1] > 0 and found)


def corrupt_and_scrub(node, file, content, corrupt):
    """A node verifies each new file once. If that happens to repair the copy, it is corrupted again."""
    path = copy_at(node, file)
    poll("the node has the file", lambda: path.exists() and path.read_bytes() == content)

    def attempt():
        if path.exists() and path.read_bytes() == content:
            corrupt(path)
        found = findings(node)
        return found[1] > 0 and found
    return poll("a pass finds the corrupt file", attempt)


@contextlib.contextmanager
def single_node(*flags):
    with contextlib.closing(Node(*SMALL, *flags)) as node:
        yield node.start()


# ---- a cluster ----

def test_corrupt_files_are_repaired_from_peers():
    with Cluster(3, *SMALL) as cluster:
        node, content = cluster.nodes[1], random.randbytes(MIB + 5000)
        file = upload(cluster.signup(0, "amy"), content)
        for corrupt in (lambda path: flip(path, MIB + 17), lambda path: os.truncate(path, 100), Path.unlink):
            assert corrupt_and_scrub(node, file, content, corrupt) == (1, 1, 1)
            assert copy_at(node, file).read_bytes() == content
        assert findings(node) == (0, 0, 0)
        assert node.metric("belfry_scrub_corrupt_total", kind="file") == 3
        assert node.metric("belfry_scrub_repaired_total", kind="file") == 3
        poll("the log names the file", lambda: f'"scrub repaired a file","detail":"file {file}"' in node.log_text())


def wait_rebuilt(cluster, i, user, reminder, old_id):
    node = cluster.nodes[i]
    poll("the state is repaired",  # the node restarts meanwhile
         lambda: Metrics(node.probe("/metrics")[1]).total("belfry_scrub_repaired_total", kind="state") == 1)
    assert node.metric("belfry_scrub_corrupt_total", kind="state") == 1
    assert api(node, "GET")["node"] != old_id
    assert findings(node) == (0, 0, 0)
    response = poll("the node serves", lambda: (got := cluster.at(i, user).get(reminder)).status == 200 and got)
    assert response.json["content"].startswith(TITLE)


def test_a_scheduled_pass_finds_a_corrupt_row_and_the_node_is_rebuilt():
    with Cluster(3, *SMALL, "--scrub-interval-s", "1") as cluster:
        amy = cluster.signup(0, "amy")
        reminder, old_id = store_reminder(amy), api(cluster.nodes[1], "GET")["node"]
        corrupt_reminder(cluster.nodes[1])
        wait_rebuilt(cluster, 1, amy, reminder, old_id)
        assert "wrong checksum" in api(cluster.nodes[1], "GET")["last_finding"]
        assert [cluster.nodes[i].metric("belfry_scrub_corrupt_total", kind="state") for i in (0, 2)] == [0, 0]


def test_a_corrupt_node_keeps_voting_until_the_cluster_can_spare_it():
    with Cluster(3, *SMALL) as cluster:
        node, amy = cluster.nodes[1], cluster.signup(0, "amy")
        bob = cluster.signup(0, "bob")
        reminder, old_id = store_reminder(amy), api(node, "GET")["node"]
        corrupt_reminder(node)
        cluster.stop(2)
        poll("no failure is tolerated", lambda: node.metric("belfry_failures_tolerated") == 0)
        assert first_findings(node) == (1, 1, 0)
        assert cluster.at(1, amy).get(reminder).code == "quarantined"
        poll("it leads nothing", lambda: not node.leads())
        poll("a write succeeds", lambda: bob.post("/v1/reminders", {"title": "t"}).status == 201)
        assert api(node, "GET")["node"] == old_id
        cluster.launch(2)
        wait_rebuilt(cluster, 1, amy, reminder, old_id)


def test_concurrent_writes_and_deletions_cause_no_false_alarm():
    def churn(user):
        for i in range(25):
            paths = ["/v1/files/" + upload(user, random.randbytes(random.choice((100, 200_000)))), store_reminder(user)]
            for path in paths * (i % 5 > 0):
                assert user.delete(path).status == 204

    with Cluster(3, *SMALL, "--scrub-rate-mib", "1000") as cluster, ThreadPoolExecutor() as pool:
        writers = [pool.submit(churn, cluster.signup(i, f"user{i}")) for i in range(3)]
        while not all(writer.done() for writer in writers):
            assert list(pool.map(findings, cluster.nodes)) == [(0, 0, 0)] * 3
        for writer in writers:
            writer.result()
        for node in cluster.nodes:
            poll("a pass covers the files that are left", lambda: scrub(node)[1]["files"] == 15)
            assert node.metric("belfry_scrub_corrupt_total", kind="file") == 0
        cluster.stop_all()
        assert [node.log_text().count("scrub suspects") for node in cluster.nodes] == [0, 0, 0]


# ---- a single node ----

@pytest.mark.disk
def test_a_single_node_reports_corruption_and_never_serves_it():
    with single_node() as node:
        amy, content = node.signup("amy"), random.randbytes(5000)
        file, good, reminder = upload(amy, content), upload(amy, content), store_reminder(amy)
        flip(copy_at(node, file), 4999)
        assert first_findings(node) == (1, 1, 0)
        assert file in api(node, "GET")["last_finding"]
        assert amy.get("/v1/files/" + file).code == "file_lost"
        assert amy.get("/v1/files/" + good).body == content
        assert amy.delete("/v1/files/" + file).status == 204
        assert findings(node) == (0, 0, 0)

        corrupt_reminder(node)
        done = poll("a pass finds corruption",
                    lambda: (done := belfry("scrub", "--data", node.data)).returncode != 0 and done)
        assert done.returncode == 1 and "1 corrupt, 0 repaired" in done.stdout and "wrong checksum" in done.stderr
        assert node.metric("belfry_corrupt") == 1
        assert "wrong checksum" in node.probe("/readyz")[1]
        assert amy.get(reminder).code == amy.get(reminder + "?consistency=local").code == "quarantined"
        assert belfry("scrub", "--data", node.data).returncode == 1


def test_only_administrators_see_and_start_a_pass():
    with single_node("--scrub-interval-s", "0") as node:
        amy = node.signup("amy")
        assert [amy.get("/v1/cluster/scrub").status, amy.post("/v1/cluster/scrub").status] == [403, 403]
        assert belfry("admin", "amy", "--data", node.data).returncode == 0
        node.stop()  # a pass reads what LMDB has committed, which on a new node may be nothing yet
        admin = node.start().login("amy")
        assert set(admin.get("/v1/cluster/scrub").json) == {"node"}
        started = admin.post("/v1/cluster/scrub")
        assert started.status == 202
        status = poll("the pass ends", lambda: (got := admin.get("/v1/cluster/scrub").json).get("last") and got)
        assert status["last"]["started_at"] == started.json["current"]["started_at"]
        assert status["completed_at"] == status["last"]["finished_at"] and "next_at" not in status
        assert node.metric("belfry_scrub_checked_bytes_total") == status["last"]["bytes"] > 0


def test_restarts_neither_postpone_a_pass_nor_lose_its_progress():
    with single_node("--scrub-rate-mib", "1") as node:
        def restart():
            node.stop()
            return api(node.start(), "GET")
        amy = node.signup("amy")
        for _ in range(2):
            upload(amy, random.randbytes(MIB))
        fresh = api(node, "GET")
        assert "next_at" in fresh and restart() == fresh

        started = api(node, "POST")["current"]["started_at"]
        poll("a file is verified", lambda: (got := api(node, "GET")).get("current", got.get("last"))["files"] > 0)
        status = restart()
        result = scrub(node)[1] if "current" in status else status["last"]
        assert (result["started_at"], result["files"]) == (started, 2)
        assert restart()["last"] == result

        node.stop()
        Path(node.data, "scrub").write_bytes(b"\x81\x05garbage")
        assert api(node.start(), "GET") == fresh
