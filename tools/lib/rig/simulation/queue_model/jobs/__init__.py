"""Workloads: good jobs run beside jobs that always fail or hang, while callers wait and the owner steps in."""
