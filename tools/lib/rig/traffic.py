"""The drill's load and oracle: writes every kind of data, and compares what was acknowledged with what the API returns.

All times are time.monotonic().
"""
import contextlib
import dataclasses
import random
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import TypeVar

from rig.workloads import WORKLOADS
from rig.workloads.api import Addressed, Api, Missing, Sample, User
from rig.workloads.base import Context, Workload
from rig.workloads.chain import Chain
from rig.workloads.files import Files
from rig.workloads.ledger import Finding, Ledger, Window
from rig.workloads.receiver import Receiver
from rig.workloads.reminders import Reminders
from harness import settings

__all__ = ["SERVER_FLAGS", "Finding", "Sample", "Traffic"]

# Webhooks may reach the receiver, on loopback or in the lab's network.
SERVER_FLAGS: tuple[str, ...] = ("--limits", "off", "--webhook-allow", "127.0.0.1,10.77.0.0/16")

T = TypeVar("T", bound=Workload)

USERS_MIN = 6
SIGNUPS_PER_PARTITION_MAX = 30  # chance alone leaves a partition empty with a probability below e^-30


class Traffic:
    """Call setup(), then resume(), pause() and verify() in turn, then close()."""

    def __init__(self, api: Api, seed: int, receiver_host: str = "127.0.0.1", rate: float = 60,
                 threads: int = 16, workloads: Sequence[type[Workload]] = WORKLOADS, name: str = "chaos") -> None:
        """`rate` is in requests a second. Usernames begin with `name`."""
        self.api, self.ledger, self.receiver = api, Ledger(), Receiver(receiver_host)
        self.interval_s, self.thread_count = threads / rate, threads
        self.samples: list[Sample] = self.api.samples
        self.acknowledged: dict[str, int] = self.ledger.acknowledged
        self.context = Context(self.api, self.ledger, self.receiver, prefix=f"{name}{seed}")
        self.workloads: list[Workload] = [workload(self.context) for workload in workloads]
        self.threads: list[threading.Thread] = []
        self.errors: list[Exception] = []
        self.paused, self.sprinting = threading.Event(), threading.Event()
        self.random = random.Random(seed)

    def workload(self, kind: type[T]) -> T:
        return next(workload for workload in self.workloads if isinstance(workload, kind))

    def setup(self, partitions: int) -> None:
        """Creates the accounts, topics and channels that the load uses. The cluster must be healthy."""
        self.context.users += self._users_in_all_partitions(partitions)
        self._for_each_workload(lambda workload: workload.setup())

    def resume(self) -> None:
        """Starts or continues the load in background threads."""
        if self.threads:
            return
        self.paused.clear()
        for loop in [self._paced_loop] * self.thread_count + [self._sprint_loop]:
            rng = random.Random(self.random.getrandbits(64))
            self.threads.append(threading.Thread(target=self._run, args=(loop, rng), daemon=True))
            self.threads[-1].start()

    def pause(self) -> None:
        """Returns when no request is in flight."""
        self.paused.set()
        while self.threads:
            self.threads.pop().join()

    @contextlib.contextmanager
    def sprint(self) -> Iterator[None]:
        """Adds dependent writes without a rate limit. Take backups in it, so that a skew of milliseconds shows."""
        self.sprinting.set()
        try:
            yield
        finally:
            self.sprinting.clear()

    def upload_files(self, count: int) -> None:
        """Adds so many files that a new node needs some time to copy them."""
        files = self.workload(Files)
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda number: files.create(self.context.unique(), random.Random(number)), range(count)))

    def add_ballast(self, size: int) -> None:
        """Adds that many bytes to each partition, so that a move takes some time. verify() checks them too."""
        self.workload(Reminders).add_ballast(size, self.random)

    def verify(self, restored: Window | None = None) -> list[Finding]:
        """Returns the findings since the last call, and takes what it saw as the new truth.

        The load must be paused and the cluster healthy: WaitTimeout means that no node serves a read. `restored` says
        that the cluster was just restored from a backup taken between these two times, with no verify() since then.
        """
        assert not self.threads, "pause the load before verify()"
        if self.errors:
            raise self.errors.pop(0)
        self._for_each_workload(lambda workload: self._verify_workload(workload, restored))
        self.ledger.check_cut()
        return self.ledger.take_findings()

    def verify_at(self, node: Addressed) -> list[Finding]:
        """After verify(): this node must show the same."""
        for workload in self.workloads:
            workload.verify_at((node.host, node.port))
        return [dataclasses.replace(found, detail=f"at {node.host}:{node.port}, {found.detail}")
                for found in self.ledger.take_findings()]

    def close(self) -> None:
        self.pause()
        self.api.close()
        self.receiver.close()

    def _users_in_all_partitions(self, partitions: int) -> list[User]:
        """An account lives in a random data partition. Returns one for each partition, then spare ones."""
        first: dict[str, User] = {}
        spare: list[User] = []
        while len(first) < partitions or len(first) + len(spare) < USERS_MIN:
            if len(first) + len(spare) == SIGNUPS_PER_PARTITION_MAX * partitions:
                raise RuntimeError(f"new accounts reach only {len(first)} of {partitions} partitions")
            user = self.api.sign_up(self.context.unique())
            if first.setdefault(user.partition, user) is not user:
                spare.append(user)
        return [*first.values(), *spare][:max(USERS_MIN, len(first))]

    def _for_each_workload(self, function: Callable[[Workload], None]) -> None:
        with ThreadPoolExecutor(len(self.workloads)) as pool:
            list(pool.map(function, self.workloads))

    def _verify_workload(self, workload: Workload, restored: Window | None) -> None:
        try:
            workload.verify(restored)
        except Missing as missing:
            self.ledger.report(Finding("lost", workload.kind, f"what setup created is gone: {missing}"), once="setup")

    def _run(self, loop: Callable[[random.Random], None], rng: random.Random) -> None:
        try:
            loop(rng)
        except Exception as error:
            self.errors.append(error)

    def _paced_loop(self, rng: random.Random) -> None:
        weights = [workload.weight for workload in self.workloads]
        interval = self.interval_s
        due = time.monotonic() + rng.uniform(0, interval)
        while not self.paused.wait(max(0, due - time.monotonic())):
            requests = rng.choices(self.workloads, weights)[0].step(rng)
            due = max(due + requests * interval * rng.uniform(0.5, 1.5), time.monotonic())

    def _sprint_loop(self, rng: random.Random) -> None:
        chain = self.workload(Chain)
        while not self.paused.wait(0 if self.sprinting.is_set() else 0.01):
            if self.sprinting.is_set() and not chain.write_links(rng):
                self.paused.wait(0.01 * settings.SLOW)
