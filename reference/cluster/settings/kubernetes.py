"""Settings that only Kubernetes has."""

import enum
from dataclasses import dataclass, field

from reference.cluster.resources import MEMORY, VCORE


class ScoringStrategy(enum.Enum):
    """``scoringStrategy.type`` of NodeResourcesFit."""

    LEAST_ALLOCATED = "LeastAllocated"
    MOST_ALLOCATED = "MostAllocated"


@dataclass(frozen=True, slots=True)
class Profile:
    """One profile of a KubeSchedulerConfiguration."""

    strategy: ScoringStrategy = ScoringStrategy.LEAST_ALLOCATED
    shape: tuple[tuple[int, int], ...] = ()
    """The utilization and score points of RequestedToCapacityRatio. If there are any, they replace ``strategy``."""
    resources: tuple[tuple[str, int], ...] = ((VCORE, 1), (MEMORY, 1))
    """The resources that NodeResourcesFit scores, with their weights."""
    balanced_resources: tuple[str, ...] = (VCORE, MEMORY)
    weights: tuple[tuple[str, int], ...] = ()
    """The score plugins whose weight is configured. A disabled plugin has weight 0."""
    pods_preempt: bool = True
    groups_preempt: bool = True
    scores_all_nodes: bool = False
    """Whether percentageOfNodesToScore is 100."""
    default_spread: tuple[tuple[str, int], ...] | None = None
    """The topologyKey and maxSkew of PodTopologySpread's ``defaultConstraints``. None is ``defaultingType: System``."""


@dataclass(frozen=True, slots=True)
class DisruptionUnit:
    """The bound pods below a group with ``disruptionMode: all``. They are preempted together."""

    pods: tuple[str, ...]
    is_composite: bool = False


@dataclass(frozen=True, slots=True)
class DisruptionGroup:
    """The task groups below a group with ``disruptionMode: all``, whether their pods are bound or not."""

    gang: str
    task_groups: tuple[str, ...]
    is_composite: bool = False


@dataclass(frozen=True, slots=True)
class WaitingPods:
    """The task group and nominatedNodeName of each waiting pod of a gang, oldest first."""

    gang: str
    pods: tuple[tuple[str, str], ...]


@dataclass(frozen=True, slots=True)
class KubernetesSettings:
    """The defaults are those of a stock installation."""

    profile: Profile = field(default_factory=Profile)
    is_configured: bool = False
    """Whether the input has a KubeSchedulerConfiguration."""
    disruption_units: tuple[DisruptionUnit, ...] = ()
    waiting: tuple[WaitingPods, ...] = ()
    """Lists only gangs with unequal or nominated pods."""
    disruption_groups: tuple[DisruptionGroup, ...] = ()
    placed_by_others: frozenset[str] = field(default=frozenset(), kw_only=True)
    """The bound pods whose schedulerName is not that of ``profile``."""
