"""The generated pages of docs/reference/ match the binary."""
import difflib
from pathlib import Path

import pytest

from belfry import BINARY
from reference_pages import errors, pages

pytestmark = pytest.mark.release

FOLDER = Path(__file__).resolve().parents[3] / "docs/reference"


@pytest.mark.needs("gdb")
def test_the_generated_pages_are_current():
    stale = [line for name, text in pages.generate(Path(BINARY).resolve()).items()
             for line in difflib.unified_diff((FOLDER / name).read_text("utf-8").splitlines(), text.splitlines(),
                                              name, "the binary", n=0, lineterm="")]
    assert not stale, "docs/reference is stale: run tools/reference and commit the result\n" + "\n".join(stale)


def test_an_error_without_advice_is_refused():
    with pytest.raises(RuntimeError, match="what to do about the error brand_new"):
        errors.entry("409", "brand_new", "0", "A title", "")


def test_a_setting_shows_its_default_and_escapes_markup():
    entry = pages.setting("--origins", "   A[,B] or * (see --other) (none) *", {"origins": "none"})
    assert entry == "- **`--origins`** `A[,B]` or `*` (see `--other`). Default: `none`. Reloadable."
