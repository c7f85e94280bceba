"""The drill on systems with an older Python: Ubuntu 22.04 has 3.10, and RHEL 9 has 3.9 beside optional newer ones."""
import os
import signal
import subprocess
import sys

import pytest

from harness import settings
from rig.real import attached

pytestmark = [pytest.mark.release, pytest.mark.disk]  # /dev/shm may forbid code
COMMANDS = {"tools/drill": [settings.ROOT / "tools/drill"],
            "belfry drill": [settings.ROOT / "tools/lib/belfry_drill.py", settings.BINARY]}
AS_VERSION = """
import os, runpy, sys
sys.version_info, sys.argv = (3, int(sys.argv[1]), 0), sys.argv[2:]
sys.path.insert(0, os.path.dirname(sys.argv[0]))
runpy.run_path(sys.argv[0], run_name="__main__")
"""


@pytest.mark.parametrize("name", COMMANDS)
def test_it_takes_python_3_10_or_finds_a_newer_one(tmp_path, name):
    def run(minor):
        return subprocess.run([sys.executable, "-Bc", AS_VERSION, str(minor), *COMMANDS[name], "--help"],
                              env={"PATH": str(tmp_path)}, capture_output=True, text=True)

    assert run(10).stdout.startswith(f"usage: {name}")
    (tmp_path / "python3.11").symlink_to("/bin/false")  # like a shim of pyenv for a version that is not selected
    refused = run(9)
    assert refused.returncode == 2 and "needs Python 3.10 or later, not 3.9" in refused.stderr
    (tmp_path / "python3.12").symlink_to(sys.executable)
    assert run(9).stdout.startswith(f"usage: {name}")


def test_it_kills_a_process_without_the_functions_that_condas_python_lacks(monkeypatch):
    monkeypatch.delattr(os, "pidfd_open")
    monkeypatch.delattr(signal, "pidfd_send_signal")
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process:
        assert attached.signal_and_wait(process.pid, signal.SIGKILL)
        assert process.poll() == -signal.SIGKILL


@pytest.mark.soak
@pytest.mark.needs("mypy")
def test_it_uses_nothing_that_python_3_10_lacks():
    subprocess.run(["mypy", "--python-version=3.10", f"--cache-dir={os.devnull}", "tools/drill",
                    "tools/lib/belfry_drill.py"], cwd=settings.ROOT, check=True)
