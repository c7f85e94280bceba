"""Tenants in a topic with several partitions: each stays within its limits, and all their messages are delivered."""
import random
import time
from collections.abc import Iterator

from rig.workloads.api import Missing
from rig.workloads.base import Context
from rig.workloads.jobs import LEASE_S, MAX_IN_FLIGHT, RATE_LIMIT, WINDOW_S, Delivery, limit_violations
from rig.workloads.ledger import Finding, Window
from rig.workloads.topics import Publisher

TENANTS = ("noisy", "noisy", "noisy", "second", "third", "fourth", "")
LIMITS = {"tenant_max_in_flight": MAX_IN_FLIGHT, "tenant_rate_limit": RATE_LIMIT,
          "tenant_rate_window_ms": round(WINDOW_S * 1000)}


class Tenants(Publisher):
    kind = "tenants"
    weight = 4

    def __init__(self, context: Context) -> None:
        super().__init__(context)
        self.topic = self.group = ""  # empty: the nodes' release has no tenants
        self.deliveries: dict[str, list[Delivery]] = {}
        self.received: set[str] = set()

    def setup(self) -> None:
        user, topic = self.users[0], self.unique()
        if not any(self.api.insist(user, "PUT", f"/topics/{topic}", {"max_attempts": 0, "partitions": count}).ok
                   for count in (2, 1)):
            raise Missing(f"cannot create the topic {topic}")
        group = f"/topics/{topic}/groups/workers"
        is_mixed = self.api.attempt(user, "PUT", group, LIMITS).code == "upgrading"
        if not is_mixed and self.api.insist(user, "PUT", group, LIMITS).ok:
            self.topic, self.group = topic, group

    def step(self, rng: random.Random) -> int:
        return rng.choice([self.publish_job, self.work])(rng) if self.topic else 1

    def publish_job(self, rng: random.Random) -> int:
        key, tenant = self.unique(), rng.choice(TENANTS)
        options: list[dict[str, object]] = [{}, {}, {"priority": 1}, {"key": str(rng.randrange(20))}]
        message = rng.choice(options) | {"body": key}
        if tenant:
            message["tenant"] = tenant
        self.write(key, "published", self.users[0], "POST", f"/topics/{self.topic}/messages", {"messages": [message]})
        return 1

    def work(self, rng: random.Random) -> int:
        result = self.api.send(self.users[0], "POST", self.group + "/receive",
                               {"max": 6, "visibility_ms": round(LEASE_S * 1000)})
        messages = result.json["messages"] if result.ok else []
        for message in messages:
            delivery = Delivery(result.start, result.end)
            self.received.add(message["body"])
            if "tenant" in message:
                self.deliveries.setdefault(message["tenant"], []).append(delivery)
            if verb := rng.choice(["ack", "ack", "ack", "nack", ""]):
                delivery.settled_at = time.monotonic()
                retry = {"delay_ms": 0} if verb == "nack" else {}  # a back-off could outlast the drain
                self.api.send(self.users[0], "POST", f"{self.group}/{verb}", {"receipts": [message["receipt"]]} | retry)
        return 1 + len(messages)

    def drain_violations(self, published: set[str]) -> Iterator[Finding]:
        user, receive = self.users[0], {"max": 1000, "visibility_ms": 5000}
        while messages := self.api.require(user, "POST", self.group + "/receive", receive)["messages"]:
            self.received.update(message["body"] for message in messages)
            self.api.require(user, "POST", self.group + "/ack", {"receipts": [one["receipt"] for one in messages]})
        for key in sorted(published - self.received):
            yield Finding("lost", self.kind, f"{key} was never delivered to {self.group}")
        for tenant in self.api.require(user, "GET", self.group + "/tenants")["items"]:
            yield Finding("inconsistent", self.kind, f"{self.group} is drained, but lists {tenant}")

    def verify(self, restored: Window | None) -> None:
        if not self.topic:
            return
        if not restored:  # a restore forgets deliveries
            for tenant, deliveries in self.deliveries.items():
                for detail in limit_violations(f"{tenant} in {self.group}", deliveries):
                    self.ledger.report(Finding("inconsistent", self.kind, detail), once=detail)
        self.deliveries = {}
        published = self.check_published([self.topic], restored)
        self.api.require(self.users[0], "PUT", self.group, {"tenant_max_in_flight": 0, "tenant_rate_limit": 0})
        self.eventually(lambda: self.drain_violations(published))
        self.api.require(self.users[0], "PUT", self.group, LIMITS)
