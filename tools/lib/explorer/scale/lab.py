"""A node that holds all data, a gateway in front of it, and the counters of their work."""
import contextlib
import time
from collections.abc import Iterator
from pathlib import Path

from explorer.atomicity.lab import GatedLab
from explorer.job import Job
from explorer.scale.costs import BYTES, ENTRIES, READS, ROWS, Cost
from harness import Node, hooks
from harness.metrics import Metrics
from rig.simulation import world
from rig.simulation.loopback import MACHINE

PEER_HOST = f"10.77.0.{MACHINE}"  # clients and mocks use the loopback address, so this route carries only peer traffic
TRAILING_S = 0.001  # for a command that the response does not await, such as the record of an API key's use


class MeteredLab(GatedLab):
    def __init__(self, job: Job) -> None:
        self.partitions = 1 if job.seed % 2 else 2  # of a topic
        super().__init__(job, job.partitions or self.partitions)
        secret = Path("cluster.secret")
        secret.touch(0o600)
        secret.write_text(bytes(range(32)).hex())
        self.holder, = self.nodes
        self.holder.peer_listen = self.holder.peer_listen.replace("127.0.0.1", PEER_HOST)
        self.holder.flags[self.holder.flags.index("--join") + 1] = self.holder.peer_listen
        self.holder.flags += ["--secret-file", str(secret), "--scrub-interval-s", "0"]
        self.start()
        self.gateway = self.add_gateway()
        self.cluster.wait("the gateway holds no data", lambda: self.gateway.metric("belfry_partitions_held") == 0)
        world.begin_lockstep()  # requests take next to no time, so little periodic work falls into them
        self.counts_reads = False
        with contextlib.suppress(hooks.HookError):
            self.counts_reads = bool(self._reads(self.holder).text)

    def settle(self) -> None:
        hooks.settle(self.holder)

    def _reads(self, node: Node) -> Metrics:
        return Metrics(hooks.post_as_operator(node, "/test/reads", 0))

    def _counters(self) -> Cost:
        remote = self._reads(self.gateway) if self.counts_reads else self.gateway.metrics()
        counters = {ROWS: int(remote.value("belfry_remote_rows_total")), BYTES: world.sent_bytes(MACHINE, MACHINE)}
        if self.counts_reads:
            counters[READS] = int(self._reads(self.holder).value("state_reads_total"))
        return counters

    @contextlib.contextmanager
    def measuring(self) -> Iterator[Cost]:
        """Afterwards the yielded cost is that of the block, and of the background work that it has caused."""
        cost: Cost = {}
        before = self._counters()
        with self.gate.holding():
            yield cost
            time.sleep(TRAILING_S)
            if self.gate.commands():
                self.settle()
        cost |= {counter: value - before[counter] for counter, value in self._counters().items()}
        cost[ENTRIES] = len(self.gate.commands())
