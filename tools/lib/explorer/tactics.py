"""The ways in which the explorer tries an operation."""
import time
from collections.abc import Callable

from explorer import mutations
from explorer.generator import LETTERS
from explorer.memory import Context
from explorer.operations import NATIVE, Operation, Request
from explorer.session import Session

LENGTH_MAX = 20_000  # of a bisected string
REFUSALS_MAX = 4
SWEPT_STRINGS_MAX = 6


def reach(session: Session, operation: Operation) -> bool:
    """Tries for one success, with ever more new parents."""
    for fresh_levels in (0, 1, 9):
        context = session.prepare(operation, fresh_levels)
        request = session.build(operation, context)
        response, after = session.call(request, context)
        if after:
            return True
    if response.status == 403 and session.call(request, context, session.accounts.admin)[1]:
        operation.needs_admin = True
        return True
    return False


def sweep(session: Session, operation: Operation) -> None:
    """Gives each string a great length and an odd ending, and the ids another partition."""
    if not (operation.body or operation.types or operation.query.get("required")):
        return
    rng, context = session.rng, session.prepare(operation)
    count = len(mutations.texts(session.build(operation, context)))
    for number in range(min(count, SWEPT_STRINGS_MAX)):
        for ending in ("a" * rng.choice([1100, 4200, 17_000]), rng.choice(mutations.AFFIXES)):
            request = session.build(operation, context)
            for parent, key in mutations.texts(request)[number:number + 1]:
                parent[key] += ending
                session.call(request, context)
    for _ in range(4 if operation.body else 1):
        _send_mutated(session, session.build(operation, context), context, mutations.foreign_ids)


def ordinary(session: Session, operation: Operation) -> None:
    context = session.prepare(operation, int(session.rng.random() < 0.1))
    if session.call(session.build(operation, context), context)[0].status in (403, 404):
        session.memory.forget_context(context)


def as_another_user(session: Session, operation: Operation) -> None:
    context = session.prepare(operation)
    guest = session.rng.choice([context.guest, session.accounts.pair()[0]])
    context = Context(guest, context.owner, context.facts)
    if "space" in context.facts and session.rng.random() < 0.7:
        session.call(session.build(session.operations["POST /v1/spaces/{id}/join"], context), context, guest)
    session.call(session.build(operation, context), context, guest)


def _send_mutated(session: Session, request: Request, context: Context, mutation: mutations.Mutation) -> None:
    if (changed := mutations.mutated(request, mutation, session.memory)) != request:
        session.call(changed, context)


def mutate(session: Session, operation: Operation) -> None:
    """Applies each mutation to a request of its own."""
    context = session.prepare(operation)
    for mutation in mutations.MUTATIONS:
        request = session.build(operation, context, is_plain=session.rng.random() < 0.3)
        _send_mutated(session, request, context, mutation)


def repeat(session: Session, operation: Operation) -> None:
    """Sends a request twice, as a client that retries."""
    context = session.prepare(operation)
    request = session.build(operation, context)
    if session.rng.random() < 0.5:
        request.headers["Idempotency-Key"] = str(session.rng.getrandbits(64))
    for _ in range(2):
        session.call(request, context)


def bisect_length(status_at: Callable[[int], int]) -> None:
    """Tries both sides of the length at which the status changes, which finds limits that no schema states."""
    low, high, short = 1, LENGTH_MAX, status_at(1)
    if status_at(high) == short:
        return
    while high - low > 1:
        middle = min((low + high) // 2, 16 * low)
        low, high = (middle, high) if status_at(middle) == short else (low, middle)


def _find_limit(session: Session, context: Context, request: Request, slot: mutations.Slot,
                lengthen: Callable[[str, int, str], str], letter: str) -> None:
    parent, key = slot
    text = parent[key]

    def status_at(count: int) -> int:
        parent[key] = lengthen(text, count, letter)
        status = session.call(request, context)[0].status
        return 200 if status == 201 else status
    bisect_length(status_at)


def find_limit(session: Session, operation: Operation) -> None:
    rng, context = session.rng, session.prepare(operation)
    request = session.build(operation, context, is_plain=rng.random() < 0.5)
    if found := mutations.texts(request):
        _find_limit(session, context, request, rng.choice(found), mutations.lengthen, rng.choice(LETTERS))


def paginate(session: Session, operation: Operation) -> None:
    """Follows a list's cursors, and then tries how long the last one can be."""
    if "cursor" not in operation.query["properties"]:
        return
    context = session.prepare(operation)
    request = session.build(operation, context, {"limit": 1}, is_plain=session.rng.random() < 0.5)
    for _ in range(session.rng.randint(1, 4)):
        after = session.call(request, context)[1]
        if not after or after.facts.get("cursor") == context.facts.get("cursor"):
            break
        request.query["cursor"] = after.facts["cursor"][0]
    if isinstance(request.query.get("cursor"), str):
        _find_limit(session, context, request, (request.query, "cursor"), mutations.lengthen_encoded, "a")


def _applicable(session: Session, context: Context) -> list[Operation]:
    """The writes to the context's resources."""
    return [other for other in session.operations.values() if other.api == NATIVE and other.method != "GET"
            and other.types and all(name in context.facts for name in other.types.values())]


def fill_and_delete(session: Session, operation: Operation) -> None:
    """Creates many children, lists them, and deletes one of their parents or their owner."""
    if operation.method not in ("POST", "PUT"):
        return
    rng, refusals = session.rng, 0
    context, is_plain = session.prepare(operation, rng.choice([0, 9])), rng.random() < 0.5
    for count in range(rng.choices([6, 12, 60, 270], [10, 6, 3, 1])[0]):
        response, after = session.call(session.build(operation, context, is_plain=is_plain), context)
        refusals = 0 if response.status == 201 or after and count < 6 else refusals + 1
        if refusals == REFUSALS_MAX:
            break
    if listing := session.operations.get(operation.name.replace(operation.method, "GET", 1)):
        session.call(session.build(listing, context, is_plain=True), context)
    deletions = [other for other in _applicable(session, context) if other.method == "DELETE" and other.path[-1] == "}"]
    deletion = rng.choice([*deletions, session.operations["POST /v1/users/me/deletion"]])
    session.call(session.build(deletion, context), context)


def race(session: Session, operation: Operation) -> None:
    """Sends a request concurrently with other writes to the same resources."""
    context = session.prepare(operation)
    rivals = session.rng.choices([operation, *_applicable(session, context)], k=3)
    calls = []
    for rival in [operation, *rivals]:
        user = session.caller(rival, context)
        calls.append((session.build(rival, context), session.accounts.credentials(user, rival.api), user.name))
    for (request, _, _), response in zip(calls, session.monitor.send_together(calls)):
        session.learn(request, context, response)


def after_a_pause(session: Session, operation: Operation) -> None:
    """Lets leases, delays and tokens expire between the preparation and the request."""
    context = session.prepare(operation)
    time.sleep(1)
    session.monitor.lab.advance(session.rng.choice([0, 0, 40, 100]))
    session.call(session.build(operation, context), context)


WEIGHTS: dict[Callable[[Session, Operation], None], float] = {
    ordinary: 50, as_another_user: 10, mutate: 12, repeat: 4, find_limit: 3, paginate: 15, fill_and_delete: 6, race: 4,
    after_a_pause: 0.5,
}
