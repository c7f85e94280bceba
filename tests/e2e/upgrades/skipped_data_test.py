"""Stored skips, blocks and promises keep their meaning in later builds, which lack the bug."""
import contextlib
import json
import tarfile
from pathlib import Path

import pytest

from harness import Node, wait
from harness.cli import operate
from releases import ROOT
from replay import Replay


@pytest.mark.parametrize("folder", sorted((ROOT / "tests/fixtures/skipped").iterdir()), ids=lambda path: path.name)
def test_the_log_replays_and_the_promise_holds(folder):
    with contextlib.closing(Node()) as node:
        with tarfile.open(folder / "data.tar.xz") as archive:
            archive.extractall(node.dir)
        replay = Replay(Path(node.data), 4)
        assert replay.differences() == []
        tables = [replay.table_of(key) for key in replay.rows("stored")]
        assert (tables.count("skips"), tables.count("blocks")) == (2, 1)
        node.start()
        wait("the partition is halted", lambda: node.metric("belfry_partition_halted", partition=2))
        block, halt = json.loads(operate(node, "partitions", "-o", "json"))["items"]
        assert (block["partition"], block["operation"]) == (1, "do_create")
        operate(node, "partitions", "skip", 2, halt["entry"])
        wait("the partition resumes", lambda: node.metric("belfry_partition_halted", partition=2) == 0)
