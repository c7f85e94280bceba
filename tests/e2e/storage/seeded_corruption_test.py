"""Seeded corruptions of a stopped or killed node's state, which change neither its inode nor its modification time.

The check in file order and the deferred check must refuse exactly what the last release refuses. While the deferred
check waits, no wrong row may reach a backup or a new replica, and the node may crash once at most.
"""
import collections
import contextlib
import http.client
import os
import random
import shutil
from pathlib import Path

import pytest

from deferred_checks import FINISHED, INTACT, STARTED, check_held, defer_at_any_size, hint, start_defers, wait_checked
from harness import Node, free_ports, wait
from harness.bulk import get_all, post_all
from harness.cli import belfry, succeeds
from harness.client import expect
from harness.hooks import settle
from releases import LAST_RELEASE, release_binary
from state_pages import KINDS, NODE_HEADER, StatePages, corrupt, overwrite_silently, state_file

pytestmark = [pytest.mark.release, pytest.mark.needs("history")]
CORRUPTIONS = int(os.environ.get("CORRUPTIONS", 5))  # for each way to end
FLAGS = ("--partitions", "2", "--workers", "1", "--log-segment-kib", "256", "--log-keep-mib", "0",
         "--checkpoint-interval-ms", "100", "--election-timeout-ms", "400")
EXPIRING_TABLE = 2  # the results of recent commands
READ_ONLY = "the data is corrupt", "storage_failed"  # a read or a flush has met the corruption


class Victim:
    """A single node with a valid hint, whose directory can be put back."""

    def __init__(self, node, end):
        self.node, self.outcomes = node, collections.Counter()
        self.old_statuses, self.end = {}, end
        node.peer_listen = f"127.0.0.1:{free_ports(1)[0]}"
        node.flags += ["--join", node.peer_listen]
        user = node.start().signup("amy")
        bodies = [{"title": f"first {i}", "content": "x" * (5000 if i % 20 == 0 else 600)} for i in range(800)]
        self.paths = ["/v1/reminders/" + reminder["id"] for reminder in post_all(user, "/v1/reminders", bodies)]
        node.stop()
        self.earlier = StatePages(node.data)
        user = node.start().client(user.token)
        for path in self.paths[::5]:
            expect(user.patch(path, {"title": "second"}), 200)
        settle(node)
        wait_checked(node)
        end(node)
        self.pages = StatePages(node.data)
        self.tables = {name: rows for name, rows in self.pages.tables().items()
                       if len(rows) > 100 and name[1] != EXPIRING_TABLE}
        (self.partition,) = {partition for partition, _ in self.tables}
        self.saved, self.inode = Path(node.dir, "saved"), Path(node.dir, "inode")
        shutil.copytree(node.data, self.saved, ignore=shutil.ignore_patterns("spare", "belfry.sock"))
        os.link(state_file(node.data), self.inode)
        self.key = Path(node.dir, "key")
        self.key.write_text("ab" * 32 + "\n")
        self.key.chmod(0o600)

    def reset(self, content):
        shutil.rmtree(self.node.data)
        shutil.copytree(self.saved, self.node.data, ignore=shutil.ignore_patterns("data.mdb"))
        os.link(self.inode, state_file(self.node.data))
        shutil.copystat(state_file(self.saved), self.inode)
        overwrite_silently(self.inode, content)

    def corrupt(self, number):
        """Returns the exit status of `belfry verify` of the last release."""
        chance = random.Random(f"{os.environ.get('SEED')} {number} {self.end.__name__}")
        self.reset(corrupt(KINDS[number % len(KINDS)], self.pages, self.earlier, chance))
        if number not in self.old_statuses:
            self.old_statuses[number] = belfry("verify", "--data", self.node.data, binary=self.old_binary).returncode
        return self.old_statuses[number]

    def log(self):
        return self.node.log_text(self.offset)

    def wait_for(self, what, condition):
        wait(what, lambda: not self.node.is_running() or condition(), 30, 0.02, self.node.log_tail)

    def start_deferring(self, may_crash):
        """Returns whether the node now serves, with its check deferred."""
        self.offset = self.node.launch()
        if may_crash:
            self.node.expect_crash(b"")
        self.wait_for("the node is ready", lambda: '"msg":"ready"' in self.log())
        if not self.node.is_running():
            return False
        return STARTED in self.node.wait_until_ready(self.offset, 30).log_text(self.offset)

    def verdict(self):
        """Returns how the node finds corruption, or None, and kills it."""
        if STARTED in self.log():
            self.wait_for("the check ends", lambda: FINISHED in self.log())
        if not self.node.is_running():
            assert not start_defers(self.node)  # a second crash fails the test
            where = "after a crash"
        else:
            where = "by the deferred check" if STARTED in self.log() else "by the start"
        is_corrupt = self.node.metric("belfry_corrupt") == 1
        assert not (is_corrupt and INTACT in self.log())
        self.node.kill()
        return where if is_corrupt else None

    def has_true_rows(self, data):
        """Fails unless the directory has all of the user's rows as they were written, or none of them."""
        tables = StatePages(data).tables()
        found = {name: tables[name] for name in self.tables if name in tables}
        is_true = found == self.tables
        assert is_true or not found, "wrong rows were copied"
        return is_true

    def back_up(self):
        file, restored = Path(self.node.dir, "backup"), Path(self.node.dir, "restored")
        shutil.rmtree(restored, ignore_errors=True)
        file.unlink(missing_ok=True)
        if belfry("backup", file, "--data", self.node.data, "--key-file", self.key, timeout=30).returncode != 0:
            assert not file.exists()
            return False
        succeeds("restore", file, "--data", restored, "--key-file", self.key, "--accept-loss")
        assert self.has_true_rows(restored)
        return True

    def replicate(self):
        with contextlib.closing(Node(*FLAGS, "--join", self.node.peer_listen)) as replica:
            def has_ended():
                installs = [line for line in replica.log_text().splitlines() if f"partition {self.partition}" in line]
                is_read_only = any(text in self.log() for text in READ_ONLY)
                return is_read_only or any("installed" in line or "fail" in line for line in installs)
            replica.peer_listen = f"127.0.0.1:{free_ports(1)[0]}"
            replica.launch()
            try:
                self.wait_for("the snapshot is installed or fails", has_ended)
            finally:
                replica.kill()
            file = state_file(replica.data)
            return file.exists() and file.stat().st_size > 0 and self.has_true_rows(replica.data)

    def use(self, chance):
        """Lets queries and reducers meet the corruption. Their responses may be errors."""
        with contextlib.suppress(OSError, http.client.HTTPException, AssertionError):
            user = self.node.login("amy")
            if chance.random() < 0.5:
                get_all(user, self.paths[::3])
            for path in self.paths[chance.randrange(16)::16]:
                if user.delete(path).status == 503:
                    break


def kill_when_flushed(node):
    """Rows that are only in the log would reach a backup, but not the model of the state file."""
    node.stop()
    wait_checked(node.start())
    settle(node)
    node.kill()


@pytest.fixture(scope="module", params=[Node.stop, kill_when_flushed], ids=["stopped", "killed"])
def victim(request):
    with contextlib.closing(defer_at_any_size(Node(*FLAGS))) as node:
        victim = Victim(node, request.param)
        victim.old_binary = release_binary(LAST_RELEASE)
        yield victim
        print("\n" + "\n".join(f"{count:5} {outcome}" for outcome, count in sorted(victim.outcomes.items())))


@pytest.fixture(autouse=True)
def no_node_is_left(victim):
    yield
    if victim.node.is_running():
        victim.node.kill()


def test_an_intact_state_passes_every_step(victim):
    victim.reset(victim.pages.content)
    succeeds("verify", "--data", victim.node.data, binary=victim.old_binary)
    with check_held(victim.node):
        assert victim.start_deferring(may_crash=False) and victim.back_up() and victim.replicate()
    assert not victim.verdict()


def test_rows_that_a_branch_hides_from_searches_are_not_copied(victim):
    """All checksums and totals still hold, but reducers that miss such a row write what other replicas do not."""
    pages = victim.pages
    keys = [(pages.key(node), node) for page in pages.pages["branch"] for node in pages.nodes(page)[1:]]
    keys = [(key, node) for key, node in keys if key in pages.values and key[-1] < 255
            and b"x" * 600 in pages.content[pages.values[key]]]
    key, node = keys[len(keys) // 2]
    victim.reset(pages.patched(node + NODE_HEADER + len(key) - 1, b"\xff"))
    with check_held(victim.node):
        assert victim.start_deferring(may_crash=False)
        assert (victim.back_up(), victim.replicate()) == (False, False)
    assert victim.verdict()


each_corruption = pytest.mark.parametrize("number", range(CORRUPTIONS),
                                          ids=lambda number: f"{number} {KINDS[number % len(KINDS)]}")


@each_corruption
def test_both_checks_refuse_what_the_release_refuses(victim, number):
    status = victim.corrupt(number)
    belfry("verify", "--data", victim.node.data, status=status)
    assert hint(victim.node).exists() == (status == 0)
    victim.corrupt(number)
    victim.start_deferring(may_crash=status != 0)
    found = victim.verdict()
    victim.outcomes[f"idle: found {found or 'nothing'}"] += 1
    assert bool(found) == (status != 0)


@each_corruption
def test_no_wrong_row_is_copied_meanwhile(victim, number):
    is_corrupt = victim.corrupt(number) != 0
    with check_held(victim.node):
        if victim.start_deferring(may_crash=is_corrupt) and is_corrupt:
            victim.outcomes["backup " + ("is right" if victim.back_up() else "failed")] += 1
            victim.outcomes["snapshot " + ("is right" if victim.replicate() else "failed")] += 1
    found = victim.verdict()
    victim.outcomes[f"copied: found {found or 'nothing'}"] += 1
    assert bool(found) == is_corrupt


@each_corruption
def test_requests_crash_the_node_once_at_most(victim, number):
    is_corrupt = victim.corrupt(number) != 0
    with check_held(victim.node):
        if victim.start_deferring(may_crash=is_corrupt) and is_corrupt:
            victim.use(random.Random(number))
    found = victim.verdict()
    victim.outcomes[f"used: found {found or 'nothing'}"] += 1
    assert bool(found) == is_corrupt
