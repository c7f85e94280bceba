"""The writer of increments on real nodes. `tools/simulate --search backups` covers clusters with a directory."""
import contextlib
import os
import time

import pytest
from backups import make_backup
from chains import SMALL, Place, remind, saved, status, time_text, writer_stopped
from fake_s3 import FakeS3, error
from harness import Cluster, Node, wait
from harness.cli import operate, succeeds
from releases import LAST_RELEASE, release_binary

NO_LAST_INCREMENT = "stopping without a last backup increment"


@pytest.fixture
def s3():
    with contextlib.closing(FakeS3()) as server:
        yield server


@pytest.fixture
def bucket(s3, tmp_path):
    return Place.in_s3(tmp_path, s3.server_port)


def keys(s3, suffix):
    with s3.lock:
        return sorted(key for key in s3.objects if key.endswith(suffix))


def test_a_stop_saves_the_last_writes_or_warns(bucket, s3):
    with contextlib.closing(Node(*SMALL, *bucket.flags, "--backup-increment-s", "1h")) as node:
        node.start()
        wait("there is a chain", lambda: "complete_at" in status(node)["increments"], 40, 0.1)
        user = node.signup("ada")
        remind(user, "a")
        node.stop()
        assert NO_LAST_INCREMENT not in node.log_text()
        s3.denied.add("put_object")
        remind(node.start().client(user.token), "unsaved")
        node.stop()
        assert NO_LAST_INCREMENT in node.log_text()
    assert bucket.titles(user) == {"a"}


def test_s3_is_listed_for_a_new_base_or_a_lost_parent_but_not_for_each_increment(bucket, s3):
    with bucket.node() as node:
        user = node.signup("ada")

        def lists_for_an_increment():
            before = s3.operations.count("list_objects")
            remind(user, "a")
            saved(node)
            return s3.operations.count("list_objects") - before
        wait("the first backup has ended", lambda: not status(node)["running"])
        assert 0 in [lists_for_an_increment() for _ in range(3)]  # there is still one listing a minute

        make_backup(node)
        saved(node)
        remind(user, "a")
        at = saved(node)
        bases, parent = keys(s3, ".backup"), keys(s3, ".increment")[-1]
        assert bases[-1].split("-")[1] == parent.split("-")[-4]

        with s3.lock:
            del s3.objects[parent]
        wait("the loss is logged", lambda: "one of its increments is missing" in node.log_text(), 90, 0.1)
        remind(user, "b")
        saved(node)
        assert len(keys(s3, ".backup")) == len(bases) + 1
    assert "Restorable with --at" in bucket.refusal("--at", at)
    assert bucket.titles(user) == {"a", "b"}


def test_idle_time_in_s3_is_restored_while_the_node_runs(bucket, s3):
    with bucket.node() as node:
        user = node.signup("ada")
        remind(user, "a")
        saved(node)
        at = time_text(time.time())
        saved(node)
        record = keys(s3, "-record")[-1]
        content = s3.objects[record]
        wait("the record is replaced", lambda: s3.objects[keys(s3, "-record")[-1]] != content)
        assert bucket.titles(user, "--at", at) == {"a"}


def test_a_store_that_replaces_nothing_still_gets_increments(bucket, s3):
    s3.faults["put_object"] = [lambda request, put: error(403, "AccessDenied") if request.key in s3.objects
                               else put(request)] * 1000
    with bucket.node() as node:
        user = node.signup("ada")
        wait("the warning", lambda: "-record cannot be written" in node.log_text(), 40, 0.1)
        remind(user, "a")
        saved(node)
        assert "backup increment failed" not in node.log_text()


@pytest.mark.real_time("it finds the node's children in /proc")
def test_another_node_writes_to_s3_while_the_leaders_writer_hangs(bucket):
    with Cluster(3, *SMALL, *bucket.flags) as cluster:
        user = cluster.signup(0, "ada")
        cluster.wait("each node leads one partition", lambda: cluster.wait_led(3) == [1, 1, 1])
        leader = cluster.leader(0)
        saved(cluster.nodes[leader])
        with writer_stopped(cluster.nodes[leader]):
            remind(user, "a")
            saved(cluster.nodes[leader - 1], 20)
            assert bucket.titles(user) == {"a"}
        saved(cluster.nodes[leader])


def test_a_file_that_was_truncated_during_a_restart_begins_a_base(tmp_path):
    place = Place(tmp_path)
    with place.node() as node:
        user = node.signup("ada")
        saved(node)
        node.stop()
        victim = max(each for each in place.increments() if each.stem.endswith("0" * 16))
        os.truncate(victim, victim.stat().st_size - 1)
        remind(node.start().client(user.token), "a")
        saved(node)
        assert "the size of one of its files has changed" in node.log_text()
    assert place.titles(user) == {"a"}


@pytest.mark.needs("history")
def test_the_last_release_restores_what_is_written_while_its_upgrade_is_held(tmp_path):
    place, old = Place(tmp_path), release_binary(LAST_RELEASE)
    with contextlib.closing(Node(*SMALL, *place.flags, binary=old)) as node:
        node.start().signup("ada")
        operate(node, "upgrade", "hold")
        node.stop()
        node.binary = None
        saved(node.start())
        remind(node.login("ada"), "a")
        saved(node)
    assert list(place.dir.glob("increments/*-record"))
    with contextlib.closing(Node("--workers", "1", binary=old)) as node:
        succeeds("restore", *place.source, "--data", node.data, binary=old)
        assert [item["title"] for item in node.start().login("ada").items("/v1/reminders?limit=9")] == ["a"]
