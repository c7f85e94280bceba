"""The console's sources are in folders, and node/console/embed serves them from one."""
import subprocess
import sys

import pytest
from harness.settings import ROOT

pytestmark = pytest.mark.release
FILES = {"libraries/preact.js": "", "web/offline/shell.js": "{names}", "web/ui/parts.js": ""}


def embed(folder, files):
    for name, text in (FILES | files).items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return subprocess.run([sys.executable, ROOT / "node/console/embed", "files.c", "web", "libraries"], cwd=folder,
                          capture_output=True, text=True)


def test_urls_and_imports_have_no_folders(tmp_path):
    done = embed(tmp_path, {"web/chat/view.js": 'import { html } from "../preact.js"; import("../ui/parts.js")'})
    assert done.returncode == 0, done.stderr
    embedded = (tmp_path / "files.c").read_text().replace("\\042", '"')
    assert 'import { html } from "./preact.js"; import("./parts.js")' in embedded
    assert '"parts.js preact.js shell.js view.js"' in embedded


@pytest.mark.parametrize("name, text, error", [
    ("web/chat/parts.js", "", "web/ui/parts.js and web/chat/parts.js would have the same URL"),
    ("web/chat/view.js", 'import "./parts.js"', "web/chat/view.js imports ./parts.js, which does not exist"),
    ("web/main.js", 'import("./gone.js")', "web/main.js imports ./gone.js, which does not exist"),
], ids=["same name", "wrong folder", "no file"])
def test_a_mistake_fails_the_build(tmp_path, name, text, error):
    done = embed(tmp_path, {name: text})
    assert done.returncode == 1 and error in done.stderr
