"""Values for LD_PRELOAD. The loader splits that variable at spaces and colons, and ignores what it cannot load."""
import functools
import os
import re
import subprocess
from pathlib import Path

from harness import settings


@functools.cache
def checked(path: Path) -> str:
    """Returns a name under which child processes can preload this library. Fails if the loader rejects it."""
    name = os.path.abspath(path)
    if re.search(r"[\s:$]", name):
        folder = os.open(os.path.dirname(name), os.O_PATH)
        os.set_inheritable(folder, True)  # the name stays valid if this process calls exec
        name = f"/proc/{os.getpid()}/fd/{folder}/{path.name}"
    # As in ldd, the loader lists the libraries and runs none of their code.
    loaded = subprocess.run(["/bin/sh"], env={"LD_PRELOAD": name, "LD_TRACE_LOADED_OBJECTS": "1"},
                            stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if name not in loaded.stdout:
        raise FileNotFoundError(f"cannot preload {path}: {loaded.stderr.strip()}")
    return name


def library(name: str) -> str:
    """The same for a library beside the binary, such as "power_shim"."""
    return checked(Path(settings.BINARY).with_name(name + ".so"))


def faketime() -> str:
    """The same for the library of Debian's package faketime."""
    return checked(Path(f"/usr/lib/{os.uname().machine}-linux-gnu/faketime/libfaketime.so.1"))
