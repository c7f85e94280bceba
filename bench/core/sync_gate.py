"""Makes the syncs of one server slow, whichever system it is of. That needs root."""
import contextlib
import os
import sys
import tempfile
from collections.abc import Iterator

from rig.real import sync_gate


class SyncGate:
    def __init__(self) -> None:
        self.file = tempfile.NamedTemporaryFile(prefix="belfry-bench-")
        self.prefix = [sys.executable, "-I", sync_gate.__file__, self.file.name]  # of the server's command
        self.delay(0)

    def delay(self, seconds: float) -> None:
        os.pwrite(self.file.fileno(), sync_gate.STATE.pack(seconds, False, False), 0)

    @contextlib.contextmanager
    def delaying(self, seconds: float) -> Iterator[None]:
        self.delay(seconds)
        try:
            yield
        finally:
            self.delay(0)

    def close(self) -> None:
        self.file.close()
