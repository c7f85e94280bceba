"""A job of a tree, and the rules for a parent's return. It sends no requests."""
import math
import time
from dataclasses import dataclass, field

from rig.simulation.queue_model.ledger import Json, require
from rig.simulation.queue_model.topic import Topic

RETURN_S = 2  # on a healthy cluster, a parent learns of an end within this time


@dataclass(eq=False)
class Job:
    number: int
    topic: Topic
    depth: int
    fate: str
    forks_left: int = 0
    parent: "Job | None" = None
    id: str = ""
    receipt: str = ""  # empty unless it is running
    is_owed: bool = True  # it may be delivered, and must be unless it expires
    acts_at: float = 0
    ends: list[str] = field(default_factory=list)  # the states that its slot may have had so far
    ended_by: float = math.inf  # the first end
    changed_by: float = math.inf  # the last end
    awaited_again_at: float = math.inf  # a redrive, for which the parent of a strict fork waits
    attempt: int = 1
    crashes: int = 0
    result_lost: str | None = None
    # Of its latest fork.
    step: int = 0
    children: list["Job"] = field(default_factory=list)
    is_waiting: bool = False
    forked_by: float = 0
    deadline_from: float = math.inf
    deadline_by: float = math.inf

    def __str__(self) -> str:
        return f"job {self.number} ({self.id or 'no id'}, {self.fate}, step {self.step})"

    def record_end(self, state: str) -> None:
        self.ends.append(state)
        self.changed_by = time.monotonic()
        self.ended_by = min(self.ended_by, self.changed_by)
        self.receipt, self.is_owed, self.is_waiting = "", False, False

    def returns_by(self) -> float:
        return min(max([self.forked_by, *(child.ended_by for child in self.children)]), self.deadline_by)

    def _waits_for_redriven(self, child: "Job") -> bool:
        """Whether a sibling has certainly kept the parent waiting until it learned of the redrive."""
        known_at = child.awaited_again_at + RETURN_S
        return known_at < self.deadline_from and any(
            sibling.ends == ["done"] and sibling.ended_by > known_at for sibling in self.children)

    def check_delivery(self, message: Json, known_by: float) -> None:
        """The parent must know of all ends before `known_by`."""
        require(self.is_owed and self.id in ("", message["id"]), "duplicated", f"{self} comes as {message}")
        parent = self.parent and {"topic": self.parent.topic.name, "group": "g", "id": self.parent.id}
        data = [self.number, self.step] if self.step else None
        slots = message.get("children", [])
        require((message.get("parent"), message.get("step", 0), message.get("data"), len(slots))
                == (parent, self.step, data, len(self.children)), "step", f"{self} comes as {message}")
        require((message["attempt"], "alone" in message) == (self.attempt, self.crashes >= 2), "attempts",
                f"{self}, at attempt {self.attempt} after {self.crashes} crashes, comes as {message}")
        for child, slot in zip(self.children, slots):
            if slot["state"] == "pending" and child.ends != ["pending"]:
                require(time.monotonic() >= self.deadline_from, "early", f"{self} returns before {child} has ended")
            allowed = child.ends[-1:] if child.changed_by < known_by else ["pending", *child.ends]
            require(slot["state"] != "dead" or not self._waits_for_redriven(child), "early",
                    f"{self} has not waited for the redriven {child}")
            has_id = slot["state"] not in ("pending", "undeliverable")
            require(slot["state"] in allowed and slot["topic"] == child.topic.name and has_id == ("id" in slot)
                    and child.id in ("", slot.get("id", child.id)), "slot", f"{child} is {allowed}, not {slot}")
