"""An operator's nodes. The drill acts on them by the operator's commands, or by signals if their data is local."""
import contextlib
import ctypes
import os
import re
import select
import signal
import socket
import ssl
import subprocess
import urllib.parse
from collections.abc import Mapping
from pathlib import Path

from harness import Endpoint, settings
from rig.real.lab import set_wall_clock
from rig.real.system import SetupError

COMMAND_TIMEOUT_S = 120
SIGNALS = {"kill": signal.SIGKILL, "term": signal.SIGTERM, "pause": signal.SIGSTOP, "resume": signal.SIGCONT}
IN_A_LAB = "let the drill's `lab` start nodes in network namespaces"
REFUSALS = {"cut": f"cannot break the link between two nodes: {IN_A_LAB}",
            "isolate": f"cannot isolate a node: pass --isolate-command and --heal-command, or {IN_A_LAB}",
            "jump": "cannot move a node's wall clock: pass --jump-command and --set-command, or preload wall_shim.so "
                    f"and name a WALL_FILE (tests/clocks/wall.c), or {IN_A_LAB}"}
SYS_PIDFD_OPEN = 434  # on x86-64 and arm64; conda's builds of Python may lack os.pidfd_open


def holder(data: str) -> int:
    """The pid of the node that has locked a data directory."""
    with contextlib.suppress(OSError):
        lock, locks = os.stat(f"{data}/lock"), Path("/proc/locks").read_text()
        for pid in re.findall(rf"^\d+: FLOCK +\S+ +\S+ (\d+) \S+:{lock.st_ino} ", locks, re.M):
            for link in Path(f"/proc/{pid}/fd").glob("*"):
                with contextlib.suppress(OSError):
                    if os.path.samestat(link.stat(), lock):
                        return int(pid)
    raise SetupError(f"no node uses the data directory {data}")


def signal_and_wait(pid: int, number: int) -> bool:
    """Waits for the end of the process, if the signal causes it. Returns False after a timeout."""
    descriptor = ctypes.CDLL(None, use_errno=True).syscall(SYS_PIDFD_OPEN, pid, 0)
    if descriptor < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    with open(descriptor, "rb") as process:
        os.kill(pid, number)
        ended = select.poll()
        ended.register(process, select.POLLIN)
        return number not in (signal.SIGKILL, signal.SIGTERM) or bool(ended.poll(1000 * COMMAND_TIMEOUT_S))


class Invocation:
    """How a running process was started."""

    def __init__(self, pid: int) -> None:
        def words(name: str) -> list[str]:
            return os.fsdecode(Path(f"/proc/{pid}/{name}").read_bytes()).split("\0")[:-1]
        self.arguments, self.folder = words("cmdline"), os.readlink(f"/proc/{pid}/cwd")
        self.environment = dict(word.split("=", 1) for word in words("environ") if "=" in word)
        log = os.readlink(f"/proc/{pid}/fd/2")
        self.log = log if os.path.isfile(log) else os.devnull
        status = Path(f"/proc/{pid}/status").read_text()
        self.ids = {name: [int(word) for word in numbers.split()]
                    for name, numbers in re.findall(r"^(Uid|Gid|Groups):(.*)", status, re.M)}

    def start(self) -> None:
        """As the same user: under root, a node would write files that its owner cannot open."""
        groups = self.ids["Groups"] if os.geteuid() == 0 else None  # only root may set them
        with open(self.log, "ab") as log:
            subprocess.Popen(self.arguments, env=self.environment, cwd=self.folder, stdin=subprocess.DEVNULL,
                             stdout=log, stderr=log, start_new_session=True,
                             user=self.ids["Uid"][0], group=self.ids["Gid"][0], extra_groups=groups)


class AttachedNode(Endpoint):
    def __init__(self, number: int, url: str, data: str, commands: Mapping[str, str], ca_file: str | None) -> None:
        """One of `url` and `data` may be empty. `commands` are shell lines, by action."""
        self.number, self.name, self.data, self.commands = number, f"n{number}", data, commands
        self.invocation = Invocation(holder(data)) if data and not (url and "start" in commands) else None
        arguments = self.invocation.arguments if self.invocation else []
        self.wall = self.invocation.environment.get("WALL_FILE") if self.invocation else None
        if not url and "--listen" not in arguments[:-1]:
            raise SetupError(f"{data}: pass --nodes URL,URL,..., since its command line has no --listen")
        url = url or arguments[arguments.index("--listen") + 1].split(",")[0]
        parts = urllib.parse.urlsplit(url if "://" in url else f"http://{url}")
        try:
            port = parts.port or (443 if parts.scheme == "https" else 80)
        except ValueError:
            port = 0
        if parts.scheme not in ("http", "https") or not parts.hostname or not port:
            raise SetupError(f"not an address of a node: {url}")
        self.url = f"{parts.scheme}://{parts.hostname}:{port}"
        super().__init__("127.0.0.1" if self.url.startswith("http://localhost:") else parts.hostname, port, timeout=2)
        if parts.scheme == "https":
            settings.TLS[self.host, port] = self._verified_context(ca_file)
        elif self.probe("/livez")[0] != 200 and self._speaks_tls():
            raise SetupError(f"{self.host}:{port} uses TLS: pass the nodes' https:// addresses as --nodes, "
                             "and their CA as --ca-file")

    def _speaks_tls(self) -> bool:
        try:
            return bool(ssl.get_server_certificate((self.host, self.port), timeout=2 * settings.SLOW))
        except OSError:
            return False

    def _verified_context(self, ca_file: str | None) -> ssl.SSLContext:
        try:
            context = ssl.create_default_context(cafile=ca_file)
            with socket.create_connection((self.host, self.port), timeout=10) as plain:
                context.wrap_socket(plain, server_hostname=self.host).close()
        except OSError as error:
            raise SetupError(f"no TLS connection to {self.url}: {error}; --ca-file names its CA") from None
        return context

    def require(self, action: str) -> None:
        local = [*SIGNALS, "start", *(["jump", "set"] if self.wall else [])] if self.data else []
        if action not in [*self.commands, *local]:
            usual = f"cannot {action} {self.url}: pass --{action}-command, or --data for local nodes"
            raise SetupError(REFUSALS.get(action, usual))

    def act(self, action: str, jump_ms: int) -> None:
        if action in self.commands:
            self._run(self.commands[action], jump_ms)
        elif action in SIGNALS:
            self._signal(SIGNALS[action])
        elif action == "start" and self.invocation:
            self.invocation.start()
        elif self.wall:
            set_wall_clock(Path(self.wall), jump_ms if action == "jump" else 0)

    def _run(self, command: str, jump_ms: int) -> None:
        values = {"n": self.number, "url": self.url, "host": self.host, "port": self.port, "data": self.data,
                  "ms": jump_ms}
        line = re.sub(r"\{(\w+)\}", lambda name: str(values.get(name[1], name[0])), command)
        try:
            done = subprocess.run(line, shell=True, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                                  timeout=COMMAND_TIMEOUT_S)
        except subprocess.TimeoutExpired as error:
            raise SetupError(str(error)) from None
        if done.returncode != 0:
            raise SetupError(f"{line}: exit status {done.returncode}: {(done.stderr or done.stdout).strip()}")

    def _signal(self, number: int) -> None:
        if not signal_and_wait(holder(self.data), number):
            raise SetupError(f"{self.name} has not exited after {COMMAND_TIMEOUT_S} s")
