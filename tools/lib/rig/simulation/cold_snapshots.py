"""Scripts for snapshots whose rows come from a slow disk."""
import time

from rig.lab import require
from rig.scenarios.slow_links import fall_behind, undisturbed
from rig.simulation.lab import simulated
from rig.simulation.scenarios import scenario
from rig.simulation.shape import Shape
from rig.stage import Stage

PARTITIONS = 6  # more than the threads that read snapshots at two nodes
GIVE_UP_S = 20  # of both sides of a snapshot


@scenario(Shape(partitions=PARTITIONS))
def snapshots_wait_for_the_disk(stage: Stage) -> None:
    """a node returns, and a read of its snapshots takes 25 s; no election happens, and none begins again"""
    lab = stage.lab
    stage.traffic.pause()
    lab.flags += ["--log-keep-mib", "0"]
    for member in lab.members:
        member.stop()
        lab.start(member)
    late, healthy = fall_behind(stage, 16)
    disks = [machine.disk for machine in simulated(healthy)]

    def snapshots_begun() -> int:
        return sum(machine.log_text().count("sending a snapshot") for machine in healthy)
    for disk in disks:
        disk.change(cache_miss_percent=100, read_s=GIVE_UP_S + 5)
    time.sleep(1)
    with undisturbed(stage, healthy):
        lab.launch(late)
        time.sleep(GIVE_UP_S / 2)
        begun = snapshots_begun()
        require(late.log_text().count("snapshot installed") < begun, "no snapshot waits for the disk")
        for disk in disks:
            disk.change(cache_miss_percent=0, read_s=0)
        lab.wait("the snapshots are installed", lambda: late.log_text().count("snapshot installed") >= begun)
    require(snapshots_begun() == begun, f"{snapshots_begun() - begun} snapshots began again")
    stage.count("snapshots", begun)
