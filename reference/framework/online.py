"""The protocol between a simulation and a scheduler.

The simulation reports events (``add_node``, ``submit``, ``pod_ended``, ...), then calls ``cycle`` until it returns no
changes. Each change is returned once, in order. The scheduler numbers the pods, uniquely in a run.

Scheduler and simulation account for resources separately, and tests validate every instant of the log.
"""

import enum
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Protocol, runtime_checkable

from reference.cluster import Application, Node
from reference.cluster.features import Feature


@dataclass(slots=True, unsafe_hash=True)  # not frozen, because that takes four times as long to create
class Bound:
    """A pod was bound to a node. A ``placeholder`` reserves room for a member, and does no work."""

    application: str
    task_group: str
    pod: int
    node: str
    placeholder: bool = False


@dataclass(slots=True, unsafe_hash=True)
class BoundTogether(Bound):
    """``count`` pods with consecutive numbers were bound. From now on, the first number stands for all of them."""

    count: int = 1


@dataclass(frozen=True, slots=True)
class Released:
    """A pod was released or lost with its node. Unless it is a placeholder, its gang fails."""

    application: str
    pod: int
    reason: str
    is_tolerated: bool = field(default=False, kw_only=True)
    """Whether a job that has a controller goes on working without the pod."""
    keeps_progress: bool = field(default=False, kw_only=True)
    """Whether the gang resumes later, even if the settings do not say that preempted gangs do."""


class Ending(enum.Enum):
    """How the scheduler closes a gang that has not run."""

    REJECTED = "reject"
    """It was never accepted."""
    KILLED = "kill"
    """It was accepted and then given up, for example after a placeholder timeout."""


@dataclass(frozen=True, slots=True)
class Closed:
    """The scheduler has closed a gang, after releasing its pods."""

    application: str
    ending: Ending
    reason: str


@dataclass(frozen=True, slots=True)
class SchedulerEvent:
    """One of the scheduler's own events, for the log. It is named after the bound action of the spec."""

    event: str
    fields: Mapping[str, object] = field(default_factory=dict)


Change = Bound | Released | Closed | SchedulerEvent


class OnlineScheduler(Protocol):
    """A scheduler on a virtual clock; ``now`` is in milliseconds and never goes back."""

    @property
    def name(self) -> str:
        """The policy's name, which is also the source of its log entries."""
        ...

    def add_node(self, node: Node, now: int) -> None:
        """Add a node. It may have the name of a removed one."""
        ...

    def remove_node(self, node: str, now: int) -> None:
        """Remove a node. The next cycle reports each of its pods as ``Released``."""
        ...

    def submit(self, application: Application, now: int) -> None:
        """Add a gang. A name is reused only after its gang has ended, or was closed or withdrawn."""
        ...

    def withdraw(self, application: str, now: int) -> None:
        """Delete a gang and its pods, without reporting them."""
        ...

    def pod_ended(self, application: str, pod: int, now: int) -> None:
        """Remove a real pod that has finished, without reporting it."""
        ...

    def cycle(self, now: int) -> Sequence[Change]:
        """Return the next changes, or none if the state is stable."""
        ...

    def next_timer(self) -> int | None:
        """Return when ``cycle`` next has work without any other event, or None."""
        ...


@runtime_checkable
class KnowsFeatures(Protocol):
    """Implemented by a scheduler that supports more than plain gangs."""

    @property
    def knows(self) -> frozenset[Feature]:
        """The supported features. A run with any other rule is refused."""
        ...


@runtime_checkable
class SupportsElasticGroups(Protocol):
    """Implemented by a scheduler that supports task groups larger than their minimum."""

    def group_ended(self, application: str, task_group: str, now: int) -> None:
        """Delete the pending pods of a finished group. ``pod_ended`` was called for its bound ones."""
        ...


@runtime_checkable
class UsesDurations(Protocol):
    """Implemented by a scheduler that plans with the durations of jobs."""

    def expect(self, application: str, arrival: int, durations: tuple[int, ...]) -> None:
        """Learn when a gang first arrived, and how long each task group works. ``submit`` follows."""
        ...


class SchedulerError(RuntimeError):
    """A scheduler has broken the protocol. This is a bug, not an input error."""
