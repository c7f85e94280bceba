"""A RabbitMQ cluster."""
import os
import subprocess

from core.peers import INSTALLED, Peer
from core.requests import random_text


class Rabbitmq(Peer):
    name, program, package, protocol, wrap_mib = "RabbitMQ", "rabbitmq-server", "rabbitmq-server", "amqp", 528
    deduplicates = False
    port_mapper: subprocess.Popen[bytes] | None = None

    @classmethod
    def setup(cls) -> list[str]:
        return ["AMQP 0-9-1 with confirms; the prefetch is the batch size", "quorum queues, synced on a majority",
                "its defaults; no failover is measured"]

    def command(self, i: int) -> list[str]:
        return [self.path()]

    def environment(self, i: int) -> dict[str, str]:
        own = {"NODENAME": f"rabbit{i}@localhost", "NODE_IP_ADDRESS": "127.0.0.1", "NODE_PORT": self.ports[i],
               "DIST_PORT": self.peer_ports[i], "MNESIA_BASE": self.dir / "data", "LOG_BASE": self.dir / "log",
               "CONFIG_FILE": self.dir / "rabbitmq.conf", "CONF_ENV_FILE": "/dev/null",
               "ENABLED_PLUGINS_FILE": self.dir / "plugins", "PID_FILE": self.dir / f"{i}.pid"}
        return {**os.environ, "HOME": str(self.dir), "ERL_EPMD_PORT": str(self.admin_ports[0]),
                "PATH": f"{INSTALLED / self.package}/bin:{os.environ['PATH']}",
                "ERL_EPMD_ADDRESS": "127.0.0.1", **{"RABBITMQ_" + name: str(value) for name, value in own.items()}}

    def open(self) -> None:
        (self.dir / ".erlang.cookie").write_text(random_text(20))
        (self.dir / ".erlang.cookie").chmod(0o400)
        (self.dir / "plugins").write_text("[].\n")
        (self.dir / "rabbitmq.conf").write_text("cluster_formation.peer_discovery_backend = classic_config\n" + "".join(
            f"cluster_formation.classic_config.nodes.{i + 1} = rabbit{i}@localhost\n" for i in range(self.count)))
        self.port_mapper = subprocess.Popen([self.path("epmd"), "-address", "127.0.0.1",
                                             "-port", str(self.admin_ports[0])])
        super().open()
        self.wait_until(lambda: self.control("await_online_nodes", str(self.count), "--timeout", "60").returncode == 0)

    def control(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([self.path("rabbitmqctl"), "-s", *words], env=self.environment(0),
                              stdin=subprocess.DEVNULL, capture_output=True, text=True)

    def stored_messages(self, queue: str) -> int:
        lines = map(str.split, self.control("list_queues", "name", "messages").stdout.splitlines())
        return sum(int(line[1]) for line in lines if len(line) == 2 and line[0] == queue)

    def close(self) -> None:
        super().close()
        if self.port_mapper:
            self.port_mapper.kill()
            self.port_mapper.wait()
