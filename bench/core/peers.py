"""Starts and stops a system that belfry is compared with. peers/ has a subclass for each."""
import contextlib
import os
import shutil
import signal
import socket
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path

from core import Failed
from core.servers import Servers
from harness import free_ports, wait

INSTALLED = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "belfry/peers")
READY_TIMEOUT_S = 600


class Peer(Servers):
    program = ""
    package = ""  # its folder in INSTALLED; without one, the program is on the path
    wrap_mib = 0  # so much fills the first file of its log

    def __init__(self, count: int = 3) -> None:
        super().__init__(count)
        self.dir = Path(tempfile.mkdtemp(prefix="belfry-bench-"))
        self.ports, self.peer_ports, self.admin_ports = (free_ports(count) for _ in range(3))
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

    @classmethod
    def path(cls, program: str = "") -> str:
        return str(INSTALLED / cls.package / "bin" / (program or cls.program)) if cls.package else cls.program

    @classmethod
    def is_installed(cls) -> bool:
        return shutil.which(cls.path()) is not None

    @classmethod
    def version(cls) -> str:
        return (INSTALLED / cls.package / "version").read_text().strip() if cls.package else ""

    def command(self, i: int) -> list[str]:
        raise NotImplementedError

    def environment(self, i: int) -> dict[str, str]:
        return dict(os.environ)

    def is_ready(self, i: int) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.ports[i])) == 0

    def open(self) -> None:
        for i in range(self.count):
            self.launch(i)
        self.settle()

    def close(self) -> None:
        for i in self.processes:
            self.kill(i)
        super().close()
        shutil.rmtree(self.dir, ignore_errors=True)

    def launch(self, i: int) -> None:
        command = (self.sync_gates[i].prefix if self.sync_gates else []) + self.command(i)
        with open(self.dir / f"{i}.out", "ab") as out:
            self.processes[i] = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out, stderr=out,
                                                 env=self.environment(i), preexec_fn=self.limits[i].enter)

    def kill(self, i: int) -> None:
        if self.processes[i].poll() is None:
            for pid in self.pids([self.processes[i].pid]):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
        self.processes[i].wait()

    def main_pids(self) -> list[int]:
        return [process.pid for process in self.processes.values() if process.poll() is None]

    def wait_until(self, condition: Callable[[], bool]) -> None:
        def output() -> str:
            return "\n".join(path.read_text(errors="replace")[-1000:] for path in self.dir.glob("*.out"))

        def holds() -> bool:
            if len(self.main_pids()) < len(self.processes):
                raise Failed(f"{self.name} has exited:\n{output()}")
            return condition()
        wait(f"{self.name} is ready", holds, READY_TIMEOUT_S, 0.1, output)

    def settle(self) -> None:
        self.wait_until(lambda: all(self.is_ready(i) for i in range(self.count)))

    def wrap(self, write: Callable[[int], None]) -> None:
        if self.wrap_mib:
            write(self.wrap_mib)
