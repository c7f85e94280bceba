"""What tools/up prints while it builds."""
import re
import subprocess

from harness.settings import ROOT


def test_each_tenth_of_the_compilation_is_shown_once():
    lines = ["[100%] Re-checking globbed directories...", *(f"[{n:3}%] Building C object {n}.o" for n in range(36))]
    shown = subprocess.check_output([ROOT / "tools/lib/build-progress"], input="\n".join(lines) + "\n", text=True)
    assert re.findall(r"(\d+) % after \d+ s\n", shown) == ["10", "20", "30"]
