"""The last check of a run: every data directory is intact, and the replicas of each partition have the same rows."""
import re
import time
from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path

from rig.lab import Lab, Unavailable
from rig.machine import Machine
from rig.stage import Stage
from rig.traffic import Finding

ATTEMPTS = 5
QUIET_S = 1
PARTITION = re.compile(r"^partition (\d+): applied ([1-9]\d*), (rows \d+, hash \w+),.* vote \d+$", re.M)

Replicas = dict[str, tuple[str, str]]  # by node: the applied index, and a description of the rows


def read_replicas(lab: Lab, verify_flags: Sequence[str] = ()) -> dict[str, Replicas]:
    """Kills all nodes at the same instant, and runs `belfry verify` on each."""
    machines: list[Machine] = [*lab.members, *lab.guests]
    partitions: dict[str, Replicas] = defaultdict(dict)
    for machine in machines:
        machine.kill()
    for machine in machines:
        for partition, applied, rows in PARTITION.findall(machine.command("verify", *verify_flags)):
            partitions[partition][machine.name] = applied, rows
    return partitions


def replicas(stage: Stage, verify_flags: Sequence[str] = ()) -> None:
    """all nodes are stopped, verified and compared"""
    # Background work goes on without load, so a partition's replicas may be at different indexes in one attempt.
    stage.traffic.pause()
    stage.findings += stage.traffic.ledger.take_findings()
    for machine in stage.lab.machines:
        if any(Path(machine.data).glob("damaged-*")):  # no fault corrupts synced data
            stage.findings.append(Finding("inconsistent", "disk", f"{machine.name} has set its data aside as corrupt"))
    pending = [str(partition) for partition in range(len(stage.lab.layout().groups))]
    for attempt in range(ATTEMPTS):
        time.sleep(QUIET_S * (1 + attempt))
        partitions = read_replicas(stage.lab, verify_flags)
        for partition, copies in partitions.items():
            if partition in pending and len({applied for applied, _ in copies.values()}) == 1:
                pending.remove(partition)
                stage.count("replicas compared", len(copies))
                if len(set(copies.values())) > 1:
                    stage.findings.append(Finding("inconsistent", "replicas", f"partition {partition}: {copies}"))
        if not pending:
            stage.has_ended = True
            return
        stage.lab.start(*stage.lab.members, *stage.lab.guests)
    raise Unavailable(f"the replicas of partition {pending[0]} never reach the same index: {partitions[pending[0]]}")
