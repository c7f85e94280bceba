"""Each released pair of Containerfile and build context yields a package.

The first stage's instructions run in a folder, with stand-ins for apt and the build. containerfile_test.py runs the
real ones, and the last stage.
"""
import os
import subprocess

import pytest
import yaml

from harness.cli import belfry
from harness.settings import ROOT

pytestmark = pytest.mark.real_time("it runs shell scripts")
FORMER, CURRENT = ROOT / "tools/container", ROOT / "tools/packaging/container"
CHECKOUT = {"tools/deps": "", "tools/package": 'mkdir "$1" && touch "$1/belfry_built.deb"'}
BUILD = {"belfry_0.9.0-1_amd64.deb": "", "belfry_0.10.0-1_amd64.deb": ""}


def stages(folder):
    return (folder / "Containerfile").read_text().replace("\\\n", "").split("\nFROM ")[1:]


def write_scripts(folder, scripts):
    for name, script in scripts.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(f"#!/bin/sh\n{script}\n")
        (folder / name).chmod(0o755)


@pytest.mark.parametrize("folder, context, package", [
    (FORMER, BUILD, "belfry_0.10.0-1_amd64.deb"), (FORMER, CHECKOUT, "belfry_built.deb"),
    (CURRENT, CHECKOUT, "belfry_built.deb")])
def test_the_first_stage_yields_one_package(tmp_path, folder, context, package):
    write_scripts(tmp_path / "context", context)
    (tmp_path / "src").mkdir()
    for line in stages(folder)[0].splitlines():
        instruction, _, rest = line.partition(" ")
        if instruction == "COPY":
            script = "mkdir -p $(dirname {1}) && cp -aT ../context/{0} {1}".format(*rest.split())
        elif instruction == "RUN":
            script = rest.replace("apt-get", "true").replace(" /package", " ../package")
        else:
            continue
        subprocess.run(["sh", "-c", script], cwd=tmp_path / "src", env={"PATH": os.defpath}, check=True)
    assert os.listdir(tmp_path / "package") == [package]


def test_both_folders_give_the_same_image_and_manifests():
    """The former takes a package of Debian 12, whose libraries Debian 13 does not have."""
    (former,), (current,) = stages(FORMER)[1:], stages(CURRENT)[1:]
    assert former.removeprefix("debian:12-slim\n") == current.removeprefix("debian:13-slim\n")
    for name in "Containerfile.dockerignore", "gateways.yaml", "kubernetes.yaml", "resize", "restore.yaml":
        assert (FORMER / name).read_bytes() == (CURRENT / name).read_bytes()


def test_compose_builds_that_image_and_its_settings_are_valid(tmp_path):
    """compose_test.py runs the file."""
    services = yaml.safe_load((CURRENT / "compose.yaml").read_text())["services"]
    build = services.pop("secret")["build"]
    assert (CURRENT / build["context"] / build["dockerfile"]).samefile(CURRENT / "Containerfile")
    assert [node["ports"] for node in services.values()] == [[f"127.0.0.1:{8080 + i}:8080"] for i in range(3)]
    for name, node in services.items():
        done = belfry(*node["command"], "--print-config", env=node["environment"], cwd=tmp_path, status=0)
        assert f"advertise = {name}:9080" in done.stdout and "unknown" not in done.stderr
        assert f"{name}:9080" in node["environment"]["BELFRY_JOIN"].split(",")


@pytest.mark.needs("history", "git")
def test_a_clone_on_windows_keeps_the_line_ends():
    assert b"\r" not in subprocess.check_output(["git", "-c", "core.autocrlf=true", "cat-file", "--filters",
                                                 "HEAD:tools/deps"], cwd=ROOT)
