"""What workloads have in common. A new one subclasses Workload or Collection, and gets a place in WORKLOADS."""
import abc
import contextlib
import itertools
import random
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from typing import Any

from rig.workloads.api import PATIENCE_S, Address, Api, Result, User
from rig.workloads.ledger import Finding, Ledger, Outcome, Value, Window
from rig.workloads.receiver import Receiver
from harness import WaitTimeout, settings, wait


@dataclass
class Context:
    api: Api
    ledger: Ledger
    receiver: Receiver
    prefix: str
    users: list[User] = field(default_factory=list)  # at least six; the first ones are in different partitions
    numbers: Iterator[int] = field(default_factory=itertools.count)

    def unique(self) -> str:
        """A word that no other call returns. It is valid as a name of anything."""
        return f"{self.prefix}-{next(self.numbers)}"


class Workload(abc.ABC):
    kind: str  # in findings and counts
    weight: float  # its share of the steps
    refusals_are_definite = True

    def __init__(self, context: Context) -> None:
        self.api, self.ledger, self.receiver = context.api, context.ledger, context.receiver
        self.users, self.unique = context.users, context.unique

    def setup(self) -> None:
        """Creates what the steps need."""

    @abc.abstractmethod
    def step(self, rng: random.Random) -> int:
        """Sends a few requests, and returns how many. Several threads call it at once."""

    @abc.abstractmethod
    def verify(self, restored: Window | None) -> None:
        """Reads everything back, and reports to the ledger."""

    def verify_at(self, address: Address) -> None:
        """After verify(), a workload may check that this node shows the same."""

    def write(self, key: str, value: Value, user: User | None, method: str, path: str, body: Any = None,
              idempotency_key: str | None = None) -> Result:
        """Sends a request that sets a register of this kind, and records it."""
        write = self.ledger.begin(self.kind, key, value, time.monotonic())
        result = self.api.send(user, method, path, body, key=idempotency_key)
        is_doubtful = result.status >= 400 and not self.refusals_are_definite
        self.ledger.finish(write, Outcome.UNKNOWN if is_doubtful else result.outcome, result.end)
        return result

    def eventually(self, violations: Callable[[], Iterable[Finding]]) -> None:
        """Polls an invariant until it holds, and reports what is left at the deadline. Each detail counts once."""
        deadline, interval = time.monotonic() + PATIENCE_S * settings.SLOW, 0.05
        while True:
            expired = time.monotonic() > deadline
            found = [finding for finding in violations() if not self.ledger.is_reported(finding, finding.detail)]
            if expired or all(finding.category == "duplicated" for finding in found):  # waiting undoes no duplicate
                break
            time.sleep(interval)
            interval = min(2 * interval, 1)
        for finding in found:
            self.ledger.report(finding, once=finding.detail)

    def check_gap(self, user: User, path: str) -> None:
        """A stream that resumes from a cursor which a restore has undone must begin with stream.gap."""
        first = None
        with contextlib.suppress(WaitTimeout):
            first = wait("an event", lambda: self.api.first_event(user, path), PATIENCE_S, 0.05)
        if first != "stream.gap":
            detail = f"{path} resumes from the time that a restore has undone, and begins with {first or 'nothing'}"
            self.ledger.report(Finding("inconsistent", self.kind, detail), once=path)

    def duplicates(self, what: str, keys: Iterable[str]) -> list[Finding]:
        return [Finding("duplicated", self.kind, f"{what} {key} exists more than once")
                for key, count in Counter(keys).items() if count > 1]


@dataclass(frozen=True)
class Item:
    key: str
    value: str
    path: str  # its address, which must never be that of another item
    owner: User


class Collection(Workload):
    """Items that are created, changed and deleted. Each is a register, and carries its key in a field."""
    changed_field: str | None = None  # what a PATCH changes

    def __init__(self, context: Context) -> None:
        super().__init__(context)
        self._lock = threading.Lock()
        self._idle: list[Item] = []  # those that exist, and that no step is using

    @abc.abstractmethod
    def create(self, key: str, rng: random.Random) -> Item | None:
        """Returns the item if it was acknowledged."""

    @abc.abstractmethod
    def read_all(self, restored: Window | None) -> list[Item]:
        """The items that exist."""

    def delete(self, item: Item) -> None:
        self.write(item.key, None, item.owner, "DELETE", item.path)

    def step(self, rng: random.Random) -> int:
        with self._lock:
            item = self._idle.pop(rng.randrange(len(self._idle))) if self._idle and rng.random() < 0.45 else None
        if item is None:
            item = self.create(self.unique(), rng)
        elif self.changed_field and rng.random() < 0.5:
            value = f"{item.key} {self.unique()}"
            self.write(item.key, value, item.owner, "PATCH", item.path, {self.changed_field: value})
        else:
            self.delete(item)
            item = None
        if item:
            self.ledger.check_id(self.kind, item.path, item.key)
            with self._lock:
                self._idle.append(item)
        return 1

    def verify(self, restored: Window | None) -> None:
        now, items = time.monotonic(), self.read_all(restored)
        for item in items:
            self.ledger.check_id(self.kind, item.path, item.key)
        self.ledger.check_state(self.kind, [(item.key, item.value) for item in items], now, restored)
        # A write to one copy of a duplicate would look lost in the other.
        copies = Counter(item.key for item in items)
        self._idle = [item for item in items if copies[item.key] == 1]


def key_of(value: str) -> str:
    """The value of an item is its key, followed by another word once it was changed."""
    return value.partition(" ")[0]
