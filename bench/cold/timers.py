"""The rows with work that a timer starts on three cold nodes: many reminders for one moment, and a week later the
expiry of their events."""
import concurrent.futures
import contextlib
import ctypes
import datetime
import json
import multiprocessing
import time
from collections.abc import Callable
from pathlib import Path

from cold import seed
from cold.belfry import ColdBelfry
from cold.hot_user import Connection, HotUser
from core import Failed, programs
from core.requests import Request, send
from core.trial import Figures, Trial
from harness import preload

PROGRAM = "bench_cold_days"
BURST_MAX = 32_000
HOUR_S, DAY_S = 3600, 86_400
EXPIRY_S = 7 * DAY_S + 60  # from an event to the alarm that erases it
LEAD_S = 13  # from a start to the work: leaders spread, and the hot user is measured alone
CHECKED_MB_PER_S = 100  # a start takes longer by its check
POLL_S = 0.25


class Burst:
    """A third of the reminders, 32,000 at most, are due at `due_s`. Times are the nodes' Unix time."""

    def __init__(self, system: ColdBelfry) -> None:
        self.system, self.ahead_s, self.due_s = system, 0, int(time.time()) + 8 * DAY_S
        self.lead_s, ports = LEAD_S + system.size.mb // CHECKED_MB_PER_S, system.belfry.ports
        tokens = seed.tokens(ports, [f"user{n}" for n in range(system.size.accounts)])
        pages = send(ports, [Request("GET", "/v1/reminders?limit=200", token) for token in tokens])
        owned = [(token, reminder["id"]) for token, page in zip(tokens, pages) for reminder in page["items"]]
        chosen = owned[::max(3, len(owned) // BURST_MAX)][:BURST_MAX]
        body = json.dumps({"due_at": datetime.datetime.fromtimestamp(self.due_s, datetime.UTC).isoformat()}).encode()
        send(ports, [Request("PATCH", "/v1/reminders/" + reminder, token, body) for token, reminder in chosen])
        send(ports, [Request("PATCH", "/v1/topics/" + topic, system.owner_token, b'{"retention_ms":31536000000}')
                     for topic in seed.TOPICS])
        self.count = len(chosen)
        self.restart_at(self.due_s - HOUR_S)
        system.wait("all earlier events have expired", self.have_expired, POLL_S)

    def now_s(self) -> float:
        return time.time() + self.ahead_s

    def restart_at(self, unix_s: int) -> None:
        """A jump while the nodes run would not move the cluster's time."""
        system = self.system
        library = preload.checked(Path(programs.built(PROGRAM + ".so", system.trial.options.binary)))
        system.cluster.stop_all()
        self.ahead_s = unix_s - int(time.time())
        for node in system.nodes:
            node.prefix = ["env", "LD_PRELOAD=" + library, f"AHEAD_S={self.ahead_s}"]
            node.launch()
        system.wait_settled()

    def events(self) -> list[float]:
        return [node.metrics().total("belfry_records", kind="events") for node in self.system.nodes]

    def have_fired(self) -> bool:
        return min(self.events()) >= self.count

    def wait_until_expiry_rests(self) -> None:
        counts = [-1.0]

        def rests() -> bool:
            counts.append(self.system.nodes[0].metrics().total("belfry_commands_total", kind="expiry"))
            return counts[-1] == counts[-2]
        self.system.wait("expiry has nothing to do", rests, 8 * POLL_S)

    def have_expired(self) -> bool:
        return max(self.events()) == 0


class WaitMeter:
    """Finds the most that any node has read during one write of the hot user, whose process shares these counts."""

    def __init__(self, system: ColdBelfry) -> None:
        self.system, self.writers = system, list(system.belfry.state_writers())
        self.lock = multiprocessing.Lock()
        self.faults, self.reads = (multiprocessing.RawValue(ctypes.c_int64) for _ in range(2))

    def counts(self) -> tuple[list[int], list[int]]:
        return ([int((writer / "stat").read_text().rpartition(")")[2].split()[9]) for writer in self.writers],
                [own.read_count() for own in self.system.disks])

    def connect(self, number: int) -> Connection:
        connection = self.system.connect_hot_user(number)

        def request(is_write: bool) -> None:
            if not is_write:
                return connection(False)
            before = self.counts()
            try:
                connection(True)
            finally:
                for most, then, now in zip((self.faults, self.reads), before, self.counts()):
                    with self.lock:
                        most.value = max(most.value, *(last - first for first, last in zip(then, now)))
        return request


def measure(burst: Burst, work: str, begins_s: int, is_done: Callable[[], bool]) -> Figures:
    system = burst.system
    burst.restart_at(begins_s - burst.lead_s)
    (system.hot_token,) = seed.tokens(system.belfry.ports, ["hot-user"])
    system.make_cold()
    meter = WaitMeter(system)
    hot, terms, unready = HotUser(meter.connect), system.belfry.terms(), set[int]()
    if burst.now_s() > begins_s:
        raise Failed("the nodes took too long to start: the work has begun before the measurement")
    time.sleep(begins_s - burst.now_s())
    meter.faults.value = meter.reads.value = 0

    def has_ended() -> bool:
        with concurrent.futures.ThreadPoolExecutor() as threads:
            unready.update(i for i, is_ready in enumerate(threads.map(lambda node: node.is_ready(), system.nodes))
                           if not is_ready)
        return is_done()
    with hot.sending(), system.disks[0].metered() as reads:
        system.wait(f"the {work} has ended", has_ended, POLL_S)
    yield f"{work}: records", burst.count
    yield f"{work}: time, s", reads.seconds
    yield f"{work}: disk reads of a node for each record", reads.count / burst.count
    yield f"{work}: reads in flight (read time over elapsed)", reads.in_flight
    yield f"{work}: most faults of a state writer during a hot write", meter.faults.value
    yield f"{work}: most disk reads of a node during a hot write", meter.reads.value
    yield f"{work}: unready nodes", len(unready)
    yield f"{work}: new terms", sum(system.belfry.terms()) - sum(terms)
    yield from hot.figures(work)


def firing(trial: Trial) -> Figures:
    with contextlib.ExitStack() as stack:
        burst = Burst(ColdBelfry(trial, stack, 3))
        yield from measure(burst, "firing", burst.due_s, burst.have_fired)


def expiry(trial: Trial) -> Figures:
    with contextlib.ExitStack() as stack:
        burst = Burst(ColdBelfry(trial, stack, 3))
        burst.restart_at(burst.due_s - burst.lead_s)
        burst.system.wait("all have fired", burst.have_fired, POLL_S)
        burst.restart_at(burst.due_s + 3 * DAY_S)
        burst.wait_until_expiry_rests()  # or older rows would call the alarm at the next start, for the events too
        yield from measure(burst, "expiry", burst.due_s + EXPIRY_S, burst.have_expired)
