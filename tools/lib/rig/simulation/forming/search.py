"""One run: a story, on a random number of machines with disks of one kind."""
import os
import random
from collections.abc import Callable, Iterable

from harness import WaitTimeout, settings
from rig.lab import Unavailable
from rig.machine import CommandFailed
from rig.simulation import world
from rig.simulation.forming import clones, oracle, slips, stories
from rig.simulation.forming.site import BALLAST_MIB, RESERVE_MIB, Site
from rig.simulation.healing.search import print_state
from rig.simulation.lab import SimulatedLab
from rig.simulation.launcher import BINARY, Job, Verdict
from rig.simulation.shape import Shape

STORIES: dict[str, Callable[[Site], None]] = {story.__name__.replace("_", "-"): story for story in (
    stories.restore, stories.restore_plan, stories.lost_disk, stories.lost_majority, stories.grow,
    slips.slip_replace, slips.slip_volumes, slips.slip_plan, slips.slip_quorum_loss, slips.slip_lost_set,
    clones.clone_single, clones.clone_member, clones.clone_cluster, clones.clone_backups, clones.clone_rollback)}
KINDS = [*STORIES, *BALLAST_MIB]
NEED_NO_SPACE = ("lost-", "slip-", "clone-")


def choose(job: Job, chance: random.Random, kinds: Iterable[str]) -> str:
    """One of those that --only names, or else any."""
    possible = list(kinds)
    return chance.choice([kind for kind in possible if kind in (job.only or "").split(",")] or possible)


def sizes(story: str, has_ballast: bool) -> tuple[int, ...]:
    if story == "slip-lost-set":
        return 6, 7
    if story.startswith("clone-"):
        return 3, 3, 3, 3, 5
    if story.startswith("slip-"):
        return 3, 4, 6, 6, 6, 7
    return (4, 6, 6, 6, 6, 7) if has_ballast or story == "grow" else (3, 3, 4, 5, 6)


def run(job: Job) -> Verdict:
    del os.environ[settings.JOIN_IS_COMPLETE]
    chance = random.Random(f"{job.seed} forming")
    story = choose(job, chance, STORIES)
    disks = choose(job, chance, ["large-disks"] if story.startswith(NEED_NO_SPACE) else [*BALLAST_MIB, "small-disks"])
    has_ballast = BALLAST_MIB[disks] > 0
    nodes = job.nodes or chance.choice(sizes(story, has_ballast))
    shape = Shape(nodes=nodes, partitions=chance.choice((2, 4, 4)) if has_ballast else 2, segment_kib=128)
    flags = [*shape.flags(), "--move-after-s", chance.choice(("300", "300", "5")), *(job.flags or "").split()]
    print(f"seed {job.seed}: {story}, {disks}, {nodes} nodes, {' '.join(flags)}")
    lab = SimulatedLab(BINARY, ["--limits", "off", "--disk-reserve-mib", str(RESERVE_MIB), "--durable-interval-ms",
                                "400", *flags], None, False, job.seed)
    site, problems = Site(lab, chance, nodes, shape.partitions, disks), []
    site.figures[story] += 1
    try:
        STORIES[story](site)
        oracle.check_writes(site)
    except (Unavailable, CommandFailed, WaitTimeout) as error:
        problems.append(f"{story}, {disks}: {error}")
        print_state(lab)
    alarms = [alarm for machine in lab.machines for alarm in machine.take_alarms()]
    return Verdict(world.digest(), next(iter(alarms + problems), None), dict(site.figures))
