"""Accounts are created and deleted. An account, its username and its email address live in different partitions."""
import random
from collections.abc import Iterator

from rig.workloads.api import PASSWORD, User, signup_body
from rig.workloads.base import Collection, Context, Item
from rig.workloads.ledger import Finding, Window

EXISTS = "signed up"


class Accounts(Collection):
    kind = "accounts"
    weight = 2
    refusals_are_definite = False  # a request takes several commands, and an alarm may finish it first

    def __init__(self, context: Context) -> None:
        super().__init__(context)
        self.existing: list[str] = []
        self.signed_in: set[str] = set()

    def create(self, key: str, rng: random.Random) -> Item | None:
        result = self.write(key, EXISTS, None, "POST", "/auth/signup", signup_body(key))
        return Item(key, EXISTS, f"/users/{key}", User(key, token=result.json["access_token"])) if result.ok else None

    def delete(self, item: Item) -> None:
        self.write(item.key, None, item.owner, "POST", "/users/me/deletion", {"password": PASSWORD})

    def exists(self, name: str) -> bool:
        return self.api.insist(self.users[0], "GET", f"/users/{name}").ok

    def read_all(self, restored: Window | None) -> list[Item]:
        self.api.require(self.users[0], "GET", "/users/me")
        self.existing = [name for name in self.ledger.keys(self.kind) if self.exists(name)]
        return [Item(name, EXISTS, f"/users/{name}", User(name)) for name in self.existing]

    def verify(self, restored: Window | None) -> None:
        super().verify(restored)
        self.signed_in.clear()
        self.eventually(self.without_email)

    def without_email(self) -> Iterator[Finding]:
        for name in self.existing:
            if name not in self.signed_in:
                login = {"login": signup_body(name)["email"], "password": PASSWORD}
                if self.api.insist(None, "POST", "/auth/login", login).ok:
                    self.signed_in.add(name)
                elif self.exists(name):
                    yield Finding("inconsistent", self.kind, f"{name} exists, but cannot sign in by email address")
