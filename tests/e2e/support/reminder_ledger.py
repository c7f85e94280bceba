"""Writes reminders to a cluster while a test changes it, and checks that it keeps each acknowledged one, once."""
import contextlib
import http.client
import itertools
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from harness import Client


def create_reminder(clients: list[Client], title: str) -> Any:
    """Tries each node once, as a load balancer would. Only one is down at a time, so that must be enough."""
    failures = []
    for client in clients:
        try:
            response = client.post("/v1/reminders", {"title": title}, headers={"Idempotency-Key": title})
            if response.status == 201:
                return response.json
            failures.append(response.text)
        except (OSError, http.client.HTTPException) as error:
            failures.append(repr(error))
    raise AssertionError(f"no node takes {title}: {failures}")


class Ledger:
    def __init__(self, pause_s: float) -> None:
        self.pause_s = pause_s
        self.written: list[Any] = []

    @contextlib.contextmanager
    def writing(self, clients: list[Client]) -> Iterator[None]:
        """The first write precedes the block, and the last follows it."""
        done = threading.Event()

        def write() -> None:
            first = len(self.written) % len(clients)
            self.written.append(create_reminder(clients[first:] + clients[:first], f"write-{len(self.written)}"))

        def keep_writing() -> None:
            for _ in itertools.takewhile(lambda _: not done.wait(self.pause_s), itertools.count()):
                write()

        write()
        with ThreadPoolExecutor(1) as pool:
            writer = pool.submit(keep_writing)
            try:
                yield
            finally:
                done.set()
            writer.result()
        write()

    def check(self, clients: list[Client]) -> None:
        for client in clients:
            stored = client.items("/v1/reminders?limit=200")
            assert sorted((one["id"], one["title"]) for one in stored) == sorted(
                (one["id"], one["title"]) for one in self.written)
