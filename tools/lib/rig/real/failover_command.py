"""The command line of `tools/drill` and `tools/drill lab`."""
import argparse
import contextlib
import dataclasses
import functools
import glob
import itertools
import json
import os
import random
import secrets
import shutil
import signal
import socket
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from pathlib import Path

from harness import Endpoint, WaitTimeout, wait
from harness.client import MetricsRefused
from rig.lab import Unavailable
from rig.real import failover_report, system
from rig.real.attached import AttachedNode
from rig.real.lab import Equipment, RealLab
from rig.real.system import SetupError
from rig.scenarios.failover import FAULTS, READY_S, Failover, LabMember, Member, Plan, named
from rig.traffic import Finding, Traffic
from rig.workloads.api import Api, Missing
from rig.workloads.chain import Chain
from rig.workloads.reminders import Reminders

ACTIONS = ("kill", "start", "pause", "resume", "term", "isolate", "heal", "jump", "set")
DESCRIPTION = """A failover drill: loads a cluster while one node after another is killed, paused, cut off or restarted.
Exit status: 0 passed; 1 a write was lost or duplicated, a read stale or a request failed; 2 it could not run.

    tools/drill --rounds 20                      the nodes of tools/up: kill -9 of the one that leads most
    tools/drill --fault stop --rounds 5          SIGSTOP for 5 s
    tools/drill --fault term --victim each       a rolling restart
    tools/drill --data DIR,DIR,DIR               other nodes of this machine
    tools/drill --nodes URL,URL,URL --kill-command 'ssh {host} systemctl kill -s KILL belfry' --start-command '...'
    sudo tools/drill lab 3 --fault isolate       nodes of its own, in network namespaces
    sudo tools/drill chaos 5                     every kind of data under random faults: tools/drill chaos --help

The drill's accounts stay. Commands know {n} {url} {host} {port} {data} of the node, and {ms} by which to jump."""


def new_parser(program: str, description: str) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog=program, description=description,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--nodes", default="", metavar="URL,URL", help="their HTTP addresses; default: from their command lines")
    add("--data", default="", metavar="DIR,DIR", help="their data directories, if they are local")
    add("--ca-file", metavar="FILE", help="CA certificates (PEM) for https addresses; default: the system's")
    add("--invitation", metavar="CODE", help="for signup = invite: an invitation with 30 uses for each partition")
    add("--fault", choices=sorted(FAULTS), default="kill")
    add("--victim", default="leader", help="leader: the node that leads most; each: in turn; or a number or URL")
    add("--target", choices=("survivors", "all"), default="survivors",
        help="which nodes get the load; failures at the victim are counted separately")
    add("--rounds", type=int, default=20)
    add("--every", type=float, default=10, metavar="S", help="minimum time between faults (10)")
    add("--away", type=float, metavar="S", help="duration of a fault (kill, clock 2; stop, isolate, link 5; term 0)")
    add("--together", type=int, default=1, metavar="N", help="--fault clock: number of clocks that jump together (1)")
    add("--warm-up", type=float, default=3, metavar="S", help="before the first fault (3)")
    add("--connections", type=int, default=64, help="clients, each with one request at a time (64)")
    add("--think-ms", type=float, default=50, help="a client's time between two requests, on average (50)")
    add("--client-timeout", type=float, default=5, metavar="S")
    add("--limit-p50", type=float, metavar="S", help="exit 1 when the median of the rounds' pauses is longer")
    add("--limit-max", type=float, metavar="S", help="exit 1 when any pause is longer")
    add("--json", action="store_true", help="the report as JSON; the rounds go to standard error")
    for action in ACTIONS:
        add(f"--{action}-command", metavar="LINE", help=f"how to {action} a node")
    add("--binary", default="build/belfry", help="for nodes of the drill's own: the binary")
    add("--flags", default="", help="for nodes of the drill's own: flags of belfry serve, separated by spaces")
    add("--clean", action="store_true", help="lab: does nothing, since nodes and namespaces end with the drill")
    return parser


def parse(parser: argparse.ArgumentParser, argv: Sequence[str]) -> argparse.Namespace:
    words, lab_size = list(argv), None
    if words[:1] == ["lab"]:
        del words[0]
        lab_size = (int(words.pop(0)) if words and words[0].isdigit() else 0) or 3
    options = parser.parse_args(words, argparse.Namespace(lab_size=lab_size))
    options.away = FAULTS[options.fault].away_s if options.away is None else options.away
    if min(options.rounds, options.client_timeout) <= 0 or options.think_ms < 0 or not 0 < options.connections <= 10000:
        parser.error("--rounds, --connections, --client-timeout or --think-ms is out of range")
    if lab_size and lab_size > 9:
        parser.error("a lab has 1 to 9 nodes")
    return options


def attach(options: argparse.Namespace, claims: contextlib.ExitStack) -> list[Member]:
    urls, data = ([word for word in words.split(",") if word] for words in (options.nodes, options.data))
    data = data if urls or data else sorted(glob.glob(".run/node[1-9]"))
    if not urls and not data:
        raise SetupError("no nodes: tools/up starts some, or pass --nodes or --data")
    if urls and data and len(urls) != len(data):
        raise SetupError("--nodes and --data must list the same number of nodes")
    commands = {action: line for action in ACTIONS if (line := getattr(options, f"{action}_command"))}
    nodes = [AttachedNode(number, url, folder and os.path.abspath(folder), commands, options.ca_file)
             for number, (url, folder) in enumerate(itertools.zip_longest(urls, data, fillvalue=""), 1)]
    for node in nodes:
        for action in FAULTS[options.fault].actions:
            node.require(action)
        try:  # two drills would take each other's faults for failures
            claims.enter_context(socket.socket(socket.AF_UNIX)).bind(f"\0belfry-drill-{node.url}")
        except OSError:
            raise SetupError(f"another drill is running against {node.url}") from None
    return list(nodes)


def check_data(traffic: Traffic, members: Sequence[Member]) -> tuple[list[Finding], list[str]]:
    """Returns the findings, and the checks that could not be made."""
    findings, unchecked = [], []
    for member in (None, *members):
        try:
            findings += traffic.verify_at(member) if member else traffic.verify()
        except (WaitTimeout, Missing) as error:
            unchecked.append(" ".join(str(error).split()))
    return findings + traffic.ledger.take_findings(), unchecked


def count_partitions(members: Sequence[Member], plan: Plan) -> int:
    """Returns the number of data partitions. Fails unless the drill can see who leads them."""
    try:
        reports = [wait(f"{member.url}/metrics lists the partitions", Endpoint(member.host, member.port).leaderships)
                   for member in members]
    except MetricsRefused as error:
        raise SetupError(f"{error}, so the drill cannot find the leaders. "
                         "With admin-listen, pass those addresses as --nodes") from None
    if plan.victim == "leader" and plan.fault != "none":
        wait("one of the drill's nodes leads a partition", lambda: any(member.leads() for member in members))
    return max(max(report) for report in reports)


def drill(options: argparse.Namespace, members: Sequence[Member]) -> bool:
    say = functools.partial(print, file=sys.stderr if options.json else sys.stdout, flush=True)
    plan = Plan(**{field.name: getattr(options, field.name) for field in dataclasses.fields(Plan)})
    if plan.victim not in ("leader", "each") and not named(members, plan.victim):
        raise SetupError(f"no such node: {plan.victim}")
    if plan.fault != "none" and plan.target == "survivors" and len(members) < 2:
        raise SetupError("a single node has no survivors: pass --target all")
    say(failover_report.heading(plan, options.connections, len(members)),
        ", ".join(f"{member.name} {member.url}" for member in members), failover_report.COLUMNS, sep="\n")
    seed = secrets.randbits(40)
    api = Api(lambda: members, seed, secrets.token_hex(), options.client_timeout, has_homes=True)
    api.invitation, api.gives_email = options.invitation, False  # a real mail server would get bounces
    traffic = Traffic(api, seed, rate=1000 * options.connections / max(options.think_ms, 1e-3),
                      threads=options.connections, workloads=(Chain, Reminders), name="drill-")
    failover, trouble = Failover(members, traffic, plan, random.Random(seed)), None
    with contextlib.closing(traffic):
        for member in members:
            wait(f"{member.name} is ready at {member.url}", member.is_ready, READY_S, 0.05)
        traffic.setup(count_partitions(members, plan))
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, lambda *_: failover.interrupted.set())
        began, meter = time.monotonic(), failover_report.CpuMeter()
        traffic.resume()
        try:
            failover.run(lambda round_: say(failover_report.row(round_)))
        except (Unavailable, WaitTimeout, SetupError) as error:
            trouble = str(error)
        failover.finish()
        measured = {"seconds": time.monotonic() - began, "machine": meter.read(), "connections": options.connections}
        findings, unchecked = check_data(traffic, members)
    report = failover_report.build(failover, findings, trouble=trouble, unchecked=unchecked, **measured)
    limits = {"p50": options.limit_p50, "max": options.limit_max}
    report["wrong"] = failover_report.problems(report, plan.rounds, limits)
    print(json.dumps(report, indent=1) if options.json else failover_report.text(report))
    return not report["wrong"]


def drill_in_lab(options: argparse.Namespace) -> bool:
    """The nodes have default settings, and their data on the machine's disk."""
    binary = system.built("belfry", Path(options.binary))
    wall_shim = system.built("wall_shim", binary.with_name("wall_shim.so")) if options.fault == "clock" else None
    system.enter_namespaces()
    os.environ.setdefault("BELFRY_LIMITS", "off")
    folder = Path(tempfile.mkdtemp(prefix="belfry-lab-"))
    lab, passed = RealLab(folder, str(binary), options.flags.split(), None, wall_shim, Equipment(disk_bytes=0)), False
    try:
        with contextlib.closing(lab):
            lab.found(options.lab_size)
            passed = drill(options, [LabMember(lab, machine) for machine in lab.members])
    finally:
        if passed:
            shutil.rmtree(folder)
        else:
            print(f"data and logs of the nodes are kept in {folder}", file=sys.stderr)
    return passed


def guarded(program: str, command: Callable[[], int]) -> int:
    """Runs a drill's command. Returns its exit status, which is 2 if it could not run."""
    try:
        return command()
    except (SetupError, Unavailable, Missing, WaitTimeout, MetricsRefused) as error:
        print(f"{program}: {error}", file=sys.stderr)
        return 2
    except KeyboardInterrupt:
        return 130


def main(argv: Sequence[str]) -> int:
    options = parse(new_parser("tools/drill", DESCRIPTION), argv)
    if options.clean:
        return 0
    with contextlib.ExitStack() as claims:
        passed = drill_in_lab(options) if options.lab_size else drill(options, attach(options, claims))
    return 0 if passed else 1
