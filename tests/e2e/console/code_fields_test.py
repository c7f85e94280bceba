"""The console's fields for a second factor, in all of its sources."""
import re

from harness.settings import ROOT


def test_a_field_that_takes_recovery_codes_has_a_keyboard_with_letters():
    fields = [(path.name, field) for path in (ROOT / "node/console/web").rglob("*.js")
              for field in re.findall(r"<\$\{Field\}.*?/>", path.read_text(), re.S) if 'say("codeHint")' in field]
    assert len(fields) >= 4
    assert [file for file, field in fields if "inputmode" in field] == []
