"""Sends an edit with If-Match, so that an attempt which a node has held back cannot undo a later edit."""
import dataclasses
import json
import re
from collections.abc import Awaitable, Callable
from datetime import datetime
from typing import Any

from belfry_client.errors import BelfryError
from belfry_client.transport import Request, Response

CONDITIONAL_TRIES = 4  # then the edit goes without a condition: it must not fail because others write too


def members_of(body: bytes | None) -> dict[str, Any]:
    try:
        found = json.loads(body or b"")
    except ValueError:
        return {}
    return found if isinstance(found, dict) else {}


def comparable(name: str, value: Any) -> Any:
    """The server returns a time in UTC, with milliseconds."""
    parts = name.endswith(("_at", "until")) and re.fullmatch(r"(.+T[\d:]+)(?:\.(\d+))?(Z|[+-][\d:]+)", str(value))
    if not parts:
        return value
    try:
        return datetime.fromisoformat(f"{parts[1]}.{parts[2] or '':0<3.3}{parts[3].replace('Z', '+00:00')}")
    except ValueError:
        return value


async def send_edit(request: Request, attempt: Callable[[Request], Awaitable[Response]]) -> Response:
    reading = dataclasses.replace(request, method="GET", target=request.target.partition("?")[0], body=None)
    wanted = members_of(request.body)
    uncertain: BelfryError | None = None  # the 412 after an attempt that may have taken effect
    before: dict[str, Any] = {}
    for tries in range(CONDITIONAL_TRIES + 1):
        if tries == CONDITIONAL_TRIES and not uncertain:
            break
        try:
            current = await attempt(reading)
        except BelfryError as error:
            if not error.transient and not uncertain:
                break  # it does not exist yet, or the caller may only write
            error.uncertain = bool(uncertain)
            raise
        found, tag = members_of(current.body), current.headers.get("ETag")
        if uncertain and (changed := [name for name in wanted if found.get(name) != before.get(name)]):
            if all(comparable(name, found.get(name)) == comparable(name, wanted[name]) for name in changed):
                return current
            raise uncertain  # another edit came before or after this one
        if not tag or tries == CONDITIONAL_TRIES:
            break
        if found.get("recurrence") and (wanted.get("completed") or wanted.get("status") == "done"):
            break  # the server recognises the repeated completion of a series only without a condition
        try:
            before, headers = found, {**request.headers, "if-match": tag.removeprefix("W/")}
            return await attempt(dataclasses.replace(request, headers=headers))
        except BelfryError as error:
            error.uncertain = error.uncertain or bool(uncertain)
            if error.status != 412:
                raise
            uncertain = error if error.uncertain else None
    return await attempt(request)
