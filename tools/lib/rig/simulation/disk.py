"""A simulated disk. A power cut applies the undo logs that tests/simulation/disk.c keeps of unsynced writes."""
import dataclasses
import os
import random
import struct
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from rig.simulation import world

UNDO_LOGS = Path("undo")
RECORD = struct.Struct("qqq")  # struct undo_record
PAGE_BYTES = 4096


def unsynced_writes(log: bytes) -> Iterator[tuple[int, int, bytes]]:
    """Yields the file's former size, the offset and the replaced bytes of each write, oldest first."""
    end = 0
    while end < len(log):
        size, offset, length = RECORD.unpack_from(log, end)
        end += RECORD.size + length
        yield size, offset, log[end - length:end]


def roll_back(path: Path, log: bytes, chance: random.Random) -> None:
    """Loses all unsynced writes, or else returns each page, and the size, to one of its unsynced versions."""
    loss = chance.choice((1, 1, 0.5, 0.1))
    size = path.stat().st_size
    with open(path, "r+b", buffering=0) as file:
        pages: dict[int, list[tuple[int, bytes]]] = {}
        for former_size, offset, replaced in unsynced_writes(log):
            if chance.random() < loss:
                size = min(size, former_size)
            for page in range(offset - offset % PAGE_BYTES, offset + len(replaced), PAGE_BYTES):
                start = max(page, offset)
                if page in pages or chance.random() < loss:
                    pages.setdefault(page, []).append((start, replaced[start - offset:page + PAGE_BYTES - offset]))
        for lost in pages.values():
            for offset, replaced in reversed(lost):
                os.pwrite(file.fileno(), replaced, offset)
        file.truncate(size)


class SimulatedDisk:
    def __init__(self, machine: int, chance: random.Random) -> None:
        self.machine, self.chance, self.path = machine, chance, Path(f"node{machine}")
        self.state = world.DiskState()
        self.size = 0  # unlimited
        self.path.mkdir()
        UNDO_LOGS.mkdir(exist_ok=True)

    def change(self, **fields: Any) -> None:
        """Sets fields of world.DiskState."""
        self.state = dataclasses.replace(self.state, **fields)
        world.set_disk(self.machine, self.state)

    def impair(self, sync_extra_s: float = 0, is_hung: bool = False, is_failing: bool = False) -> None:
        self.change(sync_extra_s=sync_extra_s, is_hung=is_hung, is_failing=is_failing)

    def lose_power(self) -> None:
        world.set_power(self.machine, False)

    def regain_power(self) -> None:
        for path in sorted(self.path.rglob("*")):
            log = UNDO_LOGS / str(path.stat().st_ino)
            if log.exists():
                roll_back(path, log.read_bytes(), self.chance)
                log.unlink()
        world.set_power(self.machine, True)

    def resize(self, size: int) -> None:
        self.size = size
        world.set_disk_size(self.machine, size)

    def fill(self, leave: int) -> None:
        self.change(capacity_bytes=max(1, world.used_bytes(self.machine) + leave))

    def free(self) -> None:
        self.change(capacity_bytes=0)
