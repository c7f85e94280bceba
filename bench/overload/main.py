"""Overloads nodes that have CPU and memory limits, and prints each result with a verdict. Needs root, for cgroups.

parts:
  load     measures capacity in a closed loop, then offers half of it, a multiple, and half again in an open loop, with
           a client timeout of 2 s. A light account reads and writes beside it. Plots goodput and latency.
  memory   slow clients send or fetch more than the node's memory, and retry after a 503; then ten times as many
  balance  all clients search at one of three nodes, compared with a single node

Verdicts are ok, FAIL, and miss for goals that are only reported: reads, and more than three times capacity.
Exits with 1 after a FAIL.

examples:
  sudo bench/run overload
  sudo bench/run overload load --works publishes --nodes 1 --multiples 3 --timeline
  sudo bench/run overload memory --cases raw,http2 --crowd-seconds 0
  sudo bench/run overload balance --flags='--balance least_connections'
"""
import argparse
import contextlib
import math
import os
import pathlib
import resource
import shlex
import signal
import sys
import time
from collections.abc import Callable, Collection, Iterator, Sequence

from local import build  # also puts the harness on the path

from overload import memory, peaks, plot
from overload.verdicts import Verdicts
from overload.works import WORKS
from scale import Failed
from scale.main import ROOT, absolute, positive

PARTS = ("load", "memory", "balance")
LOAD_WORKS = ("publishes", "writes", "searches", "sign-ins", "reads")
BALANCE_WORKS = ("searches", "chat-searches")


def some_of(names: Collection[str]) -> Callable[[str], list[str]]:
    def parse_names(text: str) -> list[str]:
        for name in text.split(","):
            if name not in names:
                raise argparse.ArgumentTypeError(f"{name!r} is not one of {', '.join(names)}")
        return text.split(",")
    return parse_names


def positive_number(text: str) -> float:
    with contextlib.suppress(ValueError):
        if 0 < float(text) < math.inf:
            return float(text)
    raise argparse.ArgumentTypeError(f"{text!r} is not a positive number")


def parse(arguments: Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="bench/run overload", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("parts", nargs="?", type=some_of(PARTS), default=PARTS, metavar="PART,...", help="default: all")
    add("--binary", type=absolute, default=os.environ.get("BELFRY"), metavar="FILE",
        help="default: $BELFRY, or a new release build")
    add("--flags", type=shlex.split, default=[], help="for every node, like --flags='--workers 2'")
    add("--cores", type=positive_number, help="CPU quota of each node (0.05 to 0.25, by workload; memory: 1)")
    add("--period-ms", type=positive, default=100, metavar="MS", help="of the CPU quota (%(default)s)")
    add("--memory-mib", type=positive, metavar="MIB",
        help=f"limit of each node ({peaks.MEMORY_MIB}; memory: {memory.MEMORY_MIB})")
    add("--keep", type=lambda path: pathlib.Path(absolute(path)), metavar="DIR",
        help="saves each node's log and final metrics there")
    add = parser.add_argument_group("load and balance").add_argument
    add("--works", type=some_of(WORKS), metavar="NAME,...",
        help=f"load: {', '.join(LOAD_WORKS)}; balance: {', '.join(BALANCE_WORKS)}")
    add("--accounts", type=positive, default=4, metavar="N", help="that send the load (%(default)s)")
    add("--light-connections", type=int, default=8, metavar="N",
        help="that the light account opens to each node before the load (%(default)s)")
    add("--clients", type=positive, metavar="N", help="for each node in a closed loop (3 to 64, by workload)")
    add("--seconds", type=positive, default=10, metavar="S", help="of each peak, and of balance (%(default)s)")
    add = parser.add_argument_group("load").add_argument
    add("--nodes", type=lambda text: list(map(positive, text.split(","))), default="1,3", metavar="N,...",
        help="cluster sizes (%(default)s)")
    add("--multiples", type=lambda text: list(map(positive_number, text.split(","))), default="3,10", metavar="X,...",
        help="the peaks, times capacity (%(default)s)")
    add("--capacity-seconds", type=positive, default=4, metavar="S", help="of the closed loop (%(default)s)")
    add("--recovery-seconds", type=positive, default=7, metavar="S", help="after each peak (%(default)s)")
    add("--at-one-node", action="store_true", help="all clients use the first node, not each in turn")
    add("--timeline", action="store_true", help="also prints the figures of each second")
    add("--plot", type=absolute, default=str(ROOT / "build/overload.svg"), metavar="FILE",
        help="the SVG to write (build/overload.svg)")
    add = parser.add_argument_group("memory").add_argument
    add("--cases", type=some_of(memory.CASES), default=list(memory.CASES), metavar="NAME,...",
        help=", ".join(memory.CASES))
    add("--crowd-seconds", type=lambda text: 0 if text == "0" else positive(text), default=30, metavar="S",
        help="of ten times the clients; 0 skips it (%(default)s)")
    add("--settle-seconds", type=positive, default=5, metavar="S", help="until memory is read again (%(default)s)")
    options = parser.parse_args(arguments)
    if options.binary and not os.access(options.binary, os.X_OK):
        parser.error(f"{options.binary} is not an executable file")
    if options.period_ms * (options.cores or min(work.cores for work in WORKS.values())) < 1:
        parser.error("the kernel's smallest CPU quota is 1 ms a period: raise --cores or --period-ms")
    return options


@contextlib.contextmanager
def reported(verdicts: Verdicts, name: str) -> Iterator[None]:
    try:
        yield
    except (Failed, AssertionError, OSError, EOFError) as error:  # the harness and the setup's requests assert
        verdicts.add("FAIL", name, str(error))


def run_loads(options: argparse.Namespace, verdicts: Verdicts) -> None:
    curves: dict[int, dict[str, list[plot.Point]]] = {}
    for count in options.nodes:
        for work in options.works or LOAD_WORKS:
            with reported(verdicts, f"{work}, {count} nodes"):
                curves.setdefault(count, {})[work] = peaks.load(options, verdicts, work, count)
    if curves:
        path = pathlib.Path(options.plot)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(plot.svg(curves))
        print(f"wrote {path}")


def main(arguments: Sequence[str]) -> int:
    options = parse(arguments)
    if not options.binary:
        os.chdir(ROOT)
        build("belfry")
        options.binary = str(ROOT / "build/belfry")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that nodes and cgroups are removed
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    print(f"{time.strftime('%Y-%m-%d')}, {os.cpu_count()} cores, load average {os.getloadavg()[0]:.1f}: "
          f"bench/run overload {shlex.join(arguments)}", flush=True)
    verdicts = Verdicts()
    if "load" in options.parts:
        run_loads(options, verdicts)
    if "memory" in options.parts:
        for case in options.cases:
            with reported(verdicts, f"memory, {case}"):
                memory.measure(options, verdicts, case)
    if "balance" in options.parts:
        for work in options.works or BALANCE_WORKS:
            with reported(verdicts, f"balance, {work}"):
                peaks.balance(options, verdicts, work)
    print(", ".join(f"{count} {verdict}" for verdict, count in verdicts.counts.items()))
    return 1 if verdicts.counts["FAIL"] else 0
