"""The parts of tools/reference, which generates the reference pages from a binary."""
