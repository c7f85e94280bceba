"""An operator who gives commands without looking at the cluster first, accepts refusals, and follows advice."""
import contextlib
import re
import shutil
import time
from pathlib import Path

from rig import layout
from rig.lab import require
from rig.machine import Machine
from rig.simulation.faults import has_refused_to_start
from rig.simulation.healing import disks
from rig.simulation.healing.episode import PROCESS, Episode, node_id, view
from rig.simulation.lab import simulated
from rig.simulation.overlap import NODES_MAX, NODES_MIN
from harness import WaitTimeout, wait

PATIENCE_S = 8
ADVISES_DELETION = re.compile(r"stop it and delete its data")
BLAMES_SPACE = re.compile(r"\b(space|room|fits?)\b")


# ---- commands ----

def add_node(episode: Episode) -> Machine:
    lab = episode.lab
    machine, model = simulated([lab.new_machine(), episode.chance.choice(lab.members)])
    machine.disk.resize(model.disk.size)
    episode.has_new_membership = True
    episode.report("added nodes", f"{machine.name}: joins")
    lab.members.append(machine)
    lab.launch(machine)
    return machine


def request_removal(episode: Episode, machine: Machine) -> None:
    """The machine must be in `unconfirmed`, and stays there unless the response is definite."""
    asked = episode.chance.choice(episode.sound() or simulated(episode.lab.members))
    listed = [node for node in view(asked).get("nodes", []) if node["id"] == node_id(machine)]
    status, problem = layout.request(asked, "DELETE", f"/nodes/{node_id(machine)}")
    detail = problem.get("detail", "")
    episode.log(f"{machine.name}: belfry remove, at {asked.name}: {status or 'no response'} {detail}")
    if status == 0 or status >= 500:
        return
    episode.unconfirmed.remove(machine)
    episode.stage.count("removals" if status == 204 else "refused removals")
    if status == 204:
        episode.leaving.append(machine)
        return
    require(detail, f"the removal of {machine.name} was refused without a reason: {problem}")
    is_dead = machine in episode.dead and any(node["state"] == "lost" for node in listed)
    require(not (is_dead and BLAMES_SPACE.search(detail)), f"the removal of a dead node was refused: {detail}")


def remove_node(episode: Episode, candidates: list[Machine]) -> None:
    """attend() sends the request. A node that is getting a new identity cannot be named."""
    unnamed = [machine for machine in episode.damaged if machine not in episode.impaired()]
    candidates = [machine for machine in candidates if machine in episode.lab.members and node_id(machine)
                  and machine not in unnamed + episode.leaving + episode.unconfirmed]
    if candidates:
        episode.has_new_membership = True
        episode.unconfirmed.append(episode.chance.choice(candidates))


def add(episode: Episode) -> None:
    for _ in range(min(episode.chance.randint(1, 2), NODES_MAX - len(episode.lab.members))):
        add_node(episode)


def remove(episode: Episode) -> None:
    for _ in range(episode.chance.randint(1, 2)):
        remove_node(episode, episode.lab.members)
        time.sleep(episode.chance.uniform(0, 3))


def replace(episode: Episode) -> None:
    """Adds a node, and removes another as soon as the new one is listed."""
    old, new = list(episode.lab.members), add_node(episode)
    with contextlib.suppress(WaitTimeout):
        wait("it is listed", lambda: new.peer_listen in episode.lab.roles(episode.chance.choice(old)), PATIENCE_S, 0.1)
    remove_node(episode, episode.impaired() or old)


def compact(episode: Episode) -> None:
    if candidates := episode.available(PROCESS):
        machine = episode.chance.choice(candidates)
        status, problem = layout.request(machine, "POST", "/compaction")
        episode.report("compactions" if 0 < status < 300 else "refused compactions",
                       f"{machine.name}: belfry compact: {status or 'no response'} {problem.get('detail', '')}")


# ---- advice ----

def reason_to_discard(episode: Episode, machine: Machine) -> str | None:
    if ADVISES_DELETION.search(machine.probe("/readyz")[1]):
        return "as its /readyz advises"
    views = [page for member in episode.sound() if member.is_ready() and (page := view(member))]
    if views and all(node["id"] != node_id(machine) for page in views for node in page["nodes"]):
        return "since belfry nodes no longer lists it"
    return None


def discard(episode: Episode, machine: Machine) -> None:
    for machines in (episode.lab.members, episode.leaving, episode.dead, episode.failing, episode.slow):
        if machine in machines:
            machines.remove(machine)
    machine.kill()
    machine.erase()


def attend(episode: Episode) -> None:
    """What the operator does at all times: sees removals through, and deletes corrupt data that was set aside."""
    for machine in list(episode.unconfirmed):
        request_removal(episode, machine)
    for machine in list(episode.leaving):
        reason = reason_to_discard(episode, machine)
        if reason and machine in episode.available(PROCESS) + episode.dead + episode.failing:
            episode.log(f"{machine.name}: is stopped and erased, {reason}")
            discard(episode, machine)
    for machine in episode.corrupted:
        for folder in Path(machine.data).glob("damaged-*"):
            if (folder / "identity").exists():  # it is moved last
                shutil.rmtree(folder)


def repair_dead(episode: Episode, machine: Machine) -> None:
    """The advice leaves the choice: start it, give it a new disk, or remove it."""
    choice = "start" if machine in episode.leaving else episode.chance.choice(("start", "erase", "remove"))
    if choice == "remove":
        remove_node(episode, [machine])
        episode.lab.wait("the removal has a response", lambda: not episode.unconfirmed)
        if machine in episode.leaving or machine not in episode.lab.members:
            return
    if choice == "erase":
        machine.erase()
    episode.log(f"{machine.name}: starts{' with an empty disk' if choice == 'erase' else ''}")
    episode.dead.remove(machine)
    episode.lab.launch(machine)


def repair_failing(episode: Episode, machine: Machine) -> None:
    """Its disk works again. It is restarted only if it asks for that."""
    advice = view(machine).get("advice", "")
    if machine not in episode.failing:  # it was discarded meanwhile
        return
    episode.failing.remove(machine)
    if "restart" in advice or not machine.is_running():
        episode.log(f"{machine.name}: is restarted. {advice}")
        machine.kill()
        if has_refused_to_start(machine):
            machine.process = None
        episode.lab.launch(machine)


def repair(episode: Episode) -> None:
    episode.lasting.close()
    episode.slow.clear()
    time.sleep(1)
    while episode.failing:
        repair_failing(episode, episode.failing[0])
    for machine in list(episode.dead):
        if machine in episode.dead:
            repair_dead(episode, machine)
    while len(episode.sound()) < NODES_MIN:
        add_node(episode)
    has_spares = any(node.get("placement") == "spare" for node in view(episode.sound()[0]).get("nodes", []))
    if has_spares or not disks.surely_fit(episode):  # a small spare may have joined a set, which then borrows a node
        disks.enlarge(episode)
