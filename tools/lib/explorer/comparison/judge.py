"""Decides which differences are findings, and after which the nodes' data may differ."""
import collections
from collections.abc import Callable
from dataclasses import dataclass, field

from explorer.comparison.aliases import Aliases
from explorer.comparison.expected import Entry
from explorer.comparison.responses import Difference, compare
from explorer.encoding import Message
from explorer.job import Outcome, signature
from explorer.monitor import excerpt, is_success
from explorer.mutations import strings
from explorer.operations import Request
from harness import Response

DIVERGENCES_MAX = 30  # for one finding: if it is more frequent, it is probably in the response and not in the data


@dataclass
class Judge:
    entries: list[Entry]
    aliases: Aliases
    outcome: Outcome
    position: Callable[[], str]
    counts: collections.Counter[str] = field(default_factory=collections.Counter)  # of each finding

    def check(self, request: Request, message: Message, old: Response, new: Response) -> bool:
        """Reports the differences. Returns whether the nodes have diverged."""
        known = set(self.aliases.positions)
        operation, differences = request.operation, compare(old, new, self.aliases)
        differences += self._check_etag(operation.method, old, new)
        if not differences:
            return False
        successes = is_success(operation, old) + is_success(operation, new)
        if successes and any(self.aliases.is_edited_position(parent[key]) for parent, key in strings(request)):
            self.aliases.unpaired |= self.aliases.positions - known
            return operation.method != "GET"
        has_diverged = successes == 1
        text = f"{message.method} {message.target} {message.body.decode(errors='replace')}"
        unexpected: dict[str, Difference] = {}
        for difference in differences:
            if entry := self._expect(operation.name, text, difference):
                has_diverged |= entry.diverges
            else:
                unexpected.setdefault(signature(difference.place), difference)
        if not unexpected:
            return has_diverged
        is_in_headers = all(place.startswith("headers.") for place in unexpected)  # which operations share
        key = next(iter(unexpected)) + ("" if is_in_headers else f" {operation.name} {old.status} {new.status}")
        self.counts[key] += 1
        self.outcome.findings.setdefault(key, "\n  ".join([
            f"responses differ ({self.position()})", *map(str, unexpected.values()),
            f"request:   {excerpt(text.encode())} {request.headers or ''}".rstrip(),
            f"release:   {old.status} {excerpt(old.body)}", f"candidate: {new.status} {excerpt(new.body)}"]))
        return has_diverged or successes > 0 and not is_in_headers and self.counts[key] <= DIVERGENCES_MAX

    def _check_etag(self, method: str, old: Response, new: Response) -> list[Difference]:
        """If the release repeats an ETag in two successive reads, so must the candidate.

        An ETag is the digest of a stored row. So a write may change it at only one node, by storing a newer format.
        """
        old_etag, new_etag = (side.headers.get("ETag", "") for side in (old, new))
        last, self.aliases.last_etags = self.aliases.last_etags, {}
        if method != "GET" or not (old_etag and new_etag):
            return []
        self.aliases.last_etags[old_etag] = new_etag
        if last.get(old_etag, new_etag) == new_etag:
            return []
        return [Difference("headers.etag", f"{old_etag} twice", f"{last[old_etag]}, then {new_etag}")]

    def _expect(self, operation: str, request: str, difference: Difference) -> Entry | None:
        entry = next((entry for entry in self.entries if entry.covers(operation, request, difference)), None)
        if entry and entry.releases:
            self.outcome.notes.setdefault(entry.reason, f"expected difference: {entry.reason} ({self.position()})")
        return entry
