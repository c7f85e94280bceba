"""Reducers spend what they did in each release, entry by entry (tests/stored/spending.h)."""
import re
import tarfile

import pytest

from releases import ROOT
from replay import Replay

FIXTURES = ROOT / "tests/fixtures"
PINNED = sorted(str(path.parent.relative_to(FIXTURES)) for path in FIXTURES.rglob("spending.txt"))

# Wider than the patterns of spending.sed, so that a statement which those miss counts as not reached.
COUNTER = r"(?:(?:->|\.)(?:spent|moves|looked)\b|\*looks\)?)"
SPENDS = re.compile(rf"(?:\b(?:budget|queue)_spend\w*\(|{COUNTER}(?:\+\+|--| [-+*]=)|\+\+[\w>.-]*{COUNTER})[^;]*;")
# Their counters bound reads, and decide no rows.
QUERIES = {"actors/people/suggest.c", "actors/facades/beanstalkd/beanstalkd_inspect.c",
           "actors/queue/inspection/inspect_groups.c", "actors/facades/beanstalkd/beanstalkd_jobs.c"}
# These define the functions whose calls are instrumented. Anything else in a header would go unobserved.
IN_HEADERS = {"actors/shared/budget.h": 2, "actors/queue/rows/group.h": 2}


@pytest.fixture(scope="module")
def replays(tmp_path_factory):
    found = {}
    for name in PINNED:
        folder = tmp_path_factory.mktemp("spending")
        with tarfile.open(FIXTURES / name / "files.tar.xz") as archive:
            archive.extractall(folder)
        found[name] = Replay(folder / "data", 255)
    return found


def statements(suffix):
    """Yields the file and the lines of each statement that spends."""
    for path in sorted(ROOT.glob("actors/**/*" + suffix)):
        name, text = str(path.relative_to(ROOT)), path.read_text()
        if name.endswith("_test.c") or name in QUERIES or not any(word in text for word in ("spen", "moves", "look")):
            continue
        for match in SPENDS.finditer(text):
            first, last = (text.count("\n", 0, offset) + 1 for offset in match.span())
            yield name, range(first, last + 1)


@pytest.mark.parametrize("name", PINNED)
@pytest.mark.generated
def test_each_entry_spends_what_it_did(name, replays):
    problems = replays[name].spending_differences(FIXTURES / name / "spending.txt") + replays[name].differences()
    assert not problems, "\n".join([*problems, "A new amount needs a new command version: tests/fixtures/README.md"])


@pytest.mark.generated
def test_the_logs_reach_every_statement_that_spends(replays):
    reached = set().union(*(replay.lines["reached"] for replay in replays.values()))
    sites = [[f"{name}:{line}" for line in lines] for name, lines in statements(".c")]
    assert reached and reached <= set().union(*sites), "belfry_replay was built from other sources"
    missed = [site[0] for site in sites if reached.isdisjoint(site)]
    assert not missed, "\n".join(["No recorded entry spends anything here (see tests/fixtures/README.md):", *missed])


def test_nothing_else_spends_in_a_header():
    names = [name for name, _ in statements(".h")]
    assert {name: names.count(name) for name in names} == IN_HEADERS
