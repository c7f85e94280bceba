"""The explorer gets no user's data from a private server without credentials, and leaves no credential in the log."""
from pathlib import Path

import pytest

from belfry import BINARY
from explorer.command import LIBRARY
from explorer.job import Job, Outcome
from rig.simulation.launcher import Launcher

pytestmark = [pytest.mark.needs("simulation"), pytest.mark.release, pytest.mark.timeout(1800),
              pytest.mark.real_time("it starts simulations of its own")]


def explore(switches, only=None, module="anonymous_explorer"):
    class AnonymousJob(Job):
        def python_arguments(self):
            return [word.replace("explorer.driver", module) for word in super().python_arguments()]

        def variables(self):
            return super().variables() | {"SWITCHES": switches}

    launcher = Launcher(Path(BINARY).parent / LIBRARY, prints_report=True, keeps_all_logs=False, traces=False)
    verdict = launcher.run(AnonymousJob(seed=1, binary=str(BINARY), nodes=1, requests=0, only=only, keep_going=True,
                                        fail_on_costly=False))
    assert verdict.details, verdict.failure
    return Outcome(**verdict.details)


def test_a_private_server_shows_nothing():
    outcome = explore("--private")
    successes = [*outcome.described.values(), *outcome.undescribed.values()]
    print(f"{outcome.requests} requests; {successes.count(0)} of {len(successes)} operations never succeeded")
    assert outcome.findings == {}
    assert successes.count(0) < len(successes) / 5


def test_the_same_check_finds_what_a_public_server_shows():
    public = {"GET /v1/users/{username}", "GET /v1/timeline/public", "minitwit GET /public"}
    assert explore("", f"^({'|'.join(public)}|GET /metrics|POST /v1/topics/.*/receive)$").findings.keys() == public


def test_logged_bodies_hold_no_credentials():
    outcome = explore("", module="logging_explorer")
    print(outcome.requests, "requests;", outcome.trials)
    assert outcome.findings == {}
    assert outcome.trials["secrets"] > 20 and outcome.trials["routes"] > 40
