"""Calls the preloaded library of tests/simulation. After begin(), this process runs in virtual time."""
import ctypes
import gc
import os
import random
import threading
import time
from collections.abc import Sequence
from dataclasses import dataclass
from typing import IO

from harness import WaitTimeout

DRIVER_MACHINE = 0
_library = ctypes.CDLL(None)


def _ns(seconds: float) -> ctypes.c_int64:
    return ctypes.c_int64(round(seconds * 1e9))


def is_preloaded() -> bool:
    return hasattr(_library, "simulation_begin")


def begin(seed: int, is_tracing: bool) -> None:
    gc.disable()  # it would close sockets at moments that depend on what Python has cached
    # A thread pool joins a set of threads, whose order would depend on their addresses.
    setattr(threading.Thread, "__hash__", lambda thread: hash(thread.name))
    random.seed(seed)
    _library.simulation_digest.restype = ctypes.c_uint64
    _library.simulation_used_bytes.restype = ctypes.c_int64
    _library.simulation_sent_bytes.restype = ctypes.c_int64
    _library.simulation_is_disk_hung.restype = ctypes.c_bool
    _library.simulation_wait.restype = ctypes.c_bool
    _library.simulation_begin(ctypes.c_uint64(seed), is_tracing)


def begin_lockstep() -> None:
    """See simulation_begin_lockstep in scheduler.c."""
    _library.simulation_begin_lockstep()


def make_clock_reads_free() -> None:
    """See simulation_make_clock_reads_free in machine.c."""
    _library.simulation_make_clock_reads_free()


def digest() -> str:
    """Covers every thread switch with its time, and every byte that was sent."""
    return f"{_library.simulation_digest():016x}"


def timestamp() -> str:
    """The time of day, as in the logs of a node whose clock is right."""
    now = time.time()
    return time.strftime("%H:%M:%S", time.gmtime(now)) + f".{int(now % 1 * 1000):03}"


def set_power(machine: int, is_on: bool) -> None:
    _library.simulation_set_power(machine, is_on)


def set_clock(machine: int, ahead_s: float) -> None:
    _library.simulation_set_clock(machine, _ns(ahead_s))


@dataclass(frozen=True)
class Route:
    """The faults of one direction between two machines."""
    drops_packets: bool = False
    drops_dialed: bool = False  # only connections that the sender has dialed fail, in both directions
    delay_s: float = 0
    bytes_per_s: int = 0  # 0: no limit


def set_route(sender: int, receiver: int, faults: Sequence[Route]) -> None:
    """Applies the worst of these faults."""
    rate = min((fault.bytes_per_s for fault in faults if fault.bytes_per_s), default=0)
    _library.simulation_set_route(sender, receiver, any(fault.drops_packets for fault in faults),
                                  any(fault.drops_dialed for fault in faults),
                                  _ns(max((fault.delay_s for fault in faults), default=0)), ctypes.c_int64(rate))


def sent_bytes(sender: int, receiver: int) -> int:
    return int(_library.simulation_sent_bytes(sender, receiver))


def reset_connections(machine: int) -> None:
    _library.simulation_reset_connections(machine)


def reset_clients(port: int) -> None:
    _library.simulation_reset_clients(port)


@dataclass(frozen=True)
class DiskState:
    sync_extra_s: float = 0
    is_hung: bool = False
    is_failing: bool = False
    capacity_bytes: int = 0  # 0: no limit
    cache_miss_percent: int = 0
    read_s: float = 0  # of each request for pages that were missed, or are read ahead


def set_disk(machine: int, state: DiskState) -> None:
    _library.simulation_set_disk(machine, _ns(state.sync_extra_s), state.is_hung, state.is_failing,
                                 ctypes.c_int64(state.capacity_bytes), ctypes.c_int64(state.cache_miss_percent),
                                 _ns(state.read_s))


def set_disk_size(machine: int, size: int) -> None:
    """Unlike `capacity_bytes`, which stands for other programs' files, it also sets the file system's total."""
    _library.simulation_set_disk_size(machine, ctypes.c_int64(size))


def set_file_fault(machine: int, path_part: str = "", successes: int = 0, end: int = 0, hangs: bool = False) -> None:
    """See struct file_fault. The defaults end the fault."""
    _library.simulation_set_file_fault(machine, path_part.encode(), ctypes.c_int64(successes), ctypes.c_int64(end),
                                       hangs)


def is_disk_hung(machine: int) -> bool:
    return bool(_library.simulation_is_disk_hung(machine))


def used_bytes(machine: int) -> int:
    return int(_library.simulation_used_bytes(machine))


class Process:
    """A scheduled process, with the methods of subprocess.Popen that a Node uses."""

    def __init__(self, machine: int, command: Sequence[str], output: IO[bytes], errors: IO[bytes] | None = None,
                 source: IO[bytes] | None = None) -> None:
        self.name = f"belfry {command[1]} on machine {machine}"
        arguments = (ctypes.c_char_p * (len(command) + 1))(*map(os.fsencode, command), None)
        streams = (ctypes.c_int * 3)(source.fileno() if source else 0, output.fileno(), (errors or output).fileno())
        self.pid: int = _library.simulation_spawn(machine, arguments, streams)

    def poll(self, timeout: float = 0) -> int | None:
        status = ctypes.c_int()
        return status.value if _library.simulation_wait(self.pid, _ns(timeout), ctypes.byref(status)) else None

    @property
    def returncode(self) -> int | None:
        return self.poll()

    def wait(self, timeout: float = 60) -> int:
        status = self.poll(timeout)
        if status is None:
            raise WaitTimeout(f"{self.name} has not exited after {timeout:g} s")
        return status

    def send_signal(self, number: int) -> None:
        _library.kill(self.pid, number)
