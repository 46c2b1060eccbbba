"""Settings that only YuniKorn has."""

import enum
from dataclasses import dataclass
from typing import Final

from reference.cluster.node import Constraints
from reference.cluster.resources import MEMORY, VCORE, Resources


class PreemptionPolicy(enum.Enum):
    """The queue property ``preemption.policy``."""

    DEFAULT = "default"
    FENCE = "fence"
    """Pods in this queue or below it cannot preempt pods outside it."""
    DISABLED = "disabled"
    """Pods in this queue are never victims."""


@dataclass(frozen=True, slots=True)
class QueueProperties:
    """The effective properties of a queue, after inheritance."""

    priority_sort: bool = True
    priority_offset: int = 0
    priority_fence: bool = False
    preemption_policy: PreemptionPolicy = PreemptionPolicy.DEFAULT
    preemption_delay_ms: int = 30_000


DEFAULT_PROPERTIES: Final = QueueProperties()
DEFAULT_WEIGHTS: Final = ((MEMORY, 1), (VCORE, 1))


@dataclass(frozen=True, slots=True)
class UndersizedGroup:
    """A task group whose pods request more than its ``minResource``. Its ``TaskGroup`` has the larger amounts."""

    gang: str
    task_group: str
    min_resource: Resources
    placeholders: tuple[str, ...] = ()
    """Its bound placeholders. They hold no place for a pod, so their ``RunningPod.task_group`` is empty."""


@dataclass(frozen=True, slots=True)
class ZonalPods:
    """Waiting pods whose volumes limit their nodes. Those limits apply when one ``binds``, not when it ``reserves``."""

    gang: str
    count: int
    binds: Constraints | None
    """None if a volume is unbound or not in the input, so that it may reach no node."""
    reserves: Constraints


@dataclass(frozen=True, slots=True)
class YuniKornSettings:
    """The defaults are those of a stock installation."""

    preemption: bool = True
    queues: tuple[tuple[str, QueueProperties], ...] = ()
    """Properties by the queue's full name. A queue that is not listed has the defaults."""
    resource_weights: tuple[tuple[str, int], ...] = DEFAULT_WEIGHTS
    """Weights in a node's score, scaled to integers."""
    undersized: tuple[UndersizedGroup, ...] = ()
    required_nodes: tuple[tuple[str, str], ...] = ()
    """The node of each DaemonSet pod, by the name of the bound pod or of the waiting gang of one."""
    snapshot_time: int = 0
    """The latest timestamp of the input in microseconds since 1970. Placeholder timers have run until then."""
    without_placeholders: tuple[str, ...] = ()
    """The gangs that are scheduled pod by pod, after a Soft timeout or because a quota refuses a placeholder."""
    zonal_pods: tuple[ZonalPods, ...] = ()
