"""The operations that the explorer can call, and its requests."""
import functools
import re
from dataclasses import dataclass, field
from typing import Any

from harness.any_json import with_explicit_types

Schema = dict[str, Any]
NATIVE = ""  # the name of the API under /v1; each other one is a facade
PLACEHOLDER = re.compile(r"\{(\w+)\}")

# A resource type is the singular of its collection's name, except in these collections.
RESOURCE_TYPES = {
    r"/topics/.*/(messages|raw|receive|dead-letters|delayed-messages)$": "job", r"/auth/invitations$": "signup",
    r"/direct$": "channel", r"/posts$": "message", r"/(servers|imports)$": "space", r"/pictures$": "self",
    r"\}/api-keys$": "bot_key", r"^/api/.*(task|reminder)": "note", r"^put/": "tube_job",
}


def resource_type(collection: str) -> str:
    regular = collection.rpartition("/")[2].removesuffix("s")
    return next((name for pattern, name in RESOURCE_TYPES.items() if re.search(pattern, collection)), regular)


@dataclass(eq=False)
class Operation:
    api: str
    method: str
    path: str
    parameters: dict[str, Schema] = field(default_factory=dict)  # of the path
    query: Schema = field(default_factory=lambda: {"properties": {}})
    body: Schema | None = None
    encoding: str = "json"  # or bytes, form, multipart
    needs_admin: bool = False
    is_stream: bool = False
    is_partial: bool = False  # by design, an interruption may leave a part of it done

    @functools.cached_property
    def name(self) -> str:
        return f"{self.api} {self.method} {self.path}".strip()

    @functools.cached_property
    def types(self) -> dict[str, str]:
        """The resource type of each parameter of the path, in order."""
        return {found[1]: resource_type(self.path[:found.start() - 1]) if found[1] in ("id", "name") else found[1]
                for found in PLACEHOLDER.finditer(self.path)}

    @functools.cached_property
    def result_type(self) -> str:
        """The resource type of the ids in its response."""
        return resource_type(self.path)


@dataclass
class Request:
    operation: Operation
    path: dict[str, Any] = field(default_factory=dict)
    query: dict[str, Any] = field(default_factory=dict)
    body: Any = None
    headers: dict[str, str] = field(default_factory=dict)


def _resolved(node: Any, document: Schema) -> Any:
    if isinstance(node, list):
        return [_resolved(item, document) for item in node]
    if not isinstance(node, dict):
        return node
    if "$ref" in node:
        section, name = node["$ref"].split("/")[-2:]
        return _resolved(document["components"][section][name], document)
    return {key: _resolved(value, document) for key, value in node.items()}


def _operation(document: Schema, method: str, path: str) -> Operation:
    item = document["paths"][path]
    described = item[method]
    operation = Operation(NATIVE, method.upper(), path)
    for parameter in _resolved(item.get("parameters", []) + described.get("parameters", []), document):
        if parameter["in"] == "path":
            operation.parameters[parameter["name"]] = parameter["schema"]
        elif parameter["in"] == "query":
            operation.query["properties"][parameter["name"]] = parameter["schema"]
            if parameter.get("required"):
                operation.query.setdefault("required", []).append(parameter["name"])
    body = _resolved(described.get("requestBody", {}), document)
    if "application/json" in body.get("content", {}):
        operation.body = with_explicit_types(body["content"]["application/json"]["schema"])
    elif body:
        operation.body, operation.encoding = {"type": "bytes", "maxLength": body.get("x-max-bytes", 1 << 20)}, "bytes"
    operation.needs_admin = any("admin" in scheme.get("bearer", ()) for scheme in described.get("security", ()))
    operation.is_stream = "text/event-stream" in described.get("responses", {}).get("200", {}).get("content", {})
    operation.is_partial = described.get("x-completion") == "partial"
    return operation


def _without_deprecated(value: Any) -> Any:
    """The last release may describe operations and members that today's binary has dropped."""
    if not isinstance(value, dict):
        return value
    return {name: _without_deprecated(member) for name, member in value.items()
            if not (isinstance(member, dict) and member.get("deprecated") is True)}


def from_openapi(document: Schema) -> list[Operation]:
    document = _without_deprecated(document)
    return [_operation(document, method, path)
            for path, item in document["paths"].items() for method in item if method != "parameters"]
