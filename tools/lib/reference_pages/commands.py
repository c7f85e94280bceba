"""Builds the page of commands from `belfry help`, and prints only once what several commands share."""
import collections
import dataclasses
import re
import textwrap
from pathlib import Path

from interface.commands import LISTED, help_text
from reference_pages.prose import code_block, page


@dataclasses.dataclass
class Command:
    usage: str
    summary: str
    details: list[str]  # lines, as are the options
    aliases: list[str]
    options: list[str]
    example: str


def parse(text: str) -> Command:
    text, example = text.strip().removeprefix("usage: belfry ").split("\n\nexample:\n  ")
    text, _, options = text.partition("\n\noptions:\n")
    usage, summary, *lines = text.replace(" [OPTION]...", "").splitlines()
    aliases = [line for line in lines if line.startswith("  Alias: ")]
    return Command(usage, summary, [line for line in lines if line not in aliases], aliases, options.splitlines(),
                   example)


def shows_syntax(example: str) -> bool:
    """Whether an example has quoting, settings or lists, and so says more than the usage."""
    return re.search(r"['=,>]|\w:\w| -- ", example) is not None


def entry(command: Command, shared_options: list[str], same_details: str | None) -> str:
    """`same_details` names an earlier command that has this one's details."""
    lines = [command.usage, command.summary]
    lines += [f"  See {same_details}."] if same_details else command.details
    lines += command.aliases
    lines += [line for line in command.options if line not in shared_options]
    if shared := [line.split()[0] for line in command.options if line in shared_options]:
        lines.append("  " + ", ".join(shared))
    if shows_syntax(command.example):
        lines.append(f"  $ {command.example}")
    return "\n".join(lines)


def take_shared_arguments(commands: list[Command]) -> list[str]:
    """Removes and returns the lines like "NODE is ..." that three or more commands have."""
    uses = collections.Counter(line for command in commands for line in command.details)
    shared = [line for line, count in uses.items() if count >= 3 and re.fullmatch(r"  [A-Z]+ is .*\.", line)]
    for command in commands:
        command.details = [line for line in command.details if line not in shared]
    return [line.strip() for line in shared]


def commands_page(binary: Path) -> str:
    overview, *texts = re.split(r"^(?=usage: belfry [a-z])", help_text(binary, ["help"]), flags=re.M)
    if not texts:
        raise RuntimeError("`belfry help` describes no command")
    commands = {re.findall(r"belfry((?: [a-z][a-z-]*)+)", text)[0].strip(): parse(text) for text in texts}
    uses = collections.Counter(line for command in commands.values() for line in command.options)
    shared = [line for line, count in uses.items() if count > 1 and line.startswith("  -")]
    shared_arguments = take_shared_arguments(list(commands.values()))
    first_with: dict[tuple[str, ...], str] = {}
    entries = {}
    for name, command in commands.items():
        entries[name] = entry(command, shared, first_with.get(tuple(command.details)))
        if command.details:
            first_with.setdefault(tuple(command.details), name)
    _, ungrouped, *groups, notes, options = overview.strip().split("\n\n")
    blocks = [code_block("\n\n".join([textwrap.dedent(ungrouped), notes, *shared_arguments, options,
                                      "\n".join(["Shared options, which the commands below only name:", *shared])]))]
    for group in groups:
        if listed := [entries.pop(name) for name in LISTED.findall(group) if name in entries]:
            blocks += [f"## {group.partition(':')[0]}", code_block("\n\n".join(listed))]
    if entries:
        raise RuntimeError(f"`belfry help` has no heading for {', '.join(entries)}")
    return page("Commands",
                "The subcommands of `belfry`: see [command line](../operations/command-line.md). The flags of "
                "`belfry serve` are in [settings](settings.md).", *blocks)
