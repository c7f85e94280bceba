"""Compares a node's stored rows with the usage that it reports, and with what their tables declare (actors/table.h)."""
import collections
import json
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from harness import Node, cli, hooks

MARGIN_SHARE = 0.1
MARGIN_BYTES = 512  # for each row and queue message: keys, counters and the compact form of messages
LISTED_MAX = 200
ID_BYTES = 16
NOBODY = "00" * ID_BYTES
PARENT_TABLES = ("accounts", "space_states", "channels", "lists")


class Row(NamedTuple):
    table: str
    is_paid: bool = False
    stays: bool = False
    is_orphan: bool = False
    size: int = 0
    items: int = 1
    account: str = NOBODY
    key: bytes = b""


def read_rows(node: Node) -> list[Row]:
    """The node needs the test hooks, and must hold all partitions."""
    lines = (line.split(" ") for line in hooks.post_as_operator(node, "/test/rows", 0).splitlines())
    return [Row(table, paid == "1", stays == "1", orphan == "1", int(size), int(items), account, bytes.fromhex(key))
            for table, paid, stays, orphan, size, items, account, key in lines]


def read_usage(node: Node) -> dict[str, int]:
    listed = json.loads(cli.operate(node, "accounts", "largest", "--limit", LISTED_MAX, "-o", "json"))
    return {item.get("id", NOBODY).replace("-", ""): item["bytes"] for item in listed["items"]}


def usage_faults(rows: Sequence[Row], usage: Mapping[str, int]) -> Iterator[str]:
    stored: collections.Counter[str] = collections.Counter()
    items: collections.Counter[str] = collections.Counter()
    for row in rows:
        if row.is_paid:
            stored[row.account] += row.size
            items[row.account] += row.items
    for account in sorted(usage if len(usage) == LISTED_MAX else {*usage, *stored}):
        reported = usage.get(account, 0)
        if abs(reported - stored[account]) > MARGIN_SHARE * stored[account] + MARGIN_BYTES * items[account]:
            yield f"{reported} bytes are reported, but {stored[account]} stored, for {account}"


class Leftovers:
    """Finds rows whose declared parent is missing, and keys that name a parent which an earlier call has seen."""

    def __init__(self) -> None:
        self.seen: set[bytes] = set()

    def faults(self, rows: Sequence[Row]) -> list[str]:
        present = {row.key for row in rows if row.table in PARENT_TABLES}
        deleted = self.seen - present
        self.seen |= present
        left = {row.table: row.key for row in rows if row.is_orphan or not row.stays and any(
            row.key[at:at + ID_BYTES] in deleted for at in range(len(row.key) - ID_BYTES + 1))}
        return [f"{table} has {key.hex()}" for table, key in left.items()]
