"""The operator's side of a rotation of the cluster secret."""
import json
from pathlib import Path
from typing import Any

from harness import Node, wait
from harness.cli import belfry

OLD, NEW, NEWER = "ab" * 32, "cd" * 32, "ef" * 32


def give(node: Node, *secrets: str) -> Node:
    """Stops the node, and writes the secret file for its next start."""
    if node.is_running():
        node.stop()
    path = Path(node.dir, "secrets")
    if not path.exists():
        path.touch(0o600)
        node.flags += ["--secret-file", str(path)]
    path.write_text("".join(secret + "\n" for secret in secrets))
    return node


def report(node: Node) -> Any:
    """None: the node cannot tell."""
    done = belfry("rotation", "-o", "json", "--data", node.data)
    found = json.loads(done.stdout) if '"complete"' in done.stdout else None
    assert (done.returncode == 0) == bool(found and found["complete"]), done
    return found


def wait_complete(node: Node) -> Any:
    def complete() -> Any:
        found = report(node)
        return found if found and found["complete"] else None
    return wait("the rotation is complete", complete, 30, 0.2)


def counts(found: Any, state: str) -> dict[str, int]:
    return {item["name"]: item[state] for item in found["stored"] if item[state]}
