"""In all three workers, a step that has succeeded runs once, and a parent takes no lost result for a success."""
import collections
import contextlib
import itertools
import random
import re
import signal

import pytest

from clients_support import CLIENTS, App, Reply, problem
from driven_workers import Proxy
from forks import ForkTopic
from harness import Cluster, Node, wait
from harness.client import ok

pytestmark = [pytest.mark.release, pytest.mark.needs("node", "time")]
FLAGS = ("--partitions", "2", "--limits", "off")
EACH_CLIENT = pytest.mark.parametrize("client", CLIENTS)

# A parent prints each step, with the results that it has read. A child returns its body, or the value that it names.
JS = """
import { Belfry, Fork } from "belfry-client";
const { NODES: nodes, API_KEY: key, TOPICS, SLOTS } = process.env, belfry = new Belfry({ nodes, key });
const values = { large: "x".repeat(17000), bulky: "x".repeat(10000), odd: NaN, refused: "\\ud800", none: undefined };
async function handle(job) {
  const { body, step = 0 } = job;
  if (job.parent) return body in values ? values[body] : body;
  const shorten = results => results.map(result => result?.slice(0, 9) ?? "None").join();
  console.log(job.id, step, await job.childResults().then(shorten, error => error.message));
  if (job.key === "blocks" && !step) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 6000);
  if (step < body.length) return new Fork(body[step]);
}
const options = { concurrency: Number(SLOTS), onError() {} };
const workers = TOPICS.split(",").map(topic => belfry.worker(topic, "g", handle, options));
process.once("SIGUSR2", () => workers[0].stop());
process.once("SIGHUP", () => workers[0].stop({ graceMs: 0, deadlineMs: 25000 }));
await Promise.all(workers.map(worker => worker.run()));
"""
ASYNCIO = """
import asyncio, ctypes, decimal, os, signal, threading
from belfry_client import AsyncBelfry, BelfryError, Fork
belfry = AsyncBelfry(os.environ["NODES"], key=os.environ["API_KEY"])
values = {"large": "x" * 17000, "bulky": "x" * 10000, "odd": decimal.Decimal(1), "refused": "\\ud800", "none": None}
async def handle(job):
    body, step = job["body"], job.get("step", 0)
    if "parent" in job: return values.get(body, body)
    try: read = ",".join(str(result)[:9] for result in await belfry.child_results(job))
    except (LookupError, BelfryError) as error: read = error
    os.write(1, f"{job['id']} {step} {read}\\n".encode())
    if job.get("key") == "blocks" and not step: ctypes.PyDLL(None).sleep(6)  # keeps the GIL
    if step < len(body): return Fork(body[step])
options = dict(concurrency=int(os.environ["SLOTS"]), on_error=lambda *_: None)
workers = [belfry.worker(topic, "g", handle, **options) for topic in os.environ["TOPICS"].split(",")]
signal.signal(signal.SIGUSR2, lambda *_: workers[0].stop())
signal.signal(signal.SIGHUP, lambda *_: workers[0].stop(grace=0, deadline=25))
"""
WORKERS = {"js": JS, "asyncio": ASYNCIO + """
async def main(): await asyncio.gather(*(worker.run() for worker in workers))
asyncio.run(main())
""", "python": re.sub(r"Async|async |await ", "", ASYNCIO) + """
for worker in workers[1:]: threading.Thread(target=worker.run).start()
workers[0].run()
"""}


def key_at(node):
    return node.client(ok(node.signup("ada", "a long and odd phrase").post("/v1/api-keys", {"name": "tests"}))["key"])


@pytest.fixture(scope="module")
def node():
    with contextlib.closing(Node(*FLAGS)) as started:
        yield started.start()


@pytest.fixture(scope="module")
def ada(node):
    return key_at(node)


@pytest.fixture
def proxy(node):
    with contextlib.closing(Proxy(node)) as started:
        yield started


class Workers(contextlib.ExitStack):
    def __init__(self, folder):
        super().__init__()
        self.app, self.names = App.from_sources(folder), []

    def start(self, client, *topics, urls=(), slots=1):
        owner, name = topics[0].owner, f"worker{len(self.names)}.{'mjs' if client == 'js' else 'py'}"
        self.names.append(name)
        (self.app.folder / name).write_text(WORKERS[client])
        return self.enter_context(self.app.running(
            name, NODES=",".join(urls) or f"http://127.0.0.1:{owner.port}", API_KEY=owner.token, SLOTS=str(slots),
            TOPICS=",".join(topic.name for topic in topics)))

    def lines(self):
        return [line for name in self.names for line in self.app.printed(name)]

    def finish(self, topic, ids, steps=2):
        """Checks that each step has run once. Returns what it has read, by id and step."""
        for job in ids:
            assert topic.get(f"/groups/g/jobs/{job}?wait_ms=25000")["state"] == "done"
        runs = [(job, int(step), " ".join(read)) for job, step, *read in map(str.split, self.lines())]
        assert sorted(run[:2] for run in runs) == sorted(itertools.product(ids, range(steps)))
        return {run[:2]: run[2] for run in runs}


@pytest.fixture
def workers(tmp_path):
    with Workers(tmp_path) as started:
        yield started


def batch(topic, *bodies):
    return [{"topic": topic.name, "body": body} for body in bodies]


@EACH_CLIENT
def test_a_lost_result_is_an_error_that_names_the_child_and_the_cause(ada, workers, client):
    topic = ForkTopic(ada, max_attempts=1)
    ids = topic.publish(*([batch(topic, "a", body)] for body in ("none", "large", "odd", "refused")))
    workers.start(client, topic, slots=8)
    read = workers.finish(topic, ids)
    assert read[ids[0], 1] == "a,None"
    for job, cause in zip(ids[1:], ("16 KiB", "JSON", "JSON")):
        assert re.search(rf"child \d+-\d+ in {topic.name} was not stored: .*{cause}", read[job, 1])


@pytest.mark.soak
def test_at_a_quota_each_result_is_the_childs_or_an_error(workers):
    with contextlib.closing(Node(*FLAGS, "--quotas", "storage-mib=2")) as node:
        ada = key_at(node.start())
        albums, photos = ForkTopic(ada, max_attempts=1), ForkTopic(ada, max_attempts=1)
        ids = albums.publish(*[[batch(photos, "bulky")]] * 400)
        for client in CLIENTS:
            workers.start(client, albums, slots=4)
        wait("all have forked", lambda: photos.get()["published"] == 400, 60)
        workers.start("js", photos, slots=4)
        read = workers.finish(albums, ids)
        outcomes = collections.Counter(read[job, 1].split()[-1] for job in ids)
        assert set(outcomes) == {"x" * 9, "quota"}, outcomes


@EACH_CLIENT
def test_a_fork_is_repeated_after_a_reset_and_needs_no_probe(ada, proxy, workers, client):
    topic, forward = ForkTopic(ada, max_attempts=1), proxy.script

    def cut(seen):
        tries = len(proxy.bodies("fork")) if seen.path.endswith("/fork") else 0
        reply = None if tries == 1 else forward(seen)
        return None if tries == 2 else reply
    proxy.script, proxy.fixed["/livez"] = cut, Reply(404)
    workers.start(client, topic, urls=[proxy.url])
    workers.finish(topic, topic.publish([batch(topic, "a")]))
    assert topic.get()["published"] == 2


@EACH_CLIENT
def test_a_fork_outlives_its_lease(node, ada, proxy, workers, client):
    topic = ForkTopic(ada, max_attempts=5)

    def end_lease(seen):
        if seen.path.endswith("/fork") and len(proxy.bodies("fork")) == 1:
            with contextlib.closing(node.client(ada.token)) as other:
                ok(other.post(topic.group + "/nack", {"receipts": [seen.body["receipt"]], "delay_ms": 0}))
    proxy.rule = end_lease
    workers.start(client, topic, urls=[proxy.url])
    workers.finish(topic, topic.publish([[]]))
    assert len(proxy.bodies("fork")) == 2


@EACH_CLIENT
@pytest.mark.soak
def test_a_step_that_blocks_beyond_its_lease_runs_once(ada, workers, client):
    topic = ForkTopic(ada, max_attempts=5, visibility_ms=4000)
    ids = ok(ada.post(topic.path + "/messages", {"messages": [{"body": [batch(topic, "a")], "key": "blocks"}]}))["ids"]
    workers.start(client, topic, slots=2)
    workers.finish(topic, ids)


@pytest.mark.parametrize("is_shared", [False, True], ids=["two topics", "one topic"])
@pytest.mark.parametrize("parents, size, room", [(6, 10, 20), pytest.param(20, 100, 300, marks=pytest.mark.soak)])
def test_all_children_pass_through_a_small_topic(ada, workers, is_shared, parents, size, room):
    photos = ForkTopic(ada, max_attempts=1, max_messages=room, result_retention_ms=600_000)
    albums = photos if is_shared else ForkTopic(ada, max_attempts=1)
    ids = albums.publish(*[[batch(photos, *"a" * size)]] * parents)
    for client in CLIENTS:
        workers.start(client, *{albums, photos}, slots=7)
    read = workers.finish(albums, ids)
    assert {read[job, 1] for job in ids} == {",".join("a" * size)}


def fill(topic):
    """Leaves a parent ready, in a topic that a later job fills: another parent's child."""
    first, ids = topic.begin(), topic.publish([batch(topic, "a")])
    topic.fork(first, batch(topic, "b"))
    wait("the child arrives", lambda: topic.get()["published"] == 3)
    ok(topic.owner.delete(f"{topic.path}/messages/{first['id']}?force=true"))
    ok(topic.owner.put(topic.path, {"max_messages": 2}))
    return ids


@EACH_CLIENT
@pytest.mark.parametrize("max_in_flight", [0, 1])
def test_a_waiting_fork_lets_its_only_worker_make_room(ada, proxy, workers, client, max_in_flight):
    topic = ForkTopic(ada, max_attempts=1, result_retention_ms=600_000)
    ids = fill(topic)
    ok(ada.put(topic.group, {"max_in_flight": max_in_flight}))
    workers.start(client, topic, urls=[proxy.url])
    workers.finish(topic, ids)
    assert len(proxy.bodies("fork")) > 1 and bool(proxy.bodies("release")) == bool(max_in_flight)


@EACH_CLIENT
def test_a_purged_parent_stops_waiting_for_room(ada, proxy, workers, client):
    albums, photos = ForkTopic(ada, max_attempts=100, visibility_ms=1000), ForkTopic(ada, max_messages=1)
    photos.publish("stays")
    albums.publish([batch(photos, "a")])
    workers.start(client, albums, urls=[proxy.url])
    wait("the fork is sent", lambda: proxy.bodies("fork"))
    ok(ada.post(albums.group + "/seek", {"to": "end"}))
    job, = albums.publish([])
    assert albums.get(f"/groups/g/jobs/{job}?wait_ms=25000")["state"] == "done"


@EACH_CLIENT
def test_parents_whose_children_can_never_fit_fail_with_the_limits_name(ada, workers, client):
    topic = ForkTopic(ada, max_attempts=1, max_messages=5)
    ids = topic.publish(*[[batch(topic, *"abcdef")]] * 5)
    workers.start(client, topic, slots=5)
    for job in ids:
        assert "max_messages allows 5" in topic.get(f"/groups/g/jobs/{job}?wait_ms=25000")["last_error"]


@EACH_CLIENT
@pytest.mark.parametrize("status, code, has_deadline", [(409, "topic_full", False), (429, "rate_limited", True)])
def test_a_stop_returns_a_waiting_fork_without_an_attempt(ada, proxy, workers, client, status, code, has_deadline):
    """Also after an outage. The transport's own retries would outlast the stop's deadline."""
    topic = ForkTopic(ada, max_attempts=1)
    job, = topic.publish([[{"topic": "other", "body": "a"}]])
    refusals = itertools.chain([problem(503, "no_leader")],
                               itertools.repeat(Reply(status, {"code": code, "detail": "later", "retryable": True})))
    proxy.rule = lambda seen: next(refusals) if seen.path.endswith("/fork") else None
    program = workers.start(client, topic, urls=[proxy.url])
    wait("the fork is repeated", lambda: len(proxy.bodies("fork")) > 2)
    program.send_signal(signal.SIGHUP if has_deadline else signal.SIGUSR2)
    assert program.wait(30) == 0 and topic.state({"id": job})["attempts"] == 0


@EACH_CLIENT
def test_a_stop_repeats_a_fork_through_a_short_rate_limit(ada, proxy, workers, client):
    topic = ForkTopic(ada, max_attempts=1)
    program = workers.start(client, topic, urls=[proxy.url])

    def stop_and_refuse(seen):
        tries = len(proxy.bodies("fork")) if seen.path.endswith("/fork") else 0
        if tries == 1:
            program.send_signal(signal.SIGUSR2)
        return problem(429, "rate_limited") if 1 <= tries <= 3 else None
    proxy.rule = stop_and_refuse
    job, = topic.publish([batch(ForkTopic(ada), "a")])
    assert program.wait(30) == 0 and topic.state({"id": job})["step"] == 1


@pytest.mark.failover
@pytest.mark.timeout(600)
@pytest.mark.parametrize("flows, kills", [(20, 1), pytest.param(300, 6, marks=pytest.mark.soak)])
def test_no_step_runs_twice_through_kills_and_cut_responses(workers, flows, kills):
    with Cluster(3, *FLAGS) as cluster:
        ada = key_at(cluster.nodes[0])
        albums, photos = (ForkTopic(ada, max_attempts=1, partitions=2, visibility_ms=60_000) for _ in range(2))
        ids = [albums.publish([batch(photos, f"{n}.{step}") for step in range(3)])[0] for n in range(flows)]
        proxies = [workers.enter_context(contextlib.closing(Proxy(node))) for node in cluster.nodes]
        for proxy in proxies:
            proxy.rewrite = lambda reply: None if random.random() < 0.05 else reply
        for client in CLIENTS:
            workers.start(client, albums, photos, urls=[proxy.url for proxy in proxies], slots=2)
        for kill in range(kills):
            wait("more steps have run", lambda: len(workers.lines()) > (kill + 1) * 3 * flows / (kills + 1), 120)
            print("a kill after", len(workers.lines()), "steps")
            cluster.kill(cluster.leader(1 + kill % 2))
            cluster.start()
        wait("all steps have run", lambda: len(workers.lines()) >= 4 * flows, 120)
        albums.owner = cluster.at(0, ada)
        read = workers.finish(albums, ids, steps=4)
        for (n, job), step in itertools.product(enumerate(ids), range(3)):
            assert re.fullmatch(rf"{n}\.{step}|(no response:|50\d) .*", read[job, step + 1])
        workers.close()
