"""Calculates what a number of users needs, from the rows `users` and `idle_sockets` of `bench/run scale`."""
from collections.abc import Sequence

from core.results import BELFRY, Measured, two_digits

USERS = (10_000, 100_000, 1_000_000)
ONLINE_SHARE, ACTION_EVERY_S, UTILISATION = 0.2, 60, 0.5

# The figures that it uses. The first two have a column for each size of cluster.
ACTION, IDLE = "skewed: CPU of the busiest node without idle work, µs", "an idle node, % of a core"
SOCKET_CPU, SOCKET_MEMORY = "an idle socket: CPU in a second, µs", "an idle socket: memory, KiB"


class Sizes:
    def __init__(self, rows: Sequence[Measured]) -> None:
        self.medians = {figure: row.median(figure, BELFRY) or 0.0
                        for row in rows for figure, systems in row.figures.items() if BELFRY in systems}
        self.clusters = [int(figure.split()[-2]) for figure in self.medians if figure.startswith(ACTION)]
        self.is_measured = bool(self.clusters) and SOCKET_CPU in self.medians

    def _of(self, figure: str, nodes: int) -> float:
        return self.medians[f"{figure} @ {nodes} nodes"]

    def cores(self, online: float, nodes: int) -> float:
        """Of each node. The busiest one decides."""
        busy_us = online / ACTION_EVERY_S * self._of(ACTION, nodes) + online / nodes * self.medians[SOCKET_CPU]
        return (busy_us / 1e6 + self._of(IDLE, nodes) / 100) / UTILISATION

    def lines(self) -> list[list[str]]:
        """A table, with its head."""
        online = [users * ONLINE_SHARE for users in USERS]
        lines = {"users": list(map(float, USERS)), "online at the peak": online,
                 "actions a second": [count / ACTION_EVERY_S for count in online]}
        for nodes in self.clusters:
            lines[f"{nodes} nodes: cores of each"] = [max(round(self.cores(count, nodes), 1), 0.1) for count in online]
            lines[f"{nodes} nodes: memory of each for its sockets, MiB"] = [
                count / nodes * self.medians[SOCKET_MEMORY] / 1024 for count in online]
        return [[name, *map(two_digits, values)] for name, values in lines.items()]

    def explanation(self) -> str:
        costs = " ".join(f"With {nodes} nodes, an action takes {two_digits(self._of(ACTION, nodes))} µs at the busiest "
                         f"one, and an idle node {two_digits(self._of(IDLE, nodes))} % of a core."
                         for nodes in self.clusters)
        return (f"**This table is calculated.** It assumes that {100 * ONLINE_SHARE:g} % of the users are online, that "
                f"each of these acts every {ACTION_EVERY_S} s, and that the cores are {100 * UTILISATION:g} % busy. "
                f"Its inputs are measured. {costs} An idle socket takes {two_digits(self.medians[SOCKET_CPU])} µs a "
                f"second and {two_digits(self.medians[SOCKET_MEMORY])} KiB.")
