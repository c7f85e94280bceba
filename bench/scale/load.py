"""Sends a workload with wrk, equally to all nodes, and measures the CPU time that each node spends on it."""
import dataclasses
import json
import re
import subprocess
import tempfile
from collections.abc import Sequence

from scale import Failed
from scale.nodes import Nodes
from scale.works import Request

SCRIPT = """local n, requests = %d, {%s}
request = function()
    n = n %% #requests + 1
    return requests[n]
end
done = function(summary)
    local e = summary.errors
    io.write(string.format("RESULT %%d %%d %%d %%d\\n", summary.requests, summary.duration, e.status,
        e.connect + e.read + e.write + e.timeout))
end
"""


@dataclasses.dataclass
class Load:
    succeeded: int
    failed: int
    seconds: float
    cpu_seconds: list[float]  # by node
    elections: int

    @property
    def busiest_us(self) -> float:
        """The busiest node's CPU time for each request to the cluster."""
        return 1e6 * max(self.cpu_seconds) / self.succeeded

    @property
    def total_us(self) -> float:
        return 1e6 * sum(self.cpu_seconds) / self.succeeded

    @property
    def rate(self) -> float:
        return self.succeeded / self.seconds


def as_lua(request: Request) -> str:
    body = {"Content-Type": "application/json", "Content-Length": str(len(request.body))} if request.body else {}
    head = "".join(f"{name}: {value}\r\n" for name, value in {"Host": "localhost", **request.headers(), **body}.items())
    return json.dumps(f"{request.method} {request.path} HTTP/1.1\r\n{head}\r\n{request.body.decode()}")


def run(nodes: Nodes, requests: Sequence[Request], connections: int, seconds: int) -> Load:
    """Each node gets all the requests in turn, over so many connections, as fast as it responds. Requests that are in
    flight at the end cost CPU time and are not counted."""
    table = ",".join(map(as_lua, requests))
    with tempfile.TemporaryDirectory(prefix="belfry-scale-") as folder:
        commands = []
        for i, port in enumerate(nodes.ports):
            with open(f"{folder}/{i}.lua", "w") as script:
                script.write(SCRIPT % (i * len(requests) // len(nodes.ports), table))
            commands.append(["wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "--timeout", "30s", "-s", script.name,
                             f"http://127.0.0.1:{port}/"])
        terms, before = nodes.terms(), nodes.cpu_seconds()
        clients = [subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
                   for command in commands]
        outputs = [client.communicate()[0] for client in clients]
        used = [now - then for now, then in zip(nodes.cpu_seconds(), before)]
    rows = []
    for output in outputs:
        found = re.search(r"^RESULT (\d+) (\d+) (\d+) (\d+)$", output, re.M)
        if not found or int(found[1]) <= int(found[3]):
            raise Failed("no request succeeded at a node:\n" + output)
        rows.append([int(word) for word in found.groups()])
    responses, micros, refused, broken = zip(*rows)
    return Load(sum(responses) - sum(refused), sum(refused) + sum(broken), max(micros) / 1e6, used,
                sum(now != then for now, then in zip(nodes.terms(), terms)))
