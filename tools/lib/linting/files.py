"""Lists the files of the working tree and detects their languages."""
import os
import re
import subprocess

from linting import LintError

EXTENSIONS = {".c": "c", ".h": "c", ".py": "python", ".js": "javascript", ".mjs": "javascript", ".cjs": "javascript",
              ".sh": "shell", ".bash": "shell"}
INTERPRETERS = {b"python": "python", b"node": "javascript", b"sh": "shell", b"bash": "shell", b"dash": "shell"}


def git(*arguments: str) -> str:
    done = subprocess.run(["git", *arguments], capture_output=True, text=True, errors="surrogateescape")
    if done.returncode != 0:
        raise LintError(f"git {' '.join(arguments)}: {done.stderr.strip()}")
    return done.stdout


def list_files() -> list[str]:
    """Returns the regular files that git tracks or would track."""
    listed = set(git("ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0"))
    return sorted(path for path in listed if os.path.isfile(path) and not os.path.islink(path))


def select(present: list[str], paths: list[str]) -> list[str]:
    """Returns the files that are one of `paths` or lie below one."""
    selected: set[str] = set()
    for wanted in paths:
        matches = [path for path in present if wanted in (".", path) or path.startswith(wanted + "/")]
        if not matches:
            raise LintError(f"{wanted}: no such file in the repository, or git ignores it")
        selected.update(matches)
    return sorted(selected)


def language(path: str) -> str | None:
    """Returns the language by the file's extension, or else by its shebang line."""
    extension = os.path.splitext(path)[1]
    if extension in EXTENSIONS:
        return EXTENSIONS[extension]
    with open(path, "rb") as file:
        shebang = re.match(rb"#! *(?:\S*/env +(?:-\S+ +)*)?(?:\S*/)?([a-z]+)", file.readline(256))
    return INTERPRETERS.get(shebang[1]) if shebang else None


def is_python_test(path: str) -> bool:
    return path.startswith("tests/") or path.endswith("_test.py")
