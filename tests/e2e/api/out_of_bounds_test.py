"""No cursor, id or long text ends a node or gives a 500. The routes and their inputs come from /openapi.json."""
import base64
import http.client
import json
import re
from urllib.parse import quote, urlencode

import pytest

from accounts import PASSWORD, administrator
from harness.any_json import with_explicit_types
from harness.client import expect, ok
from shared_fixtures import node_fixture
from topics import Topic

node = node_fixture("--partitions", "2", "--limits", "off")

# Of the system partition, both data partitions, the first that does not exist, and the last.
IDS = [f"00000000-0000-8{partition:03x}-8000-000000000000" for partition in (0, 1, 2, 3, 0xfff)]
# Logs, sockets, and routes that change the cluster or end the caller's session.
SKIPPED = re.compile(r"/cluster/(nodes|compaction|clock|copies|upgrade|backup|scrub)|/logs|/socket|/logout")
NO_URL = "none"  # so that the node calls nobody


def encode(raw):
    return base64.urlsafe_b64encode(raw).decode().rstrip("=")


def as_schema(parameters):
    return {"properties": {each["name"]: each["schema"] for each in parameters},
            "required": [each["name"] for each in parameters if each.get("required")]}


class Api:
    """An administrator with one resource of each sort, so that requests get past the first look-up."""

    def __init__(self, node):
        self.client = ada = administrator(node)
        self.description = with_explicit_types(ada.get("/openapi.json").json)
        self.me = ok(ada.get("/v1/users/me"))["id"]
        other = node.signup("other").user["id"]
        Topic(ada, "t").receive()
        self.space = space = ok(ada.post("/v1/spaces", {"name": "Garden"}))["id"]
        channel = ok(ada.post(f"/v1/spaces/{space}/channels", {"name": "talk"}))["id"]
        message = ok(ada.post(f"/v1/channels/{channel}/messages", {"text": "word"}))["id"]
        role = ok(ada.post(f"/v1/spaces/{space}/roles", {"name": "r"}))["id"]
        reminder = ok(ada.post("/v1/reminders", {"title": "a"}))["id"]
        self.ids = {"spaces": space, "channels": channel, "reminders": reminder}
        self.values = {"topic": "t", "group": "g", "username": "other", "space": space, "channel": channel,
                       "member": other, "message": message, "role": role, "q": "word", "text": "@a",
                       "password": PASSWORD, "email": "a@example.org", "url": NO_URL, "endpoint": NO_URL}

    def resolve(self, schema):
        while "$ref" in schema:
            *_, section, name = schema["$ref"].split("/")
            schema = self.description["components"][section][name]
        return schema

    def operations(self):
        """Yields method, path and one schema for the whole input: {"path": …, "query": …, "body": …}."""
        for path, methods in self.description["paths"].items():
            for method, operation in methods.items():
                if SKIPPED.search(path) or not path.startswith("/v1/"):
                    continue
                parameters = [self.resolve(each) for each in operation.get("parameters", [])]
                parts = {place: as_schema([each for each in parameters if each["in"] == place])
                         for place in ("path", "query")}
                if body := operation.get("requestBody", {}).get("content", {}).get("application/json"):
                    parts["body"] = body["schema"]
                yield method.upper(), path, {"properties": parts, "required": list(parts)}

    def plain(self, path, schema, name=""):
        """The least input that the schema allows, and a text with a mention."""
        schema = self.resolve(schema)
        if "properties" in schema:
            return {key: self.plain(path, member, key) for key, member in schema["properties"].items()
                    if key in schema.get("required", []) or key == "text"}
        if "items" in schema:
            return [self.plain(path, schema["items"], name)]
        if "enum" in schema:
            return schema["enum"][0]
        if schema.get("type") in ("integer", "boolean"):
            return schema.get("minimum", 1) if schema["type"] == "integer" else False
        if schema.get("format") == "uuid":
            return self.values.get(name) or self.ids.get(path.split("/")[2], IDS[1])
        return self.values.get(name, "a" * max(1, schema.get("minLength", 1)))

    def variants(self, path, schema, values_for, name=""):
        """Yields the plain input with one string replaced, for each string and each of its values."""
        schema = self.resolve(schema)
        if "properties" in schema:
            for key, member in schema["properties"].items():
                for value in self.variants(path, member, values_for, key):
                    yield {**self.plain(path, schema), key: value}
        elif "items" in schema:
            yield from ([value] for value in self.variants(path, schema["items"], values_for, name))
        elif "string" in schema.get("type", "") and "enum" not in schema:
            yield from values_for(name, schema)

    def status(self, method, path, given):
        """Reads no body, because a stream has no end."""
        target = path.format(**{key: quote(str(value), safe="") for key, value in given["path"].items()})
        connection = http.client.HTTPConnection(self.client.host, self.client.port, timeout=120)
        try:
            connection.request(method, f"{target}?{urlencode(given['query'], doseq=True)}",
                               json.dumps(given["body"]).encode() if "body" in given else None,
                               {"Authorization": "Bearer " + self.client.token, "Content-Type": "application/json"})
            with connection.getresponse() as response:
                return response.status
        except (OSError, http.client.HTTPException) as error:
            raise AssertionError(f"no response to {method} {path} {given}") from error
        finally:
            connection.close()

    def sweep(self, values_for):
        """Returns the number of requests."""
        results = [(self.status(method, path, given), method, path, given)
                   for method, path, schema in self.operations() for given in self.variants(path, schema, values_for)]
        assert not [result for result in results if result[0] == 500]
        # The session and the resources have lasted, and no reducer has made the node read-only.
        ok(self.client.post(f"/v1/channels/{self.ids['channels']}/messages", {"text": "word"}))
        return len(results)


@pytest.fixture(scope="module")
def api(node):
    return Api(node)


def test_a_mention_in_an_unknown_partition(api):
    for unknown in IDS:
        expect(api.client.patch(f"/v1/channels/{unknown}/messages/{unknown}", {"text": "@a"}), 404)


@pytest.mark.parametrize("which", ["members", "delegations", "export"])
def test_a_cursor_that_is_too_long_for_a_key(api, which):
    """Each of these cursors ends with the rest of a key."""
    partition = int(api.me[15:18], 16).to_bytes(2, "big")
    export = base64.urlsafe_b64decode(ok(api.client.get("/v1/users/me/export?limit=1"))["next_cursor"] + "==")
    path, head, longest = {"members": (f"/v1/spaces/{api.space}/members", b"", 491),
                           "delegations": ("/v1/users/root/delegations", b"\0" + partition, 492),
                           "export": ("/v1/users/me/export", export[:2] + partition + b"\1", 491)}[which]
    expect(api.client.get(f"{path}?cursor={encode(head + b'u' * longest)}"), 200)
    for length in range(longest + 1, longest + 6):
        assert expect(api.client.get(f"{path}?cursor={encode(head + b'u' * length)}"), 400)["code"] == "invalid_cursor"


def test_long_cursors_on_every_route(api):
    """A stored key has three bytes more than a kind's, so every third length meets a bound that forgets them."""
    cursors = [encode(b"u" * length) for length in range(474, 516, 3)] + ["u" * length for length in (289, 510, 2048)]
    assert api.sweep(lambda name, _: cursors if name == "cursor" else []) > 500


def test_ids_of_every_partition_on_every_route(api):
    def ids(name, schema):
        if name == "text":
            return [" ".join(f"<@{each}>" for each in IDS)]
        if name in ("receipt", "receipts", "ack"):
            return [f"{partition:x}-1-1-1-0" for partition in (0, 3, 0xfff)]
        is_id = schema.get("format") == "uuid" or name in ("id", "ids", "channels", "files", "users", "roles")
        return IDS if is_id else []
    assert api.sweep(ids) > 500


def test_long_texts_on_every_route(api):
    """U+FDFA has 3 bytes, and 33 once it is normalised for a key."""
    def texts(name, schema):
        if "format" in schema or name in ("cursor", "url", "endpoint"):
            return []
        length = min(schema.get("maxLength", 600), 600)
        return ["x" * 1025] if "password" in name or name in ("old", "new") else ["x" * length, "\ufdfa" * length]
    assert api.sweep(texts) > 500
