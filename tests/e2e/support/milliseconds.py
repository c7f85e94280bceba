"""Separates writes that a test expects to get different times."""
import os
import time


def next_millisecond() -> None:
    """Returns once a node's time has moved on, also with COARSE_TIME_MS (tests/hooks/coarse_time.c).

    Lists are ordered by id or by time. Neither orders the ids that different partitions make in the same millisecond.
    """
    time.sleep((int(os.environ.get("COARSE_TIME_MS", 1)) + 1) / 1000)
