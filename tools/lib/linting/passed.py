"""Remembers the C files that passed clang-tidy, so that one is checked again only if it or a header has changed."""
import functools
import hashlib
import os
import re
import subprocess
from pathlib import Path

INCLUDE = re.compile(rb'^\s*#\s*include\s*["<]([^">]+)[">]', re.M)


@functools.cache
def _linter() -> bytes:
    return subprocess.check_output(["clang-tidy", "--version"]) + Path(".clang-tidy").read_bytes()


@functools.cache
def _read(path: str) -> tuple[bytes, list[str]]:
    """Returns the file's digest, and the project's files that it includes."""
    text = Path(path).read_bytes()
    candidates = (os.path.normpath(os.path.join(folder, os.fsdecode(name)))
                  for name in INCLUDE.findall(text) for folder in (".", os.path.dirname(path)))
    return hashlib.sha256(os.fsencode(path) + b"\0" + text).digest(), list(filter(os.path.isfile, candidates))


def stamp(path: str) -> Path:
    """The file that exists if `path` has passed as it is now. All checkouts share these files."""
    digests: dict[str, bytes] = {}
    pending = [path]
    while pending:
        if (current := pending.pop()) not in digests:
            digests[current], included = _read(current)
            pending += included
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
    return cache / "belfry/lint" / hashlib.sha256(_linter() + b"".join(digests.values())).hexdigest()
