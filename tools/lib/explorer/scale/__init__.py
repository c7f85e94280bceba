"""Searches for operations whose cost grows with other users' data and listeners (docs/internals/scale-search.md)."""
