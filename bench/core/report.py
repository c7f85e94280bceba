"""Renders results as Markdown tables, and as a page with plots."""
import html
import statistics
from collections.abc import Iterable, Sequence

from core import chart
from core.results import BASELINE, BELFRY, Measured, short
from core.sizes import Sizes
from core.targets import Judged, is_comparable, is_rate, judge

COLUMN = " @ "
LEVEL_MAX = 1.15  # a smaller lead is within the noise
EXACT_MAX = 100  # a larger lead rests on a few samples, or on the length of the run


def cell(values: Sequence[float] | None, spread: Sequence[float] = ()) -> str:
    """The median, with the range of `spread`, or else of the values."""
    if not values:
        return ""
    least, most = min(spread or values), max(spread or values)
    extremes = f" ({short(least)}–{short(most)})" if least < most else ""
    return short(statistics.median(values)) + extremes


def table(head: Sequence[str], lines: Sequence[Sequence[str]]) -> str:
    """Leaves out the columns that are empty."""
    filled = [i for i in range(len(head)) if any(line[i] for line in lines)]
    return "\n".join("| " + " | ".join(line[i] for i in filled) + " |"
                     for line in [head, ["---"] * len(head), *lines]) if lines else ""


def unique(names: Iterable[str]) -> list[str]:
    return list(dict.fromkeys(names))


def title(system: str, rows: Sequence[Measured]) -> str:
    """A baseline goes by its release."""
    if system != BASELINE:
        return system
    return "belfry " + " or ".join(unique(row.versions[system].split()[0] for row in rows if system in row.versions))


def settings(rows: Sequence[Measured]) -> str:
    """Names the last day for each machine."""
    return "; ".join({row.conditions: row.setting for row in sorted(rows, key=lambda row: row.setting)}.values())


def steal(rows: Sequence[Measured]) -> str:
    return f"with at most {max((row.steal_percent for row in rows), default=0):.1f} % steal time in a row"


def caption(rows: Sequence[Measured]) -> str:
    versions = unique(f"{'belfry' if system == BASELINE else system} {version}".strip() for row in rows
                      for system, version in row.versions.items())
    return f"Measured on {settings(rows)}, {steal(rows)}: {', '.join(versions)}."


def rounds(row: Measured) -> str:
    """Names the systems only where they differ from the first."""
    names: dict[str, list[str]] = {}
    for system, seconds in row.seconds.items():
        names.setdefault(str(row.rounds(system)) + (f" × {seconds} s" if seconds else ""), []).append(system)
    return "; ".join(f"{', '.join(systems)} {text}" if i else text for i, (text, systems) in enumerate(names.items()))


def factor(lead: float) -> str:
    return f"over {EXACT_MAX}×" if lead > EXACT_MAX else f"{lead:.1f}×"


def standing(row: Measured, figure: str) -> str:
    """Says how belfry compares with each peer."""
    own, parts = row.median(figure, BELFRY), []
    for system in (system for system in row.figures[figure] if is_comparable(row, figure, system)):
        if system not in (BELFRY, BASELINE) and own and (other := row.median(figure, system)):
            lead = own / other if is_rate(figure) else other / own
            if lead > LEVEL_MAX:
                parts.append(f"{factor(lead)} ahead of {system}")
            elif 1 / lead > LEVEL_MAX:
                parts.append(f"**{factor(1 / lead)} behind {system}**")
            else:
                parts.append(f"level with {system}")
    return ", ".join(parts)


def systems_table(rows: Sequence[Measured]) -> str:
    """A line for each figure, and a column for each system."""
    systems, lines = unique(system for row in rows for system in row.versions), []
    for row in rows:
        for i, figure in enumerate(figure for figure in row.figures if COLUMN not in figure):
            lines.append([figure,
                          *(cell(row.figures[figure].get(system), row.spread(figure, system)) for system in systems),
                          standing(row, figure), "" if i else rounds(row)])
    return table(["", *(title(system, rows) for system in systems), "belfry is", "rounds"], lines)


def columns_table(row: Measured) -> str:
    """The figures that name their column, with a line for each system, and one for the ratio to a baseline."""
    def cells(figure: str) -> list[str]:
        return [*(cell(row.figures.get(figure, {}).get(system)) for system in row.versions),
                cell(row.ratios(figure, BASELINE)) if row.rounds(BELFRY) > 1 else ""]
    titles = [*(title(system, [row]) if len(row.versions) > 1 else "" for system in row.versions), "ratio of pairs"]
    names = [figure.split(COLUMN) for figure in row.figures if COLUMN in figure]
    columns = unique(column for _, column in names)
    lines = [[line, *own] for line in unique(line for line, _ in names)
             for own in zip(titles, *(cells(line + COLUMN + column) for column in columns))]
    return table([f"rounds: {rounds(row)}", "", *columns], [line for line in lines if any(line[2:])])


def setups_table(rows: Sequence[Measured]) -> str:
    """A line for each system of a comparison."""
    lines = {(system, row.versions[system], *setup): None
             for row in rows for system, setup in row.setups.items() if system != BASELINE}
    return table(["system", "version", "protocol", "durability", "timeouts"], list(lines)) if len(lines) > 1 else ""


def shortfalls(rows: Sequence[Measured]) -> str:
    """States each once. Of those in the form "STATEMENT: CASE", it lists the cases after their statement."""
    cases: dict[str, list[str]] = {}
    for shortfall in unique(shortfall for row in rows for shortfall in row.shortfalls):
        statement, _, case = shortfall.partition(": ")
        cases.setdefault(statement, []).append(case)
    return " ".join(f"{statement} ({'; '.join(own)})." if any(own) else statement for statement, own in cases.items())


def figures(rows: Sequence[Measured]) -> list[str]:
    """The paragraphs for one workload."""
    failures = ["FAILED: " + failure.split("\n")[0] for row in rows for failure in row.failures]
    has_ratios = any(" over " in figure for row in rows for figure in row.figures)
    ratios = 'A figure with "over" is the median of the rounds\' own ratios.' if has_ratios else ""
    return list(filter(None, [systems_table(rows), *map(columns_table, rows), setups_table(rows), ratios,
                              shortfalls(rows), *failures]))


def target_line(judged: Judged) -> list[str]:
    def bound(value: float | None) -> str:
        if value is None:
            return ""
        return f"{'≥' if judged.is_lower_bound else '≤'} {value:g}: {'met' if judged.reaches(value) else '**missed**'}"
    over = title(judged.target.over, [judged.row]) if judged.target.over else ""
    return [judged.figure.replace(COLUMN, ", "), over, f"{judged.value:.3g}", bound(judged.target.floor),
            bound(judged.target.goal)]


def targets(rows: Sequence[Measured]) -> str:
    return table(["target", "divided by", "measured", "floor", "goal"], list(map(target_line, judge(rows))))


def sizes(rows: Sequence[Measured]) -> list[str]:
    """The paragraphs on what a number of users needs, if the rows have the figures for them."""
    calculated = Sizes(rows)
    if not calculated.is_measured:
        return []
    head, *lines = calculated.lines()
    return [table(head, lines), calculated.explanation()]


def by_workload(rows: Sequence[Measured]) -> dict[str, list[Measured]]:
    return {name: [row for row in rows if row.workload == name] for name in unique(row.workload for row in rows)}


def markdown(rows: Sequence[Measured]) -> str:
    parts = [part for name, own in by_workload(rows).items() for part in (f"## {name}", caption(own), *figures(own))]
    if calculated := sizes(rows):
        parts += ["## Sizes", *calculated]
    if judged := targets(rows):
        parts += ["## Targets", judged]
    return "\n\n".join(parts) + "\n"


def page(rows: Sequence[Measured]) -> str:
    compared = {figure: systems for row in rows for figure, systems in row.figures.items() if len(systems) > 1}
    return ('<!doctype html><html lang="en"><meta charset="utf-8"><title>bench/run</title><style>'
            "body{font:13px system-ui}pre{overflow:auto}</style>"
            f"{chart.svg(compared)}<pre>{html.escape(markdown(rows))}</pre></html>\n")
