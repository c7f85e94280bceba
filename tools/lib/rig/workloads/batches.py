"""Batches of keyed messages. A batch is stored whole or not at all, and its messages are delivered in order."""
import random
import time
from collections import defaultdict

from rig.workloads.base import Context
from rig.workloads.ledger import Finding, Window
from rig.workloads.topics import Publisher

WHOLE = "whole"
KEYS = 12


def bodies_of(batch: str) -> list[str]:
    rng = random.Random(batch)
    count, size = rng.choice(((2, 5000), (3, 10), (8, 500), (30, 40)))
    return [f"{batch} {number} {rng.randbytes(size // 2).hex()}" for number in range(count)]


class Batches(Publisher):
    kind = "batches"
    weight = 8
    topic: str

    def __init__(self, context: Context) -> None:
        super().__init__(context)
        self.acks_sent: set[tuple[str, int]] = set()  # by batch and position

    def setup(self) -> None:
        self.topic = self.create_topic()

    def step(self, rng: random.Random) -> int:
        if rng.random() < 0.5:
            return self.consume(rng.choice(("ack", "ack", "ack", "nack", "release")))
        batch, key = self.unique(), str(rng.randrange(KEYS))
        self.write(batch, WHOLE, self.users[0], "POST", f"/topics/{self.topic}/messages",
                   {"messages": [{"body": body, "key": key} for body in bodies_of(batch)]})
        return 1

    def consume(self, verb: str) -> int:
        group = f"/topics/{self.topic}/groups/workers"
        result = self.api.send(self.users[0], "POST", f"{group}/receive", {"max": KEYS, "visibility_ms": 500})
        messages = result.json["messages"] if result.ok else []
        if not messages:
            return 1
        received = [(batch, int(number)) for batch, number, _ in (message["body"].split() for message in messages)]
        for batch, number in received:
            if number > 0 and (batch, number - 1) not in self.acks_sent:
                detail = f"message {number} of {batch} has passed an earlier one with its key"
                self.ledger.report(Finding("inconsistent", self.kind, detail), once=batch)
        if verb == "ack":
            self.acks_sent.update(received)
        self.api.send(self.users[0], "POST", f"{group}/{verb}", {"receipts": [each["receipt"] for each in messages]})
        return 2

    def verify(self, restored: Window | None) -> None:
        now, stored = time.monotonic(), defaultdict(list)
        for body in self.bodies(self.topic):
            stored[body.split()[0]].append(body)
        states = [(batch, WHOLE if bodies == bodies_of(batch) else f"{len(bodies)} other messages")
                  for batch, bodies in stored.items()]
        self.ledger.check_state(self.kind, states, now, restored)
