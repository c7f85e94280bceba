"""The works that are measured. Each starts the servers of one kind, loads them, and gives (what, figure) for each figure.
A name that ends with "@ N" is a point of a curve."""
import json
import os
import random
import resource
import signal
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from local import major_faults
from queues import number
from rivals import loads
from rivals.loads import SECONDS, Meter, wrk
from rivals.servers import JSON, VALUE, Beanstalkd, Belfry, Etcd, Failed, Nats, NatsSynced, Nginx, Rabbitmq, Redis, Servers

KILLS, FILL, RECORDS = number("KILLS", 2), number("FILL", 400_000), number("RECORDS", 10_000_000)
SOCKETS = min(number("SOCKETS", 100_000), resource.getrlimit(resource.RLIMIT_NOFILE)[1] - 1000)
REMINDERS = number("REMINDERS", 1_000_000)
CONNECTIONS, PACE = 64, 500
ANSWER = {"body": "x" * 300}  # what belfry last answered to a GET: nginx answers the same


def measured(servers, what, load, disk=False):
    with Meter(servers) as used:
        result = load()
    yield what + ", a second", result.count / result.seconds
    yield what + ", a CPU-second", result.count / max(used.cpu, 0.01)
    yield what + ", p99 ms", result.p99_ms
    if disk:
        yield what + ", bytes to disk a byte", used.written / (result.count * len(VALUE))
    return result.count


def gets(kind, count, what):
    """All connections go to the first server."""
    with Nginx(count, ANSWER["body"]) if kind is Nginx else Belfry(count) as servers:
        requests = [("GET", "/", {}, "")]
        if kind is Belfry:
            requests = servers.reads()
            ANSWER["body"] = servers.get(servers.ports[0], *requests[0][1:3]).decode()
            if count > 1:
                servers.lead_nothing(0)
        yield from measured(servers, what, lambda: wrk(servers, requests, CONNECTIONS, servers.ports[:1]))


def get(kind):
    yield from gets(kind, 1, "GET")


def get_through(kind):
    yield from gets(kind, 3, "GET through another node")


def writes(kind):
    with kind() as servers:
        yield "memory of a server at the start, MiB", servers.anonymous_kib() / 1024 / servers.count
        if kind is Redis:
            yield from measured(servers, "write", lambda: loads.redis_sets(servers, CONNECTIONS), disk=True)
        else:
            yield from measured(servers, "write at 500/s", lambda: loads.paced(servers, servers.writes(), PACE), disk=True)
            syncs = servers.syncs() if kind is Belfry else None
            count = yield from measured(servers, "write", lambda: wrk(servers, servers.writes(), CONNECTIONS), disk=True)
            if syncs is not None:
                yield "writes a sync", count * servers.count / (servers.syncs() - syncs)
            reads = servers.reads(VALUE)
            yield from measured(servers, "linearizable read", lambda: wrk(servers, reads, CONNECTIONS))
        yield "memory of a server after writes, MiB", servers.anonymous_kib() / 1024 / servers.count
        for _ in range(KILLS if servers.count > 1 else 0):
            yield "pause after kill -9, ms", loads.pause_ms(servers)


def declared(servers, name, batch):
    flags = ["--queue=" + name, "--batch=%d" % batch]
    loads.queue(servers, "declare", *flags)
    time.sleep(0.5)
    return flags


def rates(what, result):
    yield what + ", a second", result["messages"] / result["seconds"]
    yield what + ", a CPU-second", result["messages"] / max(result["server_cpu"], 0.01)


def way(servers):
    """From when a message is due to be published, until one of 8 waiting consumers has it."""
    flags, syncs = declared(servers, "way", 100), servers.syncs() if isinstance(servers, Belfry) else None
    with Meter(servers) as used:
        result = loads.queue(servers, "latency", *flags, "--publishers=16", "--consumers=8", "--rate=%d" % PACE, "--seconds=%d" % SECONDS)
    if result["issued"] != result["received"]:
        raise Failed("%(issued)d messages were published, %(received)d received" % result)
    yield "a message's way, p50 ms", result["p50_ms"]
    yield "a message's way, p99 ms", result["p99_ms"]
    yield "a message's way, % of the machine stolen", 100 * used.steal
    yield "a message's way, cores", result["server_cpu"] / result["seconds"]
    yield "a message's way, bytes to disk a byte", used.written / (result["issued"] * len(VALUE))
    if syncs is not None:
        yield "a message's way, syncs a node", (servers.syncs() - syncs) / result["issued"] / servers.count


def filled(servers):
    """Fills a queue. Gives the load that receives from it."""
    flags = declared(servers, "receive", 100)
    servers.filling(True)
    count = loads.queue(servers, "publish", *flags, "--count=%d" % FILL, "--warm-up=0", "--seconds=%d" % (3 * SECONDS))["confirmed"]
    servers.filling(False)
    time.sleep(1)
    return lambda: loads.queue(servers, "receive", *flags, "--count=%d" % count, "--warm-up=0.2", "--seconds=%d" % SECONDS)


def large_publishes(servers: Servers) -> Iterator[tuple[str, float]]:
    for kib in 4, 64:
        flags = [*declared(servers, "kib%d-" % kib, 1), "--size=%d" % (kib * 1024), "--publishers=32"]
        os.sync()
        yield from rates("publish %d KiB" % kib, loads.queue(servers, "publish", *flags, "--seconds=%d" % SECONDS))


def queue(kind):
    with kind() as servers:
        yield from way(servers)
        for batch, publishers in (1, 64), (100, 8):
            flags = declared(servers, "by%d-" % batch, batch)
            with Meter(servers) as used:
                result = loads.queue(servers, "publish", *flags, "--publishers=%d" % publishers, "--seconds=%d" % SECONDS)
            yield from rates("publish by %d" % batch, result)
            yield "publish by %d, bytes to disk a byte" % batch, used.written / (result["confirmed"] * len(VALUE))
        receive = filled(servers)
        yield from rates("receive by 100", receive())
        yield "memory of a server after messages, MiB", servers.anonymous_kib() / 1024 / servers.count
        if kind in (Belfry, Rabbitmq, Nats):
            yield from large_publishes(servers)


def sign_ups(kind):
    """Longer than the other loads: there are few in a second, and wrk does not count those that are under way at its end. The
    machine's own rate is taken before and after, as it drifts."""
    with kind(1) as servers:
        before = loads.raw_hashes(servers, 2 * SECONDS)
        result = wrk(servers, servers.sign_ups(), 4 * os.cpu_count(), seconds=4 * SECONDS)
        yield "raw Argon2id, a second", (before + loads.raw_hashes(servers, 2 * SECONDS)) / 2
        yield "sign-up, a second", result.count / result.seconds


def sign_up_load(kind):
    """What password hashing and other requests do to each other on one node."""
    with kind(1) as servers:
        read = servers.reads()[0]
        yield "longest login beside a busy loop on each core, ms", loads.longest_login_ms(servers)
        yield "GET at 200/s, p99 ms", loads.get_p99_ms(servers, read)
        with ThreadPoolExecutor() as pool:
            load = pool.submit(wrk, servers, servers.sign_ups(), 16, seconds=SECONDS + 2)
            time.sleep(1)
            p99 = loads.get_p99_ms(servers, read)
            load.result()
        yield "GET at 200/s under sign-ups, p99 ms", p99


def sockets(kind):
    """GETs of 10 connections, beside ever more idle ones."""
    with kind(1) as servers:
        reads, idle = servers.reads(), []
        wrk(servers, reads, 10, seconds=1)
        before = servers.anonymous_kib()
        try:
            for count in [n for n in (10, 100, 1000, 10_000) if n < SOCKETS] + [SOCKETS]:
                idle += loads.idle_sockets(servers, count - 10 - len(idle), reads[0])
                grown = servers.anonymous_kib() - before
                result = wrk(servers, reads, 10, seconds=1)
                yield "GETs a second, by open connections @ %d" % count, result.count / result.seconds
            yield "idle sockets on one node", SOCKETS
            yield "idle socket, KiB", grown / len(idle)
        finally:
            for s in idle:
                s.close()


def records(kind):
    """One node is filled with reminders. At each power of ten: GETs of reminders of all ages, and writes. The GETs come twice,
    since a machine may have dropped from its memory the pages that nobody has read for a while."""
    with kind(1) as servers:
        reads, count, size, logged_in = [], 0, 10_000, time.monotonic()
        while size <= RECORDS:
            while count < size:
                if time.monotonic() > logged_in + 300:
                    servers.log_in_again()
                    logged_in = time.monotonic()
                made = wrk(servers, servers.writes(), CONNECTIONS if size > 10_000 else 4, seconds=1).count
                reads += [(path, n) for n, (_, path, _, _) in enumerate(servers.reads(VALUE))]
                count += made + len(servers.tokens)
            bearers = servers.bearers()
            gets_of_all = [("GET", path, bearers[n], "") for path, n in random.sample(reads, len(reads))]
            for what in "GET", "GET again,":
                faults = servers.sum_over_processes(major_faults)
                yield "%s p99 ms, by records @ %d" % (what, size), wrk(servers, gets_of_all, CONNECTIONS).p99_ms
                yield "%s pages from the disk, by records @ %d" % (what, size), servers.sum_over_processes(major_faults) - faults
            written = wrk(servers, servers.writes(), CONNECTIONS, seconds=1 if size < 1_000_000 else SECONDS)
            yield "writes a second, by records @ %d" % size, written.count / written.seconds
            count, size = count + written.count, size * 10


def starts(kind):
    """Start time and idle memory of one node with REMINDERS reminders."""
    with kind(1) as servers:
        count = 0
        while count < REMINDERS:
            count += wrk(servers, servers.writes(), CONNECTIONS, seconds=2).count
        for _ in range(3):
            yield "start after a graceful stop, ms", servers.restart_ms(0, signal.SIGTERM)
        time.sleep(2)
        yield "idle memory after a start, MiB", servers.anonymous_kib() / 1024
        wrk(servers, servers.writes(), CONNECTIONS, seconds=2)
        yield "start after kill -9, ms", servers.restart_ms(0, signal.SIGKILL)


def cold(_: type[Servers]) -> Iterator[tuple[str, float]]:
    """One node whose state is four times its memory limit. bench/cold takes the medians of its own rounds."""
    with tempfile.TemporaryDirectory() as folder:
        path = folder + "/cold.json"
        done = subprocess.run(["bench/cold", "--binary", Belfry.program, "--rounds", str(number("ROUNDS", 3)),
                               "--seconds", str(SECONDS), "--json", path], capture_output=True, text=True)
        if not os.path.exists(path):
            raise Failed(done.stderr.strip())
        with open(path) as f:
            result = json.load(f)
    yield "hot GET alone, p99 ms", result["alone_p99_ms"]
    yield "hot GET beside cold reads, p99 ms", result["beside_p99_ms"]
    yield "hot GET p99 beside cold reads / alone", result["ratio"]
    yield "cold reads, a second", result["cold_reads_per_s"]
    if result["elections"] > 0:
        raise Failed("%d elections during cold reads" % result["elections"])


def nodes(kind):
    for count in 1, 3, 5, 7:
        with kind(count) as servers:
            for what, requests in ("GETs", servers.reads()), ("writes", servers.writes()):
                result = wrk(servers, requests, CONNECTIONS * count, seconds=2)
                yield "%s a second, by nodes @ %d" % (what, count), result.count / result.seconds


def sizes(kind):
    with kind() as servers:
        headers = {**JSON, **servers.bearers()[0]}
        for size in 16, 256, 4096, 65536:
            path = "/v1/topics/size%d" % size
            urllib.request.urlopen(urllib.request.Request("http://127.0.0.1:%d%s" % (servers.ports[0], path), b"{}", headers, method="PUT"), timeout=30)
            result = wrk(servers, [("POST", path + "/messages", headers, json.dumps({"messages": [{"body": "x" * size}]}))], CONNECTIONS, seconds=2)
            yield "messages a second, by bytes @ %d" % size, result.count / result.seconds


# The kinds of each work. belfry is the first in the first round.
WORKS = {get: (Belfry, Nginx), get_through: (Belfry, Nginx), writes: (Belfry, Etcd, Redis), queue: (Belfry, Rabbitmq, Nats, NatsSynced, Beanstalkd),
         sign_ups: (Belfry,), sign_up_load: (Belfry,), sockets: (Belfry,), records: (Belfry,), starts: (Belfry,), nodes: (Belfry,), sizes: (Belfry,),
         cold: (Belfry,)}
ONCE = (records, starts, nodes, sizes, cold)  # these take long: in the first round alone
# `bench/run ratios`: only what the table of rivals/ratios.py needs.
RATIO_WORKS = {get: (Belfry, Nginx), writes: (Belfry, Etcd), queue: (Belfry, Rabbitmq, Nats), cold: (Belfry,)}
