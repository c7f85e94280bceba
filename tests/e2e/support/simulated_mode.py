"""`tools/simulate --pytest` runs end-to-end tests in virtual time (tests/README.md).

A test in real time can fail by chance. Here a run depends only on SEED, the binary and the tests in it, so that it
repeats. Each test gets a process and a simulation of its own. A suite whose tests share a fixture gets one for all.
"""
import contextlib
import faulthandler
import functools
import importlib
import os
import pickle
import select
import shlex
import signal
import subprocess
import tempfile
import time
import traceback
import unittest
import zlib
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NoReturn

import pytest
from _pytest.runner import runtestprotocol

import needs
import openapi
from harness import settings
from rig.simulation import launcher, loopback, world

ENABLED = world.is_preloaded()
LIMIT_S = float(os.environ.get("SIMULATION_LIMIT_S", 240))  # of real time, for one test

SIMULATED_NEEDS = {"history", "simulation", "time"}
REAL_TIME_MARKERS = ("real_time", "disk", "speed", "tsan")  # only in real time does ASan see threads run in parallel
LATE_IMPORTS = ("encodings.idna", "fastjsonschema")  # which each simulation would load again
SCHEDULE_VARIABLES = ("SEED", "BELFRY_LOG_SEGMENT_MIB", "LATE_WORK_MS", "COARSE_TIME_MS")

_reports: dict[str, list[Any]] = {}  # serialized, by test
_not_run: dict[str, str] = {}  # the tests after one that ended its suite's simulation, with the name of that one


def is_simulated(item: pytest.Item) -> bool:
    if item.get_closest_marker("release") and not item.get_closest_marker("asan") and not needs.of(item):
        return False  # only the default tier runs it
    return needs.of(item) <= SIMULATED_NEEDS and not any(map(item.get_closest_marker, REAL_TIME_MARKERS))


def _shares_fixture(item: Any) -> bool:
    """pytest gives every unittest class a fixture, which does nothing unless the class has a setUpClass."""
    if item.cls and issubclass(item.cls, unittest.TestCase):
        if next(base for base in item.cls.__mro__ if "setUpClass" in vars(base)) is not unittest.TestCase:
            return True
    return any(fixture.scope != "function" and fixture.baseid and not name.startswith("_unittest_")
               for name, (*_, fixture) in item._fixtureinfo.name2fixturedefs.items())


@functools.cache
def _sharing_suites(session: pytest.Session) -> dict[Path, list[pytest.Item]]:
    suites: dict[Path, list[pytest.Item]] = {}
    for item in session.items:
        suites.setdefault(item.path, []).append(item)
    return {path: items for path, items in suites.items() if any(map(_shares_fixture, items))}


def _run_test(item: pytest.Item, following: pytest.Item | None) -> list[Any]:
    reports = runtestprotocol(item, log=False, nextitem=following)
    for report in reports:
        if report.when == "call" or report.failed:
            report.sections.append(("digest", world.digest()))  # -rP prints it
    return [item.config.hook.pytest_report_to_serializable(config=item.config, report=report) for report in reports]


def _keep_descriptors_from_nodes() -> None:
    """The caller may have left some open. A node would count them, and its own would get other numbers."""
    for number in map(int, os.listdir("/proc/self/fd")):
        with contextlib.suppress(OSError):  # that of the listing is closed by now
            os.set_inheritable(number, number <= 2)


def _drive(items: list[pytest.Item], folder: Path) -> NoReturn:
    """Runs in the forked process, and leaves each test's reports in the folder as soon as it has ended."""
    try:
        os.setsid()
        os.chdir(folder)
        _keep_descriptors_from_nodes()
        faulthandler.register(signal.SIGUSR1, os.open("stacks", os.O_WRONLY | os.O_CREAT, 0o600))
        launcher.pin_to_core(0, launcher.current_core())
        os.environ["SIMULATION_HOST_SUFFIX"] = ".example"  # without a domain, a node needs UDP to greet a mail server
        for name in ("ASAN_OPTIONS", "UBSAN_OPTIONS"):  # a report would wait for the symbolizer, which gets no turn
            os.environ[name] += ":symbolize=0"
        loopback.begin(zlib.crc32(f"{os.environ['SEED']} {items[0].nodeid}".encode()))
        world.make_clock_reads_free()
        for number, (item, following) in enumerate(zip(items, [*items[1:], None])):
            (folder / "reports" / str(number)).write_bytes(pickle.dumps(_run_test(item, following)))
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
    for module in LATE_IMPORTS:
        importlib.import_module(module)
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


def _await_end(pid: int, folder: Path) -> tuple[int, str]:
    """Returns how many tests have ended in time, and why the next one has not."""
    ended = 0
    while not _has_exited(pid, LIMIT_S):
        before, ended = ended, len(os.listdir(folder / "reports"))
        if ended == before:
            return ended, _describe_hang(pid, folder)
    status, error = os.waitpid(pid, 0)[1], folder / "error"
    cause = error.read_text() if error.exists() else f"the simulation has ended with status {status}"
    return len(os.listdir(folder / "reports")), cause


def _failed_reports(item: pytest.Item, cause: str) -> list[Any]:
    report = pytest.TestReport(item.nodeid, item.location, {}, "failed", cause, "call")
    return [item.config.hook.pytest_report_to_serializable(config=item.config, report=report)]


def _simulate(items: list[pytest.Item]) -> None:
    with tempfile.TemporaryDirectory(prefix="belfry-simulation-", dir=launcher.MEMORY) as name:
        folder = Path(name)
        (folder / "reports").mkdir()
        with _driver(items, folder) as pid:
            ended, cause = _await_end(pid, folder)
        for number, item in enumerate(items[:ended]):
            _reports[item.nodeid] = pickle.loads((folder / "reports" / str(number)).read_bytes())
    if ended < len(items):
        _reports[items[ended].nodeid] = _failed_reports(items[ended], cause)
        _not_run.update((later.nodeid, items[ended].name) for later in items[ended + 1:])


def _reports_of(item: pytest.Item, together: list[pytest.Item]) -> list[pytest.TestReport]:
    if item.nodeid not in _reports and item.nodeid not in _not_run:
        _simulate(together)
    if item.nodeid in _not_run:
        reason = str(item.path), 0, f"the suite's simulation has ended in {_not_run[item.nodeid]}"
        return [pytest.TestReport(item.nodeid, item.location, {}, "skipped", reason, "setup")]
    return [item.config.hook.pytest_report_from_serializable(config=item.config, data=data)
            for data in _reports.pop(item.nodeid)]


def _replay_command(item: pytest.Item, shares: bool) -> str:
    variables = [f"{name}={os.environ[name]}" for name in SCHEDULE_VARIABLES if name in os.environ]
    options = item.config.option
    selection = [f"{item.path}::{item.nodeid.partition('::')[2]}"]
    if shares:
        named = [os.path.abspath(word) for word in item.config.args if Path(word.split("::")[0]).resolve() == item.path]
        selection = [*(named or [str(item.path)]), "-m", options.markexpr, "-k", options.keyword]
    return shlex.join([*variables, "tools/simulate", "--binary", settings.BINARY, "--pytest", *selection])


def run(item: pytest.Item) -> None:
    """Replaces pytest's protocol for one test. Durations are reported in real time."""
    hook, began = item.ihook, time.monotonic()
    hook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
    suite = _sharing_suites(item.session).get(item.path)
    for report in _reports_of(item, suite or [item]):
        report.duration = time.monotonic() - began if report.when == "call" else 0
        if report.failed:
            report.sections.append(("replay", _replay_command(item, suite is not None)))
        hook.pytest_runtest_logreport(report=report)
    hook.pytest_runtest_logfinish(nodeid=item.nodeid, location=item.location)
