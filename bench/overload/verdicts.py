"""Prints each result as a line with its verdict."""
import collections
from collections.abc import Mapping

from core.belfry import Belfry


class Verdicts:
    def __init__(self) -> None:
        self.counts: collections.Counter[str] = collections.Counter()
        self.shortfalls: list[str] = []

    def add(self, verdict: str, name: str, figures: str) -> None:
        self.counts[verdict] += 1
        print(f"{verdict:<5}{name:<38} {figures}", flush=True)

    def judge(self, name: str, figures: str, problems: Mapping[str, object], is_required: bool = True,
              missed: Mapping[str, object] | None = None) -> None:
        """Both map names to a true value if it occurred. A problem spoils the figures; a missed bound does not."""
        found, short = ([key for key, occurred in some.items() if occurred] for some in (problems, missed or {}))
        if is_required:
            self.shortfalls += [f"In some rounds, the target for {bound} is missed: {name}" for bound in short]
        if found or short:
            self.add("FAIL" if is_required and found else "miss", name, f"{figures} <- {', '.join(found + short)}")
        else:
            self.add("ok", name, figures)

    def judge_health(self, name: str, nodes: Belfry) -> None:
        """Overload is no fault, so no node may have been taken for sick."""
        if nodes.count > 1:
            count = nodes.exclusions()
            self.judge(f"{name}, health", f"{count} exclusions or slowdowns", {"a node was taken for sick": count})
