"""GETs of a reminder, beside nginx.

wrk keeps 64 connections to one node, and reads the reminders of 32 accounts. In `get_through` that node is one of
three and leads nothing, and nginx is a proxy for two others."""
from core import loads, programs
from core.belfry import Belfry
from core.requests import Request
from core.servers import Servers
from core.trial import Figures, Row, Trial
from peers.nginx import Nginx


def gets(trial: Trial, servers: Servers, name: str) -> Figures:
    requests = servers.reads() if isinstance(servers, Belfry) else [Request("GET", "/")]
    with servers.metered() as usage:
        result = loads.wrk({servers.ports[0]: requests}, trial.seconds)
    yield name.format("GETs") + "/s", result.rate
    yield name.format("GET") + ": CPU, µs", 1e6 * usage.cpu_seconds / result.succeeded
    yield name.format("GET") + ": p99, ms", result.p99_ms


def get(trial: Trial) -> Figures:
    yield from gets(trial, trial.kept(Servers, 1, wrapped=False), "{}")


def get_through(trial: Trial) -> Figures:
    with trial.started(Nginx() if trial.system.peer else trial.belfry()) as servers:
        if isinstance(servers, Belfry):
            node = servers.nodes[0]
            programs.run(servers.binary, "drain", node.peer_listen, "--data", node.data)
            servers.cluster.wait("the node leads nothing", lambda: not node.leads())
        yield from gets(trial, servers, "{} through another node")


ROWS = [Row("get", get, [Nginx], seconds=3), Row("get_through", get_through, [Nginx], seconds=3)]
