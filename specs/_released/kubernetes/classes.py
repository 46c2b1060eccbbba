"""The sorts and enums, as they were released."""

from __future__ import annotations

import enum

from model.language import Sort
from specs._released.sharing import shared_with


@shared_with("specs.kubernetes.design")
class PodGroup(Sort):
    """A PodGroup with the gang policy. All of its pods are alike and take one unit of a node."""


@shared_with("specs.kubernetes.design")
class Node(Sort):
    """A node."""


@shared_with("specs.kubernetes.design")
class Queue(enum.Enum):
    """A group's place in the scheduling queue."""

    OUTSIDE = 0
    """Gated, or nothing of it is pending."""
    ACTIVE = 1
    """In activeQ."""
    BACKOFF = 2
    """In backoffQ."""
    UNSCHEDULABLE = 3
    """In the unschedulable set, until an event requeues it."""
    POPPED = 4
    """Its scheduling cycle runs."""


@shared_with("specs.kubernetes.design")
class Condition(enum.Enum):
    """PodGroupInitiallyScheduled."""

    NONE = 0
    UNSCHEDULABLE = 1
    """False, reason Unschedulable."""
    SCHEDULER_ERROR = 2
    """False, reason SchedulerError."""
    SCHEDULED = 3
    """True, reason Scheduled."""


@shared_with("specs.kubernetes.design")
class Misfit(enum.Enum):
    """How one pod differs from its group."""

    NONE = 0
    SCHEDULER_NAME = 1
    PRIORITY = 2


@shared_with("specs.kubernetes.parameters")
class Cycle(enum.Enum):
    """How kube-scheduler takes pods out of its queue."""

    POD_GROUP = "pod_group"
    """One cycle evaluates all pending pods of a PodGroup."""
    POD_BY_POD = "pod_by_pod"
    """One cycle per pod, as without the feature gate."""


@shared_with("specs.kubernetes.parameters")
class Edition(enum.Enum):
    """The source that the spec follows."""

    SEED = "seed"
    """The documentation page of the PodGroup scheduling cycle."""
    DESIGN = SEED
    CURRENT = "current"
    """The scheduler's code of mid 2026."""


@shared_with("specs.kubernetes.parameters")
class Scoring(enum.Enum):
    """The scoring strategy of NodeResourcesFit."""

    LEAST_ALLOCATED = "least_allocated"
    MOST_ALLOCATED = "most_allocated"


@shared_with("specs.kubernetes.unequal_pods")
class Pod(Sort):
    """A pod of a group. All groups have the same requests."""
