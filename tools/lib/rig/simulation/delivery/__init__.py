"""Checks that listeners get every event in order, and that waiting consumers get ready jobs."""
