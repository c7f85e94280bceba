"""What the workloads of bench/run share. Importing it puts tools/lib, with the harness, on the path."""
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
MIB, GIB = 1 << 20, 1 << 30
sys.path.append(str(ROOT / "tools/lib"))


class Failed(Exception):
    """A measurement cannot be made, or would be wrong."""


def progress(text: str) -> None:
    print(text + "\n", end="", file=sys.stderr, flush=True)  # one write, since threads may call it
