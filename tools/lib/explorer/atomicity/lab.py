"""A cluster whose commands can be counted and held back."""
import os
import time
from pathlib import Path

from explorer.atomicity.identities import Providers
from explorer.job import CUT_LIBRARY, Job
from explorer.lab import Lab
from explorer.operations import NATIVE
from harness import Node, free_ports, hooks
from harness.cuts import CommandGate
from rig.simulation.launcher import BINARY, LIBRARY

PARTITIONS = 4
FLAGS = {"--workers": "1", "--log-level": "info", "--sync-gap-us": "0"}
RECOVERY_S = 7  # alarms take over after five seconds


class GatedLab(Lab):
    def __init__(self, job: Job, partitions: int = PARTITIONS) -> None:
        self.providers = Providers()
        super().__init__(BINARY, job.nodes, partitions, FLAGS | self.providers.flags)
        self.gate = CommandGate(Path("cuts"))
        self.gateway_ports: dict[str, int] = {}
        os.symlink(Path(job.shims or "", CUT_LIBRARY), CUT_LIBRARY)
        for node in self.nodes:
            node.prefix = ["env", f"LD_PRELOAD={CUT_LIBRARY}:{LIBRARY}", f"CUT_FILE={self.gate.path}"]

    def wait_sharded(self) -> None:
        """Six nodes form two sets, each of which holds half of the partitions."""
        self.cluster.wait("each node holds only its share", lambda: len(self.nodes) < 6 or all(
            node.metric("belfry_partitions_held") == PARTITIONS // 2 for node in self.nodes), 120)

    def add_gateway(self) -> Node:
        """An entry node that can be paused without an election. Only `gateway_ports` lead to it."""
        first = self.nodes[0]
        peer_port, *ports = free_ports(1 + len(self.ports))
        peer = f"{first.peer_listen.partition(':')[0]}:{peer_port}"
        self.gateway_ports = dict(zip(self.ports, ports))
        shared = [flag for before, flag in zip(["", *first.flags], first.flags)
                  if not {before, flag} & {"--join", "--listen"}]
        node = Node(*shared, "--gateway", "--join", f"{first.peer_listen},{peer}", binary=self.binary)
        if os.path.exists(secret := f"{first.data}/secret"):
            node.flags += ["--secret-file", secret]
        node.data, node.log_path, node.port = "gateway", "gateway.log", self.gateway_ports[NATIVE]
        node.listen, node.peer_listen = f"127.0.0.1:{node.port}", peer
        for api, port in self.gateway_ports.items():
            node.flags += ["--listen", f"127.0.0.1:{port},facade={api}"] if api != NATIVE else []
        self.nodes.append(node)
        self.log_offsets.append(0)
        self.start()
        return node

    def settle(self) -> None:
        hooks.settle(self.cluster if len(self.nodes) > 1 else self.nodes[0])

    def recover(self) -> None:
        """Gives a request whose client has gone, and then the background work, the time to finish."""
        time.sleep(0.02)
        self.settle()
        self.advance(RECOVERY_S)
        self.settle()
