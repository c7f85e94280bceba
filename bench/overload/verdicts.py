"""Prints each result as a line with its verdict."""
import collections
from collections.abc import Mapping

from core.belfry import Belfry


class Verdicts:
    def __init__(self) -> None:
        self.counts: collections.Counter[str] = collections.Counter()

    def add(self, verdict: str, name: str, figures: str) -> None:
        self.counts[verdict] += 1
        print(f"{verdict:<5}{name:<38} {figures}", flush=True)

    def judge(self, name: str, figures: str, problems: Mapping[str, object], is_required: bool = True) -> None:
        """`problems` maps each possible problem to a true value if it has occurred."""
        found = [problem for problem, has_occurred in problems.items() if has_occurred]
        if found:
            self.add("FAIL" if is_required else "miss", name, f"{figures} <- {', '.join(found)}")
        else:
            self.add("ok", name, figures)

    def judge_health(self, name: str, nodes: Belfry) -> None:
        """Overload is no fault, so no node may have been taken for sick."""
        if nodes.count > 1:
            count = nodes.exclusions()
            self.judge(f"{name}, health", f"{count} exclusions or slowdowns", {"a node was taken for sick": count})
