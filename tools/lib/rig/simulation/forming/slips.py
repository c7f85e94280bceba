"""The manual's procedures as lists of steps, of which the operator skips, repeats or swaps one.

Each write reaches all running replicas before the next step, so one slip never erases its last copy. The ledger must
therefore be complete in the end, whatever a command has warned of.
"""
import os
import re
import time
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path

from rig.lab import Unavailable
from rig.machine import CommandFailed, Machine
from rig.simulation.forming import stories
from rig.simulation.forming.operator import Operator, QuorumLost
from rig.simulation.forming.site import Site

Step = tuple[str, Callable[[], object]]
SURVIVORS = "survivors.backup"


def with_slip(site: Site, steps: Sequence[Step]) -> list[Step]:
    slipped, kind = list(steps), site.chance.choice(("skip", "skip", "swap", "swap", "repeat"))
    at = site.chance.randrange(len(steps) - (kind == "swap"))
    site.log(f"the slip: {kind} '{steps[at][0]}'")
    if kind == "skip":
        del slipped[at]
    elif kind == "swap":
        slipped[at:at + 2] = steps[at + 1], steps[at]
    else:
        slipped.insert(at + site.chance.randint(1, 3), steps[at])
    return slipped


def carry_out(site: Site, steps: Sequence[Step], has_clients: bool = True) -> None:
    for name, action in steps:
        site.log(f"step: {name}")
        action()
        if has_clients and site.chance.random() < 0.6:
            site.write_ledger()
        time.sleep(site.chance.choice((0, 0, 0.5, 6)))


def begin(site: Site) -> tuple[Operator, list[Machine]]:
    """Also returns the voters of one partition, in any order."""
    site.bootstrap(site.machines)
    site.write_ledger()
    operator, holders = Operator(site), site.lab.holders(site.chance)
    operator.note_layout()
    return operator, site.chance.sample(holders, len(holders))


def rebuild(operator: Operator, survivor: Machine, may_slip: bool, older: str | None = None) -> None:
    """Quorum loss, or with an older backup a lost set. If a command fails, or the data is not there in the end, the
    operator puts the old directories back and begins again."""
    site, key = operator.site, ("--key-file", str(operator.lab.backup_key))
    running, rest = site.lab.running(), stories.others(site, [survivor])
    old_cluster = site.cluster
    operator.held.clear()

    def move_away(machines: Sequence[Machine]) -> None:
        for machine in machines:
            if machine.is_running():
                machine.kill()
            if os.path.exists(machine.data) and not os.path.exists(machine.data + ".old"):
                os.rename(machine.data, machine.data + ".old")

    def restore() -> None:
        survivor.command("restore", SURVIVORS, *key, "--with-log", survivor.data + ".old", "--accept-loss",
                         *(("--fill-from", older) if older else ()))
        site.cluster = survivor.identity("cluster")

    steps: list[Step] = [
        ("back up", partial(survivor.command, "backup", SURVIVORS, *key, *(("--partial",) if older else ()))),
        ("stop all", partial(operator.stop, site.machines)), ("move the directory", partial(move_away, [survivor])),
        ("restore", restore), ("start the restored node", partial(operator.start, [survivor])),
        ("move the other directories", partial(move_away, rest)), ("start the others", partial(operator.start, rest))]
    site.figures["rebuilds"] += 1
    try:
        carry_out(site, with_slip(site, steps) if may_slip else steps, has_clients=False)
        if site.cluster == old_cluster:
            raise CommandFailed("the data is not there")
        operator.await_healthy()
    except (CommandFailed, QuorumLost) as error:
        if not may_slip:
            raise Unavailable(f"the manual's procedure fails: {error!r}") from None
        site.log(f"begins again: {error!r}")
        operator.stop(site.machines)
        for machine in site.machines:
            if os.path.exists(machine.data + ".old"):
                machine.erase()
                os.rename(machine.data + ".old", machine.data)
        Path(SURVIVORS).unlink(missing_ok=True)
        site.cluster = old_cluster
        operator.start(running)
        time.sleep(5)
        rebuild(operator, survivor, False, older)


def finish(operator: Operator, steps: Sequence[Step], survivor: Machine | None = None) -> None:
    """Only a slip that erases disks may make a restore necessary, from `survivor`."""
    try:
        carry_out(operator.site, with_slip(operator.site, steps))
        operator.await_healthy()
    except QuorumLost:
        if survivor is None:
            raise Unavailable("no disk was lost, but the advice leaves only a restore") from None
        rebuild(operator, survivor, may_slip=False)


def slip_replace(site: Site) -> None:
    """A node is down. It is to return, and then two of its peers get new disks, one after the other."""
    operator, (down, *peers) = begin(site)
    down.kill()
    time.sleep(3)
    site.write_ledger()
    steps: list[Step] = [(f"bring {down.name} back", partial(operator.await_ready, [down]))]
    for peer in peers[:2]:
        steps += [(f"replace the disk of {peer.name}", partial(operator.replace_disk, peer)),
                  (f"wait for {peer.name}", partial(operator.await_ready, [peer]))]
    finish(operator, steps, survivor=down)


def slip_volumes(site: Site) -> None:
    """Some nodes of a set reboot. They are to get their volumes before they start."""
    operator, holders = begin(site)
    rebooted = holders[:site.chance.randint(1, min(3, len(site.machines) - 1))]
    operator.stop(rebooted)
    for machine in rebooted:
        os.rename(machine.data, machine.data + ".volume")
        operator.missing_data[machine] = partial(os.rename, machine.data + ".volume", machine.data)
    finish(operator, [("mount", partial(operator.provide_data, rebooted)),
                      ("start", partial(operator.start, rebooted))])


def slip_plan(site: Site) -> None:
    """Each set is to restore its shares before the nodes start."""
    stories.write_plan(site)
    operator, plan = Operator(site), Path(stories.PLAN).read_text()
    operator.missing_data = {machine: partial(stories.restore_share, site, machine) for machine in site.machines}
    sets = []
    for number, partitions in re.findall(r"^set (\d+) partitions (.*)", plan, re.M):
        sets.append([each for each in site.machines if f"node {each.peer_listen}/{each.zone} set {number}" in plan])
        operator.held.update(dict.fromkeys(sets[-1], set(map(int, partitions.split()))))
    last = site.chance.choice(sets or [site.machines[1:]])
    first = stories.others(site, last)
    operator.provide_data(first)
    operator.start(first)  # no node can know of data that it does not hear
    finish(operator, [("restore the last set", partial(operator.provide_data, last)),
                      ("start the last set", partial(operator.start, last))])


def lose(operator: Operator, machines: Sequence[Machine]) -> None:
    """Their service manager may start them again, with empty disks."""
    operator.site.wipe(machines)
    time.sleep(3)
    operator.start(machines if operator.site.chance.random() < 0.6 else [])
    time.sleep(3)
    operator.site.write_ledger()


def slip_quorum_loss(site: Site) -> None:
    operator, (survivor, *lost) = begin(site)
    lose(operator, lost)
    rebuild(operator, survivor, may_slip=True)


def slip_lost_set(site: Site) -> None:
    operator, lost = begin(site)
    lost[0].command("backup", stories.BACKUP, "--key-file", site.lab.backup_key)
    lose(operator, lost)
    survivor = site.chance.choice([machine for machine in stories.others(site, lost) if operator.held[machine]])
    rebuild(operator, survivor, may_slip=True, older=stories.BACKUP)
    site.token = site.lab.wait("the user signs in again", lambda: site.lab.sign_in(survivor)).token
