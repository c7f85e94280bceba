"""Sends a worker's forks, so that a step which has succeeded does not run again.

While the cluster cannot take a fork, the job keeps its lease, and the fork is repeated. If the job leaves the worker
without an `ok`, its fork is kept, and is sent when the job returns at the same step.

Room in any topic may come only from jobs that this worker has yet to receive. So a fork that waits for room frees its
slot. Where that is not enough, the job is released for a while. Its step then runs again if another worker gets it, or
if its fork is forgotten. So the job keeps its slot, as back-pressure, until waiting has proved useless.

javascript/fork_sender.js has the same rules.
"""
import asyncio
import contextlib
import dataclasses
import time
from collections.abc import Awaitable, Callable

from belfry_client.api import Delivery
from belfry_client.errors import BelfryError, is_foreign
from belfry_client.flows import Fork
from belfry_client.group import Group
from belfry_client.job import HeldJob
from belfry_client.transport import jittered

KEPT_MAX, KEPT_BYTES_MAX = 2000, 32 * 1024 * 1024  # the oldest is forgotten, and its step may run again
PAUSE_S, PAUSE_S_MAX = 0.1, 1
QUIET_TRIES = 10  # a failover or a short rate limit is not reported
RELEASE_S, RELEASE_S_MAX = 5, 80
FREED_SLOTS_MAX = 100
STALL_S, LONG_STALL_S = 2, 30  # without room for any waiting fork; the second if no more can be kept


@dataclasses.dataclass
class KeptFork:
    fork: Fork
    published_at: object
    step: int | None
    next_attempt: int
    release_delay: int
    has_waited: bool
    size: int = 0

    def measure(self) -> int:
        return len(repr((self.fork.children, self.fork.data)))


class ForkSender:
    def __init__(self, group: Group, report: Callable[[BaseException, Delivery], Awaitable[None]],
                 wake: Callable[[], None], may_wait: Callable[[float], bool], has_deadline: Callable[[], bool]) -> None:
        self._group, self._report, self._wake, self._may_wait = group, report, wake, may_wait
        self._has_deadline = has_deadline
        self._kept: dict[str, KeptFork] = {}  # by the job's id, oldest first
        self._kept_bytes = 0
        self._slotless: set[HeldJob] = set()
        self._stalled_since: float | None = None  # the first refusal since a waiting fork has found room

    @property
    def freed_slots(self) -> int:
        return len(self._slotless)

    def find(self, held: HeldJob) -> Fork | None:
        """The fork that this step has returned in an earlier delivery. A replay or a redrive has no higher attempt."""
        if kept := self._kept.get(held.id):
            if (kept.published_at, kept.step) == (held.published_at, held.step) and held.attempt >= kept.next_attempt:
                return kept.fork
            self._forget(held.id)
        return None

    def keep(self, held: HeldJob, fork: Fork) -> KeptFork:
        """Call it as soon as the handler has returned: the job's next delivery may be on its way."""
        delay = self._kept[held.id].release_delay if held.id in self._kept else RELEASE_S
        self._forget(held.id)
        kept = self._kept[held.id] = KeptFork(fork, held.published_at, held.step, held.attempt + 1, delay,
                                              has_waited=delay > RELEASE_S)
        return kept

    async def send(self, held: HeldJob, kept: KeptFork, wait: float) -> None:
        """Settles the job, or raises the error that should fail its attempt."""
        is_over = True
        try:
            result = await self._repeat(held, kept, time.monotonic() + wait)
            is_over = result == "ok"
            if is_over and kept.has_waited:
                self._stalled_since = None
            if result is None:
                await self._release(held, kept)
        except BelfryError as error:
            is_over = not error.transient and not is_foreign(error)
            raise
        finally:
            self._slotless.discard(held)
            if self._kept.get(held.id) is kept:
                if is_over:
                    self._forget(held.id)
                else:
                    self._charge(kept)

    async def _send_once(self, held: HeldJob, fork: Fork, is_last: bool) -> str:
        """The transport's retries notice no stop and free no slot, so only a stop's last try has them."""
        cause = held.cancellation and held.cancellation.code
        may_be_late = cause == "lease_lost" or time.monotonic() >= held.lease_ends_at
        result = await self._group.fork(held.receipt, fork, **{} if is_last else {"retry_for": 0})
        if result == "gone" and may_be_late:  # otherwise it is the response to a repeated request
            await self._report(RuntimeError("the lease was lost before the fork, so this step may run again"), held.job)
        return result

    async def _repeat(self, held: HeldJob, kept: KeptFork, until: float) -> str | None:
        """Returns the result, or None if the job should be released."""
        tries, is_last, reported = 0, False, None
        while True:
            try:
                return await self._send_once(held, kept.fork, is_last)
            except BelfryError as error:
                if not (error.transient or error.code == "upgrading" or error.status == 404):
                    raise
                is_full = error.code == "topic_full"
                if is_full and time.monotonic() >= until:
                    raise
                lacks_room = is_full or error.status == 507
                may_be_gone = lacks_room and time.monotonic() >= held.lease_ends_at  # a node checks the room first
                gives_up = is_last or may_be_gone or not error.transient or time.monotonic() >= until
                if reported != error.code and (gives_up or lacks_room or tries >= QUIET_TRIES):
                    await self._report(error, held.job)
                    reported = error.code
                if is_full:
                    kept.has_waited = True
                    self._stalled_since = self._stalled_since or time.monotonic()
                if gives_up:
                    return None
                if lacks_room and not await self._free_slot(held) and (not is_full or await self._should_release(kept)):
                    return None
                is_last = not await self._pause(error, tries)
                if is_last and (lacks_room or (error.status == 429 and self._has_deadline())):
                    return None
            tries += 1

    async def _pause(self, error: BelfryError, tries: int) -> bool:
        """Returns False as soon as a stop leaves no time for the pause."""
        backoff = min(max(PAUSE_S * 2 ** min(tries, 40), error.retry_after), PAUSE_S_MAX)
        left = jittered(max(backoff, error.retry_after if error.status == 429 else 0))
        while left > 0 and self._may_wait(left):
            await asyncio.sleep(min(left, PAUSE_S))
            left -= PAUSE_S
        return left <= 0

    async def _free_slot(self, held: HeldJob) -> bool:
        with contextlib.suppress(BelfryError):  # the next try checks again
            if await self._group.limits_jobs_in_flight():
                return False
        if self.freed_slots < FREED_SLOTS_MAX:
            self._slotless.add(held)
            self._wake()
        return held in self._slotless

    async def _should_release(self, kept: KeptFork) -> bool:
        """For a job that waits for room, and cannot free its slot. A step that may run again is the price of progress
        only where parents take the room, since their children may be behind this job."""
        stalled = 0 if self._stalled_since is None else time.monotonic() - self._stalled_since
        if kept.release_delay > RELEASE_S:  # it has been released before
            return True
        if stalled < STALL_S:
            return False
        if len(self._kept) <= KEPT_MAX and self._kept_bytes + kept.measure() <= KEPT_BYTES_MAX:
            return True
        with contextlib.suppress(BelfryError):
            if stalled >= LONG_STALL_S and await self._group.may_have_parents_at(kept.fork):
                kept.release_delay = RELEASE_S_MAX
                return True
        return False

    async def _release(self, held: HeldJob, kept: KeptFork) -> None:
        """The delay grows, because released jobs return ahead of the children that they wait for."""
        delay = kept.release_delay
        kept.next_attempt, kept.release_delay = held.attempt, min(2 * delay, RELEASE_S_MAX)
        try:
            await self._group.release([held.receipt], delay * 1000)
        except BelfryError as error:
            await self._report(error, held.job)

    def _charge(self, kept: KeptFork) -> None:
        kept.size = kept.measure()
        self._kept_bytes += kept.size
        while len(self._kept) > KEPT_MAX or self._kept_bytes > KEPT_BYTES_MAX:
            self._forget(next(iter(self._kept)))

    def _forget(self, job_id: str) -> None:
        if kept := self._kept.pop(job_id, None):
            self._kept_bytes -= kept.size
