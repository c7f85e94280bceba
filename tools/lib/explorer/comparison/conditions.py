"""Conditions of expected differences that a regular expression cannot state.

Each gets the evidence, and the list item that differs or that only one node returns. A condition does not hold if a
value that it needs is missing or malformed.
"""
import json
import re
from collections.abc import Callable
from typing import Any
from urllib.parse import unquote

from explorer.comparison.evidence import Evidence
from explorer.comparison.hidden_users import concerns_hidden_user, is_wall_of_blocker

SCRIPT_REFUSAL = b"script: too many others wait"
ADDRESS_REFUSAL = b"Use an email address such as"
PASSWORD_REFUSAL = b"password is easy to guess"
DELIVERABLE = re.compile(r'"email": "[a-z0-9]{1,64}@example\.org"|email=[a-z0-9]{1,64}%40example\.org(&|$)')


def _has_refused_script(evidence: Evidence, _: Any) -> bool:
    return SCRIPT_REFUSAL in evidence.exchange.response or SCRIPT_REFUSAL in evidence.candidate_response


def _candidate_refuses_address(evidence: Evidence, _: Any) -> bool:
    return ADDRESS_REFUSAL in evidence.candidate_response and not DELIVERABLE.search(evidence.exchange.request)


def _release_refuses_password(evidence: Evidence, _: Any) -> bool:
    return PASSWORD_REFUSAL in evidence.exchange.response


def _release_has_running_move(evidence: Evidence, _: Any) -> bool:
    return b'"status":"running"' in evidence.exchange.response


def _has_invalid_token(evidence: Evidence, _: Any) -> bool:
    return evidence.is_token_invalid()


def _concerns_hidden_user(evidence: Evidence, item: Any) -> bool:
    if item is not None:
        return concerns_hidden_user(evidence, json.dumps(item, ensure_ascii=False))
    exchange = evidence.exchange
    return concerns_hidden_user(evidence, f"{unquote(exchange.request)} {exchange.response.decode(errors='replace')}")


CONDITIONS: dict[str, Callable[[Evidence, Any], bool]] = {
    "has_refused_script": _has_refused_script,
    "candidate_refuses_address": _candidate_refuses_address,
    "release_refuses_password": _release_refuses_password,
    "release_has_running_move": _release_has_running_move,
    "has_invalid_token": _has_invalid_token,
    "concerns_hidden_user": _concerns_hidden_user,
    "is_wall_of_blocker": is_wall_of_blocker,
}


def holds(name: str, evidence: Evidence, item: Any) -> bool:
    condition = CONDITIONS[name]
    try:
        return condition(evidence, item)
    except (LookupError, TypeError, ValueError, OSError):
        return False
