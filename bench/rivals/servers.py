#!/usr/bin/env python3
"""belfry's queue, RabbitMQ's quorum queues and NATS JetStream with three replicas (Debian's rabbitmq-server and
nats-server, as they come), three nodes each, one kind after the other in each of ROUNDS (3); messages of 200 bytes, one
queue (QUEUES), by build/bench_queue_load, which speaks to all of them in the same way: one thread, a connection a client,
spread over the three nodes. SECONDS_EACH (6) after a second of warm-up:

  publish by 1     64 publishers, each waits until its message is confirmed
  publish by 100   8 publishers, each sends 100 messages and waits until all are confirmed
  receive by 100   8 consumers take 100 and acknowledge them, out of FILL (400000) messages published before
  latency          500 messages a second by 16 publishers, 8 consumers wait: from when a message was due to be
                   published to its receipt; in front of it, how long appending 4 KiB with fdatasync takes on this
                   disk, the servers idle

belfry: a request a batch, answered before the next. RabbitMQ: persistent, publisher confirms, prefetch 100, one ack with
`multiple` for 100. NATS: a publish is confirmed by JetStream's answer, pulls of 100, each message acknowledged (the
acks, as RabbitMQ's, have no answer). Beside: `nats ack awaited`, each ack with its answer, which is what belfry
gives; `nats ack all`, one ack for 100 by a single consumer. NATS as it comes syncs its files every two minutes, 2.9 knows no
other interval; `nats-sync` has its files under `chattr +S`, so every write is synchronous.

Rates, and messages for each second of the servers' CPU (all their processes). The client's CPU is printed as part of a core:
near 1 it was the limit. KINDS (belfry,rabbitmq,nats,nats-sync), WORKLOADS (publish-1,publish-100,receive,latency)."""
import collections
import json
import os
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request

from local import free_ports, post

os.chdir(os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
BINARY = os.environ.get("BELFRY", "build/belfry")
LOAD = os.environ.get("QUEUE_LOAD", "build/bench_queue_load")
ROUNDS = int(os.environ.get("ROUNDS", "3"))
SECONDS = float(os.environ.get("SECONDS_EACH", "6"))
FILL = int(os.environ.get("FILL", "400000"))
FILL_SECONDS = 60
QUEUES = int(os.environ.get("QUEUES", "1"))
KINDS = os.environ.get("KINDS", "belfry,rabbitmq,nats,nats-sync").split(",")
WORKLOADS = os.environ.get("WORKLOADS", "publish-1,publish-100,receive,latency").split(",")
RABBITMQ = "/usr/lib/rabbitmq/bin/rabbitmq-server"  # the one in the path changes its user


class Failed(Exception):
    pass


class Servers:
    """Three processes of one kind in a folder of their own, each with a session of its own."""
    ack_modes = {"": []}  # what else is said of a row, and how the load is told

    def __init__(self):
        self.dir = tempfile.mkdtemp(prefix="belfry-queue-")
        self.processes = []
        try:
            self.prepare()
            for i in range(3):
                self.start(i)
            for i in range(3):
                self.wait_until(lambda n=i: self.is_ready(n))
        except BaseException:
            self.close()
            raise
        time.sleep(3)  # leaders have settled

    def prepare(self):
        self.ports, self.peer_ports, self.more_ports = (free_ports(9)[n:n + 3] for n in (0, 3, 6))

    def start(self, i):
        self.launch("%d" % i, self.command(i))

    def launch(self, name, command, env=None):
        with open("%s/%s.out" % (self.dir, name), "ab") as out:
            self.processes.append(subprocess.Popen(command, stdout=out, stderr=out, env=env, start_new_session=True))

    def wait_until(self, happens):
        until = time.monotonic() + 120
        while not happens():
            if time.monotonic() > until or any(p.poll() is not None for p in self.processes):
                raise Failed("the servers do not become ready:\n" + self.last_words())
            time.sleep(0.1)

    def answers(self, port, path):
        try:
            return urllib.request.urlopen("http://127.0.0.1:%d%s" % (port, path), timeout=5).status == 200
        except OSError:
            return False

    def last_words(self):
        texts = []
        for i in range(3):
            path = "%s/%d.out" % (self.dir, i)
            if os.path.exists(path):
                with open(path, errors="replace") as f:
                    texts.append(f.read()[-1000:])
        return "\n".join(texts)

    def pids(self):
        """Of the servers, and of what they started."""
        children = collections.defaultdict(list)
        for pid in filter(str.isdigit, os.listdir("/proc")):
            try:
                with open("/proc/%s/stat" % pid) as f:
                    children[int(f.read().rsplit(")", 1)[1].split()[1])].append(int(pid))
            except OSError:
                pass  # it has just ended
        found = [p.pid for p in self.processes]
        for pid in found:
            found.extend(children[pid])
        return found

    def token(self):
        return []

    def filling(self, on):
        """A queue is being filled, as fast as it can be."""

    def close(self):
        pids = self.pids()
        for p in self.processes:
            try:
                os.killpg(p.pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
            p.wait()
        until = time.monotonic() + 10
        while any(os.path.exists("/proc/%d" % pid) for pid in pids) and time.monotonic() < until:
            time.sleep(0.05)
        shutil.rmtree(self.dir, ignore_errors=True)


class Belfry(Servers):
    protocol = "http"
    user = {"username": "bench", "email": "bench@example.org", "password": "correct horse"}

    def __init__(self):
        super().__init__()
        post(self.ports[0], "/v1/auth/signup", self.user)

    def command(self, i):
        return [BINARY, "serve", "--data", "%s/%d" % (self.dir, i), "--listen", "127.0.0.1:%d" % self.ports[i],
                "--peer-listen", "127.0.0.1:%d" % self.peer_ports[i],
                "--join", ",".join("127.0.0.1:%d" % p for p in self.peer_ports)]

    def is_ready(self, i):
        return self.answers(self.ports[i], "/readyz")

    def token(self):
        session = post(self.ports[0], "/v1/auth/login", {"login": self.user["username"], "password": self.user["password"]})
        return ["--token=" + session["access_token"]]


class Rabbitmq(Servers):
    protocol = "amqp"
    epmd = None  # Erlang's port mapper

    def prepare(self):
        super().prepare()
        self.epmd_port = free_ports(1)[0]
        with open(self.dir + "/.erlang.cookie", "w") as f:
            f.write("belfryqueue")
        os.chmod(self.dir + "/.erlang.cookie", 0o400)
        with open(self.dir + "/plugins", "w") as f:
            f.write("[].\n")
        with open(self.dir + "/rabbitmq.conf", "w") as f:
            f.write("cluster_formation.peer_discovery_backend = classic_config\n")
            for i in range(3):
                f.write("cluster_formation.classic_config.nodes.%d = rabbit%d@localhost\n" % (i + 1, i))
        self.epmd = subprocess.Popen(["epmd", "-address", "127.0.0.1", "-port", str(self.epmd_port)], start_new_session=True)

    def env(self, i):
        return {**os.environ, "HOME": self.dir, "ERL_EPMD_PORT": str(self.epmd_port), "ERL_EPMD_ADDRESS": "127.0.0.1",
                "RABBITMQ_NODENAME": "rabbit%d@localhost" % i, "RABBITMQ_NODE_IP_ADDRESS": "127.0.0.1",
                "RABBITMQ_NODE_PORT": str(self.ports[i]), "RABBITMQ_DIST_PORT": str(self.peer_ports[i]),
                "RABBITMQ_MNESIA_BASE": self.dir + "/data", "RABBITMQ_LOG_BASE": self.dir + "/log",
                "RABBITMQ_CONFIG_FILE": self.dir + "/rabbitmq.conf", "RABBITMQ_CONF_ENV_FILE": "/dev/null",
                "RABBITMQ_ENABLED_PLUGINS_FILE": self.dir + "/plugins", "RABBITMQ_PID_FILE": "%s/%d.pid" % (self.dir, i)}

    def start(self, i):
        """One after the other: each finds the ones before it."""
        self.launch("%d" % i, [RABBITMQ], self.env(i))
        self.wait_until(lambda: self.ctl(i, "await_startup", "--timeout", "60"))

    def ctl(self, i, *words):
        command = ["/usr/lib/rabbitmq/bin/rabbitmqctl", "-q", *words]
        return subprocess.run(command, env=self.env(i), stdin=subprocess.DEVNULL, capture_output=True).returncode == 0

    def is_ready(self, i):
        return self.ctl(i, "await_online_nodes", "3", "--timeout", "60")

    def close(self):
        super().close()
        if self.epmd:
            self.epmd.send_signal(signal.SIGKILL)
            self.epmd.wait()


class Nats(Servers):
    protocol = "nats"
    ack_modes = {"": [], ", ack awaited": ["--ack=awaited"], ", ack all, 1 consumer": ["--ack=all", "--consumers=1"]}

    def command(self, i):
        path = "%s/%d.conf" % (self.dir, i)
        with open(path, "w") as f:
            json.dump({"server_name": "n%d" % i, "listen": "127.0.0.1:%d" % self.ports[i], "http": "127.0.0.1:%d" % self.more_ports[i],
                       "jetstream": {"store_dir": "%s/%d" % (self.dir, i)},
                       "cluster": {"name": "bench", "listen": "127.0.0.1:%d" % self.peer_ports[i],
                                   "routes": ["nats://127.0.0.1:%d" % p for p in self.peer_ports]}}, f)
        return ["nats-server", "-c", path]

    def is_ready(self, i):
        return self.answers(self.more_ports[i], "/healthz")


class NatsSynced(Nats):
    def prepare(self):
        super().prepare()
        if subprocess.run(["chattr", "+S", self.dir], capture_output=True).returncode != 0:
            raise Failed("skipped: chattr +S is not possible in " + self.dir)

    def filling(self, on):
        """Then without: it takes a write at a time, and only what follows is measured."""
        subprocess.run(["chattr", "-R", "-S" if on else "+S", self.dir], capture_output=True)  # files may go while it looks


CLASSES = {"belfry": Belfry, "rabbitmq": Rabbitmq, "nats": Nats, "nats-sync": NatsSynced}


def load(servers, workload, *flags):
    """What the load says: a line of JSON."""
    command = [LOAD, servers.protocol, workload, "--ports=" + ",".join(map(str, servers.ports)),
               "--pids=" + ",".join(map(str, servers.pids())), "--queues=%d" % QUEUES, *servers.token(), *flags]
    done = subprocess.run(command, capture_output=True, text=True)
    if done.returncode != 0:
        raise Failed("%s: %s" % (workload, done.stderr.strip()))
    return json.loads(done.stdout) if done.stdout else None


def fdatasync_ms(directory):
    """p50 and p99 of appending 4 KiB and syncing, for two seconds."""
    took = []
    with open(directory + "/fdatasync", "wb", buffering=0) as f:
        until = time.monotonic() + 2
        while time.monotonic() < until:
            before = time.monotonic()
            f.write(b"x" * 4096)
            os.fdatasync(f.fileno())
            took.append((time.monotonic() - before) * 1000)
    took.sort()
    return took[len(took) // 2], took[len(took) * 99 // 100]


class Rows:
    """What was measured: by what and kind, a figure a round."""

    def __init__(self):
        self.figures = collections.defaultdict(lambda: collections.defaultdict(list))
        self.failures = []

    def note(self, kind, what, value):
        self.figures[what][kind].append(value)

    def note_rate(self, kind, what, result):
        rate = result["messages"] / result["seconds"]
        core = result["client_cpu"] / result["seconds"]
        self.note(kind, what + ", messages/s", rate)
        self.note(kind, what + ", messages per server CPU-second", result["messages"] / max(result["server_cpu"], 0.01))
        print("  %-10s %-38s %8.0f/s; servers %5.2f CPU-s, %7.0f messages per CPU-s; client %.2f of a core%s" % (
            kind, what, rate, result["server_cpu"], result["messages"] / max(result["server_cpu"], 0.01), core,
            " (THE LIMIT?)" if core > 0.9 else "") +
            ("; p50 %.2f ms, p99 %.2f ms" % (result["p50_ms"], result["p99_ms"]) if result["p50_ms"] else ""), flush=True)

    def fail(self, kind, why):
        self.failures.append("%s: %s" % (kind, why))
        print("  %-10s FAILED: %s" % (kind, why), flush=True)

    def table(self):
        kinds = [k for k in KINDS if any(k in of for of in self.figures.values())]
        width = max(map(len, self.figures), default=0) + 2
        print("\n%-*s%s   (medians; ratio: belfry over the best rival)" % (width, "", "".join("%12s" % k for k in kinds)))
        for what, of in self.figures.items():
            medians = {k: statistics.median(of[k]) for k in kinds if of[k]}
            rivals = [v for k, v in medians.items() if k != "belfry"]
            ratio = ""
            if "belfry" in medians and rivals:
                best = min(rivals) if what.startswith("latency") else max(rivals)
                ratio = "%8.2f" % (medians["belfry"] / best) if best and not what.startswith("fdatasync") else ""
            cells = ["%12.*f" % (2 if what.endswith(" ms") else 0, medians[k]) if k in medians else "%12s" % "-" for k in kinds]
            print("%-*s%s%s" % (width, what, "".join(cells), ratio))
        for why in self.failures:
            print("FAILED %s" % why)


def publish(kind, servers, rows, by, publishers):
    queue = ["--queue=publish%d-" % by]
    load(servers, "declare", *queue)
    time.sleep(1)
    flags = [*queue, "--batch=%d" % by, "--publishers=%d" % publishers]
    rows.note_rate(kind, "publish by %d" % by, load(servers, "publish", *flags, "--seconds=%g" % SECONDS))


def receive(kind, servers, rows):
    for n, (mode, flags) in enumerate(servers.ack_modes.items()):
        queue = ["--queue=receive%d-" % n, "--batch=100"]
        load(servers, "declare", *queue, *flags)
        time.sleep(1)
        servers.filling(True)
        filled = load(servers, "publish", *queue, "--publishers=8", "--count=%d" % FILL, "--warm-up=0", "--seconds=%d" % FILL_SECONDS)
        servers.filling(False)
        time.sleep(2)
        result = load(servers, "receive", *queue, "--count=%d" % filled["confirmed"], *flags, "--warm-up=0.5", "--seconds=%g" % SECONDS)
        rows.note_rate(kind, "receive by 100" + mode, result)


def latency(kind, servers, rows):
    queue = ["--queue=latency", "--batch=100"]
    load(servers, "declare", *queue)
    time.sleep(2)
    p50, p99 = fdatasync_ms(servers.dir)
    result = load(servers, "latency", *queue, "--publishers=16", "--consumers=8", "--rate=500", "--seconds=%g" % SECONDS)
    lost = result["issued"] - result["received"]
    for what in ("p50", "p99", "max"):
        rows.note(kind, "latency at 500/s, %s ms" % what, result[what + "_ms"])
    rows.note(kind, "fdatasync p99 before it, ms", p99)
    rows.note(kind, "latency at 500/s, server CPU, % of a core", 100 * result["server_cpu"] / result["seconds"])
    print("  %-10s latency at 500/s: p50 %.2f ms, p99 %.2f ms, max %.2f ms; fdatasync p50 %.2f ms, p99 %.2f ms; servers %.2f CPU-s; "
          "%d received of %d" % (kind, result["p50_ms"], result["p99_ms"], result["max_ms"], p50, p99, result["server_cpu"],
                                 result["received"], result["issued"]), flush=True)
    if lost != 0:
        rows.fail(kind, "latency: %d messages published, %d received" % (result["issued"], result["received"]))


MEASURES = {"publish-1": lambda *of: publish(*of, 1, 64), "publish-100": lambda *of: publish(*of, 100, 8),
            "receive": receive, "latency": latency}


def measure(kind, rows):
    try:
        servers = CLASSES[kind]()
    except Failed as failed:
        return rows.fail(kind, failed)
    try:
        for workload in WORKLOADS:
            try:
                MEASURES[workload](kind, servers, rows)
            except Failed as failed:
                rows.fail(kind, failed)
    finally:
        servers.close()


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    if not os.path.exists(RABBITMQ) or not shutil.which("nats-server"):
        subprocess.run(["tools/deps", "--bench"], check=True)
    rows = Rows()
    for r in range(ROUNDS):
        print("round %d" % (r + 1), flush=True)
        for kind in KINDS if r % 2 == 0 else reversed(KINDS):
            measure(kind, rows)
    rows.table()
    sys.exit(1 if rows.failures else 0)


main()
