"""What the manual says about one job, given what its producer, worker and owner have done. It sends no request."""
import math
import time
from dataclasses import dataclass, field

from rig.simulation.queue_model.ledger import CLOCK_SLACK_S, Json, require

GRACE_S = 1.5  # for what the cluster does by itself, such as ending a lease
MISSING = "missing"  # stands for a 404
ENDS = {"done", "dead", "moved", "skipped", "cancelled"}


@dataclass
class Job:
    number: int  # its body
    behaviour: str  # quick, slow, flaky (fails once), fatal (fails permanently), failing or hanging
    due_round: int
    fields: Json = field(default_factory=dict)
    has_caller: bool = False
    max_attempts: int = 0
    predecessors: list["Job"] = field(default_factory=list)  # the earlier jobs of its key

    id: str = ""
    available_from: float = math.inf  # it becomes available between these two times
    available_by: float = math.inf
    attempts: int = 0
    is_running: bool = False
    lease_until: float = 0  # or when the last attempt was settled
    awaits_receive: bool = False  # in SQS, an exhausted job dies only when a receive reaches it
    end: str = ""  # the state that a worker or the owner has given it
    ended_at: float = math.inf
    result: Json | None = None
    last_error: str | None = None
    shown_end: str = ""  # the first end that any view has shown
    waited_rounds: int = 0

    def __str__(self) -> str:
        return f"{self.behaviour} job {self.number} ({self.id} {self.fields}, {self.attempts} attempts)"

    @property
    def is_bad(self) -> bool:
        return self.behaviour in ("failing", "hanging")

    @property
    def is_exhausted(self) -> bool:
        return 0 < self.max_attempts <= self.attempts

    @property
    def is_erased(self) -> bool:
        return self.end == MISSING

    @property
    def ttl_s(self) -> float:
        return float(self.fields.get("ttl_ms", math.inf) / 1000)

    def may_have_expired(self) -> bool:
        return time.monotonic() > self.available_from + self.ttl_s - CLOCK_SLACK_S

    def may_be_over(self) -> bool:
        return bool(self.end) or (not self.is_running and (self.is_exhausted or self.may_have_expired()))

    def over_by(self) -> float:
        """From this time on, it must be over, or be so at the next receive."""
        if self.end or self.is_running:
            return self.ended_at + GRACE_S
        return max(self.lease_until, 0 if self.is_exhausted else self.available_by + self.ttl_s) + GRACE_S

    def must_show_end(self, at: float) -> bool:
        return at > self.over_by() and (bool(self.end) or not self.awaits_receive)

    def is_deliverable(self) -> bool:
        """Whether it waits for its first attempt, and no delay or key explains that."""
        now = time.monotonic()
        return (self.attempts == 0 and now > self.available_by and not self.may_be_over()
                and all(other.end or now > other.over_by() for other in self.predecessors))

    def record_delivery(self, lease_until: float) -> None:
        require(not self.end and not self.is_running, "duplicated", f"{self} is {self.end or 'running'}")
        require(not self.shown_end, "end", f"{self} is delivered after it was shown as {self.shown_end}")
        require(not self.is_exhausted, "attempts", f"{self} is delivered again")
        require(time.monotonic() > self.available_from - CLOCK_SLACK_S, "early", str(self))
        self.attempts, self.is_running, self.lease_until = self.attempts + 1, True, lease_until

    def record_end(self, state: str) -> None:
        require(not self.shown_end, "end", f"{self} is {state} after it was shown as {self.shown_end}")
        self.end, self.ended_at = state, time.monotonic()

    def record_erasure(self) -> None:
        self.end, self.ended_at = MISSING, min(self.ended_at, time.monotonic())

    def states(self, asked_at: float, is_pushed: bool) -> set[str]:
        """The states that a request may show. If jobs are pushed, deliveries and responses may be on their way."""
        if self.end:
            return {self.end, "in_flight"} if is_pushed and asked_at < self.over_by() else {self.end}
        if self.is_running:
            return {"in_flight"}
        ends = {"dead": self.is_exhausted, "skipped": self.may_have_expired()}
        others = {"ready": time.monotonic() > self.available_from - CLOCK_SLACK_S,
                  "delayed": "delay_ms" in self.fields and asked_at < self.available_by + GRACE_S,
                  "parked": bool(self.predecessors),
                  "waiting": self.attempts > 0 or is_pushed,
                  "in_flight": is_pushed or asked_at < self.lease_until + GRACE_S}
        allowed = ends if self.must_show_end(asked_at) else ends | others
        return {state for state, applies in allowed.items() if applies}
