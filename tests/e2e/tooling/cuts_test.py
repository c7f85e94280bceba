"""`harness.cuts` counts no command that a node writes by itself, which would move a test's cut by chance."""
import contextlib

import pytest

from harness import Node
from harness.cuts import Cutter
from harness.hooks import advance, settle


@pytest.mark.needs("time")
@pytest.mark.real_time("it preloads a library that interrupts requests")
def test_only_the_commands_of_requests_are_counted():
    with contextlib.closing(Node("--partitions", "2", "--workers", "1")) as node:
        cutter = Cutter(node)
        with cutter.holding():
            node.start()
            for seconds in 1, 60, 3600, 8 * 86400:
                advance(node, seconds=seconds)
                settle(node)
            node.kill()
            settle(node.start())
            assert cutter.commands() == []
            node.signup("ada")
            assert cutter.commands()
