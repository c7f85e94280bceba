"""An HTTP/1.1 load generator on epoll, which sends prebuilt requests in an open or a closed loop."""
import collections
import gc
import itertools
import resource
import select
import socket
import time
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from core.requests import CONTENT_LENGTH

TIMEOUT_S = 2  # then the client closes its connection
LAG_MAX_S = 0.25  # a request that the generator is later for is not sent
BURST = 256  # requests between two polls
SPARE_FILES = 500
# Outcomes other than an HTTP status.
TIMED_OUT, BROKEN, UNSENT = -1, -2, -3


class Sample(NamedTuple):
    """Times are seconds since the load's start. A request begins when it is due, so the generator's lag counts."""
    began: float
    ended: float
    outcome: int

    def succeeded(self, within_s: float = TIMEOUT_S) -> bool:
        return 200 <= self.outcome < 300 and self.ended - self.began <= within_s


class Phase(NamedTuple):
    start: float
    end: float
    rate: float


class Connection:
    def __init__(self, port: int) -> None:
        self.port, self.socket = port, socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.connect_ex(("127.0.0.1", port))  # an error shows in the first send
        self.fd = self.socket.fileno()
        self.unsent = memoryview(b"")
        self.head = b""
        self.status = self.missing = 0
        self.closes = self.polls_output = False


class Generator:
    """For one load. It sends each request to each port in turn. `origin` is the start, in monotonic time."""

    def __init__(self, ports: Sequence[int], requests: Sequence[bytes], origin: float) -> None:
        self.turns = itertools.cycle(itertools.product(map(memoryview, requests), ports))
        self.origin, self.epoll = origin, select.epoll()
        self.connections: dict[int, Connection] = {}
        self.connections_max = resource.getrlimit(resource.RLIMIT_NOFILE)[0] - SPARE_FILES
        self.idle: dict[int, dict[int, Connection]] = {port: {} for port in ports}
        self.began: collections.OrderedDict[int, float] = collections.OrderedDict()  # of requests in flight
        self.samples: list[Sample] = []
        gc.disable()  # its pauses grow with the samples

    def now(self) -> float:
        return time.monotonic() - self.origin

    def connect(self, port: int) -> Connection:
        connection = Connection(port)
        self.connections[connection.fd] = connection
        self.epoll.register(connection.fd, select.EPOLLIN)
        return connection

    def open_pool(self, size: int) -> None:
        """Opens so many idle connections to each port. A node keeps a connection only after its first request."""
        for _ in range(size * len(self.idle)):
            self.start(self.now())
        while self.began:
            self.poll(TIMEOUT_S)
        self.samples.clear()

    def start(self, due: float) -> None:
        request, port = next(self.turns)
        if self.idle[port]:
            connection = self.idle[port].popitem()[1]
        elif len(self.connections) < self.connections_max:
            connection = self.connect(port)
        else:
            self.samples.append(Sample(due, due, UNSENT))
            return
        self.began[connection.fd] = due
        connection.unsent, connection.head, connection.status = request, b"", 0
        self.send(connection)

    def finish(self, connection: Connection, outcome: int) -> None:
        began = self.began.pop(connection.fd, None)
        if began is not None:
            self.samples.append(Sample(began, self.now(), outcome))
        if outcome < 0 or connection.closes or connection.unsent:
            self.idle[connection.port].pop(connection.fd, None)
            self.epoll.unregister(connection.fd)  # closing does not, while another thread's fork has a copy
            self.connections.pop(connection.fd).socket.close()
        else:
            self.idle[connection.port][connection.fd] = connection

    def send(self, connection: Connection) -> None:
        try:
            connection.unsent = connection.unsent[connection.socket.send(connection.unsent):]
        except BlockingIOError:
            pass
        except OSError:
            return self.finish(connection, BROKEN)
        if connection.polls_output != bool(connection.unsent):
            connection.polls_output = bool(connection.unsent)
            self.epoll.modify(connection.fd, select.EPOLLIN | (select.EPOLLOUT if connection.unsent else 0))

    def receive(self, connection: Connection) -> None:
        try:
            data = connection.socket.recv(65536)
        except OSError:
            data = b""
        if not data or connection.fd not in self.began:
            return self.finish(connection, BROKEN)
        if not connection.status:
            connection.head += data
            head, is_complete, data = connection.head.partition(b"\r\n\r\n")
            if not is_complete:
                return
            length = CONTENT_LENGTH.search(head)
            connection.status, connection.missing = int(head[9:12]), int(length[1]) if length else 0
            connection.closes = b"\r\nConnection: close" in head
        connection.missing -= len(data)
        if connection.missing <= 0:
            self.finish(connection, connection.status)

    def poll(self, wait_s: float) -> None:
        for fd, events in self.epoll.poll(max(0, min(wait_s, 0.01))):
            (self.send if events == select.EPOLLOUT else self.receive)(self.connections[fd])
        expired = self.now() - TIMEOUT_S
        for fd in list(itertools.takewhile(lambda fd: self.began[fd] < expired, self.began)):
            self.finish(self.connections[fd], TIMED_OUT)

    def drain(self) -> list[Sample]:
        while self.began:
            self.poll(TIMEOUT_S)
        for connection in self.connections.values():
            connection.socket.close()
        self.epoll.close()
        gc.enable()
        return self.samples


def due_times(phases: Sequence[Phase]) -> Iterator[float]:
    for phase in phases:
        for number in range(round((phase.end - phase.start) * phase.rate)):
            yield phase.start + number / phase.rate


def open_loop(ports: Sequence[int], requests: Sequence[bytes], origin: float, phases: Sequence[Phase],
              pool: int = 0) -> list[Sample]:
    """Sends at fixed rates, whatever becomes of earlier requests, on a new connection if none is idle."""
    generator = Generator(ports, requests, origin)
    generator.open_pool(pool)
    for number, due in enumerate(due_times(phases)):
        if number % BURST == 0:
            generator.poll(0)
        while (early := due - generator.now()) > 0:
            generator.poll(early)
        if -early > LAG_MAX_S:
            generator.samples.append(Sample(due, due, UNSENT))
        else:
            generator.start(due)
    return generator.drain()


def closed_loop(ports: Sequence[int], requests: Sequence[bytes], clients: int, seconds: float) -> list[Sample]:
    """Keeps `clients` requests in flight."""
    generator = Generator(ports, requests, time.monotonic())
    while (now := generator.now()) < seconds:
        for _ in range(clients - len(generator.began)):
            generator.start(now)
        generator.poll(seconds - now)
    return generator.drain()


def goodput(samples: Sequence[Sample], start: float, end: float) -> float:
    """Timely successes per second, by the time of the response: a queue that drains later adds nothing."""
    return sum(start <= sample.ended < end and sample.succeeded() for sample in samples) / (end - start)
