"""Reminders are created, changed and deleted."""
import random

from chaos.workloads.base import Collection, Item, key_of
from chaos.workloads.ledger import Window

TITLE = "collection"  # other workloads have reminders too


class Reminders(Collection):
    kind = "reminders"
    weight = 5
    changed_field = "content"

    def create(self, key: str, rng: random.Random) -> Item | None:
        user = rng.choice(self.users)
        result = self.write(key, key, user, "POST", "/reminders", {"title": TITLE, "content": key})
        return Item(key, key, "/reminders/" + result.json["id"], user) if result.ok else None

    def read_all(self, restored: Window | None) -> list[Item]:
        return [Item(key_of(reminder["content"]), reminder["content"], "/reminders/" + reminder["id"], user)
                for user in self.users for reminder in self.api.items(user, "/reminders?scope=mine")
                if reminder["title"] == TITLE]
