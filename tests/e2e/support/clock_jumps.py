"""A pytest plugin that runs `belfry clock set` when this machine's wall clock has jumped, as an operator would.

A virtual machine that was paused steps its wall clock. Running clusters follow no jump, but tests take their due dates
and one-time codes from that clock, so every later test on a shared cluster would fail. The invariant: a node's date
differs from this machine's only for a moment, unless a test gave the node a clock of its own.
"""
import contextlib
import json
import subprocess
import threading
from time import CLOCK_BOOTTIME, CLOCK_REALTIME, clock_gettime, sleep

import harness.node
from harness.cli import belfry
from harness.runs import Run

POLL_S = 0.1
JUMP_MIN_S = 0.1
TRIES_MAX = 100  # for each node; its peers' clocks may take a moment to reach it, or it may still be starting
OWN_CLOCKS = ("WALL_FILE=", "FAKETIME")

_runs: dict[str, Run] = {}  # the latest of each open node, by the path of its log


def _remember(run: Run) -> None:
    if "--data" in run.command and not any(str(word).startswith(OWN_CLOCKS) for word in run.command):
        _runs[run.log_path] = run
    else:
        _forget(run.log_path)


def _forget(log_path: str) -> None:
    _runs.pop(log_path, None)


def _boot_date_s() -> float:
    """Only a jump changes it. A reading that was interrupted is repeated."""
    while True:
        before, wall, after = map(clock_gettime, (CLOCK_BOOTTIME, CLOCK_REALTIME, CLOCK_BOOTTIME))
        if after - before < JUMP_MIN_S / 10:
            return wall - after


def _correct(run: Run) -> bool:
    """Returns whether the node's date was right already."""
    data = run.command[run.command.index("--data") + 1]
    with contextlib.suppress(subprocess.TimeoutExpired):
        shown = belfry("clock", "--data", data, "-o", "json", timeout=1)
        clocks = json.loads(shown.stdout)["nodes"] if shown.returncode == 0 else []
        if clocks and all(abs(clock["ahead_ms"]) < JUMP_MIN_S * 1000 for clock in clocks):
            return True
        belfry("clock", "set", "--data", data, timeout=1)
    return False


def _watch() -> None:
    known_s = _boot_date_s()
    tries_left: dict[str, int] = {}
    while True:
        sleep(POLL_S)
        if abs(_boot_date_s() - known_s) > JUMP_MIN_S:
            known_s, tries_left = _boot_date_s(), dict.fromkeys(list(_runs), TRIES_MAX)
        for log_path, left in list(tries_left.items()):
            run = _runs.get(log_path)
            if run and run.process.returncode is not None:
                continue  # it keeps its date until it is started again
            tries_left[log_path] = left - 1
            if not run or left == 0 or _correct(run):
                del tries_left[log_path]


def pytest_configure() -> None:
    harness.node.after_launch.append(_remember)
    harness.node.before_log_deleted.append(_forget)
    threading.Thread(target=_watch, daemon=True).start()
