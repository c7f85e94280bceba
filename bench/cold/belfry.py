"""belfry nodes with the seeded state."""
import concurrent.futures
import contextlib
import dataclasses
import random
from collections.abc import Callable, Sequence
from pathlib import Path

from cold import seed
from cold.hot_user import Connection
from cold.systems import CONSUMERS, POLL_S, WRITERS, ColdSystem
from core import loads, programs
from core.requests import DATE, KEY, VALUE, post
from core.trial import Trial
from harness import Client, wait
from harness.client import ok

TOPIC = "/v1/topics/" + seed.TOPICS[0]


class ColdBelfry(ColdSystem):
    def __init__(self, trial: Trial, stack: contextlib.ExitStack, count: int = 1, flags: Sequence[str] = (),
                 in_memory: bool = False, binary: str = "") -> None:
        """Nodes beyond the third are empty, and not started."""
        size = seed.Size(trial.options.state_mb, trial.options.seeded_by)
        source = seed.single(size) if count == 1 else seed.triple(size)
        self.belfry = trial.belfry(count, *size.flags, *flags)
        super().__init__(trial, stack, self.belfry, in_memory)
        self.cluster, self.nodes = self.belfry.cluster, self.belfry.nodes
        stack.callback(self.save_logs)
        for i, (node, own) in enumerate(zip(self.nodes, self.disks)):
            node.data, node.binary = str(own.path / "data"), binary or node.binary
            Path(node.log_path).touch()
            if count > 3:
                node.flags[node.flags.index("--join") + 1] = ",".join(peer.peer_listen for peer in self.nodes[:3])
            if i < 3:
                seed.copy(source / str(i), node.data)
                Path(node.data, "clock").unlink()  # it is of another device, and may be longer than the new one
                if not in_memory:
                    own.evict()  # a cached page counts for the cgroup that read it first
        for node in self.nodes[:3]:
            node.launch()
        self.wait_settled()
        self.cluster.wait_upgraded()
        self.key_file = self.nodes[0].dir + "/key"
        programs.run(self.belfry.binary, "secret", self.key_file)
        (self.owner_token,) = seed.tokens(self.belfry.ports[:1], [seed.OWNER])
        with contextlib.closing(self.nodes[0].signup("hot-user")) as client:
            self.hot_path = "/v1/reminders/" + ok(client.post("/v1/reminders", {"title": "hot"}))["id"]
        self.hot_token, self.hot_ports = client.token, self.belfry.ports[:2]

    def save_logs(self) -> None:
        """Keeps the last round's logs beside the results."""
        for i, node in enumerate(self.nodes):
            if node.process:
                self.trial.options.results.with_name(f"cold-{self.trial.system.name}-{i}.log").write_text(
                    node.log_text())

    def wait(self, what: str, condition: Callable[[], object], interval_s: float = POLL_S) -> None:
        wait(what, condition, self.timeout_s, interval_s, self.cluster.diagnose)

    def wait_ready(self, i: int) -> None:
        self.cluster.wait_ready(i, timeout=self.timeout_s)

    def wait_settled(self) -> None:
        running = self.cluster.running()
        self.cluster.wait_ready(*running, timeout=self.timeout_s)
        self.belfry.settle(running)

    def command(self, i: int, *words: str) -> None:
        self.run_limited([self.belfry.binary, *words, "--data", self.nodes[i].data], i)

    def worker_faults(self, *which: int) -> int:
        """The major page faults of these nodes' event loops. The main thread runs the first."""
        pids = [node.process.pid for i, node in enumerate(self.nodes) if i in which and node.process]
        total = 0
        for pid, thread in ((pid, thread) for pid in pids for thread in Path(f"/proc/{pid}/task").iterdir()):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # it has just exited
                name, _, fields = (thread / "stat").read_text().rpartition(")")
                if thread.name == str(pid) or "(worker" in name:
                    total += int(fields.split()[9])
        return total

    def check_data(self, i: int) -> None:
        """Fails unless the node serves all topics' counts and some of the seeded reminders."""
        for own in self.disks:
            own.set_slow(False)
        for name, reminder in seed.sample(self.size)[:50]:
            with contextlib.closing(self.nodes[i].login(name)) as client:
                ok(client.get("/v1/reminders/" + reminder))
        with contextlib.closing(self.nodes[i].login(seed.OWNER)) as client:
            counts = [ok(client.get("/v1/topics/" + topic))["messages"] for topic in seed.TOPICS]
        assert set(counts) == {self.size.jobs_per_topic}, f"the topics have {counts} jobs"

    def state_bytes(self) -> int:
        return self.belfry.state_file().stat().st_size

    def stop(self) -> None:
        self.nodes[0].stop()

    def start(self) -> None:
        self.nodes[0].launch()
        self.wait_ready(0)

    def connect_hot_user(self, number: int) -> Connection:
        client = Client(self.hot_ports[number // 2 % len(self.hot_ports)], self.hot_token)

        def request(is_write: bool) -> None:
            ok(client.post("/v1/reminders", {"title": "hot"}) if is_write else client.get(self.hot_path))
        return request

    def drain(self, batches: int) -> None:
        def consume(_: int) -> None:
            with contextlib.closing(self.nodes[0].client(self.owner_token)) as client:
                for _ in range(batches):
                    jobs = ok(client.post(TOPIC + "/groups/workers/receive", {"max": seed.BATCH}))["messages"]
                    assert len(jobs) == seed.BATCH, f"a receive returned {len(jobs)} jobs"
                    ok(client.post(TOPIC + "/groups/workers/ack", {"receipts": [job["receipt"] for job in jobs]}))
        with concurrent.futures.ThreadPoolExecutor(CONSUMERS) as threads:
            list(threads.map(consume, range(CONSUMERS)))

    def delete_topic(self) -> None:
        node = self.nodes[0]
        rest = node.metric("belfry_state_used_bytes") - 0.95 * self.size.jobs_per_topic * seed.JOB_BYTES
        with contextlib.closing(node.client(self.owner_token)) as client:
            ok(client.delete(TOPIC))
        self.wait("the jobs are erased", lambda: node.metric("belfry_state_used_bytes") <= rest, 0.25)

    def back_up(self) -> None:
        self.command(0, "backup", "-", "--key-file", self.key_file)

    def prepare_writes(self) -> Callable[[int], int]:
        port, body = self.nodes[0].port, {"title": "Call the dentist", "content": VALUE, "due_at": DATE}
        tokens = seed.tokens([port], [f"user{n}" for n in range(self.size.accounts)])
        writes = [dataclasses.replace(post("/v1/reminders", token, body), idempotency_key=KEY)
                  for token in random.Random(2).sample(tokens, len(tokens))]
        # Free pages would hide the file's growth. The restart also takes the sign-ins' rows out of the node's memory.
        self.command(0, "compact")
        self.wait_ready(0)
        return lambda seconds: loads.generate(self.trial.options.binary, "http", {port: writes}, seconds,
                                              WRITERS).succeeded
