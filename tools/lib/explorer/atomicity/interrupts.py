"""Interrupts each operation after each of its commands. It must end wholly done, or not done."""
import functools
import os
from collections.abc import Sequence

from explorer.atomicity import partial
from explorer.atomicity.scene import Variant, variants_of
from explorer.atomicity.trials import Experiment, Order, Trials
from explorer.operations import Operation
from explorer.transport import Transport
from rig.simulation import world

VARIANTS_MAX = 5  # that a seed tries of an operation
PRELUDES_MAX = 2
CUTS_MAX = 16
OUTCOMES: dict[str, Order] = {"done": (0,), "not done": ()}


def _cut(trials: Trials, experiment: Experiment, after: int, by: str) -> str | None:
    lab = trials.lab
    observer, (call,) = trials.stage(experiment)
    operation, entry = call.request.operation, trials.rng.randrange(len(lab.nodes))
    port = lab.ports[operation.api][entry]
    print(f"# {by} of node {entry} after command {after}", file=trials.monitor.history)
    with lab.gate.holding(after):
        response = trials.begin(call, port)
        is_cut = trials.reaches(after, response)
        if by == "kill":
            lab.nodes[entry].kill()
        else:
            world.reset_clients(port)
        response.result()
    trials.monitor.transport = Transport()
    if by == "kill":
        trials.monitor.start()
    lab.recover()
    view = observer.observe()
    if is_cut and partial.is_declared(experiment.variants[0], by):
        return None
    return trials.fault(experiment, view, OUTCOMES if is_cut else {"done": OUTCOMES["done"]})


def _preludes(trials: Trials, variant: Variant, writes: Sequence[Operation]) -> list[Variant]:
    """What may do the opposite: another value of the field, or a neighbouring route that sends the same commands."""
    operation, commands = variant.operation, set(trials.profile(variant).commands)
    own = [other for other in reversed(variants_of(operation)) if other.value is not None and other != variant]
    if variant.field:
        return [other for other in own if other.field == variant.field]
    neighbours = [Variant(other) for other in writes if other is not operation and other.api == operation.api
                  and os.path.dirname(other.path) == os.path.dirname(operation.path)]
    return [other for other in neighbours if set(trials.profile(other).commands) == commands] + own


def _with_effect(trials: Trials, variant: Variant, writes: Sequence[Operation]) -> Experiment | None:
    """Prefers a scene in which the request changes something: a resume needs a pause. None: it is indivisible."""
    plain = Experiment([variant]) if trials.profile(variant).is_divisible() else None
    if plain and trials.has_effect(plain):
        return plain
    prepared = (Experiment([variant], prelude) for prelude in _preludes(trials, variant, writes)[:PRELUDES_MAX]
                if trials.profile(variant, prelude).is_divisible())
    return next(filter(trials.has_effect, prepared), plain)


def _choose_variants(trials: Trials, operation: Operation) -> list[Variant]:
    """Of those that send the same commands, a seed takes one. Odd seeds prefer a switch that is on."""
    plain, *others = variants_of(operation)
    drawn = [plain, *trials.rng.sample(others, min(len(others), VARIANTS_MAX - 1))]
    trials.rng.shuffle(drawn)
    if operation.method == "PATCH":  # its plain request changes nothing
        drawn.sort(key=lambda variant: variant is plain)
    if trials.monitor.job.seed % 2:
        drawn.sort(key=lambda variant: variant.value is not True)
    chosen: dict[frozenset[tuple[int, int]], Variant] = {}
    for variant in drawn:
        profile = trials.profile(variant)
        if profile.succeeds and profile.awaited:
            chosen.setdefault(frozenset(profile.commands), variant)
    return list(chosen.values())


def _cut_everywhere(trials: Trials, experiment: Experiment) -> None:
    awaited = trials.profile(experiment.variants[0], experiment.prelude).awaited
    for after in range(1, min(awaited, CUTS_MAX) + 1):
        for by in ("reset", "kill"):
            if trials.check(f"half done: {experiment}, {by} after command {after}",
                            functools.partial(_cut, trials, experiment, after, by)):
                break


def run(trials: Trials, chosen: Sequence[Operation], writes: Sequence[Operation]) -> None:
    for operation in trials.rng.sample(chosen, len(chosen)):
        for variant in _choose_variants(trials, operation) if trials.has_budget() else []:
            if experiment := _with_effect(trials, variant, writes):
                _cut_everywhere(trials, experiment)
