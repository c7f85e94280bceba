"""A pytest plugin that ends a run with one line for each failure, which always has the reason.

pytest's own summary drops a reason that does not fit the terminal, and has none for a skip that counts as a failure,
a crashed worker or a simulation that hangs. The variables that widen it would also reach the commands under test."""
from typing import Any

REASON_LENGTH_MAX = 300


def reason_of(report: Any) -> str:
    crash = getattr(report.longrepr, "reprcrash", None)
    lines = [line.strip() for line in (crash.message if crash else report.longreprtext).splitlines() if line.strip()]
    return (" ".join(lines) if crash else "".join(lines[-1:]))[:REASON_LENGTH_MAX]


def pytest_terminal_summary(terminalreporter: Any, config: Any) -> None:
    lines = [f"{outcome.upper()} {config.cwd_relative_nodeid(report.nodeid)} - {reason_of(report)}"
             for outcome in ("failed", "error") for report in terminalreporter.stats.get(outcome, [])]
    if lines:
        terminalreporter.write_sep("=", "failures and their reasons")
    for line in lines:
        terminalreporter.write_line(line)
