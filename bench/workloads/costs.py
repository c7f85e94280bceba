"""What realistic requests cost at a fixed rate. With --against, both builds run at the same time.

The figures are CPU time, bytes and counts, so a busy machine changes them little. Requests come in bursts, which share
a sync as they do on a loaded node. The rows `follower`, `timeouts` and `goodput` need root.

examples:
  sudo bench/run costs --against 0.5.0 --check
  bench/run costs --against 0.5.0 --rows objects_4k --age-seconds 0 --no-wrap   # a quick look
"""
import concurrent.futures
import contextlib
import dataclasses
import functools
import re
import time
from collections.abc import Callable, Generator, Sequence
from typing import NamedTuple

from core import Failed, loads
from core.belfry import CHECKPOINT_S, Belfry
from core.flags import AddFlag, natural, positive
from core.limits import PATIENT_FLAGS
from core.requests import DATE, NUMBER, VALUE_BYTES, Request, post, random_text, send
from core.servers import cpu_seconds
from core.trial import Figures, Order, Row, Trial
from overload import peaks
from overload.generator import TIMED_OUT, Phase, goodput, open_loop
from overload.works import WORKS, Account

PROGRAMS = ["bench_queue_load", "bench_store_load"]
BURST = 32
SLOW_SYNC_S, DELIVERY_RATE = 0.05, 3
FLUSH_S = 30  # a partition's changes reach the state file within this time
LONE_RATE, SHORT_LIFE_S = 30, 5
RECEIVED_MESSAGES, READ_RATE, PAGE_ITEMS = 20_000, 2000, 20
HEAVY_ACCOUNTS, CAPACITY_S = 4, 4
KEY_RATE, FLUSH_RATE, PAUSE_S, SAMPLES_A_SECOND = 2000, 500, 5, 10


class Publishes(NamedTuple):
    name: str
    size: int
    rate: int
    burst: int = BURST
    batch: int = 1


def add_flags(add: AddFlag) -> None:
    add("--reminders", type=natural, default=100_000, metavar="N", help="dated: stored beforehand (%(default)s)")
    add("--flush-reminders", type=natural, default=370_000, metavar="N",
        help="flushes: stored beforehand (%(default)s)")
    add("--reminder-rate", type=positive, default=1000, metavar="N", help="dated, plain: writes a second (%(default)s)")


def costs(trial: Trial, name: str, node: Belfry,
          load: Callable[[], loads.Result]) -> Generator[tuple[str, float], None, float]:
    """Yields the figures for one request, and returns its CPU time. The caller runs a like load just before: what that
    leaves for the next checkpoint makes up for what this one leaves."""
    trial.partners.wait()
    cpu_before, bytes_before = node.total(cpu_seconds), node.state_written_bytes()
    writers_before = node.state_writers_cpu_seconds()
    result = load()
    if not result.succeeded:
        raise Failed("the node has refused every request")
    cpu_us = 1e6 * (node.total(cpu_seconds) - cpu_before) / result.succeeded
    yield f"{name} @ CPU, µs", cpu_us
    yield f"{name} @ state writers, µs", 1e6 * (node.state_writers_cpu_seconds() - writers_before) / result.succeeded
    yield f"{name} @ state bytes", (node.state_written_bytes() - bytes_before) / result.succeeded
    yield f"{name} @ p99, ms", result.p99_ms
    yield f"{name} @ requests/s", result.rate
    return cpu_us


def publishes(plan: Publishes, trial: Trial) -> Figures:
    """Small messages age the topic, so that keys expire as fast as the measured requests add them."""
    with trial.started(trial.belfry(1)) as node:
        trial.wrap(node)
        queue = trial.queue(node)

        def load(body: str, seconds: float = trial.seconds, shape: Publishes = plan) -> loads.Result:
            counts = queue.load("publish", body=body, keys=int(body != "text"), size=shape.size, batch=shape.batch,
                                rate=plan.rate, burst=plan.burst, publishers=4 * plan.burst, warm_up=0, seconds=seconds)
            return loads.Result(int(counts["confirmed"]) // shape.batch, seconds, counts["p50_ms"], counts["p99_ms"])
        trial.partners.wait()
        load("text", CHECKPOINT_S)
        plain_us = yield from costs(trial, f"{plan.name}, string without a key", node, lambda: load("text"))
        load("object", trial.options.age_seconds, plan._replace(size=VALUE_BYTES, batch=1))
        load("object", CHECKPOINT_S)
        for body, form in ("object", "object with a key"), ("spaced", "object with spaces and a key"):
            own_us = yield from costs(trial, f"{plan.name}, {form}", node, functools.partial(load, body))
            yield f"{plan.name}, {form} @ CPU over a string's", own_us / plain_us


def key_life(trial: Trial) -> Figures:
    """One key expires for each that is stored, so a request's cost is that of a key's whole life."""
    with trial.started(trial.belfry(3)) as cluster:
        trial.wrap(cluster)
        queue = trial.queue(cluster)

        def load(seconds: float = trial.seconds) -> loads.Result:
            counts = queue.load("publish", body="object", keys=1, rate=KEY_RATE, burst=loads.CONNECTIONS,
                                publishers=loads.CONNECTIONS, warm_up=0, seconds=seconds)
            return loads.Result(int(counts["confirmed"]), seconds, counts["p50_ms"], counts["p99_ms"])
        trial.partners.wait()
        load(trial.options.age_seconds + CHECKPOINT_S)
        yield from costs(trial, "keyed publish on three nodes", cluster, load)
        yield "memory while keys expire, MiB", cluster.memory_mib()


def expiry(trial: Trial) -> Figures:
    """Lone publishes with a key, while as many keys and messages expire. No group waits for the messages."""
    with trial.started(trial.belfry(1)) as node:
        queue = trial.queue(node)
        topic, token = "/v1/topics/" + queue.full_name, node.tokens()[0]
        send(node.ports, [Request("DELETE", topic, token)])
        send(node.ports, [dataclasses.replace(post(topic, token, {"retention_ms": 1000 * SHORT_LIFE_S}), method="PUT")])

        def load(seconds: float) -> float:
            counts = queue.load("publish", body="object", keys=1, rate=LONE_RATE, burst=1, warm_up=0, seconds=seconds)
            return counts["confirmed"]

        def records() -> int:
            page = node.nodes[0].probe("/metrics", 30)[1]
            return sum(map(int, re.findall(r"^belfry_commands_total{.*} (\d+)$", page, re.M)))
        load(max(trial.options.age_seconds, SHORT_LIFE_S))
        before = records()
        published = load(trial.seconds)
        yield "log records for a publish, while keys and messages expire", (records() - before) / published


def receives(trial: Trial) -> Figures:
    """Consumers have no fixed rate. Both builds deliver the same backlog at the same time."""
    with trial.started(trial.belfry(1)) as node:
        trial.wrap(node)
        queue = trial.queue(node)
        queue.load("publish", count=RECEIVED_MESSAGES, publishers=BURST, warm_up=0, seconds=600)
        node.drain()

        def load() -> loads.Result:
            counts = queue.load("receive", batch=1, consumers=BURST, count=queue.confirmed, warm_up=0, seconds=600)
            return loads.Result(int(counts["received"]), counts["seconds"], counts["p50_ms"], counts["p99_ms"])
        yield from costs(trial, "single receive and its acknowledgement", node, load)


def steady_costs(trial: Trial, name: str, node: Belfry, requests: Sequence[Request], rate: int,
                 warm_up_s: float) -> Figures:
    def load(seconds: float) -> loads.Result:
        return loads.generate(trial.options.binary, "http", {node.ports[0]: requests}, seconds, BURST, rate,
                              in_bursts=True)
    trial.partners.wait()
    load(warm_up_s)
    yield from costs(trial, name, node, lambda: load(trial.seconds))


def dated(trial: Trial) -> Figures:
    """These keys last for a day, so none expires. The reads come right after writes, which may not be flushed yet."""
    accounts, rate = trial.options.dated_accounts, trial.options.reminder_rate
    warm_up_s = min(FLUSH_S, trial.seconds)
    with trial.started(trial.belfry(1)) as node:
        trial.wrap(node)
        writes = node.dated_writes(accounts)
        made = send(node.ports, [dataclasses.replace(write, idempotency_key="") for write in writes])
        own = [("/v1/reminders/" + reminder["id"], write.token) for reminder, write in zip(made, writes)]
        yield from steady_costs(trial, f"dated reminder with a key, {accounts:,} accounts", node, writes, rate,
                                trial.options.reminders / rate)
        memory_mib = node.memory_mib()
        above_other_mib = 2 * (memory_mib - trial.partners.mean(memory_mib))
        yield "memory under load, MiB", memory_mib
        if trial.is_subject and trial.options.against:
            yield "memory under load above the baseline's, MiB", above_other_mib
        random_keys = [dataclasses.replace(write, idempotency_key="key " + NUMBER) for write in writes]
        yield from steady_costs(trial, "dated reminder with a random key", node, random_keys, rate, warm_up_s)
        edits = [dataclasses.replace(post(path, token, {"due_at": DATE}), method="PATCH") for path, token in own]
        yield from steady_costs(trial, "edit of a reminder's date", node, edits, rate, warm_up_s)
        gets = [Request("GET", path, token) for path, token in own]
        yield from steady_costs(trial, "GET of a reminder", node, gets, READ_RATE, 1)
        lists = [Request("GET", f"/v1/reminders?status=todo&limit={PAGE_ITEMS}", token) for _, token in own]
        yield from steady_costs(trial, "list of open reminders", node, lists, rate, 1)


def flushes(trial: Trial) -> Figures:
    """After a pause, all overlays begin together. All bytes include the flush after the load; the peak does not."""
    with trial.started(trial.belfry(3)) as cluster, concurrent.futures.ThreadPoolExecutor(1) as threads:
        writes = cluster.dated_writes(trial.options.dated_accounts)
        load = functools.partial(loads.generate, trial.options.binary, "http",
                                 {port: writes[i::cluster.count] for i, port in enumerate(cluster.ports)})
        stored = 0
        while stored < trial.options.flush_reminders:
            stored += load(PAUSE_S, 4 * loads.CONNECTIONS).succeeded
        trial.partners.wait()
        time.sleep(PAUSE_S)
        samples = [cluster.state_written_bytes_by_node()]
        running = threads.submit(load, trial.seconds, BURST, FLUSH_RATE)
        while concurrent.futures.wait([running], 1 / SAMPLES_A_SECOND).not_done:
            samples.append(cluster.state_written_bytes_by_node())
        time.sleep(CHECKPOINT_S)
        total = cluster.state_written_bytes() - sum(samples[0])
    peak_bytes = max((after - before for second in zip(samples, samples[SAMPLES_A_SECOND:])
                      for before, after in zip(*second)), default=0)
    yield "flushes: the most to a state file in one second, MB", peak_bytes / 1e6
    yield "flushes: state bytes for a reminder", total / cluster.count / running.result().succeeded


def plain(trial: Trial) -> Figures:
    with trial.started(trial.belfry(1)) as node:
        trial.wrap(node)
        yield from steady_costs(trial, "plain reminder", node, node.writes(), trial.options.reminder_rate,
                                min(FLUSH_S, trial.seconds))


def idle(trial: Trial) -> Figures:
    """A node with a few accounts and reminders."""
    with trial.started(trial.belfry(1)) as node:
        send(node.ports, node.reads())
        time.sleep(trial.seconds)
        yield "memory when idle, MiB", node.memory_mib()


def follower(trial: Trial) -> Figures:
    """A publisher and a waiting consumer use the same node, and each sync takes 50 ms longer."""
    cluster = trial.belfry(3, *PATIENT_FLAGS)
    cluster.gate_syncs()
    with trial.started(cluster):
        queue, p50_ms = trial.queue(cluster), []
        leader = cluster.topic_leader_port(queue.full_name)
        for gate in cluster.sync_gates:
            gate.delay(SLOW_SYNC_S)
        for where, port in ("the leader", leader), ("a follower", min(set(cluster.ports) - {leader})):
            trial.partners.wait()
            p50_ms.append(queue.deliver(ports=port, publishers=1, consumers=1, rate=DELIVERY_RATE, warm_up=1,
                                        seconds=trial.seconds)["p50_ms"])
            yield f"delivery on a slow disk, at {where}: p50, ms", p50_ms[-1]
        yield "delivery on a slow disk, at a follower over the leader", p50_ms[1] / p50_ms[0]


def peak(work_name: str, trial: Trial) -> Figures:
    """One throttled node, as in `bench/run overload`. Both builds get three times their mean capacity."""
    work, node = WORKS[work_name], trial.belfry(1, *PATIENT_FLAGS)
    limits = node.limits[0]
    with contextlib.closing(node), contextlib.ExitStack() as stack:
        limits.cpu(1)
        limits.memory(peaks.MEMORY_MIB)
        node.open()
        requests = work.requests(node.ports[0], HEAVY_ACCOUNTS)
        time.sleep(CHECKPOINT_S)  # or the quota would pay for the setup's background work
        trial.partners.wait()
        limits.cpu(work.cores)
        stack.callback(limits.cpu, 1)  # exiting takes CPU time too
        capacity = trial.partners.mean(peaks.measure_capacity(node.ports, requests, work.clients, CAPACITY_S)[0])
        start, end = peaks.BEFORE_PEAK_S, peaks.BEFORE_PEAK_S + trial.seconds
        phases = [Phase(0, start, peaks.NORMAL_MULTIPLE * capacity),
                  Phase(start, end, peaks.REQUIRED_MULTIPLE * capacity)]
        samples = peaks.begun(open_loop(node.ports, requests, time.monotonic(), phases), start, end)
    name = f"{work_name} at three times capacity"
    yield f"{name} @ offered", len(samples)
    yield f"{name} @ goodput/s", goodput(samples, start, end)
    for column, outcome in ("refused", 503), ("timeouts", TIMED_OUT):
        yield f"{name} @ {column}", sum(sample.outcome == outcome for sample in samples)


def timeouts(trial: Trial) -> Figures:
    yield from peak("publishes", trial)
    yield from peak("writes", trial)


def sustained_goodput(trial: Trial) -> Figures:
    """The last two thirds of a peak, which include flushes. The worker runs for 1 ms in each 20."""
    topics, clients, capacity_s, batch = 8, 24, 6, {"messages": [{"body": random_text(300)} for _ in range(70)]}
    node = trial.belfry(1, "--workers", "1")
    node.limits[0].cpu(1)
    with trial.started(node), contextlib.ExitStack() as stack:
        accounts = [Account(node.ports[0], f"heavy{n}") for n in range(topics)]
        requests = [account.post(account.new_topic() + "/messages", batch).encode() for account in accounts]
        time.sleep(CHECKPOINT_S)
        node.limits[0].cpu(0.05, period_ms=20)
        stack.callback(node.limits[0].cpu, 1)
        capacity, end = peaks.measure_capacity(node.ports, requests, clients, capacity_s)[0], PAUSE_S + trial.seconds
        phases = [Phase(0, PAUSE_S, peaks.NORMAL_MULTIPLE * capacity),
                  Phase(PAUSE_S, end, peaks.REQUIRED_MULTIPLE * capacity)]
        samples = open_loop(node.ports, requests, time.monotonic(), phases)
    yield "throttled batches: capacity/s", capacity
    yield "throttled batches: sustained goodput/s", goodput(samples, PAUSE_S + trial.seconds / 3, end)


PLANS = {"keys": Publishes("200 bytes", VALUE_BYTES, 2000), "objects_4k": Publishes("4 KiB", 4096, 500),
         "objects_64k": Publishes("64 KiB", 65536, 50, burst=8),
         "objects_100": Publishes("100 × 200 bytes", VALUE_BYTES, 100, burst=8, batch=100)}
ROWS = [*(Row(name, functools.partial(publishes, plan), rounds=1, order=Order.TOGETHER)
          for name, plan in PLANS.items()),
        Row("key_life", key_life, rounds=1, seconds=FLUSH_S, order=Order.TOGETHER),
        Row("expiry", expiry, rounds=1, order=Order.TOGETHER),
        Row("receives", receives, rounds=3, order=Order.TOGETHER),
        Row("dated", dated, rounds=1, seconds=FLUSH_S, order=Order.TOGETHER),
        Row("flushes", flushes, rounds=1, seconds=2 * FLUSH_S + PAUSE_S, order=Order.TOGETHER),
        Row("plain", plain, rounds=1, seconds=FLUSH_S, order=Order.TOGETHER),
        Row("idle", idle, rounds=1, order=Order.TOGETHER),
        Row("follower", follower, rounds=1, order=Order.TOGETHER),
        Row("timeouts", timeouts, rounds=3, order=Order.TOGETHER),
        Row("goodput", sustained_goodput, seconds=15)]
