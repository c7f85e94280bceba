"""Runs one simulation in a folder and a process group of its own, and watches it from real time."""
import contextlib
import dataclasses
import json
import os
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Protocol

from harness import processes, settings

MEMORY = "/dev/shm"  # a tmpfs: on a disk, block counts and the order of directories differ between runs
BINARY, LIBRARY, VERDICT_FILE, REPORT_FILE = "./belfry", "./simulation_shim.so", "verdict.json", "report.log"
TRACE_FILE = "trace.log"  # the library fills it if it exists
POLL_S = 0.5
STUCK_S = 180


class Launchable(Protocol):
    """A job whose driver, a Python program, writes a Verdict to VERDICT_FILE."""

    @property
    def seed(self) -> int: ...

    @property
    def binary(self) -> str: ...

    def python_arguments(self) -> list[str]: ...

    def variables(self) -> dict[str, str]: ...


@dataclass(frozen=True)
class Job:
    """All that decides a run. Each field is an option of tools/simulate."""
    seed: int
    binary: str
    scenario: str | None
    nodes: int | None
    only: str | None
    flags: str | None
    plant: str | None
    search: str | None = None
    old_binary: str | None = None

    def replay_command(self) -> str:
        options = (f"--{name.replace('_', '-')}={value}" for name, value in dataclasses.asdict(self).items()
                   if value is not None)
        return shlex.join(["tools/simulate", *options])

    def python_arguments(self) -> list[str]:
        return ["-BSu", "-m", "rig.simulation.driver", json.dumps(dataclasses.asdict(self))]

    def variables(self) -> dict[str, str]:
        return {"BELFRY_PLANTED_BUG": self.plant} if self.plant else {}


@dataclass
class Verdict:
    digest: str
    failure: str | None
    figures: dict[str, int] = field(default_factory=dict)
    logs: str | None = None  # the folder in which they were kept
    details: dict[str, Any] = field(default_factory=dict)  # for the command that started the driver


def environment(job: Launchable) -> dict[str, str]:
    """Nothing is inherited, since a variable such as BELFRY_SLOW would change the run."""
    return {"LD_PRELOAD": LIBRARY, "PYTHONPATH": str(Path(__file__).parents[2]), "PYTHONHASHSEED": "0",
            "PYTHONUTF8": "1", "TMPDIR": ".", "TZ": "UTC", settings.JOIN_IS_COMPLETE: "1",
            "COLD_STATE": "0",  # test builds check the reads of their workers (tests/hooks/unguarded.c)
            **job.variables()}


def pin_to_core(offset: int, first: int) -> None:
    """Pins this thread and its children. A run has one thread at a time, and waking one on another core is slow."""
    cores = sorted(os.sched_getaffinity(0))
    os.sched_setaffinity(0, [cores[(cores.index(first) + offset) % len(cores)]])


def current_core() -> int:
    return int(processes.stat_fields("self")[36])


def read_switches(folder: Path) -> bytes:
    with contextlib.suppress(FileNotFoundError), open(folder / "world", "rb") as world:
        return world.read(8)
    return b""


@contextlib.contextmanager
def started(job: Launchable, folder: Path) -> Iterator[subprocess.Popen[bytes]]:
    command = [sys.executable, *job.python_arguments()]
    with open(folder / REPORT_FILE, "wb") as report:
        driver = subprocess.Popen(command, cwd=folder, env=environment(job), stdin=subprocess.DEVNULL, stdout=report,
                                  stderr=report, process_group=0)
    try:
        yield driver
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(driver.pid, signal.SIGKILL)
        driver.wait()


@dataclass
class Launcher:
    library: Path
    prints_report: bool
    keeps_all_logs: bool
    traces: bool
    cancelled: threading.Event = field(default_factory=threading.Event)

    def run(self, job: Launchable) -> Verdict:
        with tempfile.TemporaryDirectory(prefix="belfry-simulation-", dir=MEMORY) as name:
            folder = Path(name)
            (folder / BINARY).symlink_to(Path(job.binary).resolve())
            (folder / f"{BINARY}_next").symlink_to(Path(f"{job.binary}_next").resolve())
            (folder / LIBRARY).symlink_to(self.library.resolve())
            if self.traces:
                (folder / TRACE_FILE).touch()
            with started(job, folder) as driver:
                verdict = self._watch(driver, folder)
            if (verdict.failure or self.keeps_all_logs or self.traces) and not self.cancelled.is_set():
                verdict.logs = tempfile.mkdtemp(prefix=f"belfry-simulation-{job.seed}-")
                for log in folder.glob("*.log"):
                    shutil.copy(log, verdict.logs)
            return verdict

    def _watch(self, driver: subprocess.Popen[bytes], folder: Path) -> Verdict:
        switches, idle_s = b"", 0.0
        with open(folder / REPORT_FILE, errors="replace") as report:
            while driver.returncode is None and not self.cancelled.is_set():
                with contextlib.suppress(subprocess.TimeoutExpired):
                    driver.wait(POLL_S)
                if self.prints_report:
                    print(report.read(), end="", flush=True)
                before, switches = switches, read_switches(folder)
                idle_s = idle_s + POLL_S if switches == before else 0
                if idle_s > STUCK_S:
                    return Verdict("none", f"no thread switch in {STUCK_S} s: an endless loop, or a blocking call "
                                           "that tests/simulation does not intercept")
        if driver.returncode != 0:
            return Verdict("none", f"the driver has exited with status {driver.returncode}")
        return Verdict(**json.loads((folder / VERDICT_FILE).read_text()))
