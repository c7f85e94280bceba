"""Remembers the files that passed a linter, so that one is checked again only if its inputs have changed."""
import functools
import hashlib
import os
import re
import subprocess
from pathlib import Path

INCLUDE = re.compile(rb'^\s*#\s*include\s*["<]([^">]+)[">]', re.M)


def cache_folder() -> Path:
    """All checkouts share it."""
    return Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "belfry/lint")


@functools.cache
def _linter(name: str) -> bytes:
    """Its version, its rules and its command line."""
    inputs = [subprocess.check_output([name, "--version"]), Path("." + name).read_bytes(),
              Path(__file__).with_name("linters.py").read_bytes()]
    return hashlib.sha256(b"".join(inputs)).digest()


@functools.cache
def _read(path: str) -> tuple[bytes, list[str]]:
    """Returns the file's digest, and the project's files that it includes."""
    text = Path(path).read_bytes()
    candidates = (os.path.normpath(os.path.join(folder, os.fsdecode(name)))
                  for name in INCLUDE.findall(text) for folder in (".", os.path.dirname(path)))
    return hashlib.sha256(os.fsencode(path) + b"\0" + text).digest(), list(filter(os.path.isfile, candidates))


def stamp(linter: str, path: str) -> Path:
    """The file that exists if `path` has passed as it is now. Only clang-tidy also reads its headers."""
    digests: dict[str, bytes] = {}
    pending = [path]
    while pending:
        if (current := pending.pop()) not in digests:
            digests[current], included = _read(current)
            pending += included if linter == "clang-tidy" else []
    return cache_folder() / hashlib.sha256(_linter(linter) + b"".join(digests.values())).hexdigest()
