"""The figures of a run, as tables in Markdown."""
import collections
import statistics
from collections.abc import Sequence

from scale.load import Load

BASE_NODES = 3
PLOTTED_BYTES = "state and files"
Key = tuple[int, int, str]  # the binary's index, the number of nodes, and a workload or a way to count bytes


def short(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def spread(values: Sequence[float]) -> str:
    """The median, and the range of several rounds."""
    extremes = f" ({short(min(values))} to {short(max(values))})" if len(values) > 1 else ""
    return short(statistics.median(values)) + extremes


def table(title: str, head: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    if not rows:
        return ""
    widths = [max(map(len, column)) for column in zip(head, *rows)]
    lines = ["| " + " | ".join(map(str.ljust, row, widths)) + " |" for row in (head, ["-" * w for w in widths], *rows)]
    return title + "\n\n" + "\n".join(lines)


class Report:
    def __init__(self, heading: str, binaries: Sequence[str], share: float) -> None:
        self.heading, self.binaries, self.share = heading, binaries, share
        self.loads: dict[Key, list[Load]] = collections.defaultdict(list)
        self.throttled: dict[Key, list[Load]] = collections.defaultdict(list)
        self.stored: dict[Key, list[int]] = collections.defaultdict(list)

    def costs(self, key: Key) -> list[float]:
        """Of the busiest node in each round: microseconds for a request, or MiB."""
        return [load.busiest_us for load in self.loads.get(key, [])] + [n / 2**20 for n in self.stored.get(key, [])]

    def ratio(self, key: Key) -> float | None:
        """The cost against that of three nodes."""
        base = self.costs((key[0], BASE_NODES, key[2]))
        return statistics.median(self.costs(key)) / statistics.median(base) if base else None

    def ratio_cells(self, key: Key) -> list[str]:
        ratio = self.ratio(key)
        return [f"{ratio:.3f}", f"{1 / ratio:.2f}"] if ratio else ["-", "-"]

    def keys(self, figures: Sequence[Key], binary: int) -> list[Key]:
        names = [name for _, _, name in figures]
        return sorted((key for key in figures if key[0] == binary), key=lambda key: (names.index(key[2]), key[1]))

    def cpu_table(self, binary: int) -> str:
        rows = [[key[2], str(key[1]), spread(self.costs(key)), *self.ratio_cells(key),
                 short(statistics.median(load.total_us for load in self.loads[key])),
                 short(statistics.median(load.rate for load in self.loads[key])),
                 str(sum(load.elections for load in self.loads[key]))] for key in self.keys(list(self.loads), binary)]
        return table("CPU time per request. Capacity is the inverse of the busiest node's.",
                     ["workload", "nodes", "busiest node, µs", "against 3 nodes", "capacity", "all nodes, µs",
                      "requests/s here", "new leaders"], rows)

    def bytes_table(self, binary: int) -> str:
        rows = [[key[2], str(key[1]), spread(self.costs(key)), *self.ratio_cells(key)]
                for key in self.keys(list(self.stored), binary)]
        return table("Stored bytes after the same data set. Rows: the state file's pages in use. State: its allocated "
                     "blocks, with free pages.\nDirectory: all allocated blocks, with the log and its preallocation.",
                     ["counted", "nodes", "busiest node, MiB", "against 3 nodes", "capacity"], rows)

    def quota_table(self, binary: int) -> str:
        rows = []
        for key in self.keys(list(self.throttled), binary):
            loads, base = self.throttled[key], self.throttled.get((binary, BASE_NODES, key[2]))
            rate = statistics.median(load.rate for load in loads)
            used = statistics.median(max(load.cpu_seconds) / load.seconds for load in loads) / self.share
            rows.append([key[2], str(key[1]), spread([load.rate for load in loads]),
                         short(1e6 * self.share / statistics.median(self.costs(key))),
                         f"{rate / statistics.median(load.rate for load in base):.2f}" if base else "-",
                         self.ratio_cells(key)[1], spread([load.busiest_us for load in loads]), f"{used:.0%}"])
        return table(f"Throughput with {self.share:g} of a core for each node, and what the CPU times above predict.",
                     ["workload", "nodes", "requests/s", "predicted", "against 3 nodes", "predicted",
                      "busiest node, µs", "its quota used"], rows)

    def comparison_table(self) -> str:
        rows = []
        for key in self.keys(list(self.loads), 1):
            first = (0, key[1], key[2])
            pairs = list(zip(self.loads.get(first, []), self.loads[key]))
            if not pairs:
                continue
            rows.append([key[2], str(key[1]), spread(self.costs(first)), spread(self.costs(key)),
                         f"{statistics.median(b.busiest_us / a.busiest_us for a, b in pairs):.3f}",
                         f"{statistics.median(b.total_us / a.total_us for a, b in pairs):.3f}"])
        return table("The second binary against the first: the median of the rounds' ratios of CPU time per request.",
                     ["workload", "nodes", "first, µs", "second, µs", "busiest node", "all nodes"], rows)

    def failures(self) -> list[str]:
        return [f"FAILED: {failed} requests of {work} at {nodes} nodes of {self.binaries[binary]}"
                for figures in (self.loads, self.throttled) for (binary, nodes, work), loads in figures.items()
                if (failed := sum(load.failed for load in loads))]

    def text(self) -> str:
        parts = [self.heading]
        for i, binary in enumerate(self.binaries):
            parts += [f"## {binary}", self.cpu_table(i), self.bytes_table(i), self.quota_table(i)]
        return "\n\n".join(filter(None, [*parts, self.comparison_table(), *self.failures()])) + "\n"

    def curves(self) -> dict[str, list[tuple[int, float]]]:
        """Capacity against nodes, of the last binary. Empty if three nodes were not measured."""
        curves = collections.defaultdict(list)
        for key in self.keys([*self.loads, *(key for key in self.stored if key[2] == PLOTTED_BYTES)],
                             len(self.binaries) - 1):
            if ratio := self.ratio(key):
                curves["bytes" if key[2] == PLOTTED_BYTES else key[2]].append((key[1], 1 / ratio))
        return curves
