"""Conditions of expected differences that a regular expression cannot state. Each gets the two parsed values."""
import time
from collections.abc import Callable
from datetime import datetime
from typing import Any


def _grows(old: Any, new: Any) -> bool:
    return type(old) is type(new) and bool(new > old)


def _lacks_expired(old: Any, new: Any) -> bool:
    live = [item["id"] for item in old
            if "expires_at" not in item or datetime.fromisoformat(item["expires_at"]).timestamp() > time.time()]
    return live == [item["id"] for item in new]


CONDITIONS: dict[str, Callable[[Any, Any], bool]] = {"grows": _grows, "lacks_expired": _lacks_expired}
