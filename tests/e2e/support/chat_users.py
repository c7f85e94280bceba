"""Users and communities for the suites on conversations, moderation, mentions and search."""
import itertools
from typing import Any
from urllib.parse import quote

from harness import Node
from harness.client import Client, expect

MANAGE_SPACE, MANAGE_WEBHOOKS, VIEW, MANAGE_MESSAGES, MANAGE_MEMBERS = 2, 0x20, 0x40, 0x400, 0x1000
PASSWORD = "correct horse"
numbers = itertools.count()


class User:
    """A new account. Paths are below /v1."""

    def __init__(self, node: Node, name: str = "") -> None:
        self.name = name or f"user{next(numbers)}"
        self.client: Client = node.signup(self.name, PASSWORD)
        self.id: str = self.get("/users/me")["id"]

    def sign_in(self, node: Node) -> None:
        self.client = node.login(self.name, PASSWORD)

    def call(self, status: int, method: str, path: str, body: Any = None) -> Any:
        return expect(self.client.request(method, "/v1" + path, body), status)

    def get(self, path: str) -> Any:
        return self.call(200, "GET", path)

    def items(self, path: str) -> list[Any]:
        return self.client.items("/v1" + path)

    def say(self, channel: str, text: str, **more: Any) -> Any:
        return self.call(201, "POST", f"/channels/{channel}/messages", {"text": text, **more})

    def upload(self, channel: str, name: str) -> str:
        return str(expect(self.client.post(f"/v1/files?name={name}&channel={channel}", b"bytes", raw=True), 201)["id"])

    def react(self, message: Any, emoji: str, method: str = "PUT", status: int = 204) -> Any:
        return self.call(status, method, f"{path_of(message)}/reactions/{quote(emoji)}")

    def talk(self, *others: "User") -> str:
        return str(self.call(200, "POST", "/direct", {"usernames": [other.name for other in others]})["id"])

    def search(self, q: str, below: str = "", limit: int = 50) -> list[str]:
        return [message["id"] for message in self.items(f"{below}/search?limit={limit}&q={quote(q)}")]

    def invalid(self, method: str, path: str, body: Any = None) -> tuple[str, str]:
        """Pointer and code of the one field that the request is refused for."""
        error, = self.call(422, method, path, body)["errors"]
        return error["pointer"], error["code"]

    def texts(self, channel: str) -> list[str]:
        return [message["text"] for message in reversed(self.items(f"/channels/{channel}/messages"))]

    def delete_account(self, keep_messages: bool = False) -> None:
        expect(self.client.delete_account(PASSWORD, keep_messages=keep_messages), 204)


def path_of(message: Any) -> str:
    return f"/channels/{message['channel']}/messages/{message['id']}"


class Community:
    """A public community with the channel `general`."""

    def __init__(self, owner: User, *members: User) -> None:
        self.owner = owner
        self.id: str = owner.call(201, "POST", "/spaces", {"name": "Garden", "public": True})["id"]
        self.path = "/spaces/" + self.id
        self.general = self.channel("general")
        for member in members:
            member.call(200, "POST", self.path + "/join")

    def channel(self, name: str, private: bool = False) -> str:
        channel = self.owner.call(201, "POST", self.path + "/channels", {"name": name})["id"]
        if private:
            self.owner.call(200, "PUT", f"/channels/{channel}/overrides/{self.id}", {"deny": VIEW})
        return str(channel)

    def role(self, *holders: User, **body: Any) -> str:
        role = self.owner.call(201, "POST", self.path + "/roles", {"name": "role", **body})["id"]
        for holder in holders:
            self.owner.call(204, "PUT", f"{self.path}/members/{holder.id}/roles/{role}")
        return str(role)

    def ban(self, user: User) -> None:
        self.owner.call(204, "PUT", f"{self.path}/bans/{user.id}", {})

    def audit(self, reader: User, kind: str) -> list[tuple[str, str]]:
        """Action and detail of the lines whose action begins so, oldest first."""
        lines = reversed(reader.items(self.path + "/audit"))
        return [(line["action"], line["detail"]) for line in lines if line["action"].startswith(kind)]
