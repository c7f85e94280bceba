"""Bounded waiting for a condition."""
import time
from collections.abc import Callable
from typing import TypeVar

from harness import settings

T = TypeVar("T")


class WaitTimeout(AssertionError):
    """A condition did not become true in time."""


def wait(what: str, condition: Callable[[], T | None], timeout: float = 20, interval: float = 0.01,
         diagnose: Callable[[], str] | None = None) -> T:
    """Polls until the condition returns a true value, and returns that value. `diagnose` adds to the error."""
    seconds = timeout * settings.SLOW
    began = time.monotonic()
    deadline = began + seconds
    while True:
        expired = time.monotonic() > deadline  # read first, so that a stalled caller still gets a last poll
        result = condition()
        if result:
            return result
        if expired:
            details = "\n" + diagnose() if diagnose else ""
            raise WaitTimeout(f"timed out after {seconds:g} s waiting for: {what}{details}")
        time.sleep(max(interval, min((time.monotonic() - began) / 10, settings.MAX_POLL_INTERVAL)))
