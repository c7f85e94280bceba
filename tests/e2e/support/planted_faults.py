"""Plants bugs in a test build (tests/hooks/fault.c), and reads what they leave in the log."""
import contextlib
import http.client
import json
import os
import resource
from typing import Any

from harness import Client, Node

POISON = "poisonous"


def plant(node: Node, fault: str, operation: str = "do_create", text: str = POISON) -> None:
    """Takes effect at the node's next start."""
    sanitizers = [f"{name}={os.environ.get(name, '')}:handle_segv=0:handle_sigbus=0:allocator_may_return_null=1"
                  for name in ("ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS")]
    node.prefix = ["env", f"FAULT={fault}", f"FAULT_OPERATION={operation}", f"FAULT_TEXT={text}", *sanitizers]
    node.before_exec = lambda: resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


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
