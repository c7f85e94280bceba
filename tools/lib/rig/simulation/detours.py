"""Scripts in which a lagging node can be reached through another node, but not directly."""
import time

from rig import layout
from rig.lab import require
from rig.machine import Machine
from rig.scenarios.sick_disks import leader_of, others
from rig.scenarios.slow_links import PUBLISH_BYTES, create_topics, fall_behind, publish
from rig.simulation import world
from rig.simulation.lab import impaired_routes
from rig.simulation.scenarios import scenario
from rig.simulation.shape import Shape
from rig.stage import Stage

ONE_LEADER = Shape(partitions=1, election_timeout_ms=200)


def applied_index(machine: Machine) -> int:
    return int(layout.request(machine, "GET")[1]["partitions"][1]["applied"])


@scenario(ONE_LEADER)
def catch_up_waits_for_direct_link(stage: Stage) -> None:
    """a restarted node connects to its leader last, and does not catch up through the other node"""
    lab = stage.lab
    require(len(lab.members) == 3, "this scenario needs three nodes")
    stage.traffic.pause()
    late, healthy = fall_behind(stage, 4)
    leader = leader_of(lab, 1)
    [relay] = [machine for machine in healthy if machine is not leader]
    relay_before, goal = relay.received_bytes(), applied_index(leader)
    with impaired_routes([(leader, late), (late, leader)], world.Route(delay_s=0.05)):
        lab.start(late)
        lab.wait(f"{late.name} has caught up", lambda: applied_index(late) >= goal)
    relayed = relay.received_bytes() - relay_before
    require(relayed < PUBLISH_BYTES / 2, f"{relayed} bytes went to {relay.name}")


@scenario(ONE_LEADER)
def catch_up_on_a_flapping_detour(stage: Stage) -> None:
    """a node has no link to its leader, and its other connections are reset twice a second"""
    lab = stage.lab
    require(len(lab.members) == 3, "this scenario needs three nodes")
    stage.traffic.pause()
    [topic] = create_topics(stage, 1)
    time.sleep(4)  # the leadership settles
    leader = leader_of(lab, 1)
    late, relay = others(lab, leader)
    broken = world.Route(drops_packets=True)
    with impaired_routes([(leader, late), (late, leader)], broken):
        with impaired_routes([(relay, late), (late, relay)], broken):
            time.sleep(4)  # until nobody reaches it
            require(publish(stage, leader, topic) == 201, "the publish failed")
        goal = applied_index(leader)
        for _ in range(10):
            world.reset_connections(late.number)
            time.sleep(0.5)
        require(applied_index(late) >= goal, f"{late.name} has not caught up")
