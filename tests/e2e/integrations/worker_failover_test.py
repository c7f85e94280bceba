"""The three workers run jobs with one attempt while nodes die, responses are lost, and a cluster is upgraded."""
import contextlib
import itertools
import random
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from clients_support import App
from driven_workers import KINDS, Process, Proxy
from harness import Cluster, wait
from harness.client import ok

pytestmark = [pytest.mark.release, pytest.mark.needs("node")]
TOPIC, BATCH = "/v1/topics/jobs", 5


class Fleet(contextlib.ExitStack):
    """Each worker reaches the nodes through proxies, which cut a share of the responses with jobs or results."""

    def __init__(self, folder, nodes, partitions):
        super().__init__()
        self.app, self.nodes, self.names, self.workers = App.from_sources(folder), nodes, [], []
        self.cut_share, self.cut_jobs, self.turns = 0, [], itertools.cycle(nodes)
        self.key = ok(nodes[0].signup("ada").post("/v1/api-keys", {"name": "worker"}))["key"]
        self.call("PUT", "", {"max_attempts": 1, "partitions": partitions, "dedup_window_ms": 3_600_000})
        self.call("PUT", "/groups/g", {})

    def start_workers(self):
        proxies = [self.enter_context(contextlib.closing(Proxy(node))) for node in self.nodes]
        for proxy in proxies:
            proxy.rewrite = self.cut
        for number, kind in enumerate(KINDS):
            worker = self.enter_context(contextlib.closing(Process(self.app, kind)))
            urls = ",".join(proxy.url for proxy in proxies[number:] + proxies[:number])
            worker.create(nodes=urls, key=self.key, topic="jobs", spy=False, options={"concurrency": 10, "name": kind})
            worker.tell("run")
            self.workers.append(worker)
        wait("all poll", lambda: {one.get("name") for one in self.call("GET", "/groups/g/consumers")["items"]}
             == set(KINDS))

    def cut(self, reply):
        if (reply.body.get("messages") or reply.body.get("results")) and random.random() < self.cut_share:
            self.cut_jobs += reply.body.get("messages", [])
            return None
        return reply

    def call(self, method, path, body=None):
        def attempt():
            with contextlib.suppress(OSError), contextlib.closing(next(self.turns).client(self.key)) as client:
                response = client.request(method, TOPIC + path, body)
                return response.status < 500 and ok(response)
        return wait(f"{method} {path}", attempt)

    def publish(self, count):
        for _ in range(count // BATCH):
            names = [str(len(self.names) + number) for number in range(BATCH)]
            self.call("POST", "/messages", {"messages": [
                {"body": {"name": name, "action": "ok", "value": None}, "dedup_id": name} for name in names]})
            self.names += names
            time.sleep(0.02)

    def check_each_ran_once(self):
        def ends():
            group = self.call("GET", "/groups/g")
            return group["acked"] + group["dead_letters"] == len(self.names) and group
        assert wait("all jobs have ended", ends, 90, 0.1)["dead_letters"] == 0
        for worker in self.workers:
            worker.tell("open", "nothing")  # its earlier events have then been read
        runs = sorted(run for worker in self.workers for run in worker.events("started"))
        assert runs == sorted([name, 1] for name in self.names)


@pytest.mark.soak
@pytest.mark.failover
@pytest.mark.parametrize("partitions", [1, 8])
def test_no_job_dies_or_repeats_in_six_node_failures(tmp_path, partitions):
    with Cluster(3, "--partitions", "8", "--workers", "1", "--limits", "off") as cluster:
        with Fleet(tmp_path, cluster.nodes, partitions) as fleet, ThreadPoolExecutor(1) as publisher:
            fleet.start_workers()
            fleet.cut_share = 0.1
            for victim in 0, 1, 2, 0, 1, 2:
                midway = len(fleet.names) + 150
                published = publisher.submit(fleet.publish, 335)
                wait("the workers are busy", lambda: len(fleet.names) >= midway)
                cluster.kill(victim)
                published.result()
                cluster.start()
            fleet.check_each_ran_once()
            print(f"{len(fleet.names)} jobs, {len(fleet.cut_jobs)} in cut responses")
            assert fleet.cut_jobs
