"""The rules of forming.

No node that can hear the data's cluster bootstraps another one, and no message advises erasing the data. If the data
fits, every partition gets all its voters; otherwise `belfry nodes` says what the cluster waits for.
"""
import contextlib
import re
import time
from collections.abc import Sequence

from harness.client import expect
from rig import layout
from rig.lab import require
from rig.machine import Machine
from rig.simulation.forming.site import LEDGER, Site
from rig.simulation.launcher import BINARY

DECIDE_S = 5  # by then a node that is going to bootstrap has done so
SETTLE_S = 120  # a full node may first compact, or discard its data
ERASING = re.compile(r".*(empty (data )?directory to join|delete its data).*")


def rivals(site: Site) -> list[Machine]:
    """The nodes that serve another cluster than the data's."""
    return [machine for machine in site.lab.running()
            if machine.probe("/metrics")[0] == 200 and machine.identity("cluster") != site.cluster]


def check_no_rival(site: Site) -> None:
    time.sleep(DECIDE_S)
    names = sorted(site.impostors | {machine.name for machine in rivals(site)})
    require(not names, f"an empty cluster has formed beside the data's: {' '.join(names)}")


def check_data_is_kept(holders: Sequence[Machine]) -> None:
    for machine in holders:
        status = machine.execute([BINARY, "status", "--data", machine.data])[1]
        advice = ERASING.search("\n".join([machine.probe("/readyz")[1], status, machine.log_text()]))
        require(not advice, f"{machine.name} advises erasing the data: {advice and advice[0]}")


def flaw(site: Site) -> str | None:
    unready = next((f"{machine.name} is not ready" for machine in site.lab.members if not machine.is_ready()), None)
    return unready or site.lab.flaw()


def names_shortage(site: Site) -> bool:
    pages = (layout.request(machine, "GET")[1] for machine in site.lab.members)
    return all(re.search("no room|space|quota", page.get("advice", "")) for page in pages)


def borrows_room(site: Site) -> bool:
    """Whether all copies exist, although some are outside their sets."""
    seen = layout.read(site.lab.members[0])
    return bool(seen and seen.is_sharded and seen.is_settled and seen.has_all_copies_on(site.lab.members))


def await_layout(site: Site, may_lack_room: bool) -> None:
    deadline = time.monotonic() + SETTLE_S
    while (found := flaw(site)) and not (may_lack_room and (names_shortage(site) or borrows_room(site))):
        excuse = "belfry nodes names no shortage" if may_lack_room else "the data fits"
        require(time.monotonic() < deadline, f"the cluster does not reach its layout, and {excuse}: {found}")
        time.sleep(1)


def check_settles(site: Site) -> None:
    check_no_rival(site)
    if site.may_lack_room:
        await_layout(site, may_lack_room=True)
        site.enlarge()
    await_layout(site, may_lack_room=False)


def check_writes(site: Site) -> None:
    missing = set(site.acknowledged)
    with contextlib.closing(site.chance.choice(site.lab.members).client(site.token)) as client:
        def has_all() -> bool:
            with contextlib.suppress(OSError):  # a node may restart to compact
                response = client.post(LEDGER + "/groups/audit/receive", {"max": 100})
                if response.status != 503:
                    missing.difference_update(message["body"] for message in expect(response, 200)["messages"])
            return not missing
        site.lab.wait("all acknowledged writes are read", has_all)
    site.lab.wait_writable(site.lab.members[0])
