"""Ports for servers that tests and benchmarks start, while other processes do the same on this network."""
import contextlib
import random
import socket
import threading

# Below the kernel's ephemeral range: a node that dials a peer which is not up yet must not get that peer's port.
FIRST, END, BLOCK = 12000, 32000, 50

_claims: list[socket.socket] = []
_unused: list[int] = []
_lock = threading.Lock()


def _claim(first: int) -> bool:
    """Reserves a block until this process ends, by binding an abstract socket that is named after it."""
    claim = socket.socket(socket.AF_UNIX)
    try:
        claim.bind(f"\0belfry-ports-{first}")
    except OSError:
        claim.close()
        return False
    _claims.append(claim)
    return True


def _claim_block() -> range:
    for first in random.SystemRandom().sample(range(FIRST, END, BLOCK), (END - FIRST) // BLOCK):
        if _claim(first):
            return range(first, first + BLOCK)
    raise AssertionError("no free ports")


def _is_free(port: int) -> bool:
    with socket.socket() as probe, contextlib.suppress(OSError):
        probe.bind(("127.0.0.1", port))
        return True
    return False


def free_ports(count: int) -> list[int]:
    """Returns ports that are unused now, and that no other caller gets."""
    ports: list[int] = []
    with _lock:
        while len(ports) < count:
            if not _unused:
                _unused.extend(_claim_block())
            port = _unused.pop()
            if _is_free(port):
                ports.append(port)
    return ports


def free_range(count: int, offset: int) -> int:
    """Returns the first of `count` consecutive ports that no other caller gets. They are unused now, and so are those
    `offset` higher, which is a multiple of BLOCK."""
    with _lock:
        for first in random.SystemRandom().sample(range(FIRST, END - offset, BLOCK), 50):
            if all(_claim(start) and all(map(_is_free, range(start, start + count)))
                   for start in (first, first + offset)):
                return first
    raise AssertionError("no free ports")


def own_all() -> None:
    """For a process that has a network to itself: claims no blocks from now on."""
    _unused[:] = range(FIRST, END)
