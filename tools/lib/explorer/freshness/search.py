"""After each write it reads all that the scene has, lets the background work finish, and reads it again.

Reads take time, in which that work would go on. So the nodes start it late (tests/hooks/late_work.c): the first reads
see only what the request has done itself.
"""
import contextlib
import random
import re
from collections.abc import Iterator, Sequence
from typing import Any

from explorer import facades
from explorer.atomicity import views
from explorer.atomicity.lab import GatedLab
from explorer.atomicity.observer import readable_requests
from explorer.atomicity.scene import Scene, Variant, variants_of
from explorer.atomicity.search import SearchMonitor, choose_writes
from explorer.freshness import lagging
from explorer.job import Job, Outcome
from explorer.monitor import is_success
from explorer.operations import NATIVE, Operation, from_openapi
from explorer.session import Session

LATE_WORK_MS = 1000
# Another user's write does not change these.
PRIVATE = re.compile(r"/v1/(users/me|auth|api-keys|push|topics)")
# These follow the time or the reads themselves, or are sampled.
VOLATILE = re.compile(r"(^|_)(age|idle|lag)_ms$|cursor|^(last_used_at|last_seen_at|exported_at|now)$")


def stable(value: Any) -> Any:
    if isinstance(value, dict):
        return {name: stable(member) for name, member in value.items() if not VOLATILE.search(name)
                and not (name == "position" and "items" in value)}
    return [stable(item) for item in value] if isinstance(value, list) else value


def read_scene(scene: Scene, writer: str) -> views.View:
    """The user who has written reads first."""
    view: views.View = {}
    readers = [("the user" if user.name == writer else label, user) for label, user in (
        ("the owner", scene.owner), ("the guest", scene.guest), ("an administrator", scene.admin))]
    for label, user in sorted(readers, key=lambda reader: reader[1].name != writer):
        for request in readable_requests(scene):
            operation = request.operation
            if operation.needs_admin != (user is scene.admin) or (operation.needs_admin and not operation.types):
                continue
            if label == "the guest" and PRIVATE.match(operation.path):
                continue
            response = scene.session.monitor.send(request, user.credentials.get(NATIVE, {}), user.name)
            place = f"{label}: {operation.name} "
            view[place + "status"] = str(response.status)
            with contextlib.suppress(ValueError):
                view.update(views.flattened(place, stable(response.json) if response.status < 300 else {}))
    return view


def _stale_reads(before: views.View, after: views.View) -> Iterator[tuple[str, str]]:
    for place in views.differences(before, [after]):
        yield place, f"{before.get(place, views.ABSENT)[:60]!r}, and later {after.get(place, views.ABSENT)[:60]!r}"


def check(session: Session, lab: GatedLab, variant: Variant, prelude: Variant | None) -> bool:
    """Returns whether the write has succeeded."""
    monitor, operation = session.monitor, variant.operation
    name = f"{variant}" + (f" after {prelude}" if prelude else "")
    print(f"# {name}", file=monitor.history)
    scene = Scene(session, lab)
    if prelude:
        scene.prepare(prelude.operation)
    scene.prepare(operation)
    if prelude:
        scene.run(scene.build(prelude))
    call = scene.build(variant)
    scene.send("GET", "/v1/users/me", scene.admin)  # which renews their token
    lab.settle()
    response = monitor.send(*call)
    succeeds = is_success(operation, response)
    is_described = not operation.api and operation.method != "SOCKET"
    successes = monitor.outcome.described if is_described else monitor.outcome.undescribed
    successes[operation.name] = successes.get(operation.name, 0) + succeeds
    if succeeds:
        scene.context = session.learn(call.request, scene.context, response) or scene.context
        before = read_scene(scene, call.caller)
        lab.settle()
        reported = set[str]()
        for place, values in _stale_reads(before, read_scene(scene, call.caller)):
            read = place[:place.index(" ", place.index("/"))]
            if row := lagging.explanation(name, place):
                monitor.outcome.notes.setdefault(row, f"follows its response: {row}, as after {name}")
            elif read not in reported:
                reported.add(read)
                monitor.report("stale", [f"after {name}, {place} is {values}"])
    scene.delete()
    return succeeds


def _prelude(operation: Operation, writes: Sequence[Operation]) -> Variant | None:
    """A DELETE needs something to delete, which the dependencies provide only if it has an id of its own."""
    wanted = operation.api, "PUT", operation.path
    puts = (other for other in writes if (other.api, other.method, other.path) == wanted)
    return next(map(Variant, puts), None) if operation.method == "DELETE" else None


def run(job: Job, outcome: Outcome) -> None:
    lab, rng = GatedLab(job), random.Random(job.seed)
    for node in lab.nodes:
        node.prefix.append(f"LATE_WORK_MS={LATE_WORK_MS}")
    lab.start()
    lab.wait_sharded()
    lab.settle()
    operations = from_openapi(lab.document) + [other for other in facades.OPERATIONS if other.api in lab.ports]
    writes, chosen = choose_writes(job, operations)
    session = Session(SearchMonitor(job, lab, lab.document, outcome), operations, rng)
    for operation in rng.sample(chosen, len(chosen)):
        if outcome.requests < job.requests:
            variant, prelude = rng.choice(variants_of(operation)), _prelude(operation, writes)
            if not check(session, lab, variant, prelude) and variant.field:
                check(session, lab, Variant(operation), prelude)
    session.monitor.stop_and_verify(compares=False)
