"""Replacing nodes loses no file, missing and lost files are reported, and learners take the votes of lost voters."""
import json
import os
import random
import re
import shutil
import threading
from pathlib import Path

import pytest

from harness import Cluster as BaseCluster, wait
from harness.cli import operate
from harness.metrics import Metrics
from harness.records import upload

pytestmark = [pytest.mark.release, pytest.mark.needs("time")]
SMALL = ("--partitions", "2", "--workers", "1")
MIB = 1 << 20


class Cluster(BaseCluster):
    def wait(self, what, condition, timeout=30):
        """Polls rarely: most waits here span an election, and some conditions start a process."""
        return wait(what, condition, timeout, 0.1, self.diagnose)


def copy_at(node, file):
    return Path(node.data, "files", file)


def lacking(node, files):
    return [file for file, content in files.items()
            if not copy_at(node, file).exists() or copy_at(node, file).read_bytes() != content]


def upload_everywhere(cluster, client, content):
    file = upload(client, content)
    cluster.wait("all nodes have the file", lambda: not any(lacking(node, {file: content}) for node in cluster.nodes))
    return file


def reports(node, name, value):
    """False while the node does not respond."""
    return Metrics(node.probe("/metrics")[1]).samples(name) == [({}, value)]


def view(cluster, i):
    return json.loads(operate(cluster.nodes[i], "nodes", "-o", "json"))


def voters(cluster, i):
    """The nodes that node i knows as voters of every partition."""
    addresses = {node.get("address") for node in view(cluster, i)["nodes"] if node["role"] == "voter"}
    return {n for n, node in enumerate(cluster.nodes) if node.peer_listen in addresses}


def settled_voters(cluster, count):
    def all_known():
        found = voters(cluster, cluster.running()[0])
        return len(found) == count and found <= set(cluster.running()) and found
    return cluster.wait(f"{count} running nodes vote", all_known)


def wait_tolerating(cluster, failures):
    cluster.wait(f"{failures} failures are tolerated", lambda: all(
        reports(cluster.nodes[i], "belfry_failures_tolerated", failures) for i in cluster.running()))


def replace(cluster, i):
    cluster.stop(i)
    shutil.rmtree(cluster.nodes[i].data)
    cluster.launch(i)


def download(cluster, i, user, file):
    """Waits out elections, which are not the subject here."""
    def answered():
        response = cluster.at(i, user).get("/v1/files/" + file)
        return (response.status < 500 or response.code == "file_unavailable") and response
    return cluster.wait("the download is answered", answered)


def write(cluster, user):
    client = cluster.at(cluster.running()[0], user)
    cluster.wait("a write succeeds", lambda: client.post("/v1/reminders", {"title": "t"}).status == 201)


# ---- files ----

def test_replacing_each_node_as_soon_as_the_last_is_ready_loses_no_file():
    with Cluster(3, *SMALL) as cluster:
        amy = cluster.signup(0, "amy")
        contents = [random.randbytes(1000) for _ in range(150)] + [random.randbytes(2 * MIB + 9), b""]
        files = {upload(amy, content): content for content in contents}
        files = {file: content for file, content in files.items() if content}  # an empty file has no bytes on disk
        unfinished = b"x" * (128 << 10)
        files[upload(amy, unfinished, f"?size={MIB}")] = unfinished
        for i, node in enumerate(cluster.nodes):
            replace(cluster, i)
            cluster.wait_ready(i)
            assert len(lacking(node, files)) == 0
            assert i in voters(cluster, i)
        assert [node.metric("belfry_files_lost") for node in cluster.nodes] == [0, 0, 0]


def test_a_file_that_no_node_has_is_reported_and_blocks_nothing():
    with Cluster(3, *SMALL) as cluster:
        amy = cluster.signup(0, "amy")
        kept, lost = (upload_everywhere(cluster, amy, content) for content in (b"kept", b"lost"))
        cluster.stop_all()
        for node in cluster.nodes:
            copy_at(node, lost).unlink()
        shutil.rmtree(cluster.nodes[2].data)
        cluster.start()
        assert copy_at(cluster.nodes[2], kept).read_bytes() == b"kept"
        assert [cluster.nodes[2].metric(f"belfry_files_{kind}") for kind in ("lost", "missing")] == [1, 0]
        assert "Files that no node has: 1\n" in operate(cluster.nodes[2], "nodes")
        cluster.wait("the log names it", lambda: re.search("files are lost.*" + lost, cluster.nodes[2].log_text()))
        gone = download(cluster, 2, amy, lost)
        assert (gone.status, gone.code, gone.json["retryable"]) == (410, "file_lost", False)

        client = cluster.at(2, amy)
        cluster.wait("it is deleted", lambda: client.delete("/v1/files/" + lost).status in (204, 404))
        cluster.wait("it no longer counts", lambda: all(reports(n, "belfry_files_lost", 0) for n in cluster.nodes))


def test_a_file_whose_only_holder_is_down_is_missing_and_not_lost():
    with Cluster(4, *SMALL, "--replace-after-s", "3600") as cluster:
        amy = cluster.signup(0, "amy")
        content = random.randbytes(2 * MIB)
        file = upload_everywhere(cluster, amy, content)
        old, holed, new = sorted(settled_voters(cluster, 3))
        holder = 6 - old - holed - new
        cluster.stop_all()
        for i in (old, new):
            copy_at(cluster.nodes[i], file).unlink()
        with open(copy_at(cluster.nodes[holed], file), "wb") as sparse:  # as after a download of its last part alone
            sparse.seek(MIB)
            sparse.write(content[MIB:])
        for i in (old, holed, new):
            cluster.nodes[i].flags[-1] = "1"
            cluster.launch(i)
        cluster.wait_ready(old, holed, new)  # voters do not wait for ever
        assert [cluster.nodes[i].metric("belfry_files_missing") for i in (old, holed, new)] == [1, 1, 1]
        assert [cluster.nodes[i].metric("belfry_files_lost") for i in (old, holed, new)] == [0, 0, 0]
        refused = download(cluster, old, amy, file)
        assert (refused.status, refused.code, refused.json["retryable"]) == (503, "file_unavailable", True)

        replace(cluster, new)
        line = f"Files missing on {cluster.nodes[new].peer_listen}: 1\n"
        cluster.wait("it finds the file missing", lambda: "[-] files: 1 still" in cluster.get(new, "/readyz")[1])
        cluster.wait("the others hear of it", lambda: line in operate(cluster.nodes[old], "nodes"))
        assert new not in voters(cluster, old) and not cluster.nodes[new].is_ready()
        cluster.launch(holder)
        cluster.wait_ready(new)
        assert not lacking(cluster.nodes[new], {file: content})
        cluster.wait("all have it", lambda: not any(lacking(node, {file: content}) for node in cluster.nodes))


@pytest.mark.soak
def test_a_node_becomes_ready_under_steady_uploads():
    with Cluster(3, *SMALL) as cluster:
        amy = cluster.signup(0, "amy")
        files, done = {}, threading.Event()

        def keep_uploading():
            client = cluster.at(0, amy)
            while not done.is_set():
                content = os.urandom(1000)
                response = client.post("/v1/files", content, raw=True)
                if response.status == 201:
                    files[response.json["id"]] = content
        threads = [threading.Thread(target=keep_uploading) for _ in range(4)]
        for thread in threads:
            thread.start()
        try:
            for i in (1, 2):
                count = len(files)
                cluster.wait("more files are uploaded", lambda: len(files) > count + 400)
                before = dict(files)
                replace(cluster, i)
                cluster.wait_ready(i)
                assert len(lacking(cluster.nodes[i], before)) == 0
        finally:
            done.set()
            for thread in threads:
                thread.join()
        cluster.wait("all nodes have all files", lambda: not any(lacking(node, files) for node in cluster.nodes))


# ---- voters ----

def test_a_restart_changes_no_vote():
    with Cluster(4, *SMALL, "--replace-after-s", "3600") as cluster:
        before = settled_voters(cluster, 3)
        restarted = min(before)
        wait_tolerating(cluster, 1)
        cluster.stop(restarted)
        wait_tolerating(cluster, 0)
        assert "survives right now: 0\n" in operate(cluster.nodes[max(before)], "nodes")
        cluster.start()
        wait_tolerating(cluster, 1)
        assert voters(cluster, restarted) == before
        assert not list(cluster.logged("promoting a learner to voter", 0))


@pytest.mark.failover
@pytest.mark.parametrize("nodes, losses", [
    pytest.param(4, [1], id="one_of_four"),
    pytest.param(9, [1, 1, 1, 1], id="four_of_nine", marks=pytest.mark.soak),
    pytest.param(9, [2, 2], id="two_pairs_of_nine", marks=pytest.mark.soak)])
def test_learners_replace_lost_voters(nodes, losses):
    count = 3 if nodes < 5 else 5
    with Cluster(nodes, *SMALL, "--replace-after-s", "1", "--copies", "all") as cluster:
        amy = cluster.signup(0, "amy")
        for at_once in losses:
            for i in sorted(settled_voters(cluster, count))[:at_once]:
                cluster.kill(i)
            settled_voters(cluster, count)
            wait_tolerating(cluster, count // 2)
            write(cluster, amy)
        cluster.wait("the API says so", lambda: view(cluster, cluster.running()[0])["failures_tolerated"] == count // 2)
        for i in cluster.running()[:count // 2]:  # it really survives as many as it says
            cluster.kill(i)
        write(cluster, amy)
