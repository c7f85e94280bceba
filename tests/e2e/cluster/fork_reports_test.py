"""In virtual time: a report of progress may linger, and one that wakes a parent may not."""
import contextlib
import time

import pytest

from forks import ForkTopic
from harness import Node

pytestmark = [pytest.mark.release, pytest.mark.needs("simulation")]


@pytest.fixture
def ada():
    with contextlib.closing(Node("--partitions", "2", "--limits", "off")) as node:
        yield node.start().signup("ada")


@pytest.mark.parametrize("second", [{}, {"priority": 0}, {"tenant": "a"}], ids=str)
def test_a_parent_returns_at_once(ada, second):
    albums, photos = ForkTopic(ada), ForkTopic(ada)
    parent = albums.fork(albums.begin(), photos.children() + photos.children(**second))
    first = photos.take()
    photos.publish("no child")
    photos.settle("ack", first)
    time.sleep(0.15)
    assert albums.state(parent)["children"]["done"] == 1
    photos.settle("ack", photos.take())
    began = time.monotonic()
    albums.take()
    assert time.monotonic() - began < 0.05
