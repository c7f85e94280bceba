"""A pytest plugin: a test fails if a node ends unasked, logs an internal error, or gets a sanitizer report.

harness/runs.py has the rule. It is applied to every node after each phase of each test, so the crash of a shared node
fails the test that caused it. A test that wants such an end calls `node.expect_exit()` or `node.expect_crash()`.
"""
import os
import threading
from collections.abc import Generator
from typing import Any

import pytest

import harness.node
from harness.runs import Run
from planted_faults import expect_planted_end

SANITIZER_STATUS = 86  # the default is 1, which a test would take for an ordinary failure of a command

_runs: list[Run] = []
_faults: list[str] = []
_lock = threading.Lock()  # tests start and close nodes in threads


def _collect(log_path: str | None = None) -> None:
    with _lock:
        runs = [run for run in _runs if log_path in (None, run.log_path)]
        for run in runs:
            _runs.remove(run)
    for run in runs:
        _faults.extend(run.take_faults())
        if not run.is_over:
            _runs.append(run)


def pytest_configure() -> None:
    for name in ("ASAN_OPTIONS", "UBSAN_OPTIONS"):
        os.environ[name] = f"exitcode={SANITIZER_STATUS}:{os.environ.get(name, '')}"
    harness.node.before_launch.append(_collect)
    harness.node.after_launch.extend([expect_planted_end, _runs.append])
    harness.node.before_log_deleted.append(_collect)


@pytest.hookimpl(hookwrapper=True)  # type: ignore[misc]  # pluggy has no annotations
def pytest_runtest_makereport() -> Generator[None, Any, None]:
    report = (yield).get_result()
    _collect()
    text = "\n".join(_faults)
    _faults.clear()
    if text and report.failed:
        report.sections.append(("faults of nodes", text))
    elif text:
        report.outcome, report.longrepr = "failed", text
