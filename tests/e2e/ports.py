"""Ports for servers that tests and benchmarks start, while others do the same on this machine."""
import os
import sys

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "tools"))

from harness import free_ports
