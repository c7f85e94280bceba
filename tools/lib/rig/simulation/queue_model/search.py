"""One run: a cluster, and the same random history on a topic with one partition and on one with eight."""
import random
from collections import Counter
from collections.abc import Sequence

from rig.lab import OPERATOR, Lab
from rig.real.network import DRILL_ADDRESS
from rig.simulation import world
from rig.simulation.lab import SimulatedLab
from rig.simulation.launcher import BINARY, Job, Verdict
from rig.simulation.queue_model.actions import ACTIONS, draw_settings
from rig.simulation.queue_model.audit import audit
from rig.simulation.queue_model.consumers import Receiver, serve_webhooks
from rig.simulation.queue_model.ledger import Violation, require
from rig.simulation.queue_model.topic import Topic

PARTITIONS = 8
STEPS = 60
FLAGS = ("--limits", "off", "--partitions", str(PARTITIONS), "--workers", "1", "--log-segment-mib", "4",
         "--election-timeout-ms", "1000", "--heartbeat-ms", "250", "--webhook-allow", DRILL_ADDRESS)


def start_cluster(job: Job) -> Lab:
    nodes = job.nodes or random.Random(f"{job.seed} shape").choice((1, 1, 3, 3, 6))
    print(f"seed {job.seed}: {nodes} nodes")
    lab = SimulatedLab(BINARY, [*FLAGS, *(job.flags or "").split()], None, False, job.seed)
    lab.found(nodes)
    if nodes > 1:
        lab.wait_healthy()
    lab.wait("all features are on", lambda: not any(node.metric("belfry_upgrade_pending") for node in lab.members))
    return lab


def finish(topic: Topic) -> None:
    """Every group gets all that it still owes."""
    for name, group in topic.ledger.groups.items():
        if group.is_paused:
            topic.call("POST", f"/groups/{name}/resume", {})
            group.is_paused = False
            audit(topic)
        Receiver(topic, name).drain()
    audit(topic)
    topic.call("DELETE", "")


def run_history(topic: Topic, seed: int, names: Sequence[str]) -> None:
    """Each step has a generator of its own, so both topics get the same steps, whatever the earlier ones returned."""
    chance = random.Random(f"{seed} history")
    topic.create(draw_settings(chance))
    weights = [ACTIONS[name][1] * chance.choice((1, 1, 3)) for name in names]
    for number, name in enumerate(chance.choices(names, weights, k=STEPS)):
        owed = {group.name: len(group.owed) for group in topic.ledger.groups.values()}
        limits = [topic.ledger.settings[setting] for setting in ("max_messages", "overflow", "idle_group_ms")]
        print(f"{world.timestamp()} {number:3} {name:16} {len(topic.ledger.stored)} stored, owed {owed}, {limits}")
        ACTIONS[name][0](topic, random.Random(f"{seed} step {number}"))
        audit(topic)
        topic.figures["steps"] += 1
    finish(topic)


def run(job: Job) -> Verdict:
    lab, figures, failures = start_cluster(job), Counter[str](), []
    serve_webhooks()
    for partitions in (1, PARTITIONS):
        print(f"partitions: {partitions}")
        token = lab.members[0].login(OPERATOR["username"]).token or ""
        topic = Topic(lab, token, f"model-{job.seed}-{partitions}", partitions, figures)
        try:
            run_history(topic, job.seed, job.only.split(",") if job.only else list(ACTIONS))
            alarms = [alarm for node in lab.members for alarm in node.take_alarms()]
            require(not alarms, "node", "; ".join(alarms))
        except Violation as violation:
            failures.append(f"partitions: {partitions}; {violation}")
    return Verdict(world.digest(), "\n".join(failures) or None, dict(figures))
