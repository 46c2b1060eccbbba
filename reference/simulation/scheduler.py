"""The protocol between a simulation and a scheduler, which ``reference.framework.online`` defines."""

from typing import Protocol, runtime_checkable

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
from reference.simulation.workload import Job

__all__ = [
    "Bound", "Change", "Closed", "Ending", "KnowsFeatures", "OnlineScheduler", "Released", "SchedulerError",
    "SchedulerEvent", "SupportsElasticGroups", "UsesDurations",
]  # fmt: skip


@runtime_checkable
class FollowsControllers(Protocol):
    """Implemented by a scheduler that also does the part of the jobs' controllers."""

    def follow_controller(self, job: Job) -> Job:
        """Learn of a job before the run, and return it as it is to be simulated."""
        ...


@runtime_checkable
class SeesEstimates(Protocol):
    """Implemented by a scheduler that ``UsesDurations``, and can be told the users' estimates instead."""

    sees_estimates: bool
    reserves: bool
    """Whether it keeps a start time for the first waiting gang."""


@runtime_checkable
class ExplainsWaits(Protocol):
    """Implemented by a scheduler that keeps its reasons while it runs."""

    def why_waiting(self, application: str) -> str:
        """Return what keeps a waiting gang from starting, or "" if that is not known."""
        ...
