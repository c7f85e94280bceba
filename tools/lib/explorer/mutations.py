"""Changes that make a valid request slightly wrong. None changes the origin of a URL."""
import base64
import copy
import dataclasses
import random
import re
from collections.abc import Callable, Iterator
from typing import Any

from explorer.generator import COMMON_LIMITS, LETTERS
from explorer.memory import Memory
from explorer.operations import Request

ID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
PARTITION_DIGITS = slice(15, 18)
ORIGINS = re.compile(r".*://[^/]*/", re.S)  # up to the path of a text's last URL
AFFIXES = [" ", " ", "\0", "\n", "\r\n", "/", "%", ".", ",", "-", "0", "\ud800", "\ufeff", "\u202e", "😀"]
ODD_VALUES: list[Any] = [None, True, "", " ", "null", [], {}, [[]], [None], 0, -1, 0.5, 1e308, 2 ** 31, 2 ** 32,
                         2 ** 53, 2 ** 63 - 1, 2 ** 63, -2 ** 63, 2 ** 64]
HEADERS = {"Idempotency-Key": ["a", "b", "k" * 255, "k" * 256], "If-Match": ["*", '"1"', '"'],
           "If-None-Match": ["*", '"1"'], "Range": ["bytes=0-0", "bytes=-1", "bytes=9-1", f"bytes={2 ** 63}-"],
           "Last-Event-ID": ["0", "1", "9" * 20], "User-Agent": ["\xff" * 600], "X-Request-Id": ["r" * 200, '"'],
           "Content-Type": ["text/plain", "application/x-www-form-urlencoded", "multipart/form-data"]}

Slot = tuple[Any, Any]  # a dict or a list, and a key in it


def _slots_in(parent: Any) -> Iterator[Slot]:
    if isinstance(parent, (dict, list)):
        for key in parent if isinstance(parent, dict) else range(min(len(parent), 2)):
            yield parent, key
            yield from _slots_in(parent[key])


def slots(request: Request) -> list[Slot]:
    return [slot for part in (request.path, request.query, request.body) for slot in _slots_in(part)]


def strings(request: Request) -> list[Slot]:
    return [(parent, key) for parent, key in slots(request) if isinstance(parent[key], str)]


def texts(request: Request) -> list[Slot]:
    return [(parent, key) for parent, key in strings(request) if not ID.fullmatch(parent[key])]


def _one(rng: random.Random, found: list[Slot]) -> list[Slot]:
    return rng.sample(found, min(1, len(found)))


def lengthen(text: str, count: int, letter: str) -> str:
    return text + letter * count


def lengthen_encoded(text: str, count: int, letter: str) -> str:
    """Adds to the bytes behind an opaque token in base64url."""
    if not re.fullmatch(r"[\w-]*", text, re.ASCII) or len(text) % 4 == 1:
        return lengthen(text, count, letter)
    decoded = base64.urlsafe_b64decode(text + "==") + letter.encode() * count
    return base64.urlsafe_b64encode(decoded).decode().rstrip("=")


def foreign_ids(request: Request, memory: Memory) -> None:
    """One id or all, as from another cluster."""
    rng = memory.rng
    partition = f"{rng.choice([0, 1, 2, 5, 0x100, 0xfff]):03x}"
    found = [(parent, key) for parent, key in strings(request) if ID.search(parent[key])]
    for parent, key in rng.choice([found, found, _one(rng, found)]):
        parent[key] = ID.sub(lambda old: old[0][:PARTITION_DIGITS.start] + partition + old[0][PARTITION_DIGITS.stop:],
                             parent[key])


def unrelated_value(request: Request, memory: Memory) -> None:
    """An id or a cursor of another user, parent or type, or of a deleted resource."""
    for parent, key in _one(memory.rng, strings(request)):
        own_type = request.operation.types.get(key, key)
        name = memory.rng.choice([own_type, memory.rng.choice(["space", "channel", "message", "member", "cursor"])])
        parent[key] = memory.any_fact(name) or "00000000-0000-0000-0000-000000000000"


def edited_string(request: Request, memory: Memory) -> None:
    rng = memory.rng
    for parent, key in _one(rng, strings(request)):
        origins = ORIGINS.match(parent[key])
        kept = origins[0] if origins else ""
        text, affix = parent[key][len(kept):], rng.choice(AFFIXES)
        at = rng.randint(0, len(text))
        parent[key] = kept + rng.choice([text + affix, text + affix, affix + text, text[:at], text.upper(),
                                         text[:at] + affix + text[at + 1:]])


def long_string(request: Request, memory: Memory) -> None:
    rng = memory.rng
    for parent, key in _one(rng, strings(request)):
        count = rng.choice(COMMON_LIMITS) + rng.randint(0, 1) - len(parent[key])
        parent[key] = lengthen(parent[key], count, rng.choice(LETTERS))


def odd_value(request: Request, memory: Memory) -> None:
    for parent, key in _one(memory.rng, slots(request)):
        parent[key] = copy.deepcopy(memory.rng.choice(ODD_VALUES))


def missing_member(request: Request, memory: Memory) -> None:
    for parent, key in _one(memory.rng, [*_slots_in(request.query), *_slots_in(request.body)]):
        del parent[key]


def extra_header(request: Request, memory: Memory) -> None:
    name = memory.rng.choice(list(HEADERS))
    request.headers[name] = memory.rng.choice(HEADERS[name])


Mutation = Callable[[Request, Memory], None]
MUTATIONS: list[Mutation] = [foreign_ids, unrelated_value, edited_string, long_string, odd_value, missing_member,
                             extra_header]


def mutated(request: Request, mutation: Mutation, memory: Memory) -> Request:
    changed = dataclasses.replace(request, path=dict(request.path), query=copy.deepcopy(request.query),
                                  body=copy.deepcopy(request.body), headers=dict(request.headers))
    mutation(changed, memory)
    return changed
