"""Asks of each write whether the next reads see all of it."""
