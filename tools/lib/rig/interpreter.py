"""Finds a Python that is new enough for the drill. This file must load in older ones too."""
import os
import shutil
import subprocess
import sys

MINOR_MIN, MINOR_MAX = 10, 20


def require_supported_python() -> None:
    """Call it before importing the rig. On RHEL 9, python3 stays 3.9, and a newer one has a name like python3.11."""
    minor = sys.version_info[1]
    if minor >= MINOR_MIN:
        return
    for newer in range(MINOR_MIN, MINOR_MAX + 1):
        program = shutil.which(f"python3.{newer}")
        # pyenv has these names also for versions that it refuses to run.
        if program and subprocess.run([program, "--version"], capture_output=True).returncode == 0:
            os.execv(program, [program, "-BES", *sys.argv])  # the switches of node/local/drill.c
    print(f"belfry: the drill needs Python 3.{MINOR_MIN} or later, not 3.{minor}: install a package such as python3.11",
          file=sys.stderr)
    sys.exit(2)
