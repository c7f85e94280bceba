"""One disk hangs, fails, fills up or is slow. The other nodes must hardly notice (docs/guarantees.md)."""
import contextlib
import json
import time
from collections.abc import Callable, Iterator
from typing import Any

from rig.impairments import PAUSE_S_MAX, Impairments
from rig.lab import Lab, require
from rig.machine import Machine
from rig.real.disk import MIB
from rig.stage import Stage

VIRTUAL_PAUSE_S_MAX = 1.5
HAND_OVER_S = 3
FAULT_S = 9

DiskFault = Callable[[Stage, Machine], contextlib.AbstractContextManager[None]]


@contextlib.contextmanager
def hung_disk(stage: Stage, victim: Machine) -> Iterator[None]:
    victim.disk.impair(is_hung=True)
    yield
    victim.disk.impair()


@contextlib.contextmanager
def slow_disk(stage: Stage, victim: Machine) -> Iterator[None]:
    victim.disk.impair(sync_extra_s=2)
    yield
    victim.disk.impair()


@contextlib.contextmanager
def failing_disk(stage: Stage, victim: Machine) -> Iterator[None]:
    """A node never retries a failed write, so it needs a restart afterwards."""
    victim.disk.impair(is_failing=True)
    yield
    victim.disk.impair()
    victim.kill()
    stage.lab.launch(victim)


@contextlib.contextmanager
def full_disk(stage: Stage, victim: Machine) -> Iterator[None]:
    victim.disk.fill(leave=stage.chance.choice((0, 0, 16)) * MIB)
    yield
    victim.disk.free()


def leader_of(lab: Lab, partition: int) -> Machine:
    return lab.wait(f"partition {partition} has a leader",
                    lambda: next((member for member in lab.members if partition in member.leads()), None))


def others(lab: Lab, victim: Machine) -> list[Machine]:
    return [member for member in lab.members if member is not victim]


def report(asked: Machine, command: str) -> Any:
    return json.loads(asked.command(command, "-o", "json"))


def check_reports(lab: Lab, victim: Machine, reason: str) -> None:
    status, text = victim.probe("/readyz")
    require(status == 503 and f"[-] health: {reason}" in text, f"/readyz of {victim.name} is {status} {text}")
    peer = others(lab, victim)[0]
    require(f"{victim.peer_listen}: {reason}" in peer.log_text(), f"{peer.name} has logged no warning")
    for asked in (victim, peer):
        cluster = report(asked, "nodes")
        named = {node["address"]: node["health_reason"] for node in cluster["nodes"] if node["health"] != "healthy"}
        require(named == {victim.peer_listen: reason}, f"{asked.name} reports {named}")
        require(cluster["failures_tolerated"] == 0 and "advice" in cluster, f"{asked.name} reports {cluster}")


def survive(stage: Stage, fault: DiskFault, reason: str, partition: int = 0) -> None:
    """Impairs a partition's leader. It must hand over, be named in the reports, and lead again afterwards."""
    lab, impairments = stage.lab, Impairments(stage)
    victim = leader_of(lab, partition)
    stage.did(f"{victim.name} led {len(victim.leads())} partitions")
    with impairments.record([victim]):
        with fault(stage, victim):
            time.sleep(HAND_OVER_S)
            require(not victim.leads(), f"{victim.name} still leads {victim.leads()}")
            check_reports(lab, victim, reason)
            time.sleep(FAULT_S - HAND_OVER_S)
            require(not victim.leads(), f"{victim.name} leads {victim.leads()} again")
        ended = time.monotonic()
        lab.wait_ready(victim)
        lab.wait_writable(victim)
        recovery_s = time.monotonic() - ended
        stage.did(f"it served again after {recovery_s:.1f} s", recovery_s=recovery_s)
        lab.wait_healthy()
        require("this node is unhealthy" in victim.log_text(), f"{victim.name} has logged no warning")
        if len(lab.members) == 3:
            lab.wait(f"{victim.name} leads again", victim.leads)
    impairments.check_healthy_nodes(VIRTUAL_PAUSE_S_MAX if lab.has_virtual_time else PAUSE_S_MAX)


def one_disk_hangs(stage: Stage) -> None:
    """the disk of the system partition's leader hangs; no request fails at the other nodes"""
    survive(stage, hung_disk, "log_stalled")


def one_disk_is_slow(stage: Stage) -> None:
    """the same with syncs of 2 s"""
    survive(stage, slow_disk, "log_stalled")


def one_disk_fails(stage: Stage) -> None:
    """the same with I/O errors"""
    survive(stage, failing_disk, "storage_failed")


def one_disk_is_full(stage: Stage) -> None:
    """the same with a full disk"""
    survive(stage, full_disk, "disk_full")
