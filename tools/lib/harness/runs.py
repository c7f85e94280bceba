"""One run of a node's process, and whether it went as its owner asked.

A cluster survives the loss of a node, so a crash need not fail any request. Each run therefore knows the exit statuses
that were asked for. Any other status is a fault, and so is a log line that only a bug can cause.
"""
import dataclasses
import re
import signal
import subprocess
from collections.abc import Sequence

CRASH_STATUSES = {-signal.SIGABRT, -signal.SIGSEGV, -signal.SIGBUS, -signal.SIGILL, -signal.SIGFPE}
# Signals that ask a node to end, and the exit status that follows.
STATUS_AFTER: dict[int, int] = {signal.SIGTERM: 0, signal.SIGINT: 0, signal.SIGKILL: -signal.SIGKILL}

# Child processes write to the node's log too, in plain text. No pattern matches users' text inside a JSON line.
_INTERNAL_ERROR = re.compile(
    rb'^(?!\{).*CHECK failed.*|^.*"msg":"(?:fatal internal error|internal error in a \w+)".*', re.M)
_SANITIZER = re.compile(rb"^(?!\{).*(?:(?:ERROR|WARNING|FATAL): \w+Sanitizer: |: runtime error: )", re.M)
_CLUES = (b"CHECK failed", b"internal error", b"Sanitizer", b"runtime error")  # much faster than the patterns
_EXCERPT_BYTES = 3000


def faults_in_log(text: bytes, expected_causes: Sequence[bytes] = ()) -> list[str]:
    """Describes the first sanitizer report, and the first internal error without an expected cause."""
    if not any(clue in text for clue in _CLUES):
        return []
    errors = (line for line in _INTERNAL_ERROR.finditer(text) if not any(cause in line[0] for cause in expected_causes))
    first = {"a sanitizer report": _SANITIZER.search(text), "an internal error": next(errors, None)}
    return [f"{fault}\n{text[line.start():][:_EXCERPT_BYTES].decode(errors='replace')}"
            for fault, line in first.items() if line]


@dataclasses.dataclass(eq=False)
class Run:
    command: list[str]
    process: subprocess.Popen[bytes]
    log_path: str
    log_offset: int  # of the first line that has not been checked
    expected_statuses: set[int] = dataclasses.field(default_factory=set)
    expected_causes: list[bytes] = dataclasses.field(default_factory=list)
    is_over: bool = False  # it has ended, and all its faults have been taken

    def expect_crash(self, cause: bytes) -> None:
        self.expected_statuses |= CRASH_STATUSES
        self.expected_causes.append(cause)

    def take_faults(self) -> list[str]:
        """Returns the faults since the last call."""
        if self.is_over:
            return []
        status = self.process.poll()  # first, so that the log has all that an ended process wrote
        self.is_over = status is not None
        text = self._read_new_lines()
        faults = faults_in_log(text, self.expected_causes)
        if self.is_over and status not in self.expected_statuses:
            tail = "" if faults else text[-_EXCERPT_BYTES:].decode(errors="replace")
            faults.append(f"unexpected exit status {status}\n{tail}")
        return [f"{self.log_path}: {fault}" for fault in faults]

    def _read_new_lines(self) -> bytes:
        try:
            with open(self.log_path, "rb") as log:
                log.seek(self.log_offset)
                text = log.read()
        except FileNotFoundError:
            return b""
        if not self.is_over:
            text = text[:text.rfind(b"\n") + 1]
        self.log_offset += len(text)
        return text
