"""The command line of `belfry drill`: the failover drill on a cluster of its own, or with consent on the operator's."""
import argparse
import contextlib
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence

from harness import ports
from rig.real import failover_command, system
from rig.real.system import SetupError
from rig.scenarios.failover import FAULTS, Member

NODES, PEER_PORT_OFFSET, PR_SET_PDEATHSIG = 3, 1000, 1
DESCRIPTION = """A failover drill: loads a cluster while one node after another is killed, paused, cut off or restarted.
Exit status: 0 passed; 1 a write was lost or duplicated, a read stale or a request failed; 2 it could not run.

    belfry drill                                 three temporary nodes: kill -9 of the one that leads most
    belfry drill --fault stop --rounds 5         SIGSTOP for 5 s
    sudo belfry drill lab 3 --fault isolate      temporary nodes in network namespaces
    belfry drill --existing --data DIR,DIR,DIR   your nodes on this machine
    belfry drill --existing --nodes URL,URL,URL --kill-command 'ssh {host} systemctl kill -s KILL belfry' \\
        --start-command 'ssh {host} systemctl start belfry'

On your nodes the drill's accounts stay. Commands know {n} {url} {host} {port} {data} of the node, and {ms} by which to
jump."""


def parse(binary: str, argv: Sequence[str]) -> argparse.Namespace:
    parser = failover_command.new_parser("belfry drill", DESCRIPTION)
    parser.add_argument("--existing", action="store_true", help="act on your own nodes, those of --nodes or --data")
    parser.add_argument("--yes", action="store_true", help="--existing: do not ask for a confirmation")
    parser.set_defaults(binary=binary, rounds=3)
    options = failover_command.parse(parser, argv)
    names_nodes = bool(options.nodes or options.data)
    if names_nodes and not options.existing:
        parser.error("the drill takes down the nodes of --nodes and --data; add --existing to allow that")
    if options.existing and (options.lab_size or not names_nodes):
        parser.error("--existing needs --nodes or --data, and no lab")
    return options


def confirm(options: argparse.Namespace, members: Sequence[Member]) -> None:
    if not sys.stdin.isatty():
        raise SetupError("--existing needs a confirmation: run it in a terminal, or add --yes")
    print(f"This takes down running nodes ({FAULTS[options.fault].summary}, {options.rounds} times), loads the "
          "cluster, and leaves accounts named drill-... behind:",
          *(f"  {member.url}" for member in members), "Type yes to go on: ", sep="\n", end="", file=sys.stderr,
          flush=True)
    if sys.stdin.readline().strip() != "yes":
        raise SetupError("not confirmed; nothing was done")


@contextlib.contextmanager
def temporary_cluster(binary: str, folder: str, flags: Sequence[str]) -> Iterator[str]:
    """Runs `belfry local`, and yields its data directories. The operator's BELFRY_ settings do not apply to it."""
    port = ports.free_range(NODES, PEER_PORT_OFFSET)
    environment = {name: value for name, value in os.environ.items() if not name.startswith("BELFRY_")}
    with subprocess.Popen([binary, "local", "--nodes", str(NODES), "--data", folder, "--port", str(port), "--", *flags],
                          env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, start_new_session=True,
                          preexec_fn=lambda: system.call_libc("prctl", PR_SET_PDEATHSIG, signal.SIGTERM)) as local:
        try:
            if not (local.stdout and local.stdout.readline()):  # its first line comes when all nodes are ready
                raise SetupError("the drill's nodes did not start")
            yield ",".join(f"{folder}/node{number}" for number in range(1, NODES + 1))
        finally:
            local.terminate()
            local.communicate()


def drill_on_temporary_cluster(options: argparse.Namespace, claims: contextlib.ExitStack) -> bool:
    folder, failed = tempfile.mkdtemp(prefix="belfry-drill-"), False
    try:
        with temporary_cluster(options.binary, folder, options.flags.split()) as options.data:
            failed = not failover_command.drill(options, failover_command.attach(options, claims))
    finally:
        if failed:
            print(f"data and logs of the nodes are kept in {folder}", file=sys.stderr)
        else:
            shutil.rmtree(folder)
    return not failed


def main(binary: str, argv: Sequence[str]) -> int:
    if argv and argv[0] == "chaos":
        raise SetupError("the chaos drill needs test builds: run tools/drill chaos in a checkout")
    options = parse(binary, argv)
    with contextlib.ExitStack() as claims:
        if options.lab_size:
            passed = failover_command.drill_in_lab(options)
        elif options.existing:
            members = failover_command.attach(options, claims)
            if not options.yes:
                confirm(options, members)
            passed = failover_command.drill(options, members)
        else:
            passed = drill_on_temporary_cluster(options, claims)
    return 0 if passed else 1
