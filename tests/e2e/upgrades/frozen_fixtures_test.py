"""What pins a release's format, command version, peer protocol and interface is never recorded again or adapted."""
import hashlib
import re

import pytest

from releases import COMMITS, LAST_RELEASE, ROOT, Fixture

FOLDER = ROOT / "tests/fixtures"


def digests():
    return {FOLDER / name: digest for digest, name in map(str.split, (FOLDER / "SHA256SUMS").read_text().splitlines())}


def test_the_files_of_releases_are_unchanged():
    changed = [path for path, digest in digests().items() if hashlib.sha256(path.read_bytes()).hexdigest() != digest]
    assert not changed, "restore these, and raise the format, command version or protocol: see tests/fixtures/README.md"


@pytest.mark.parametrize("release", COMMITS)
def test_each_file_of_a_release_has_a_digest(release):
    protocols = re.findall(rf"^\| (\d+) \| {release} \|", (ROOT / "node/peers/README.md").read_text(), re.M)
    names = [f"interface/{LAST_RELEASE}.txt", f"format{Fixture(FOLDER / release).format}.py",
             *(f"peers/protocol-{number}.txt" for number in protocols)]
    assert {*FOLDER.glob(f"**/{release}/*"), *(FOLDER / name for name in names)} <= digests().keys()
