"""Nodes with CPU and memory limits that get more work than they can handle. Needs root.

parts:
  load     measures capacity in a closed loop, then offers half of it, a multiple, and half again in an open loop, with
           a client timeout of 2 s. A light account reads and writes beside it. Plots goodput and latency.
  memory   slow clients send or fetch more than the node's memory, and retry after a 503; then ten times as many
  balance  all clients search at one of three nodes, compared with a single node

Each result is also printed with a verdict: ok, FAIL, or miss. A miss is only reported for reads and above three
times capacity; any other makes the exit status 1. --seconds is the length of each peak, and of `balance`.

examples:
  sudo bench/run overload load --works publishes --nodes 1 --multiples 3 --timeline
  sudo bench/run overload memory --cases raw,http2 --crowd-seconds 0
  sudo bench/run overload balance --flags='--balance least_connections'
"""
from pathlib import Path

from core import ROOT, Failed, progress
from core.flags import AddFlag, absolute, natural, positive, positive_number, positives, some_of
from core.trial import Figures, Row, Trial
from overload import memory, peaks, plot
from overload.verdicts import Verdicts
from overload.works import WORKS

PARTS = ("load", "memory", "balance")
LOAD_WORKS = ("publishes", "writes", "searches", "sign-ins", "reads")
BALANCE_WORKS = ("searches", "chat-searches")


def add_flags(add: AddFlag) -> None:
    add("parts", nargs="?", type=some_of(PARTS), default=PARTS, metavar="PART,...", help="default: all")
    add("--cores", type=positive_number, help="CPU quota of each node (0.05 to 0.25, by workload; memory: 1)")
    add("--period-ms", type=positive, default=100, metavar="MS", help="of the CPU quota (%(default)s)")
    add("--memory-mib", type=positive, metavar="MIB",
        help=f"limit of each node ({peaks.MEMORY_MIB}; memory: {memory.MEMORY_MIB})")
    add("--keep", type=absolute, metavar="DIR", help="saves each node's log and final metrics there")
    add("--works", type=some_of(WORKS), metavar="NAME,...",
        help=f"load: {', '.join(LOAD_WORKS)}; balance: {', '.join(BALANCE_WORKS)}")
    add("--accounts", type=positive, default=4, metavar="N", help="that send the load (%(default)s)")
    add("--light-connections", type=natural, default=8, metavar="N",
        help="that the light account opens to each node before the load (%(default)s)")
    add("--clients", type=positive, metavar="N", help="for each node in a closed loop (3 to 64, by workload)")
    add("--nodes", type=positives, default="1,3", metavar="N,...", help="load: cluster sizes (%(default)s)")
    add("--multiples", type=lambda text: list(map(positive_number, text.split(","))), default="3,10", metavar="X,...",
        help="load: the peaks, times capacity (%(default)s)")
    add("--capacity-seconds", type=positive, default=4, metavar="S", help="load: of the closed loop (%(default)s)")
    add("--recovery-seconds", type=positive, default=7, metavar="S", help="load: after each peak (%(default)s)")
    add("--at-one-node", action="store_true", help="load: all clients use the first node, not each in turn")
    add("--timeline", action="store_true", help="load: also prints the figures of each second")
    add("--plot", type=absolute, default=str(ROOT / "build/overload.svg"), metavar="FILE",
        help="load: the SVG to write (build/overload.svg)")
    add("--cases", type=some_of(memory.CASES), default=list(memory.CASES), metavar="NAME,...",
        help="memory: " + ", ".join(memory.CASES))
    add("--crowd-seconds", type=natural, default=30, metavar="S",
        help="memory: of ten times the clients; 0 skips it (%(default)s)")
    add("--settle-seconds", type=positive, default=5, metavar="S",
        help="memory: until it is read again (%(default)s)")


def run_loads(trial: Trial, verdicts: Verdicts) -> Figures:
    curves: dict[int, dict[str, list[plot.Point]]] = {}
    for count in trial.options.nodes:
        for work in trial.options.works or LOAD_WORKS:
            curves.setdefault(count, {})[work] = yield from peaks.load(trial, verdicts, work, count)
    if trial.is_subject:
        path = Path(trial.options.plot)
        path.parent.mkdir(parents=True, exist_ok=True)
        trial.plot = plot.svg(curves)
        path.write_text(trial.plot)
        progress(f"wrote {path}")


def overload(trial: Trial) -> Figures:
    verdicts, options = Verdicts(), trial.options
    if "load" in options.parts:
        yield from run_loads(trial, verdicts)
    if "balance" in options.parts:
        for work in options.works or BALANCE_WORKS:
            yield from peaks.balance(trial, verdicts, work)
    if "memory" in options.parts:
        for case in options.cases:
            yield from memory.measure(trial, verdicts, case)
    trial.shortfalls = verdicts.shortfalls
    if trial.is_subject and verdicts.counts["FAIL"]:
        raise Failed(f"{verdicts.counts['FAIL']} of {verdicts.counts.total()} results have failed")


ROWS = [Row("overload", overload, rounds=3)]
