"""Writes one build's results into the documentation, between the lines `<!-- bench/run NAME -->` and `<!-- end -->`.

NAME is a workload, `machine`, `headline`, `summary`, or `others` for the workloads that have no block of their own.
Baselines and targets stay in the report.
"""
import dataclasses
import re
import textwrap
from collections.abc import Iterator, Mapping, Sequence

from core import Failed, chart, report
from core.belfry import DATED_ACCOUNTS
from core.results import BASELINE, BELFRY, Measured

PAGES, CHART = ("README.md", "docs/performance.md"), "docs/comparison.svg"
SIZES_PAGE, SIZES_ROWS = "docs/operations/scaling.md", ("users", "idle_sockets")
BLOCK = re.compile(r"^(<!-- bench/run (\w+) -->\n).*?^(<!-- end -->)$", re.M | re.S)
COLUMNS = 120
# The README's figures are what a plain HTTP client gets, without leader hints. The summary adds further ones.
HEADLINE = ("reminders created with a date and a key/s", "linearizable reads/s",
            "JSON objects of 200 bytes published with a key/s", "JSON objects of 64 KiB published with a key/s",
            "delivery latency at 500/s: p50, ms", "delivery latency at 500/s: p99, ms",
            "failover pause with a frozen node, ms", "one node, 1 client: writes/s")
SUMMARY = ("durable writes/s", "durable writes of a single node/s", "messages published by 100/s",
           "messages received by 100/s", "GETs/s", "JavaScript, concurrency 1: jobs/s",
           "JavaScript, concurrency 100: jobs/s")
# What these tables say under them, if they have the figure.
NOTES = {HEADLINE[0]: f"The reminders have random dates, and go to {DATED_ACCOUNTS:,} accounts. A key is an "
                      "`Idempotency-Key`, as the official clients send it: PostgreSQL gets a unique column for it, "
                      "NATS a message id, and RabbitMQ nothing."}


def without_baseline(row: Measured) -> Measured:
    row = Measured(**dataclasses.asdict(row))
    for by_system in row.versions, row.setups, row.seconds, *row.figures.values():
        assert isinstance(by_system, dict)
        by_system.pop(BASELINE, None)
    row.figures = {figure: systems for figure, systems in row.figures.items() if systems}
    row.failures = [failure for failure in row.failures if not failure.partition(":")[0].endswith(", " + BASELINE)]
    return row


def objections(rows: Mapping[str, Measured]) -> Iterator[str]:
    def mixed(subject: str, values: Mapping[str, str]) -> Iterator[str]:
        if len(set(values.values())) > 1:
            yield f"{subject}: " + "; ".join(f"{value} in {', '.join(name for name in values if values[name] == value)}"
                                             for value in report.unique(values.values()))
    for name, row in rows.items():
        yield from ("a round failed: " + failure.split("\n")[0] for failure in row.failures)
        if not row.rounds(BELFRY):
            yield f"{name} has no figures of belfry"
        elif not re.search(r"\([0-9a-f]+\)$", row.versions[BELFRY]):
            yield f"belfry {row.versions[BELFRY]} is not a clean build of a commit"
        if not row.failures and len({(row.rounds(system), seconds) for system, seconds in row.seconds.items()}) > 1:
            yield f"the systems of {name} had different rounds: {report.rounds(row)}"
    for system in report.unique(system for row in rows.values() for system in row.versions):
        yield from mixed(f"several builds of {system}",
                         {name: row.versions[system] for name, row in rows.items() if system in row.versions})
    yield from mixed("several machines or conditions", {name: row.conditions for name, row in rows.items()})


def rounded(row: Measured) -> Measured:
    """A single round does not justify a third digit."""
    if row.rounds(BELFRY) > 1:
        return row
    return dataclasses.replace(row, figures={
        figure: {system: [float(f"{value:.2g}") for value in values] for system, values in systems.items()}
        for figure, systems in row.figures.items()})


def workload_block(rows: Sequence[Measured]) -> list[str]:
    commands = " and ".join(f"`{command}`" for command in report.unique(row.command for row in rows))
    plots = [f"![The results of bench/run {row.workload}]({row.workload}.svg)" for row in rows if row.plot]
    return [f"Command: {commands}.", *report.figures(list(map(rounded, rows))), *plots]


def rows_of(figures: Sequence[str], rows: Sequence[Measured]) -> dict[str, Measured]:
    return {figure: row for figure in figures for row in rows if figure in row.figures}


def standings(found: Mapping[str, Measured]) -> list[str]:
    lines = [[figure, report.cell(row.figures[figure][BELFRY], False), report.standing(row, figure)]
             for figure, row in found.items()]
    return [report.table(["", "belfry", "belfry is"], lines), *(NOTES[figure] for figure in found if figure in NOTES)]


def headline(found: Mapping[str, Measured]) -> list[str]:
    return [*standings(found), f"![The same figures, with the other systems']({CHART})",
            "Bars are medians, and lines show the range of the rounds. " + report.caption(list(found.values()))]


def refuse(problems: Sequence[str]) -> None:
    if problems:
        raise Failed("nothing is published, because\n" + "\n".join("- " + problem for problem in problems))


def filled(page: str, blocks: Mapping[str, Sequence[str]]) -> str:
    def replace(block: re.Match[str]) -> str:
        parts = [part if part.startswith("|") else textwrap.fill(part, COLUMNS, break_on_hyphens=False)
                 for part in blocks[block[2]]]
        return block[1] + "\n" + "\n\n".join([*parts, block[3]])
    return BLOCK.sub(replace, page)


def sizes_page(page: str, results: Mapping[str, Measured]) -> str:
    """Its block `sizes` names its own build, so it needs no other results."""
    named = {name: without_baseline(row) for name, row in results.items() if name in SIZES_ROWS}
    refuse([*objections(named), *(f"the row {name} is not measured" for name in SIZES_ROWS if name not in named)])
    rows = list(named.values())
    commands = " and ".join(f"`{row.command} --rows {name}`" for name, row in named.items())
    return filled(page, {"sizes": [*report.sizes(rows), f"{report.caption(rows)} Commands: {commands}."]})


def files(pages: Mapping[str, str], results: Mapping[str, Measured]) -> dict[str, str]:
    """Takes the pages by path, and returns them rewritten, with their images."""
    named = {name: without_baseline(row) for name, row in results.items()}
    rows = list(named.values())
    workloads = report.by_workload(rows)
    found = rows_of(HEADLINE, rows)
    placed = [block[2] for text in pages.values() for block in BLOCK.finditer(text)]
    problems = report.unique(objections(named))
    problems += [f"the block {name} would keep older figures: measure it, or remove it from the page" for name in placed
                 if name not in (*workloads, "machine", "others", "headline", "summary")]
    problems += [f"the headline lacks a comparison of {figure}" for figure in HEADLINE
                 if "headline" in placed and not (figure in found and report.standing(found[figure], figure))]
    refuse(problems)
    blocks = {name: workload_block(own) for name, own in workloads.items()}
    blocks["others"] = [part for name in workloads if name not in placed
                        for part in (f"## `bench/run {name}`", *blocks[name])]
    blocks["headline"] = headline(found)
    blocks["summary"] = standings(found | rows_of(SUMMARY, rows))
    blocks["machine"] = [f"All figures are of belfry {rows[0].versions[BELFRY]}, measured on {report.settings(rows)}."]
    images = {f"docs/{row.workload}.svg": row.plot for row in rows if row.plot}
    if found:
        images[CHART] = chart.svg({figure: row.figures[figure] for figure, row in found.items()})
    return {path: filled(text, blocks) for path, text in pages.items()} | images
