"""NATS JetStream with three replicas."""
import json
import time
from typing import Any

from core import Failed
from core.peers import Peer
from harness import Endpoint

ELECTION_S = 2


class Nats(Peer):
    name, program, package, protocol, wrap_mib = "NATS", "nats-server", "nats-server", "nats", 72
    sync_interval, durability = "2m", "**not synced** before it confirms (its default)"

    @classmethod
    def setup(cls) -> list[str]:
        return ["JetStream", cls.durability, "its defaults; no failover is measured"]

    def command(self, i: int) -> list[str]:
        path = self.dir / f"{i}.conf"
        path.write_text(json.dumps({
            "server_name": f"n{i}", "listen": f"127.0.0.1:{self.ports[i]}", "http": f"127.0.0.1:{self.admin_ports[i]}",
            "jetstream": {"store_dir": f"{self.dir}/{i}", "sync_interval": self.sync_interval},
            "cluster": {"name": "bench", "listen": f"127.0.0.1:{self.peer_ports[i]}",
                        "routes": [f"nats://127.0.0.1:{port}" for port in self.peer_ports]}}))
        return [self.path(), "-c", str(path)]

    def is_ready(self, i: int) -> bool:
        return Endpoint("127.0.0.1", self.admin_ports[i]).probe("/healthz")[0] == 200

    def settle(self) -> None:
        super().settle()
        time.sleep(ELECTION_S)  # it is healthy before it can place a stream
        if self.status(0)["config"].get("sync_always", False) != (self.sync_interval == "always"):
            raise Failed(f"NATS has not taken sync_interval: {self.sync_interval}")

    def status(self, i: int) -> Any:
        return json.loads(Endpoint("127.0.0.1", self.admin_ports[i]).probe("/jsz?streams=true", 30)[1])

    def stored_messages(self, queue: str) -> int:
        return sum(stream["state"]["messages"] for account in self.status(0)["account_details"]
                   for stream in account.get("stream_detail", []) if stream["name"] == queue)


class SyncedNats(Nats):
    name, sync_interval, durability = "synced NATS", "always", "`sync_interval: always`"
