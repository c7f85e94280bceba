"""What an operator does to a cluster, by the steps of docs/operations/."""
import contextlib
import threading
import time
from pathlib import Path

from rig.lab import Lab
from rig.machine import CommandFailed, Machine
from rig.stage import Stage
from rig.traffic import Finding


def end(stage: Stage, machine: Machine) -> None:
    if not machine.is_running():
        return
    if stage.chance.random() < 0.5:
        machine.stop()
    else:
        machine.kill()


def replace(stage: Stage) -> None:
    """three voters of a partition in turn get an empty disk, each as soon as the last is ready"""
    stage.traffic.upload_files(200)
    for machine in stage.chance.sample(stage.lab.holders(stage.chance), 3):
        stage.did(f"replaced {machine.name}")
        machine.stop()
        machine.erase()
        stage.lab.start(machine)


def grow(stage: Stage) -> None:
    """a node joins"""
    machine = stage.lab.new_machine()
    stage.did(f"added {machine.name}")
    stage.lab.members.append(machine)
    stage.lab.start(machine)


def shrink(stage: Stage) -> None:
    """a voter is removed, running or not; a cluster of three grows first"""
    lab = stage.lab
    if len(lab.members) == 3:
        grow(stage)
        lab.wait_healthy()
    leaving = stage.chance.choice(lab.voters())
    staying = stage.chance.choice([member for member in lab.members if member is not leaving])
    stage.did(f"removed {leaving.name}")
    if stage.chance.random() < 0.5:
        end(stage, leaving)
    wait_removed(lab, leaving, staying)


def wait_removed(lab: Lab, leaving: Machine, staying: Machine) -> None:
    def is_removed() -> bool:
        roles = lab.roles(staying)
        if leaving.peer_listen in roles:
            with contextlib.suppress(CommandFailed):  # an election may be under way
                staying.command("remove", leaving.peer_listen)
        return bool(roles) and leaving.peer_listen not in roles
    lab.wait(f"{leaving.name} is removed", is_removed)
    lab.members.remove(leaving)
    if leaving.is_running():
        leaving.stop()


def restore(stage: Stage) -> None:
    """a backup under load, of a node that lags; then all disks are lost, and the backup is restored"""
    lab = stage.lab
    source, first = stage.chance.choice(lab.members), stage.chance.choice(lab.members)
    leader = next(voter for voter in lab.voters() if voter is not source)
    backup = lab.folder / "memory" / "backup"
    with stage.traffic.sprint():
        leader.block([source])  # the source lags in that leader's partitions
        heal = threading.Timer(0.4, leader.unblock)
        heal.start()
        time.sleep(0.2)
        began = time.monotonic()
        consent = source.back_up(backup, "--key-file", lab.backup_key)
        stage.restored = began, time.monotonic()
        heal.join()
    stage.did(f"backed up {source.name}")
    time.sleep(1)  # clients see writes that the backup lacks
    stage.traffic.pause()
    for member in lab.members:
        member.kill()
    restore_cluster(stage, first, backup, *consent)
    backup.unlink()


def restore_cluster(stage: Stage, first: Machine, *source: str | Path) -> None:
    """All nodes must be down."""
    lab = stage.lab
    for machine in lab.members + lab.guests:
        machine.erase()
    first.command("restore", *source, "--key-file", lab.backup_key)
    stage.did(f"erased all nodes and restored {first.name}")
    lab.start(first)
    lab.start(*(member for member in lab.members if member is not first), *lab.guests)


def upgrade(stage: Stage) -> None:
    """a rolling upgrade from the last release, on which the cluster was founded"""
    lab = stage.lab
    lab.binary = stage.new_binary
    stage.did(f"upgraded {len(lab.members)} nodes in turn")
    for member in stage.chance.sample(lab.members, len(lab.members)):
        member.stop()
        member.binary = lab.binary
        lab.start(member)


def clone(stage: Stage) -> None:
    """a copy of a voter's data directory starts beside the original, or at the same moment"""
    lab = stage.lab
    original, copy = stage.chance.choice(lab.voters()), lab.new_machine()
    at_once = stage.chance.random() < 0.5
    if at_once:
        end(stage, original)
    else:
        original.halt()
    original.copy_data(copy.data)
    stage.did(f"started a copy of {original.name} " + ("at the same moment" if at_once else "beside it"))
    if at_once:
        lab.launch(original)
    else:
        original.go_on()
    lab.launch(copy)
    lab.guests.append(copy)
    lab.wait("the original or its copy is ready", lambda: original.is_ready() or copy.is_ready())
    active = watch_twins(original, copy)
    lab.guests.remove(copy)
    if len(active) == 2:
        stage.findings.append(Finding("inconsistent", "cluster", f"{original.name} and its copy both took part"))
    kept, dropped = (copy, original) if active == {copy} else (original, copy)
    if dropped.is_running():
        dropped.kill()
    lab.members[lab.members.index(original)] = kept
    stage.did(f"kept the {'copy' if kept is copy else 'original'}")


def watch_twins(*twins: Machine) -> set[Machine]:
    """Returns those that were ready or led a partition within a few seconds."""
    active: set[Machine] = set()
    deadline = time.monotonic() + 3
    while time.monotonic() < deadline:
        active.update(twin for twin in twins if twin.is_ready() or twin.leads())
        time.sleep(0.1)
    return active
