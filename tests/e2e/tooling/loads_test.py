"""The workloads of bench/run, at small sizes. They fail if a request fails or a message is lost.

Only the drills and `scale` depend on speed, so `bench/run checks` runs their tests."""
import json
import os
import subprocess

import pytest

from belfry import BINARY
from harness.settings import ROOT

pytestmark = [pytest.mark.release, pytest.mark.needs("time"), pytest.mark.real_time("it runs bench/run")]


@pytest.fixture
def bench(tmp_path):
    """Runs bench/run, and returns its saved rows and its report."""
    def run(*arguments):
        results = tmp_path / "results.json"
        done = subprocess.run([ROOT / "bench/run", *arguments, "--results", results], capture_output=True, text=True,
                              env={**os.environ, "BELFRY": os.path.abspath(BINARY)})
        assert done.returncode == 0, done.stderr + done.stdout
        return json.loads(results.read_text()), done.stdout
    return run


@pytest.mark.failover
def test_live_delivery_while_a_node_is_killed(bench):
    """tools/soak sets larger sizes in the environment."""
    sizes = {"sockets": 600, "readers": 50, "rate": 50, "seconds": 4}
    rows, _ = bench("live", "--kill", *(f"--{name}={os.getenv(name.upper(), size)}" for name, size in sizes.items()))
    assert rows["live"]["figures"]["longest time to resume, ms"]["belfry"]


@pytest.mark.failover
def test_backlog_survives_a_restart(bench):
    _, report = bench("backlog", "--rows=backlog_restart", "--messages=20000", "--topics=200")
    assert "20,000 messages in 200 topics" in report


def test_all_leases_end_at_one_moment(bench):
    _, report = bench("backlog", "--rows=dead_letters", "--messages=5000")
    assert "5,000 leases end at once" in report


@pytest.mark.soak
def test_each_backlog_of_due_work_is_compared_with_a_relay(bench):
    rows, _ = bench("due", "--rows=due_one_node", "--rounds=1", "--jobs=1500")
    assert sum(figure.endswith("over the relay") for figure in rows["due_one_node"]["figures"]) == 4


@pytest.mark.soak
@pytest.mark.needs("root")
def test_slow_disks_take_turns(bench):
    _, report = bench("slow_disk", "--systems=belfry", "--rounds=1", "--seconds=3")
    assert "writes with one slow disk: p99" in report and "deliveries with one slow disk: p99" in report


@pytest.mark.speed
@pytest.mark.failover
@pytest.mark.needs("root")
@pytest.mark.timeout(900)
def test_the_drills_give_each_scenario_its_figures(bench):
    """The drills judge time bounds, so they need an idle machine."""
    rows, _ = bench("drills", "--systems=belfry", "--rounds=1")
    figures = {name: systems["belfry"] for row in rows.values() for name, systems in row["figures"].items()}
    for name in ("graceful restart @ recovery, s", "one broken link @ pause, s", "`failover-on-lan` @ failover, s",
                 "`failover-at-300-ms` @ after a silent death, s", "`catch-up-at-100-mbit` @ catching up, s"):
        assert figures[name][0] > 0
    for scenario in "one-disk-hangs", "one-disk-is-slow", "one-disk-fails", "one-disk-is-full":
        assert figures[f"`{scenario}` @ failed"] == [0]
        assert figures[f"`{scenario}` @ requests at the other nodes"][0] > 0
        assert figures[f"`{scenario}` @ the victim serves again after, s"][0] > 0


@pytest.mark.soak
def test_beep(bench):
    _, report = bench("beep", "--users=1000", "--rate=100", "--seconds=5")
    assert "1,000 users, 100 posts/s: delivery p99" in report


@pytest.mark.soak
@pytest.mark.speed
@pytest.mark.needs("root")
def test_scale(bench, tmp_path):
    """A round fails unless the nodes use up their quota, so this needs an idle machine."""
    plot = tmp_path / "scale.svg"
    _, report = bench("scale", "--plot", plot, "--nodes=1,3", "--seconds=1", "--connections=16", "--data-set=0.15",
                      "--flags=--partitions 2", "--works=mix,messages,bytes", "--rows=traffic,scale", "--rounds=1",
                      "--accounts=100", "--actions=100", "--quota=0.05")
    assert "| mix at 100 a second: frames for an action |" in report and "| mix: actions/s |" in report
    assert "| messages: capacity over that of three nodes |" in report
    assert plot.read_text().count("<polyline") == 3


@pytest.mark.soak
def test_the_realistic_load_gives_sizes(bench):
    rows, report = bench("scale", "--rows=users,idle_sockets", "--nodes=3", "--rounds=1", "--seconds=1",
                         "--accounts=100", "--actions=100", "--idle-sockets=50", "--flags=--partitions 2")
    assert rows["users"]["figures"]["skewed: requests @ 3 nodes"]["belfry"][0] >= 1
    assert "| 3 nodes: cores of each |" in report


@pytest.mark.soak
@pytest.mark.disk
def test_two_binaries_give_a_figure_for_each_target(bench):
    _, report = bench("get", "writes", "queue", "cores", "checkpoint", "--against", BINARY, "--no-wrap",
                      "--age-seconds=0", "--dated-accounts=100", "--rounds=1", "--seconds=1", "--systems=belfry")
    judged = report.split("## Targets")[1].splitlines()[4:]
    for figure in "one node, 4 clients", "frozen node", "64 KiB published", "GETs/s", "a date and a key", "p99":
        assert any(figure in line and "| belfry 0." in line for line in judged), report
    assert sum("| belfry 0." not in line for line in judged) == 3, report


@pytest.mark.soak
def test_two_binaries_get_realistic_requests_together(bench):
    _, report = bench("costs", "--rows=keys,dated", "--against", BINARY, "--no-wrap", "--age-seconds=0", "--seconds=3",
                      "--dated-accounts=100", "--reminders=1000")
    for figure in "object with spaces and a key, CPU", "object with a key, state bytes", "100 accounts, state bytes":
        assert figure in report.split("## Targets")[1]
