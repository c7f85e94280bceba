"""Runs the shipped files of tools/packaging/ in other people's programs."""
import contextlib
import os
import signal
import subprocess
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from harness import settings

PACKAGING = settings.ROOT / "tools/packaging"


def adapted(name: str, changes: Mapping[str, object]) -> str:
    """The text of a shipped file, with the names and paths changed that an operator would change."""
    text = (PACKAGING / name).read_text()
    for old, new in changes.items():
        assert old in text, f"{name} does not contain {old}"
        text = text.replace(old, str(new))
    return text


def run(*command: object, timeout: float = 120, **options: Any) -> str:
    """Returns the output of a command that must succeed."""
    if "input" not in options:
        options["stdin"] = subprocess.DEVNULL
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=timeout * settings.SLOW,
                          **options)
    assert done.returncode == 0, f"{command}: exit status {done.returncode}\n{done.stdout}{done.stderr}"
    return str(done.stdout)


@contextlib.contextmanager
def running(log: Path, *command: object, **options: Any) -> Iterator[subprocess.Popen[bytes]]:
    """Runs a server, and ends it with its children. Prints the end of its log, which pytest shows after a failure."""
    with open(log, "ab") as output:
        process = subprocess.Popen(list(map(str, command)), stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                   process_group=0, **options)
    try:
        yield process
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()
        print(f"---- {log.name}\n{log.read_text(errors='replace')[-3000:]}")
