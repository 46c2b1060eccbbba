"""The sorts and enums, as they were released."""

from __future__ import annotations

import enum

from model.language import Sort
from specs._released.sharing import shared_with


@shared_with("specs.autoscaled_gang.life_cycle")
class Instance(Sort):
    """A row of the instance manager; once Ray runs there, a node."""


@shared_with("specs.autoscaled_gang.state")
class App(Sort):
    """An application: one gang. Earlier elements are submitted earlier."""


@shared_with("specs.autoscaled_gang.state")
class AppState(enum.Enum):
    """Life cycle of an application."""

    NEW = 0
    ACCEPTED = 1
    RUNNING = 2
    FINISHED = 3


@shared_with("specs.autoscaled_gang.state")
class Policy(enum.Enum):
    """How the queue sorts its applications."""

    FIFO = "fifo"
    FAIR = "fair"
