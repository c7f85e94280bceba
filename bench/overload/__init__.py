"""`bench/run overload`: what nodes do with more work than they can handle."""
