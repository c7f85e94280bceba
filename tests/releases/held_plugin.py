"""The pytest plugin of `run --held`: a suite fails if one of its nodes has left the release's version.

It counts the nodes that have reached that version, as the property `held` of the JUnit report.
"""
import os
import re
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

# For each node's log, the release whose command version the node has logged last.
releases: dict[str, str] = {}


def read_log(path: str) -> None:
    if os.path.exists(path):
        for release in re.findall(rb"all nodes support belfry (\d+\.\d+\.\d+)", Path(path).read_bytes()):
            releases[path] = release.decode()


def number(release: str) -> list[int]:
    return [int(part) for part in release.split(".")]


@pytest.fixture(scope="session", autouse=True)
def nodes_stay_held(record_testsuite_property: Callable[[str, object], None]) -> Iterator[None]:
    import harness.node  # the release's own, which is not on the path when plugins are loaded
    harness.node.before_log_deleted.append(read_log)
    yield
    for path in harness.node.open_logs:
        read_log(path)
    held = os.environ["HELD_RELEASE"]
    record_testsuite_property("held", list(releases.values()).count(held))
    later = [release for release in releases.values() if number(release) > number(held)]
    assert not later, f"nodes of this suite were not held at {held}: {len(later)} went on to {later[0]}"
