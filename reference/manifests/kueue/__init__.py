"""Kueue's queues and Workloads."""

from typing import Final

# Every input is searched for these names, but only the chosen system's readers are loaded.
GROUP: Final = "kueue.x-k8s.io"
