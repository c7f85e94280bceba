"""One run: random settings, and random events with restores after each.

`--search backups` checks that a restore returns what was saved, or refuses with the cause. The seed picks one or three
nodes that share a directory, the intervals, the retention and four events. With `--only`, each named event happens
once, in a random order.

The names for `--only`, and what happens:
- `trial`: A restored copy runs with the production's settings, with or without `--join`.
- `survivor`: Only a node that has missed writes runs, and makes backups.
- `manual`, `bases`: `belfry backup` into the directory; up to three `belfry backups make`.
- `date`: The date is set ahead by ten minutes or a day, and corrected.
- `new-key`, `new-secret`: The backup key or the cluster secret gets another line.
- `idle`, `stop`: Nothing is written for a while; all nodes stop directly after a write.
- `outage`, `lost-file`: The store is unreachable; it loses or truncates a file.
- `crash`, `frozen-writer`, `sick-writer`: The writing node is killed, is paused, or gets syncs of 300 ms.
- `distance`: Round trips take 70 to 300 ms, under 25 writes a second.
- `lost-set`: All holders of a partition are down. It needs `--only` or `--nodes 6`.

The oracle takes no time from a file's name. It notes which writes were acknowledged when a node reported `complete_at`,
and which files the store had then. It restores after each event, and reads the copy through the API.

What must hold:
- A write: A node reports it as saved within 20 s.
- The newest point: It has every saved write, and none of a trial. After an unfenced trial the command may ask for
  `--cluster`.
- `--at` a reported time: It has exactly the writes up to then, unless the store has lost a base or several files. It
  may be refused only if a file of that time is gone or truncated, or if the next increment is gone, is truncated or has
  a wrong date. Every third seed has `--backup-keep-s`, and retention is then no excuse.
- `belfry backups list`: The end of a listed period restores.

A new event gets a line in this file. `tools/soak restores` searches from a new seed.
"""
import random
import time
from collections.abc import Callable

from harness import WaitTimeout
from rig.lab import Unavailable
from rig.machine import CommandFailed
from rig.simulation import world
from rig.simulation.backups import faults, operator, oracle
from rig.simulation.backups.site import PARTITIONS, PLACE, Site
from rig.simulation.lab import SimulatedLab
from rig.simulation.launcher import BINARY, Job, Verdict
from rig.simulation.shape import Shape

EVENTS: dict[str, Callable[[Site], None]] = {event.__name__.replace("_", "-"): event for event in (
    operator.trial, operator.survivor, operator.manual, operator.bases, operator.date, operator.new_key,
    operator.new_secret, operator.idle, operator.stop, faults.outage, faults.lost_file, faults.crash,
    faults.frozen_writer, faults.sick_writer, faults.distance, faults.lost_set)}
NODES_MIN = {"survivor": 3, "frozen-writer": 3, "sick-writer": 3, "distance": 3, "lost-set": 6}
EVENTS_PER_RUN = 4
EARLIER_POINTS = 3  # that are restored at the end


def plan(job: Job, chance: random.Random) -> tuple[int, list[str]]:
    """Returns the number of nodes, and the events. Each one that --only names happens once."""
    if job.only:
        names = job.only.split(",")
        return max(job.nodes or 1, *(NODES_MIN.get(name, 1) for name in names)), chance.sample(names, len(names))
    nodes = job.nodes or chance.choice((1, 3, 3))
    possible = [name for name in EVENTS if NODES_MIN.get(name, 1) <= nodes]
    return nodes, chance.choices(possible, k=EVENTS_PER_RUN)


def play(site: Site, names: list[str]) -> None:
    site.save()
    for name in names:
        site.log(name)
        site.figures["events"] += 1
        time.sleep(site.chance.uniform(0, 1))
        EVENTS[name](site)
        site.lab.wait_ready(*site.lab.members)
        site.save()
        oracle.check_newest(site)
        oracle.check_point(site, site.points[-1])
    site.log("all nodes are lost")
    site.lab.close()
    for point in site.chance.sample(site.points, min(len(site.points), EARLIER_POINTS)):
        oracle.check_point(site, point)
    oracle.check_list(site)


def run(job: Job) -> Verdict:
    chance = random.Random(f"{job.seed} backups")
    nodes, names = plan(job, chance)
    interval_s = faults.DISTANT_INTERVAL_S if "distance" in names else chance.choice((1, 1, 2))
    schedule = ["--backup-increment-s", str(interval_s), "--backup-every-s", chance.choice(("12", "25", "1d", "1d")),
                "--backup-keep", chance.choice(("1", "2", "2", "100"))]
    if job.seed % 3 == 0:
        schedule += ["--backup-keep-s", "30d"]
    print(f"seed {job.seed}: {nodes} nodes, {' '.join(schedule)}")
    lab = SimulatedLab(BINARY, Shape(partitions=PARTITIONS).flags(), None, False, job.seed)
    lab.flags += ["--limits", "off", "--log-segment-kib", "256", "--backup-dir", str(PLACE), "--backup-key-file",
                  str(lab.backup_key), *schedule, *(job.flags or "").split()]
    lab.found(nodes)
    if nodes > 1:
        lab.wait_healthy()
    site, problems = Site(lab, chance, interval_s), []
    try:
        play(site, names)
    except (oracle.Violation, Unavailable, CommandFailed, WaitTimeout) as error:
        problems.append(str(error))
        print("the store has:", *(f"{path} {path.stat().st_size}" for path in sorted(PLACE.rglob("*"))), sep="\n  ")
    alarms = [alarm for machine in lab.machines for alarm in machine.take_alarms()]
    return Verdict(world.digest(), next(iter(alarms + problems), None), dict(site.figures))
