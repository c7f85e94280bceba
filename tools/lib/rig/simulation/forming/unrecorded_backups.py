"""An original and its clone share a place, and make backups that their clusters cannot record."""
import os
import time

from rig.lab import require
from rig.simulation.forming.clones import begin, clone, end, reboot, start, start_apart
from rig.simulation.forming.histories import PLACE, History, Ledger
from rig.simulation.forming.site import Site
from rig.simulation.launcher import BINARY

REPLICATE_S = 1.5  # by then every member has applied and flushed a write
LATE_S = 7  # a node that has been without a leader for so long records no backup


def back_up(ledger: Ledger, history: History, way: str) -> None:
    """Leaves the machines stopped, unless the way is `running`."""
    site, machine = ledger.site, ledger.site.chance.choice(history.machines)
    time.sleep(REPLICATE_S)
    site.log(f"backs up, {way}:", [machine])
    if way == "stopped":
        machine.stop()
    elif way == "without quorum":
        end(site, [each for each in history.machines if each is not machine])
        time.sleep(LATE_S)
    machine.command("backup", *ledger.source)
    site.figures[f"backups, {way}"] += 1
    end(site, history.machines if way != "running" else [])


def resume(site: Site, history: History) -> None:
    start(site, [machine for machine in history.machines if not machine.is_running()], history.machines)
    site.lab.wait_ready(*history.machines)


def check_needs_no_choice(ledger: Ledger, history: History) -> None:
    found, output = ledger.restore(ledger.lab.new_machine())
    require(found == set(history.writes), f"a restore of the only history fails, or lacks writes: {output}")


def fork(ledger: Ledger, original: History, ways: list[str]) -> None:
    """The clone restarts and writes more, so it is further in every partition."""
    site = ledger.site
    os.makedirs(PLACE)
    for _ in range(site.chance.randint(1, 2)):
        ledger.write(original, 1)
        back_up(ledger, original, site.chance.choice(ways))
        resume(site, original)
    check_needs_no_choice(ledger, original)
    copy, = clone(ledger, original, original.machines)
    if site.chance.random() < 0.3:
        reboot(site, [site.chance.choice(original.machines)], original.machines)
    ledger.write(original, site.chance.choice((1, 1, 5)))
    back_up(ledger, original, site.chance.choice(ways))
    end(site, original.machines)
    start_apart(site, copy, original)
    for _ in range(site.chance.randint(1, 3)):
        ledger.write(copy, site.chance.choice((0, 5, 20)))
        reboot(site, copy.machines, copy.machines)
    ledger.write(copy, site.chance.choice((0, 20, 20)))
    back_up(ledger, copy, site.chance.choice([*ways, "running", "running"]))
    end(site, copy.machines)
    ledger.check_restores([original, copy])
    resume(site, original)


def unrecorded_ways(history: History) -> list[str]:
    return ["stopped", "without quorum"] if len(history.machines) > 1 else ["stopped"]


def clone_unrecorded(site: Site) -> None:
    """The original's last backup is of a stopped node, or of one without a quorum."""
    ledger, original = begin(site, site.chance.choice((1, len(site.machines))), False)
    fork(ledger, original, unrecorded_ways(original))


def clone_upgrade(site: Site) -> None:
    """The lab's machines begin with the last release. All of them are upgraded, and the upgrade is held."""
    ledger, original = begin(site, site.chance.choice((1, len(site.machines))), False)
    original.machines[0].command("upgrade", "hold")
    site.lab.binary = BINARY
    for machine in original.machines:
        machine.binary = BINARY
        reboot(site, [machine], original.machines)
    fork(ledger, original, [*unrecorded_ways(original), "running", "running"])
