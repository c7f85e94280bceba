"""Users replace their push subscriptions. They get no notifications, so nothing is sent to the endpoints."""
import random
import time

from rig.workloads.api import User
from rig.workloads.base import Workload
from rig.workloads.ledger import Window

SUBSCRIBERS = 2
KEYS = {"p256dh": "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4",
        "auth": "BTBZMqHH6r4Tts7J_aSIgg"}  # RFC 8291's example


class Push(Workload):
    kind = "push"
    weight = 1
    subscribers: list[User]

    def setup(self) -> None:
        self.subscribers = [self.api.sign_up(self.unique()) for _ in range(SUBSCRIBERS)]

    def step(self, rng: random.Random) -> int:
        user, endpoint = rng.choice(self.subscribers), f"https://push.invalid/{self.unique()}"
        self.write(f"the subscription of {user.name}", endpoint, user, "POST", "/push/subscriptions",
                   {"endpoint": endpoint, "keys": KEYS})
        return 1

    def verify(self, restored: Window | None) -> None:
        """A user who had to sign in again also has the last subscription of the earlier session."""
        now, newest = time.monotonic(), []
        for user in self.subscribers:
            subscriptions = self.api.require(user, "GET", "/push/subscriptions")["items"]
            newest += [(f"the subscription of {user.name}", item["endpoint"])
                       for item in sorted(subscriptions, key=lambda item: str(item["id"]))[-1:]]
        self.ledger.check_state(self.kind, newest, now, restored)
