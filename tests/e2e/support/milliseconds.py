"""Gives each of a test's writes a millisecond of its own.

Lists are ordered by id, and the ids that different partitions make in the same millisecond have no order. So a test
that expects the order of its writes would fail by chance on a fast machine. This is enough for one node; the clocks of
a cluster's nodes can differ by more."""
import contextlib
import functools
import os
import threading
import time
from collections.abc import Iterator
from typing import Any

_is_enabled = True


def next_millisecond() -> None:
    """Returns once a node's time has moved on, also with COARSE_TIME_MS (tests/hooks/coarse_time.c)."""
    time.sleep((int(os.environ.get("COARSE_TIME_MS", 1)) + 1) / 1000)


def separate_writes(client_class: Any, read_method: str | None = "GET") -> None:
    """Makes the class wait after each request but a read. Other threads than the test's own are loads or races."""
    request = client_class.request

    @functools.wraps(request)
    def separated(client: Any, method: str, *arguments: Any, **options: Any) -> Any:
        response = request(client, method, *arguments, **options)
        if _is_enabled and method != read_method and threading.current_thread() is threading.main_thread():
            next_millisecond()
        return response
    client_class.request = separated


@contextlib.contextmanager
def back_to_back() -> Iterator[None]:
    """For a load, and for a test of what the very next request sees. It is also a decorator."""
    global _is_enabled
    before, _is_enabled = _is_enabled, False
    try:
        yield
    finally:
        _is_enabled = before
