"""The rules for what a node tells the operator: "ready", and advice that erases data."""
from typing import Any

from rig import layout
from rig.lab import require
from rig.machine import Machine
from rig.simulation.forming.site import Site

COPIES = 3


def view(machine: Machine) -> dict[str, Any]:
    return layout.request(machine, "GET")[1]


def check_ready(machine: Machine, partitions: set[int]) -> None:
    """A ready node votes in each partition that its machine has held, unless other machines have all its copies."""
    page = view(machine)
    elsewhere = {node["id"] for node in page["nodes"] if node.get("address") != machine.peer_listen}
    for number in sorted(partitions):
        voters = page["partitions"][number]["voters"]
        require(machine.identity() in voters or len(elsewhere.intersection(voters)) >= COPIES,
                f"{machine.name} is ready without partition {number}, which lacks a copy")


def check_may_erase(site: Site, adviser: Machine, victim: Machine, advice: str) -> None:
    """Each partition in which the victim votes keeps a running majority without it."""
    others = {machine.identity() for machine in site.lab.running() if machine is not victim and view(machine)}
    for number, group in enumerate(view(adviser).get("partitions", [])):
        voters = group["voters"]
        require(victim.identity() not in voters or 2 * len(others.intersection(voters)) > len(voters),
                f"{adviser.name} advises erasing {victim.name}, whose vote partition {number} needs: {advice}")
