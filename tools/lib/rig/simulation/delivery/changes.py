"""Listeners of messages that are edited, reacted to and deleted, while a guest loses and regains access.

Each change of a message raises its rank by one, and a deletion ends it. The log keeps only a message's last change, so
a listener may skip ranks. But it must never hear one twice or go back, and must end with what the channel shows.
"""
import math
import random
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from harness import wait
from rig.simulation.delivery.listeners import CREATED, PROMPT_S, Heard, Listener
from rig.workloads.api import User
from rig.workloads.base import Workload
from rig.workloads.ledger import Category, Finding, Window

COMMUNITIES, MEMBERS, GUESTS = 3, 4, 3  # the last two count listeners
CHANGED, DELETED = "message.changed", "message.deleted"
GONE = 1000  # the rank of a deleted message
REACTIONS_MAX, VIEW = 10, 0x40

Fault = tuple[Category, str]


@dataclass
class Message:
    id: str
    edits: int = 0
    reactions: int = 0


@dataclass
class Channel:
    id: str
    space: str
    owner: User
    idle: list[Message] = field(default_factory=list)  # their last change was acknowledged, and none is under way
    writes: dict[tuple[str, int], Window] = field(default_factory=dict)  # by id and rank; the end may be infinite
    exclusions: list[Window] = field(default_factory=list)  # of the guest: from the acknowledgement to the next request
    guest_lock: threading.Lock = field(default_factory=threading.Lock)
    way_back: tuple[User, str, str] | None = None


def rank_of(message: dict[str, Any]) -> int:
    return int(message["text"]) + len(message.get("reactions", ()))


def rank_heard(event: Heard) -> int:
    return GONE if event.name == DELETED else rank_of(event.data)


def disorder(channel: Channel, events: list[Heard]) -> Iterator[Fault]:
    """`message.created` may already show later changes, and so stands for rank 0 in the order of the events."""
    shown: dict[str, int] = {}
    told: set[tuple[str, int]] = set()
    began = -math.inf  # the latest start of a request that was heard
    for event in events:
        id_, rank = event.data["id"], rank_heard(event)
        write = id_, 0 if event.name == CREATED else rank
        start, end = channel.writes.get(write, (-math.inf, math.inf))
        if write in told:
            yield "duplicated", f"{event.name} of {id_} came twice with rank {rank}"
        elif rank < shown.get(id_, 0) or (event.name == CREATED and id_ in shown):
            yield "inconsistent", f"{event.name} of {id_} went back from rank {shown[id_]} to {rank}"
        elif end < began:
            yield "inconsistent", f"{event.name} of {id_} with rank {rank} came after a later change"
        told.add(write)
        shown[id_], began = rank, max(began, start)


def omissions(ranks: dict[str, int], events: list[Heard]) -> Iterator[Fault]:
    """`ranks` has the messages that exist."""
    last = {event.data["id"]: rank_heard(event) for event in events}
    created = {event.data["id"] for event in events if event.name == CREATED}
    for id_ in sorted(ranks.keys() | last.keys()):
        if last.get(id_) != ranks.get(id_, GONE) or (id_ in ranks and id_ not in created):
            yield "lost", f"{id_} has rank {ranks.get(id_, GONE)}, but its events end with {last.get(id_)}"


def leaks(channel: Channel, events: list[Heard]) -> Iterator[Fault]:
    """Permissions count at delivery, so a guest who is back may still hear what happened meanwhile."""
    for event in events:
        start, _ = channel.writes.get((event.data["id"], rank_heard(event)), (-math.inf, math.inf))
        if any(lost <= start and event.at < regained for lost, regained in channel.exclusions):
            yield "inconsistent", f"{event.name} of {event.data['id']} came after the guest had lost access"


class Changes(Workload):
    kind = "changes"
    weight = 26

    def setup(self) -> None:
        self.member, self.guest = self.users[COMMUNITIES:COMMUNITIES + 2]
        self.channels: list[Channel] = []
        for owner in self.users[:COMMUNITIES]:
            space = self.api.require(owner, "POST", "/spaces", {"name": "changes", "public": True})["id"]
            for user in self.member, self.guest:
                self.api.require(user, "POST", f"/spaces/{space}/join")
            created = self.api.require(owner, "POST", f"/spaces/{space}/channels", {"name": "one"})
            self.channels.append(Channel(created["id"], space, owner))
        ids = [channel.id for channel in self.channels]
        self.listeners = [Listener(self.api, user, ids) for user in [self.member] * MEMBERS + [self.guest] * GUESTS]
        wait("all streams are open", lambda: all(listener.last_id for listener in self.listeners))

    def _post(self, channel: Channel) -> None:
        result = self.api.send(channel.owner, "POST", f"/channels/{channel.id}/messages", {"text": "0"})
        if result.ok:
            channel.writes[result.json["id"], 0] = result.start, result.end
            channel.idle.append(Message(result.json["id"]))

    def _change(self, channel: Channel, way: str) -> None:
        """Takes the newest message, whose creation may still be on its way to a listener."""
        if not channel.idle:
            return self._post(channel)
        message = channel.idle.pop()
        path = f"/channels/{channel.id}/messages/{message.id}"
        if way == "delete":
            result = self.api.send(channel.owner, "DELETE", path)
        elif way == "react" and message.reactions < REACTIONS_MAX:
            message.reactions += 1
            result = self.api.send(self.member, "PUT", f"{path}/reactions/r{message.reactions}")
        else:
            message.edits += 1
            result = self.api.send(channel.owner, "PATCH", path, {"text": str(message.edits)})
        rank = GONE if way == "delete" else message.edits + message.reactions
        channel.writes[message.id, rank] = result.start, result.end if result.ok else math.inf
        if result.ok and rank != GONE:
            channel.idle.append(message)

    def _exclude(self, channel: Channel, rng: random.Random) -> bool:
        """Returns whether that was acknowledged."""
        if rng.random() < 0.5:
            path = f"/channels/{channel.id}/overrides/{self.guest.id}"
            result = self.api.send(channel.owner, "PUT", path, {"deny": VIEW})
            channel.way_back = channel.owner, "DELETE", path
        else:
            result = self.api.send(channel.owner, "DELETE", f"/spaces/{channel.space}/members/{self.guest.id}")
            channel.way_back = self.guest, "POST", f"/spaces/{channel.space}/join"
        if result.ok:
            channel.exclusions.append((result.end, math.inf))
        return result.ok

    def _toggle_guest(self, channel: Channel, rng: random.Random) -> None:
        """A request with an unknown outcome may take effect at any time. Then the lock stays taken, for good."""
        if not channel.guest_lock.acquire(blocking=False):
            return
        if channel.way_back is None:
            is_known = self._exclude(channel, rng)
        else:
            channel.exclusions[-1] = channel.exclusions[-1][0], time.monotonic()
            is_known, channel.way_back = self.api.send(*channel.way_back).ok, None
        if is_known:
            channel.guest_lock.release()

    def step(self, rng: random.Random) -> int:
        channel = rng.choice(self.channels)
        if rng.random() < 0.1:
            rng.choice(self.listeners[1:-1]).hang_up()  # a member and a guest stay through all that their node does
        if rng.random() < 0.3:
            self._toggle_guest(channel, rng)
        for way in rng.choices(["post", "edit", "react", "delete"], [3, 3, 3, 1], k=2):
            self._post(channel) if way == "post" else self._change(channel, way)
        return 2

    def _ranks(self) -> dict[str, dict[str, int]]:
        pages = {own.id: self.api.items(own.owner, f"/channels/{own.id}/messages") for own in self.channels}
        return {id_: {message["id"]: rank_of(message) for message in page} for id_, page in pages.items()}

    def _violations(self, heard: list[list[Heard]], ranks: dict[str, dict[str, int]]) -> Iterator[Finding]:
        for number, listener in enumerate(self.listeners):
            who = f"listener {number} at {listener.address}"
            if listener.gaps:
                yield Finding("lost", self.kind, f"{who} got stream.gap")
            for channel in self.channels:
                events = [event for event in heard[number]
                          if event.name in (CREATED, CHANGED, DELETED) and event.data["channel"] == channel.id]
                others = leaks(channel, events) if listener.user is self.guest else omissions(ranks[channel.id], events)
                for category, detail in (*disorder(channel, events), *others):
                    yield Finding(category, self.kind, f"{who}, in {channel.id}: {detail}")

    def _heard(self) -> list[list[Heard]]:
        return [list(listener.events_heard) for listener in self.listeners]

    def verify(self, restored: Window | None) -> None:
        """Ends with each kind of change while the guest is out and nobody hangs up."""
        self.eventually(lambda: self._violations(self._heard(), self._ranks()))
        for channel in self.channels:
            if channel.way_back is None:
                self._toggle_guest(channel, random.Random(random.random()))
            for way in "delete", "edit", "react":
                self._post(channel)
                self._change(channel, way)
        time.sleep(PROMPT_S)
        for finding in self._violations(self._heard(), self._ranks()):
            self.ledger.report(finding, once=finding.detail)
