"""The rule of healing, checked before the operator repairs anything.

While each partition has a live majority and the data fits, the cluster returns to full replication by itself.
Otherwise it makes nothing worse, and says what it waits for. No fault takes a majority for good, so if one is missing,
the cluster has given it up, or has accepted a command that it had to refuse.
"""
import time
from collections.abc import Iterator
from typing import Any

from rig.lab import Unavailable
from rig.scenarios.failures import REPLACE_AFTER_S
from rig.simulation.healing import disks
from rig.simulation.healing.episode import Episode, node_id, view
from rig.simulation.lab import SimulatedMachine, simulated
from rig.workloads.chain import Chain

HEAL_S = 60
LOAD_S = 15  # the load stops then, so that it cannot fill a small disk
STABLE_S = 2
REACTION_S = REPLACE_AFTER_S + 3  # by then the cluster has begun to replace a node
MUCH_SLOWER_S = 0.1  # for a sync; the others take up to 2 ms


def awaits_space(episode: Episode, member: SimulatedMachine) -> bool:
    """A node that needs a copy may wait for room, but must not fill its disk with it."""
    if disks.surely_fit(episode) or disks.is_full(member) or not member.is_running():
        return False
    is_empty = member in episode.damaged or member not in episode.first_members
    return is_empty or "enlarge" in view(member).get("advice", "")


def outages(episode: Episode) -> Iterator[str]:
    """Sound nodes must be ready, and all partitions take writes."""
    serving = []
    for member in episode.sound():
        status, text = member.probe("/readyz")
        if status == 200:
            serving.append(member)
        elif not awaits_space(episode, member):
            yield f"{member.name} is not ready: {' '.join(text.split()) or member.log_tail()[-400:]}"
    traffic = episode.stage.traffic
    for key in traffic.workload(Chain).keys if serving else []:
        entry = episode.chance.choice(serving)
        result = traffic.api.attempt(key.owner, "PATCH", key.path, {"content": traffic.context.unique()},
                                     (entry.host, entry.port))
        if not result.ok:
            yield f"partition {int(key.owner.partition, 16)} takes no write at {result}"


def missing_copies(episode: Episode, page: dict[str, Any]) -> Iterator[str]:
    live = {node_id(member) for member in episode.lab.running()}
    staying = len(episode.lab.members) - len(episode.leaving)
    for number, group in enumerate(page["partitions"]):
        copies = 5 if staying >= 5 else 3
        if number > 0 and page["sets"] > 0:
            copies = min(copies, int(page["copies"]))
        voters, possible = len(live.intersection(group["voters"])), min(copies, len(episode.sound()))
        if voters < possible:
            yield f"partition {number} has {voters} live voters instead of {possible}"


def slow_leaders(episode: Episode) -> Iterator[str]:
    if len(episode.impaired()) == 1 and len(episode.sound()) >= 2:
        for machine in simulated(episode.slow):
            if machine.disk.state.sync_extra_s >= MUCH_SLOWER_S and (partitions := machine.leads()):
                yield f"{machine.name} has a slow disk, and still leads {sorted(partitions)}"


def violations(episode: Episode) -> Iterator[str]:
    yield from outages(episode)
    page = next(filter(None, (view(member) for member in episode.lab.members if member.is_ready())), None)
    if not page:
        yield "no node is ready"
        return
    yield from (f"the removal of {machine.name} gets no definite response" for machine in episode.unconfirmed)
    missing = list(missing_copies(episode, page))
    removals = [f"the removal of {machine.name} does not end" for machine in episode.leaving]
    if disks.surely_fit(episode):
        yield from missing
        if not episode.impaired():
            yield from removals
    if not page.get("advice"):
        for flaw in missing + removals + [f"{machine.name} is dead" for machine in episode.dead]:
            yield f"{flaw}, and belfry nodes has no advice"
    yield from slow_leaders(episode)


def check(episode: Episode) -> None:
    """Waits until the rule holds and keeps holding, since a repair may do its harm later."""
    time.sleep(REACTION_S if episode.impaired() else 1)
    began = violated = time.monotonic()
    while time.monotonic() - violated < STABLE_S:
        time.sleep(1)
        if time.monotonic() - began > LOAD_S:
            episode.stage.traffic.pause()
        if violation := next(violations(episode), None):
            violated = time.monotonic()
            if violated - began > HEAL_S:
                raise Unavailable(f"the cluster has not healed in {HEAL_S} s: {violation}")
    episode.stage.traffic.resume()
