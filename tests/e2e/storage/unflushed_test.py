"""A node is killed under load, while its state file lacks acknowledged writes. Whoever reads its directory has them."""
import contextlib
import os
from pathlib import Path

import pytest

from backups import hashes, restored
from harness import Cluster, Node, wait
from harness.cli import belfry, operate, succeeds
from harness.client import ok
from releases import LAST_RELEASE, release_binary

pytestmark = pytest.mark.needs("time")
FLAGS = ("--partitions", "1", "--limits", "off")
WRITES = 40


@pytest.fixture(autouse=True)
def busy_writers(tmp_path, monkeypatch):
    monkeypatch.setenv("BUSY_WRITERS", str(tmp_path))


def write(client, title):
    return ok(client.post("/v1/reminders", {"title": title}))["id"]


def stay_busy(node, client):
    """Ends this process's flushes, and writes until it has noted all earlier writes in its file `applied`."""
    def positions():
        with contextlib.suppress(FileNotFoundError):
            return Path(node.data, "state/applied").read_bytes()[56:64]  # the index of partition 1

    Path(os.environ["BUSY_WRITERS"], str(node.process.pid)).touch()
    seen = {None, b"", positions()}
    wanted = len(seen) + 2

    def write_one():
        write(client, "later")
        seen.add(positions())
        return len(seen) == wanted

    wait("two periods end", write_one)


def write_unflushed(node, client):
    stay_busy(node, client)
    ids = [write(client, "unflushed") for _ in range(WRITES)]
    stay_busy(node, client)
    assert b"unflushed" not in Path(node.data, "state/data.mdb").read_bytes()
    return ids


def missing(client, ids, query=""):
    return [each for each in ids if client.get(f"/v1/reminders/{each}{query}").status != 200]


def contents(node):
    paths = Path(node.data).rglob("*")
    return {path: path.read_bytes() for path in paths if path.is_file() and "lock" not in path.name}


@pytest.fixture
def key(tmp_path):
    succeeds("secret", tmp_path / "key")
    return tmp_path / "key"


@pytest.fixture(params=["current", "old", "missing"])
def kill(request):
    """Writes, kills the node, and leaves its file `applied` in that condition."""
    def write_and_kill(node, client):
        hint = Path(node.data, "state/applied")
        stay_busy(node, client)
        old = hint.read_bytes()
        ids = write_unflushed(node, client) + [write(client, "the last")]
        node.kill()
        if request.param == "old":
            hint.write_bytes(old)
        elif request.param == "missing":
            hint.unlink()
        return ids

    return write_and_kill


with_current_hint = pytest.mark.parametrize("kill", ["current"], indirect=True)


@pytest.fixture
def killed(kill):
    with contextlib.closing(Node(*FLAGS)) as node:
        client = node.start().signup("ada")
        ids = kill(node, client)
        yield node, client.token, ids


def test_an_offline_backup_has_the_writes_and_changes_nothing(killed, key, tmp_path):
    node, _, ids = killed
    before = contents(node)
    flushed = hashes(succeeds("verify", "--data", node.data, "--invariants"))
    made = belfry("backup", tmp_path / "backup", "--data", node.data, "--key-file", key, status=0)
    assert made.stderr == ""
    assert int(hashes(made.stdout)[1][0]) > int(flushed[1][0]) + WRITES
    assert "nothing was changed" in succeeds("recover", "--data", node.data, "--accept-loss")
    assert contents(node) == before
    with restored(tmp_path / "backup", key) as copy:
        assert missing(copy.login("ada"), ids) == []


def test_an_offline_backup_does_not_miss_a_file_whose_deletion_is_unflushed(key, tmp_path):
    with contextlib.closing(Node(*FLAGS)) as node:
        client = node.start().signup("ada")
        file = ok(client.post("/v1/files?name=doomed.txt", b"bytes", raw=True,
                              headers={"Content-Type": "text/plain"}))["id"]
        wait("the flush", lambda: b"doomed.txt" in Path(node.data, "state/data.mdb").read_bytes())
        stay_busy(node, client)
        ok(client.delete(f"/v1/files/{file}"))
        wait("the erasure", lambda: stay_busy(node, client) or not list(Path(node.data, "files").rglob(f"*{file}*")))
        node.kill()
        made = belfry("backup", tmp_path / "backup", "--data", node.data, "--key-file", key, status=0)
        assert "uploaded files" not in made.stdout + made.stderr and hashes(made.stdout)


def test_a_node_with_a_corrupt_checkpoint_shows_and_recovers_the_writes(killed):
    node, token, ids = killed
    Path(node.data, "durable").write_bytes(b"corrupt")
    assert missing(node.start().client(token), ids, "?consistency=local") == []
    node.kill()
    assert "nothing is lost" in succeeds("recover", "--data", node.data, "--accept-loss")
    assert missing(node.start().client(token), ids) == []


def test_a_salvage_without_the_metadata_row_keeps_the_writes(kill):
    with contextlib.closing(Node(*FLAGS, "--log-segment-kib", "16", "--log-keep-mib", "0",
                                 "--checkpoint-interval-ms", "200")) as node:
        client = node.start().signup("ada")
        oldest, state = min(Path(node.data, "log").glob("0*")), Path(node.data, "state/data.mdb")
        wait("the log loses its start", lambda: write(client, "x" * 200) and not oldest.exists(), interval=0.1)
        ids = kill(node, client)
        state.write_bytes(state.read_bytes().replace(b"\0\1\0partition", b"\0\1\0partitioN"))
        assert "more kept" in succeeds("recover", "--data", node.data, "--accept-loss")
        assert missing(node.start().client(client.token), ids) == []


def overwrite_log(node, text, change):
    """Changes the segment that has the text, from there on."""
    segment = next(path for path in sorted(Path(node.data, "log").glob("0*")) if text in path.read_bytes())
    content = segment.read_bytes()
    at = content.index(text)
    segment.write_bytes(content[:at] + change(content[at:]))


@with_current_hint
def test_a_log_that_has_lost_its_end_is_corrupt(killed):
    node, token, ids = killed
    overwrite_log(node, b"unflushed", lambda rest: bytes(len(rest)))
    assert "partition 1: the log ends at entry" in belfry("verify", "--data", node.data, status=1).stdout
    assert node.start().client(token).get(f"/v1/reminders/{ids[0]}").status == 503
    node.kill()
    assert "later entries are lost" in succeeds("recover", "--data", node.data, "--accept-loss")
    assert not Path(node.data, "state/applied").exists()
    assert missing(node.start().client(token), ids) == ids


@pytest.mark.parametrize("title", [b"long ago", b"unflushed"], ids=["flushed", "unflushed"])
def test_a_corrupt_record_costs_later_writes_only_if_the_state_lacks_it(title, kill):
    with contextlib.closing(Node(*FLAGS)) as node:
        client = node.start().signup("ada")
        write(client, "long ago")
        wait("the flush", lambda: b"long ago" in Path(node.data, "state/data.mdb").read_bytes())
        ids = kill(node, client)
        overwrite_log(node, title, lambda rest: b"?" + rest[1:])
        lost = ids if title == b"unflushed" else []
        assert missing(node.start().client(client.token), ids, "?consistency=local") == lost
        node.kill()
        succeeds("recover", "--data", node.data, "--accept-loss")
        assert missing(node.start().client(client.token), ids) == lost


@pytest.mark.parametrize("segment", [min, max], ids=["used", "empty"])
def test_a_corrupt_segment_header_costs_no_write(segment, kill):
    with contextlib.closing(Node(*FLAGS, "--log-segment-kib", "1024")) as node:
        client = node.start().signup("ada")
        wait("the next segment", lambda: write(client, "x") and len(list(Path(node.data, "log").glob("0*.seg"))) > 1)
        ids = kill(node, client)
        path = segment(Path(node.data, "log").glob("0*.seg"))
        content = bytearray(path.read_bytes())
        content[20] ^= 1
        path.write_bytes(content)
        if not Path(node.data, "state/applied").exists():
            node.crash()
        assert "more kept" in succeeds("recover", "--data", node.data, "--accept-loss")
        assert missing(node.start().client(client.token), ids) == []


def test_a_backup_after_a_power_cut_and_a_failed_start_has_the_writes(kill, key, tmp_path):
    with contextlib.closing(Node(*FLAGS)) as node:
        ids = kill(node, node.start("--secret-file", str(key)).signup("ada"))
        node.crash()
        with pytest.raises(AssertionError, match="secret"):
            node.start()
        succeeds("backup", tmp_path / "backup", "--data", node.data, "--key-file", key)
    with contextlib.closing(Node("--secret-file", str(key))) as copy:
        succeeds("restore", tmp_path / "backup", "--data", copy.data, "--key-file", key)
        assert missing(copy.start().login("ada"), ids) == []


def test_a_backup_of_a_sole_voter_with_a_corrupt_log_says_so(key, tmp_path):
    with contextlib.closing(Node(*FLAGS)) as node:
        write(node.start().signup("ada"), "long ago")
        node.stop()
        overwrite_log(node, b"long ago", lambda rest: b"?" + rest[1:])
        made = belfry("backup", tmp_path / "backup", "--data", node.data, "--key-file", key, status=1)
        assert "the log is corrupt" in made.stderr and (tmp_path / "backup").exists()
    restore = "restore", tmp_path / "backup", "--data", tmp_path / "data", "--key-file", key
    assert "log could not be replayed" in belfry(*restore, status=1).stderr
    succeeds(*restore, "--accept-loss")


@with_current_hint
@pytest.mark.parametrize("content", [b"", b"\xff" * 96, bytes(5000)], ids=["empty", "corrupt", "long"])
def test_a_start_needs_no_valid_hint(killed, content):
    node, token, ids = killed
    Path(node.data, "state/applied").write_bytes(content)
    assert missing(node.start().client(token), ids) == []
    node.stop()
    assert not Path(node.data, "state/applied").exists()


def test_a_survivor_without_a_quorum_replays_the_writes(key, tmp_path):
    with Cluster(3, *FLAGS) as cluster:
        node = cluster.nodes[0]
        ids = write_unflushed(node, cluster.signup(0, "ada"))
        for i in range(3):
            cluster.kill(i)
        cluster.launch(0)
        wait("the flush", lambda: b"unflushed" in Path(node.data, "state/data.mdb").read_bytes())
        succeeds("backup", tmp_path / "backup", "--data", node.data, "--key-file", key)
    with restored(tmp_path / "backup", key, "--accept-loss") as copy:
        assert missing(copy.login("ada"), ids) == []


def test_the_advice_of_a_survivor_after_a_power_cut_keeps_the_writes(key, tmp_path):
    """It no longer knows that its last entries are committed, so its backup lacks them."""
    with Cluster(3, *FLAGS) as cluster, contextlib.closing(Node()) as copy:
        node = cluster.nodes[0]
        ids = write_unflushed(node, cluster.signup(0, "ada"))
        for i in range(3):
            cluster.kill(i)
        Path(node.data, "state/applied").unlink()
        cluster.launch(0)
        wait("the node serves", lambda: "[-] leaders" in node.probe("/readyz")[1])
        advice = wait("the advice", lambda: "`belfry restore" in (text := operate(node, "nodes")) and text)
        succeeds("backup", tmp_path / "backup", "--data", node.data, "--key-file", key)
        cluster.kill(0)
        with_log = ("--with-log", node.data) if "--with-log" in advice else ()
        succeeds("restore", tmp_path / "backup", "--data", copy.data, "--key-file", key, *with_log, "--accept-loss")
        assert missing(copy.start().login("ada"), ids) == []


@pytest.mark.needs("history")
def test_the_last_release_opens_the_directory_while_the_upgrade_is_held():
    with contextlib.closing(Node(*FLAGS)) as node:
        new, node.binary = node.binary, release_binary(LAST_RELEASE)
        token = node.start().signup("ada").token
        operate(node, "upgrade", "hold")
        node.stop()
        node.binary = new
        ids = write_unflushed(node, node.start().client(token))
        for node.binary in release_binary(LAST_RELEASE), new:  # the second start finds an outdated hint
            node.kill()
            client = node.start().client(token)
            ids.append(write(client, "after"))
            assert missing(client, ids) == []
