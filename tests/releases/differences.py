"""Reads the list of expected differences, and makes its edits in a release's tests."""
import tomllib
from dataclasses import dataclass
from pathlib import Path

KINDS = ("corrected", "reworded", "internals", "changed")


class ListError(Exception):
    """A list does not fit the release."""


def suite_files(tree: Path) -> dict[str, Path]:
    """Maps each suite to its path below tests/e2e."""
    folder = tree / "tests/e2e"
    return {path.name.removesuffix("_test.py"): path.relative_to(folder) for path in folder.rglob("*_test.py")}


@dataclass
class Difference:
    """An entry of differences.toml. README.md explains the fields."""
    kind: str
    reason: str
    tests: list[str]
    edits: list[list[str]]
    file: str = ""
    by_chance: bool = False
    held: bool | None = None

    def suites(self) -> set[str]:
        return {test.partition("::")[0] for test in self.tests}

    def apply(self, tree: Path) -> None:
        suite = self.tests[0].partition("::")[0]
        path = tree / (self.file or Path("tests/e2e", suite_files(tree).get(suite, f"{suite}_test.py")))
        text = path.read_text() if path.is_file() else ""
        for old, new in self.edits:
            if old not in text:
                raise ListError(f"stale entry: {path.relative_to(tree)} does not contain {old!r}")
            text = text.replace(old, new)
        path.unlink()  # it is a hard link, which other trees share
        path.write_text(text)


def read_differences(path: Path, held: bool) -> list[Difference]:
    try:
        entries = [Difference(**entry) for entry in tomllib.loads(path.read_text()).get("difference", [])]
    except (OSError, TypeError, tomllib.TOMLDecodeError) as error:
        raise ListError(f"{path}: {error}") from error
    for entry in entries:
        if entry.kind not in KINDS or not (entry.reason and entry.tests and entry.edits):
            raise ListError(f"{path}: an entry needs a reason, tests, edits, and a kind of {KINDS}: {entry}")
    return [entry for entry in entries if entry.held in (None, held)]
