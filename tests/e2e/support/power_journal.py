"""Reads the journal of tests/power/shim.c, and builds the disk images that a power failure may leave."""
import os
import shutil
import struct
from collections.abc import Iterator
from typing import NamedTuple

CREATE, WRITE, SYNC_BEGIN, SYNC_END, DIR_SYNC_BEGIN, DIR_SYNC_END, RENAME, UNLINK, MKDIR, TRUNCATE = range(1, 11)
ZEROS, SECTOR, HARD_STATE = 1, 512, 2
LINK, RMDIR, CHOWN = range(11, 14)  # only with POWER_METADATA
THREAD_SHIFT = 8


def hard_states(data, at):
    """(group, term, vote) of the hard states among the log records that begin at that place, and where the records end."""
    found = []
    while at + 48 <= len(data) and any(data[at:at + 48]):
        crc, length, chain, group, kind, flags, index, term = struct.unpack_from("<IIIHBBQQ", data, at)
        if kind == HARD_STATE:
            found.append((group, term, index))
        at += (48 + length + 7) & ~7
    return found, at


class File:
    def __init__(self):
        self.durable, self.pending, self.covered, self.states = bytearray(), [], 0, []
        self.end = 0  # of a segment's records: a write begins with the whole sector in which they end

    def write(self, at, data):
        self.pending.append((at, data))

    @staticmethod
    def apply(content, at, data):
        if len(content) < at + len(data):
            content.extend(bytes(at + len(data) - len(content)))
        content[at:at + len(data)] = data

    def sync(self):
        for at, data in self.pending[:self.covered]:
            self.apply(self.durable, at, data)
        del self.pending[:self.covered]
        self.covered = 0

    def image(self, chance):
        """What may be left of it: each unsynced write wholly, not at all, or torn by sectors."""
        content = bytearray(self.durable)
        mood = chance.random()  # some failures lose nearly all, some nearly nothing
        for at, data in self.pending:
            how = chance.random()
            if how < mood * 0.8:
                continue
            if how < 0.9:
                self.apply(content, at, data)
                continue
            for sector in range(at - at % SECTOR, at + len(data), SECTOR):
                low, high = max(sector, at), min(sector + SECTOR, at + len(data))
                if chance.random() < 0.5:
                    self.apply(content, low, data[low - at:high - at])
        return content


class Disk:
    """What is on the disk for sure, and what is only on its way."""

    def __init__(self, root):
        self.root, self.files = root, {}
        self.names, self.changes = {}, []  # durable names; changes of names not yet synced, in order
        self.live = {}  # names as the node sees them
        self.hard = {}  # group -> (term, vote), synced

    def feed(self, op, inode, at, data, path):
        if path.endswith("/lock.mdb"):
            return  # LMDB makes it anew when nobody has it open
        if op == CREATE:
            self.files[inode] = self.live[path] = File()
            self.changes.append(("link", path, self.files[inode]))
        elif op == WRITE:
            file = self.live[path]
            file.write(at, data)
            if path.endswith(".free"):  # a new first record: the old ones after it no longer count
                file.end = 0
            if path.endswith((".seg", ".free", "/log/next.tmp")) and at <= file.end:
                states, end = hard_states(data, file.end - at)
                file.states += [(len(file.pending), s) for s in states]
                file.end = at + end
        elif op == TRUNCATE:
            raise AssertionError("nobody truncates files")
        elif op == SYNC_BEGIN:
            self.live[path].covered = len(self.live[path].pending)
        elif op == SYNC_END:
            file = self.live[path]
            for number, (group, term, vote) in file.states:
                if number <= file.covered:
                    self.hard[group] = max(self.hard.get(group, (0, 0)), (term, vote))
            file.states = [(n - file.covered, s) for n, s in file.states if n > file.covered]
            file.sync()
        elif op == DIR_SYNC_BEGIN:
            self.begun = len(self.changes)
        elif op == DIR_SYNC_END:
            keep = []
            for i, change in enumerate(self.changes):
                if i < self.begun and os.path.dirname(change[1]) == path:
                    self.rename(self.names, change)
                else:
                    keep.append(change)
            self.changes = keep
        else:
            change = {RENAME: ("rename", path, data.decode() if data else None), UNLINK: ("unlink", path), MKDIR: ("link", path, None)}[op]
            self.rename(self.live, change)
            self.changes.append(change)

    @staticmethod
    def rename(names, change):
        kind, path = change[:2]
        if kind == "link":
            names[path] = change[2]
        elif kind == "unlink":
            names.pop(path, None)
        elif path in names:
            names[change[2]] = names.pop(path)

    def image(self, chance, to):
        names = dict(self.names)
        left = {}  # of each directory's changes the first so many are kept: they are written in order
        for change in self.changes:
            left.setdefault(os.path.dirname(change[1]), []).append(change)
        for changes in left.values():
            for change in changes[:chance.randint(0, len(changes))]:
                self.rename(names, change)
        shutil.rmtree(to, ignore_errors=True)
        os.makedirs(to)
        for path in sorted(names):
            target = os.path.join(to, os.path.relpath(path, self.root))
            if not os.path.isdir(os.path.dirname(target)):
                continue  # its directory is lost
            if names[path] is None:
                os.makedirs(target, exist_ok=True)
                continue
            content = names[path].image(chance)
            if path.endswith("/running"):  # the system that comes up is another one
                content[:8] = b"00000000"[:len(content)]
            with open(os.open(target, os.O_WRONLY | os.O_CREAT, 0o600), "wb") as f:  # a secret that others may read is refused
                end = len(content.rstrip(b"\0"))
                f.write(content[:end])
                f.truncate(len(content))


class Record(NamedTuple):
    end: int  # its end in the journal
    op: int
    inode: int
    at: int
    data: bytes
    path: str
    thread: int


def records(path: str) -> Iterator[Record]:
    with open(path, "rb") as f:
        while len(head := f.read(29)) == 29:
            op, inode, at, length, flags, path_len = struct.unpack("<BQQIII", head)
            name = f.read(path_len).decode()
            data = bytes(length) if flags & ZEROS else f.read(length)
            yield Record(f.tell(), op, inode, at, data, name, flags >> THREAD_SHIFT)


def journal(path):
    """(end, op, inode, at, data, path) of every record."""
    return (record[:-1] for record in records(path))
