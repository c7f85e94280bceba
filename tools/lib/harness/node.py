"""A belfry process with a temporary data directory."""
import os
import re
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Callable
from typing import BinaryIO

from harness import processes, settings
from harness.client import Client, Endpoint, expect
from harness.runs import STATUS_AFTER, Run
from harness.waiting import wait

# Tests, searches and benchmarks create their topics with ordinary accounts.
os.environ.setdefault("BELFRY_TOPIC_CREATORS", "all")

# The log files of all nodes that are not closed, and functions that get a log file just before it is deleted.
open_logs: set[str] = set()
before_log_deleted: list[Callable[[str], None]] = []
# Functions that get a node's log file before each launch, and its new run afterwards.
before_launch: list[Callable[[str], None]] = []
after_launch: list[Callable[[Run], None]] = []


class Node(Endpoint):
    """Start, kill and stop it at will: its data stays until close()."""
    storage: "Node | None" = None  # the node that holds the data, if this one is a gateway (gateway.py)

    def __init__(self, *flags: str, binary: str | None = None) -> None:
        super().__init__("127.0.0.1", 0)
        self.dir = tempfile.mkdtemp(prefix="belfry-")
        self.data = os.path.join(self.dir, "data")
        self.log_path = os.path.join(self.dir, "log")
        self.binary = binary  # None: settings.BINARY at each launch
        self.flags = list(flags)
        self.hashing_flags = settings.CHEAP_HASHING
        self.listen = self.peer_listen = "127.0.0.1:0"
        self.prefix: list[str] = []  # a command that runs the binary
        self.before_exec: Callable[[], None] | None = None  # runs in the child process
        self.process: subprocess.Popen[bytes] | None = None
        self._run: Run | None = None

    # ---- starting and stopping ----

    def launch(self, *flags: str) -> int:
        """Starts the process without waiting. Returns the offset in the log at which this run begins."""
        command = [*self.prefix, self.binary or settings.BINARY, "serve", "--data", self.data, "--listen", self.listen,
                   "--peer-listen", self.peer_listen, *self.hashing_flags, *self.flags, *flags]
        return self.launch_command(command)

    def launch_command(self, command: list[str]) -> int:
        """Like launch(), with a whole command line."""
        open_logs.add(self.log_path)
        for function in before_launch:
            function(self.log_path)
        with open(self.log_path, "ab") as log:
            offset = log.tell()
            self.process = self.spawn(command, log)
        self._run = Run(command, self.process, self.log_path, offset)
        for observer in after_launch:
            observer(self._run)
        return offset

    def spawn(self, command: list[str], log: BinaryIO) -> subprocess.Popen[bytes]:
        return subprocess.Popen(command, stdout=log, stderr=log, preexec_fn=self.before_exec)

    def start(self, *flags: str, timeout: float = 30) -> "Node":
        return self.wait_until_ready(self.launch(*flags), timeout)

    def wait_until_ready(self, offset: int, timeout: float) -> "Node":
        """Waits for the "ready" line of the run that launch() began at `offset`, and takes the port from it."""
        def ready_line() -> re.Match[str] | None:
            exited = not self.is_running()
            text = self.log_text(offset)
            line = re.search(r'"msg":"ready","detail":"HTTP on port (\d+)', text)
            if exited and not line:
                self.expect_exit(1, 2)  # a refused start, which the caller hears of
                raise AssertionError("the node did not start:\n" + text[-3000:])
            return line
        self.port = int(wait("the node is ready", ready_line, timeout, 0.005, lambda: self.log_text(offset)[-3000:])[1])
        return self

    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def _launched(self) -> subprocess.Popen[bytes]:
        assert self.process is not None, "the node was never launched"
        return self.process

    def expect_exit(self, *statuses: int) -> None:
        """This run may end by itself with one of these statuses (runs.py)."""
        if self._run:
            self._run.expected_statuses.update(statuses)

    def expect_crash(self, cause: bytes) -> None:
        """This run may log internal errors that contain this text, and end by a fatal signal."""
        assert self._run is not None, "the node was never launched"
        self._run.expect_crash(cause)

    def wait_for_exit(self, status: int, timeout: float = 60) -> None:
        """Fails unless this run ends with that status."""
        self.expect_exit(status)
        actual = self._launched().wait(timeout=timeout * settings.SLOW)
        if actual != status:
            raise AssertionError(f"exit status {actual}\n{self.log_text()[-3000:]}")

    def send_signal(self, number: int) -> None:
        if number in STATUS_AFTER and self.is_running():
            self.expect_exit(STATUS_AFTER[number])
        self._launched().send_signal(number)

    def halt(self) -> None:
        """Pauses the process until go_on()."""
        processes.halt(self._launched().pid)

    def go_on(self) -> None:
        self.send_signal(signal.SIGCONT)

    def kill(self) -> None:
        self.send_signal(signal.SIGKILL)
        self._launched().wait()

    def crash(self) -> None:
        """Simulates a crash of the operating system: the next start rolls the state back to its checkpoint."""
        self.kill()
        with open(self.data + "/running", "r+b") as boot_id:
            boot_id.write(b"ffffffff")  # a simulated machine's first id begins with zeros

    def stop(self) -> None:
        """Stops the node gracefully, and fails unless it exits with status 0."""
        self.send_signal(signal.SIGTERM)
        self.wait_for_exit(0)

    def close(self) -> None:
        """Stops the node and deletes its directory."""
        if self.is_running():
            self.stop()
        if self.log_path in open_logs:
            open_logs.discard(self.log_path)
            for function in before_log_deleted:
                function(self.log_path)
        shutil.rmtree(self.dir, ignore_errors=True)

    # ---- looking at it ----

    @property
    def holder(self) -> "Node":
        """The node that stores this node's data: itself, unless it is a gateway."""
        return self.storage or self

    def identity(self, field: str = "node") -> str:
        """The id of the node, or with "cluster" that of its cluster."""
        with open(self.data + "/identity") as file:
            return next(line.split()[1] for line in file if line.startswith(field + " "))

    def anonymous_kib(self) -> int:
        return processes.anonymous_kib(self._launched().pid)

    def log_text(self, offset: int = 0) -> str:
        with open(self.log_path, "rb") as log:
            log.seek(offset)
            return log.read().decode("utf-8", "replace")

    def log_tail(self) -> str:
        """The end of the log, without request lines."""
        return "\n".join(line for line in self.log_text().splitlines() if '"msg":"request"' not in line)[-3000:]

    def runners(self) -> list[int]:
        """The pids of its `belfry scripts` processes."""
        return processes.children(self._launched().pid, "belfry\0scripts\0")

    def hashers(self) -> list[int]:
        """The pids of its `belfry hash` processes."""
        pid = self._launched().pid
        return processes.children(pid, "belfry\0hash\0") + processes.children(pid, "belfry\0hash\0insist\0")

    def client(self, token: str | None = None) -> Client:
        return Client(self.port, token)

    def signup(self, name: str, password: str = "correct horse") -> Client:
        """Creates an account, and returns a client that is signed in to it."""
        email = "".join(c if c.isalnum() or c in ".-" else f"={ord(c):x}" for c in name) + "@example.org"
        response = self.client().post("/v1/auth/signup", {"username": name, "email": email, "password": password})
        if response.status != 201:
            raise AssertionError(f"signup: {response.status} {response.text}")
        client = self.client(response.json["access_token"])
        client.refresh_token, client.user = response.json["refresh_token"], response.json["user"]
        return client

    def login(self, name: str, password: str = "correct horse") -> Client:
        """Starts a session, and returns its client."""
        session = expect(self.client().post("/v1/auth/login", {"login": name, "password": password}), 200)
        return self.client(session["access_token"])
