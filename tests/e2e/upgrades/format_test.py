"""Data format 2: when a directory gets it, what earlier releases then do, and its recycled log segments."""
import contextlib
import json
import tarfile
from pathlib import Path

import pytest

import format1
import format2
from harness import Node, wait
from harness import client as harness_client
from harness.cli import belfry, operate
from releases import fixture_folders, release_binary

SMALL_LOG = ("--log-segment-kib", "64", "--checkpoint-interval-ms", "20")
RECYCLED = "belfry_log_segments_recycled_total"


@pytest.fixture
def node():
    with contextlib.closing(Node("--partitions", "1", "--log-segment-mib", "4", "--log-keep-mib", "0",
                                 "--limits", "off")) as node:
        yield node


def write_until(what, condition, user, titles, content="x" * 8000):
    def write():
        response = user.post("/v1/reminders", {"title": str(len(titles)), "content": content})
        assert response.status == 201, response.text
        titles[response.json["title"]] = response.json["id"]
        return condition()
    wait(what, write, interval=0.01)


def titles_at(node, user):
    return {item["title"]: item["id"] for item in node.client(user.token).items("/v1/reminders?limit=100")}


def files(node):
    return {path: path.read_bytes() for path in Path(node.data).rglob("*") if path.is_file()}


@pytest.mark.old_releases
@pytest.mark.release
def test_the_format_rises_and_the_releases_then_refuse_the_directory(node, monkeypatch):
    monkeypatch.setattr(harness_client, "observers", [])  # responses of the release need not fit today's description
    data, release, titles = Path(node.data), release_binary("0.2.0"), {}
    node.binary = release
    user = node.start().signup("ada")
    write_until("some are stored", lambda: len(titles) > 20, user, titles)
    node.stop()
    format1.read_directory(data)

    node.binary = None
    node.start("--checkpoint-interval-ms", "20", "--election-timeout-ms", "900")
    wait("the format rises", lambda: "data format upgraded" in node.log_text())
    write_until("a file is pooled", lambda: any(data.glob("log/*.free")) or node.metric(RECYCLED) > 0,
                node.client(user.token), titles, "x" * 60000)
    node.stop()
    assert format2.read_directory(data).election_timeout_ms == 900

    before = files(node)
    for binary in (release, release_binary("0.1.0")):
        for command in (["serve", "--listen", "127.0.0.1:0", "--peer-listen", "127.0.0.1:0"], ["verify"],
                        ["recover", "--accept-loss"]):
            refused = belfry(*command, "--data", node.data, binary=binary)
            assert refused.returncode != 0 and "format 2" in refused.stdout + refused.stderr
    assert files(node) == before
    assert titles_at(node.start(), user) == titles


def test_recycled_segments_are_written_in_format_2(node):
    user, titles = node.start(*SMALL_LOG).signup("ada"), {}
    write_until("segments are recycled", lambda: node.metric(RECYCLED) > 3, user, titles)
    node.stop()
    assert format2.read_directory(Path(node.data)).recycled_segments > 0
    assert titles_at(node.start(*SMALL_LOG), user) == titles


@pytest.mark.parametrize("folder", fixture_folders("recycled"), ids=lambda folder: folder.name)
def test_a_log_that_has_wrapped_opens(node, folder, tmp_path):
    with tarfile.open(folder / "files.tar.xz") as archive:
        archive.extractall(node.dir)
        archive.extractall(tmp_path, [one for one in archive if one.name != "data/state/applied"])  # a hint, not data
    directory = format2.read_directory(tmp_path / "data")
    assert directory.recycled_segments > 1 and directory.stale_bytes > 0 and any(Path(node.data).glob("log/*.free"))
    assert directory.last_entries[1] > directory.checkpoint[1] + 30
    assert operate(node, "verify").startswith("whole\n")
    count = json.loads((folder / "recorded.json").read_text())["reminders"]
    assert set(titles_at(node, node.start().login("ada"))) == {f"reminder {i}" for i in range(count)}


def test_compaction_leaves_no_deleted_data_in_recycled_files(node):
    secret, doomed = "a text to be forgotten ", {}
    user = node.start(*SMALL_LOG).signup("ada")
    write_until("segments are recycled", lambda: node.metric(RECYCLED) > 3, user, doomed, secret * 300)
    for id_ in doomed.values():
        assert user.delete("/v1/reminders/" + id_).status == 204
    node.stop()

    def in_log():
        with contextlib.suppress(FileNotFoundError):
            return any(secret.encode() in path.read_bytes() for path in Path(node.data, "log").iterdir())
        return True
    assert in_log()
    Path(node.data, "state/compact.request").touch()
    user = node.start("--checkpoint-interval-ms", "20").client(user.token)
    write_until("the log has forgotten it", lambda: not in_log(), user, {}, "")
