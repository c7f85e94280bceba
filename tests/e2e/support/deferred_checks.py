"""Starts nodes whose check of the state is deferred, and holds that check (tests/hooks/deferred_check.c)."""
import contextlib
from collections.abc import Iterator
from pathlib import Path

from harness import Node, settings, wait

STARTED, FINISHED = '"deferred check started"', '"deferred check finished"'
INTACT = FINISHED + ',"detail":"the state is intact"'


def defer_at_any_size(node: Node) -> Node:
    hooks = Path(settings.BINARY).with_name("belfry_hooks")  # a sanitizer build has its hooks in belfry
    node.binary = str(hooks) if hooks.exists() else None
    node.prefix = ["env", "DEFERRED_CHECK_READ_MS=0"]
    return node


def hint(node: Node) -> Path:
    return Path(node.data, "state", "verified")


def start_defers(node: Node, *flags: str) -> bool:
    offset = node.launch(*flags)
    return STARTED in node.wait_until_ready(offset, 30).log_text(offset)


def wait_checked(node: Node) -> None:
    wait("the deferred check ends", lambda: node.metric("belfry_state_check_pending") == 0, 60, 0.05)


@contextlib.contextmanager
def check_held(node: Node) -> Iterator[None]:
    file = Path(node.data + ".check-held")
    file.touch()
    try:
        yield
    finally:
        file.unlink()
