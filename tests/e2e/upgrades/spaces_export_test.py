"""The community exports of each release are imported whole."""
import contextlib
import re
import shutil
from pathlib import Path

import pytest

from harness import Node, wait
from harness.cli import operate
from harness.client import ok
from releases import ROOT, Fixture, fixture_folders

pytestmark = [pytest.mark.release, pytest.mark.needs("time")]


def only(item, *names):
    return [item.get(name) for name in names]


def view(ada, space):
    """What moves with a community, with names in the place of its ids."""
    path = "/v1/spaces/" + space
    roles, channels, members, bans = (ada.items(f"{path}/{part}") for part in ("roles", "channels", "members", "bans"))
    names = {item["id"]: item["name"] for item in roles + channels}
    names |= {item["id"]: item["username"] for item in members}

    def message(item):
        files = [(file["name"], ada.get("/v1/files/" + file["id"]).body) for file in item.get("files", [])]
        text = re.sub("[-0-9a-f]{36}", lambda id_: names.get(id_[0], "another id"), item.get("text", ""))
        return [*only(item, "created_at", "edited_at", "pinned", "hidden", "reactions"), "reply_to" in item, files,
                text]

    def channel(item):
        messages = ada.items(f"/v1/channels/{item['id']}/messages?limit=100") if item["type"] == "text" else []
        overrides = sorted((names.get(one.get("role"), ""), one["allow"], one["deny"]) for one in item["overrides"])
        return [*only(item, "name", "type", "topic"), names.get(item.get("parent")), overrides, *map(message, messages)]

    return {"community": only(ok(ada.get(path)), "name", "description", "public", "owner", "reactions"),
            "roles": sorted(str(only(item, "name", "colour", "permissions", "position")) for item in roles),
            "members": {item["username"]: [item.get("nickname"), *sorted(map(names.get, item["roles"]))]
                        for item in members},
            "bans": {item["username"]: item.get("reason") for item in bans},
            "channels": sorted(map(channel, channels), key=lambda one: one[0])}


@pytest.mark.parametrize("folder", fixture_folders("spaces"), ids=lambda folder: folder.name)
def test_an_import_equals_the_original(folder, tmp_path):
    """The originals are in the release's stored data."""
    shutil.unpack_archive(folder / "files.tar.xz", tmp_path)
    exports, people = sorted(tmp_path.glob("*.space")), tmp_path / "people"
    assert exports
    with contextlib.closing(Node()) as source, contextlib.closing(Node("--limits", "off")) as target:
        Fixture(ROOT / "tests/fixtures" / folder.name).unpack(Path(source.dir))
        owner = source.start("--secret-file", source.dir + "/cluster.key").login("ada")
        target.start()
        for name in {item["username"] for export in exports for part in ("members", "bans")
                     for item in owner.items(f"/v1/spaces/{export.stem}/{part}")}:
            target.signup(name)
        ada = target.login("ada")

        def spaces():
            return {item["id"] for item in ada.items("/v1/spaces")}

        for export in exports:
            before = spaces()
            people.write_text(operate(target, "spaces", "people", export, "--same-names"))
            operate(target, "spaces", "import", export, people)
            copy, = wait("the owner has the copy", lambda before=before: spaces() - before)
            assert view(ada, copy) == view(owner, export.stem)
