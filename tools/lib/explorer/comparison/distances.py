"""Measures how far apart two values are, for expected differences that a regular expression cannot bound."""
import base64
import math
import re

POSITION_PART = re.compile(r"Ab[\w-]{14}|\d+", re.ASCII)  # of a message log; of events or activities
COUNTER_BITS, TIME_BYTES = 20, 6


def _times_ms(position: str) -> list[int]:
    return [int(part) >> COUNTER_BITS if part.isdigit()
            else int.from_bytes(base64.urlsafe_b64decode(part)[:TIME_BYTES], "big")
            for part in POSITION_PART.findall(position)]


def distance(old: str, new: str) -> float:
    """Between two integers, or in milliseconds between two stream positions. Both values are JSON."""
    if old.isdigit() and new.isdigit():
        return abs(int(new) - int(old))
    if POSITION_PART.sub("0", old) != POSITION_PART.sub("0", new):
        return math.inf
    return max((abs(a - b) for a, b in zip(_times_ms(old), _times_ms(new))), default=math.inf)
