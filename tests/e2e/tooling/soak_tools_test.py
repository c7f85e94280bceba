"""tools/soak names its parts, and tests/releases/run fails for a difference that is not listed and for a stale one."""
import contextlib
import importlib
import os
import subprocess
import tempfile
from pathlib import Path

import pytest

import freeze
from belfry import BINARY
from harness import Node
from harness.client import expect
from releases import COMMITS, LAST_RELEASE, ROOT, release_binary

pytestmark = [pytest.mark.release, pytest.mark.disk,  # the runner's own namespaces would hide this worker's tmpfs
              pytest.mark.needs("root", "history")]
TEST = "conflict_texts::test_a_conflict_names_its_cause"


def run(*command, **environment):
    done = subprocess.run(command, cwd=ROOT, env=os.environ | environment, capture_output=True, text=True)
    return done.returncode, done.stdout + done.stderr


def test_each_release_has_a_part():
    status, output = run("tools/soak", "--list")
    assert status == 0
    assert {f"release-{release}" for release in COMMITS} <= {line.split()[0] for line in output.splitlines()}


def test_a_release_is_compared_with_the_last_one():
    summaries = dict(line.split(maxsplit=1) for line in run("tools/soak", "--release", "--list")[1].splitlines())
    assert all(LAST_RELEASE in summaries[part] for part in ("release-held", "explore-against"))


def test_a_release_runs_the_last_one_whole_and_the_changed_tests_of_the_others():
    parts = {line.split()[0] for line in run("tools/soak", "--release", "--list")[1].splitlines()}
    assert {part for part in parts if part.startswith(("release-", "changed-"))} == {
        "release-held", f"release-{LAST_RELEASE}", *(f"changed-{release}" for release in list(COMMITS)[:-1])}


SUITE = """
from harness import Node
LIMIT = 3

class Lists:
    def add(self): return 1
    def test_add(self): assert self.add() == 1

def test_get(size): assert size < LIMIT
"""
TESTS = {"s::Lists::test_add", "s::test_get[1]", "s::test_get[2]"}


@pytest.mark.parametrize("old, new, dropped, expected", [
    ("import Node", 'import Node, wait  # a comment\n"A docstring."\ndef test_new(): pass', "", {}),
    ("== 1", "> 0", "", {"s": ["s::Lists"]}),
    ("def test_get", "@slow\ndef test_get", "", {"s": ["s::test_get"]}),
    ("", "", "s::test_get[2]", {"s": ["s::test_get"]}),
    ("return 1", "return 2", "", {"s": ["s"]}),
    ("LIMIT = 3", "LIMIT = 4", "", {"s": ["s"]}),
    ("from harness", "from other", "", {"s": ["s"]}),
    ("class Lists", "class Lists(Cluster)", "", {"s": ["s"]})],
    ids=["additions", "assertion", "decorator", "parameter", "method", "constant", "import", "base"])
def test_only_a_repeated_test_is_omitted(tmp_path, monkeypatch, old, new, dropped, expected):
    monkeypatch.syspath_prepend(ROOT / "tests/releases")
    changed_tests = importlib.import_module("changed_tests").changed_tests
    for release, text in ("this", SUITE), ("next", SUITE.replace(old, new)), ("own", SUITE + "import clients_support"):
        (tmp_path / release / "tests/e2e").mkdir(parents=True)
        (tmp_path / release / "tests/e2e/s_test.py").write_text(text)
    assert changed_tests(tmp_path / "this", TESTS, tmp_path / "next", TESTS - {dropped}) == expected
    assert changed_tests(tmp_path / "own", TESTS, tmp_path / "own", TESTS) == {"s": ["s"]}
    assert changed_tests(tmp_path / "this", TESTS, tmp_path / "absent", set()) == {"s": ["s"]}


def test_an_unknown_part_is_named():
    status, output = run("tools/soak", "simulator", "simulater")
    assert status == 2 and "no part 'simulater'" in output


@pytest.mark.parametrize("edit, by_chance, expected_status, expected", [
    (["409", "410"], "true", 1, f"FAILED {TEST}"),
    (["409", "(400 + 9)"], "false", 1, f"stale entry: {TEST} passes without its entry"),
    (["no such text", ""], "false", 2, "does not contain 'no such text'")], ids=["status", "needless", "missing"])
def test_the_run_of_a_release_fails(edit, by_chance, expected_status, expected):
    with tempfile.TemporaryDirectory() as folder:
        with open(folder + "/list.toml", "w") as file:
            file.write(f"[[difference]]\nreleases = ['0.2.0']\nkind = 'corrected'\nreason = 'Planted.'\n"
                       f"tests = ['{TEST}']\nedits = [{edit}]\nby_chance = {by_chance}\n")
        status, output = run("tests/releases/run", "0.2.0", "conflict_texts", "--binary", os.path.abspath(BINARY),
                             "--differences", file.name, TMPDIR=folder)
    assert status == expected_status and expected in output, output


@pytest.mark.parametrize("suffix, expected_status, expected", [
    ("_hooks", 0, "nodes held at 0.3.0: 2"), ("", 1, "were not held at 0.3.0")], ids=["held", "without the hook"])
def test_a_held_run_checks_its_nodes(suffix, expected_status, expected):
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "belfry").touch()  # a held run starts only the binary beside it
        Path(folder, "belfry_hooks").symlink_to(os.path.abspath(BINARY) + suffix)
        status, output = run("tests/releases/run", "0.3.0", "--held", "conflict_texts", "--binary", folder + "/belfry",
                             TMPDIR=folder)
    assert status == expected_status and expected in output, output


def test_the_release_still_runs_on_the_data_of_a_held_node():
    with contextlib.closing(Node("--partitions", "1", binary=BINARY + "_hooks")) as node:
        node.prefix = ["env", "HELD_VERSION=3"]
        ada = node.start().signup("ada")
        expect(ada.put("/v1/topics/t", {}), 201)
        refusal = expect(ada.post("/v1/topics/t/messages", {"messages": [{"body": "x", "tenant": "a"}]}), 503)
        assert "the upgrade is on hold" in refusal["detail"]
        node.stop()
        node.binary = release_binary("0.3.0")
        expect(node.start().login("ada").get("/v1/topics/t"), 200)


@pytest.mark.parametrize("version, commit, reason", [
    ("0.7.0", "16bead6d", "0.7.0 is frozen already"), ("0.99.0", "16bead6d", "is not of version 0.99.0"),
    ("0.99.0", "no-such-commit", "has no commit no-such-commit")])
def test_a_wrong_release_is_not_frozen(version, commit, reason):
    status, output = run("tools/generate", "--freeze", version, commit)
    assert status == 1 and reason in output and "nothing was changed" in output


def test_a_release_is_frozen_only_from_its_own_sources(monkeypatch):
    monkeypatch.setattr(freeze, "COMMITS", {})
    monkeypatch.setattr(freeze, "FIXTURES", ROOT / "tests/fixtures/peers")
    assert freeze.refusal("0.7.0", "16bead6d").startswith("the product's sources differ from those of 16bead6d: ")
