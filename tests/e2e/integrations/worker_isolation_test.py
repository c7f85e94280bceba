"""A suspect runs alone among the workers of one process."""
import contextlib
import threading

import pytest

from clients_support import App
from driven_workers import KINDS, Proxy
from harness import settings, wait
from harness.client import ok
from harness.hooks import advance
from shared_fixtures import node_fixture

pytestmark = [pytest.mark.release, pytest.mark.needs("node"), pytest.mark.parametrize("kind", KINDS)]
node = node_fixture("--partitions", "1", "--workers", "1")

# One worker for each topic. The job "poison" kills the process, and any other runs until the file in its body exists.
JS = """
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import * as module from "belfry-client";
const builds = [module, createRequire(import.meta.url)("./node_modules/belfry-client/index.cjs")];
const { NODES: nodes, API_KEY: key, TOPICS: topics } = process.env;
topics.split(",").forEach((topic, at) => new builds[at].Belfry({ nodes, key }).worker(topic, "g", async job => {
  if (job.body === "poison") process.exit(9);
  console.log("started");
  while (!existsSync(job.body)) await sleep(5);
}).run());
"""
PYTHON = """
import asyncio, os, threading, time
from belfry_client import AsyncBelfry, Belfry
nodes, key, topics = os.environ["NODES"], os.environ["API_KEY"], os.environ["TOPICS"].split(",")
def handle(job):
    if job["body"] == "poison": os._exit(9)
    print("started", flush=True)
    while not os.path.exists(job["body"]): time.sleep(0.005)
async def main():
    handler = lambda job: asyncio.to_thread(handle, job)
    await asyncio.gather(*(AsyncBelfry(nodes, key=key).worker(topic, "g", handler).run() for topic in topics))
if os.environ["KIND"] == "asyncio": asyncio.run(main())
for topic in topics: threading.Thread(target=Belfry(nodes, key=key).worker(topic, "g", handle).run).start()
"""


class Suspects:
    """Two topics, each with a job that has crashed twice, and has one attempt left."""

    def __init__(self, node, app, kind, name):
        self.node, self.app, self.kind, self.proxy = node, app, kind, Proxy(node)
        self.user, self.end = node.signup(name), app.folder / name
        self.key = ok(self.user.post("/v1/api-keys", {"name": "worker"}))["key"]
        self.user, self.topics = node.client(self.key), {job: f"{name}_{job}" for job in ("poison", "long")}
        self.ids, self.program = {}, "two.mjs" if kind == "js" else "two.py"
        (app.folder / self.program).write_text(JS if kind == "js" else PYTHON)
        for job, body in ("poison", "poison"), ("long", str(self.end)):
            path = f"/v1/topics/{self.topics[job]}"
            ok(self.user.put(path, {"max_attempts": 3, "visibility_ms": 3_600_000}))
            self.ids[job], = ok(self.user.post(path + "/messages", {"messages": [{"body": body}]}))["ids"]
            for _ in range(2):
                wait("it is back", lambda: ok(self.user.post(path + "/groups/g/receive", {}))["messages"])
                advance(node, hours=2)

    def job(self, name):
        return ok(self.user.get(f"/v1/topics/{self.topics[name]}/groups/g/jobs/{self.ids[name]}"))

    def running(self, first, second):
        """The poll for the second job is under way when the first arrives."""
        is_polling, has_arrived = threading.Event(), threading.Event()

        def hold(seen):
            if seen.path.endswith(f"{self.topics[second]}/groups/g/receive"):
                is_polling.set()
                has_arrived.wait(60 * settings.SLOW)
                threading.Event().wait(0.3)  # the worker gives no sign that it has read the first
            elif seen.path.endswith("/receive"):
                is_polling.wait(60 * settings.SLOW)

        def note(reply):
            if isinstance(reply.body.get("messages"), list) and reply.body["messages"]:
                has_arrived.set()
            return reply
        self.proxy.rule, self.proxy.rewrite = hold, note
        return self.app.running(self.program, NODES=self.proxy.url, API_KEY=self.key, KIND=self.kind,
                                TOPICS=",".join(self.topics.values()))

    def close(self):
        self.proxy.close()


@pytest.fixture(scope="module")
def app(tmp_path_factory):
    return App.from_sources(tmp_path_factory.mktemp("isolation"))


def test_a_crash_costs_the_job_of_another_workers_poll_no_attempt(node, app, kind):
    with contextlib.closing(Suspects(node, app, kind, f"crash_{kind}")) as suspects:
        with suspects.running("poison", "long") as process:
            assert process.wait(60 * settings.SLOW) == 9
        assert len(suspects.proxy.bodies("release")) == 1, "it crashed while the other poll was under way"
        advance(node, hours=2)
        wait("the culprit is dead", lambda: suspects.job("poison")["state"] == "dead")
        assert suspects.job("long")["state"] == "ready" and app.printed(suspects.program) == []


def test_other_workers_wait_until_a_suspect_has_ended(node, app, kind):
    with contextlib.closing(Suspects(node, app, kind, f"wait_{kind}")) as suspects:
        with suspects.running("long", "poison") as process:
            wait("it runs", lambda: app.printed(suspects.program))
            assert suspects.job("poison")["state"] == "ready" and len(suspects.proxy.bodies("release")) == 1
            suspects.end.touch()
            assert process.wait(60 * settings.SLOW) == 9
        assert suspects.job("long")["state"] == "done"
