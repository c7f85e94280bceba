"""The simulated backend's machines. All paths are relative to the run's folder, so that its name changes nothing."""
import contextlib
import itertools
import random
import signal
import subprocess
import tempfile
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path
from typing import BinaryIO, cast

from rig.lab import Lab, Unavailable
from rig.machine import COMMAND_TIMEOUT_S, Machine
from rig.simulation import world
from rig.simulation.disk import SimulatedDisk
from rig.workloads import sqs_fifo

_route_faults: dict[tuple[int, int], list[world.Route]] = defaultdict(list)


@contextlib.contextmanager
def impaired_routes(pairs: Iterable[tuple[Machine, Machine]], fault: world.Route) -> Iterator[None]:
    """Adds a fault to the routes from the first machine of each pair to the second. Faults may overlap."""
    routes = [(sender.number, receiver.number) for sender, receiver in pairs]
    for route in routes:
        _route_faults[route].append(fault)
        world.set_route(*route, _route_faults[route])
    yield
    for route in routes:
        _route_faults[route].remove(fault)
        world.set_route(*route, _route_faults[route])


def execute(machine: int, command: Sequence[str]) -> tuple[int, str]:
    with tempfile.TemporaryFile() as output:
        status = world.Process(machine, command, output).wait(COMMAND_TIMEOUT_S)
        output.seek(0)
        return status, output.read().decode(errors="replace")


class SimulatedMachine(Machine):
    disk: SimulatedDisk

    def __init__(self, number: int, lab: "SimulatedLab", zone: str) -> None:
        super().__init__(number, Path(), lab.binary, zone, SimulatedDisk(number, lab.chance))
        self.own_flags, self._machines = ["--zone", zone], lab.machines
        if lab.serves_sqs:
            self.own_flags += sqs_fifo.flags_for(self.listen)
        self.usual_disk = self.disk.state = lab.usual_disk
        world.set_disk(number, self.usual_disk)
        self._blocks = contextlib.ExitStack()
        world.set_power(number, True)

    def spawn(self, command: list[str], log: BinaryIO) -> subprocess.Popen[bytes]:
        """A restart must not hide that the node had ended by itself."""
        if self.process and self.process.poll() not in (None, 0, -signal.SIGKILL):
            raise Unavailable(self.take_alarms()[0])
        return cast(subprocess.Popen[bytes], world.Process(self.number, command, log))

    def set_clock(self, ahead_ms: int) -> None:
        world.set_clock(self.number, ahead_ms / 1000)

    def block(self, others: Iterable[Machine]) -> None:
        self._blocks.enter_context(impaired_routes(itertools.product([self], others), world.Route(drops_packets=True)))

    def unblock(self) -> None:
        self._blocks.close()

    def received_bytes(self) -> int:
        return sum(world.sent_bytes(sender.number, self.number) for sender in self._machines)

    def execute(self, command: list[str]) -> tuple[int, str]:
        return execute(self.number, command)


def simulated(machines: Iterable[Machine]) -> list[SimulatedMachine]:
    return cast(list[SimulatedMachine], list(machines))


class SimulatedLab(Lab):
    has_virtual_time = True
    serves_sqs = False
    usual_disk = world.DiskState()  # without faults

    def __init__(self, binary: str, flags: Sequence[str], zones: int | None, has_gateway: bool, seed: int) -> None:
        super().__init__(Path(), binary, flags, zones)
        self.has_gateway, self.chance = has_gateway, random.Random(f"{seed} disks")
        for key in (self.secret, self.backup_key):
            status, output = execute(world.DRIVER_MACHINE, [binary, "secret", str(key)])
            if status != 0:
                raise Unavailable(f"the binary does not run in the simulation: {output}")

    def build_machine(self, number: int, zone: str) -> Machine:
        return SimulatedMachine(number, self, zone)

    def slow_links(self, delay_s: float = 0, bytes_per_s: int = 0) -> contextlib.AbstractContextManager[None]:
        nodes = self.members + self.guests
        return impaired_routes([(one, other) for one in nodes for other in nodes if one is not other],
                               world.Route(delay_s=delay_s, bytes_per_s=bytes_per_s))

    def found(self, count: int, disturb: Callable[[], None] = lambda: None) -> None:
        super().found(count, disturb)
        if self.has_gateway:
            gateway = self.new_machine()
            gateway.own_flags.append("--gateway")
            self.guests.append(gateway)
            self.start(gateway)

    def wait_healthy(self) -> None:
        super().wait_healthy()
        self.wait_ready(*self.guests)
