"""The memory of idle connections at one node, and the GETs of ten others beside them."""
import contextlib
import resource
import socket
import time

from core import Failed, loads
from core.belfry import CHECKPOINT_S
from core.flags import AddFlag, positive
from core.trial import Figures, Row, Trial

ACTIVE, SPARE_FILES = 10, 1000
SOCKETS_PER_ADDRESS = 5000  # one loopback address has too few ports for all


def add_flags(add: AddFlag) -> None:
    add("--sockets", type=positive, default=100_000, metavar="N",
        help="idle connections, as far as the limit on open files allows (%(default)s)")


def sockets(trial: Trial) -> Figures:
    count = min(trial.options.sockets, resource.getrlimit(resource.RLIMIT_NOFILE)[1] - SPARE_FILES)
    with trial.started(trial.belfry(1)) as node, contextlib.ExitStack() as stack:
        port, reads = node.ports[0], node.reads()
        time.sleep(CHECKPOINT_S)  # by then the hashing processes have given their memory back
        yield "GETs beside no idle connection/s", loads.wrk({port: reads}, trial.seconds, ACTIVE).rate
        before = node.memory_mib()
        for i in range(count):
            source = f"127.0.0.{2 + i // SOCKETS_PER_ADDRESS}", 0
            connection = stack.enter_context(socket.create_connection(("127.0.0.1", port), loads.TIMEOUT_S, source))
            connection.sendall(reads[0].encode())
            if not connection.recv(1 << 16).startswith(b"HTTP/1.1 200"):
                raise Failed(f"connection {i} was refused")
        grown_mib = node.memory_mib() - before
        yield f"GETs beside {count:,} idle connections/s", loads.wrk({port: reads}, trial.seconds, ACTIVE).rate
        yield "memory of an idle connection, KiB", 1024 * grown_mib / count


ROWS = [Row("sockets", sockets, rounds=3, seconds=2)]
