"""Finds missing syncs in the journal of one process (tests/power/shim.c), by rules on the order of its operations.

The model is the weakest that POSIX allows: a write is durable after a sync of its file, a name after a sync of its
directory, and all else may reach the disk in any order. Only a sync by the thread that made a change counts, so a
result does not depend on how threads were scheduled.

1. A rename, link or deletion commits what its thread did before, so all that must be durable by then.
2. A rename is durable before its thread creates another file.
3. A write to the log is durable, and so is the segment's name, before the next write.
4. The state may stay unsynced until a checkpoint or the file `running` describes it.
5. Everything else is durable when the process ends.
"""
import os
import re
from collections import defaultdict
from collections.abc import Iterable
from typing import NamedTuple

import power_journal as ops
from power_journal import Record

# Files that may be lost or come back: locks, text logs, reserved space and hints.
VOLATILE = re.compile(r"/(lock|[^/]*\.lock|belfry\.sock|data/(logs|history)(/.*)?|spare|clock|compact\.request"
                      r"|state/applied)$")
# What is written to these counts only until a reboot. The hint of a graceful stop gets its name by a rename.
FOR_THIS_BOOT = re.compile(r"/(lock\.mdb|state/verified)$")
# Deletions that the next start or cleanup repeats.
GARBAGE = re.compile(r"\.(tmp|free)$|/files/[^/]*$|/state\.none$")
# Renames that are repeated after a crash while the file `recovered` exists, so their order does not matter.
REPEATABLE = re.compile(r"\.damaged-[^/]*$|\.new$")
# Files that commit nothing, since a migration has not begun its swap. The same holds while `restoring` exists.
STAGED = re.compile(r"/(migration|first-layout)/.*\.tmp$")
STATE = re.compile(r"\.mdb$|/state(\.new|/compact)?$")
CHECKPOINT = re.compile(r"[/.]durable(\.new)?$")
SEGMENT = re.compile(r"\.(seg|free)$|/next\.tmp$")


class Change(NamedTuple):
    kind: str  # write, owner, creation, rename or deletion
    path: str
    is_repeatable: bool = False

    def is_synced_by(self, path: str) -> bool:
        return path == (self.path if self.kind in ("write", "owner") else os.path.dirname(self.path))

    def is_of_state(self) -> bool:
        return self.kind in ("write", "creation") and bool(STATE.search(self.path))


class Checker:
    def __init__(self) -> None:
        self.is_restoring = False
        self.violations: list[str] = []
        self.pending: defaultdict[int, set[Change]] = defaultdict(set)  # by thread
        self.synced: defaultdict[int, set[str]] = defaultdict(set)  # by thread: paths, since its last checkpoint
        self.synced_sizes: dict[int, int] = {}  # by inode
        self.links: dict[int, str] = {}  # by inode: the names of files that were opened without one

    def require(self, changes: Iterable[Change], moment: str) -> None:
        self.violations += [f"the {change.kind} of {change.path} is not synced {moment}" for change in sorted(changes)]

    def all_pending(self) -> set[Change]:
        return set().union(*self.pending.values())

    def commit(self, record: Record, moment: str, is_repeatable: bool = False) -> None:
        own = self.pending[record.thread]
        own.discard(Change("creation", record.path))
        due = {change for change in own if not change.is_of_state() and not (is_repeatable and change.is_repeatable)}
        self.require(due, moment)
        own -= due

    def create(self, record: Record) -> None:
        own = self.pending[record.thread]
        self.require((change for change in own if change.kind == "rename"), f"before the creation of {record.path}")
        if not FOR_THIS_BOOT.search(record.path):
            own.add(Change("creation", record.path))

    def write(self, record: Record) -> None:
        own = self.pending[record.thread]
        if SEGMENT.search(record.path):
            earlier = {change for change in own if change.path == record.path and change.kind != "creation"}
            self.require(earlier, "before the next write")
        if not FOR_THIS_BOOT.search(record.path):
            own.add(Change("write", record.path))

    def chown(self, record: Record) -> None:
        if os.path.isdir(record.path):
            self.pending[record.thread].add(Change("owner", record.path))

    def sync(self, record: Record) -> None:
        path = self.links.get(record.inode, record.path)
        self.synced_sizes[record.inode] = record.at
        self.synced[record.thread].add(path)
        for thread, changes in self.pending.items():
            changes -= {change for change in changes
                        if change.is_synced_by(path) and (thread == record.thread or change.is_of_state())}

    def checkpoint(self, thread: int, moment: str) -> None:
        """The state writer may have gone on since this thread synced the state."""
        synced = self.synced.pop(thread, set())
        self.require((change for change in self.all_pending() if change.is_of_state()
                      and (change in self.pending[thread] or not any(map(change.is_synced_by, synced)))), moment)

    def rename(self, record: Record) -> None:
        own, target = self.pending[record.thread], record.data.decode()
        moment = f"before the rename to {target}"
        is_repeatable = any(map(REPEATABLE.search, (record.path, target))) and not record.path.endswith(".tmp")
        postponed = set()
        if self.is_restoring or STAGED.search(record.path):
            postponed = {change for change in own if change.kind == "creation" and not change.path.endswith(".mdb")}
        own -= postponed
        self.commit(record, moment, is_repeatable)
        if CHECKPOINT.search(target) and not is_repeatable:
            self.checkpoint(record.thread, moment)
        elif target.endswith("/running"):
            self.require((change for change in own if change.kind == "write"), moment)
        if Change("write", record.path) in own:
            own.remove(Change("write", record.path))
            own.add(Change("write", target))
        own |= postponed | {Change("rename", path, is_repeatable) for path in (record.path, target)}
        self.is_restoring |= target.endswith("/restoring")

    def link(self, record: Record) -> None:
        if self.synced_sizes.get(record.inode) != record.at:
            self.require([Change("write", record.path)], "before the file has that name")
        self.commit(record, f"before {record.path} has its name")
        self.links[record.inode] = record.path
        self.pending[record.thread] |= {Change("creation", record.path), Change("write", record.path)}  # its link count

    def delete(self, record: Record) -> None:
        own = self.pending[record.thread]
        own -= {change for change in own if change.path == record.path and change.kind != "rename"
                or change.path.startswith(record.path + "/")}
        if record.op == ops.UNLINK and not GARBAGE.search(record.path):
            is_repeatable = record.path.endswith("/running")  # a recovery deletes it among its renames
            self.commit(record, f"before the deletion of {record.path}", is_repeatable)
            own.add(Change("deletion", record.path, is_repeatable))

    def end(self, outputs: Iterable[str]) -> None:
        unsynced = {change for change in self.all_pending() if not change.is_of_state()}
        unsynced |= {Change("write", path) for path in outputs
                     if self.synced_sizes.get(os.stat(path).st_ino) != os.path.getsize(path)}
        self.require(unsynced, "when the process ends")


def without_emptying(records: Iterable[Record]) -> list[Record]:
    """Leaves out the deletions in directories that are removed afterwards."""
    kept: list[Record] = []
    removed: set[str] = set()
    for record in reversed(list(records)):
        if record.op == ops.RMDIR:
            removed.add(record.path)
        if record.op != ops.UNLINK or os.path.dirname(record.path) not in removed:
            kept.append(record)
    return kept[::-1]


def violations(records: Iterable[Record], outputs: Iterable[str] = ()) -> list[str]:
    """`outputs`: files that the process wrote through stdio, which the journal does not show."""
    checker = Checker()
    steps = {ops.CREATE: checker.create, ops.MKDIR: checker.create, ops.WRITE: checker.write,
             ops.TRUNCATE: checker.write, ops.CHOWN: checker.chown, ops.SYNC_END: checker.sync,
             ops.DIR_SYNC_END: checker.sync, ops.RENAME: checker.rename, ops.LINK: checker.link,
             ops.UNLINK: checker.delete, ops.RMDIR: checker.delete}
    for record in without_emptying(records):
        if record.op in steps and not VOLATILE.search(record.path):
            steps[record.op](record)
    checker.end(outputs)
    return list(dict.fromkeys(checker.violations))
