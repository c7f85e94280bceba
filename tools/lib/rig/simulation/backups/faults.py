"""What happens to the store, the writer and the network. Each event begins and ends with a running cluster."""
import os
import signal
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from rig.machine import Machine
from rig.result import percentile
from rig.simulation.backups import oracle
from rig.simulation.backups.site import PARTITIONS, PLACE, SAVE_S, Site, report_of, stored_files

WRITES_PER_S = 25
SLOW_SYNC_S = 0.3
DISTANT_INTERVAL_S = 5  # a shorter one does not cover a cut's round trips


def outage(site: Site) -> None:
    """The store is unreachable for a while."""
    hidden = PLACE.rename("unmounted")
    PLACE.touch()
    site.write()
    time.sleep(site.chance.uniform(1, 6))
    PLACE.unlink()
    hidden.rename(PLACE)


def lost_file(site: Site) -> None:
    """The store loses or truncates a file: any, or a new one."""
    earlier = stored_files()
    site.save()
    victim = site.chance.choice(sorted(stored_files() - site.chance.choice((earlier, set[Path]()))))
    size = site.chance.choice((None, None, 0, victim.stat().st_size // 2))
    site.log(f"  {victim} {'is deleted' if size is None else f'shrinks to {size} bytes'}")
    site.damaged.add(victim)
    if size is None:
        victim.unlink()
    else:
        os.truncate(victim, size)
    if site.chance.random() < 0.5:
        crash(site)


def crash(site: Site) -> None:
    writer = site.writer()
    writer.kill()
    site.lab.start(writer)


def frozen_writer(site: Site) -> None:
    writer = site.writer()
    writer.send_signal(signal.SIGSTOP)
    site.save(next(machine for machine in site.lab.members if machine is not writer))
    writer.go_on()


def run_load(site: Site, machines: Sequence[Machine], seconds: int) -> tuple[float, int]:
    """Writes at a steady rate. Returns the p99, and the number of consistent cuts meanwhile."""
    def timed_write(number: int) -> float:
        began = time.monotonic()
        if not site.try_write(machines[number % len(machines)], 1 + number % PARTITIONS, oracle.LOAD):
            raise oracle.Violation("a write has failed beside the increments")
        return time.monotonic() - began

    writes, cuts = [], set()
    with ThreadPoolExecutor(3 * WRITES_PER_S) as pool:
        for number in range(seconds * WRITES_PER_S + 1):
            writes.append(pool.submit(timed_write, number))
            if number % WRITES_PER_S == 0:
                cuts.add(report_of(machines[0]).get("complete_at"))
            time.sleep(1 / WRITES_PER_S)
    p99 = percentile([write.result() for write in writes], 0.99)
    site.log(f"  {len(cuts) - 1} consistent cuts in {seconds} s; the p99 of writes is {p99 * 1000:.0f} ms")
    return p99, len(cuts) - 1


def sick_writer(site: Site) -> None:
    """The writer's disk becomes slow. Its cuts must not slow the other nodes down."""
    writer = site.writer()
    others = [machine for machine in site.lab.members if machine is not writer]
    writer.disk.impair(sync_extra_s=SLOW_SYNC_S)

    def is_relieved() -> bool:
        site.try_write(others[0], 1, oracle.LOAD)
        return not writer.leads() and site.writer() is not writer
    site.lab.wait("another node writes the increments", is_relieved, SAVE_S)
    p99, cuts = run_load(site, others, site.interval_s + 1)
    if p99 > SLOW_SYNC_S / 2 or cuts == 0:
        raise oracle.Violation(f"beside a slow node, the p99 of writes is {p99:.3f} s, with {cuts} cuts")
    writer.disk.impair()


def distance(site: Site) -> None:
    """Under load, each interval has a consistent cut at the round trips that the manual supports."""
    round_trip_s, due = site.chance.choice((0.07, 0.3, 0.15, 0.3)), 3
    site.log(f"  a round trip takes {round_trip_s * 1000:.0f} ms")
    with site.lab.slow_links(round_trip_s / 2):
        time.sleep(2)  # the election timeouts adapt
        cuts = run_load(site, site.lab.members, due * DISTANT_INTERVAL_S + 2)[1]
    if cuts < due:
        raise oracle.Violation(f"{cuts} of {due} increments were consistent")


def lost_set(site: Site) -> None:
    """All holders of a partition are down. The other one's writes are still saved."""
    lab = site.lab
    system, *groups = (set(group.voters) for group in lab.layout().groups)
    lost = min(groups, key=lambda voters: len(voters & system))
    victims = [machine for machine in lab.members if machine.peer_listen in lost]
    for machine in victims:
        machine.kill()
    site.write(only=next(number for number, voters in enumerate(groups, 1) if not voters & lost))
    time.sleep(site.interval_s + 5)
    site.saved = frozenset(site.written)
    oracle.check_newest(site, lost_quorum=True)
    lab.start(*victims)
