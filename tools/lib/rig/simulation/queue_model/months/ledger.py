"""What the manual says that a topic without a named retention has, at any age. It sends no request."""
import time
from collections.abc import Collection
from dataclasses import dataclass, field

from rig.simulation.queue_model.ledger import require, some

DAY_S = 86_400
WEEK_S = 7 * DAY_S
SLACK_S = 600  # a message whose age is this near to a week may be there or not


@dataclass
class Group:
    owed: set[int] = field(default_factory=set)  # without the dead letters
    dead: set[int] = field(default_factory=set)


class Ledger:
    def __init__(self, name: str, is_short_of_room: bool = False) -> None:
        self.name = name
        self.is_short_of_room = is_short_of_room  # by a limit or a small disk: finished messages may go early
        self.stored: dict[int, float] = {}  # when each arrived
        self.groups: dict[str, Group] = {}

    def store(self, number: int) -> None:
        self.stored[number] = time.monotonic()
        for group in self.groups.values():
            group.owed.add(number)

    def position(self, name: str, at_end: bool) -> None:
        """A group begins, or seeks."""
        group = self.groups.setdefault(name, Group())
        group.owed, group.dead = set() if at_end else set(self.stored), set()

    def unfinished(self) -> set[int]:
        if not self.groups:
            return set(self.stored)
        return {number for group in self.groups.values() for number in group.owed | group.dead}

    def reconcile(self, listed: Collection[int], is_trimmed: bool) -> None:
        """Takes the messages that the topic lists, and accounts for all others."""
        unfinished, now = self.unfinished(), time.monotonic()
        lost, unexpected = unfinished.difference(listed), set(listed).difference(self.stored)
        require(not lost, "lost", f"{self.name} has erased {some(lost)}, which are unfinished")
        require(not unexpected, "unexpected", f"{self.name} has {some(unexpected)}")
        ages = {number: now - at for number, at in self.stored.items() if number not in unfinished}
        kept = [number for number, age in ages.items() if number in listed and (is_trimmed or age > WEEK_S + SLACK_S)]
        require(not kept, "kept", f"{self.name} still has {some(kept)}, which are finished")
        early = [number for number, age in ages.items() if number not in listed and age < WEEK_S - SLACK_S]
        require(not early or is_trimmed or self.is_short_of_room, "erased early", f"{self.name} lacks {some(early)}")
        self.stored = {number: at for number, at in self.stored.items() if number in listed}
