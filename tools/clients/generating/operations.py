"""Reads from the OpenAPI description what the clients need to know of each operation."""
import dataclasses
import re
from collections.abc import Iterator
from typing import Any

JSON = "application/json"
# POSTs without a key that do no harm if they run twice.
REPEATABLE = re.compile(r"/v1/auth/(login|ldap|refresh)|.*/(receive|ack|nack|release|fail|fork|extend|typing)")


@dataclasses.dataclass
class Operation:
    """`retry` says what a client does if it gets no response:

    safe    repeat the request
    delete  the same, and then take 404 for success
    edit    repeat it; each attempt has If-Match, so one that arrives late changes nothing
    key     repeat it with the same Idempotency-Key
    nonce   repeat it with the same `nonce` in the body
    once    fail; so it first checks that the node is alive
    """
    name: str
    summary: str
    method: str
    path: str
    parameters: list[Any]  # those of path and query
    retry: str = "safe"
    sends: str | None = None  # the media type of the request's body
    body: Any = None  # its schema, if it is JSON
    requires_body: bool = False
    results: list[Any] = dataclasses.field(default_factory=list)  # for each success: a schema, bytes or None
    item: Any = None  # the schema of a list's items

    @property
    def returns_json(self) -> bool:
        return any(isinstance(result, dict) for result in self.results)


def resolve(document: Any, value: Any) -> Any:
    while "$ref" in value:
        _, *steps = value["$ref"].split("/")
        value = document
        for step in steps:
            value = value[step]
    return value


def retry_of(document: Any, operation: Operation, has_key: bool) -> str:
    if operation.method == "DELETE" and not operation.returns_json:
        return "delete"
    if operation.method != "POST" or REPEATABLE.fullmatch(operation.path):
        return "safe"
    if has_key:
        return "key"
    fields = resolve(document, operation.body or {}).get("properties", {})
    return "nonce" if {"nonce", "text"} <= set(fields) else "once"


def is_edit(document: Any, operation: Operation, headers: list[str]) -> bool:
    """Whether it changes a resource that GET returns with a tag. Not in the queue, whose GETs read every shard."""
    getter = document["paths"][operation.path].get("get")
    changes = operation.method in ("PATCH", "PUT") and not operation.path.startswith("/v1/topics/")
    if not changes or not getter or operation.sends != JSON or "If-Match" not in headers:
        return False
    reading = read(document, "get", operation.path, getter)
    return reading is not None and reading.results[0] == operation.results[0]


def read(document: Any, method: str, path: str, source: Any) -> Operation | None:
    """Returns None for an event stream."""
    parameters = [resolve(document, parameter) for parameter in source.get("parameters", [])]
    operation = Operation(source["operationId"], source.get("summary", ""), method.upper(), path,
                          [parameter for parameter in parameters if parameter["in"] in ("path", "query")])
    names = [parameter["name"] for parameter in operation.parameters] + ["body", "headers"]
    if len(names) != len(set(names)):
        raise ValueError(f"{operation.name}: two parameters have the same name, or one is named body or headers")
    if request := resolve(document, source.get("requestBody", {})):
        operation.sends = JSON if JSON in request["content"] else "application/octet-stream"
        operation.body = request["content"].get(JSON, {}).get("schema")
        operation.requires_body = request.get("required", False)
    for status, response in source["responses"].items():
        content = resolve(document, response).get("content", {})
        if status.startswith("2"):
            if "text/event-stream" in content:
                return None
            operation.results.append(content[JSON].get("schema", {}) if JSON in content else bytes if content else None)
    if operation.method == "GET" and isinstance(operation.results[0], dict):
        operation.item = resolve(document, operation.results[0]).get("properties", {}).get("items", {}).get("items")
    operation.retry = retry_of(document, operation, any(one["name"] == "Idempotency-Key" for one in parameters))
    if is_edit(document, operation, [one["name"] for one in parameters]):
        operation.retry = "edit"
    return operation


def operations(document: Any) -> Iterator[Operation]:
    for path, methods in document["paths"].items():
        for method in ("get", "post", "put", "patch", "delete"):
            if method in methods and (operation := read(document, method, path, methods[method])):
                yield operation
