"""Reads the list of expected differences. docs/internals/explorer.md explains its fields."""
import json
import re
import tomllib
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from explorer.comparison.aliases import ID
from explorer.comparison.conditions import holds
from explorer.comparison.distances import changed_times_ms, distance
from explorer.comparison.evidence import Evidence
from explorer.comparison.responses import Difference

LIST = Path(__file__).with_suffix(".toml")


@dataclass(frozen=True)
class Entry:
    kind: str
    reason: str
    operation: str
    place: str
    releases: list[str] | None = None
    request: str = ""
    old: str = ""
    new: str = ""
    ignore: str = ""
    within: int = 0
    grows: bool = False
    after: str = ""
    time_of: str = ""
    delay: int = 0
    condition: str = ""
    unmatched_items: bool = False
    diverges: bool = False

    def applies(self, evidence: Evidence) -> bool:
        exchange = evidence.exchange
        return bool(re.fullmatch(self.operation, exchange.operation) and re.search(self.request, exchange.request)
                    and (not self.after or re.search(self.after, evidence.topic_history())))

    def covers(self, evidence: Evidence, difference: Difference) -> bool:
        return bool(not self.unmatched_items and re.fullmatch(self.place, difference.place)
                    and re.search(self.old, difference.old) and re.search(self.new, difference.new)
                    and self.applies(evidence) and self._meets_condition(evidence, difference.item)
                    and self._are_close(evidence, self._remainder(difference.old), self._remainder(difference.new)))

    def covers_item(self, evidence: Evidence, pattern: str, item: Any) -> bool:
        return bool(pattern and re.search(pattern, json.dumps(item)) and self._meets_condition(evidence, item))

    def _meets_condition(self, evidence: Evidence, item: Any) -> bool:
        return not self.condition or holds(self.condition, evidence, item)

    def _are_close(self, evidence: Evidence, old: str, new: str) -> bool:
        if old == new:
            return True
        if self.grows and (len(new), new) < (len(old), old):
            return False
        if self.time_of:
            causes = {time + ms for time in evidence.times_of(self.time_of) for ms in range(self.delay + 1)}
            changes = changed_times_ms(old, new)
            if not changes or any(map(causes.isdisjoint, changes)):
                return False
        return distance(old, new) <= self.within if self.within else not self.ignore

    def _remainder(self, text: str) -> str:
        return ID.sub("", re.sub(self.ignore, "", text)) if self.ignore else text


def read_entries() -> list[Entry]:
    return [Entry(**entry) for entry in tomllib.loads(LIST.read_text())["difference"]]


def entries_for(release: str | None) -> list[Entry]:
    return [entry for entry in read_entries() if entry.releases is None or release in entry.releases]
