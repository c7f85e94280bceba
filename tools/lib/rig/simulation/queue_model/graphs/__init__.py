"""Flows through random graphs of topics with small limits."""
