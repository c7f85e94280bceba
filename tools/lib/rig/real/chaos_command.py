"""The command line of `tools/drill chaos`."""
import argparse
import dataclasses
import json
import os
import random
import shutil
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

from rig import page, terminal
from rig.real import campaign, disk, etcd, system
from rig.scenarios import plan
from rig.real.lab import Equipment, RealLab
from rig.result import Result
from rig.runner import Run, node_flags, zones_for
from rig.traffic import SERVER_FLAGS

ROOT = Path(__file__).resolve().parents[4]
DEFAULT_FLAGS_DISK_BYTES = 1024 * disk.MIB  # log segments are larger then
DESCRIPTION = """Starts a cluster in namespaces of its own, writes every kind of data, and injects faults in
random order. After each fault it compares all acknowledged writes with what the API returns.
Needs root. Exit status: 0 passed, 1 a problem was found, 2 the drill could not run."""


def parse(argv: Sequence[str]) -> argparse.Namespace:
    faults = "\n".join(f"  {name:<14}{fault.__doc__}" for name, fault in plan.FAULTS.items())
    scenarios = "\n".join(f"  {name:<22}{scenario.summary}" for name, scenario in plan.SCENARIOS.items())
    parser = argparse.ArgumentParser(prog="tools/drill chaos", description=DESCRIPTION,
                                     epilog=f"faults:\n{faults}\n\nscenarios:\n{scenarios}",
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("nodes", nargs="*", type=int, help="size of the cluster, 3 to 9 (3); runs take several in turn")
    add("--seed", type=int, default=random.randrange(1 << 30), help="chooses the faults and their order (random)")
    add("--faults", type=int, default=6, metavar="N", help="number of faults in a run (6)")
    add("--only", default=",".join(plan.FAULTS), metavar="A,B", help="the kinds of faults to choose from (all)")
    add("--scenario", choices=plan.SCENARIOS, help="its steps, instead of random faults")
    add("--etcd", action="store_true", help="after one-disk-hangs or sick-disks, measure etcd on a hung disk too")
    add("--copies", choices=("3", "5", "all"), help="of each partition, from six nodes on (3)")
    add("--fail-fast", action="store_true", help="end a run after the first fault that shows a problem")
    add("--runs", type=int, default=1, metavar="N", help="number of runs, with consecutive seeds (1)")
    add("--jobs", type=int, default=1, metavar="N", help="runs at the same time (1)")
    add("--html", metavar="FILE", help="where a single run writes its report (in a new temporary folder)")
    add("--json", action="store_true", help="print a single run's result as JSON; the text goes to standard error")
    add("--binary", default=str(ROOT / "build/belfry"), metavar="FILE", help="the belfry to test (build/belfry)")
    add("--old-binary", metavar="FILE", help="what an upgrade starts from (the last release, built from git history)")
    add("--flags", default="", help="more flags for belfry serve, separated by spaces")
    options = parser.parse_args(argv)
    if options.scenario:
        scenario = plan.SCENARIOS[options.scenario]
        if options.nodes not in ([], [scenario.nodes]) or options.copies not in (None, "3"):
            parser.error(f"--scenario {options.scenario} begins with {scenario.nodes} nodes, and keeps 3 copies")
        options.nodes = [scenario.nodes]
    if options.etcd and options.scenario not in ("one-disk-hangs", "sick-disks"):
        parser.error("--etcd needs --scenario one-disk-hangs or sick-disks")
    options.nodes = options.nodes or [3]
    unknown = [kind for kind in options.only.split(",") if kind not in plan.FAULTS]
    if unknown:
        parser.error(f"--only: there is no fault {unknown[0]!r}; choose from {', '.join(plan.FAULTS)}")
    if not all(3 <= size <= 9 for size in options.nodes):
        parser.error("a cluster has 3 to 9 nodes")
    if min(options.faults, options.runs, options.jobs) < 1:
        parser.error("--faults, --runs and --jobs must be at least 1")
    if options.runs == 1 and len(options.nodes) > 1:
        parser.error("several cluster sizes need --runs")
    if options.runs > 1 and (options.html or options.json):
        parser.error("--html and --json are for a single run")
    return options


def equipment_for(faults: Sequence[str]) -> Equipment:
    if faults[0] not in plan.IMPAIRMENTS:
        return Equipment()
    return Equipment(DEFAULT_FLAGS_DISK_BYTES, faults[0] in plan.SICK_DISKS, faults[0] in plan.DELAYED_FAILOVERS)


def single_run(options: argparse.Namespace) -> bool:
    def say(text: str) -> None:
        print(text, file=sys.stderr if options.json else sys.stdout, flush=True)

    binary = first_binary = str(system.built("belfry", Path(options.binary)))
    wall_shim = system.built("wall_shim", Path(binary).with_name("wall_shim.so"), ROOT / "build/wall_shim.so")
    if options.html and not os.access(Path(options.html).resolve().parent, os.W_OK):
        raise system.SetupError(f"--html: cannot write {options.html}")
    faults = (plan.ordered(plan.SCENARIOS[options.scenario].steps, options.seed) if options.scenario
              else plan.draw(options.seed, options.only.split(","), options.faults))
    if options.scenario == "mishaps":
        system.built("belfry_next", Path(f"{binary}_next"))
        faults.append("replicas")
    if options.etcd:
        if not shutil.which("etcd"):
            raise system.SetupError("etcd is missing: install etcd-server")
        faults.append("etcd")
    if options.copies:
        os.environ["BELFRY_COPIES"] = options.copies
    if "upgrade" in faults:
        release = (ROOT / "tools/lib/testing/releases.txt").read_text().split()[-1]
        old = options.old_binary or system.run(ROOT / "tools/release-binary", release, timeout=900).strip()
        first_binary = os.path.abspath(old)
    system.enter_namespaces()
    folder = Path(tempfile.mkdtemp(prefix="belfry-chaos-"))
    say(f"{options.nodes[0]} nodes, seed {options.seed}: {', '.join(faults)}")
    if not disk.has_loop_devices():
        say("This machine has no loop devices, so a power cut keeps unsynced writes.")
    say(terminal.HEADER)
    flags = ([*SERVER_FLAGS, *options.flags.split()] if faults[0] in plan.IMPAIRMENTS
             else node_flags(options.nodes[0], faults, options.flags.split()))
    lab = RealLab(folder, first_binary, flags, zones_for(faults), wall_shim, equipment_for(faults))
    run = Run(Result(options.seed, options.nodes[0], system.run(binary, "version").strip()), lab, faults, binary,
              plan.STEPS | {"etcd": etcd.etcd_disk_hangs})
    result = run.execute(lambda step: say(terminal.step_lines(step)), options.fail_fast)
    say(terminal.summary(result))
    if result.passed():
        shutil.rmtree(folder)
    else:
        say(f"logs of the nodes: {folder}")
    if options.html or not options.json or not result.passed():
        report = Path(options.html or folder / "report.html")
        report.parent.mkdir(exist_ok=True)
        report.write_text(page.render(result))
        say(f"report: {report}")
    if options.json:
        print(json.dumps({**dataclasses.asdict(result), "counts": result.counts()}))
    return result.passed()


def main(argv: Sequence[str]) -> int:
    options = parse(argv)
    if options.runs == 1:
        return 0 if single_run(options) else 1
    system.require_tools()
    shared = [f"--{name.replace('_', '-')}={getattr(options, name)}"
              for name in ("faults", "only", "scenario", "copies", "binary", "old_binary", "flags")
              if getattr(options, name)]
    shared += ["--fail-fast"] * options.fail_fast + ["--etcd"] * options.etcd
    seeds = range(options.seed, options.seed + options.runs)
    return 0 if campaign.run_all(seeds, options.nodes, options.jobs, shared) else 1
