"""A pytest plugin that appends each test's CPU time and duration to the file that TEST_TIMES_LOG names.

The CPU time includes all child processes, running or ended. tools/lib/testing/report-times sums the file into
times.tsv, by which later runs start their longest suites first.
"""
import contextlib
import csv
import os
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from harness import processes

LOG = os.environ.get("TEST_TIMES_LOG")
RECORD = Path(__file__).resolve().parents[1] / "times.tsv"


def recorded_durations() -> dict[str, float]:
    """Maps each suite to its duration in this step. Without that record, it gets its longest in another."""
    with RECORD.open() as file:
        rows = sorted(csv.DictReader(file, delimiter="\t"), key=lambda row: float(row["duration_s"]))
    own = [row for row in rows if LOG and row["step"] == Path(LOG).stem]
    return {row["suite"]: float(row["duration_s"]) for row in rows + own}


def _tree_cpu_seconds(pid: int) -> float:
    total = 0.0
    with contextlib.suppress(OSError):  # it has just ended, and counts for its parent
        total = processes.cpu_seconds(pid, ended=True)
        for task in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(OSError), open(f"/proc/{pid}/task/{task}/children", "rb", 0) as children:
                total += sum(_tree_cpu_seconds(int(child)) for child in children.read().split())
    return total


def _cpu_seconds() -> float:
    """Under tools/lib/testing/isolate, process 1 inherits orphans, such as half of Chromium's processes."""
    return _tree_cpu_seconds(1 if os.getppid() == 1 else os.getpid())


@pytest.hookimpl(hookwrapper=True)  # type: ignore[misc]  # pluggy has no annotations
def pytest_runtest_protocol(item: pytest.Item) -> Iterator[None]:
    os.environ.pop("TEST_TIMES_LOG", None)  # a pytest session inside a test counts for that test
    cpu, began = _cpu_seconds(), time.monotonic()
    yield
    if LOG:
        with open(LOG, "a") as log:
            name = item.nodeid.rsplit("@", 1)[0]  # without the group that xdist appends
            log.write(f"{max(0, _cpu_seconds() - cpu):.2f}\t{time.monotonic() - began:.2f}\t{name}\n")
