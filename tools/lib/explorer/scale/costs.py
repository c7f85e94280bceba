"""What an operation costs, and when that counts as growth."""
import re
from collections.abc import Iterable
from typing import NamedTuple

ROWS, ENTRIES, BYTES, READS = "rows", "entries", "bytes", "reads"
Cost = dict[str, int]  # by counter

# Two measurements differ by chance: caches expire, and heartbeats pass. Growth must exceed the slack plus the share.
SLACK = {ROWS: 15, ENTRIES: 0, BYTES: 3000, READS: 40}
SLACK_SHARE = 0.1
# With several partitions, chance also decides whether an event needs the outbox.
SLACK_OF_PLACEMENT = SLACK | {ENTRIES: 4}


class Declaration(NamedTuple):
    pattern: str  # of a case's name
    counters: tuple[str, ...]
    reason: str


MUST_GROW = [
    Declaration(r"^GET /v1/spaces/discover \[q", (READS,), "it searches the public communities of all users"),
    Declaration(r"^GET /v1/events \[channels\]: resume", (READS,),
                "the leader filters its partition's changes since the cursor, which are kept for ten minutes"),
    Declaration(r"/credentials/revoke|revoke_credentials=True", (READS, ENTRIES),
                "a webhook's account may follow from its topic's owner or the audit log, so an index by account could "
                "miss a credential; this rare request sweeps the tables instead, at 500 rows an entry"),
    Declaration(r"^(chat|tasks) GET /(users|tasks)$|^remindme GET /api/(reminder|task-list)/$", (ROWS, BYTES, READS),
                "the original product returns all users or public tasks, without pages"),
    Declaration(r"^beep GET /servers/discover", (ROWS, BYTES, READS),
                "the facade cuts its numbered pages from the list of public communities"),
    Declaration(r"^minitwit(-api)? GET /(public|msgs)( |$)", (ROWS, BYTES, READS),
                "the public timeline skips the posts of all users who have not opted in to this facade"),
]


def declaration_for(case: str, counter: str) -> Declaration | None:
    return next((entry for entry in MUST_GROW if counter in entry.counters and re.search(entry.pattern, case)), None)


def grown(few: Cost, many: Cost, slack: Cost) -> list[str]:
    """Returns the counters that are higher beside many strangers than chance explains."""
    return [counter for counter in few if many[counter] - few[counter] > slack[counter] + SLACK_SHARE * few[counter]]


def undeclared(case: str, few: Cost, many: Cost, slack: Cost) -> list[str]:
    return [counter for counter in grown(few, many, slack) if declaration_for(case, counter) is None]


def lowest(one: Cost, other: Cost) -> Cost:
    """Background work only ever adds to a measurement, so the lower of two is closer to the truth."""
    return {counter: min(one[counter], other[counter]) for counter in one}


def describe(counters: Iterable[str], few: Cost, many: Cost) -> str:
    return ", ".join(f"{counter} {few[counter]} -> {many[counter]}" for counter in counters)
