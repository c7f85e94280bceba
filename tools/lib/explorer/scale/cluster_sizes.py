"""One run with --nodes: counts the receive commands of a job, with consumers on every worker of every node."""
import contextlib
import http.client
import random
import re
import statistics
import threading
import time

from explorer.job import Job, Outcome
from explorer.lab import Lab
from explorer.scale.consumers import WAYS, Endpoint
from harness import wait
from harness.client import ok
from rig.simulation.launcher import BINARY

WORKERS = (1, 4)
CONSUMERS, JOBS = 48, 300
PACES = ((10, 0.0), (80, 0.0), (40, 0.5))  # jobs a second, and the seconds that each takes
COMMANDS_MAX, WAIT_S_MAX = 2, 0.5


def count_receives(lab: Lab) -> float:
    """Each of a partition's three replicas counts a command."""
    return sum(metrics.total("belfry_commands_total", op=op) for metrics in (node.metrics() for node in lab.nodes)
               for op in ("do_receive", "do_ack_receive")) / 3


class Trial:
    """A topic, which is named after the way in which its consumers wait."""

    def __init__(self, lab: Lab, way: str, partitions: int) -> None:
        self.lab, self.path, self.job_s = lab, f"/v1/topics/{way}", 0.0
        self.waits: list[float] = []
        owner = lab.nodes[0].signup("owner_" + way.replace(".", "_"))
        self.publishers = [node.client(owner.token) for node in lab.nodes]
        key = ok(owner.post("/v1/api-keys", {"name": "sqs", "signing": True}))
        ok(owner.put(self.path, {"consume": ["*"], "partitions": partitions}))
        for number in range(CONSUMERS):
            ports = {api: each[number % len(each)] for api, each in lab.ports.items()}
            threading.Thread(target=self.consume, args=(Endpoint(ports, way, owner.token or "", key),)).start()
            time.sleep(0.01)
        time.sleep(1)

    def consume(self, endpoint: Endpoint) -> None:
        with contextlib.suppress(OSError, http.client.HTTPException):  # it ends with its node
            WAYS[endpoint.topic](endpoint, self.handle)

    def handle(self, body: str) -> None:
        self.waits.append(time.monotonic() - float(body))
        time.sleep(self.job_s)

    def commands_per_job(self, rate: float, job_s: float) -> float:
        self.waits, self.job_s = [], job_s
        before, due = count_receives(self.lab), time.monotonic()
        for _ in range(JOBS):
            due += random.expovariate(rate)
            time.sleep(max(0, due - time.monotonic()))
            message = {"body": str(time.monotonic())}
            ok(random.choice(self.publishers).post(self.path + "/messages", {"messages": [message]}))
        wait("all jobs have run", lambda: len(self.waits) == JOBS)
        time.sleep(job_s + WAIT_S_MAX)
        return (count_receives(self.lab) - before) / JOBS


def run(job: Job, outcome: Outcome) -> None:
    partitions = 1 if job.seed % 2 else 2
    for workers in WORKERS:
        cases = {way: case for way in WAYS if re.search(job.only or "", case := f"{way} {job.nodes}x{workers}")}
        if not cases:
            continue
        flags = {"--workers": str(workers), "--log-level": "info"}
        lab = Lab(BINARY, job.nodes, partitions, flags, f"workers{workers}-node")
        lab.start()
        wait("each partition has three replicas",
             lambda: sum(node.metric("belfry_partitions_held") for node in lab.nodes) == 3 * partitions, 300, 1)
        for way, case in cases.items():
            trial = Trial(lab, way, partitions)
            for rate, job_s in PACES:
                commands, name = trial.commands_per_job(rate, job_s), f"{case}, {rate} jobs of {job_s} s a second"
                is_good = commands <= COMMANDS_MAX and max(trial.waits) <= WAIT_S_MAX
                outcome.requests += JOBS
                (outcome.notes if is_good else outcome.findings)[name] = (
                    f"{name}: {commands:.2f} receive commands a job; it waits "
                    f"{statistics.median(trial.waits) * 1000:.0f} ms, at most {max(trial.waits) * 1000:.0f}")
        for node in lab.nodes:
            node.kill()
    if outcome.requests == 0:
        raise ValueError(f"--only {job.only} matches no case, such as 'poll {job.nodes}x4'")
