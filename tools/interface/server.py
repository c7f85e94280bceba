"""Runs a single node of any release, with every optional feature that adds metrics switched on."""
import contextlib
import http.client
import json
import re
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, NamedTuple, TypeVar

TIMEOUT_S = 60
T = TypeVar("T")


class Response(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    text: str

    def json(self) -> Any:
        return json.loads(self.text)


class Server:
    """A client that checks nothing: the descriptions of old releases do not match all their responses."""

    def __init__(self, port: int) -> None:
        self.port = port
        self.token = ""

    def request(self, method: str, target: str, body: object = None) -> Response:
        headers = {"Content-Type": "application/json"} if body is not None else {}
        if self.token:
            headers["Authorization"] = f"Bearer {self.token}"
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT_S)) as connection:
            connection.request(method, target, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            return Response(response.status, response.headers, response.read().decode())


def wait_for(what: str, probe: Callable[[], T | None]) -> T:
    deadline = time.monotonic() + TIMEOUT_S
    while not (result := probe()):
        if time.monotonic() > deadline:
            raise RuntimeError(f"timed out waiting for {what}")
        time.sleep(0.02)
    return result


def run(directory: Path, *command: str | Path) -> None:
    done = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=TIMEOUT_S)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(map(str, command))} failed: {done.stdout}{done.stderr}")


def serve_flags(binary: Path, directory: Path, known: set[str], collector_port: int) -> list[str]:
    """`known` has the flags of this binary's `serve`."""
    run(directory, binary, "secret", "backup.key")
    (directory / "backups").mkdir()
    listen = "127.0.0.1:0"
    flags = ["--data", "data", "--peer-listen", "127.0.0.1:0", "--partitions", "2", "--workers", "1",
             "--argon2-memory-kib", "8", "--argon2-passes", "1",
             "--backup-dir", "backups", "--backup-key-file", "backup.key"]
    if "--tls-cert-file" in known:
        run(directory, "openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=localhost",
            "-keyout", "tls.key", "-out", "tls.pem")
        flags += ["--tls-cert-file", "tls.pem", "--tls-key-file", "tls.key"]
        listen += ",tls=off"
    if "--otlp-url" in known:
        flags += ["--otlp-url", f"http://127.0.0.1:{collector_port}"]
    if "--limits" in known:
        flags += ["--limits", "off"]
    return [*flags, "--listen", listen]


@contextlib.contextmanager
def running(binary: Path, directory: Path, known_flags: set[str]) -> Iterator[Server]:
    log = directory / "log"
    with socket.socket() as collector, log.open("wb") as output:
        collector.bind(("127.0.0.1", 0))  # reserves a port that refuses spans
        flags = serve_flags(binary, directory, known_flags, collector.getsockname()[1])
        with subprocess.Popen([binary, "serve", *flags], cwd=directory, stdout=output, stderr=output) as process:
            def ready() -> re.Match[str] | None:
                if process.poll() is not None:
                    raise RuntimeError(f"the node did not start:\n{log.read_text()}")
                return re.search(r'"msg":"ready","detail":"HTTP on port (\d+)', log.read_text())
            try:
                yield Server(int(wait_for("the node to start", ready)[1]))
            finally:
                process.kill()
