"""Measures how capacity grows with the number of nodes, prints tables, and plots the curve.

One machine cannot run many nodes at full speed. So capacity is the inverse of the busiest node's CPU time per request,
and of the bytes that the fullest node stores. --quota checks this against real throughput. Nodes have default flags,
except that rate limits are off and password hashes are cheap. Exits with 1 if a node or a request fails.

examples:
  bench/run scale
  bench/run scale --nodes 3,9 --works writes
  sudo bench/run scale --quota 0.1
  bench/run scale --nodes 3 --rounds 5 --binary old/belfry --binary build/belfry
"""
import argparse
import contextlib
import os
import pathlib
import shlex
import shutil
import signal
import sys
import time
from collections.abc import Sequence

from local import build  # also puts the harness on the path

from scale import Failed, load, plot
from scale.nodes import Nodes
from scale.quotas import SHARE_MIN, Quotas
from scale.report import Report, short
from scale.works import WORKS, Works

ROOT = pathlib.Path(__file__).resolve().parents[2]
ALL_WORKS = (*WORKS, "bytes")
# A node that has used its quota is stalled, which must not start elections.
QUOTA_FLAGS = ["--election-timeout-ms", "2000", "--heartbeat-ms", "200"]
WARM_UP_S = 1
UNCOUNTED_MAX = 0.05
CHECKPOINT_S = 2.5  # by then every replica has committed its state and written it back


def positive(text: str) -> int:
    if not text.isdigit() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"{text!r} is not a positive integer")
    return int(text)


def absolute(path: str) -> str:
    return os.path.abspath(path)


def parse(arguments: Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="bench/run scale", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--nodes", type=lambda text: sorted(set(map(positive, text.split(",")))), default="1,3,6,9,12",
        metavar="N,...", help="cluster sizes (%(default)s)")
    add("--works", type=lambda text: text.split(","), default=",".join(ALL_WORKS), metavar="NAME,...",
        help="workloads (%(default)s)")
    add("--seconds", type=positive, default=5, help="of each load (%(default)s)")
    add("--rounds", type=positive, default=1, help="each starts new clusters; figures are medians (%(default)s)")
    add("--connections", type=positive, default=64, help="to each node (%(default)s)")
    add("--data-set", type=float, default=1, metavar="FACTOR", help="scales the data set of `bytes` (%(default)s)")
    add("--binary", action="append", type=absolute, metavar="FILE",
        help="default: $BELFRY, or a new release build; two are compared, in alternating order")
    add("--flags", type=shlex.split, default=[], help="for every node, like --flags='--copies 5'")
    add("--quota", type=float, default=0, metavar="CORES",
        help="also measure throughput with each node held to this part of a core; needs root")
    add("--plot", type=absolute, default=str(ROOT / "build/scale.svg"), metavar="FILE",
        help="the SVG to write (build/scale.svg)")
    options = parser.parse_args(arguments)
    options.binary = options.binary or ([os.path.abspath(os.environ["BELFRY"])] if "BELFRY" in os.environ else [])
    cores = len(os.sched_getaffinity(0))
    problems = [
        (set(options.works) - set(ALL_WORKS), "--works takes " + ", ".join(ALL_WORKS)),
        (len(options.binary) > 2, "--binary may be given twice at most"),
        *((not os.access(binary, os.X_OK), f"{binary} is not an executable file") for binary in options.binary),
        (not options.data_set > 0, "--data-set must be positive"),
        (options.quota and not SHARE_MIN <= options.quota <= 0.8 * cores / options.nodes[-1],
         f"--quota must be at least {SHARE_MIN:g}, and leave a fifth of the {cores} cores to the load generator"),
        (not shutil.which("wrk"), "wrk is missing: run tools/deps --bench")]
    for is_wrong, problem in problems:
        if is_wrong:
            parser.error(problem)
    return options


def progress(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def run_load(options: argparse.Namespace, nodes: Nodes, works: Works, work: str) -> load.Load:
    load.run(nodes, works.requests[work], options.connections, WARM_UP_S)
    result = load.run(nodes, works.requests[work], options.connections, options.seconds)
    progress(f"  {work}: {short(result.rate)}/s; µs per request, by node: " +
             " ".join(short(1e6 * used / result.succeeded) for used in sorted(result.cpu_seconds, reverse=True)))
    if options.connections * len(nodes.ports) > UNCOUNTED_MAX * result.succeeded:
        progress("  warning: the requests in flight at the end inflate this figure; raise --seconds")
    if result.failed:
        progress("\n".join([f"  {result.failed} requests failed", *nodes.failed_requests()]))
    if result.elections:
        nodes.settle()
    return result


def measure(options: argparse.Namespace, report: Report, binary: int, count: int) -> None:
    """One round on a new cluster."""
    timed = [work for work in WORKS if work in options.works]
    with contextlib.ExitStack() as stack:
        quotas = stack.enter_context(contextlib.closing(Quotas(count, options.quota))) if options.quota else None
        flags = [*(QUOTA_FLAGS if quotas else []), *options.flags]
        nodes = stack.enter_context(contextlib.closing(Nodes(options.binary[binary], count, flags)))
        works = Works(nodes.ports, len(nodes.terms()) - 1)
        if "bytes" in options.works:
            works.store_data_set(options.data_set)
            time.sleep(CHECKPOINT_S)
            nodes.settle()
            for name, stored in nodes.stored_bytes().items():
                report.stored[binary, count, name].append(stored)
        for work in timed:
            report.loads[binary, count, work].append(run_load(options, nodes, works, work))
        if quotas:
            progress("  with quotas:")
            time.sleep(CHECKPOINT_S)  # or the quota would pay for the background work of the faster loads
            quotas.confine(nodes.pids())
            for work in timed:
                report.throttled[binary, count, work].append(run_load(options, nodes, works, work))


def write_plot(report: Report, path: pathlib.Path) -> None:
    curves = report.curves()
    if any(len(curve) > 1 for curve in curves.values()):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(plot.svg(curves, "The inverse of the busiest node's CPU time per request, or stored bytes."))
        progress(f"wrote {path}")


def main(arguments: Sequence[str]) -> int:
    options = parse(arguments)
    if not options.binary:
        os.chdir(ROOT)
        build("belfry")
        options.binary = [str(ROOT / "build/belfry")]
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that nodes and cgroups are removed
    report = Report(f"{time.strftime('%Y-%m-%d')}, {os.cpu_count()} cores: bench/run scale {shlex.join(arguments)}\n"
                    f"Rounds: {options.rounds}, of {options.seconds} s, with {options.connections} connections to each "
                    "node.", options.binary, options.quota)
    binaries = range(len(options.binary))
    status = 0
    try:
        for number in range(options.rounds):
            for count in options.nodes:
                for binary in reversed(binaries) if number % 2 else binaries:
                    progress(f"round {number + 1}, {count} nodes, {options.binary[binary]}")
                    measure(options, report, binary, count)
    except (Failed, AssertionError, OSError, EOFError) as error:  # the harness and the setup's requests assert
        progress(f"bench/run scale: {error}")
        status = 1
    if report.loads or report.stored:
        print(report.text(), end="")
    if status == 0:
        write_plot(report, pathlib.Path(options.plot))
    return 1 if report.failures() else status
