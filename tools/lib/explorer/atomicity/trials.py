"""Runs requests in twin scenes, and judges a disturbed run by the undisturbed ones."""
import concurrent.futures
import random
import re
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field

from explorer.atomicity import views
from explorer.atomicity.lab import GatedLab
from explorer.atomicity.observer import Observer
from explorer.atomicity.scene import RESETS, Call, Scene, Variant
from explorer.encoding import encode
from explorer.monitor import is_success
from explorer.operations import Operation
from explorer.session import Session
from explorer.transport import Transport
from harness import Response

TWINS_MAX = 4  # of each outcome, before a difference from it counts
POLL_S = 0.0005
ACCESS_KINDS = {1, 2, 13}  # system, auth and imports
Order = tuple[int, ...]  # which of an experiment's requests run, one after the other
REFRESH = -1  # in an order: if the request before got 401, its client refreshes the access token and repeats it


@dataclass(frozen=True)
class Profile:
    """What an undisturbed request does."""
    succeeds: bool
    commands: tuple[tuple[int, int], ...]  # kind and op, with those that follow in the background
    awaited: int  # how many of them come before the response
    is_audited: bool

    def is_divisible(self) -> bool:
        """One command without an audit line is atomic anyway."""
        return self.succeeds and self.awaited > 0 and len(self.commands) + self.is_audited > 1


@dataclass
class Experiment:
    variants: Sequence[Variant]
    prelude: Variant | None = None  # runs first, so that the others have something to change
    twins: dict[Order, list[views.View]] = field(default_factory=dict)

    def __str__(self) -> str:
        return " and ".join(map(str, self.variants)) + (f" after {self.prelude}" if self.prelude else "")


class Trials:
    def __init__(self, session: Session, lab: GatedLab, rng: random.Random) -> None:
        self.session, self.lab, self.rng, self.monitor = session, lab, rng, session.monitor
        self.threads = concurrent.futures.ThreadPoolExecutor(2)
        self.profiles: dict[tuple[Variant, Variant | None], Profile] = {}

    def has_budget(self) -> bool:
        return self.monitor.outcome.requests < self.monitor.job.requests

    def subject(self, operation: Operation) -> str:
        """The outermost resource that the operation or its preparation names."""
        if operation.path in RESETS:
            return operation.path
        plan = self.session.plans[operation]
        if found := re.search(r"topic|^sqs|space|server|reminder|/lists|file", operation.name):
            return {"sqs": "topic", "server": "space", "/lists": "reminder"}.get(found[0], found[0])
        earlier = [*plan.producers, *(step.name for step in plan.steps)]
        return self.subject(self.session.operations[earlier[0]]) if earlier else "account"

    def _stage(self, experiment: Experiment, checks_access: bool) -> tuple[Observer, list[Call]]:
        print(f"# {experiment}", file=self.monitor.history)
        scene = Scene(self.session, self.lab)
        if checks_access:
            scene.add_credentials()
        if experiment.prelude:
            scene.prepare(experiment.prelude.operation)
        for variant in experiment.variants:
            scene.prepare(variant.operation)
        if experiment.prelude:
            scene.run(scene.build(experiment.prelude))
        calls = [scene.build(variant) for variant in experiment.variants]
        self.lab.settle()
        # In a race both are authenticated first, so both may have their lines although one ends the other's token.
        subject = self.subject(experiment.variants[0].operation)
        return Observer(scene, subject, checks_access, checks_audit=len(calls) == 1), calls

    def stage(self, experiment: Experiment) -> tuple[Observer, list[Call]]:
        kinds = {kind for variant in experiment.variants for kind, _ in self.profile(variant).commands}
        return self._stage(experiment, bool(kinds & ACCESS_KINDS))

    def profile(self, variant: Variant, prelude: Variant | None = None) -> Profile:
        if (variant, prelude) not in self.profiles:
            self.profiles[variant, prelude] = self._measure(variant, prelude)
        return self.profiles[variant, prelude]

    def _measure(self, variant: Variant, prelude: Variant | None) -> Profile:
        observer, (call,) = self._stage(Experiment([variant], prelude), False)
        operation, gate, outcome = variant.operation, self.lab.gate, self.monitor.outcome
        with gate.holding():
            succeeds = is_success(operation, self.monitor.send(*call))
            awaited = len(gate.commands())
            self.lab.settle()
        is_audited = bool(observer.audit_actions())
        observer.scene.delete()
        successes = outcome.undescribed if operation.api or operation.method == "SOCKET" else outcome.described
        successes.setdefault(operation.name, int(succeeds))
        return Profile(succeeds, tuple(sorted(command[:2] for command in gate.commands())), awaited, is_audited)

    def begin(self, call: Call, port: int) -> concurrent.futures.Future[Response]:
        """Sends a request on a connection of its own."""
        message = encode(call.request, call.credentials, self.lab.now())

        def exchange() -> Response:
            response = Transport().exchange(port, message)
            print(self.monitor.history_line(call.request, call.caller, message, response), file=self.monitor.history)
            return response
        return self.threads.submit(exchange)

    def reaches(self, number: int, response: concurrent.futures.Future[Response]) -> bool:
        """Waits until that many commands are in a log. False: the response, or its timeout, came first."""
        while len(self.lab.gate.commands()) < number and not response.done():
            time.sleep(POLL_S)
        return not response.done()

    def _run_in_order(self, scene: Scene, calls: Sequence[Call], order: Order) -> None:
        refused: Call | None = None
        for number in order:
            call = (refused and scene.refreshed(refused)) if number == REFRESH else calls[number]
            refused = call if call and self.monitor.send(*call).status == 401 else None
            self.lab.settle()

    def twins(self, experiment: Experiment, order: Order, count: int = 1) -> list[views.View]:
        """At least so many views of an undisturbed outcome."""
        twins = experiment.twins.setdefault(order, [])
        while len(twins) < count:
            observer, calls = self.stage(experiment)
            self._run_in_order(observer.scene, calls, order)
            self.lab.recover()
            twins.append(observer.observe())
            if places := views.left_to_chance(twins):
                self.monitor.outcome.notes[str(experiment)] = (
                    f"{experiment}: {len(places)} places are left to chance, such as {places[0]}")
        return twins

    def has_effect(self, experiment: Experiment) -> bool:
        return any(views.differences(self.twins(experiment, (0,))[0], self.twins(experiment, ())))

    def fault(self, experiment: Experiment, view: views.View, allowed: Mapping[str, Order]) -> str | None:
        """Explains a view that is none of the allowed outcomes."""
        counts, first = self.monitor.outcome.trials, experiment.variants[0].operation.name
        counts[first] = counts.get(first, 0) + 1
        for count in range(1, TWINS_MAX + 1):
            if not all(views.differences(view, self.twins(experiment, order, count)) for order in allowed.values()):
                return None
        return views.explain(view, {name: experiment.twins[order] for name, order in allowed.items()})

    def check(self, title: str, trial: Callable[[], str | None]) -> bool:
        """Reports the trial's fault, and returns whether it had one."""
        fault = trial()
        if fault:
            self.monitor.outcome.findings[title] = (f"{title} (seed {self.monitor.job.seed}, before request "
                                                    f"{self.monitor.outcome.requests})\n{fault}")
            self.monitor.watch()
        return bool(fault)
