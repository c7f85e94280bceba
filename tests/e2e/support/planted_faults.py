"""Plants bugs in a test build (tests/hooks/fault.c), and reads what they leave in the log."""
import contextlib
import http.client
import json
import os
import resource
import signal
from typing import Any

from harness import Client, Node
from harness.runs import Run
from rig.simulation import world

POISON = "poisonous"
# What the log gives as the cause of each fault's crash.
CAUSES = {"check": b"hooks/fault.c", "memory": b"out of memory", "segv": b"signal SEGV", "overflow": b"signal SEGV",
          "bus": b"signal BUS", "error": b"returns no error after a write"}


def forbid_core_files() -> None:
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


def plant(node: Node, fault: str, operation: str = "do_create", text: str = POISON) -> None:
    """Takes effect at the node's next start."""
    sanitizers = [f"{name}={os.environ.get(name, '')}:handle_segv=0:handle_sigbus=0:allocator_may_return_null=1"
                  for name in ("ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS")]
    node.prefix = ["env", f"FAULT={fault}", f"FAULT_OPERATION={operation}", f"FAULT_TEXT={text}", *sanitizers]
    if world.is_preloaded():  # the test has this process to itself, and its nodes inherit the limit
        forbid_core_files()
    else:
        node.before_exec = forbid_core_files


def expect_planted_end(run: Run) -> None:
    """Only a run that has a fault may end by it, and by no other."""
    for name, _, value in (str(word).partition("=") for word in run.command):
        if name == "KILL_AT" or (name, value) == ("FAULT", "kill"):
            run.expected_statuses.add(-signal.SIGKILL)
        elif name == "FAULT" and value in CAUSES:
            run.expect_crash(CAUSES[value])


def log_lines(node: Node, msg: str) -> list[dict[str, Any]]:
    complete = node.log_text().split("\n")[:-1]
    return [json.loads(line) for line in complete if f'"msg":"{msg}"' in line]


def fatal_lines(node: Node) -> list[dict[str, Any]]:
    return log_lines(node, "fatal internal error")


def attempt(client: Client, method: str, path: str, body: Any = None, **options: Any) -> int:
    """Returns the status, or 0 if the node has crashed."""
    with contextlib.suppress(OSError, http.client.HTTPException):
        return client.request(method, path, body, **options).status
    client.close()
    return 0


def reminder(title: str) -> dict[str, str]:
    return {"title": title, "due_at": "2090-01-01T00:00:00Z"}
