"""The API objects that the scheduler reads: pods, PodGroups and CompositePodGroups (``scheduling.k8s.io``, 1.37).

Field names follow the API in snake case. There is one namespace, and a pod has one container. Nodes, taints,
tolerations, node selectors and required node affinity come from ``reference.cluster``.
"""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property

from reference.cluster import ANYWHERE, MEMORY, PODS, VCORE, Constraints, PodAffinityTerm, Requirement, Resources
from reference.cluster.gang import with_one_pod
from reference.cluster.neighbours import HostPort, InterPodConstraints, Selector, SpreadConstraint
from reference.framework.node_state import non_zero

DEFAULT_SCHEDULER = "default-scheduler"
MAX_LEVELS = 4
"""The maximum depth of a hierarchy of groups (``WorkloadMaxTreeDepth``)."""


@dataclass(frozen=True, slots=True)
class WeightedPodAffinityTerm:
    """A preferred term, with a weight from 1 to 100."""

    weight: int
    term: PodAffinityTerm


@dataclass(frozen=True, slots=True)
class PodAffinity:
    """``podAffinity`` or ``podAntiAffinity``. Required terms filter, and preferred terms score."""

    required: tuple[PodAffinityTerm, ...] = ()
    preferred: tuple[WeightedPodAffinityTerm, ...] = ()

    def __bool__(self) -> bool:
        return bool(self.required or self.preferred)


NO_AFFINITY = PodAffinity()


@dataclass(frozen=True, slots=True)
class PreferredSchedulingTerm:
    """A preferred node affinity term, with a weight from 1 to 100."""

    weight: int
    requirements: tuple[Requirement, ...]


class WhenUnsatisfiable(enum.Enum):
    """Whether a spread constraint filters nodes or only scores them."""

    DO_NOT_SCHEDULE = "DoNotSchedule"
    SCHEDULE_ANYWAY = "ScheduleAnyway"


@dataclass(frozen=True, slots=True)
class TopologySpreadConstraint:
    """Limits the skew of the selected pods. With fewer than ``min_domains`` domains, the global minimum is 0."""

    max_skew: int
    topology_key: str
    when_unsatisfiable: WhenUnsatisfiable
    selector: Selector
    min_domains: int = 1


class PreemptionPolicy(enum.Enum):
    """Whether a group may preempt pods of lower priority."""

    PREEMPT_LOWER_PRIORITY = "PreemptLowerPriority"
    NEVER = "Never"


class DisruptionMode(enum.Enum):
    """Whether the pods of a group are preempted singly or all together."""

    SINGLE = "single"
    ALL = "all"


@dataclass(frozen=True)
class PodSpec:
    """The fields of a pod that affect scheduling. ``request`` excludes ``pods``."""

    request: Resources
    constraints: Constraints = ANYWHERE
    preferred_node_affinity: tuple[PreferredSchedulingTerm, ...] = ()
    pod_affinity: PodAffinity = NO_AFFINITY
    pod_anti_affinity: PodAffinity = NO_AFFINITY
    topology_spread_constraints: tuple[TopologySpreadConstraint, ...] = ()
    labels: Mapping[str, str] = field(default_factory=dict)
    priority: int = 0
    scheduler_name: str = DEFAULT_SCHEDULER
    preemption_policy: PreemptionPolicy = PreemptionPolicy.PREEMPT_LOWER_PRIORITY
    host_ports: tuple[HostPort, ...] = ()
    is_terminating: bool = False
    default_spread: Selector = ()
    """The combined selector of its Services and its owner."""

    @cached_property
    def neighbours(self) -> InterPodConstraints:
        """Its labels and rules between pods, as the shared filters take them."""
        labels, near, apart = tuple(sorted(self.labels.items())), self.pod_affinity, self.pod_anti_affinity
        if not (near or apart or self.topology_spread_constraints or self.host_ports):
            return InterPodConstraints(labels, default_spread=self.default_spread)

        def spread(kind: WhenUnsatisfiable) -> tuple[SpreadConstraint, ...]:
            rules = (each for each in self.topology_spread_constraints if each.when_unsatisfiable is kind)
            return tuple(SpreadConstraint(r.topology_key, r.max_skew, r.selector, r.min_domains) for r in rules)

        return InterPodConstraints(
            labels,
            near.required,
            apart.required,
            spread(WhenUnsatisfiable.DO_NOT_SCHEDULE),
            self.host_ports,
            (*((t.weight, t.term) for t in near.preferred), *((-t.weight, t.term) for t in apart.preferred)),
            spread(WhenUnsatisfiable.SCHEDULE_ANYWAY),
            self.default_spread,
        )

    @cached_property
    def node_rules(self) -> Constraints:
        """``constraints`` together with ``preferred_node_affinity``."""
        own = self.constraints
        terms = tuple((term.weight, term.requirements) for term in self.preferred_node_affinity)
        return replace(own, preferred_terms=own.preferred_terms + terms) if terms else own

    @cached_property
    def resources(self) -> Resources:
        """``request`` and one of ``pods``."""
        return with_one_pod(self.request.without_pods() if PODS in self.request else self.request)

    @cached_property
    def demand(self) -> dict[str, int]:
        """``amounts`` by resource."""
        return dict(self.amounts)

    @cached_property
    def scored_request(self) -> dict[str, int]:
        """``demand`` with the defaults of ``non_zero``."""
        return self.demand | dict(zip((VCORE, MEMORY), self.non_zero, strict=True))

    @cached_property
    def has_affinity(self) -> bool:
        """Whether it has affinity or anti-affinity terms, which also affect later pods."""
        return bool(self.pod_affinity or self.pod_anti_affinity)

    @cached_property
    def has_required_rules(self) -> bool:
        """Whether other pods affect its node beyond the resources that they use."""
        return self.has_affinity or bool(self.topology_spread_constraints or self.host_ports)

    @cached_property
    def amounts(self) -> tuple[tuple[str, int], ...]:
        """The positive requests, and one of ``pods``."""
        return (*((name, n) for name, n in self.request.items() if n > 0 and name != PODS), (PODS, 1))

    @cached_property
    def non_zero(self) -> tuple[int, int]:
        """CPU and memory for scoring, with defaults for missing requests."""
        return non_zero(self.request)


@dataclass(slots=True, unsafe_hash=True)
class Pod:
    """A pod. ``pod_group`` is ``spec.schedulingGroup.podGroupName``, or empty for a standalone pod."""

    name: str
    spec: PodSpec
    pod_group: str = ""


@dataclass(frozen=True, slots=True)
class PodGroup:
    """A leaf group. ``min_count`` is None for the ``basic`` policy.

    ``topology_key`` is the key of ``schedulingConstraints.topology``, and ``parent`` is
    ``parentCompositePodGroupName``. Both are empty if unset.
    """

    name: str
    min_count: int | None = None
    priority: int = 0
    topology_key: str = ""
    parent: str = ""
    disruption_mode: DisruptionMode = DisruptionMode.SINGLE
    preemption_policy: PreemptionPolicy = PreemptionPolicy.PREEMPT_LOWER_PRIORITY
    created: int = 0
    """Siblings are tried oldest first, then by name."""

    @property
    def least(self) -> int:
        """The number of scheduled pods that makes the group feasible."""
        return 1 if self.min_count is None else self.min_count


@dataclass(frozen=True, slots=True)
class CompositePodGroup:
    """A group of groups. ``min_group_count`` is None for the ``basic`` policy."""

    name: str
    min_group_count: int | None = None
    priority: int = 0
    topology_key: str = ""
    parent: str = ""
    disruption_mode: DisruptionMode = DisruptionMode.SINGLE
    preemption_policy: PreemptionPolicy = PreemptionPolicy.PREEMPT_LOWER_PRIORITY
    created: int = 0
    """Siblings are tried oldest first, then by name."""

    @property
    def least(self) -> int:
        """The number of feasible children that makes the group feasible."""
        return 1 if self.min_group_count is None else self.min_group_count


class Reason(enum.Enum):
    """The reason of the PodGroupInitiallyScheduled condition."""

    SCHEDULED = "Scheduled"
    UNSCHEDULABLE = "Unschedulable"
    SCHEDULER_ERROR = "SchedulerError"


@dataclass(frozen=True, slots=True)
class Condition:
    """The PodGroupInitiallyScheduled condition."""

    reason: Reason

    @property
    def status(self) -> bool:
        """Whether the group has ever been scheduled."""
        return self.reason is Reason.SCHEDULED
