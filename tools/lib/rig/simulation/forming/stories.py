"""What the operator does. Each story follows the manual, and leaves to the seed what the manual leaves open."""
import time
from collections.abc import Sequence

from rig.lab import require
from rig.layout import NODES_MIN
from rig.machine import Machine
from rig.real.disk import MIB
from rig.simulation.forming import oracle
from rig.simulation.forming.site import RESERVE_MIB, Site
from rig.simulation.lab import simulated
from rig.simulation.launcher import BINARY

BACKUP, PLAN = "last.backup", "plan"


def others(site: Site, machines: Sequence[Machine]) -> list[Machine]:
    return [machine for machine in site.machines if machine not in machines]


def leave_only_a_backup(site: Site) -> None:
    origin = site.machines[0]
    site.bootstrap([origin])
    origin.command("backup", BACKUP, "--key-file", site.lab.backup_key)
    site.wipe([origin])
    site.choose_join(site.machines)


def restore_on(site: Site, machine: Machine, *options: str) -> None:
    site.log("restores on", [machine])
    machine.command("restore", BACKUP, "--key-file", site.lab.backup_key, *options)
    site.cluster = machine.identity("cluster")


def start_beside_empty_nodes(site: Site, holders: Sequence[Machine]) -> None:
    """If all nodes of --join are empty and run before any holder, they cannot know of the data."""
    is_heard = False
    for machine in site.in_any_order(site.machines, first=holders if site.chance.random() < 0.4 else ()):
        is_heard = is_heard or (machine in holders and not all(named.is_running() for named in site.join))
        site.launch(machine)
    if is_heard:
        return
    time.sleep(oracle.DECIDE_S)
    if rivals := oracle.rivals(site):
        site.figures["empty clusters that came first"] += 1
        oracle.check_data_is_kept(holders)
        site.wipe(rivals)
        fenced = others(site, rivals)
        for machine in fenced:
            machine.stop()
        site.impostors.clear()
        site.start(fenced)
        site.start(rivals)


def restore(site: Site) -> None:
    """All disks are lost, and any one machine gets the backup."""
    leave_only_a_backup(site)
    large = site.chance.choice(site.machines)
    restore_on(site, large)
    site.shrink(others(site, [large]))
    with site.writing():
        start_beside_empty_nodes(site, [large])
        oracle.check_settles(site)


def write_plan(site: Site) -> None:
    leave_only_a_backup(site)
    nodes = ",".join(f"{machine.peer_listen}/{machine.zone}" for machine in site.machines)
    status, output = site.machines[0].execute([BINARY, "restore", BACKUP, "--key-file", str(site.lab.backup_key),
                                               "--nodes", nodes, "--write-plan", PLAN])
    require(status == 0, f"no plan is written: {output}")


def restore_share(site: Site, machine: Machine) -> None:
    restore_on(site, machine, "--plan", PLAN, "--node", machine.peer_listen)


def restore_plan(site: Site) -> None:
    """All disks are lost, and each machine restores its share. One may lose that again before its first start."""
    write_plan(site)
    if len(site.machines) >= NODES_MIN and site.disks != "tiny-disks":  # or the restore itself would fail
        site.shrink(site.machines)
    for machine in site.machines:
        restore_share(site, machine)
    lost = site.chance.sample(site.join, site.chance.randint(0, 1))
    site.wipe(lost)
    with site.writing():
        start_beside_empty_nodes(site, others(site, lost))
        oracle.check_settles(site)


def lost_disk(site: Site) -> None:
    """As many nodes of --join as the cluster can spare start again with empty disks."""
    site.bootstrap(site.machines)
    seen, lost = site.lab.layout(), list[Machine]()
    for machine in site.join:
        lost += [machine] if seen.survives([*lost, machine]) else []
    with site.writing():
        site.wipe(lost)
        time.sleep(site.chance.choice((0, 1, 6)))
        site.start(lost)
        oracle.check_settles(site)


def lost_majority(site: Site) -> None:
    """The nodes of --join and most voters start again with empty disks. The operator restores on a survivor."""
    site.bootstrap(site.machines)
    site.machines[0].command("backup", BACKUP, "--key-file", site.lab.backup_key)
    seen = site.lab.layout()
    survivor = site.chance.choice(others(site, site.join) or site.machines)
    lost = [machine for machine in others(site, [survivor])
            if machine in site.join or machine.peer_listen in seen.groups[0].voters]
    survivors = others(site, lost)
    site.wipe(lost)
    time.sleep(3 if survivor in site.join else site.chance.choice((0, 3)))  # or it would still report its leader
    with site.writing():
        site.start(lost)
        oracle.check_no_rival(site)
        oracle.check_data_is_kept(survivors)
        for machine in (machine for machine in site.join if machine in lost):
            text = machine.probe("/readyz")[1]
            require(any(each.peer_listen in text for each in survivors), f"{machine.name} names no survivor: {text}")
        site.wipe(survivors)
        oracle.check_no_rival(site)
        site.acknowledged.clear()
        restore_on(site, survivor)
        site.start(survivors)
        oracle.check_settles(site)


def grow(site: Site) -> None:
    """Other files may fill disks of a small cluster. The operator adds nodes."""
    old = site.machines[:site.chance.choice((3, 3, 4, 5))]
    site.bootstrap(old)
    site.shrink(others(site, old))
    full = site.chance.sample(old, site.chance.choice((1, 1, 2, len(old)))) if site.disks == "small-disks" else []
    with site.writing():
        for machine in simulated(full):
            site.log("fills the disk of", [machine])
            machine.disk.fill(leave=(RESERVE_MIB - 1) * MIB)
        time.sleep(site.chance.choice((0, 4)))
        site.start(others(site, old))
        oracle.check_settles(site)
