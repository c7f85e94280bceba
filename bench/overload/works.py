"""The workloads: each creates its data, and returns the requests to repeat."""
import random
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from core import requests
from core.requests import VALUE, Request

BATCH_MESSAGES, SEARCHED_REMINDERS, SEARCHED_MESSAGES = 100, 1000, 2000


class Account:
    def __init__(self, port: int, name: str) -> None:
        self.port, self.name = port, name
        self.token: str = self.send(requests.sign_up(name))["access_token"]

    def get(self, path: str) -> Request:
        return Request("GET", path, self.token)

    def post(self, path: str, body: Any) -> Request:
        return requests.post(path, self.token, body)

    def send(self, *sent: Request) -> Any:
        """Returns the JSON of the last response."""
        return requests.send([self.port], sent)[-1]

    def new_topic(self) -> str:
        path = "/v1/topics/" + self.name
        self.send(Request("PUT", path, self.token, b"{}"))
        return path


def publish(account: Account) -> Request:
    return account.post(account.new_topic() + "/messages", {"messages": [{"body": VALUE}] * BATCH_MESSAGES})


def write(account: Account) -> Request:
    return account.post("/v1/reminders", {"title": VALUE})


def read(account: Account) -> Request:
    return account.get("/v1/reminders/" + account.send(write(account))["id"])


def search(account: Account) -> Request:
    account.send(*[account.post("/v1/reminders", {"title": "buy milk", "content": "x" * 200})] * SEARCHED_REMINDERS)
    return account.get("/v1/reminders?q=zebra")


def search_chat(account: Account) -> Request:
    space = account.send(account.post("/v1/spaces", {"name": account.name}))["id"]
    channel = account.send(account.post(f"/v1/spaces/{space}/channels", {"name": "general"}))["id"]
    words, chance = [f"word{n:03}" for n in range(200)], random.Random(1)
    account.send(*(account.post(f"/v1/channels/{channel}/messages", {"text": " ".join(chance.sample(words, 12))})
                   for _ in range(SEARCHED_MESSAGES)))
    return account.get(f"/v1/channels/{channel}/search?q=word001+word002")


def sign_in(account: Account) -> Request:
    return requests.sign_in(account.name)


class Work(NamedTuple):
    prepare: Callable[[Account], Request]
    cores: float  # of each node: few enough for the generator to overload it, and enough for many samples
    clients: int  # for each node, which saturate it in a closed loop, but whose wait stays below the queues' target

    def requests(self, port: int, accounts: int) -> Sequence[bytes]:
        return [self.prepare(Account(port, f"heavy{n}")).encode() for n in range(accounts)]


WORKS = {"publishes": Work(publish, 0.05, 8), "writes": Work(write, 0.05, 64), "searches": Work(search, 0.1, 8),
         "chat-searches": Work(search_chat, 0.1, 8), "sign-ins": Work(sign_in, 0.25, 3), "reads": Work(read, 0.05, 64)}
