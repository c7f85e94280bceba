"""All that can happen in an episode, and how often."""
import time
from collections.abc import Callable
from dataclasses import dataclass

from rig.simulation.faults import FAULTS
from rig.simulation.healing import damage, operator, rolling
from rig.simulation.healing.episode import Episode

TRANSIENT_S = 2


@dataclass(frozen=True)
class Event:
    happen: Callable[[Episode], None]
    weight: float
    suits_upgrade: bool = False  # the last release survives it, too


def transient(episode: Episode) -> None:
    """The faults of the overlap search. They end by themselves, so they may hit a majority."""
    episode.inject_at_random(list(FAULTS.values()), time.monotonic() + TRANSIENT_S)


def power_cut(episode: Episode) -> None:
    """Of any number of nodes."""
    episode.inject_at_random([FAULTS["power"]], time.monotonic() + TRANSIENT_S)
    episode.stage.count("rounds of power cuts")


EVENTS = {
    "lost-disk": Event(damage.lost_disk, 3, suits_upgrade=True),
    "corruption": Event(damage.corruption, 2),
    "dead-node": Event(damage.dead_node, 4),
    "failing-file": Event(damage.failing_file, 3),
    "slow-disk": Event(damage.slow_disk, 1),
    "transient": Event(transient, 3, suits_upgrade=True),
    "add": Event(operator.add, 1, suits_upgrade=True),
    "remove": Event(operator.remove, 3),
    "replace": Event(operator.replace, 1),
    "compact": Event(operator.compact, 1, suits_upgrade=True),
    "rotate": Event(rolling.rotate, 0.5),
}
DEFAULT_KINDS = (*EVENTS, "small-disks", "upgrade")
KINDS = (*DEFAULT_KINDS, "cold-pages")
