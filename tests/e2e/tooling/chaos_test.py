"""The chaos drill passes on the product, and finds each planted bug."""
import json
import os
import re
import subprocess
import sys
from collections import Counter
from pathlib import Path
from types import SimpleNamespace

import pytest

from belfry import BINARY, SLOW
from rig.scenarios import plan
from rig.layout import Layout

pytestmark = [pytest.mark.release, pytest.mark.failover, pytest.mark.needs("root")]
ROOT = Path(__file__).resolve().parents[3]
KINDS = {"accounts", "reminders", "queue", "follows", "communities", "messages", "files", "scripts", "webhooks"}


def drill(*arguments, **environment):
    return subprocess.run([sys.executable, ROOT / "tools/drill", "chaos", *map(str, arguments)], capture_output=True,
                          text=True, timeout=400 * SLOW, env={**os.environ, **environment})


def first_problems(binary, nodes, fault, tries, **environment):
    """Repeats one fault until the drill reports problems, and returns them as lines."""
    done = drill(nodes, "--seed", os.environ["SEED"], "--binary", binary, "--only", fault, "--faults", tries,
                 "--fail-fast", "--json", **environment)
    assert done.returncode == 1 and done.stdout, done.stderr
    print(done.stderr)
    problems = json.loads(done.stdout)["steps"][-1]["problems"]
    return "\n".join("{category} {kind}: {detail}".format(**problem) for problem in problems)


def test_a_short_run_finds_nothing(tmp_path):
    faults = ["partition", "power", "replace", "restore"]
    done = drill(3, "--seed", 1, "--binary", BINARY, "--only", ",".join(faults), "--faults", 4, "--json",
                 "--html", tmp_path / "report.html")
    assert done.returncode == 0, done.stderr
    result = json.loads(done.stdout)
    assert result["counts"] == {"lost": 0, "duplicated": 0, "stale": 0, "inconsistent": 0, "unavailable": 0}
    assert sorted(step["fault"] for step in result["steps"]) == faults
    assert KINDS <= {kind for kind, count in result["acknowledged"].items() if count > 0}
    page = (tmp_path / "report.html").read_text()
    assert "Chaos drill passed" in page and page.count("<polyline") == 4
    assert all(page.count(f">{fault}</text>") == 2 for fault in faults)


def test_plans_spread_the_faults_and_upgrade_early():
    plans = [plan.draw(seed, list(plan.FAULTS), 6) for seed in range(1, 51)]
    assert all(len(set(faults)) == 6 for faults in plans)
    seeds = Counter(fault for faults in plans for fault in faults)
    assert min(seeds[fault] for fault in plan.FAULTS) >= 5
    for faults in (faults for faults in plans if "upgrade" in faults):
        assert set(faults[:faults.index("upgrade")]) <= set(plan.SURVIVED_BY_OLD_RELEASE)
    assert plan.draw(1, list(plan.FAULTS), 40).count("upgrade") == 1


def layout_of(*groups, learners="", held="a", **more):
    """Nodes are letters. The first group is the system partition's, and node a was asked."""
    return Layout({"nodes": [{"id": name, "address": name, "role": "voter"} for name in "abcdef"],
                   "partitions": [{"voters": list(voters), "learners": list(learners), "leader": voters[0],
                                   "held": held in voters, "applied": int(held in voters)} for voters in groups],
                   "copies": "3", "sets": 2, "settled": True, **more})


def machines(names):
    return [SimpleNamespace(peer_listen=name) for name in names]


@pytest.mark.parametrize("layout, flaw", [
    (layout_of("abcde", "abc", "def"), None),
    (layout_of("abcde", "abcde", "abcde", copies="all", sets=0), None),
    (layout_of("abcde", "abcde", "abcde", sets=0), "have no sets"),
    (layout_of("abcd", "abc", "def"), "has 4 voters"),
    (layout_of("abcde", "abc", "def", settled=False), "moving"),
    (layout_of("abcde", "abc", "abc"), "disjoint sets"),
    (layout_of("abcde", "abc", "cde"), "disjoint sets"),
    (layout_of("abcde", "abc", "de"), "disjoint sets"),
    (layout_of("abcde", "abc", "def", learners="f"), "disjoint sets"),
    (layout_of("abcde", "abc", "def", held="d"), "its own partitions")])
def test_the_drill_judges_a_layout_itself(layout, flaw):
    found = layout.flaw(machines("abcdef"), machines("a")[0])
    assert found is None if flaw is None else flaw in found


def test_victims_leave_every_partition_a_majority():
    layout = layout_of("abcde", "abc", "def")
    assert [layout.survives(machines(names)) for names in ("a", "ad", "ab", "ef")] == [True, True, False, False]


@pytest.mark.parametrize("arguments, message", [
    (["2"], "3 to 9 nodes"), (["--only", "flood"], "no fault 'flood'"), (["3", "5"], "need --runs"),
    (["--binary", "/nonexistent"], "/nonexistent does not exist"),
    (["5", "--scenario", "zone"], "begins with 9 nodes"), (["--etcd"], "--etcd needs --scenario")])
def test_bad_arguments_are_named(arguments, message):
    done = drill(*arguments)
    assert done.returncode == 2 and message in done.stderr


@pytest.mark.soak
@pytest.mark.parametrize("bug, nodes, fault, tries, expected", [
    # If one node has kept a committed entry that the others lost, it finds the leader's log wrong and never gets ready.
    ("ack-before-fsync", 3, "power", 6, r"lost |waiting for: node\d is ready"),
    ("read-from-deposed-leader", 3, "partition", 6, "stale "),
    ("file-on-one-node", 3, "replace", 1, "lost files"),
    ("ready-without-files", 3, "replace", 1, "lost files"),
    ("outbox-delivered-twice", 3, "kill", 3, "duplicated "),
    ("backup-without-cut", 3, "restore", 12, "not a consistent cut|lost "),
    # Cursors are reused like ids, and the drill stops at whichever it meets first.
    ("restore-reuses-ids", 3, "restore", 6, ", and now names |resumes from the time that a restore has undone"),
    ("restore-drops-files", 3, "restore", 1, "lost files"),
    ("free-pages-do-not-count", 3, "full-cluster", 1, "the disks stay full"),
    ("voters-never-replaced", 7, "lose", 1, "takes writes"),
])
def test_a_planted_bug_is_found(bug, nodes, fault, tries, expected):
    assert re.search(expected, first_problems(BINARY + "_planted", nodes, fault, tries, BELFRY_PLANTED_BUG=bug,
                                              BELFRY_COPIES="all"))


@pytest.mark.soak
@pytest.mark.parametrize("bug, expected", [("voters-never-replaced", "the lost copies are back"),
                                           ("ready-without-files", "lost files")])
def test_a_planted_bug_is_found_in_a_sharded_cluster(bug, expected):
    assert re.search(expected, first_problems(BINARY + "_planted", 9, "lose", 3, BELFRY_PLANTED_BUG=bug))
