"""Trees of jobs that fork, checked against docs/guides/flows.md and docs/reference/forks.md."""
