"""A script for the cluster's time after an outage (node/time/cluster_time.h)."""
import time

from rig.lab import require
from rig.simulation.scenarios import scenario
from rig.simulation.shape import Shape
from rig.stage import Stage

OUTAGE_S, LEASE_S = 120, 100
TOPIC = "/topics/lost-time"
RECEIVE = TOPIC + "/groups/workers/receive"


@scenario(Shape(nodes=4, partitions=1))
def learner_outlasts_an_outage(stage: Stage) -> None:
    """all nodes lose power, and the learner returns long before the voters; its promotion ends no lease"""
    lab, api, user = stage.lab, stage.traffic.api, stage.traffic.context.users[0]
    stage.traffic.pause()
    api.require(user, "PUT", TOPIC, {"visibility_ms": LEASE_S * 1000})
    api.require(user, "POST", TOPIC + "/messages", {"messages": [{"body": "job"}]})
    voters = lab.voters()
    learner, = (member for member in lab.members if member not in voters)
    for node in lab.members:
        node.disk.lose_power()
        node.kill()
    for node in lab.members:
        node.disk.regain_power()
    lab.launch(learner)
    time.sleep(OUTAGE_S)
    for node in voters:  # so the learner hears all of them before they have agreed
        node.block(other for other in voters if other is not node)
        lab.launch(node)
    time.sleep(3)
    lab.reconnect()
    lab.wait_ready(*lab.members)
    leased_at = time.monotonic()
    require(api.require(user, "POST", RECEIVE, {})["messages"], "the job was not delivered")
    voters[-1].kill()
    lab.wait("the learner is promoted", lambda: lab.roles(learner).get(learner.peer_listen) == "voter")
    time.sleep(2)
    is_delivered = bool(api.require(user, "POST", RECEIVE, {})["messages"])
    lasted_s = time.monotonic() - leased_at
    require(lasted_s < LEASE_S, "the promotion took longer than the lease")
    require(not is_delivered, f"a lease of {LEASE_S} s ended within {lasted_s:.0f} s")
    lab.start(voters[-1])
