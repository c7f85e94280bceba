"""Measures how far apart two values are, for expected differences that a regular expression cannot bound."""
import base64
import math
import re
from datetime import datetime

POSITION_PART = re.compile(r"Ab[\w-]{14}|\d+", re.ASCII)  # of a message log; of events or activities
HEADER_NUMBER = re.compile(r'"\d{1,9}"')  # a position is longer
TIMESTAMP = re.compile(r'"\d{4}-\d\d-\d\dT[\d:.]+Z"')
COUNTER_BITS, TIME_BYTES = 20, 6


def times_ms(value: str) -> list[int]:
    """The time of a timestamp, or those in a stream position."""
    if TIMESTAMP.fullmatch(value):
        return [round(datetime.fromisoformat(value[1:-1]).timestamp() * 1000)]
    return [int(part) >> COUNTER_BITS if part.isdigit()
            else int.from_bytes(base64.urlsafe_b64decode(part)[:TIME_BYTES], "big")
            for part in POSITION_PART.findall(value)]


def distance(old: str, new: str) -> float:
    """Between two integers, or in milliseconds between two timestamps or stream positions. Both values are JSON."""
    if old.isdigit() and new.isdigit():
        return abs(int(new) - int(old))
    if HEADER_NUMBER.fullmatch(old) and HEADER_NUMBER.fullmatch(new):
        return abs(int(new[1:-1]) - int(old[1:-1]))
    if POSITION_PART.sub("0", old) != POSITION_PART.sub("0", new):
        return math.inf
    return max((abs(a - b) for a, b in zip(times_ms(old), times_ms(new))), default=math.inf)
