"""What tools/up prints while it builds."""
import re
import subprocess

import pytest

from harness.settings import ROOT

pytestmark = pytest.mark.real_time("it runs shell scripts")
CMAKE = """[ "$1" = --build ] || exit 0
echo '[100%] Re-checking globbed directories...'
seq -f '[%3g%%] Building C object' 0 35
echo 'error: no space'
exit 1"""


def test_each_tenth_is_shown_once_and_then_the_error(tmp_path):
    tools = tmp_path / "tools"
    tools.mkdir()
    (tools / "up").symlink_to(ROOT / "tools/up")
    for name, script in {"deps": "", "cmake": CMAKE}.items():
        (tools / name).write_text(f"#!/bin/sh\n{script}\n")
        (tools / name).chmod(0o755)
    done = subprocess.run([tools / "up"], env={"PATH": f"{tools}:/usr/bin"}, capture_output=True, text=True)
    assert re.findall(r"(\d+) % after \d+ s\n", done.stdout) == ["10", "20", "30"]
    assert done.returncode == 1 and done.stdout.endswith("error: no space\n")
