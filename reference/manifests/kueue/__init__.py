"""Kueue's queues and Workloads."""

from typing import Final

# Every input is searched for these names, but only the chosen system's readers are loaded.
GROUP: Final = "kueue.x-k8s.io"
PRIORITY_CLASS: Final = "kueue.x-k8s.io/priority-class"
"""The label of a job that names its WorkloadPriorityClass."""
WORKLOAD_CLASS: Final = "WorkloadPriorityClass"
