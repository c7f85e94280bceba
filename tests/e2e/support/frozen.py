"""A single node whose time a test can stop (tests/hooks/freeze.c), so that the machine's speed changes no result.

The suite must import `advance` or `settle`, to get a binary with hooks.
"""
import contextlib
import mmap
from collections.abc import Callable, Iterator
from pathlib import Path

from harness.node import Node
from harness.waiting import WaitTimeout, wait

ARE_STAMPS_FROZEN, IS_CLOCK_FROZEN, STEPPED_MS = range(3)  # struct control
STEPS = 10


class FreezableNode(Node):
    def __init__(self, *flags: str) -> None:
        super().__init__(*flags)
        with Path(self.dir, "clock").open("w+b") as file:
            file.truncate(3 * 8)
            self._control = memoryview(mmap.mmap(file.fileno(), 0)).cast("q")
        self.prefix = ["env", f"FROZEN_CLOCK={file.name}"]

    def freeze_stamps(self) -> None:
        """From now on only advance() moves the cluster's time and date. Timers go on, so settle() works."""
        self._control[ARE_STAMPS_FROZEN] = 1

    @contextlib.contextmanager
    def frozen(self) -> Iterator[None]:
        """Only step() moves the node's clocks: no timer fires and nothing times out in between."""
        self._control[IS_CLOCK_FROZEN] = 1
        try:
            yield
        finally:
            self._control[IS_CLOCK_FROZEN] = 0

    def step(self, ms: int) -> None:
        self._control[STEPPED_MS] += ms

    def within(self, ms: int, what: str, condition: Callable[[], object]) -> None:
        """Fails unless the condition becomes true before more than `ms` have passed on the frozen clock.

        One timer may start the next, so time passes in steps. Each gives the node twice as much real time as the last.
        """
        for step in range(STEPS):
            self.step(ms // STEPS)
            with contextlib.suppress(WaitTimeout):
                wait(what, condition, 0.05 * 2 ** step)
                return
        raise WaitTimeout(f"not within {ms} ms of the node's time: {what}")
