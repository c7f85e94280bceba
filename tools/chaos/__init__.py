"""The chaos drill: every kind of data under random faults."""
