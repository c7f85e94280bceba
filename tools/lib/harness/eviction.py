"""Evicts random pages of a file from the page cache, as a kernel under memory pressure does."""
import contextlib
import ctypes
import os
import random
from pathlib import Path

PAGE = 4096
PROCESS_MADVISE, MADV_PAGEOUT = 440, 21  # the same on all architectures
_libc = ctypes.CDLL(None, use_errno=True)


def _mapped_at(pid: int, path: Path) -> int | None:
    """The address at which the process maps the beginning of the file."""
    for line in Path(f"/proc/{pid}/maps").read_text().splitlines():
        if line.endswith(str(path)) and int(line.split()[2], 16) == 0:
            return int(line.partition("-")[0], 16)
    return None


def evict_pages(pid: int, path: Path, count: int, rng: random.Random) -> None:
    """Tries so many pages; a dirty one stays. The kernel keeps those that the process has mapped unless it is told to
    page them out, which needs CAP_SYS_NICE."""
    address = _mapped_at(pid, path.resolve())
    with contextlib.ExitStack() as stack:
        file, process = stack.enter_context(path.open("rb")), os.pidfd_open(pid)
        stack.callback(os.close, process)
        pages = path.stat().st_size // PAGE
        for page in rng.sample(range(pages), min(count, pages)):
            if address is not None:
                iovec = (ctypes.c_size_t * 2)(address + page * PAGE, PAGE)
                if _libc.syscall(PROCESS_MADVISE, process, iovec, ctypes.c_size_t(1), MADV_PAGEOUT, 0) < 0:
                    raise OSError(ctypes.get_errno(), "process_madvise needs root and Linux 5.10")
            os.posix_fadvise(file.fileno(), page * PAGE, PAGE, os.POSIX_FADV_DONTNEED)
