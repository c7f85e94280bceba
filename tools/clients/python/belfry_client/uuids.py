"""Makes Idempotency-Keys."""
import time
import uuid


def uuid7() -> str:
    """A key that begins with the time, which belfry stores at less cost. The standard library has it from 3.14 on."""
    return str(uuid.UUID(f"{time.time_ns() // 1_000_000:012x}7{uuid.uuid4().hex[13:]}"))
