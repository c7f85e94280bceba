"""Runs unchanged users of harness.Node and harness.Cluster in virtual time, on a simulated loopback interface.

What the simulation cannot do raises NotSimulated. Otherwise a test would hang, or pass without its limit or its fault.
"""
import contextlib
import os
import socket
import subprocess
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from typing import IO, Any, BinaryIO, NoReturn
from unittest import mock

from harness import Node, ports
from rig.simulation import world

MACHINE = 30  # of all processes; the machines of a lab count from 1
COMMAND_TIMEOUT_S = 600
INHERITED = ("LD_PRELOAD", "SIMULATION_WORLD")
# These run outside the simulation, while its time stands still. So they must use no socket, clock or random number.
FILE_PROGRAMS = {"cp", "git", "grep", "oathtool", "release-binary", "tar"}

_RealProcess = subprocess.Popen


class NotSimulated(Exception):
    def __init__(self, what: str) -> None:
        super().__init__(f"{what} cannot be simulated; such a test needs the marker real_time")


@contextlib.contextmanager
def _environment_of(command: Sequence[str], variables: Mapping[str, str] | None) -> Iterator[Sequence[str]]:
    """Applies a prefix `env NAME=VALUE...` to this process, whose children inherit it. Yields the rest."""
    variables = {name: os.environ[name] for name in INHERITED} | dict(variables or os.environ)
    while command[0] == "env" or "=" in command[0]:
        name, is_assignment, value = command[0].partition("=")
        variables |= {name: value} if is_assignment else {}
        command = command[1:]
    if os.environ["LD_PRELOAD"] not in variables["LD_PRELOAD"].split(":"):
        raise NotSimulated("another preloaded library")
    if not os.path.basename(command[0]).startswith("belfry"):
        raise NotSimulated(f"the program {command[0]}")
    with mock.patch.dict(os.environ, variables, clear=True):
        yield command


def _spawn(node: Node, command: list[str], log: BinaryIO) -> world.Process:
    if node.before_exec:
        raise NotSimulated("before_exec")
    with _environment_of(command, None) as rest:
        return world.Process(MACHINE, rest, log)


def _execute(command: list[str], source: IO[bytes], output: IO[bytes], errors: IO[bytes], timeout: float | None,
             env: Mapping[str, str] | None, cwd: str | None) -> int:
    if os.path.basename(command[0]) in FILE_PROGRAMS:
        env = {**(env or os.environ), "LD_PRELOAD": ""}
        return _RealProcess(command, stdin=source, stdout=output, stderr=errors, env=env, cwd=cwd).wait()
    with _environment_of(command, env) as rest, contextlib.chdir(cwd or "."):
        process = world.Process(MACHINE, rest, output, errors, source)
    return process.wait(timeout or COMMAND_TIMEOUT_S)


def _run(arguments: Sequence[Any], *, input: Any = None, stdin: int | None = None, stdout: int | None = None,
         stderr: int | None = None, capture_output: bool = False, text: bool = False, check: bool = False,
         timeout: float | None = None, env: Mapping[str, str] | None = None, cwd: str | None = None,
         start_new_session: bool = False, **others: Any) -> subprocess.CompletedProcess[Any]:
    """Replaces subprocess.run. It always captures, into files: a write to a pipe would wake no simulated thread.

    A test's driver has no controlling terminal, so a new session would change nothing."""
    if others or not {stdin, stdout, stderr} <= {None, subprocess.PIPE, subprocess.DEVNULL, subprocess.STDOUT}:
        raise NotSimulated(f"subprocess.run with {', '.join(others) or 'a file as a stream'}")
    with tempfile.TemporaryFile() as source, tempfile.TemporaryFile() as output, tempfile.TemporaryFile() as errors:
        source.write(input.encode() if isinstance(input, str) else input or b"")
        source.seek(0)
        status = _execute([str(argument) for argument in arguments], source, output,
                          output if stderr == subprocess.STDOUT else errors, timeout, env, cwd)
        captured = [os.pread(file.fileno(), os.fstat(file.fileno()).st_size, 0) for file in (output, errors)]
    done = subprocess.CompletedProcess(arguments, status, *(data.decode() if text else data for data in captured))
    if check:
        done.check_returncode()
    return done


class _RefusedProcess(subprocess.Popen[bytes]):
    def __new__(cls, command: Any, *_: Any, **__: Any) -> NoReturn:
        raise NotSimulated(f"subprocess.Popen({command!r})")


def _socket_pair() -> tuple[socket.socket, socket.socket]:
    """asyncio wakes its loop through such a pair. One of the kernel would wake no simulated thread."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return socket.create_connection(listener.getsockname()), listener.accept()[0]


def begin(seed: int) -> None:
    """The library must be preloaded, this process have one thread, and its working directory be empty."""
    os.environ["SIMULATION_WORLD"] = os.path.abspath("world")
    world.begin(seed, is_tracing=False)
    ports.own_all()
    setattr(Node, "spawn", _spawn)
    setattr(socket, "has_ipv6", False)
    setattr(socket, "socketpair", _socket_pair)
    setattr(subprocess, "run", _run)
    setattr(subprocess, "Popen", _RefusedProcess)
    setattr(subprocess, "_USE_VFORK", False)  # a child must not share the library's variables
