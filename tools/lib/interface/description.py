"""Turns a node's OpenAPI description into facts: routes, parameters, headers, and request and response fields."""
from collections.abc import Iterator
from typing import Any

from harness.any_json import with_explicit_types
from interface.facts import Fact

Json = dict[str, Any]

LIMITS = ("minimum", "maximum", "minLength", "maxLength", "minItems", "maxItems", "maxProperties")
PROBLEM = "#/components/responses/Problem"


class Description:
    def __init__(self, document: Json) -> None:
        self.document: Json = with_explicit_types(document)

    def facts(self) -> set[Fact]:
        found = {Fact("every error", detail) for detail in self.response({"$ref": PROBLEM})}
        for path, operations in self.document["paths"].items():
            for method, operation in operations.items():
                found |= {Fact(f"{method.upper()} {path}", detail) for detail in self.operation(operation)}
        return found

    def resolve(self, node: Json) -> Json:
        if "$ref" not in node:
            return node
        target = self.document
        for key in node["$ref"].split("/")[1:]:
            target = target[key]
        return target

    def operation(self, operation: Json) -> Iterator[str]:
        if "operationId" in operation:
            yield f"operationId {operation['operationId']}"
        if {} in (operation.get("security") or [{}]):
            yield "needs no token"
        for parameter in map(self.resolve, operation.get("parameters", [])):
            name = f"{parameter['in']} {parameter['name']}"
            yield from self.schema(name, parameter["schema"], is_request=True)
            if parameter.get("required") and parameter["in"] != "path":
                yield f"{name} required"
        for media, content in operation.get("requestBody", {}).get("content", {}).items():
            yield f"accepts {media}"
            if media != "application/octet-stream":
                yield from self.schema("request", content.get("schema", {}), is_request=True)
        for status, response in operation["responses"].items():
            if response.get("$ref") != PROBLEM:
                yield f"status {status}"
                yield from self.response(response)

    def response(self, response: Json) -> Iterator[str]:
        response = self.resolve(response)
        for name in response.get("headers", {}):
            yield f"response header {name}"
        for media, content in response.get("content", {}).items():
            yield f"returns {media}"
            if media.endswith(("/json", "+json")):
                yield from self.schema("response", content.get("schema", {}), is_request=False)

    def schema(self, name: str, schema: Json, is_request: bool) -> Iterator[str]:
        """Yields the facts of a value and its members. `name` is its path, such as "response.items[].id"."""
        schema = self.resolve(schema)
        yield name
        types = schema.get("type", [])
        for type_name in [types] if isinstance(types, str) else types:
            yield f"{name} type {type_name}"
        for value in schema.get("enum", []):
            if value is not None:
                yield f"{name} value {value}"
        if is_request:
            yield from (f"{name} {limit} {schema[limit]}" for limit in LIMITS if limit in schema)
        for alternative in schema.get("anyOf", []):
            yield from self.schema(name, alternative, is_request)
        if "items" in schema:
            yield from self.schema(f"{name}[]", schema["items"], is_request)
        for member, member_schema in schema.get("properties", {}).items():
            yield from self.schema(f"{name}.{member}", member_schema, is_request)
        for member in schema.get("required", []):
            yield f"{name}.{member} {'required' if is_request else 'always present'}"
