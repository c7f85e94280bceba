"""Builds the page of commands from `belfry help`, and prints only once what several commands share."""
import collections
import dataclasses
import re
import textwrap
from pathlib import Path

from interface.commands import LISTED, help_text
from reference_pages.prose import code_block, page

INTRODUCTION = """\
## Reach a node

On a node's machine, commands use the socket `DIR/belfry.sock` (`--data DIR` or
`BELFRY_DATA`). Whoever can open it is an administrator.

Without these, DIR is `./belfry-data` if that exists, and otherwise `data` of `/etc/belfry/belfry.conf`. So
`sudo belfry nodes` and `belfry backup` find the packaged service. `serve`, `restore`, `recover`, `migrate` and `verify`
never look there.

From another machine, sign in:

```sh
export BELFRY_URL=https://belfry.example.org     # add --ca-file for a private certificate authority
belfry login ada
belfry nodes
belfry api GET '/v1/topics?limit=3'              # any API call
```

The session is sent only to the URL that issued it.

## Options and output

- `--help-all` also shows the rare commands and settings.
- Durations and sizes take [units](../operations/configuration.md#units).
- `-o json` prints JSON, and lists as `{"items": [...]}`; `topics receive` prints a plain array. Tables are cut to a
  terminal's width, but not in a pipe.
- A message's JSON body is printed as it was published. Tables show a string without its quotation marks, and with
  blanks for control characters; `-o json` escapes them. `topics receive` cuts nothing off, and acknowledges only what
  it could print.
- `belfry groups`, `peek` and `redrive` keep a fixed output for scripts, with errors as JSON on standard error."""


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
                "This page lists the subcommands of `belfry`. The flags of `belfry serve` are in "
                "[settings](settings.md).", INTRODUCTION, *blocks)
