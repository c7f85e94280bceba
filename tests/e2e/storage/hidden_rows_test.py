"""Until a deferred check has passed, a node destroys nothing because a row is missing: corruption may hide it."""
import contextlib
import shutil
import time
import uuid
from pathlib import Path

import pytest

from deferred_checks import check_held, defer_at_any_size, start_defers, wait_checked
from harness import Node, wait
from harness.bulk import post_all
from harness.client import ok
from harness.hooks import advance, settle
from milliseconds import next_millisecond
from state_pages import StatePages, overwrite_silently, state_file

TABLE_ACCOUNT, TABLE_FILE = 20, 130
SEVERAL_TICKS_S = 1


@pytest.fixture
def node():
    with contextlib.closing(defer_at_any_size(Node("--partitions", "1", "--workers", "1", "--limits", "off"))) as node:
        node.amy = node.start().signup("amy")
        yield node


def upload(user):
    return ok(user.post("/v1/files?name=a.bin", b"the only copy", raw=True))["id"]


def stored_files(node):
    return {path for path in Path(node.data, "files").rglob("*") if path.is_file()}


def hide_row(node, table, row_id):
    """Clears a bit near the end of its key."""
    key, pages = bytes([0, 1, table]) + uuid.UUID(row_id).bytes, StatePages(node.data)
    kept = key.rstrip(b"\0")
    at = pages.values[key].start - len(key) + len(kept) - 1
    overwrite_silently(state_file(node.data), pages.flipped(at, kept[-1].bit_length() - 1))


def run_unchecked(node):
    with check_held(node):
        assert start_defers(node)
        time.sleep(SEVERAL_TICKS_S)  # settle() fails once a scan has met the row
    wait("the finding", lambda: node.metric("belfry_corrupt") == 1)
    node.stop()


def test_a_hidden_account_keeps_its_address(node):
    post_all(node.amy, "/v1/reminders", [{"title": "t"}] * 200)  # the first and the last leaf are checked first
    settle(node)
    node.stop()
    hide_row(node, TABLE_ACCOUNT, node.amy.user["id"])
    run_unchecked(node)
    assert "repaired an inconsistency" not in node.log_text()


@pytest.mark.parametrize("hours", [0, 2], ids=["recent", "old enough for an orphan"])
def test_a_hidden_file_keeps_its_bytes(node, hours):
    files = [upload(node.amy) for _ in range(60)]  # the first and the last leaf are checked first
    advance(node, hours=hours)
    node.login("amy")
    node.stop()
    before = stored_files(node)
    hide_row(node, TABLE_FILE, files[30])
    run_unchecked(node)
    assert stored_files(node) == before


def test_new_deletions_erase_at_once_and_earlier_ones_after_the_check(node, tmp_path):
    earlier = upload(node.amy)
    leftover, = stored_files(node)
    shutil.copy(leftover, tmp_path / "bytes")
    ok(node.amy.delete("/v1/files/" + earlier))
    wait("it is erased", lambda: not leftover.exists())
    later = upload(node.amy)
    node.stop()
    shutil.copy(tmp_path / "bytes", leftover)
    with check_held(node):
        assert start_defers(node)
        wait("it has followed the file log", lambda: node.probe("/readyz")[0] == 200)
        next_millisecond()  # a deletion in the start's own millisecond counts as an earlier one
        ok(node.login("amy").delete("/v1/files/" + later))
        wait("the new deletion", lambda: stored_files(node) == {leftover})
    wait_checked(node)
    wait("the earlier deletion", lambda: not leftover.exists())
