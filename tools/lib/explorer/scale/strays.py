"""One run with --partitions: finds barriers and fetches at partitions that hold nothing of a request.

Each operation gets new users and resources, in a cluster with many partitions. A partition holds something of them if
its log has grown since they were begun. That includes their names, credentials, permissions and blocks. Any other data
partition that the gateway asks is a stray.
"""
import contextlib
import re
import time
from collections.abc import Iterator

from explorer import facades
from explorer.job import Job, Outcome
from explorer.operations import Operation
from explorer.scale.costs import Cost
from explorer.scale.lab import TRAILING_S, MeteredLab
from explorer.scale.residents import Resident
from explorer.scale.search import prepare
from explorer.scale.trials import Trials
from harness import hooks

STRAYS = "strays"
# Patterns of cases, and why they ask partitions that hold nothing of them.
MUST_STRAY = {
    r"^GET /v1/(direct|inbox|invitations|lists|people|search|spaces(/discover)?|timeline(/public)?|topics|unread"
    r"|users/me/export)( |$)|^GET /v1/reminders \[scope=(all|assigned|public|ringing)":
        "a list of what any partition may hold; the caller's partition has no index of it",
    r"^GET /v1/events|^SOCKET /v1/ws": "a stream's cursor has a position in each partition that may hold a community",
    r"/v1/friends/|/block$|^POST /v1/direct|^POST /v1/webhooks/.*text=.*@|^PATCH /v1/channels/.*text=.*@":
        "it may name users, and a name leads to any partition: one barrier for all is faster than a chain of them",
    r"^(PUT|PATCH) /v1/topics/\{topic\}( |$)":
        "it takes its barrier before it knows whether it looks up users, or counts the account's topics for a quota",
    r"^GET /v1/spaces/\{id\}/members \[names=True|^GET /v1/channels/\{id\}/webhooks"
    r"|^GET /v1/users/\{username\}/follow(ers|ing)":
        "it shows accounts, which may be in any partition",
    r"^POST /v1/(files|spaces( |$)|spaces/\{id\}/(join|invitations/)|invitations/)":
        "a quota counts the account's files or memberships in all partitions",
    r"/ldap": "a first sign-in tries usernames until one is free, and each has its own partition",
    r"^sqs POST (CreateQueue|SetQueueAttributes|TagQueue|UntagQueue)": "it changes the topic as PUT does",
    r"^sqs POST List|^beanstalkd LINE (list-tubes|stats$)": "it lists all topics",
    r"^beanstalkd LINE (peek-|stats-tube)": "it takes its barrier before it knows the tube's partitions",
    r"^beanstalkd LINE reserve": "it chooses among several tubes, of which one has several partitions",
    r"^(beep|minitwit(-api)?|tasks|chat|remindme) ":
        "these facades look up names and imported ids, or list all users, behind one barrier for all partitions",
}


class WideLab(MeteredLab):
    def __init__(self, job: Job) -> None:
        super().__init__(job)
        self.partitions = 2
        self.begin_scene()

    def begin_scene(self) -> None:
        self.entries = hooks.last_entries(self.holder)

    def _take_asked(self) -> set[int]:
        return set(map(int, hooks.post_as_operator(self.gateway, "/test/asked", 0).split()))

    @contextlib.contextmanager
    def measuring(self) -> Iterator[Cost]:
        cost: Cost = {}
        self._take_asked()
        yield cost
        time.sleep(TRAILING_S)
        asked, entries = self._take_asked() - {0}, hooks.last_entries(self.holder)
        cost[STRAYS] = sum(entries[partition] == self.entries[partition] for partition in asked)


def _measure(trials: Trials, lab: WideLab, operation: Operation) -> dict[str, int]:
    lab.begin_scene()
    if operation.method == "GET":
        trials.reader.delete()
        lab.begin_scene()
        trials.reader = Resident(trials.session, lab).furnish()
    return {case: cost[STRAYS] for case, cost in trials.measure(operation).items()}


def run(job: Job, outcome: Outcome) -> None:
    lab = WideLab(job)
    trials, chosen = prepare(job, lab, outcome)
    for operation in chosen:
        strays = _measure(trials, lab, operation)
        (outcome.undescribed if operation in facades.OPERATIONS else outcome.described)[operation.name] = len(strays)
        for case, count in ((case, count) for case, count in strays.items() if count > 0):
            text = f"{case} asks {count} of {job.partitions} partitions that hold nothing of it"
            if pattern := next((pattern for pattern in MUST_STRAY if re.search(pattern, case)), None):
                outcome.notes.setdefault(pattern, f"{text}: {MUST_STRAY[pattern]}")
            else:
                outcome.findings[case] = text
    trials.session.monitor.stop_and_verify(compares=False)
