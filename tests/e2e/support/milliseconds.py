"""Separates writes that a test expects to get different times."""
import os
import time


def next_millisecond() -> None:
    """Returns once a node's time has moved on, also with COARSE_TIME_MS (tests/hooks/coarse_time.c).

    Lists are ordered by id, and the ids that different partitions make in the same millisecond have no order. This is
    enough for one node; the clocks of a cluster's nodes can differ by more.
    """
    time.sleep((int(os.environ.get("COARSE_TIME_MS", 1)) + 1) / 1000)
