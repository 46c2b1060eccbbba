"""The sorts and enums, as they were released."""

from __future__ import annotations

import enum

from model.language import Sort
from specs._released.sharing import shared_with


@shared_with("specs.gang.machine")
class App(Sort):
    """An application: one gang."""


@shared_with("specs.gang.machine")
class Node(Sort):
    """A node."""


@shared_with("specs.gang.machine")
class AppState(enum.Enum):
    """Life cycle of an application."""

    NEW = 0
    PENDING = 1
    RUNNING = 2
    FINISHED = 3
    KILLED = 4
