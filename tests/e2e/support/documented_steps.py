"""Finds the shell blocks of the manual's pages, so that tests run the steps that operators read."""
import re
from pathlib import Path

PAGES = Path(__file__).resolve().parents[3] / "docs/operations"


def steps(page: str, *words: str) -> str:
    """The one shell block that contains all the words, with continued lines joined."""
    text = re.sub(r"\\\n *", "", (PAGES / page).read_text())
    blocks: list[str] = re.findall(r"^```sh\n(.*?)^```$", text, re.M | re.S)
    found = [block for block in blocks if all(word in block for word in words)]
    assert len(found) == 1, f"{page} has {len(found)} shell blocks with {words}"
    return found[0]
