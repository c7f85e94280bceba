"""A signed-in device that receives Web Push."""
import itertools
from datetime import datetime, timezone
from typing import Any

from harness import Cluster, Node, Response, wait
from harness.client import ok
from harness.hooks import now_ms, settle
from push_service import PushService

FLAGS = ("--partitions", "2", "--limits", "off", "--webhook-allow", "127.0.0.1")
names = (f"user{number}" for number in itertools.count())


class Device:
    """A session with a push service of its own."""

    def __init__(self, node: Node, name: str | None = None, target: Node | Cluster | None = None,
                 service: type[PushService] = PushService) -> None:
        self.node, self.name, self.target = node, name or next(names), target or node
        if name is None:
            node.signup(self.name)
        self.use(node.client().post("/v1/auth/login", {"login": self.name, "password": "correct horse"}))
        self.service = service(self.call("GET", "/push/key")["public_key"], lambda: now_ms(self.target) / 1000)
        self.subscription = self.call("POST", "/push/subscriptions", self.service.subscription())

    def use(self, response: Response) -> None:
        assert response.status == 200, response.text
        self.session, self.signed_in_ms = response.json, now_ms(self.target)
        self.client = self.node.client(self.session["access_token"])

    def call(self, method: str, path: str, body: Any = None) -> Any:
        if now_ms(self.target) - self.signed_in_ms > 600_000:
            self.use(self.node.client().post("/v1/auth/refresh", {"refresh_token": self.session["refresh_token"]}))
        return ok(self.client.request(method, "/v1" + path, body))

    def subscriptions(self) -> Any:
        return self.call("GET", "/push/subscriptions")["items"]

    def remind(self, title: str, in_s: int = -1, **more: Any) -> Any:
        due = datetime.fromtimestamp(now_ms(self.target) // 1000 + in_s, timezone.utc)
        return self.call("POST", "/reminders", {"title": title, "due_at": due.isoformat(), **more})

    def wait_for(self, title: str) -> list[str]:
        """Returns all titles, once this one has come: a subscription's notifications are sent in order."""
        wait(f"{title} is pushed", lambda: title in self.service.titles())
        settle(self.target)
        return self.service.titles()

    def say(self, channel: str, text: str) -> Any:
        return self.call("POST", f"/channels/{channel}/messages", {"text": text})

    def bodies_until(self, last: str) -> list[str]:
        def bodies() -> list[str]:
            return [payload.get("body") for payload in self.service.received()]
        wait(f"{last} is pushed", lambda: last in bodies())
        settle(self.target)
        return bodies()

    def community(self, *members: "Device") -> tuple[str, str]:
        """Creates a community, and returns its id and that of its channel."""
        space = self.call("POST", "/spaces", {"name": next(names), "public": True})["id"]
        for member in members:
            member.call("POST", f"/spaces/{space}/join")
        settle(self.target)
        return space, self.call("POST", f"/spaces/{space}/channels", {"name": "news"})["id"]

    def failure(self) -> Any:
        own, = (one for one in self.subscriptions() if one["id"] == self.subscription["id"])
        return own.get("failure")

    def close(self) -> None:
        self.service.close()
