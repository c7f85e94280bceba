"""Measures rows in rounds, and saves the results after each row."""
import argparse
import concurrent.futures
import contextlib
import dataclasses
import math
import os
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from core import GIB, Failed, programs, progress, results
from core.belfry import DATED_ACCOUNTS, KEY_LIFETIME_S, Belfry
from core.partners import Partners
from core.results import BASELINE, BELFRY, Measured, short
from core.trial import Order, Pool, Row, System, Trial

FAILURES_MAX = 2  # of a system in a row; then its other rounds are skipped
FREE_GIB_MIN = 2


def free_gib() -> float:
    return shutil.disk_usage(tempfile.gettempdir()).free / GIB


def processor_ticks() -> tuple[int, int]:
    """Returns the stolen ones, and all."""
    ticks = [int(word) for word in Path("/proc/stat").read_text().split()[1:9]]
    return ticks[-1], sum(ticks)


def setting(options: argparse.Namespace) -> str:
    processor = re.search(r"^model name\s*: (.*)$", Path("/proc/cpuinfo").read_text(), re.M)
    parts = [time.strftime("%Y-%m-%d"), f"{os.cpu_count()} cores" + (f" ({processor[1]})" if processor else ""),
             options.share and f"{options.share:g} of a core for each server",
             options.disk and "{} writes and {} MB a second for each server".format(*options.disk),
             options.neighbour and "beside a noisy neighbour", not options.wrap and "with a log that has not wrapped",
             options.age_seconds < KEY_LIFETIME_S and "before keys expire",
             options.dated_accounts != DATED_ACCOUNTS and f"with dated reminders in {options.dated_accounts} accounts",
             options.flags and f"with `{shlex.join(options.flags)}`"]
    return ", ".join(str(part) for part in parts if part)


@contextlib.contextmanager
def noisy_neighbour() -> Iterator[None]:
    """Keeps a core busy, and writes and syncs 32 MiB each second."""
    script = "while :; do :; done & while sleep 1; do dd if=/dev/zero of=file bs=1M count=32 conv=fsync; done"
    with (tempfile.TemporaryDirectory(prefix="belfry-bench-") as folder,
          subprocess.Popen(["sh", "-c", script], cwd=folder, stderr=subprocess.DEVNULL, process_group=0) as process):
        try:
            yield
        finally:
            os.killpg(process.pid, signal.SIGKILL)


class Session:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options, self.pool, self.began = options, Pool(), time.monotonic()
        self.samples: dict[tuple[str, str], list[float]] = {}  # of this row, by figure and system
        self.binaries = [System(name, programs.version_of(binary), binary)
                         for name, binary in ((BELFRY, options.binary), (BASELINE, options.against)) if binary]

    def systems(self, row: Row) -> list[System]:
        def is_wanted(name: str) -> bool:
            return not self.options.systems or name.split()[-1].lower() in self.options.systems
        systems = list(self.binaries) if is_wanted(BELFRY) else []
        for peer in (peer for peer in row.peers if is_wanted(peer.name)):
            if peer.is_installed():
                systems.append(System(peer.name, peer.version(), peer=peer))
            else:
                progress(f"  {peer.name} is left out: tools/deps --bench installs it")
        return systems

    def size(self, row: Row, system: System) -> tuple[int, int]:
        """Returns the rounds and their seconds."""
        rounds, seconds = self.options.rounds or row.rounds, row.seconds and (self.options.seconds or row.seconds)
        if system.peer:
            return min(rounds, self.options.peer_rounds or rounds), min(seconds, self.options.peer_seconds or seconds)
        return rounds, seconds

    def run_round(self, row: Row, system: System, measured: Measured, partners: Partners,
                  is_warm_up: bool = False) -> bool:
        if free_gib() < FREE_GIB_MIN and any(servers.is_wrapped for servers in self.pool.servers.values()):
            raise Failed(f"less than {FREE_GIB_MIN} GiB are free in {tempfile.gettempdir()}: set TMPDIR")
        trial = Trial(self.options, system, measured.seconds[system.name], self.pool, partners, is_warm_up)
        try:
            for figure, value in row.measure(trial):
                if not math.isnan(value):
                    measured.figures.setdefault(figure, {}).setdefault(system.name, []).append(value)
                    progress(f"  {system.name:<11} {figure:<60} {short(value):>9}")
            for figure, (samples, statistic) in trial.samples.items():
                pooled = self.samples.setdefault((figure, system.name), [])
                pooled += samples
                measured.figures.setdefault(figure, {})[system.name] = [statistic(pooled)]
                measured.slices.setdefault(figure, {}).setdefault(system.name, []).append(statistic(samples))
                progress(f"  {system.name:<11} {figure:<60} {short(statistic(samples)):>9}")
            if trial.is_subject:
                measured.plot = trial.plot
                measured.shortfalls += trial.shortfalls
            for (name, _), servers in self.pool.servers.items():
                if name == system.name:
                    trial.check_health(servers)
        except (Failed, AssertionError, OSError, EOFError) as error:  # the harness asserts
            measured.failures.append(f"{row.name}, {system.name}: {error}")
            progress("  FAILED: " + measured.failures[-1])
            return False
        return True

    def run_together(self, row: Row, systems: Sequence[System], measured: Measured) -> bool:
        partners = Partners(len(systems))
        with concurrent.futures.ThreadPoolExecutor(len(systems)) as threads:
            try:
                rounds = [threads.submit(self.run_round, row, system, measured, partners) for system in systems]
                return all(done.result() for done in concurrent.futures.as_completed(rounds))
            finally:
                partners.abort()

    def run_rounds(self, row: Row, systems: Sequence[System], measured: Measured) -> None:
        for system in systems if row.warm_up_seconds else ():
            progress(f"{row.name}, warm-up")
            discarded = dataclasses.replace(measured, figures={}, slices={},
                                            seconds={system.name: row.warm_up_seconds})
            self.run_round(row, system, discarded, Partners(), is_warm_up=True)  # its failures still count
        self.samples.clear()
        failures = dict.fromkeys(systems, 0)
        for number in range(self.options.rounds or row.rounds):
            progress(f"{row.name}, round {number + 1}, at {time.monotonic() - self.began:.0f} s")
            if row.order is Order.TOGETHER and len(systems) > 1:
                if not self.run_together(row, systems, measured):
                    return
                continue
            for system in reversed(systems) if number % 2 else systems:
                if number < self.size(row, system)[0] and failures[system] < FAILURES_MAX:
                    failures[system] += not self.run_round(row, system, measured, Partners())
        if row.order is Order.CONSECUTIVE:
            self.pool.close(lambda key: key[0] == systems[0].name)

    def measure(self, workload: str, row: Row) -> Measured:
        systems = self.systems(row)
        self.pool.close(lambda key: key[0] not in [system.name for system in systems])
        if free_gib() < self.options.free_gib:
            self.pool.close()
            os.sync()
        measured = Measured(workload, setting(self.options), {system.name: system.version for system in systems},
                            {system.name: self.size(row, system)[1] for system in systems},
                            setups={system.name: (system.peer or Belfry).setup() for system in systems},
                            command=self.options.commands.get(workload, ""),
                            workload_rows=self.options.workload_rows.get(workload, []))
        stolen_before, before = processor_ticks()
        for group in [[system] for system in systems] if row.order is Order.CONSECUTIVE else [systems]:
            self.run_rounds(row, group, measured)
        stolen, ticks = processor_ticks()
        measured.steal_percent = 100 * (stolen - stolen_before) / max(ticks - before, 1)
        return measured

    def is_current(self, row: Measured | None) -> bool:
        return row is not None and not row.failures and row.versions.get(BELFRY) == self.binaries[0].version

    def run(self, rows: Sequence[tuple[str, Row]]) -> list[Measured]:
        """Takes each row with the name of its workload."""
        stored = results.load(self.options.results)
        with contextlib.closing(self.pool), noisy_neighbour() if self.options.neighbour else contextlib.nullcontext():
            for workload, row in rows:
                if not self.options.resume or not self.is_current(stored.get(row.name)):
                    stored[row.name] = self.measure(workload, row)
                    results.save(self.options.results, stored)
                    self.pool.close_unused()
        return [stored[row.name] for _, row in rows]
