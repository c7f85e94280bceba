"""Builds, finds and runs the programs that benchmarks need."""
import os
import re
import shutil
import subprocess

from core import ROOT, Failed, progress


def run(*command: str, stdin: str = "") -> str:
    """Returns the command's output."""
    if not shutil.which(command[0]):
        raise Failed(f"{command[0]} is missing: run tools/deps --bench")
    done = subprocess.run(command, input=stdin, capture_output=True, text=True)
    if done.returncode != 0:
        raise Failed(f"{os.path.basename(command[0])}: {(done.stderr or done.stdout).strip()}")
    return done.stdout


def build(*targets: str) -> None:
    """Builds them with optimisation, in build/."""
    subprocess.run(["tools/deps"], check=True, cwd=ROOT)
    for words in ["--preset", "release"], ["--build", "build", "-j", str(os.cpu_count()), "--target", *targets]:
        subprocess.run(["cmake", *words], check=True, cwd=ROOT, stdout=subprocess.DEVNULL)


def built(name: str, binary: str) -> str:
    """Returns the path of a program of bench/: beside that belfry binary, or in build/."""
    for folder in os.path.dirname(binary), ROOT / "build":
        if os.access(f"{folder}/{name}", os.X_OK):
            return f"{folder}/{name}"
    raise Failed(f"{name} is missing: run cmake --build build --target {name}")


def binary_of(path_or_commit: str) -> str:
    if os.path.isfile(path_or_commit) and os.access(path_or_commit, os.X_OK):
        return os.path.abspath(path_or_commit)
    progress(f"building {path_or_commit}, unless it is cached")
    return run(str(ROOT / "tools/release-binary"), "--optimised", path_or_commit).strip()


def version_of(binary: str) -> str:
    """The release, and the commit if the binary knows it."""
    found = re.match(r"belfry (\S+)(?: \(commit ([0-9a-f]{7,8})[0-9a-f]*([^,)]*))?", run(binary, "version"))
    if not found:
        raise Failed(f"{binary} is not belfry")
    return f"{found[1]} ({found[2]}{found[3]})" if found[2] else found[1]
