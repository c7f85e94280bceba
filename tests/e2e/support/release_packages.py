"""Makes the Debian package of an earlier release, without a build of its own."""
import re
import shutil
from pathlib import Path

from harness.settings import ROOT
from recipes import run
from releases import COMMITS, release_binary

PACKAGING = "tools/packaging/debian"
PLACES = {"postinst": "DEBIAN", "prerm": "DEBIAN", "postrm": "DEBIAN", "conffiles": "DEBIAN",
          "belfry.service": "lib/systemd/system"}


def released_file(release: str, path: str) -> str:
    return str(run("git", "-C", ROOT, "show", f"{COMMITS[release]}:{path}"))


def package_of_release(release: str, package: Path, tree: Path) -> Path:
    """Today's package with the release's binary, configuration file, unit, maintainer scripts and version."""
    binary = release_binary(release)
    run("dpkg-deb", "--raw-extract", package, tree)
    run("install", "--strip", binary, tree / "usr/bin/belfry")
    example = tree / "usr/share/belfry/belfry.conf"
    example.write_text(re.sub("(?m)^#data = .*", "data = /var/lib/belfry", run(binary, "serve", "--example-config")))
    names = run("git", "-C", ROOT, "ls-tree", "--name-only", f"{COMMITS[release]}:{PACKAGING}").split()
    for name in PLACES.keys() & names:
        (tree / PLACES[name] / name).write_text(released_file(release, f"{PACKAGING}/{name}"))
    if "conffiles" in names:
        shutil.move(example, tree / "etc/belfry/belfry.conf")
    control = tree / "DEBIAN/control"
    control.write_text(re.sub("(?m)^Version: .*", f"Version: {release}~dev-1", control.read_text()))
    (tree / "DEBIAN/md5sums").unlink()
    made = tree.parent / f"belfry_{release}~dev-1_amd64.deb"
    run("dpkg-deb", "-Znone", "--build", tree, made)
    return made
