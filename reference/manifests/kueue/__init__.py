"""Kueue's queues and Workloads."""

from typing import TYPE_CHECKING, Final

from gangproof._aliases import moved_names

# Every input is searched for these names, but only the chosen system's readers are loaded.
GROUP: Final = "kueue.x-k8s.io"


if not TYPE_CHECKING:
    __getattr__ = moved_names(__name__)
