"""Races two changes of one resource. They must end as in one of their orders.

Requests that merely start together seldom overtake each other. So the first enters at a gateway, which is paused after
one of its commands while the second runs at another node.
"""
import concurrent.futures
import functools
import re
import signal
from collections.abc import Sequence

from explorer.atomicity import partial
from explorer.atomicity.scene import Variant, variants_of
from explorer.atomicity.trials import REFRESH, Experiment, Order, Trials
from explorer.monitor import is_success
from explorer.operations import NATIVE, Operation
from harness import Node

PAUSE_S = 0.3  # the second request may have to wait for the first
READS_S = 0.02
POINTS_MAX = 3  # at which one pair's first request is overtaken
DRAWS_MAX = 100_000
CONFIRM_FACTOR = "POST /v1/users/me/second-factor/confirm"
STARTS_MOVE, PURGES = re.compile(r"StartMessageMoveTask|^POST .*/moves$"), re.compile(r"PurgeQueue|/purge$")


def _lacks_twin(operations: Sequence[Operation]) -> bool:
    """A new second factor revokes the other request's token but keeps its session, and a facade cannot refresh that.
    A move goes on after its response, so a purge can come before its first step, which no twin shows.
    """
    if all(any(pattern.search(one.name) for one in operations) for pattern in (STARTS_MOVE, PURGES)):
        return True
    return any(one.name == CONFIRM_FACTOR for one in operations) and any(one.api != NATIVE for one in operations)


def _race(trials: Trials, gateway: Node, experiment: Experiment, after: int) -> str | None:
    """With `after` 0, both requests read before either's first command commits."""
    lab = trials.lab
    observer, calls = trials.stage(experiment)
    operations = [call.request.operation for call in calls]
    print(f"# race after command {after}", file=trials.monitor.history)
    with lab.gate.holding(max(after, 1)):
        first = trials.begin(calls[0], lab.gateway_ports[operations[0].api])
        trials.reaches(max(after, 1), first)
        if after:
            gateway.send_signal(signal.SIGSTOP)
            lab.gate.hold_from(0)
            concurrent.futures.wait([first], READS_S)
        second = trials.begin(calls[1], trials.rng.choice(lab.ports[operations[1].api]))
        concurrent.futures.wait([second], PAUSE_S if after else READS_S)
    gateway.go_on()
    responses = [first.result(), second.result()]
    lab.recover()
    allowed: dict[str, Order] = {"the first, then the second": (0, 1), "the second, then the first": (1, 0)}
    accepted = tuple(number for number in (0, 1) if is_success(operations[number], responses[number]))
    if len(accepted) < 2:
        allowed["only what has succeeded"] = accepted
    else:  # both were authenticated before either could revoke the other's access token
        allowed |= {f"{name} with a refreshed token": (*order, REFRESH) for name, order in allowed.items()}
    view = observer.observe()
    fault = None if len(accepted) == 2 and _lacks_twin(operations) else trials.fault(experiment, view, allowed)
    return fault and f"  the responses are {responses[0].status} and {responses[1].status}\n{fault}"


def _draw(trials: Trials, operations: Sequence[Operation]) -> Variant | None:
    variant = trials.rng.choice(variants_of(trials.rng.choice(operations)))
    profile = trials.profile(variant)
    return variant if profile.succeeds and profile.awaited and not partial.is_declared(variant) else None


def run(trials: Trials, chosen: Sequence[Operation], gateway: Node) -> None:
    whole = [operation for operation in chosen if not partial.is_declared(Variant(operation))]
    for _ in range(DRAWS_MAX if whole else 0):
        if not trials.has_budget():
            return
        first = _draw(trials, whole)
        if not first or trials.profile(first).awaited == 1 and trials.rng.random() < 0.8:
            continue
        rivals = [other for other in whole if trials.subject(other) == trials.subject(first.operation)]
        second = _draw(trials, [first.operation] if trials.rng.random() < 0.2 else rivals)
        if not second:
            continue
        experiment, points = Experiment([first, second]), range(1, trials.profile(first).awaited)
        for after in [0, *sorted(trials.rng.sample(points, min(len(points), POINTS_MAX)))]:
            moment = f"overtaken after command {after}" if after else "begun together"
            if trials.check(f"in neither order: {experiment}, {moment}",
                            functools.partial(_race, trials, gateway, experiment, after)):
                break
