"""The protocol between a simulation and a scheduler, which ``reference.framework.online`` defines."""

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
