"""What earlier responses have said: ids, cursors and tokens, each with its parents and its user."""
import collections
import random
from dataclasses import dataclass, field
from typing import Any

from explorer.operations import Operation, Request

CONTEXTS_MAX = 60  # for each operation and each name
# The members of responses that later requests use, with the names of their facts.
FACTS = {"receipt": "receipt", "ReceiptHandle": "receipt", "next_cursor": "cursor", "NextToken": "cursor",
         "recovery_codes": "recovery_code", "TaskHandle": "task_handle", "address": "key", "QueueUrl": "topic",
         **{name: name for name in "channel space code token refresh_token secret received done".split()}}
URL_MEMBERS = ("address", "QueueUrl")  # only their last segment counts


@dataclass(eq=False)
class User:
    id: str
    name: str
    email: str
    credentials: dict[str, dict[str, str]] = field(default_factory=dict)  # by API
    is_locked_out: bool = False


@dataclass(eq=False)
class Context:
    """The result of a chain of calls, such as a message with its channel and its community."""
    owner: User
    guest: User
    facts: dict[str, list[Any]] = field(default_factory=dict)


def facts_in(operation: Operation, body: Any) -> dict[str, list[Any]]:
    facts: dict[str, list[Any]] = collections.defaultdict(list)
    if isinstance(body, list):
        body = {"ids": [item[0] for item in body if isinstance(item, list)]}
    if not isinstance(body, dict):
        return {}
    items = [item for value in map(body.get, ("items", "messages", "Messages")) if isinstance(value, list)
             for item in value if isinstance(item, dict)]
    if items and isinstance(items[0].get("space"), dict):
        return {"export": [items]}
    if operation.path == "/v1/imported-users":
        return {"external_id": [result["external_id"] for result in body["results"]]}
    names = FACTS | dict.fromkeys(("id", "_id", "ids"), operation.result_type)
    if body.get("bot"):
        names["username"] = "username"
    for record in [body, *items]:
        for member, value in record.items():
            if member in names and value not in (None, []) and not isinstance(value, dict):
                value = value.rpartition("/")[2] if member in URL_MEMBERS else value
                facts[names[member]] += value if isinstance(value, list) else [value]
    return facts


class Memory:
    def __init__(self, rng: random.Random) -> None:
        self.rng = rng
        self.by_operation: dict[str, list[Context]] = collections.defaultdict(list)
        self.by_fact: dict[str, list[Context]] = collections.defaultdict(list)  # also of deleted resources

    def learn(self, context: Context, request: Request, body: Any) -> Context:
        """Returns the context after a successful request."""
        operation = request.operation
        facts = {operation.types[name]: [value] for name, value in request.path.items()} | facts_in(operation, body)
        if isinstance(request.body, dict) and "tube" in request.body:
            facts["topic"] = [request.body["tube"]]
        after = Context(context.owner, context.guest, context.facts | facts)
        new = [name for name in facts if facts[name] != context.facts.get(name)]
        for contexts in [self.by_operation[operation.name], *(self.by_fact[name] for name in new)]:
            contexts.append(after)
            if len(contexts) > CONTEXTS_MAX:
                del contexts[CONTEXTS_MAX // 2]
        return after

    def _pick(self, contexts: list[Context]) -> Context:
        """Prefers the oldest and the newest, so that some resources get a long history."""
        return self.rng.choice(self.rng.choice([contexts[:2], contexts[-3:], contexts]))

    def context_after(self, operation: str) -> Context | None:
        contexts = [context for context in self.by_operation[operation] if not context.owner.is_locked_out]
        return self._pick(contexts) if contexts else None

    def forget(self, name: str, value: Any) -> None:
        """Forgets the contexts of a deleted resource, except for a few, which yield stale ids."""
        for contexts in self.by_operation.values():
            contexts[:] = [context for context in contexts
                           if context.facts.get(name) != [value] or self.rng.random() < 0.03]

    def forget_context(self, context: Context) -> None:
        for contexts in self.by_operation.values():
            if context in contexts:
                contexts.remove(context)

    def related(self, name: str, near: Context) -> Any:
        """A fact from another context, preferably with the same parent or owner. None if there is none."""
        contexts = [other for other in self.by_fact[name] if other.facts[name] != near.facts.get(name)]
        contexts = [other for other in contexts if other.owner is near.owner] or contexts
        for parent in ("space", "channel", "topic"):
            contexts = [other for other in contexts if other.facts.get(parent) == near.facts.get(parent)] or contexts
        return self.rng.choice(self._pick(contexts).facts[name]) if contexts else None

    def any_fact(self, name: str) -> Any:
        contexts = self.by_fact[name]
        return self.rng.choice(self.rng.choice(contexts).facts[name]) if contexts else None
