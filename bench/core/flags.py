"""Types and defaults of command-line flags."""
import argparse
import contextlib
import math
import os
from collections.abc import Callable, Collection

AddFlag = Callable[..., object]  # argparse's add_argument


def natural(text: str) -> int:
    if not text.isdigit():
        raise argparse.ArgumentTypeError(f"{text!r} is not a whole number")
    return int(text)


def positive(text: str) -> int:
    if not text.isdigit() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"{text!r} is not a positive integer")
    return int(text)


def positives(text: str) -> list[int]:
    return list(map(positive, text.split(",")))


def positive_number(text: str) -> float:
    with contextlib.suppress(ValueError):
        if 0 < float(text) < math.inf:
            return float(text)
    raise argparse.ArgumentTypeError(f"{text!r} is not a positive number")


def some_of(names: Collection[str]) -> Callable[[str], list[str]]:
    def parse_names(text: str) -> list[str]:
        for name in text.split(","):
            if name not in names:
                raise argparse.ArgumentTypeError(f"{name!r} is not one of {', '.join(names)}")
        return text.split(",")
    return parse_names


def absolute(path: str) -> str:
    return os.path.abspath(path)


def executable(path: str) -> str:
    if not os.path.isfile(path) or not os.access(path, os.X_OK):
        raise argparse.ArgumentTypeError(f"{path} is not an executable file")
    return os.path.abspath(path)
