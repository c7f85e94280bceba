"""tools/packaging/recipes/fscrypt/ on an ext4 image."""
import configparser
import contextlib
import mmap
import os
import subprocess
import tempfile
from pathlib import Path

import pytest

from harness import Node
from harness.cli import belfry
from recipes import PACKAGING, adapted, run

pytestmark = [pytest.mark.release, pytest.mark.soak]

RECIPE = PACKAGING / "recipes/fscrypt/encrypted-directory"
# fscrypt's global files go to the test's folder, and the machine's root is read-only, should it ignore that.
CONFINED = ("unshare", "--mount", "sh", "-ec", 'mount -o remount,bind,ro /; exec "$@"', "sh")


def store(node, text):
    ada = node.signup("ada")
    assert ada.post("/v1/reminders", {"title": text}).status == 201
    assert ada.post("/v1/files", text.encode() * 100, raw=True).status == 201
    node.stop()


@pytest.fixture
def folder():
    with tempfile.TemporaryDirectory(prefix="belfry-", dir="/dev/shm") as name:
        yield Path(name)


def test_the_disk_has_no_text_and_the_node_starts_only_with_the_key(folder):
    image, mount, key = folder / "disk", folder / "mount", folder / "belfry.key"
    mount.mkdir()
    run("mkfs.ext4", "-q", "-b", 4096, image, "400M")
    run("tune2fs", "-O", "encrypt", image)
    environment = {**os.environ, "FSCRYPT_CONF": f"{folder}/fscrypt.conf", "FSCRYPT_ROOT_MNT": str(mount)}

    def recipe(*words):
        return subprocess.run([*CONFINED, *words], env=environment, capture_output=True, text=True)

    @contextlib.contextmanager
    def mounted():
        run("mount", "-o", "loop", image, mount)
        try:
            yield
        finally:
            run("umount", mount)

    unit = configparser.ConfigParser()
    unit.read_string(adapted("recipes/fscrypt/unlock.conf", {
        "/usr/share/belfry": PACKAGING, "/var/lib/belfry": mount / "belfry", "/media/key": folder}))
    unlock = unit["Service"]["ExecStartPre"].removeprefix("+").split()
    with contextlib.closing(Node()) as node, contextlib.closing(Node()) as plain:
        node.data, plain.data = str(mount / "belfry"), str(mount / "plain")
        with mounted():
            store(plain.start(), "a plain canary")
            assert "is not empty" in recipe(RECIPE, "create", plain.data, key).stderr
            assert "is not encrypted" in recipe(RECIPE, "unlock", plain.data, key).stderr
            assert "the key must not" in recipe(RECIPE, "create", node.data, mount / "key").stderr
            created = recipe(RECIPE, "create", node.data, key)
            assert created.returncode == 0, created.stderr
            store(node.start(), "a secret canary")
        with open(image, "rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as disk:
            assert disk.find(b"a plain canary") >= 0 and disk.find(b"a secret canary") == -1

        with mounted():
            belfry("serve", "--data", node.data, "--listen", "127.0.0.1:0", "--peer-listen", "127.0.0.1:0", status=1)
            for _ in range(2):  # a restart finds it unlocked
                unlocked = recipe(*unlock)
                assert unlocked.returncode == 0, unlocked.stderr
            try:
                assert [one["title"] for one in node.start().login("ada").items("/v1/reminders")] == ["a secret canary"]
            finally:
                node.stop()
