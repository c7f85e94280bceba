"""Under each official worker, every flow ends in spite of small limits and few slots, and no step runs twice."""
import collections
import contextlib
import itertools
import json
import os
import random
import re
import time

import pytest

from clients_support import CLIENTS, App
from forks import ForkTopic
from harness import Node, wait
from harness.client import ok
from harness.settings import SLOW
from rig.simulation.queue_model.graphs.plan import Graph, Station, draw_graph

pytestmark = [pytest.mark.release, pytest.mark.needs("node", "time"), pytest.mark.timeout(600)]
EACH_CLIENT = pytest.mark.parametrize("client", CLIENTS)
FLAGS = ("--partitions", "2", "--limits", "off", "--quotas", "topics=1000")
STUCK_S = 60

# A body is a plan (graphs/plan.py). With `endless`, a job forks two like itself. `bulk` pads each child.
JS = """
import { Belfry, Fork } from "belfry-client";
const { NODES: nodes, API_KEY: key, SLOTS } = process.env, belfry = new Belfry({ nodes, key });
function handle({ body, step = 0 }) {
  if (body.endless) return step ? undefined : new Fork([{ body }, { body }]);
  console.log(body.name, step);
  const pad = child => body.bulk ? { ...child, body: { ...child.body, pad: "x".repeat(body.bulk) } } : child;
  if (step < body.steps.length) return new Fork(body.steps[step].map(pad));
}
await Promise.all(Object.entries(JSON.parse(SLOTS)).map(([topic, concurrency]) =>
  belfry.worker(topic, "g", handle, { concurrency, onError() {} }).run()));
"""
ASYNCIO = """
import asyncio, json, os, threading
from belfry_client import AsyncBelfry, Fork
belfry = AsyncBelfry(os.environ["NODES"], key=os.environ["API_KEY"])
async def handle(job):
    body, step = job["body"], job.get("step", 0)
    if "endless" in body: return None if step else Fork([{"body": body}] * 2)
    os.write(1, f"{body['name']} {step}\\n".encode())
    pad = {"pad": "x" * body["bulk"]} if "bulk" in body else {}
    if step < len(body["steps"]): return Fork(child | {"body": child["body"] | pad} for child in body["steps"][step])
workers = [belfry.worker(topic, "g", handle, concurrency=slots, on_error=lambda *_: None)
           for topic, slots in json.loads(os.environ["SLOTS"]).items()]
"""
WORKERS = {"js": JS, "asyncio": ASYNCIO + """
async def main(): await asyncio.gather(*(worker.run() for worker in workers))
asyncio.run(main())
""", "python": re.sub(r"Async|async ", "", ASYNCIO) + """
for worker in workers[1:]: threading.Thread(target=worker.run).start()
workers[0].run()
"""}


class Flows(contextlib.ExitStack):
    """A node, and one program with a worker for each topic."""

    def __init__(self, folder, client):
        super().__init__()
        self.app, self.program = App.from_sources(folder), "worker.mjs" if client == "js" else "worker.py"
        (folder / self.program).write_text(WORKERS[client])

    def create(self, stations, **settings):
        node = self.enter_context(contextlib.closing(Node(*FLAGS))).start()
        key = ok(node.signup("ada", "a long and odd phrase").post("/v1/api-keys", {"name": "tests"}))["key"]
        self.ada, self.stations = node.client(key), stations
        self.topics = {one.name: ForkTopic(self.ada, one.name, max_attempts=1, **one.settings, **settings)
                       for one in stations}

    def start_workers(self):
        slots = json.dumps({station.name: station.slots for station in self.stations})
        self.enter_context(self.app.running(self.program, NODES=f"http://127.0.0.1:{self.ada.port}",
                                            API_KEY=self.ada.token, SLOTS=slots))

    def publish(self, flows):
        """Returns those that have found no room."""
        left, full = [], set()
        for flow in flows:
            place = flow["topic"], flow["tenant"]
            if place in full or self.topics[flow["topic"]].send(flow["body"], tenant=flow["tenant"]).status != 201:
                full.add(place)
                left.append(flow)
        return left

    def runs(self):
        return collections.Counter((name, int(step)) for name, step in map(str.split, self.app.printed(self.program)))

    def finish(self, graph, unpublished):
        """Publishes as a producer that waits at a limit."""
        steps, progress_at = collections.Counter(graph.steps()), time.monotonic()
        while (before := self.runs()).keys() != steps.keys():
            time.sleep(0.2)  # a producer's pause
            unpublished = self.publish(unpublished)
            if self.runs() != before:
                progress_at = time.monotonic()
            assert time.monotonic() < progress_at + STUCK_S * SLOW, f"no further step runs: {sorted(steps - before)}"
        assert self.runs() == steps

    def run(self, graph):
        self.create(graph.stations)
        unpublished = self.publish(graph.flows)
        self.start_workers()
        self.finish(graph, unpublished)


@pytest.fixture
def flows(tmp_path, client):
    with Flows(tmp_path, client) as started:
        yield started


def job(topic, name, *children, **fields):
    return {"topic": topic, "tenant": "acme", "body": {"name": name, "steps": [children] if children else [], **fields}}


@EACH_CLIENT
def test_thirty_random_graphs(flows):
    """The margin is for branches that meet (forks/overdraft.h): in real time, chance would decide whether they do.
    With half as many flows, the workers of 0.7.0 pass too."""
    chance = random.Random(os.environ["SEED"])
    graphs = [draw_graph(chance, f"graph{number}", 12, margin=2) for number in range(30)]
    flows.run(Graph([*itertools.chain(*(one.stations for one in graphs))],
                    [*itertools.chain(*(one.flows for one in graphs))]))


@EACH_CLIENT
@pytest.mark.parametrize("orders", [20, pytest.param(400, marks=pytest.mark.soak)])
def test_a_flow_returns_to_an_earlier_topic(flows, orders):
    stations = [Station("orders", 8), Station("pages", 8, {"tenant_max_backlog": 10})]
    flows.run(Graph(stations, [job("orders", f"{n}", *(job("pages", f"{n}.{page}", job("orders", f"{n}.{page}.up"))
                                                       for page in range(5))) for n in range(orders)]))


@pytest.mark.parametrize("client, limit", zip(CLIENTS, ["tenant_max_backlog", "max_messages", "tenant_max_backlog"]))
def test_a_burst_passes_through_a_bounded_topic(flows, limit):
    chains = [job("jobs", f"{n}", *(job("jobs", f"{n}.{child}") for child in range(3))) for n in range(40)]
    flows.run(Graph([Station("jobs", 8, {limit: 20})], chains))


@pytest.mark.parametrize("client", ["js", pytest.param("python", marks=pytest.mark.soak),
                                    pytest.param("asyncio", marks=pytest.mark.soak)])
def test_a_handler_that_forks_without_end_fills_twice_the_limit(flows):
    """The node refuses the fork only after ten seconds (RUNNING_CHILD_MS)."""
    flows.create([Station("jobs", 8, {"max_messages": 10})])
    topic = flows.topics["jobs"]
    topic.publish(*[{"endless": True}] * 3)
    flows.start_workers()
    dead = wait("a job fails", lambda: topic.get("/groups/g/dead-letters")["items"], 60)
    assert "max_messages allows 10" in dead[0]["last_error"]
    counts = topic.get()  # `messages` falls to 18 whenever parents have ended, until the next fork
    assert counts["published"] > 18 and counts["messages"] <= 20


@pytest.mark.parametrize("client", ["js", "python"])  # asyncio has the same ForkSender
def test_a_worker_keeps_no_more_forks_than_fit_into_its_memory(flows):
    """It keeps 32 MiB, and each fork has one. Then the next job keeps its slot."""
    graph = Graph([Station("albums", 1), Station("photos", 1, {"max_messages": 1})],
                  [job("albums", f"{n}", job("photos", f"{n}.0"), bulk=1_040_000) for n in range(40)])
    flows.create(graph.stations)
    albums, photos = flows.topics.values()
    ok(flows.ada.put(albums.group, {"max_in_flight": 9}))
    ok(flows.ada.post(photos.group + "/pause", {}))
    flows.publish(graph.flows)
    flows.start_workers()
    wait("the released jobs are back", lambda: len(flows.runs()) >= 34 and albums.get("/groups/g")["waiting"] == 1, 60)
    assert len(flows.runs()) == 34
    ok(flows.ada.put(photos.path, {"max_messages": 100}))
    ok(flows.ada.post(photos.group + "/resume", {}))
    flows.finish(graph, [])
