"""The commands that write and follow a restore's plan. planned_restore_test.py starts the nodes."""
import contextlib
import fcntl
import json
import os
import shutil
from concurrent.futures import ThreadPoolExecutor

import pytest
from backups import hashes
from chains import Place, cut_of
from fake_s3 import FakeS3
from harness import Node
from harness.cli import belfry, fails, succeeds
from releases import ROOT, fixture_folders

NODES = ",".join(f"127.0.0.1:{port}" for port in range(1, 7))
CHAIN = fixture_folders("chain")[0]


@pytest.fixture
def place(tmp_path):
    shutil.unpack_archive(CHAIN / "files.tar.xz", tmp_path)
    return Place(tmp_path)


def planning(place):
    return "restore", *place.source, "--nodes", NODES, "--write-plan", place.folder / "plan"


def share(place, node="127.0.0.1:1"):
    return "--plan", place.folder / "plan", "--node", node


def restore(place, name):
    done = belfry("restore", *place.source, *share(place), "--data", place.folder / name, status=0)
    return done, hashes(succeeds("verify", "--data", place.folder / name))


def test_a_point_in_time_is_the_same_from_a_directory_and_from_s3(place):
    at = min(json.loads((CHAIN / "recorded.json").read_text())["points"])
    assert at < cut_of(place.increments()[-1])
    with contextlib.closing(FakeS3()) as s3:
        s3.objects |= {f"prefix/{file.relative_to(place.dir)}": file.read_bytes()
                       for file in place.dir.rglob("*") if file.is_file()}
        bucket = Place.in_s3(place.folder, s3.server_port)
        succeeds(*planning(bucket), "--at", at)
        done, remote = restore(bucket, "remote")
    assert f"restored to {at}" in done.stdout and "applied increment" in done.stderr
    plan = place.folder / "plan"
    plan.write_bytes(plan.read_text().replace("\n", " \r\n").encode("utf-8-sig"))
    assert restore(place, "local")[1] == remote != {}
    assert not list(place.folder.glob("plan.*"))
    assert "one node's share" in fails("serve", "--read-only", "--check-config", "--data", place.folder / "local")


def test_a_plan_restores_only_its_own_point(place):
    succeeds(*planning(place))
    assert "exists" in fails(*planning(place))
    assert "has no node '127.0.0.1:7'" in place.refusal(*share(place, "127.0.0.1:7"))
    place.increments()[-1].unlink()
    assert "lacks the plan's last increment" in place.refusal(*share(place))
    place.source[0] = next(place.dir.glob("*.backup"))
    assert "written for a directory" in place.refusal(*share(place))

    (place.folder / "plan").unlink()
    succeeds(*planning(place))
    first_layout = ROOT / "tests/fixtures/first-layout"
    place.key.write_text((first_layout / "key").read_text())
    place.source[0] = first_layout / "single.backup"
    assert "written for another backup" in place.refusal(*share(place))
    (place.folder / "plan").unlink()
    assert "restore it without a plan" in fails(*planning(place))


def test_a_key_that_is_given_as_the_plan_is_not_printed(place):
    error = place.refusal("--plan", place.key, "--node", "127.0.0.1:1")
    assert "line 1" in error and place.key.read_text()[:16] not in error


@pytest.mark.parametrize(("options", "expected"), [
    ("--nodes a:1,b:1", "--nodes with --write-plan"),
    ("--plan plan", "--plan with --node"),
    ("--nodes 9 --write-plan plan", "--nodes: "),
    ("--nodes a:1,b:1 --write-plan plan --fill-from older", "all data on one node"),
    ("--plan plan --node a:1 --with-log old", "all data on one node"),
    ("--plan plan --node a:1 --at 1m", "the plan names the point")])
def test_options_that_do_not_go_together(tmp_path, options, expected):
    done = belfry("restore", "backups", "--key-file", "key", *options.split(), status=2, cwd=tmp_path)
    assert expected in done.stderr
    assert not list(tmp_path.iterdir())


def test_a_restore_leaves_the_directory_of_a_running_restore_alone(place):
    data = place.folder / "data"
    data.mkdir()
    (data / "restoring").touch()
    succeeds(*planning(place))
    with open(data / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert "has begun to use" in fails("restore", *place.source, *share(place), "--data", data)
        assert {file.name for file in data.iterdir()} == {"lock", "restoring"}
    restore(place, "data")


@pytest.mark.real_time("the command blocks on a named pipe")
def test_a_node_that_starts_while_a_restore_awaits_its_backup_keeps_its_files(place):
    pipe = place.folder / "pipe"
    os.mkfifo(pipe)
    with contextlib.closing(Node("--partitions", "1", "--workers", "1")) as node, ThreadPoolExecutor(1) as pool:
        refusal = pool.submit(fails, "restore", pipe, "--key-file", place.key, "--data", node.data)
        with open(pipe, "wb") as writer:  # the restore has found the directory unused by now
            identity = node.start().identity()
            writer.write(next(place.dir.glob("*.backup")).read_bytes())
        assert "has begun to use" in refusal.result()
        assert node.identity() == identity
