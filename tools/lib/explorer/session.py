"""Calls operations as users would: after what they depend on, and with the values of earlier responses."""
import contextlib
import random
from collections.abc import Sequence
from typing import Any

from explorer import dependencies
from explorer.accounts import Accounts, is_signed_out
from explorer.generator import PLAIN, Generator
from explorer.imports import ImportGenerator
from explorer.memory import Context, Memory, User
from explorer.monitor import Monitor, is_success
from explorer.operations import Operation, Request, resource_type
from explorer.vocabulary import Vocabulary
from harness import Response


class Session:
    def __init__(self, monitor: Monitor, operations: Sequence[Operation], rng: random.Random) -> None:
        self.monitor, self.rng = monitor, rng
        self.operations = {operation.name: operation for operation in operations}
        self.plans = {operation: dependencies.plan_for(operation, operations) for operation in operations}
        self.fields = {operation: dependencies.fields_for(operation) for operation in operations}
        self.memory = Memory(rng)
        self.vocabulary = Vocabulary(rng, self.memory, monitor.lab.now)
        self.vocabulary.computed["mailed"] = lambda _: monitor.mailed_token()
        self.accounts = Accounts(monitor, rng, rng.choice([2, 4, 11]))
        self.style = PLAIN

    def prepare(self, operation: Operation, fresh_levels: int = 0) -> Context:
        """Returns a context in which the operation can succeed. So many levels of its parents are new."""
        plan = self.plans[operation]
        if plan.producers:
            is_usual = self.style is PLAIN or self.rng.random() < 0.6
            producer = self.operations[plan.producers[0] if is_usual else self.rng.choice(plan.producers)]
            context = None if fresh_levels > 0 else self.memory.context_after(producer.name)
            if context is None:
                context = self._ensure(producer, self.prepare(producer, fresh_levels - 1), {})
        elif fresh_levels > 1 or dependencies.LOCKS_OUT.search(operation.name):
            context = Context(self.accounts.sign_up(), self.accounts.sign_up())
        else:
            owner, guest = self.accounts.pair()
            context = Context(owner, guest)
        if not operation.types.keys() & {"member", "username"} and context.guest.is_locked_out:
            context.guest = self.accounts.pair()[0]
        for step in plan.steps:
            if self.style is PLAIN or self.rng.random() < 0.9:
                context = self._ensure(self.operations[step.name], context, step.fields)
        return context

    def _ensure(self, operation: Operation, context: Context, fields: dict[str, Any]) -> Context:
        """Falls back to a plain request."""
        caller = self.caller(operation, context, fields)
        after = self.call(self.build(operation, context, fields), context, caller)[1]
        if after is None and self.style is not PLAIN:
            after = self.call(self.build(operation, context, fields, is_plain=True), context, caller)[1]
        return after or context

    def build(self, operation: Operation, context: Context, fields: dict[str, Any] | None = None,
              is_plain: bool = False) -> Request:
        make = ImportGenerator if "product" in operation.parameters else Generator
        generator = make(self.vocabulary, operation, context, PLAIN if is_plain else self.style)
        return generator.request(self.fields[operation] | (fields or {}))

    def caller(self, operation: Operation, context: Context, fields: dict[str, Any] | None = None) -> User:
        fields = fields or {}
        if operation.needs_admin or fields.get("by_admin"):
            return self.accounts.admin
        is_by_guest = fields.get("by_guest") or dependencies.BY_GUEST.search(operation.name)
        return context.guest if is_by_guest else context.owner

    def call(self, request: Request, context: Context, user: User | None = None) -> tuple[Response, Context | None]:
        """Returns the response, and the new context after a success."""
        api, user = request.operation.api, user or self.caller(request.operation, context)
        response = self.monitor.send(request, self.accounts.credentials(user, api), user.name)
        if is_signed_out(api, response) and user.credentials.pop(api, {}):
            response = self.monitor.send(request, self.accounts.credentials(user, api), user.name)
        return response, self.learn(request, context, response)

    def learn(self, request: Request, context: Context, response: Response) -> Context | None:
        operation, body = request.operation, None
        if not is_success(operation, response):
            return None
        with contextlib.suppress(ValueError):
            body = response.json
        for user in (context.owner, context.guest):
            if operation.path.endswith("/username") and isinstance(body, dict) and body["id"] == user.id:
                user.name = body["username"]
        collection, _, last = operation.path.rpartition("/")
        name = last.strip("{}")
        if operation.method == "DELETE" and operation.types.get(name) == resource_type(collection):
            self.memory.forget(operation.types[name], request.path[name])
        return self.memory.learn(context, request, body)
