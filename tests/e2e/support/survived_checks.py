"""A node survives a failed CHECK in a query, and a test may tolerate the 500. This fails the suite all the same."""
import contextlib
from collections.abc import Iterator

import pytest

import harness.node

MESSAGE, PLANTED = b'"msg":"internal error in a query"', b"hooks/fault.c"


@pytest.fixture(scope="module", autouse=True)
def no_survived_checks() -> Iterator[None]:
    lines: list[bytes] = []

    def search(path: str) -> None:
        with contextlib.suppress(FileNotFoundError), open(path, "rb") as log:
            lines.extend(line for line in log if MESSAGE in line and PLANTED not in line)
    harness.node.before_log_deleted.append(search)
    yield
    harness.node.before_log_deleted.remove(search)
    assert not lines, lines[0]
