"""Lets a suspect, a job that may be what crashes the process, run alone among all workers of that process.

A worker that gets a suspect becomes the owner, until one of its receives brings none. Meanwhile the other workers do
not receive, and give back what their polls still bring. A suspect may wait for one of their jobs, so after EXCLUSION_S
they run ordinary jobs again. Invariant: two suspects never run together. A crash may make another job a suspect, but
then costs it no further attempt.

javascript/isolation.js has the same rules.
"""
import math
import threading
import time
from typing import Protocol

from belfry_client.forks import PerProcess

EXCLUSION_S = 60


class Member(Protocol):
    """Any thread may call these."""

    def wake_from_thread(self) -> None: ...

    def is_busy(self) -> bool:
        """Whether it has jobs that run, or are about to."""

    def has_jobs_in_transit(self) -> bool: ...


class Isolation:
    """Workers may have different threads. One holds `lock` from a look at the owner until it has acted on that."""

    def __init__(self) -> None:
        self.lock = threading.RLock()
        self._members: frozenset[Member] = frozenset()
        self._owner: Member | None = None
        self._until = -math.inf

    def join(self, member: Member) -> None:
        with self.lock:
            self._members |= {member}

    def leave(self, member: Member) -> None:
        with self.lock:
            self._members -= {member}
            self.release(member)
            self.notify_owner(member)

    def claim(self, member: Member) -> None:
        with self.lock:
            self._owner, self._until = member, time.monotonic() + EXCLUSION_S

    def release(self, member: Member) -> None:
        with self.lock:
            if self._owner is member:
                self._owner = None
                for other in self._members:
                    other.wake_from_thread()

    def notify_owner(self, member: Member) -> None:
        """The member's state may have changed."""
        if (owner := self._owner) and owner is not member:
            owner.wake_from_thread()

    def has_other_owner(self, member: Member) -> bool:
        return self._owner not in (None, member)

    def excludes_until(self, member: Member) -> float:
        """The time from which the member may take ordinary jobs."""
        return self._until if self.has_other_owner(member) else -math.inf

    def is_busy(self) -> bool:
        return any(member.is_busy() for member in self._members)

    def others_have_jobs_in_transit(self, member: Member) -> bool:
        return any(other.has_jobs_in_transit() for other in self._members - {member})


ISOLATION = PerProcess(Isolation)
