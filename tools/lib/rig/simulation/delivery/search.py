"""One run: listeners and waiting consumers under overlapping faults. Some runs do that in the middle of an upgrade.

`--search delivery` checks the clients that wait. A run has three nodes and a gateway, or six nodes, so some clients are
at a node without their data. Faults of processes, links and disks overlap for 4 s, and the cluster may grow. On six
nodes, partitions move meanwhile in 60 % of the runs. In 30 % of the runs all this happens in the middle of an upgrade
from the last release, and the checks also run on the mixed cluster. With `--only`, each run has the moves and the
upgrade that the list names.

The clients, and what must hold for them after the faults:
- Nine event streams follow three of seven channels each. Some hang up, and resume at any node. Their messages, direct
  messages and mentions equal the channels' histories: each once, in order, and no others. A new message arrives within
  2 s.
- Seven streams follow three channels whose messages are edited, reacted to and deleted. No change comes twice, before
  an earlier one, or after a newer version of its message, and members end with what the channel shows. Three of them
  belong to a guest, who is removed or denied the channel, and let in again. Meanwhile the guest gets nothing that was
  written after the loss of access.
- Three groups of five long polls and streams, and a lone long poll, wait on a topic with all partitions. One group has
  `max_in_flight`. Every group gets every job. A burst arrives within 0.9 s, also while each consumer keeps its job and
  one hangs up. What is left of it arrives within 0.9 s of the consumers' return.
- A second topic gets only a few jobs. They have all arrived 6 s after the cluster is healthy.

WebSockets, SQS and beanstalkd are not among its clients. `tools/soak delivery` searches from a new seed.
"""
import contextlib
import functools
import random
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from rig import terminal
from rig.machine import CommandFailed, Machine
from rig.result import Result
from rig.runner import Run, node_flags
from rig.simulation import overlap
from rig.simulation.delivery.changes import Changes
from rig.simulation.delivery.consumers import Consumers, RareJobs
from rig.simulation.delivery.listeners import Listeners
from rig.simulation.healing.search import OLD_BINARY
from rig.simulation.lab import SimulatedLab
from rig.simulation.launcher import BINARY, Job
from rig.simulation.shape import Shape
from rig.stage import Stage
from rig.traffic import Traffic
from rig.workloads.chain import Chain

# A power cut is left out: its clients notice it only after a timeout, and to the other nodes it is a partition.
KINDS = ("kill", "pause", "stop", "restart", "partition", "one-way", "link", "reset", "delay", "slow-disk",
         "cold-cache", "grow", "move", "upgrade")
UPGRADE_SHARE, MOVE_SHARE = 0.3, 0.6
REQUESTS_PER_S, CLIENTS, FAULTS_S = 40, 8, 4


def _upgrade(stage: Stage, machines: Sequence[Machine]) -> None:
    for machine in machines:
        machine.stop()
        machine.binary = stage.new_binary
        stage.lab.start(machine)
        stage.did(f"{machine.name} is upgraded")


def begin_upgrade(stage: Stage) -> None:
    machines = stage.lab.machines
    _upgrade(stage, stage.chance.sample(machines, stage.chance.randrange(1, len(machines))))


def finish_upgrade(stage: Stage) -> None:
    machines = stage.lab.machines
    _upgrade(stage, [machine for machine in machines if machine.binary == OLD_BINARY])
    stage.lab.wait("all features are on", lambda: not any(node.metric("belfry_upgrade_pending") for node in machines))
    stage.count("upgrades")


def _change_copies(stage: Stage) -> None:
    """Six nodes hold five copies in one set, and three in two. So every node gains or loses partitions."""
    def is_changed() -> bool:
        with contextlib.suppress(CommandFailed):  # a fault is in the way
            asked = stage.chance.choice(stage.lab.members)
            asked.command("copies", copies)
            return True
        return False
    copies = "5" if stage.lab.layout().copies == "3" else "3"
    time.sleep(stage.chance.uniform(0, FAULTS_S / 2))
    stage.lab.wait(f"belfry copies {copies} succeeds", is_changed)
    stage.count("changes of the copies")


def overlap_with_moves(stage: Stage, kinds: Sequence[str]) -> None:
    with ThreadPoolExecutor(1) as pool:
        moved = pool.submit(_change_copies, stage)
        overlap.overlap(stage, kinds, FAULTS_S)
        moved.result()


def prepare(job: Job) -> Run:
    chance, kinds = random.Random(f"{job.seed} delivery"), job.only.split(",") if job.only else KINDS
    nodes = job.nodes or chance.choice((3, 3, 3, 3, 6))
    shape = Shape(nodes, has_gateway=nodes < 6, workers=chance.choice((1, 1, 2)), partitions=chance.choice((2, 4)))
    upgrades = "upgrade" in kinds and (chance.random() < UPGRADE_SHARE or bool(job.only))
    moves = "move" in kinds and nodes >= 6 and (chance.random() < MOVE_SHARE or bool(job.only))
    steps: dict[str, Callable[[Stage], None]] = {
        "begin-upgrade": begin_upgrade, "finish-upgrade": finish_upgrade,
        "overlap": lambda stage: overlap_with_moves(stage, kinds) if moves else overlap.overlap(stage, kinds, FAULTS_S)}
    names = ["begin-upgrade", "overlap", "finish-upgrade"] if upgrades else ["overlap"]
    if upgrades and job.old_binary:
        Path(OLD_BINARY).symlink_to(job.old_binary)
    print(f"seed {job.seed}: {shape}\n{terminal.HEADER}")
    flags = node_flags(nodes, names, [*shape.flags(), *(job.flags or "").split()])
    lab = SimulatedLab(OLD_BINARY if upgrades else BINARY, flags, None, shape.has_gateway, job.seed)
    load = functools.partial(Traffic, rate=REQUESTS_PER_S, threads=CLIENTS,
                             workloads=[Chain, Listeners, Changes, Consumers, RareJobs])
    return Run(Result(job.seed, nodes, version=""), lab, names, BINARY, steps, load)
