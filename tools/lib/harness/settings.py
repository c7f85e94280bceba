"""Defaults for nodes and clients. Read them as `settings.NAME` at the time of use, since tests replace them."""
import os
import ssl
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]  # of the repository
BINARY: str = os.environ.get("BELFRY", "build/belfry")
# Multiplies every timeout, for sanitizer builds and busy machines.
SLOW: float = float(os.environ.get("BELFRY_SLOW", "1"))
# A long wait polls less often, up to this many seconds apart. Benchmarks time their waits, and leave it at 0.
MAX_POLL_INTERVAL: float = 0
# Whether the binary reports leaked memory when it exits.
CHECKS_LEAKS: bool = False
# Password hashing that costs next to nothing.
CHEAP_HASHING: list[str] = ["--argon2-memory-kib", "8", "--argon2-passes", "1"]
# With this environment variable, nodes bootstrap without first listening for a cluster that --join does not name.
JOIN_IS_COMPLETE = "_BELFRY_JOIN_IS_COMPLETE"
# The addresses, as (host, port), to which clients speak HTTPS.
TLS: dict[tuple[str, int], ssl.SSLContext] = {}
