"""`tools/simulate --pytest` runs the suites of clusters in virtual time (tests/README.md).

Each test gets a process and a simulation of its own, seeded by SEED and its name. Selectors are those of markers.py.
"""
import contextlib
import faulthandler
import functools
import os
import pickle
import select
import signal
import subprocess
import tempfile
import time
import traceback
import zlib
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NoReturn

import pytest
from _pytest.runner import runtestprotocol

import openapi
from harness import settings
from rig.simulation import launcher, loopback, world

ENABLED = world.is_preloaded()
LIMIT_S = float(os.environ.get("SIMULATION_LIMIT_S", 240))  # of real time, for one simulation

SUITES = """
    cluster copied_directory departure empty_nodes event_route_failover full_node gateway_linearizable halt heal health
    layout_views outbox_rounds placement promptness queue_cluster remote_files removals replacing replica_check
    replica_drop replica_space revocation rotation round_trips sharding slow_nodes snapshot_install unflushed
    long_restart
    follower_delivery fork_reports idle_nodes silent_failures planned_restart planned_restore start_order
    lists_model schedule_crowds start_without_quorum stream_outages stream_progress wakeups webhook_progress""".split()

# The tests of these suites that stay on real sockets, by reason.
LEFT_OUT: dict[str, str] = {
    "they need the real kernel: its socket statistics, UDP, or the times of files": """
        cluster.Starts.test_after_a_node_comes_back remote_files.test_a_voice_call
        remote_files.test_files_survive_a_move""",
    "they mount file systems": "placement.test_small_disks planned_restore.test_small_disks",
    "they run a browser or faketime": """
        layout_views.test_every_node_shows heal.Heal.test_node_whose_clock""",
}

# The tests of such a suite share a cluster, and so one simulation.
SHARING = "follower_delivery remote_files replica_space round_trips wakeups".split()

_reports: dict[str, list[Any]] = {}  # serialized, by test


def install() -> None:
    """Nothing changes until a test's process is forked."""


def _run_test(item: pytest.Item, following: pytest.Item | None) -> list[Any]:
    reports = runtestprotocol(item, log=False, nextitem=following)
    for report in reports:
        if report.when == "call" or report.failed:
            report.sections.append(("digest", world.digest()))  # -rP prints it
    return [item.config.hook.pytest_report_to_serializable(config=item.config, report=report) for report in reports]


def _drive(items: list[pytest.Item], folder: Path) -> NoReturn:
    """Runs in the forked process, and leaves the tests' reports in the folder."""
    try:
        os.setpgid(0, 0)
        os.chdir(folder)
        faulthandler.register(signal.SIGUSR1, os.open("stacks", os.O_WRONLY | os.O_CREAT, 0o600))
        launcher.pin_to_core(0, launcher.current_core())
        loopback.begin(zlib.crc32(f"{os.environ['SEED']} {items[0].nodeid}".encode()))
        world.make_clock_reads_free()
        reports = {item.nodeid: _run_test(item, following) for item, following in zip(items, [*items[1:], None])}
        (folder / "reports").write_bytes(pickle.dumps(reports))
    except BaseException:
        (folder / "error").write_text(traceback.format_exc())
    finally:
        os._exit(0)


@functools.cache
def _load_descriptions() -> None:
    """Another process asks a real node. What that leaves in this one, such as imported modules, would make the seed
    give another run than when the description is already stored."""
    binaries = list(filter(os.path.exists, (settings.BINARY, settings.BINARY + "_hooks")))
    pid = os.fork()
    if pid == 0:
        try:
            os.environ["LD_PRELOAD"] = ""
            for binary in binaries:
                openapi.of_binary(binary)
        finally:
            os._exit(0)
    os.waitpid(pid, 0)
    for binary in binaries:
        openapi.of_binary(binary)


@contextlib.contextmanager
def _driver(items: list[pytest.Item], folder: Path) -> Iterator[int]:
    _load_descriptions()
    pid = os.fork()
    if pid == 0:
        _drive(items, folder)
    try:
        yield pid
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(pid, signal.SIGKILL)


def _has_exited(pid: int, timeout: float) -> bool:
    with open(os.pidfd_open(pid)) as handle:
        return bool(select.select([handle], [], [], timeout)[0])


def _describe_hang(pid: int, folder: Path) -> str:
    """Tells an endless loop in virtual time from a blocking call that the library does not intercept."""
    switches = launcher.read_switches(folder)
    _has_exited(pid, 1)
    state = "no thread runs" if switches == launcher.read_switches(folder) else "virtual time still advances"
    threads = subprocess.run(["ps", "-eLo", "pgid,pid,tid,stat,wchan:20,comm"], capture_output=True, text=True,
                             env={"PATH": os.defpath}).stdout.splitlines()
    unusual = [line for line in threads if line.split()[0] == str(pid) and "futex" not in line]
    os.kill(pid, signal.SIGUSR1)
    _has_exited(pid, 1)
    return "\n".join([(folder / "stacks").read_text(), *unusual, f"no result after {LIMIT_S:g} s: {state}"])


def _simulate(items: list[pytest.Item]) -> None:
    with tempfile.TemporaryDirectory(prefix="belfry-simulation-", dir=launcher.MEMORY) as name:
        folder = Path(name)
        with _driver(items, folder) as pid:
            if not _has_exited(pid, LIMIT_S):
                pytest.fail(_describe_hang(pid, folder), pytrace=False)
            status = os.waitpid(pid, 0)[1]
        if not (folder / "reports").exists():
            error = folder / "error"
            pytest.fail(error.read_text() if error.exists() else f"the simulation has ended with status {status}")
        _reports.update(pickle.loads((folder / "reports").read_bytes()))


def run(item: pytest.Item, suite: str) -> None:
    """Replaces pytest's protocol for one test. Durations are reported in real time."""
    hook, began = item.ihook, time.monotonic()
    hook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
    together = [other for other in item.session.items if other.path == item.path] if suite in SHARING else [item]
    call = pytest.CallInfo.from_call(lambda: None if item.nodeid in _reports else _simulate(together), "call")
    reports = [item.config.hook.pytest_report_from_serializable(config=item.config, data=data)
               for data in _reports.pop(item.nodeid, [])] or [pytest.TestReport.from_item_and_call(item, call)]
    for report in reports:
        report.duration = time.monotonic() - began if report.when == "call" else 0
        if report.failed:
            report.sections.append(("replay", f"SEED={os.environ['SEED']} tools/simulate --binary {settings.BINARY} "
                                              f"--pytest {item.path}{'' if suite in SHARING else ' -k ' + item.name}"))
        hook.pytest_runtest_logreport(report=report)
    hook.pytest_runtest_logfinish(nodeid=item.nodeid, location=item.location)
