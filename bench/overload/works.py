"""The workloads: each creates its data, and returns the requests to repeat."""
import random
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from local import ask_all

from scale.works import VALUE, Request, request

PASSWORD = "correct horse"
BATCH_MESSAGES, SEARCHED_REMINDERS, SEARCHED_MESSAGES = 100, 1000, 2000


def encode(sent: Request, content_type: str = "application/json") -> bytes:
    headers = {"Host": "localhost", **sent.headers()}
    if sent.body:
        headers |= {"Content-Type": content_type, "Content-Length": str(len(sent.body))}
    lines = [f"{sent.method} {sent.path} HTTP/1.1", *(f"{name}: {value}" for name, value in headers.items())]
    return "\r\n".join([*lines, "", ""]).encode() + sent.body


class Account:
    def __init__(self, port: int, name: str) -> None:
        self.port, self.name, self.token = port, name, ""
        user = {"username": name, "email": name + "@example.org", "password": PASSWORD}
        self.token = self.send(self.post("/v1/auth/signup", user))["access_token"]

    def get(self, path: str) -> Request:
        return Request("GET", path, self.token)

    def post(self, path: str, body: Any) -> Request:
        return request("POST", path, self.token, body)

    def send(self, *requests: Request) -> Any:
        """Returns the JSON of the last response."""
        return ask_all([(self.port, r.method, r.path, r.headers(), r.body) for r in requests], 32)[-1]

    def new_topic(self) -> str:
        path = "/v1/topics/" + self.name
        self.send(request("PUT", path, self.token, {}))
        return path


def publish(account: Account) -> Request:
    return account.post(account.new_topic() + "/messages", {"messages": [{"body": VALUE}] * BATCH_MESSAGES})


def write(account: Account) -> Request:
    return account.post("/v1/reminders", {"title": VALUE})


def read(account: Account) -> Request:
    return account.get("/v1/reminders/" + account.send(write(account))["id"])


def search(account: Account) -> Request:
    account.send(*[account.post("/v1/reminders", {"title": "buy milk", "content": VALUE})] * SEARCHED_REMINDERS)
    return account.get("/v1/reminders?q=zebra")


def search_chat(account: Account) -> Request:
    space = account.send(account.post("/v1/spaces", {"name": account.name}))["id"]
    channel = account.send(account.post(f"/v1/spaces/{space}/channels", {"name": "general"}))["id"]
    words, chance = [f"word{n:03}" for n in range(200)], random.Random(1)
    account.send(*(account.post(f"/v1/channels/{channel}/messages", {"text": " ".join(chance.sample(words, 12))})
                   for _ in range(SEARCHED_MESSAGES)))
    return account.get(f"/v1/channels/{channel}/search?q=word001+word002")


def sign_in(account: Account) -> Request:
    return request("POST", "/v1/auth/login", "", {"login": account.name, "password": PASSWORD})


class Work(NamedTuple):
    prepare: Callable[[Account], Request]
    cores: float  # of each node: few enough for the generator to overload it, and enough for many samples
    clients: int  # for each node, which saturate it in a closed loop

    def requests(self, port: int, accounts: int) -> Sequence[bytes]:
        return [encode(self.prepare(Account(port, f"heavy{n}"))) for n in range(accounts)]


WORKS = {"publishes": Work(publish, 0.05, 16), "writes": Work(write, 0.05, 64), "searches": Work(search, 0.1, 24),
         "chat-searches": Work(search_chat, 0.1, 8), "sign-ins": Work(sign_in, 0.25, 3), "reads": Work(read, 0.05, 64)}
