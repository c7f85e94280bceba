"""Records what a running node really sends: metrics, readiness checks, validation codes and sample responses.

The samples cover what a description leaves out. For example, 173472af describes no field of /v1/cluster.
"""
import re
from collections.abc import Iterator
from pathlib import Path

from harness import Node, Response, wait
from interface.facts import Fact
from interface.server import run

USER = {"username": "ada", "email": "ada@example.org", "password": "correct horse"}
LOGIN = {"login": USER["username"], "password": USER["password"]}
JSON_TYPES = {dict: "object", list: "array", str: "string", bool: "boolean", int: "number", float: "number",
              type(None): "null"}
INVALID_REMINDERS = {
    "no title": {},
    "empty title": {"title": ""},
    "long title": {"title": "x" * 5000},
    "number as title": {"title": 1},
    "control character in title": {"title": "a\x01"},
    "unknown member": {"title": "t", "titel": "t"},
    "bad time": {"title": "t", "due_at": "soon"},
    "bad time zone": {"title": "t", "due_at": "2099-01-01T00:00:00Z", "time_zone": "Nowhere/Else"},
}


def shape(name: str, value: object) -> Iterator[str]:
    yield f"{name} type {JSON_TYPES[type(value)]}"
    if isinstance(value, dict):
        for member, inner in value.items():
            yield from shape(f"{name}.{member}", inner)
    elif isinstance(value, list):
        for item in value:
            yield from shape(f"{name}[]", item)


def metric_facts(text: str) -> set[Fact]:
    types = dict(re.findall(r"^# TYPE (\S+) (\S+)$", text, re.M))
    facts = {Fact(f"metric {name}", f"type {type_name}") for name, type_name in types.items()}
    sampled = set()
    for series, labels in re.findall(r"^(\w+)(?:\{(.*)\})? \S+$", text, re.M):
        name = series if series in types else re.sub(r"_(bucket|sum|count)$", "", series)
        sampled.add(name)
        for label, value in re.findall(r'(\w+)="((?:[^"\\]|\\.)*)"', labels):
            facts.add(Fact(f"metric {name}", f"bucket {value}" if label == "le" else f"label {label}"))
    if unsampled := sorted(types.keys() - sampled):
        raise RuntimeError(f"no samples, so the labels are unknown: {unsampled}; make {__name__} produce some")
    return facts


class Session:
    def __init__(self, node: Node) -> None:
        self.node = node
        self.client = node.client()
        self.facts: set[Fact] = set()
        self.metrics_text = ""

    def record(self, name: str, response: Response) -> None:
        media = response.headers.get_content_type()
        details = [f"status {response.status}", f"returns {media}"]
        details += [f"response header {header.lower()}" for header in response.headers]
        if media.endswith("json"):
            details += shape("response", response.json)
        self.facts |= {Fact(f"sample {name}", detail) for detail in details}

    def sample(self, method: str, target: str, body: object = None, name: str = "") -> Response:
        response = self.client.request(method, target, body)
        if response.status >= 400:
            raise RuntimeError(f"{method} {target} failed: {response.status} {response.text}")
        self.record(name or f"{method} {target}", response)
        return response

    def accounts(self, binary: Path) -> None:
        """Leaves the session signed in as an administrator."""
        self.sample("POST", "/v1/auth/signup", USER)
        self.record("request without a token", self.client.request("GET", "/v1/reminders"))
        run(binary, "admin", USER["username"], "--data", self.node.data)
        self.client.token = self.sample("POST", "/v1/auth/login", LOGIN).json["access_token"]
        for target in ("/v1/users/me", "/v1/users", "/v1/auth/sessions", "/.well-known/jwks.json"):
            self.sample("GET", target)

    def reminders(self) -> None:
        self.sample("POST", "/v1/reminders", {"title": "t", "due_at": "2099-01-01T00:00:00Z"})
        self.sample("GET", "/v1/reminders")
        for name, body in INVALID_REMINDERS.items():
            for error in self.client.request("POST", "/v1/reminders", body).json["errors"]:
                self.facts.add(Fact("validation", f"{name}: {error['pointer']} {error['code']}"))

    def queue(self) -> None:
        topic = "/v1/topics/t"
        self.sample("PUT", topic, {})
        self.sample("POST", f"{topic}/messages", {"messages": [{"body": "m", "key": "k"}]})
        self.sample("POST", f"{topic}/groups/g/receive", {"max": 1})
        self.sample("POST", f"{topic}/groups/g/dead-letters/redrive", {})
        for target in ("/v1/topics", topic, f"{topic}/messages", f"{topic}/groups", f"{topic}/groups/g/dead-letters"):
            self.sample("GET", target)
        self.held_and_dropped()

    def held_and_dropped(self) -> None:
        """These metrics have a line only for a reason that applies."""
        if "dropped_by" not in self.client.request("GET", "/openapi.json").text:  # up to 0.3.0
            return
        topic = "/v1/topics/held"
        self.client.request("PUT", topic, {"max_messages": 1, "overflow": "drop_oldest"})
        self.client.request("PUT", f"{topic}/groups/g", {"paused": True})
        for _ in range(2):
            self.client.request("POST", f"{topic}/messages", {"messages": [{"body": "m"}]})
        for name in ("belfry_queue_held", "belfry_queue_dropped_by_total"):
            wait(f"the metric {name}", lambda: name + "{" in self.client.request("GET", "/metrics").text)

    def cluster(self) -> None:
        """Wait here for each member of /v1/cluster that a node samples. Otherwise two recordings may differ."""
        wait("the node's status", lambda: "since" in self.client.request("GET", "/v1/cluster").json["nodes"][0])
        if "belfry_partition_bytes" in self.client.request("GET", "/metrics").text:  # not up to 0.3.0
            wait("a partition is measured",
                 lambda: any("load" in each for each in self.client.request("GET", "/v1/cluster").json["partitions"]))
        if "belfry_setting_differing_nodes" in self.client.request("GET", "/metrics").text:  # not up to 0.5.0
            wait("the settings are compared",
                 lambda: "differing_settings" in self.client.request("GET", "/v1/cluster").json["nodes"][0])
        node = self.sample("GET", "/v1/cluster").json["node"]
        table = self.sample("GET", "/v1/cluster?format=table")
        if table.headers.get_content_type() == "text/plain":
            self.facts.add(Fact("sample GET /v1/cluster?format=table", f"heading [{table.text.splitlines()[0]}]"))
        backup = "/v1/cluster/backup"
        self.sample("GET", backup, name=f"GET {backup} before the first backup")
        self.client.request("POST", backup)
        wait("the backup", lambda: not self.client.request("GET", backup).json["running"])
        self.sample("GET", backup)
        checks = re.findall(r"^\[.\] ([a-z ]+)", self.client.request("GET", "/readyz?verbose").text, re.M)
        self.facts |= {Fact("readiness", f"check {check}") for check in checks}
        self.metrics()
        for method in ("POST", "DELETE"):
            self.sample(method, f"/v1/cluster/nodes/{node}/drain", name=f"{method} /v1/cluster/nodes/{{id}}/drain")

    def metrics(self) -> None:
        def with_queue_metrics() -> str | None:  # a background query counts them
            text = self.client.request("GET", "/metrics").text
            return text if "belfry_queue_depth{" in text else None
        self.metrics_text = wait("the metric belfry_queue_depth", with_queue_metrics)
        self.facts |= metric_facts(self.metrics_text)


def session_facts(node: Node, binary: Path) -> set[Fact]:
    session = Session(node)
    session.accounts(binary)
    session.reminders()
    session.queue()
    session.cluster()
    return session.facts
