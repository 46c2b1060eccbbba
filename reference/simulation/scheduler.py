"""The protocol between a simulation and a scheduler, which ``reference.framework.online`` defines."""

from typing import TYPE_CHECKING

from gangproof._aliases import moved_names
from reference.framework.online import (
    Bound,
    Change,
    Closed,
    Ending,
    KnowsFeatures,
    OnlineScheduler,
    Released,
    SchedulerError,
    SchedulerEvent,
    SupportsElasticGroups,
    UsesDurations,
)

__all__ = [
    "Bound", "Change", "Closed", "Ending", "KnowsFeatures", "OnlineScheduler", "Released", "SchedulerError",
    "SchedulerEvent", "SupportsElasticGroups", "UsesDurations",
]  # fmt: skip


if not TYPE_CHECKING:
    __getattr__ = moved_names(__name__)
