"""The real backend: machines are network namespaces with file systems of their own, in real time."""
import contextlib
import struct
import subprocess
import sys
import uuid
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from rig.real import network, relay, sync_gate
from rig.real.disk import MIB, RealDisk
from rig.lab import Lab
from rig.machine import COMMAND_TIMEOUT_S, PEER_PORT, Machine
from rig.real.system import ENDS_WITH_PARENT, run
from harness import preload, settings

PYTHON = (sys.executable, "-I", "-S")


@dataclass(frozen=True)
class Equipment:
    """Gates and relays take CPU time, so machines have them only if a fault needs them."""
    disk_bytes: int = 384 * MIB  # 0: data lies in the lab's folder, and no disk can fill up or lose power
    has_sync_gates: bool = False  # for Disk.impair()
    has_relays: bool = False  # for delays


def set_wall_clock(file: Path, ahead_ms: int) -> None:
    with open(file, "r+b") as wall:  # the node has it mapped: tests/clocks/wall.c
        wall.write(struct.pack("<q", ahead_ms))


class RealMachine(Machine):
    def __init__(self, number: int, lab: "RealLab", zone: str) -> None:
        disk = RealDisk(lab.folder / "memory" / f"node{number}", lab.has_own_disks, lab.equipment.disk_bytes)
        super().__init__(number, lab.folder, lab.binary, zone, disk)
        self.wall = lab.folder / "memory" / f"{self.name}.wall"
        self.wall.write_bytes(bytes(8))
        here = [*ENDS_WITH_PARENT, "setsid", *network.attach(self.name, self.host)]  # Ctrl-C is for the drill
        gate = [*PYTHON, sync_gate.__file__, str(disk.gate)] if lab.equipment.has_sync_gates else []
        self.prefix = [*here, *gate,
                       "env", "LD_PRELOAD=" + (preload.checked(lab.wall_shim) if lab.wall_shim else ""),
                       f"WALL_FILE={self.wall}", f"BELFRY_ZONE={zone}"]
        if lab.equipment.has_relays:
            self.own_flags += ["--peer-listen", f"127.0.0.1:{PEER_PORT}", "--advertise", self.peer_listen]
            lab.relays.append(subprocess.Popen([*here, *PYTHON, relay.__file__, lab.delay, self.host, str(PEER_PORT)]))

    def set_clock(self, ahead_ms: int) -> None:
        set_wall_clock(self.wall, ahead_ms)

    def block(self, others: Iterable[Machine]) -> None:
        network.block(self.name, (other.host for other in others))

    def unblock(self) -> None:
        network.unblock(self.name)

    def received_bytes(self) -> int:
        return network.received_bytes(self.name)

    def execute(self, command: list[str]) -> tuple[int, str]:
        done = subprocess.run(command, capture_output=True, text=True, timeout=COMMAND_TIMEOUT_S * settings.SLOW)
        return done.returncode, done.stdout if done.returncode == 0 else done.stderr.strip() or done.stdout


class RealLab(Lab):
    def __init__(self, folder: Path, binary: str, flags: Sequence[str], zones: int | None, wall_shim: Path | None,
                 equipment: Equipment) -> None:
        super().__init__(folder, binary, flags, zones)
        self.wall_shim, self.equipment, self.has_own_disks = wall_shim, equipment, equipment.disk_bytes > 0
        self.boot_id, self.delay = folder / "memory" / "boot", folder / "memory" / "delay"
        self.relays: list[subprocess.Popen[bytes]] = []
        Path("/run/netns").mkdir(exist_ok=True)
        for private in ["/run/netns", *([folder / "memory"] if self.has_own_disks else [])]:
            run("mount", "-t", "tmpfs", "tmpfs", str(private))
        for key in (self.secret, self.backup_key):
            run(binary, "secret", key)
        self.delay.write_bytes(relay.STATE.pack(0))
        self.reboot()
        run("mount", "--bind", self.boot_id, "/proc/sys/kernel/random/boot_id")
        network.create()

    def build_machine(self, number: int, zone: str) -> Machine:
        return RealMachine(number, self, zone)

    @contextlib.contextmanager
    def slow_links(self, delay_s: float = 0, bytes_per_s: int = 0) -> Iterator[None]:
        assert self.equipment.has_relays or not delay_s
        limited = list(self.members) if bytes_per_s else []
        with open(self.delay, "r+b", buffering=0) as delay:
            delay.write(relay.STATE.pack(delay_s))
            for member in limited:
                network.limit(member.name, member.host, bytes_per_s)
            yield
            for member in limited:
                network.limit(member.name, member.host, 0)
            delay.seek(0)
            delay.write(relay.STATE.pack(0))

    def reboot(self) -> None:
        """The nodes see another boot id from now on."""
        self.boot_id.write_text(f"{uuid.uuid4()}\n")

    def close(self) -> None:
        super().close()
        for process in self.relays:
            process.kill()
            process.wait()
        if self.has_own_disks:
            run("umount", "--lazy", self.folder / "memory")
