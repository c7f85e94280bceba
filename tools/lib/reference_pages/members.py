"""Fills the tables of settings in hand-written pages, from the texts that /openapi.json has too."""
import functools
import re
import runpy
from pathlib import Path
from typing import NamedTuple

from reference_pages.prose import table

ROOT = Path(__file__).resolve().parents[3]
DESCRIPTIONS = ROOT / "node/api/descriptions"
MARKED_TABLE = re.compile(r"^(<!-- tools/reference writes this table from \[(\w+)\] .*-->\n\n)(?:\|.*\n)+", re.M)


class Member(NamedTuple):
    meaning: str  # Markdown, whose links are relative to docs/reference/
    default: str  # empty if it has none


@functools.cache
def members(schema: str) -> dict[str, Member]:
    read_texts = runpy.run_path(str(DESCRIPTIONS / "embed"))["read_texts"]
    texts = read_texts([DESCRIPTIONS / "queue_members.ini", *ROOT.glob("actors/*/limits.h")])[schema]
    names = [key.removeprefix("member.") for key in texts if key.startswith("member.")]
    return {name: Member(texts[f"member.{name}"], texts.get(f"default.{name}", "")) for name in names}


def filled(marked: re.Match[str]) -> str:
    rows = [[f"`{name}`", member.default, member.meaning] for name, member in members(marked[2]).items()]
    return marked[1] + table(["name", "default", "meaning"], rows) + "\n"


def pages_with_tables() -> dict[str, str]:
    """Returns the text of each page that has a marked table, by its file name."""
    pages = {path.name: path.read_text("utf-8") for path in sorted((ROOT / "docs/reference").glob("*.md"))}
    return {name: MARKED_TABLE.sub(filled, text) for name, text in pages.items() if MARKED_TABLE.search(text)}
