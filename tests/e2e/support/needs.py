"""What a test can declare with `pytest.mark.needs(...)`. A test without needs is in the default tier of tools/test."""
import collections
from collections.abc import Iterable, Iterator

import pytest

REASONS = {
    "root": "root, for namespaces or mounts",
    "history": "the git history, mostly for the last release",
    "browser": "Chromium",
    "simulation": "the simulation, with 1 GiB of /dev/shm",
    "time": "more time than the default tier has",
    "npm": "packages from npm",
    "conda": "an S3 server or a newer boto3 from conda-forge",
    "ipv6": "IPv6 on loopback",
}  # any other name is that of a program


def of(item: pytest.Item) -> set[str]:
    return {name for marker in item.iter_markers("needs") for name in marker.args}


def summary(items: Iterable[pytest.Item]) -> Iterator[str]:
    """A line for each need, with the count of its tests. A test counts once, under the first of its needs."""
    counts: collections.Counter[str | None] = collections.Counter()
    programs: set[str] = set()
    for needs in filter(None, map(of, items)):
        counts[next((name for name in REASONS if name in needs), None)] += 1
        programs |= needs - set(REASONS)
    for name, count in counts.most_common():
        yield f"{count:5} need {REASONS[name] if name else 'other programs: ' + ', '.join(sorted(programs))}"
