"""/openapi.json has none of the valid forms on which generators of clients fail. generated_clients_test.py runs two."""
import collections

import pytest

import openapi
from belfry import BINARY

pytestmark = pytest.mark.generated


def walk(part, place=""):
    if isinstance(part, dict):
        yield place, part
    for name, value in part.items() if isinstance(part, dict) else enumerate(part) if isinstance(part, list) else ():
        if name not in ("example", "examples"):
            yield from walk(value, f"{place}/{name}")


@pytest.fixture(scope="module")
def parts():
    return dict(walk(openapi.of_binary(BINARY).document))


def test_a_schema_has_one_type_beside_null(parts):
    """oapi-codegen stops with "unhandled Schema type", and openapi-python-client omits the operation."""
    lists = {place: set(part["type"]) for place, part in parts.items() if isinstance(part.get("type"), list)}
    assert lists and [place for place, types in lists.items() if len(types - {"null"}) > 1] == []
    assert [place for place, part in parts.items()
            if (part.get("type") == "array" or "array" in lists.get(place, ())) and "items" not in part] == []
    assert parts["/components/schemas/AccountClaims/properties/claims"] == {
        "description": "Any JSON value, of at most 1024 bytes in UTF-8"}


def test_bytes_are_first_a_binary_string(parts):
    contents = [part for part in parts.values() if "*/*" in part]
    assert contents
    for content in contents:
        assert list(content) == ["application/octet-stream", "*/*"]
        assert content["application/octet-stream"]["schema"].items() >= {"type": "string", "format": "binary"}.items()


def test_no_header_is_a_date(parts):
    """NSwag's client does not compile."""
    formats = {part["schema"].get("format") for part in parts.values() if part.get("in") == "header"}
    assert formats == {None, "int64"}


def test_bodies_and_events_have_names(parts):
    """openapi-python-client refuses two unnamed schemas to which it would give one name, and NSwag numbers them."""
    bodies = [place for place in parts if "/requestBody/" in place and place.endswith("json/schema")]
    events = [place for place, part in parts.items() if isinstance(part.get("title"), str) and "/oneOf/" in place]
    assert bodies and events and [place for place in bodies + events if "$ref" not in parts[place]] == []
    assert max(collections.Counter(map(str.lower, parts["/components/schemas"])).values()) == 1
