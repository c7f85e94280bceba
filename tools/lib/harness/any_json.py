"""/openapi.json gives a member that takes any JSON value no `type`, because generators of clients fail on a list of
types. Our own readers want that list, and the limit as a number."""
import re
from typing import Any

TYPES = ["string", "object", "array", "number", "boolean", "null"]
DESCRIPTION = re.compile(r"(?:.*\. )?Any JSON value(?:, of at most (\d+) bytes in UTF-8)?")


def with_explicit_types(part: Any) -> Any:
    """Returns a copy of the document, or of a part of it."""
    if isinstance(part, list):
        return [with_explicit_types(item) for item in part]
    if not isinstance(part, dict):
        return part
    if isinstance(part.get("description"), str) and (found := DESCRIPTION.fullmatch(part["description"])):
        return part | {"type": TYPES} | ({"maxLength": int(found[1])} if found[1] else {})
    return {name: with_explicit_types(value) for name, value in part.items()}
