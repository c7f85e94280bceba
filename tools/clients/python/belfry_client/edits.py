"""Sends an edit with a condition, so that an attempt which a node has held back cannot undo a later edit.

Invariant: when a call succeeds, none of its attempts can still take effect. So an edit that can have no condition is
sent only once.
"""
import dataclasses
import json
import math
import re
import time
from collections.abc import Awaitable, Callable
from datetime import datetime
from email.message import Message
from email.utils import parsedate_to_datetime
from typing import Any

from belfry_client.deadlines import ENDS_AT
from belfry_client.errors import BelfryError
from belfry_client.transport import Request, Response, Transport, backoff

CONFLICTS_MIN = 4  # so many 412s are outlasted even without time for retries
REPEAT_S = 180  # the two minutes in which a node ignores a repeated completion, and slack for its clock
OCCURRENCE = ("completed", "status", "due_at")  # after a completion, a series shows those of its next occurrence
Members = dict[str, Any]


def members_of(body: bytes | None) -> Members:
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


def completes_occurrence(wanted: Members, found: Members) -> bool:
    completes = wanted.get("completed") or wanted.get("status") == "done"
    return bool(found.get("recurrence") and not wanted.get("whole_series") and completes)


def is_stored(wanted: Members, before: Members, found: Members, uncertain: BelfryError) -> bool:
    """Whether an edit whose attempt got no response is stored. Raises `uncertain` if another came before or after."""
    has_moved_on = (completes_occurrence(wanted, found)
                    and found.get("completed_at", "") > before.get("completed_at", ""))
    names = [name for name in wanted
             if (name in found and name not in OCCURRENCE if has_moved_on else found.get(name) != before.get(name))]
    if not all(comparable(name, found.get(name)) == comparable(name, wanted[name]) for name in names):
        raise uncertain
    return bool(has_moved_on or names)


def is_old(found: Members, headers: Message) -> bool:
    try:
        age = parsedate_to_datetime(headers.get("Date", "")) - datetime.fromisoformat(found["updated_at"])
    except (KeyError, TypeError, ValueError):
        return False
    return age.total_seconds() > REPEAT_S


def condition_of(wanted: Members, found: Members, current: Response) -> dict[str, str]:
    """Empty if the resource has no tag, or if the edit may repeat a completion, as a second user's click does: with a
    condition, the server would complete the next occurrence."""
    if current.status == 404:
        return {"if-none-match": "*"}
    tag = current.headers.get("ETag")
    may_repeat = completes_occurrence(wanted, found) and "completed_at" in found and not is_old(found, current.headers)
    return {"if-match": tag.removeprefix("W/")} if tag and not may_repeat else {}


async def send_edit(request: Request, attempt: Callable[[Request], Awaitable[Response]],
                    transport: Transport) -> Response:
    """A conflict with other writers is retried for as long as any failure."""
    reading = dataclasses.replace(request, method="GET", target=request.target.partition("?")[0], body=None)
    wanted, conflicts = members_of(request.body), 0
    retry_until = time.monotonic() + (transport.retry_for if request.retry_for is None else request.retry_for)
    uncertain: BelfryError | None = None  # the 412 after an attempt that may have taken effect
    before: Members = {}
    while True:
        try:
            current = await attempt(reading)
        except BelfryError as error:
            if error.transient or uncertain:
                error.uncertain = bool(uncertain)
                raise
            current = Response(error.status, Message(), None)
        found = members_of(current.body)
        if uncertain and is_stored(wanted, before, found, uncertain):
            return current
        before, condition = found, condition_of(wanted, found, current)
        try:
            return await attempt(dataclasses.replace(request, headers={**request.headers, **condition},
                                                     retry=request.retry if condition else "once"))
        except BelfryError as error:
            error.uncertain = error.uncertain or bool(uncertain)
            pause = backoff(conflicts)
            until = min(ENDS_AT.get(), math.inf if conflicts < CONFLICTS_MIN else retry_until)
            if error.status != 412 or time.monotonic() + pause > until:
                raise
            uncertain = error if error.uncertain else None
        await transport.runtime.sleep(pause)
        conflicts += 1
