"""Queue messages that a webhook posts to the drill's receiver: at least once, and always with the same webhook-id."""
import contextlib
import random
from collections.abc import Iterator

from harness import WaitTimeout, wait
from rig.workloads.ledger import Finding, Window
from rig.workloads.topics import Publisher

PATH = "/messages"
LEASE_S_MAX = 70  # a killed leader's messages stay in flight for 20 s, or for 60 s up to release 0.5.0


class Webhooks(Publisher):
    kind = "webhooks"
    weight = 3
    topic: str

    def setup(self) -> None:
        self.topic = self.create_topic()
        self.api.require(self.users[0], "PUT", f"/topics/{self.topic}/groups/hook/webhook",
                         {"url": self.receiver.url + PATH, "retry_ms": 100})

    def step(self, rng: random.Random) -> int:
        self.publish(self.topic)
        return 1

    def verify(self, restored: Window | None) -> None:
        published = self.check_published([self.topic], restored)
        with contextlib.suppress(WaitTimeout):
            wait("no missing message is leased", lambda: not self.may_be_leased(published), LEASE_S_MAX, 0.25)
        self.eventually(lambda: self.violations(published))

    def may_be_leased(self, published: set[str]) -> bool:
        if published <= {post.body["data"]["body"] for post in self.receiver.deliveries(PATH)}:
            return False
        group = self.api.insist(self.users[0], "GET", f"/topics/{self.topic}/groups/hook")
        return group.ok and group.json["in_flight"] > 0

    def violations(self, published: set[str]) -> Iterator[Finding]:
        posts = dict.fromkeys((post.webhook_id, post.body["data"]["body"]) for post in self.receiver.deliveries(PATH))
        for webhook_id, key in posts:
            self.ledger.check_id(self.kind, webhook_id, key)
        yield from self.duplicates("a webhook-id for", [key for _, key in posts])
        for key in sorted(published - {key for _, key in posts}):
            yield Finding("lost", self.kind, f"{key} was never posted")
