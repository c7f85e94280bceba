"""Ports for servers that tests and benchmarks start, while others do the same on this machine."""
import contextlib
import random
import socket
import threading

# Below the ports that the kernel gives to connections: a node that calls another which is not there yet must not be given that one's port.
FIRST, END, BLOCK = 12000, 32000, 50
claims, unused, lock = [], [], threading.Lock()


def claim_block():
    """A block is this process's until it ends, also while nothing listens there: it holds a socket with the block's name."""
    for first in random.sample(range(FIRST, END, BLOCK), (END - FIRST) // BLOCK):
        claim = socket.socket(socket.AF_UNIX)
        try:
            claim.bind("\0belfry-ports-%d" % first)
        except OSError:
            claim.close()
        else:
            claims.append(claim)
            return range(first, first + BLOCK)
    raise AssertionError("no free ports")


def free_ports(count):
    """Ports that nobody uses, and that no other caller gets."""
    ports = []
    with lock:
        while len(ports) < count:
            if not unused:
                unused.extend(claim_block())
            port = unused.pop()
            with socket.socket() as probe, contextlib.suppress(OSError):
                probe.bind(("127.0.0.1", port))
                ports.append(port)
    return ports
