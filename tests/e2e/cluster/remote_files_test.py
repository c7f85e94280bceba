"""Files live on the holders of their partition: at a gateway, which holds none, and while partitions move."""
import contextlib
import json
import random
import time
from pathlib import Path
from types import SimpleNamespace

import pytest

from calls import Caller
from gateway_pair import gateway_pair
from harness import Cluster, wait
from harness.cli import operate
from harness.client import expect
from harness.hooks import advance
from harness.records import partition_of, upload

pytestmark = pytest.mark.needs("time")
MIB = 1 << 20
SMALL = ("--partitions", "2", "--workers", "1")


def stored(node):
    return {path.name for path in Path(node.data, "files").iterdir()}


def has(node, file, content):
    with contextlib.suppress(FileNotFoundError):
        return Path(node.data, "files", file).read_bytes() == content
    return False


# ---- at a gateway ----

@pytest.fixture(scope="module")
def pair(tmp_path_factory):
    with gateway_pair(tmp_path_factory.mktemp("pair"), *SMALL) as made:
        made.amy = made.gateway.signup("amy")
        yield made


def test_a_gateway_logs_the_link_for_the_first_administrator(pair):
    wait("it is logged", lambda: "no administrator yet" in pair.gateway.log_text())


def test_a_gateway_passes_files_on_and_keeps_none(pair):
    content = random.randbytes(4 * MIB + 9)
    file = upload(pair.amy, content[:3 * MIB], f"?size={len(content)}")
    assert has(pair.holder, file, content[:3 * MIB])
    rest = pair.amy.put(f"/v1/files/{file}?at={3 * MIB}", content[3 * MIB:], raw=True)
    assert rest.status == 200, rest.text
    assert has(pair.holder, file, content)

    assert pair.amy.get("/v1/files/" + file).body == content
    ranged = pair.amy.get("/v1/files/" + file, headers={"Range": f"bytes={MIB - 3}-{MIB + 3}"})
    assert (ranged.status, ranged.body) == (206, content[MIB - 3:MIB + 4])
    assert stored(pair.gateway) == set()

    assert pair.amy.delete("/v1/files/" + file).status == 204
    wait("the holder erases it", lambda: file not in stored(pair.holder))


def test_a_gateway_neither_serves_nor_counts_a_corrupt_file(pair):
    file = upload(pair.amy, b"the only copy")
    Path(pair.holder.data, "files", file).write_bytes(b"the only c0py")
    wait("it is lost", lambda: pair.amy.get("/v1/files/" + file).code == "file_lost")
    assert [pair.gateway.metric(f"belfry_files_{kind}") for kind in ("lost", "missing")] == [0, 0]
    assert pair.gateway.is_ready() and stored(pair.gateway) == set()


@pytest.mark.real_time("it uses UDP")
def test_a_voice_call_is_joined_at_a_gateway(pair, request):
    def assert_equal(left, right):
        assert left == right
    test = SimpleNamespace(addCleanup=request.addfinalizer, assertEqual=assert_equal)
    bob = pair.gateway.signup("bob")
    space = "/v1/spaces/" + pair.amy.post("/v1/spaces", {"name": "Talkers", "public": True}).json["id"]
    voice, text = (pair.amy.post(space + "/channels", {"name": kind, "type": kind}).json["id"]
                   for kind in ("voice", "text"))
    host = Caller(test, pair.holder.port, pair.amy.token, voice)
    guest = Caller(test, pair.gateway.port, bob.token, voice)
    assert guest.say("speak") == "not_found"
    assert bob.post(space + "/join").status == 200
    assert Caller(test, pair.gateway.port, bob.token, text).say("speak") == "not_found"

    host.speak()
    guest.speak(audio=True)
    assert host.sees("amy", "bob")["bob"]["audio"]
    host.take_offer()
    assert host.fingerprint in guest.take_offer()

    assert pair.amy.delete(f"{space}/members/{bob.user['id']}").status == 204
    assert guest.hear("call.ended")["reason"] == "not_found"
    host.sees("amy")


def test_the_clock_is_set_at_a_gateway(pair):
    assert "reminders that became due: 0" in operate(pair.gateway, "clock", "set")


# ---- on two sets of three nodes ----

class Sharded(Cluster):
    def wait(self, what, condition, timeout=30):
        """Polls rarely, because most conditions start a process."""
        return wait(what, condition, timeout, 0.1, self.diagnose)

    def view(self):
        return json.loads(operate(self.nodes[self.running()[0]], "nodes", "-o", "json"))

    def voters(self, partition):
        view = self.view()
        addresses = {node.get("address") for node in view["nodes"]
                     if node["id"] in view["partitions"][partition]["voters"]}
        return {i for i, node in enumerate(self.nodes) if node.peer_listen in addresses}

    def wait_settled(self, copies):
        def is_settled():
            view = self.view()
            return view["settled"] and all(len(group["voters"]) == copies and not group["learners"]
                                           for group in view["partitions"][1:])
        self.wait(f"each partition has {copies} copies", is_settled, 60)

    def set_copies(self, copies):
        operate(self.nodes[self.running()[0]], "copies", str(copies))

    def having(self, file, content):
        return {i for i, node in enumerate(self.nodes) if has(node, file, content)}

    def upload(self, i, user, content, query=""):
        """Waits out elections, which are not the subject here."""
        def accepted():
            response = self.at(i, user).post("/v1/files" + query, content, raw=True)
            assert response.status in (201, 503), response.text
            return response.status == 201 and response.json["id"]
        return self.wait("the upload is accepted", accepted)

    def download(self, i, user, file):
        def answered():
            response = self.at(i, user).get("/v1/files/" + file)
            return response.status != 503 and response
        return self.wait("the download is answered", answered).body


@contextlib.contextmanager
def unable_to_store(node):
    folder = Path(node.data, "files")
    away = folder.rename(folder.with_suffix(".away"))
    try:
        yield
    finally:
        away.rename(folder)


@contextlib.contextmanager
def two_sets():
    with Sharded(6, *SMALL, "--move-rate-mib", "1", "--replace-after-s", "86400") as cluster:
        cluster.wait_settled(3)
        amy = cluster.signup(0, "amy")
        yield SimpleNamespace(cluster=cluster, amy=amy, partition=partition_of(amy.user["id"]))
        cluster.stop_all()


@pytest.fixture(scope="module")
def sets():
    with two_sets() as made:
        yield made


@pytest.fixture
def move():
    """A file of 12 MiB is uploaded, and its partition at once begins to move to learners."""
    with two_sets() as made:
        cluster, made.old = made.cluster, made.cluster.voters(made.partition)
        made.content, made.client = random.randbytes(12 * MIB), cluster.at(min(made.old), made.amy)
        made.file = cluster.upload(min(made.old), made.amy, made.content[:3 * MIB], f"?size={len(made.content)}")
        for at in range(3 * MIB, len(made.content), 3 * MIB):
            expect(made.client.put(f"/v1/files/{made.file}?at={at}", made.content[at:at + 3 * MIB], raw=True), 200)
        made.began = time.monotonic()
        cluster.set_copies(5)
        yield made


def learners_with(move, mib):
    paths = {i: Path(node.data, "files", move.file) for i, node in enumerate(move.cluster.nodes) if i not in move.old}
    return [i for i, path in paths.items() if path.exists() and path.stat().st_size >= mib * MIB]


@pytest.mark.needs("simulation")
def test_a_file_that_was_just_uploaded_moves_at_the_move_rate(move):
    """A learner finds such a file in the file log, and verifies it before it knows that the file is missing."""
    cluster = move.cluster
    cluster.wait("a learner has the file", lambda: learners_with(move, 12), 60)
    assert time.monotonic() - move.began > 10.5  # the last part waits for eleven at 1 MiB/s, less a burst of 0.2 s
    cluster.wait_settled(5)
    assert cluster.voters(move.partition) <= cluster.having(move.file, move.content)


@pytest.mark.needs("simulation")
def test_a_file_that_is_deleted_during_its_move_delays_nothing(move):
    cluster = move.cluster
    cluster.wait("two learners have a part", lambda: len(learners_with(move, 1)) >= 2)
    expect(move.client.delete("/v1/files/" + move.file), 204)
    deleted = time.monotonic()
    cluster.wait("the learners erase it", lambda: not learners_with(move, 0))
    cluster.wait("a learner is promoted", lambda: cluster.voters(move.partition) - move.old)
    assert time.monotonic() - deleted < 4


@pytest.mark.needs("simulation")
def test_parts_that_a_learner_has_do_not_count_towards_the_move_rate(move):
    cluster = move.cluster
    learner = cluster.wait("a learner has most parts", lambda: learners_with(move, 9))[0]
    cluster.kill(learner)
    restarted = time.monotonic()
    cluster.start()
    cluster.wait("it goes on", lambda: learner in learners_with(move, 11))
    assert time.monotonic() - restarted < 6


def test_an_upload_needs_a_majority_of_its_own_partition(sets):
    cluster, holders = sets.cluster, sets.cluster.voters(sets.partition)
    outsider = min(set(range(6)) - holders)
    first, second = sorted(holders)[:2]
    with unable_to_store(cluster.nodes[first]):
        with unable_to_store(cluster.nodes[second]):
            refused = cluster.at(outsider, sets.amy).post("/v1/files", b"on one disk", raw=True)
            assert refused.status == 503, refused.text
        file = cluster.upload(outsider, sets.amy, b"on two disks")
        assert cluster.having(file, b"on two disks") == holders - {first}
    cluster.wait("the third holder fetches it", lambda: cluster.having(file, b"on two disks") == holders)


@pytest.mark.real_time("it depends on the times of files")
def test_files_survive_a_move_whose_source_dies_and_old_holders_free_their_disks(sets):
    cluster, amy, partition = sets.cluster, sets.amy, sets.partition
    old = cluster.voters(partition)
    outsiders = set(range(6)) - old
    large, started = random.randbytes(3 * MIB), random.randbytes(128 << 10)
    large_id = cluster.upload(min(outsiders), amy, large)
    whole = {large_id: large}
    before = {**whole, cluster.upload(min(old), amy, started, f"?size={MIB}"): started}  # the file log omits this one
    for i in range(6):
        assert cluster.download(i, amy, large_id) == large
    cluster.wait("all holders have them", lambda: all(cluster.having(*file) == old for file in before.items()))
    assert not any(stored(cluster.nodes[i]) for i in outsiders)

    with contextlib.ExitStack() as stack:
        blocks = {i: stack.enter_context(contextlib.ExitStack()) for i in outsiders}
        for i, block in blocks.items():
            block.enter_context(unable_to_store(cluster.nodes[i]))
        cluster.set_copies(5)

        def learners():
            lacking = [i for i in outsiders if cluster.nodes[i].metric("belfry_files_missing") > 0]
            return len(lacking) >= 2 and lacking
        able = cluster.wait("two learners have the rows", learners, 60)[0]
        unblocked = time.time()
        blocks[able].close()
        cluster.wait("the large file begins to arrive", lambda: large_id in stored(cluster.nodes[able]))
        cluster.kill(cluster.leader(partition))
        for i in set(cluster.running()) & (old | {able}):
            content = random.randbytes(1000)
            whole[cluster.upload(i, amy, content)] = content
        assert cluster.wait("a learner is promoted", lambda: cluster.voters(partition) - old, 60) == {able}
        assert all(able in cluster.having(*file) for file in before.items())
        assert Path(cluster.nodes[able].data, "files", large_id).stat().st_mtime > unblocked + 1  # at 1 MiB/s
    cluster.start()
    cluster.wait_settled(5)
    files, five = {**before, **whole}, cluster.voters(partition)
    cluster.wait("five nodes have all", lambda: all(five <= cluster.having(*file) for file in files.items()))

    cluster.set_copies(3)
    cluster.wait_settled(3)
    holders = cluster.voters(partition)
    for i in range(6):
        assert {file: cluster.download(i, amy, file) for file in whole} == whole
    leavers, minutes = [cluster.nodes[i] for i in five - holders], 0

    def are_freed():
        nonlocal minutes
        left = [stored(node) & set(files) for node in leavers]
        assert minutes >= 50 or all(names == set(files) for names in left), "they must wait for an hour"
        advance(cluster, minutes=2)
        minutes += 2
        return not any(left)
    cluster.wait("the old holders erase their copies", are_freed, 60)
    assert all(holders <= cluster.having(*file) for file in files.items())
    assert [node.metric("belfry_files_lost") for node in cluster.nodes] == [0] * 6
