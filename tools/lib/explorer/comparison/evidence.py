"""What a comparison knows about a request, to tell an intended change from a fault that looks alike.

A changed rule often shows in the response to a much later request. Excusing that response everywhere would hide
faults, so an expected difference names its cause, and applies only if the run contains that cause.
"""
import re
from collections.abc import Callable
from dataclasses import dataclass

from explorer.operations import Request

TOPIC = re.compile(r'(?:/topics/|"QueueUrl": "[^"]*/|"QueueName": ")([\w.+-]+)')


@dataclass(frozen=True)
class Exchange:
    time_ms: int
    operation: str
    request: str  # the method, the target and the body
    response: bytes  # the release's body
    caller: str = "-"  # their username

    def topic(self) -> str | None:
        found = TOPIC.search(self.request)
        return found[1] if found else None

    def __str__(self) -> str:
        return f"{self.operation} {self.request} {self.response.decode(errors='replace')}".replace("\n", " ")


@dataclass(frozen=True)
class Evidence:
    request: Request
    exchange: Exchange
    candidate_response: bytes
    earlier: list[Exchange]  # the successful ones
    is_token_invalid: Callable[[], bool] = lambda: False  # asks the release

    def topic_history(self) -> str:
        """One line for each earlier exchange about the request's topic."""
        topic = self.exchange.topic()
        return "\n".join(str(exchange) for exchange in self.earlier if topic and exchange.topic() == topic)

    def times_of(self, operation: str) -> set[int]:
        return {exchange.time_ms for exchange in self.earlier if re.fullmatch(operation, exchange.operation)}
