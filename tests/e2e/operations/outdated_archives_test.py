"""A release refuses static libraries of which apt has a newer version."""
import os
import subprocess

import pytest

from harness.settings import ROOT


@pytest.mark.needs("dpkg")
@pytest.mark.parametrize("candidate, error", (("1", ""), ("2", "dpkg: 1 is installed, and apt offers 2\n")))
def test_an_outdated_package_is_named(tmp_path, candidate, error):
    (tmp_path / "contained.txt").write_text("/usr/bin/dpkg\n")
    (tmp_path / "apt-cache").write_text(f'#!/bin/sh\necho "$2:\n  Installed: 1\n  Candidate: {candidate}"\n')
    (tmp_path / "apt-cache").chmod(0o755)
    done = subprocess.run([ROOT / "tools/lib/check-archives", tmp_path / "contained.txt"], text=True,
                          capture_output=True, env={"PATH": f"{tmp_path}:{os.environ['PATH']}"})
    assert (done.returncode, done.stderr) == (1 if error else 0, error)
