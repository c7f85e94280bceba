"""The generated pages of docs/reference/ match the binary and the alert rules.

Generating http-exceptions.md tries the rules of http-api.md on every operation.
"""
import difflib
import re
from pathlib import Path

import pytest

from belfry import BINARY
from interface.commands import help_text
from reference_pages import alerts, commands, errors, pages

pytestmark = pytest.mark.release

FOLDER = Path(__file__).resolve().parents[3] / "docs/reference"


@pytest.mark.needs("gdb")
@pytest.mark.generated
def test_the_generated_pages_are_current():
    stale = [line for name, text in pages.generate(Path(BINARY).resolve()).items()
             for line in difflib.unified_diff((FOLDER / name).read_text("utf-8").splitlines(), text.splitlines(),
                                              name, "the binary", n=0, lineterm="")]
    assert not stale, "docs/reference is stale: run tools/generate and commit the result\n" + "\n".join(stale)


def test_an_error_without_advice_is_refused():
    with pytest.raises(RuntimeError, match="what to do about the error brand_new"):
        errors.entry("409", "brand_new", "0", "A title", "")


def test_an_alert_without_a_runbook_is_refused():
    with pytest.raises(RuntimeError, match="BelfryBrandNew has no runbook"):
        alerts.runbook({"alert": "BelfryBrandNew", "annotations": {"description": "Check it."}})


def test_a_setting_shows_its_default_and_escapes_markup():
    entry = pages.setting("--origins", "   A[,B] or * (see --other) (none) *", {"origins": "none"})
    assert entry == "- **`--origins`** `A[,B]` or `*` (see `--other`). Default: `none`. Reloadable."


def test_the_page_of_commands_keeps_every_explanation_and_option():
    binary = Path(BINARY).resolve()
    shown = " ".join(commands.commands_page(binary).split())
    for text in re.split(r"^usage: belfry (?=[a-z])", help_text(binary, ["help"]), flags=re.M)[1:]:
        for line in re.findall(r"^  .*", text.split("\nexample:")[0], re.M):
            assert " ".join(line.split()) in shown


def test_the_pages_that_alerts_and_sources_name_exist():
    root = FOLDER.parents[1]
    # Operators keep the alert rules of earlier releases.
    named = {f"docs/operations/{name}.md" for name in ("corruption", "replacing-nodes", "scrub")}
    for folder in "actors", "cluster", "node", "storage", "tools/packaging":
        for path in filter(Path.is_file, (root / folder).rglob("*")):
            named.update(re.findall(r"\bdocs/[\w/-]+\.md", path.read_text(errors="replace")))
    assert not [page for page in named if not (root / page).exists()]
