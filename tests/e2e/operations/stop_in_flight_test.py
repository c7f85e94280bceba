"""A node that stops with a command in flight frees everything, which ASan checks, and its next start ends the work."""
import contextlib
import signal
from pathlib import Path

import pytest

from chat_users import Community, User
from events import Stream
from harness import Node, wait
from harness.cuts import Cutter
from harness.hooks import settle
from harness.records import partition_of

pytestmark = pytest.mark.real_time("it preloads a library that interrupts requests")
WORKERS = 2
DELIVERY, ERASURE = 2, 3  # the outbox's commands after a post


def worker_threads(node):
    """Also the threads that a worker has started: they inherit its name."""
    found = set()
    for name in Path(f"/proc/{node.process.pid}/task").glob("*/comm"):
        with contextlib.suppress(OSError):
            if name.read_text() == "worker\n":
                found.add(name.parent.name)
    return found


@pytest.mark.parametrize("held", [DELIVERY, ERASURE])
def test_a_stop_during_a_round_of_the_outbox(held):
    with contextlib.closing(Node("--workers", str(WORKERS), "--partitions", "2", "--limits", "off")) as node:
        cutter = Cutter(node)
        owner = User(node.start())
        community = Community(owner)
        member = next(user for user in iter(lambda: User(node), None)
                      if partition_of(user.id) != partition_of(community.id))
        member.call(200, "POST", community.path + "/join")
        settle(node)
        with contextlib.closing(Stream(node.port, member.client.token)) as stream:
            cursor = stream.block().id
        with cutter.holding(held):
            sent = owner.say(community.general, f"<@{member.id}>")
            wait("the command is in the log", lambda: len(cutter.commands()) >= held)
            before = worker_threads(node)
            node.send_signal(signal.SIGTERM)
            wait("the workers have stopped", lambda: len(before - worker_threads(node)) >= WORKERS, 30)
        node.wait_for_exit(0)
        settle(node.start())
        with contextlib.closing(Stream(node.port, member.client.token, last_id=cursor)) as stream:
            stream.with_chat_events = True
            event = stream.next()
        assert (event.name, event.data["id"]) == ("message.mentioned", sent["id"])
