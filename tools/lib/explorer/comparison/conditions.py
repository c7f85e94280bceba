"""Conditions of expected differences that a regular expression cannot state.

Each gets the evidence, and the list item that differs or that only one node returns. A condition does not hold if a
value that it needs is missing or malformed.
"""
import json
import re
from collections.abc import Callable
from typing import Any

from explorer.comparison.distances import timestamp_ms
from explorer.comparison.evidence import Evidence, Reader

SQS_RECEIVES_IN_ORDER = 3
SQS_NUMBER = slice(-6, None)  # the part of a MessageId that is not random
RETENTION = re.compile(r'"retention_ms":([1-9]\d*)|"MessageRetentionPeriod": "(\d+)"')
SCRIPT_REFUSAL = b"script: too many others wait"


def _is_too_old(evidence: Evidence, message: Any) -> bool:
    """For its own time to live, or for a retention that its topic has had."""
    ends = [timestamp_ms(message["published_at"]) + (int(ms) if ms else 1000 * int(seconds))
            for ms, seconds in RETENTION.findall(evidence.topic_history())]
    if "expires_at" in message:
        ends.append(timestamp_ms(message["expires_at"]))
    return any(end <= evidence.exchange.time_ms for end in ends)


def _job_state(read: Reader, evidence: Evidence, job: Any) -> Any:
    path = evidence.exchange.request.split(" ")[1].partition("?")[0]
    return read(f"{path}/{job['id']}")["state"]


def _is_ready_at_release(evidence: Evidence, job: Any) -> bool:
    return (evidence.request.query.get("state", "ready") == "ready"
            and _job_state(evidence.read_release, evidence, job) in ("ready", "parked"))


def _has_ended_unacknowledged(evidence: Evidence, job: Any) -> bool:
    """If the release lists it as unfinished, the candidate's word is not enough. No list shows a time to live."""
    state = _job_state(evidence.read_candidate, evidence, job)
    if evidence.request.query.get("state") == "done":
        return state in ("skipped", "moved", "dead")
    with_ttl = rf'"ttl_ms".*"ids":.*"{job["id"]}"|/import .*"expires_at"'
    return state == "skipped" and (_is_too_old(evidence, job) or bool(re.search(with_ttl, evidence.topic_history())))


def _received(evidence: Evidence, name: str, identity: str) -> list[dict[str, Any]]:
    return [{message[identity]: message for message in json.loads(body)[name]}
            for body in (evidence.exchange.response, evidence.candidate_response)]


def _delivers_old_keyed_job(evidence: Evidence, _: Any) -> bool:
    old, new = _received(evidence, "messages", "id")
    return any("key" in new[job] and _is_too_old(evidence, new[job]) for job in new.keys() - old.keys())


def _postpones_fourth_receive(evidence: Evidence, _: Any) -> bool:
    old, new = _received(evidence, "Messages", "MessageId")
    overtaken = [first for first, second in zip(old, new) if first[SQS_NUMBER] != second[SQS_NUMBER]][0]
    return evidence.topic_history().count(f'"{overtaken}","ReceiptHandle"') >= SQS_RECEIVES_IN_ORDER


def _repeats_address(evidence: Evidence, _: Any) -> bool:
    """The address was in an earlier request. No two accounts share one, so it is usually this account's."""
    address = re.compile(r"(?<![\w.+-])" + re.escape(json.dumps(evidence.request.body["email"])[1:-1]) + r"(?![\w.])")
    return any("@" in exchange.request and address.search(exchange.request) for exchange in evidence.earlier)


def _has_completed_series(evidence: Evidence, _: Any) -> bool:
    return any(b'"status":"done"' in exchange.response and b"FREQ=" in exchange.response.upper()
               for exchange in evidence.earlier)


def _has_refused_script(evidence: Evidence, _: Any) -> bool:
    return SCRIPT_REFUSAL in evidence.exchange.response or SCRIPT_REFUSAL in evidence.candidate_response


def _omits_verification(evidence: Evidence, _: Any) -> bool:
    return any("password_hash" in user and "email_verified" not in user for user in evidence.request.body["users"])


def _has_put_schedule(evidence: Evidence, _: Any) -> bool:
    return any(re.match(r"PUT \S+/schedules/", exchange.request) for exchange in evidence.earlier)


CONDITIONS: dict[str, Callable[[Evidence, Any], bool]] = {
    "is_too_old": _is_too_old,
    "is_ready_at_release": _is_ready_at_release,
    "has_ended_unacknowledged": _has_ended_unacknowledged,
    "delivers_old_keyed_job": _delivers_old_keyed_job,
    "postpones_fourth_receive": _postpones_fourth_receive,
    "repeats_address": _repeats_address,
    "has_completed_series": _has_completed_series,
    "omits_verification": _omits_verification,
    "has_put_schedule": _has_put_schedule,
    "has_refused_script": _has_refused_script,
}


def holds(name: str, evidence: Evidence, item: Any) -> bool:
    condition = CONDITIONS[name]
    try:
        return condition(evidence, item)
    except (LookupError, TypeError, ValueError, OSError):
        return False
