"""Reads the list of expected differences. docs/internals/explorer.md explains its fields."""
import json
import re
import tomllib
from dataclasses import dataclass
from pathlib import Path

from explorer.comparison.aliases import ID
from explorer.comparison.conditions import CONDITIONS
from explorer.comparison.distances import distance
from explorer.comparison.responses import MISSING, Difference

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
    condition: str = ""
    diverges: bool = False

    def covers(self, operation: str, request: str, difference: Difference) -> bool:
        return bool(re.fullmatch(self.operation, operation) and re.fullmatch(self.place, difference.place)
                    and re.search(self.request, request)
                    and re.search(self.old, difference.old) and re.search(self.new, difference.new)
                    and (not self.within or distance(difference.old, difference.new) <= self.within)
                    and (not self.ignore or self._remainder(difference.old) == self._remainder(difference.new))
                    and (not self.condition or self._meets_condition(difference)))

    def _meets_condition(self, difference: Difference) -> bool:
        return difference.new != MISSING and CONDITIONS[self.condition](json.loads(difference.old),
                                                                        json.loads(difference.new))

    def _remainder(self, text: str) -> str:
        return ID.sub("", re.sub(self.ignore, "", text))


def read_entries() -> list[Entry]:
    return [Entry(**entry) for entry in tomllib.loads(LIST.read_text())["difference"]]


def entries_for(release: str | None) -> list[Entry]:
    return [entry for entry in read_entries() if entry.releases is None or release in entry.releases]
