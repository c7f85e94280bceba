"""A stateful API fuzzer that runs in the simulation: docs/internals/explorer.md."""
