"""Load generators. Each ends by itself, and fails if a request does."""
import collections
import contextlib
import functools
import itertools
import json
import random
import re
import select
import socket
import subprocess
import tempfile
import time
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from core import Failed, programs
from core.requests import CONTENT_LENGTH, DATE, KEY, PLACEHOLDER, VALUE_BYTES, Request, fill, random_text
from core.servers import Servers, check_stored

CONNECTIONS = 64
TIMEOUT_S = 30
Routes = Mapping[int, Sequence[Request]]  # the requests for each port


class Result(NamedTuple):
    succeeded: int
    seconds: float
    p50_ms: float
    p99_ms: float
    failed: int = 0
    longest_wait_ms: float = 0  # of a client between two successes
    latencies_ms: Sequence[float] = ()  # only at a fixed rate

    @property
    def rate(self) -> float:
        return self.succeeded / self.seconds


def percentile(values: Sequence[float], share: float) -> float:
    return sorted(values)[min(len(values) - 1, int(share * len(values)))]


def spread(ports: Sequence[int], requests: Sequence[Request]) -> Routes:
    """Each port gets all requests, and begins with another."""
    starts = (i * len(requests) // len(ports) for i in range(len(ports)))
    return {port: [*requests[start:], *requests[:start]] for port, start in zip(ports, starts)}


# ---- HTTP in a closed loop ----

# A request is a list of parts: text, 0 for the next number, or the length of a random text.
WRK_SCRIPT = """local n, pool, requests = %d, "%s", {%s}
local turn = 0
math.randomseed(n)
request = function()
    n, turn = n + 1, turn %% #requests + 1
    local text = ""
    for _, part in ipairs(requests[turn]) do
        if part == 0 then
            part = tostring(n)
        elseif type(part) == "number" then
            local at = math.random(#pool - part)
            part = pool:sub(at, at + part - 1)
        end
        text = text .. part
    end
    return text
end
done = function(summary, latency)
    local e = summary.errors
    io.write(string.format("RESULT %%d %%d %%d %%d %%d %%d\\n", summary.requests - e.status, summary.duration,
        latency:percentile(50), latency:percentile(99), e.status, e.connect + e.read + e.write + e.timeout))
end
"""
_first_numbers = itertools.cycle(range(2 * 10**11, 10**12, 10**8))
_pool = random_text(1 << 18)


def as_lua(request: Request) -> str:
    pieces = PLACEHOLDER.split(request.body)
    pieces[0] = request.filled().head() + pieces[0]
    return "{" + ",".join((piece or b"0").decode() if i % 2 else json.dumps(piece.decode())
                          for i, piece in enumerate(pieces)) + "}"


def wrk(routes: Routes, seconds: int, connections: int = CONNECTIONS, may_fail: bool = False) -> Result:
    """Sends each port's requests in turn, as fast as it responds. Ports share the connections in proportion to their
    requests. The latencies are the slowest port's."""
    counts = [0, *itertools.accumulate(map(len, routes.values()))]
    borders = [round(connections * count / counts[-1]) for count in counts]
    with tempfile.TemporaryDirectory(prefix="belfry-bench-") as folder, contextlib.ExitStack() as stack:
        commands = []
        for (port, requests), (first, end) in zip(routes.items(), itertools.pairwise(borders)):
            with open(f"{folder}/{port}.lua", "w") as script:
                script.write(WRK_SCRIPT % (next(_first_numbers), _pool, ",".join(map(as_lua, requests))))
            commands.append(["wrk", "-t1", f"-c{max(end - first, 1)}", f"-d{seconds}s", "--timeout", f"{TIMEOUT_S}s",
                             "-s", script.name, f"http://127.0.0.1:{port}/"])
        try:
            clients = [stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                                            text=True)) for command in commands]
        except FileNotFoundError as error:
            raise Failed("wrk is missing: run tools/deps --bench") from error
        outputs = [client.communicate()[0] for client in clients]
    rows = []
    for output in outputs:
        found = re.search(r"^RESULT ([1-9]\d*) (\d+) (\d+) (\d+) (\d+) (\d+)$", output, re.M)
        if not found or (int(found[5]) + int(found[6]) > 0 and not may_fail):
            raise Failed("requests failed:\n" + output)
        rows.append([int(word) for word in found.groups()])
    succeeded, micros, p50s, p99s, refused, broken = zip(*rows)
    return Result(sum(succeeded), max(micros) / 1e6, max(p50s) / 1000, max(p99s) / 1000, sum(refused + broken))


# ---- HTTP, gRPC and RESP ----

@functools.cache
def template(protocol: str, port: int, request: Request) -> list[int | str]:
    """A request may have one placeholder of each kind."""
    text = request.filled().head() + request.body if protocol == "http" else request.body
    number_at = random_at = random_length = 0
    for found in PLACEHOLDER.finditer(text):
        offset = len(fill(text[:found.start()]))
        if found[1]:
            random_at, random_length = offset, int(found[1])
        else:
            number_at = offset
    text = fill(text)
    key_at, date_at = (max(text.find(placeholder.encode()), 0) for placeholder in (KEY, DATE))
    return [port, request.path, text.hex(), number_at, random_at, random_length, key_at, date_at]


def generate(binary: str, protocol: str, routes: Routes, seconds: float, clients: int, rate: int = 0,
             retry_ms: int = 0, in_bursts: bool = False) -> Result:
    """Runs bench_store_load in a closed loop, or at `rate`, where latency counts from when a request was due. With
    `retry_ms`, a client sends a new request after a failure or that time, and pauses 10 ms between requests."""
    plan = {"protocol": protocol, "seconds": seconds, "clients": clients, "rate": rate, "retry_ms": retry_ms,
            "number": next(_first_numbers), "pool": _pool, "in_bursts": in_bursts,
            "templates": [template(protocol, port, request) for port in routes for request in routes[port]]}
    return Result(**json.loads(programs.run(programs.built("bench_store_load", binary), stdin=json.dumps(plan))))


# ---- HTTP at a fixed rate ----

def has_succeeded(response: bytes) -> bool:
    """False while the response is incomplete."""
    head, separator, body = response.partition(b"\r\n\r\n")
    if separator and not head.startswith(b"HTTP/1.1 2"):
        raise Failed("a request failed: " + response.decode(errors="replace"))
    length = CONTENT_LENGTH.search(head)
    return bool(separator and length and len(body) >= int(length[1]))


def paced(ports: Sequence[int], requests: Sequence[Request], rate: int, seconds: float,
          connections: int = 16) -> Result:
    """Sends random requests at even intervals. Latency counts from when a request was due, so it includes any wait
    for a free connection."""
    unsent = collections.deque(request.encode() for request in random.choices(requests, k=round(rate * seconds)))
    busy: dict[socket.socket, tuple[float, bytearray]] = {}
    latencies: list[float] = []
    with contextlib.ExitStack() as stack:
        idle = collections.deque(stack.enter_context(socket.create_connection(("127.0.0.1", port), TIMEOUT_S))
                                 for port in itertools.islice(itertools.cycle(ports), connections))
        began = due = time.perf_counter()
        while unsent or busy:
            while unsent and idle and due <= time.perf_counter():
                busy[idle[0]], due = (due, bytearray()), due + 1 / rate
                idle.popleft().sendall(unsent.popleft())
            if time.perf_counter() > began + seconds + TIMEOUT_S:
                raise Failed(f"requests still wait {TIMEOUT_S} s after the last was due")
            timeout = max(0, due - time.perf_counter()) if unsent and idle else 1
            for connection in select.select(busy, [], [], timeout)[0]:
                if not (received := connection.recv(1 << 16)):
                    raise Failed("the server has closed a connection")
                since, response = busy[connection]
                response += received
                if has_succeeded(bytes(response)):
                    latencies.append(1000 * (time.perf_counter() - since))
                    del busy[connection]
                    idle.append(connection)
    return Result(len(latencies), time.perf_counter() - began, percentile(latencies, 0.5), percentile(latencies, 0.99))


# ---- queues ----

class Queue:
    """A new topic, queue or stream, which bench_queue_load loads over the servers' own protocol."""
    _numbers = itertools.count()

    def __init__(self, servers: Servers, binary: str) -> None:
        self.servers, self.name = servers, f"q{next(self._numbers)}-"
        self.full_name = self.name + "0"  # the program numbers its queues
        self.confirmed = 0
        self.latencies_ms: list[float] = []  # of the last deliver()
        self.program = programs.built("bench_queue_load", binary)
        self.load("declare")
        servers.drain()

    def load(self, mode: str, **flags: float | str) -> dict[str, float]:
        """Returns the program's counts. `messages` and `seconds` leave out the warm-up."""
        flags.setdefault("size", VALUE_BYTES)
        flags.setdefault("ports", ",".join(map(str, self.servers.ports)))
        words = (f"--{name.replace('_', '-')}={value}" for name, value in flags.items())
        output = programs.run(self.program, self.servers.protocol, mode, "--queue=" + self.name, *words,
                              *self.servers.queue_flags())
        counts = dict(json.loads(output or "{}"))
        self.latencies_ms = counts.pop("latencies_ms", [])
        self.confirmed += counts.get("confirmed", 0)
        return counts

    def deliver(self, **flags: float | str) -> dict[str, float]:
        """Its latencies run from when a message is due to be published until a waiting consumer has it."""
        result = self.load("latency", batch=100, **flags)
        if result["issued"] != result["received"]:
            raise Failed("{issued} messages were published, and {received} received".format(**result))
        return result

    def check_stored(self) -> None:
        check_stored(self.confirmed, lambda: self.servers.stored_messages(self.full_name))

    def store(self, mib: int) -> None:
        """Publishes large messages, which is the fastest way to fill a log."""
        self.load("publish", size=1 << 16, count=16 * mib, publishers=32, warm_up=0, seconds=600)
