"""What the manual allows an operator to do. Each event begins and ends with a running cluster."""
import contextlib
import signal
import time
from pathlib import Path

from rig.machine import CommandFailed
from rig.simulation.backups import oracle
from rig.simulation.backups.site import Site, seconds_of, stored_files

LINES_MAX = 4  # of a key file
IDLE_S = 13  # longer than an increment may be overdue


def trial(site: Site) -> None:
    """A restored copy runs with the production's settings, with or without --join."""
    lab, copy, joins = site.lab, site.spare, site.chance.random() < 0.5
    oracle.restore(site)
    site.log(f"  the trial starts {'with' if joins else 'without'} --join")
    if joins:
        lab.launch(copy)
    else:
        copy.flags, site.has_rival = list(lab.flags), True
        copy.start()
        site.try_write(copy, 1, "trial")
    time.sleep(3)
    copy.stop()
    copy_id = copy.identity("cluster")
    site.save()
    oracle.check_newest(site)
    if joins and any(copy_id in path.name for path in stored_files()):
        raise oracle.Violation("a fenced node has written to the store")


def survivor(site: Site) -> None:
    """Only a node that has missed writes survives, and makes backups."""
    lab = site.lab
    lagging, *others = site.chance.sample(lab.members, len(lab.members))
    lagging.stop()
    site.save()
    for machine in others:
        machine.kill()
    if site.chance.random() < 0.3:
        with contextlib.suppress(CommandFailed):
            lagging.command("backup", *site.source)
    lab.launch(lagging)
    for _ in range(site.chance.randint(1, 2)):
        site.make_base(lagging)
    oracle.check_newest(site, lost_quorum=True)
    lab.start(*others)


def manual(site: Site) -> None:
    site.write()
    site.chance.choice(site.lab.members).command("backup", *site.source)
    site.saved = frozenset(site.written)
    oracle.check_newest(site)


def bases(site: Site) -> None:
    for _ in range(site.chance.randint(1, 3)):
        site.write()
        site.make_base(site.chance.choice(site.lab.members))


def set_date(site: Site, ahead_s: int) -> None:
    for machine in site.lab.machines:
        machine.set_clock(ahead_s * 1000)
    time.sleep(2)  # the nodes tell each other of their clocks
    site.lab.members[0].command("clock", "set")
    site.ahead_s = ahead_s


def date(site: Site) -> None:
    """The date is set ahead by mistake, and then corrected."""
    site.before_set_back.add(site.points[-1])
    set_date(site, site.chance.choice((600, 86400)))
    time.sleep(site.interval_s + 1)
    site.save()
    set_date(site, 0)
    site.points = [point for point in site.points if seconds_of(point.at) < time.time()]
    time.sleep(site.interval_s + 3)  # until the next chain begins, a restore may refuse


def new_line(site: Site) -> str:
    file = Path("memory/new")
    site.spare.execute([site.lab.binary, "secret", str(file)])
    line = file.read_text()
    file.unlink()
    return line


def new_key(site: Site) -> None:
    lines = site.lab.backup_key.read_text()
    if len(lines.split()) < LINES_MAX:
        site.lab.backup_key.write_text(new_line(site) + lines)


def new_secret(site: Site) -> None:
    """The first round of a rotation, on an idle cluster. The next one takes the line away again."""
    lab = site.lab
    first, *others = lab.secret.read_text().splitlines(keepends=True)
    lab.secret.write_text(first if others else first + new_line(site))
    for machine in lab.members:
        machine.stop()
        lab.start(machine)
    site.await_saved()
    oracle.restore(site)
    if Path(site.spare.data, "secret").read_text().split() != lab.secret.read_text().split():
        raise oracle.Violation("the newest point has other secrets than the cluster")


def idle(site: Site) -> None:
    time.sleep(IDLE_S + site.interval_s)
    site.await_saved()
    oracle.check_point(site, site.points[-1])


def stop(site: Site) -> None:
    """All nodes stop gracefully, together or in turn, directly after a write."""
    machines = site.chance.sample(site.lab.members, len(site.lab.members))
    site.write()
    if site.chance.random() < 0.5:
        for machine in machines:
            machine.send_signal(signal.SIGTERM)
    for machine in machines:
        machine.stop()
    site.saved = frozenset(site.written)
    oracle.check_newest(site)
    site.lab.start(*machines)
