"""Small and unequal disks. Each has room for what it holds and for the load, but perhaps not for another partition."""
import time

from rig.real.disk import MIB
from rig.scenarios.failures import CHECKPOINTS_S
from rig.simulation import world
from rig.simulation.healing.episode import Episode
from rig.simulation.lab import SimulatedMachine, simulated
from rig.stage import Stage

RESERVE_MIB = 12  # the log needs 8 MiB and a segment
BALLAST_MIB = 24
PIECE_BYTES = 96 << 10
AMPLE_MIB = 3 * BALLAST_MIB  # free space that takes all data beside an outdated copy
FREE_MIB = (5, 5, 8, 16, AMPLE_MIB)  # above the reserve


def ballast(stage: Stage) -> None:
    """Stores messages in all partitions, and in some runs files in one."""
    api, chance = stage.traffic.api, stage.chance
    stage.traffic.pause()
    owner, share_of_files = api.sign_up("ballast"), chance.choice((0, 0, 0.3))
    api.require(owner, "PUT", "/topics/ballast", {"partitions": len(stage.lab.layout().groups) - 1})
    for _ in range(BALLAST_MIB * MIB // PIECE_BYTES):
        path = "/files?name=ballast" if chance.random() < share_of_files else "/topics/ballast/messages/raw"
        api.require(owner, "POST", path, chance.randbytes(PIECE_BYTES))
    time.sleep(CHECKPOINTS_S)


def shrink(episode: Episode) -> None:
    choices = episode.chance.sample(FREE_MIB, episode.chance.randint(1, 2))
    free_mib = {member: episode.chance.choice(choices) for member in simulated(episode.lab.members)}
    for member, mib in free_mib.items():
        used = world.used_bytes(member.number)
        member.disk.resize(used + (RESERVE_MIB + mib) * MIB)
    episode.log("MiB above the reserve: " + ", ".join(f"{member.name} {mib}" for member, mib in free_mib.items()))
    time.sleep(1)  # the nodes measure their disks


def is_ample(machine: SimulatedMachine) -> bool:
    return machine.disk.size == 0 or machine.disk.size >= (RESERVE_MIB + AMPLE_MIB) * MIB


def is_full(machine: SimulatedMachine) -> bool:
    return 0 < machine.disk.size < world.used_bytes(machine.number) + RESERVE_MIB * MIB


def enlarge(episode: Episode) -> None:
    for member in simulated(episode.lab.members):
        if not is_ample(member):
            episode.log(f"{member.name}: gets a larger disk")
            member.disk.resize(member.disk.size + AMPLE_MIB * MIB)


def surely_fit(episode: Episode) -> bool:
    """The data fits if it can stay where it was, or if any node could hold all of it."""
    can_stay = not (episode.has_new_membership or episode.impaired())
    return can_stay or all(map(is_ample, simulated(episode.lab.members)))
