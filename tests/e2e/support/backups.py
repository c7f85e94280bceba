"""Makes, holds and restores backups, and reads what a restored node has."""
import contextlib
import json
import re
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from harness import Client, Node, settings, wait
from harness.cli import succeeds

DOUBT = "may be inconsistent across partitions"


def hashes(text: str) -> dict[int, tuple[str, ...]]:
    """partition -> (applied, rows, hash), as verify and backup print them."""
    found = re.findall(r"partition (\d+): applied (\d+), rows (\d+), hash ([0-9a-f]+)", text)
    return {int(m[0]): m[1:] for m in found}


def make_backup(node: Node) -> Any:
    """Has the node make a backup, and returns its status afterwards."""
    def status(*words: str) -> Any:
        return json.loads(succeeds("backups", *words, "--data", node.data, "-o", "json"))
    wait("no backup runs", lambda: not status()["running"], interval=0.05)  # a request would only join that one
    status("make")
    return wait("the backup ends", lambda: not (now := status())["running"] and now, interval=0.05)


@contextlib.contextmanager
def held_backup(flags: Sequence[object], file: Path, after: int) -> Iterator[SimpleNamespace]:
    """A backup into a pipe that is not read beyond `after` bytes until the block ends. Yields its later result."""
    result = SimpleNamespace()
    command = [settings.BINARY, "backup", "-", *map(str, flags)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0) as process:
        assert process.stdout and process.stderr
        start = b""
        while len(start) < after:
            start += process.stdout.read(after - len(start)) or pytest.fail(process.stderr.read().decode())
        yield result
        rest, errors = process.communicate(timeout=60 * settings.SLOW)
    file.write_bytes(start + rest)
    result.status, result.errors = process.returncode, errors.decode()


@contextlib.contextmanager
def restored(file: Path | str, key: str, *flags: str) -> Iterator[Node]:
    with contextlib.closing(Node()) as node:
        succeeds("restore", file, "--data", node.data, "--key-file", key, *flags)
        yield node.start()


def usernames(client: Client, path: str) -> set[str]:
    names: set[str] = set()
    cursor = ""
    while cursor is not None:
        page = client.get(f"{path}?limit=200" + (f"&cursor={cursor}" if cursor else ""))
        if page.status == 404:
            break
        assert page.status == 200, page.text
        names |= {item["username"] for item in page.json["items"]}
        cursor = page.json["next_cursor"]
    return names


def follows(client: Client, names: Sequence[str]) -> tuple[set[tuple[str, str]], set[tuple[str, str]]]:
    """The pairs (follower, followed) as the followers have them, and as the followed have them."""
    return ({(name, other) for name in names for other in usernames(client, f"/v1/users/{name}/following")},
            {(other, name) for name in names for other in usernames(client, f"/v1/users/{name}/followers")})
