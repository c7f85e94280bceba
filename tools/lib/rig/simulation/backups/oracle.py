"""Restores from the store, and compares the result with the ledger. It reads nothing from the names of files."""
import contextlib
import json
import re
from collections.abc import Set

from rig.machine import NO_QUORUM, CommandFailed
from rig.simulation.backups.site import Point, Site, stored_files

LOAD = "load"  # the title of writes that the ledger does not count
DAMAGE = "missing|corrupt|truncated|not a belfry backup|gap|after the last|before the first|no increments"
EXPIRY = "before the first|gap|no increments"


class Violation(Exception):
    """A restore has returned something else than was saved, or has refused without a cause."""


def restore(site: Site, *options: str, excuse: str = "", lost_quorum: bool = False) -> bool:
    """Restores to the spare machine. Returns False after a refusal that matches `excuse`. Only a lost quorum or a
    damaged store justifies a request for --accept-loss."""
    loss = "|".join([NO_QUORUM] * lost_quorum + ["are missing|cannot be read"] * bool(site.damaged))
    site.spare.erase()
    site.figures["restores"] += 1
    try:
        site.figures["restores with --accept-loss"] += site.spare.restore(*site.source, *options, loss=loss)
    except CommandFailed as refusal:
        if site.has_rival and "--cluster" in str(refusal) and "--cluster" not in options:
            return restore(site, *options, "--cluster", site.cluster, excuse=excuse, lost_quorum=lost_quorum)
        if not excuse or not re.search(excuse, str(refusal)):
            raise Violation(f"restore {' '.join(options)} was refused: {refusal}") from None
        site.figures["refusals"] += 1
        return False
    return True


def restored_writes(site: Site) -> set[str]:
    site.spare.flags = ["--read-only", "--workers", "1", "--limits", "off", "--log-segment-kib", "256"]
    site.spare.start()
    titles: set[str] = set()
    for name in site.names.values():  # the restore of a lost set ends sessions
        with contextlib.closing(site.spare.client()) as client:
            session = client.post("/v1/auth/login", {"login": name, "password": "correct horse"})
            if session.status == 200:  # else the account is lost too
                client.token = session.json["access_token"]
                titles |= {item["title"] for item in client.items("/v1/reminders?limit=200")}
    site.spare.kill()
    return titles - {LOAD}


def compare(site: Site, what: str, required: Set[str], allowed: Set[str]) -> None:
    found = restored_writes(site)
    if not required <= found <= allowed:
        raise Violation(f"{what} lacks {sorted(required - found)}, and must not have {sorted(found - allowed)}")


def check_newest(site: Site, lost_quorum: bool = False) -> None:
    """No retention and no earlier damage excuses the loss of the best point."""
    restore(site, lost_quorum=lost_quorum)
    compare(site, "the newest point", site.saved, site.written)


def still_stored(site: Site, point: Point) -> Set[str]:
    """The point's writes, without those that may have been only in a file that the store has lost."""
    if [path.suffix for path in site.damaged] == [".increment"]:
        return point.writes  # the other files show this loss, so a restore without its writes must refuse
    lost = (point.files & site.damaged) - stored_files()
    intact = [other for other in site.points if other.at <= point.at and not other.files & lost]
    return intact[-1].writes if intact else frozenset()


def check_point(site: Site, point: Point) -> None:
    may_have_expired = not site.keeps_all and not point.files <= stored_files()
    excuse = DAMAGE if point.files & site.damaged else EXPIRY if may_have_expired else ""
    following = next((other for other in site.points if other.writes > point.writes), point)
    if following.files & site.damaged:  # only the next increment tells how long the cluster was idle
        excuse = f"is missing|truncated|{excuse}".rstrip("|")
    if point in site.before_set_back:
        excuse = f"date was set back|{excuse}".rstrip("|")
    if restore(site, "--at", point.at, excuse=excuse):
        compare(site, f"--at {point.at}", still_stored(site, point), point.writes)


def check_list(site: Site) -> None:
    """What is listed as restorable restores. The cluster must be down, so that retention deletes nothing meanwhile."""
    output = site.spare.execute([site.lab.binary, "backups", "list", *site.source, "-o", "json"])[1]
    ends = [(base["increments"]["restorable_until"], base["cluster"]) for base in json.loads(output)["items"]
            if base.get("increments", {}).get("restorable_until")]
    for at, cluster in site.chance.sample(ends, min(len(ends), 4)):
        restore(site, "--at", at, "--cluster", cluster, lost_quorum=True)  # a chain may end in any outage
