"""Conditions of expected differences that a regular expression cannot state.

Each gets the evidence, and the list item if the entry is about items.
"""
import json
from collections.abc import Callable
from datetime import datetime
from typing import Any

from explorer.comparison.evidence import Evidence, Reader

SQS_RECEIVES_IN_ORDER = 3


def _has_expired(evidence: Evidence, item: Any) -> bool:
    return round(datetime.fromisoformat(item["expires_at"]).timestamp() * 1000) <= evidence.exchange.time_ms


def _job_state(read: Reader, evidence: Evidence, item: Any) -> Any:
    path = evidence.exchange.request.split(" ")[1].partition("?")[0]
    return read(f"{path}/{item['id']}").get("state")


def _is_ready_at_release(evidence: Evidence, item: Any) -> bool:
    """The release contradicts itself."""
    return (evidence.request.query.get("state", "ready") == "ready"
            and _job_state(evidence.read_release, evidence, item) in ("ready", "parked"))


def _has_ended_unacknowledged(evidence: Evidence, item: Any) -> bool:
    return _job_state(evidence.read_candidate, evidence, item) in ("skipped", "moved", "dead")


def _repeats_address(evidence: Evidence, _: Any) -> bool:
    address = json.dumps(evidence.request.body["email"])[1:-1]
    return any(address in exchange.request for exchange in evidence.earlier)


def _has_fourth_receive(evidence: Evidence, _: Any) -> bool:
    history = evidence.topic_history()
    return any(history.count(f'"{message["MessageId"]}","ReceiptHandle"') >= SQS_RECEIVES_IN_ORDER
               for message in json.loads(evidence.exchange.response)["Messages"])


CONDITIONS: dict[str, Callable[[Evidence, Any], bool]] = {
    "has_expired": _has_expired, "is_ready_at_release": _is_ready_at_release, "has_fourth_receive": _has_fourth_receive,
    "has_ended_unacknowledged": _has_ended_unacknowledged, "repeats_address": _repeats_address}
