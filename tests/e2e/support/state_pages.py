"""Reads the pages of a state file, and corrupts them as a bad disk would."""
import os
import random
import struct
from collections import defaultdict
from collections.abc import Callable, Iterator
from pathlib import Path

PAGE, HEADER, NODE_HEADER = 4096, 16, 8
BRANCH = BIG_VALUE = 1
SLOT, SLOTS_ROW, NO_PAGE = 0x8000, b"\xff\xff\0", 2 ** 64 - 1


def state_file(data: str | Path) -> Path:
    return Path(data, "state", "data.mdb")


def overwrite_silently(path: Path, content: bytes) -> None:
    """Keeps the inode and the modification time."""
    before = path.stat()
    path.write_bytes(content)
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


class StatePages:
    """The newest transaction of an intact file. Pages and nodes are named by their offsets."""

    def __init__(self, data: str | Path) -> None:
        self.content = state_file(data).read_bytes()
        self.pages: dict[str, list[int]] = defaultdict(list, meta=[0, PAGE])
        meta = max(self.pages["meta"], key=lambda page: self.number(page + 144, 8))
        self.free_list = dict(self._walk(self.number(meta + 80, 8), "free "))
        self.values = dict(self._walk(self.number(meta + 128, 8), ""))

    def number(self, at: int, size: int) -> int:
        return int.from_bytes(self.content[at:at + size], "little")

    def nodes(self, page: int) -> list[int]:
        return [page + self.number(page + at, 2) for at in range(HEADER, self.number(page + 12, 2), 2)]

    def key(self, node: int) -> bytes:
        return self.content[node + NODE_HEADER:node + NODE_HEADER + self.number(node + 6, 2)]

    def _walk(self, number: int, tree: str) -> Iterator[tuple[bytes, slice]]:
        if number == NO_PAGE:
            return
        page = number * PAGE
        is_branch = self.number(page + 10, 2) == BRANCH
        self.pages[tree + ("branch" if is_branch else "leaf")].append(page)
        for node in self.nodes(page):
            if is_branch:
                yield from self._walk(self.number(node, 6), tree)
                continue
            at = node + NODE_HEADER + len(self.key(node))
            if self.number(node + 4, 2) == BIG_VALUE:
                at = self.number(at, 8) * PAGE + HEADER
                self.pages[tree + "overflow"].append(at - HEADER)
            yield self.key(node), slice(at, at + self.number(node, 4))

    def tables(self) -> dict[tuple[int, int], dict[bytes, bytes]]:
        """The rows of the live slots by partition and table, without their checksums."""
        rows = {key: self.content[value][8:] for key, value in self.values.items()}
        slots = sum(int.from_bytes(value, "little") for key, value in rows.items() if key.startswith(SLOTS_ROW))
        tables: dict[tuple[int, int], dict[bytes, bytes]] = defaultdict(dict)
        for key, value in rows.items():
            slot, partition = divmod(int.from_bytes(key[:2], "big"), SLOT)
            if slot == slots >> partition & 1:
                tables[partition, key[2]][key[3:]] = value
        return dict(tables)

    def flipped(self, at: int, bit: int = 0) -> bytes:
        return self.patched(at, bytes([self.content[at] ^ 1 << bit]))

    def patched(self, at: int, new: bytes) -> bytes:
        return self.content[:at] + new + self.content[at + len(new):]


KINDS = ("lost write", "branch key", "leaf node", "leaf zeroed", "branch swap", "leaf header", "leaf key", "leaf bit",
         "leaf pointer", "leaf misdirected", "leaf sector", "branch node", "branch header", "branch pointer",
         "overflow header", "overflow bit", "free list", "meta fields", "any bit", "any truncation")


def corrupt(kind: str, now: StatePages, earlier: StatePages, chance: random.Random) -> bytes:
    """Returns the content of `now` with one corruption of KINDS. Some hit bytes that mean nothing."""
    def flip(start: int, length: int) -> bytes:
        return now.flipped(start + chance.randrange(length), chance.randrange(8))

    def body(pages: StatePages, page: int) -> bytes:  # without the page's number
        return pages.content[page + 8:page + PAGE]

    if kind == "lost write":
        old = {earlier.key(earlier.nodes(page)[0]): body(earlier, page) for page in earlier.pages["leaf"]}
        pairs = [(page, old.get(now.key(now.nodes(page)[0]), body(now, page))) for page in now.pages["leaf"]]
        page, stale = chance.choice([(page, stale) for page, stale in pairs if stale != body(now, page)])
        return now.patched(page + 8, stale)
    if kind == "free list":
        value = chance.choice(list(now.free_list.values()))
        return flip(chance.randrange(value.start, value.stop, 8), 1)
    where, what = kind.split()
    page = chance.randrange(0, len(now.content), PAGE) if where == "any" else chance.choice(now.pages[where])
    if what == "swap":
        content, (a, b) = bytearray(now.content), chance.sample(now.nodes(page), 2)
        struct.pack_into("<I", content, a, now.number(b, 4))
        struct.pack_into("<I", content, b, now.number(a, 4))
        return bytes(content)
    if what == "key":
        node = chance.choice([node for node in now.nodes(page) if now.key(node)])
        return flip(node + NODE_HEADER, len(now.key(node)))
    ways: dict[str, Callable[[], bytes]] = {
        "bit": lambda: flip(page, PAGE),
        "header": lambda: flip(page, HEADER),
        "fields": lambda: flip(page + HEADER, 136),
        "pointer": lambda: flip(page + HEADER, 2 * len(now.nodes(page))),
        "node": lambda: flip(chance.choice(now.nodes(page)), NODE_HEADER),
        "zeroed": lambda: now.patched(page, bytes(PAGE)),
        "sector": lambda: now.patched(page + 512 * chance.randrange(8), chance.randbytes(512)),
        "misdirected": lambda: now.patched(page + 8, body(now, chance.choice(now.pages[where]))),
        "truncation": lambda: now.content[:page]}
    return ways[what]()
