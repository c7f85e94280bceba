"""Conditions of expected differences that a regular expression cannot state.

Each gets the evidence, and the list item that differs or that only one node returns. A condition does not hold if a
value that it needs is missing or malformed.
"""
from collections.abc import Callable
from typing import Any

from explorer.comparison.evidence import Evidence

SCRIPT_REFUSAL = b"script: too many others wait"


def _has_refused_script(evidence: Evidence, _: Any) -> bool:
    return SCRIPT_REFUSAL in evidence.exchange.response or SCRIPT_REFUSAL in evidence.candidate_response


CONDITIONS: dict[str, Callable[[Evidence, Any], bool]] = {
    "has_refused_script": _has_refused_script,
}


def holds(name: str, evidence: Evidence, item: Any) -> bool:
    condition = CONDITIONS[name]
    try:
        return condition(evidence, item)
    except (LookupError, TypeError, ValueError, OSError):
        return False
