"""`bench/run scale`: how capacity grows with the number of nodes."""


class Failed(Exception):
    """A measurement cannot be made, or would be wrong."""
