"""The setup and the rows of bench/run cold: a state that is larger than memory, on a disk with latency."""
