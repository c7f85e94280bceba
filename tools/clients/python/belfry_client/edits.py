"""Sends an edit with If-Match, so that an attempt which a node has held back cannot undo a later edit."""
import dataclasses
import json
from collections.abc import Awaitable, Callable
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


async def send_edit(request: Request, attempt: Callable[[Request], Awaitable[Response]]) -> Response:
    reading = dataclasses.replace(request, method="GET", target=request.target.partition("?")[0], body=None)
    wanted, may_be_done = members_of(request.body), False
    before: dict[str, Any] = {}
    for _ in range(CONDITIONAL_TRIES):
        try:
            current = await attempt(reading)
        except BelfryError as error:
            if not error.transient:
                break  # it does not exist yet, or the caller may only write
            error.uncertain = may_be_done
            raise
        found, tag = members_of(current.body), current.headers.get("ETag")
        if may_be_done and request.method == "PATCH" and all(
                found.get(name) == value or found.get(name) != before.get(name) for name, value in wanted.items()):
            return current  # each member has the value of this edit, or of a later one
        if not tag or (found.get("recurrence") and (wanted.get("completed") or wanted.get("status") == "done")):
            break  # the server recognises the repeated completion of a series only without a condition
        try:
            before, headers = found, {**request.headers, "if-match": tag.removeprefix("W/")}
            return await attempt(dataclasses.replace(request, headers=headers))
        except BelfryError as error:
            error.uncertain = may_be_done = may_be_done or error.uncertain
            if error.status != 412:
                raise
    return await attempt(request)
