"""Reads commands, their flags and their environment variables from a binary's help texts."""
import re
import subprocess
from pathlib import Path

from interface.facts import Fact

TIMEOUT_S = 60
LISTED = re.compile(r"^  ([a-z][a-z-]*(?: [a-z][a-z-]*)?)(?: [A-Z\[]|  |$)", re.M)
USAGE = re.compile(r"^(?:usage:| {6}) belfry .*", re.M)
OPTION = re.compile(r"^  (--?[a-z][a-z0-9-]*) (.*)", re.M)
CONTINUATION = re.compile(r"\n {20,}")


def output(binary: Path, words: list[str]) -> str:
    """Commands of 173472af answer --help with their usage on stderr, so both streams count."""
    return subprocess.run([binary, *words], stdin=subprocess.DEVNULL, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=TIMEOUT_S).stdout


def help_text(binary: Path, words: list[str]) -> str:
    """Returns the complete help of a command, in any release, with each option on one line."""
    text = output(binary, [*words, "--help"])
    if "--help-all" not in text:
        return text
    return CONTINUATION.sub(" ", output(binary, [*words, "--help-all"]))


def command_facts(binary: Path) -> set[Fact]:
    """Only usage lines and option lists count: a flag that an example or a sentence mentions may be gone."""
    facts = set()
    for command in LISTED.findall(help_text(binary, [])):
        subject = f"command {command}"
        text = help_text(binary, command.split())
        facts.add(Fact(subject))
        for usage in USAGE.findall(text):
            facts |= {Fact(subject, f"flag {flag}") for flag in re.findall(r"[ \[](--?[a-z][a-z0-9-]*)", usage)}
        for flag, explanation in OPTION.findall(text):
            facts.add(Fact(subject, f"flag {flag}"))
            facts |= {Fact(subject, f"variable {name}") for name in re.findall(r"also ([A-Z_]{4,})", explanation)}
    return facts
