"""How bench/run alternates, saves, judges and publishes, with made-up figures and no servers."""
import sys

import pytest

from belfry import BINARY
from harness.settings import ROOT

sys.path.append(str(ROOT / "bench"))
from core import Failed, command, publish, report, results
from core.peers import Peer
from core.results import Measured
from core.session import Session
from core.trial import Row


class Other(Peer):
    name, program, package = "Other", "sh", "dash"


def measured(figure, baseline_version="0.2.0-dev", workload="queue", **systems):
    versions = {name: {"belfry": "9.0.0", "baseline": baseline_version}.get(name, "1") for name in systems}
    return Measured(workload, "a day", versions, dict.fromkeys(systems, 10), {figure: systems})


def run(tmp_path, rows, *flags):
    _, options = command.parse(["get", "--binary", BINARY, "--results", str(tmp_path / "results.json"), *flags])
    command.find_binaries(options, [])
    return Session(options).run([("made_up", row) for row in rows])


def test_systems_alternate_and_peers_may_have_fewer_rounds(tmp_path):
    order = []

    def measure(trial):
        order.append((trial.system.name, trial.seconds))
        yield "things/s", len(order)
    (row,) = run(tmp_path, [Row("a", measure, [Other], rounds=3)], "--against", BINARY, "--peer-rounds=2",
                 "--peer-seconds=4")
    own, baseline, other = ("belfry", 10), ("baseline", 10), ("Other", 4)
    assert order == [own, baseline, other, other, baseline, own, own, baseline]
    assert "| things/s | 6 (1–7) | 5 (2–8) | 3.5 (3–4) | 1.7× ahead of Other | 3 × 10 s; Other 2 × 4 s |" in (
        report.markdown([row]))


def test_resume_repeats_only_failed_and_unfinished_rows(tmp_path):
    calls = []

    def row(name, error=None):
        def measure(_):
            calls.append(name)
            if error:
                raise error
            yield name + "/s", 1
        return Row(name, measure, rounds=1)
    with pytest.raises(KeyboardInterrupt):
        run(tmp_path, [row("a"), row("b", Failed("refused")), row("c", KeyboardInterrupt())])
    assert "FAILED: b, belfry: refused" in report.markdown(list(results.load(tmp_path / "results.json").values()))
    rows = run(tmp_path, [row("a"), row("b"), row("c")], "--resume")
    assert calls == list("abcbc")
    assert [(list(row.figures), row.failures) for row in rows] == [([name + "/s"], []) for name in "abc"]


@pytest.mark.parametrize("row, line", [
    (measured("messages published by 100/s", belfry=[1, 129, 999], baseline=[100]), "| 1.29 | ≥ 1.3: **missed** |"),
    (measured("messages published by 100/s", belfry=[131], baseline=[100]), "| 1.31 | ≥ 1.3: met |"),
    (measured("messages published by 100/s", "0.3.0", belfry=[95], baseline=[100]), "| 0.95 | ≥ 0.9: met |"),
    (measured("failover pause after kill -9, ms", belfry=[120], baseline=[100]), "| 1.2 | ≤ 1.1: **missed** |"),
    (measured("writes, 3 nodes @ 3x: light, %", belfry=[80], baseline=[100]), "| 0.8 | ≥ 0.9: **missed** |"),
    (measured("publish by 100: disk bytes per byte", belfry=[8]), "| 8 | ≤ 9: met |")])
def test_targets_are_judged_by_medians(row, line):
    assert report.targets([row]).endswith(line)


def test_publishing_says_where_belfry_is_behind_and_keeps_other_blocks():
    rows = [measured("messages of 64 KiB published/s", belfry=[500], baseline=[400], NATS=[1000], RabbitMQ=[510]),
            measured("new things/s", workload="new", belfry=[7])]
    readme, page = ((ROOT / path).read_text() for path in publish.PAGES)
    assert "| 500 | 1,000 | 510 | **2.0× behind NATS**, level with RabbitMQ |" in publish.rewritten(readme, rows)
    written = publish.rewritten(page, rows)
    assert publish.rewritten(written, rows) == written
    changed = [old[2] for old, new in zip(publish.BLOCK.finditer(page), publish.BLOCK.finditer(written), strict=True)
               if old[0] != new[0]]
    assert changed == ["targets", "queue", "others"]


@pytest.mark.parametrize("line", [
    "", "ratios", "get writes", "get_through queue sign_ups sign_up_load sockets records starts sizes cold", "nodes",
    "scale --nodes 3,9 --works writes --quota 0.1 --seconds 4",
    "scale --nodes 3 --rounds 5 --binary BINARY --binary BINARY"])
def test_command_lines_of_releases_are_accepted(line, monkeypatch):
    for name, value in {"SECONDS_EACH": "3", "SHARE": "0.5", "DISK": "3000,125", "NEIGHBOUR": "1"}.items():
        monkeypatch.setenv(name, value)
    modules, options = command.parse([word.replace("BINARY", BINARY) for word in line.split()])
    assert modules and (options.share, options.disk, options.neighbour) == (0.5, [3000, 125], True)
    assert options.seconds == (4 if "--seconds" in line else 3)
