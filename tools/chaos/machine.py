"""A node on a machine of its own: an address, a disk and a wall clock."""
import shutil
import struct
import subprocess
from pathlib import Path

from chaos import network
from chaos.disk import Disk
from harness import Client, Node, settings

HTTP_PORT, PEER_PORT = 8080, 9080


class CommandFailed(Exception):
    """An operator's command did not succeed."""


class Machine(Node):
    def __init__(self, number: int, folder: Path, binary: str, wall_shim: Path, zone: str) -> None:
        super().__init__(binary=binary)
        Path(self.dir).rmdir()
        self.name, self.host, self.port = f"node{number}", f"10.77.0.{number}", HTTP_PORT
        self.listen, self.peer_listen = f"{self.host}:{HTTP_PORT}", f"{self.host}:{PEER_PORT}"
        self.probe_timeout, self.zone = 1, zone
        self.disk = Disk(folder / "memory" / self.name)
        self.data, self.log_path = str(self.disk.path / "data"), str(folder / f"{self.name}.log")
        self.wall = folder / "memory" / f"{self.name}.wall"
        self.wall.write_bytes(bytes(8))
        self.prefix = [*network.attach(self.name, self.host),
                       "env", f"LD_PRELOAD={wall_shim}", f"WALL_FILE={self.wall}", f"BELFRY_ZONE={zone}"]

    def client(self, token: str | None = None) -> Client:
        return Client(self.port, token, self.host, timeout=3)

    def set_clock(self, ahead_ms: int) -> None:
        with open(self.wall, "r+b") as wall:  # the node has it mapped
            wall.write(struct.pack("<q", ahead_ms))

    def erase(self) -> None:
        shutil.rmtree(self.data, ignore_errors=True)

    def command(self, *arguments: str | Path) -> str:
        """Runs a command of belfry on this machine's data directory, and returns its output."""
        done = subprocess.run([self.binary or settings.BINARY, *arguments, "--data", self.data],
                              capture_output=True, text=True, timeout=60 * settings.SLOW)
        if done.returncode != 0:
            raise CommandFailed(f"belfry {arguments[0]} on {self.name}: {done.stderr.strip() or done.stdout.strip()}")
        return done.stdout
