"""A group with max_in_flight and rate_limit gets a ready job whenever it is below both, and none otherwise."""
import random

from rig.simulation.queue_model.ledger import require
from rig.simulation.queue_model.topic import Topic

KIND = "group-limits"
HOUR_MS, PROMPT_MS, QUIET_MS = 3_600_000, 10_000, 300


def check_group_limits(topic: Topic, chance: random.Random) -> None:
    """Neither the rate's window nor a lease ends during the check."""
    max_in_flight, rate_limit = chance.choice((1, 1, 2, 5)), chance.randint(8, 30)
    topic.create({"visibility_ms": HOUR_MS})
    topic.call("PUT", "/groups/g",
               {"max_in_flight": max_in_flight, "rate_limit": rate_limit, "rate_window_ms": HOUR_MS})
    tenants = [f"tenant{chance.randrange(1000)}" for _ in range(chance.randint(2, 6))]
    receipts: list[str] = []
    published = delivered = 0
    while delivered < rate_limit or receipts:
        if published == delivered:
            jobs = [{"body": "job", "tenant": chance.choice(tenants)} for _ in range(chance.choice((3, 60, 60)))]
            published += len(topic.call("POST", "/messages", {"messages": jobs})["ids"])
        allowed = min(max_in_flight - len(receipts), rate_limit - delivered)
        state = f"{len(receipts)} of {max_in_flight} in flight, {delivered} of {rate_limit} in the window"
        wait_ms = PROMPT_MS if allowed else chance.choice((0, 0, 0, 0, QUIET_MS))
        got = topic.call("POST", "/groups/g/receive", {"max": chance.choice((1, 3)), "wait_ms": wait_ms})["messages"]
        require(len(got) <= allowed, "limit", f"{len(got)} more jobs with {state}")
        require(bool(got) or not allowed, "stuck", f"no job with {state}")
        receipts += [job["receipt"] for job in got]
        delivered += len(got)
        if not allowed or chance.random() < 0.5:
            topic.call("POST", "/groups/g/ack", {"receipts": [receipts.pop(chance.randrange(len(receipts)))]})
    topic.call("DELETE", "")
