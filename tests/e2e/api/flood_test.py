"""Hostile and idle clients: what they cost the node in memory, and everyone else in latency.

Latency is a ratio within this run: the p99 of paced GETs and POSTs during a flood over their p99 just before
it, same connections, same pace, the best of three such pairs. It is judged only with COMPARE=1, which needs an otherwise idle
machine; without it, every paced request must still be served, and memory is what the node's pools count, not the size of
its process. CONNECTIONS scales the floods; SECONDS (1) is how long is measured."""
import contextlib
import multiprocessing
import os
import re
import resource
import signal
import socket
import struct
import subprocess
import tempfile
import threading
import time
import unittest

import pytest

from belfry import Node, SANITIZER, SLOW
from ws import TEXT, Socket

pytestmark = pytest.mark.needs("slowhttptest")
with contextlib.suppress(ValueError, OSError):  # as many as 20,000 connections want, where we may
    resource.setrlimit(resource.RLIMIT_NOFILE, (25000, 25000))
FILES = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
CONNECTIONS = min(int(os.environ.get("CONNECTIONS", "8000")), FILES - 1000)
TOOL_CONNECTIONS = CONNECTIONS // 8  # of each slowhttptest
RATIO = 3
BUSY_RATIO = 20  # of floods that keep all cores at work: everyone shares those, but nobody may be shut out
FLOOR = 0.0005  # seconds: a p99 below is the scheduler's, and no ratio is taken of less
PER_SECOND, SECONDS = 600, float(os.environ.get("SECONDS", "1")) * SLOW  # half of them GETs
COMPARE = os.environ.get("COMPARE") == "1"
BYTES_EACH = 4096
HEAD_BYTES, OUT_BYTES, HELD_BYTES = 16 << 10, 256 << 10, 256 << 20  # as in node/base/limits.h; the budget
MESSAGE_BYTES, CALLS = 64 << 10, 32  # of a WebSocket
HEAD_S, BODY_S, SEND_S, LINGER_S, IDLE_S = 10, 30, 30, 2, 75
LIVEZ = b"GET /livez HTTP/1.1\r\nHost: a\r\n\r\n"


def connect(port, host):
    """From 127.0.0.host: one source address does not have enough ports for everyone."""
    s = socket.socket()
    s.setsockopt(socket.IPPROTO_IP, 24, 1)  # IP_BIND_ADDRESS_NO_PORT: the port is chosen when both ends are known
    s.bind(("127.0.0.%d" % host, 0))
    s.connect(("127.0.0.1", port))
    return s


def reset(s):
    """Closes by RST, as seen from a client that vanished."""
    s.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    s.close()


def send_some(s, data):
    with contextlib.suppress(BlockingIOError, BrokenPipeError, ConnectionResetError):
        return s.send(data)
    return 0


class Paced:
    """The others: GETs and POSTs in turn at a fixed pace over 4 connections."""

    def __init__(self, node):
        user = node.signup("paced")
        item = user.post("/v1/reminders", {"title": "t"}).json["id"]
        rest = "HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer %s\r\n" % user.token
        post = "Content-Type: application/json\r\nContent-Length: 13\r\n\r\n{\"title\":\"t\"}"
        self.get = ("GET /v1/reminders/%s %s\r\n" % (item, rest)).encode()
        self.requests = [self.get, ("POST /v1/reminders %s%s" % (rest, post)).encode()]
        self.sockets = [connect(node.port, 1) for _ in range(4)]
        for s in self.sockets:
            s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            s.settimeout(10 * SLOW)

    def run(self, n, count, times):
        start = time.perf_counter() + n / PER_SECOND
        for i in range(count):
            begun = due = start + i * len(self.sockets) / PER_SECOND
            now = time.perf_counter()
            if now < due:
                time.sleep(due - now)
                begun = time.perf_counter()
            # else: the answer before came late, and this request counts from when it was due
            self.sockets[n].sendall(self.requests[i % 2])
            answer = self.sockets[n].recv(65536)
            if answer.startswith((b"HTTP/1.1 200 ", b"HTTP/1.1 201 ")):
                times[i % 2].append(time.perf_counter() - begun)

    def p99s(self, seconds=SECONDS):
        times, count = ([], []), int(PER_SECOND * seconds / len(self.sockets))
        threads = [threading.Thread(target=self.run, args=(n, count, times)) for n in range(len(self.sockets))]
        for t in threads:
            t.start()
        for t in threads:
            t.join()
        if sum(map(len, times)) != count * len(threads):
            raise AssertionError("only %d of %d requests were served" % (sum(map(len, times)), count * len(threads)))
        return [sorted(t)[int(len(t) * 0.99)] for t in times]


# ---- floods: run in a process of their own until the clock says so; return what they did ----

def heads(port, until):
    """A head of endless lines, a line without an end, 200 lines: 431 each, as fast as it goes."""
    first, n = b"GET / HTTP/1.1\r\nHost: a\r\nX: ", 0
    floods = [first + b"X: y\r\n" * 4000, first + b"X" * 20000, first + b"\r\n" + b"X: y\r\n" * 200 + b"\r\n"]
    while time.monotonic() < until:
        batch = [connect(port, 3) for _ in range(50)]
        for i, s in enumerate(batch):
            s.settimeout(10 * SLOW)
            with contextlib.suppress(BrokenPipeError, ConnectionResetError):
                s.sendall(floods[i % 3])
            answer = s.recv(65536)
            assert answer.startswith(b"HTTP/1.1 431 ") and b"\r\nConnection: close\r\n" in answer, answer
            n += 1
        for s in batch:
            reset(s)
    return "%d heads refused" % n


def pipelining(port, until):
    """200 connections send requests for 50 KB each, as many as the node takes, and never read."""
    batch, sent = [connect(port, 4) for _ in range(200)], 0
    for s in batch:
        s.setblocking(False)
    while time.monotonic() < until:
        for s in batch:
            sent += send_some(s, b"GET /openapi.json HTTP/1.1\r\nHost: a\r\nAccept-Encoding: gzip\r\n\r\n" * 200)
        time.sleep(0.01)
    for s in batch:
        reset(s)
    return "%d MB of requests sent" % (sent >> 20)


def pipelining_one(port, until):
    """One connection that always has a thousand requests on the way, and reads."""
    s, read = connect(port, 5), 0
    s.settimeout(10 * SLOW)
    s.sendall(LIVEZ * 1000)
    while time.monotonic() < until:
        answers = s.recv(1 << 20).count(b"HTTP/1.1 200 ")
        read += answers
        s.sendall(LIVEZ * answers)
    reset(s)
    return "%d answers read" % read


def bodies(port, until):
    """600 bodies of a megabyte whose last byte never comes."""
    batch = [connect(port, 5) for _ in range(600)]
    data = b"POST /v1/auth/login HTTP/1.1\r\nHost: a\r\nContent-Length: 1000000\r\n\r\n" + b"x" * 999999
    sent = [0] * len(batch)
    for s in batch:
        s.setblocking(False)
    while time.monotonic() < until:
        for i, s in enumerate(batch):
            sent[i] += send_some(s, data[sent[i]:sent[i] + 65536])
        time.sleep(0.01)
    for s in batch:
        reset(s)
    return "%d MB of bodies sent" % (sum(sent) >> 20)


def churn(port, until):
    """Comes and goes: silent, amid a request, without reading answers, half closed; by FIN and by RST."""
    n = 0
    while time.monotonic() < until:
        s = connect(port, 6 + n % 8)
        s.sendall((b"", LIVEZ, LIVEZ[:9], LIVEZ * 3)[n % 4])
        if n % 5 == 0:
            s.shutdown(socket.SHUT_WR)
        (reset if n % 3 else socket.socket.close)(s)
        n += 1
    return "%d connections came and went" % n


class Flood(unittest.TestCase):
    def setUp(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (FILES, FILES))
        # Not on a disk: its moods are not what is measured here.
        tempfile.tempdir = "/dev/shm" if os.path.isdir("/dev/shm") else None
        self.addCleanup(setattr, tempfile, "tempdir", None)

    def start(self, *flags):
        self.node = Node(*flags).start()
        self.addCleanup(self.node.close)
        self.paced = Paced(self.node)
        self.paced.p99s(1)

    def start_without_log(self, *flags):
        """It writes no line for a request, once it has said that it is ready."""
        config = self.enterContext(tempfile.NamedTemporaryFile("w", buffering=1))
        self.start("--config", config.name, *flags)
        config.write("log-level = warn\n")
        self.node.process.send_signal(signal.SIGHUP)

    def memory(self):
        """With COMPARE the process's own: neither the state's mapped file nor what the kernel keeps of sockets."""
        if not COMPARE:
            return int(sum(value for _, value in self.node.metrics().samples("belfry_memory_used_bytes")))
        with open("/proc/%d/smaps_rollup" % self.node.process.pid) as f:
            return int(re.search(r"Anonymous: +(\d+) kB", f.read()).group(1)) << 10

    def assert_memory(self, bytes, most):
        if not (COMPARE and SANITIZER):  # sanitizers keep what was freed, and their own beside it
            self.assertLess(bytes, most)

    def connections(self):
        """All but our own and the one that asks."""
        return int(self.node.metric("belfry_http_connections_open")) - 1 - len(self.paced.sockets)

    def wait_for_connections(self, count, seconds):
        until = time.monotonic() + seconds * SLOW
        while self.connections() != count:
            self.assertLess(time.monotonic(), until, "%d connections, not %d" % (self.connections(), count))
            time.sleep(0.05)

    def report(self, text, *args):
        print("%s: %s" % (self.id().split("test_")[-1], text % args), flush=True)

    def compare(self, flood, most=RATIO):
        """flood is a context manager: measures before it and in it."""
        if not COMPARE:
            with flood():
                self.paced.p99s()
            return
        ratios = []
        while len(ratios) < 3 and (not ratios or min(ratios) >= most):
            idle = self.paced.p99s()
            with flood():
                loaded = self.paced.p99s()
            ratio = [now / max(before, FLOOR) for now, before in zip(loaded, idle)]
            for name, now, before, times in zip(("GET", "POST"), loaded, idle, ratio):
                self.report("%s p99 %.2f ms, idle %.2f ms: %.1f times", name, now * 1e3, before * 1e3, times)
            ratios.append(max(ratio))
        self.assertLess(min(ratios), most)

    def open(self, host, firsts, answered):
        """As many connections as asked for that send one of firsts each and then nothing."""
        before, batch = self.memory(), []
        while len(batch) < CONNECTIONS:
            some = [connect(self.node.port, host + i % 8) for i in range(min(250, CONNECTIONS - len(batch)))]
            for i, s in enumerate(some):
                s.sendall(firsts[i % len(firsts)])
            for s in some if answered else []:
                self.assertTrue(s.recv(4096).startswith(b"HTTP/1.1 200 "))
            batch += some
        self.wait_for_connections(len(batch), 20)
        each = (self.memory() - before) / len(batch)
        self.report("%d connections, %d bytes each", len(batch), each)
        self.assert_memory(each, BYTES_EACH)
        return batch

    def test_idle(self):
        self.start()

        @contextlib.contextmanager
        def flood():
            batch = self.open(20, [self.paced.get], True)
            yield
            self.assertEqual(self.connections(), len(batch))
            for s in batch:
                reset(s)
            self.wait_for_connections(0, 10)
        self.compare(flood)

    def test_silent(self):
        self.start()

        @contextlib.contextmanager
        def flood():
            begin = time.monotonic()
            batch = self.open(30, [b"", self.paced.get[:-2]], False)
            yield
            self.wait_for_connections(0, begin + HEAD_S + LINGER_S + 8 - time.monotonic())
            self.report("all cut off %.1f s after the first came", time.monotonic() - begin)
            for s in batch:
                reset(s)
        self.compare(flood)

    @contextlib.contextmanager
    def tool(self, *flags):
        """slowhttptest; its last words are kept."""
        url = "http://127.0.0.1:%d" % self.node.port
        with tempfile.TemporaryFile("w+") as out:
            command = ["slowhttptest", "-c", str(TOOL_CONNECTIONS), "-r", "2000", "-l", "120", "-p", "3", *flags[:-1],
                       "-u", url + flags[-1]]
            process = subprocess.Popen(["nice", "-n", "19", *command], stdout=out, stderr=out)
            yield
            process.terminate()
            process.wait()
            out.seek(0)
            words = re.sub(r"\x1b\[[0-9;]*[A-Za-z]", "", out.read())
            available = re.findall(r"service available: +(\w+)", words)
            self.assertTrue(available and set(available) == {"YES"}, available)

    def slow(self, seconds, *tools, fills_pool=False):
        """fills_pool: later clients get a 503, which fits into their socket. They are then idle, and hold no output."""
        self.start()
        before = self.memory()

        @contextlib.contextmanager
        def flood():
            with contextlib.ExitStack() as stack:
                begin = time.monotonic()
                for flags in tools:
                    stack.enter_context(self.tool(*flags))
                time.sleep(4)  # it connects at 1,000 a second or so
                self.report("%d connections", self.connections())
                yield
                self.report("%d MB of memory", (self.memory() - before) >> 20)
                while fills_pool and self.node.metrics().total("belfry_memory_used_bytes", pool="responses") > 0:
                    self.assertLess(time.monotonic(), begin + seconds + 8 * SLOW, "responses are still held")
                    time.sleep(0.05)
                self.wait_for_connections(0, begin + (IDLE_S if fills_pool else seconds) + 8 - time.monotonic())
                self.report("all cut off %.1f s after the first came", time.monotonic() - begin)
        self.compare(flood)

    def test_slow_headers(self):
        self.slow(HEAD_S + LINGER_S, ["-H", "-i", "3", "/v1/reminders"])

    def test_slow_bodies(self):
        self.slow(BODY_S + LINGER_S, ["-B", "-i", "5", "-s", "8192", "/v1/auth/login"])

    def test_slow_readers(self):
        self.slow(SEND_S + LINGER_S, ["-X", "-k", "10", "-w", "512", "-y", "1024", "-n", "5", "-z", "32", "/openapi.json"],
                  fills_pool=True)

    def test_ranges(self):
        self.slow(SEND_S, ["-R", "/openapi.json"])

    def flood(self, run, most_memory, *flags, most=RATIO, logs=True):
        (self.start if logs else self.start_without_log)(*flags)
        before = self.memory()

        @contextlib.contextmanager
        def flood():
            # Niced: real floods come from other machines, this one has to leave the cores to the node.
            with multiprocessing.Pool(1, os.nice, (10,)) as pool:
                result = pool.apply_async(run, (self.node.port, time.monotonic() + SECONDS + 1))
                time.sleep(0.5)
                yield
                memory = self.memory() - before
                self.report("%s, %d MB of memory", result.get(), memory >> 20)
            self.assert_memory(memory, most_memory)
            self.wait_for_connections(0, 10)
        self.compare(flood, most)

    def test_heads(self):
        self.flood(heads, 50 * 4 * HEAD_BYTES + (4 << 20), most=BUSY_RATIO)

    def test_pipelining(self):
        self.flood(pipelining, 200 * 4 * OUT_BYTES, most=BUSY_RATIO)

    def test_pipelining_one(self):
        """Up to 8 MiB of lines wait for the log's thread when that is slow. They are not the connection's."""
        self.flood(pipelining_one, 16 * OUT_BYTES, most=BUSY_RATIO, logs=False)

    def test_bodies(self):
        self.flood(bodies, HELD_BYTES * 1.2, "--workers", "1", "--memory-mib", "256", most=BUSY_RATIO)

    def test_calls_that_wait_on_sockets(self):
        """Each keeps its message, and the message is as long as may be: the node closes sockets that keep too much."""
        self.start("--workers", "1", "--memory-mib", "256")
        clients, sockets, before = [self.node.signup("waits%d" % n) for n in range(3)], [], self.memory()
        for client in clients * 50:  # streams of an account
            topic = "/v1/topics/of-" + client.user["username"]
            client.put(topic, {})
            call = b'{"type":"call","method":"POST","path":"%s/groups/g/receive","body":{"wait_ms":60000' % topic.encode()
            call = call.ljust(MESSAGE_BYTES - 2) + b"}}"
            sockets.append(Socket(self.node.port, token=client.token))
            with contextlib.suppress(ConnectionError):
                for _ in range(CALLS):
                    sockets[-1].send(TEXT, call)
        for client in clients:
            client.close()
        self.report("%d of %d sockets are open, %d MB of memory", self.connections(), len(sockets), (self.memory() - before) >> 20)
        self.assertLess(self.connections(), len(sockets))
        self.assert_memory(self.memory() - before, HELD_BYTES * 1.2)
        for s in sockets:
            s.close()

    def test_churn(self):
        self.flood(churn, 20 << 20, most=BUSY_RATIO)
