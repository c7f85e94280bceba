"""An operator who does literally what /readyz and `belfry nodes` say, and knows nothing else about the cluster."""
import re
import time
from collections.abc import Callable, Sequence

from rig import layout
from rig.lab import require
from rig.machine import Machine
from rig.simulation.forming import oracle, signals
from rig.simulation.forming.site import Site

POLL_S, READ_S = 0.1, 4  # a script polls /readyz, and a person reads the advice
REBUILD_AFTER_S = 30  # without progress, and only if the advice names a backup, or two clusters
ACTIONS_MAX = 20
ASKS_FOR_START = re.compile(r"[Ss]tart (the lost node|these nodes|that cluster's other nodes)|waiting for \d")


class QuorumLost(Exception):
    """The advice leaves only a backup and a restore."""


class Operator:
    def __init__(self, site: Site) -> None:
        self.site, self.lab = site, site.lab
        self.held: dict[Machine, set[int]] = {}  # the partitions of each machine before the procedure
        self.missing_data: dict[Machine, Callable[[], None]] = {}  # mounts a volume, or restores a share
        self.were_ready: set[str] = set()  # ids of nodes
        self.actions = 0

    def note_layout(self) -> None:
        groups = self.lab.layout().groups
        self.were_ready = {machine.identity() for machine in self.site.machines}
        self.held = {machine: {p for p in range(1, len(groups)) if machine.peer_listen in groups[p].voters}
                     for machine in self.site.machines}

    # ---- commands, which may be repeated like those of systemctl ----

    def start(self, machines: Sequence[Machine]) -> None:
        self.site.start([machine for machine in machines if not machine.is_running()])
        time.sleep(POLL_S)

    def stop(self, machines: Sequence[Machine]) -> None:
        for machine in machines:
            if machine.is_running():
                self.site.log("stops", [machine])
                machine.stop()

    def provide_data(self, machines: Sequence[Machine]) -> None:
        """A node that already runs without its data is restarted for that."""
        lacking = [machine for machine in machines if machine in self.missing_data]
        running = [machine for machine in lacking if machine.is_running()]
        self.stop(running)
        for machine in lacking:
            self.site.log("puts the data in place on", [machine])
            machine.erase()
            self.missing_data.pop(machine)()
        self.start(running)

    def replace_disk(self, machine: Machine) -> None:
        self.site.wipe([machine])
        self.start([machine])

    # ---- following the advice ----

    def _named(self, pattern: str, text: str) -> list[Machine]:
        found = re.search(pattern, text)
        return [machine for machine in self.site.machines if found and machine.peer_listen in found[1]]

    def _follow(self, adviser: Machine, advice: str) -> bool:
        """Returns whether the advice has asked for anything."""
        to_erase = (self._named(r"Unreachable: (.*?)\. Start the lost node.*empty data directory", advice)
                    or self._named(r"(\S+) runs with the data of a removed node", advice))
        stopped = [machine for machine in self.site.machines if not machine.is_running()]
        to_remove = re.search(r"`belfry remove ([0-9a-f-]{20,})`", advice)
        if stopped and ASKS_FOR_START.search(advice):
            self.start(stopped)
        elif adviser in self.missing_data and "volume or its share" in advice:
            self.provide_data([adviser] if self.site.chance.random() < 0.5 else list(self.missing_data))
        elif to_erase:
            for machine in to_erase:
                signals.check_may_erase(self.site, adviser, machine, advice)
                self.site.wipe([machine])
            self.start(to_erase)
        elif re.search("delete its data|, and start it with an empty data directory", advice):
            self.replace_disk(adviser)
        elif to_remove:
            layout.request(adviser, "DELETE", "/nodes/" + to_remove[1])
        else:
            return False
        self.site.log(f"has followed {adviser.name}: {advice}")
        self.site.figures["pieces of advice followed"] += 1
        self.actions += 1
        require(self.actions < ACTIONS_MAX, f"the advice goes in circles: {advice}")
        return True

    def is_ready(self, machine: Machine) -> bool:
        if not machine.is_ready():
            return False
        if machine.identity() not in self.were_ready and machine.identity("cluster") == self.site.cluster:
            signals.check_ready(machine, self.held.get(machine, set()))
            self.were_ready.add(machine.identity())
        return True

    def follow_until(self, flaw: Callable[[], str | None], poll_s: float) -> None:
        read_at = acted_at = time.monotonic()
        while found := flaw():
            time.sleep(poll_s)
            if time.monotonic() - read_at < READ_S:
                continue
            names_recovery, running = False, self.lab.running()
            for machine in self.site.chance.sample(running, len(running)):
                self.is_ready(machine)
                advice = signals.view(machine).get("advice") or machine.probe("/readyz")[1]
                names_recovery = names_recovery or bool(re.search("`belfry backup|#split-brain", advice))
                if self._follow(machine, advice):
                    acted_at = time.monotonic()
                    break
            read_at = time.monotonic()
            if names_recovery and read_at - acted_at > REBUILD_AFTER_S:
                raise QuorumLost
            require(read_at - acted_at < oracle.SETTLE_S, f"no advice leads on: {found}")

    def await_ready(self, machines: Sequence[Machine]) -> None:
        self.start(machines)  # a refused connection says that much
        self.follow_until(lambda: next((f"{each.name} is not ready" for each in machines if not self.is_ready(each)),
                                       None), POLL_S)

    def await_healthy(self) -> None:
        self.await_ready(self.site.machines)
        self.follow_until(lambda: oracle.flaw(self.site), 1)
