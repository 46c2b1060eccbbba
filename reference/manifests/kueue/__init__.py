"""Kueue's queues and Workloads."""
