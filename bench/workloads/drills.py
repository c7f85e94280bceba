"""Pauses and recovery times of three nodes in the drills: stopped nodes, sick disks and slow links. Needs root.

Each row runs tools/drill, and fails if the drill finds a problem or a time bound is missed."""
import json
import os
import subprocess
from collections.abc import Mapping
from typing import Any

from core import ROOT, Failed
from core.report import COLUMN
from core.trial import Figures, Row, Trial
from peers.etcd import Etcd

PROGRAMS = ["wall_shim"]
FAULTS = {"term": "graceful restart", "stop": "SIGSTOP for 5 s", "isolate": "node cut off", "link": "one broken link"}
DISK_COLUMNS = {"requests": "requests at the other nodes", "failed": "failed", "pause_s": "pause, s",
                "recovery_s": "the victim serves again after, s"}
LINKS = "failover-on-lan", "failover-at-100-ms", "failover-at-300-ms", "catch-up-at-100-mbit"
LINK_COLUMNS = {"failover_s": "failover, s", "silent_failover_s": "after a silent death, s",
                "catch_up_s": "catching up, s", "received_ratio": "received bytes per missing byte"}


def drill(trial: Trial, *arguments: str) -> Any:
    """Returns its report. It finds the benchmarks' etcd before the system's."""
    if trial.options.share or trial.options.disk:
        raise Failed("the drills start their own nodes, so --share and --disk do not apply")
    path = os.pathsep.join([os.path.dirname(Etcd.path()), os.environ["PATH"]])
    done = subprocess.run([ROOT / "tools/drill", *arguments, "--json", "--binary", trial.system.binary,
                           "--flags=" + " ".join(trial.options.flags)],
                          capture_output=True, text=True, env={**os.environ, "PATH": path})
    if done.returncode != 0:
        wrong = json.loads(done.stdout or "{}").get("wrong", [])
        raise Failed("\n".join([f"tools/drill {' '.join(arguments)} has failed", *wrong, done.stderr]))
    return json.loads(done.stdout)


def pauses(trial: Trial) -> Figures:
    for fault, name in FAULTS.items():
        report = drill(trial, "lab", "3", f"--fault={fault}", "--every=6", "--warm-up=1", "--rounds=1")
        (measured,) = report["rounds"]
        yield f"{name}{COLUMN}pause, s", measured["pause"]
        if measured["healed_s"] is not None:
            yield f"{name}{COLUMN}recovery, s", measured["healed_s"]


def scenario(trial: Trial, name: str, columns: Mapping[str, str], *flags: str) -> Figures:
    for step in drill(trial, "chaos", "--seed=1", f"--scenario={name}", *flags)["steps"]:
        line = f"etcd {Etcd.version()}, with a hung disk" if step["fault"] == "etcd" else f"`{step['fault']}`"
        yield from ((line + COLUMN + title, step["measured"][key])
                    for key, title in columns.items() if key in step["measured"])


def sick_disks(trial: Trial) -> Figures:
    """etcd runs inside the drill, on the same disks."""
    systems = trial.options.systems
    has_etcd = trial.is_subject and Etcd.is_installed() and (not systems or "etcd" in systems)
    return scenario(trial, "sick-disks", DISK_COLUMNS, *["--etcd"] * has_etcd)


def slow_links(trial: Trial) -> Figures:
    for name in LINKS:
        yield from scenario(trial, name, LINK_COLUMNS)


ROWS = [Row("pauses", pauses, rounds=3, seconds=0),
        Row("sick_disks", sick_disks, rounds=1, seconds=0),
        Row("slow_links", slow_links, rounds=1, seconds=0)]
