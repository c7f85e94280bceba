"""A release's backup with a tombstone restores without the deleted file, and with the other one."""
import json
import shutil
from pathlib import Path

import pytest
from chains import Place
from harness.cli import operate
from harness.client import ok
from releases import fixture_folders


@pytest.mark.parametrize("folder", fixture_folders("tombstones"), ids=lambda folder: folder.name)
def test_a_releases_tombstone_deletes_its_file(folder, tmp_path):
    shutil.unpack_archive(folder / "files.tar.xz", tmp_path)
    files = json.loads((folder / "recorded.json").read_text())
    with Place(tmp_path, str(tmp_path / "backup")).restored() as node:
        session = ok(node.client().post("/v1/auth/login", {"login": "ada", "password": "correct horse"}))
        user = node.client(session["access_token"])
        assert len(user.get("/v1/files/" + files["kept"]).body) == 1 << 18
        assert user.get("/v1/files/" + files["deleted"]).status == 404
        assert not Path(node.data, "files", files["deleted"]).exists()
        node.stop()
        assert operate(node, "verify", "--invariants").startswith("whole\n")
