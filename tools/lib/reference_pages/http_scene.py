"""Makes a valid request for an operation of /openapi.json, from its examples and from resources that really exist."""
import contextlib
import dataclasses
import http.client
import itertools
import json
import re
from collections.abc import Iterator, Mapping
from typing import Any
from urllib.parse import quote

from harness import Node, settings
from harness.cli import operate
from harness.client import Response, ok

JSON, PASSWORD = "application/json", "correct horse"
HEADERS = {"X-Request-Id": "survey", "Origin": "http://localhost:1", "Accept-Encoding": "gzip"}

# For the path segment before a parameter: the request that creates such a resource, and the member that names it.
# A text in braces stands for another resource.
RESOURCES: dict[str, tuple[str, str, Any, str]] = {
    "users": ("POST", "/users", {"username": "{fresh}", "password": PASSWORD}, "username"),
    "friends": ("GET", "/users/{users}", None, "username"),
    "accounts": ("GET", "/users/{users}", None, "id"),
    "imported-users": ("POST", "/imported-users", {"users": [{"external_id": "{fresh}", "username": "{fresh}"}]},
                       "results.0.external_id"),
    "api-keys": ("POST", "/api-keys", {"name": "a"}, "id"),
    "app-passwords": ("POST", "/users/me/app-passwords", {"name": "a", "password": PASSWORD}, "id"),
    "refresh": ("POST", "/auth/login", {"login": "{me}", "password": PASSWORD}, "refresh_token"),
    "reminders": ("POST", "/reminders", {"title": "a", "due_at": "2100-01-01", "assignee": "{me}"}, "id"),
    "lists": ("POST", "/lists", {"name": "a"}, "id"),
    "files": ("POST", "/files", "bytes", "id"),
    "spaces": ("POST", "/spaces", {"name": "a"}, "id"),
    "members": ("GET", "/users/me", None, "id"),
    "bans": ("GET", "/users/{users}", None, "id"),
    "roles": ("POST", "/spaces/{spaces}/roles", {"name": "a"}, "id"),
    "overrides": ("POST", "/spaces/{spaces}/roles", {"name": "b"}, "id"),
    "channels": ("POST", "/spaces/{spaces}/channels", {"name": "a"}, "id"),
    "messages": ("POST", "/channels/{channels}/messages", {"text": "a"}, "id"),
    "webhooks": ("POST", "/channels/{channels}/webhooks", {"name": "a"}, "id"),
    "address": ("POST", "/channels/{channels}/webhooks", {"name": "b"}, "address"),
    "invitations": ("POST", "/spaces/{spaces}/invitations", {}, "id"),
    "code": ("POST", "/spaces/{spaces}/invitations", {}, "code"),
    "scripts": ("PUT", "/users/me/scripts/incoming", {"source": "drop()"}, "event"),
    "topics": ("PUT", "/topics/{fresh}", {}, "name"),
    "groups": ("PUT", "/topics/{topics}/groups/workers", {}, "group"),
    "jobs": ("POST", "/topics/{topics}/messages", {"messages": [{"body": "a"}]}, "ids.0"),
    "receipt": ("POST", "/topics/{topics}/groups/{groups}/receive", {"consumer": "{jobs}"}, "messages.0.receipt"),
    "schedules": ("PUT", "/topics/{topics}/schedules/a", {"every_ms": 86_400_000, "message": {"body": "a"}}, "name"),
}
# The paths in which that segment misleads.
PATHS = {"/v1/lists/{id}/members/{username}": "/v1/lists/{lists}/members/{users}",
         "/v1/webhooks/{id}/{key}": "{address}", "/v1/invitations/{code}": "/v1/invitations/{code}",
         "/v1/topics/{topic}/messages/{id}": "/v1/topics/{topics}/messages/{jobs}"}
# Resources without a name, by the last segment of their path: the request that creates one there.
SINGLETONS = {"webhook": ("PUT", {"url": "{url}"}), "auto-reply": ("PUT", {"text": "a"}), "feed": ("POST", None)}
# These replace the members of an example's body. No URL leads to another machine.
MEMBERS = {"username": "{fresh}", "email": "{fresh}@example.org", "new": "{fresh}", "login": "{me}",
           "usernames": ["{users}"], "consume": [], "refresh_token": "{refresh}", "member": "{members}",
           "receipts": ["{receipt}"], "wait_ms": 0, "url": "{url}", "endpoint": "{url}", "text": "a",
           "until": "2100-01-01T00:00:00Z"}


@dataclasses.dataclass
class Operation:
    method: str
    path: str
    source: Any  # its part of /openapi.json

    @property
    def example(self) -> Any:
        return next((body["example"] for body in self.source.get("requestBody", {}).get("content", {}).values()), None)

    @property
    def takes_json(self) -> bool:
        return isinstance(self.example, dict)

    @property
    def is_stream(self) -> bool:
        return "text/event-stream" in self.source["responses"].get("200", {}).get("content", {})


class Server:
    """A node with an administrator, and a stranger who owns nothing."""

    def __init__(self, node: Node) -> None:
        self.node, self.client = node, node.client()
        self.names = (f"name-{number:05}" for number in itertools.count())
        node.signup("root")
        operate(node, "admin", "root")
        self.root, self.stranger = node.login("root"), node.signup("stranger")

    def operations(self) -> Iterator[Operation]:
        for path, methods in sorted(self.client.get("/openapi.json").json["paths"].items()):
            if path.startswith("/v1/"):
                yield from (Operation(method.upper(), path, source) for method, source in methods.items())

    def new_administrator(self) -> Any:
        """Returns its session."""
        name = next(self.names)
        ok(self.root.post("/v1/users", {"username": name, "password": PASSWORD}))
        ok(self.root.patch("/v1/users/" + name, {"role": "admin"}))
        return ok(self.client.post("/v1/auth/login", {"login": name, "password": PASSWORD}))

    def open_stream(self, method: str, target: str, headers: Mapping[str, str]) -> Response:
        """Does not wait for events."""
        connection = http.client.HTTPConnection(self.node.host, self.node.port, timeout=30 * settings.SLOW)
        with contextlib.closing(connection):
            connection.request(method, target, headers=dict(headers))
            with connection.getresponse() as response:
                return Response(response.status, response.headers, response.read() if response.status >= 400 else b"")


class Scene:
    """A new account with what one operation needs, so that no request depends on what another has changed."""

    def __init__(self, server: Server, operation: Operation) -> None:
        self.server, self.operation = server, operation
        self.responses: list[Response] = []
        self.is_stale = self.is_changed = False
        self.create()

    def create(self) -> None:
        server, operation = self.server, self.operation
        session = server.new_administrator()
        self.token = session["access_token"]
        self.values = {"me": session["user"]["username"], "url": f"http://127.0.0.1:{server.node.port}/livez"}
        required = [one for one in operation.source["parameters"] if one.get("required")]
        self.query = [f"{one['name']}={one['example']}" for one in required if one["in"] == "query"]
        self.examples = {one["name"]: quote(str(one["example"])) for one in required}
        self.path = self.fill(self.path_template())
        last = self.path.rpartition("/")[2]
        if last in SINGLETONS and operation.method in ("GET", "DELETE"):
            self.call(SINGLETONS[last][0], self.path, self.fill(SINGLETONS[last][1]))
        if last == "receive":
            self.value("jobs")
        self.body = operation.example
        if operation.takes_json:
            members = MEMBERS | ({"message": "{messages}"} if "/channels/" in operation.path else {})
            self.body = self.fill({name: members.get(name, value) for name, value in self.body.items()})

    def end_check(self) -> None:
        """If the check has changed something, the next one that sends a request gets new resources."""
        self.is_stale = self.is_changed

    def path_template(self) -> str:
        path = self.operation.path
        for start, template in PATHS.items():
            if path.startswith(start):
                return template + path.removeprefix(start)
        parts = path.split("/")
        for at, (before, part) in enumerate(itertools.pairwise(path.split("/")), 1):
            if part.startswith("{"):
                parts[at] = "{" + before + "}" if before in RESOURCES else self.examples[part[1:-1]]
        if self.operation.method == "PUT" and parts[-1] in ("{topics}", "{groups}", "{schedules}"):
            parts[-1] = "{fresh}"  # so that it creates
        return "/".join(parts)

    def fill(self, template: Any) -> Any:
        return json.loads(re.sub(r"{([a-z-]+)}", lambda name: self.value(name[1]), json.dumps(template)))

    def call(self, method: str, path: str, body: Any) -> Any:
        return ok(self.server.client.request(method, path, body, {"Authorization": "Bearer " + self.token}))

    def value(self, name: str) -> str:
        if name == "fresh":
            return next(self.server.names)
        if name not in self.values:
            method, path, body, member = self.fill(RESOURCES[name])
            made = self.call(method, "/v1" + path, body)
            for step in member.split("."):
                made = made[int(step) if step.isdigit() else step]
            self.values[name] = made
        return str(self.values[name])

    def send(self, headers: Mapping[str, str] | None = None, *, query: str = "", body: bytes | None = None,
             method: str = "", path: str = "") -> Response:
        """Sends the valid request, with these changes."""
        if self.is_stale:
            self.is_stale = self.is_changed = False
            self.create()
        method = method or self.operation.method
        target = f"{path or self.path}?{'&'.join(filter(None, [*self.query, query]))}".removesuffix("?")
        sent = HEADERS | {"Authorization": "Bearer " + self.token}
        if self.body is not None and method == self.operation.method:
            body, sent["Content-Type"] = body or json.dumps(self.body).encode(), JSON
        sent.update(headers or {})
        if self.operation.is_stream:
            response = self.server.open_stream(method, target, sent)
        else:
            response = self.server.client.exchange(method, target, body, sent)
        if method == self.operation.method:
            self.responses.append(response)
            self.is_changed |= method != "GET" and response.status < 300
        return response
