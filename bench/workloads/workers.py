"""The clients' workers on one node, beside BullMQ on a Valkey that syncs every write.

Each worker empties a backlog of jobs of 200 bytes with a handler that does nothing. All options but the concurrency are
the defaults, so both systems keep finished jobs. The rate and the worker's CPU time leave out the first quarter.
A baseline that is named by its commit runs with that commit's clients.
"""
import contextlib
import functools
import itertools
import json
import socket
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

from core import ROOT, Failed, programs
from core.belfry import Belfry
from core.requests import random_text
from core.results import BASELINE
from core.servers import Servers
from core.trial import Figures, Row, Trial
from harness.client import ok
from peers.valkey import Valkey

PROGRAMS = ["bench_queue_load"]
FOLDER = ROOT / "bench/workers"
BATCH, BODY_BYTES = 1000, 200
JOBS_PER_SECOND = {1: 1000, 100: 20_000}  # sizes the backlog, by concurrency
COMMANDS = {"JavaScript": ["node", str(FOLDER / "worker.mjs"), "belfry"],
            "Python": [sys.executable, str(FOLDER / "python_worker.py"), "threads"],
            "asyncio": [sys.executable, str(FOLDER / "python_worker.py"), "asyncio"]}
numbers = itertools.count()


@functools.cache
def node_modules() -> str:
    return programs.run(str(ROOT / "tools/deps"), "--bullmq").strip()


@functools.cache
def clients_of(commit: str | None) -> Path:
    if not commit:
        return ROOT / "tools/clients"
    folder = ROOT / "build/clients" / commit
    folder.mkdir(parents=True, exist_ok=True)
    programs.run("git", "-C", str(ROOT), "archive", "-o", f"{folder}.tar", f"{commit}:tools/clients")
    programs.run("tar", "-xf", f"{folder}.tar", "-C", str(folder))
    return folder


class Bullmq(Valkey):
    name = "BullMQ"

    @classmethod
    def version(cls) -> str:
        own = json.loads(Path(node_modules(), "bullmq/package.json").read_text())["version"]
        return f"{own} on Valkey {super().version()}"


@contextlib.contextmanager
def belfry_backlog(node: Belfry, language: str, count: int) -> Iterator[list[str]]:
    """Yields the command of a worker."""
    topic, token = f"jobs{next(numbers)}", node.tokens()[0]
    with contextlib.closing(node.nodes[0].client(token)) as client:
        ok(client.put(f"/v1/topics/{topic}", {}))
        for _ in range(count // BATCH):
            messages = [{"body": {"text": random_text(BODY_BYTES)}} for _ in range(BATCH)]
            ok(client.post(f"/v1/topics/{topic}/messages", {"messages": messages}))
        yield [*COMMANDS[language], str(node.ports[0]), topic, token]
        if (acked := ok(client.get(f"/v1/topics/{topic}/groups/g"))["acked"]) != count:
            raise Failed(f"{acked} of {count} jobs are acknowledged")


@contextlib.contextmanager
def bullmq_backlog(valkey: Servers, count: int) -> Iterator[list[str]]:
    program, place = ["node", str(FOLDER / "worker.mjs")], [str(valkey.ports[0]), "jobs", node_modules()]
    programs.run(*program, "fill", *place, str(count))
    yield [*program, "bullmq", *place]
    with socket.create_connection(("127.0.0.1", valkey.ports[0])) as connection, connection.makefile("rb") as replies:
        connection.sendall(b"ZCARD bull:jobs:completed\r\nFLUSHALL\r\n")
        completed, _ = replies.readline(), replies.readline()
    if int(completed[1:]) != count:
        raise Failed(f"{int(completed[1:])} of {count} jobs are completed")


def jobs(language: str, concurrency: int) -> Callable[[Trial], Figures]:
    def measure(trial: Trial) -> Figures:
        servers, count = trial.kept(Servers, 1), trial.seconds * JOBS_PER_SECOND[concurrency]
        backlog = (belfry_backlog(servers, language, count) if isinstance(servers, Belfry)
                   else bullmq_backlog(servers, count))
        clients = clients_of(trial.options.against_commit if trial.system.name == BASELINE else None)
        with backlog as command:
            servers.drain()
            with servers.metered() as usage:
                result = json.loads(programs.run("env", f"CLIENTS={clients}", *command, str(count), str(concurrency)))
        name = f"{language}, concurrency {concurrency}"
        yield f"{name}: jobs/s", result["jobs"] / result["seconds"]
        yield f"{name}: worker's CPU per job, µs", 1e6 * result["cpu_seconds"] / result["jobs"]
        yield f"{name}: server's CPU per job, µs", 1e6 * usage.cpu_seconds / count
    return measure


ROWS = [*(Row(f"javascript_{size}", jobs("JavaScript", size), [Bullmq], rounds=3, seconds=2) for size in (1, 100)),
        *(Row(f"{language.lower()}_{size}", jobs(language, size), rounds=3, seconds=1)
          for language in ("Python", "asyncio") for size in (1, 100))]
