"""The kinds of faults, and their order for a seed."""
import random
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from rig.scenarios import failover, failures, operations, replicas, scaling, sick_disks, slow_links
from rig.scenarios.mishaps import MISHAPS
from rig.stage import Stage


def by_name(*steps: Callable[[Stage], None]) -> dict[str, Callable[[Stage], None]]:
    return {step.__name__.replace("_", "-"): step for step in steps}


FAULTS = by_name(failures.kill, failures.pause, failures.partition, failures.clock, failures.power, failures.lose,
                 failures.full_disk, failures.full_cluster, operations.replace, operations.grow, operations.shrink,
                 operations.restore, operations.upgrade, operations.clone)
SURVIVED_BY_OLD_RELEASE = ("kill", "pause", "partition", "clock", "power")
SICK_DISKS = by_name(sick_disks.one_disk_hangs, sick_disks.one_disk_is_slow, sick_disks.one_disk_fails,
                     sick_disks.one_disk_is_full)
DELAYED_FAILOVERS = by_name(slow_links.failover_at_100_ms, slow_links.failover_at_300_ms)
# These check time bounds, so the drill runs them with default flags.
IMPAIRMENTS = SICK_DISKS | DELAYED_FAILOVERS | by_name(slow_links.failover_on_lan, slow_links.catch_up_at_100_mbit)
STEPS = FAULTS | MISHAPS | IMPAIRMENTS | by_name(scaling.scale_out, scaling.scale_in, scaling.zone, failover.failover,
                                                 replicas.replicas)


@dataclass(frozen=True)
class Scenario:
    """Steps in a fixed order. The seed chooses their victims and moments."""
    nodes: int
    steps: tuple[str, ...]
    summary: str


SCENARIOS = {
    "scale": Scenario(3, ("scale-out", "scale-in"), "3, then 9, then 6 nodes; both sides of moves are killed"),
    "upgrade-scale": Scenario(3, ("upgrade", "scale-out", "scale-in"),
                              "the same after an upgrade from the last release"),
    "zone": Scenario(9, ("zone", "lose"), "nine nodes in three zones lose a zone, then a set node by node"),
    "failover": Scenario(3, ("failover",), failover.failover.__doc__ or ""),
    "mishaps": Scenario(3, tuple(MISHAPS), "operators' mistakes, in an order that the seed chooses"),
    **{name: Scenario(3, (name,), step.__doc__ or "") for name, step in IMPAIRMENTS.items()},
    "sick-disks": Scenario(3, tuple(SICK_DISKS), "the four scenarios of one disk, in turn"),
}


def ordered(steps: Sequence[str], seed: int) -> list[str]:
    return random.Random(seed).sample(steps, len(steps)) if steps[0] in MISHAPS else list(steps)


def draw(seed: int, kinds: Sequence[str], count: int) -> list[str]:
    """No kind repeats before all have occurred. An upgrade comes once, before any but the simple faults."""
    chance, plan = random.Random(seed), list[str]()
    while len(plan) < count and kinds:
        plan += chance.sample(kinds, len(kinds))
        kinds = [kind for kind in kinds if kind != "upgrade"]
    del plan[count:]
    if "upgrade" in plan:
        place = next(at for at, kind in enumerate(plan) if kind not in SURVIVED_BY_OLD_RELEASE)
        plan.remove("upgrade")
        plan.insert(place, "upgrade")
    return plan
