"""One run: listeners and waiting consumers under overlapping faults. Some runs do that in the middle of an upgrade.

`--search delivery` checks the clients that wait. A run has three nodes and a gateway, or six nodes, so some clients are
at a node without their data. Faults of processes, links and disks overlap for 4 s, and the cluster may grow. In 30 % of
the runs this happens in the middle of an upgrade from the last release, and the checks also run on the mixed cluster.

The clients, and what must hold for them after the faults:
- Nine event streams follow three of seven channels each. Some hang up, and resume at any node. Their messages, direct
  messages and mentions equal the channels' histories: each once, in order, and no others. A new message arrives within
  2 s.
- Three groups of five long polls and streams wait on a topic with all partitions. One group has `max_in_flight`. Every
  group gets every job. A burst arrives within 0.9 s, also while each consumer keeps its job and one hangs up.

WebSockets, SQS and beanstalkd are not among its clients. `tools/soak delivery` searches from a new seed.
"""
import functools
import random
from collections.abc import Callable, Sequence
from pathlib import Path

from rig import terminal
from rig.machine import Machine
from rig.result import Result
from rig.runner import Run, node_flags
from rig.simulation import overlap
from rig.simulation.delivery.consumers import Consumers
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
         "cold-cache", "grow", "upgrade")
UPGRADE_SHARE = 0.3
REQUESTS_PER_S, CLIENTS, FAULTS_S = 20, 6, 4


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


def prepare(job: Job) -> Run:
    chance, kinds = random.Random(f"{job.seed} delivery"), job.only.split(",") if job.only else KINDS
    nodes = job.nodes or chance.choice((3, 3, 3, 3, 6))
    shape = Shape(nodes, has_gateway=nodes < 6, workers=chance.choice((1, 1, 2)), partitions=chance.choice((2, 4)))
    upgrades = "upgrade" in kinds and (chance.random() < UPGRADE_SHARE or bool(job.only))
    steps: dict[str, Callable[[Stage], None]] = {
        "begin-upgrade": begin_upgrade, "overlap": lambda stage: overlap.overlap(stage, kinds, FAULTS_S),
        "finish-upgrade": finish_upgrade}
    names = list(steps) if upgrades else ["overlap"]
    if upgrades and job.old_binary:
        Path(OLD_BINARY).symlink_to(job.old_binary)
    print(f"seed {job.seed}: {shape}\n{terminal.HEADER}")
    flags = node_flags(nodes, names, [*shape.flags(), *(job.flags or "").split()])
    lab = SimulatedLab(OLD_BINARY if upgrades else BINARY, flags, None, shape.has_gateway, job.seed)
    load = functools.partial(Traffic, rate=REQUESTS_PER_S, threads=CLIENTS, workloads=[Chain, Listeners, Consumers])
    return Run(Result(job.seed, nodes, version=""), lab, names, BINARY, steps, load)
