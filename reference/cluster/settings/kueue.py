"""Settings that only Kueue has: flavors, quotas, queue policies, and the admission of each Workload."""

import enum
from dataclasses import dataclass

from reference.cluster.node import ANYWHERE, Constraints, Taint, Toleration
from reference.cluster.resources import NOTHING, Resources

UNMANAGED = "root.unmanaged"
"""The queue, without limits, of the gangs that Kueue does not manage."""


@dataclass(frozen=True, slots=True)
class ResourceFlavor:
    """A kind of node. Pods that get the flavor also get ``node_labels`` as a selector, and ``tolerations``."""

    name: str
    node_labels: tuple[tuple[str, str], ...] = ()
    node_taints: tuple[Taint, ...] = ()
    tolerations: tuple[Toleration, ...] = ()
    levels: tuple[str, ...] = ()
    """The levels of its Topology, widest first. Empty without topology-aware scheduling."""


@dataclass(frozen=True, slots=True)
class FlavorQuota:
    """The quota of one flavor. A resource that a limit does not list is not limited."""

    flavor: str
    nominal: Resources
    borrowing_limit: Resources = NOTHING
    lending_limit: Resources = NOTHING


@dataclass(frozen=True, slots=True)
class ResourceGroup:
    """Resources that a pod set takes from one flavor. Flavors are tried in order."""

    resources: tuple[str, ...]
    flavors: tuple[FlavorQuota, ...]


class PreemptionPolicy(enum.StrEnum):
    """Which admitted Workloads a pending one may evict."""

    NEVER = "Never"
    LOWER_PRIORITY = "LowerPriority"
    LOWER_OR_NEWER_EQUAL_PRIORITY = "LowerOrNewerEqualPriority"
    ANY = "Any"


class FairStrategy(enum.StrEnum):
    """Which share of the victim's queue the preemptor's share is compared with."""

    FINAL_SHARE = "LessThanOrEqualToFinalShare"
    INITIAL_SHARE = "LessThanInitialShare"


@dataclass(frozen=True, slots=True)
class AdmissionCheck:
    """A check that a Workload must pass after it gets quota in one of ``flavors``, or in any if there are none."""

    name: str
    flavors: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class QueueSpec:
    """A ClusterQueue or a Cohort. ``name`` and ``cohort`` are full names in ``Cluster.queues``."""

    name: str
    cohort: str = ""
    resource_groups: tuple[ResourceGroup, ...] = ()
    active: bool = True
    """False if it is stopped or refers to a missing object. It still lends its quota."""
    strict_fifo: bool = False
    within_cluster_queue: PreemptionPolicy = PreemptionPolicy.NEVER
    reclaim_within_cohort: PreemptionPolicy = PreemptionPolicy.NEVER
    borrow_within_cohort: PreemptionPolicy = PreemptionPolicy.NEVER
    max_priority_threshold: int | None = None
    stop_when_can_borrow: bool = True
    stop_when_can_preempt: bool = False
    prefer_preemption: bool = False
    """``flavorFungibility.preference`` is PreemptionOverBorrowing."""
    admission_checks: tuple[AdmissionCheck, ...] = ()


@dataclass(frozen=True, slots=True)
class TopologyRequest:
    """A pod set's request for topology-aware scheduling. Without ``level`` it is unconstrained."""

    level: str = ""
    required: bool = False
    slice_level: str = ""
    slice_size: int = 1
    group: str = ""
    """Pod sets of one group get the same flavors and the same domain."""


@dataclass(frozen=True, slots=True)
class PodSet:
    """Identical pods as the Workload asks for them, before a flavor adds its labels and tolerations."""

    name: str
    task_groups: tuple[str, ...]
    count: int
    min_count: int
    request: Resources
    constraints: Constraints = ANYWHERE
    topology: TopologyRequest | None = None
    pod_priority: int = 0
    """The priority that kube-scheduler sees."""
    reclaim_size: int = 1
    """How many succeeded pods give their quota back together. With 0, it is kept until the Workload has finished."""


@dataclass(frozen=True, slots=True)
class Domain:
    """``count`` pods of a topology assignment, on the nodes that have ``labels``."""

    labels: tuple[tuple[str, str], ...]
    count: int


@dataclass(frozen=True, slots=True)
class PodSetAssignment:
    """The quota that one pod set holds. ``flavors`` are sorted pairs of resource and flavor."""

    name: str
    count: int
    flavors: tuple[tuple[str, str], ...]
    usage: Resources
    domains: tuple[Domain, ...] = ()


@dataclass(frozen=True, slots=True)
class Workload:
    """Kueue's view of the gang ``name``. It holds all the quota of ``admission``, whether its pods are bound or not."""

    name: str
    queue: str
    pod_sets: tuple[PodSet, ...]
    admission: tuple[PodSetAssignment, ...] = ()
    reserved_at: int = 0
    """When it got its quota, in microseconds since 1970."""
    is_evicted: bool = False
    """It is about to lose its quota: it was preempted or deactivated, or its queue is drained."""
    is_queued: bool = True
    """False if it waits in no ClusterQueue when it has no quota, for example because its LocalQueue is stopped."""
    namespace_matches: bool = True
    uid: str = ""
    is_ready: bool = False
    """Whether all its pods have been ready since its admission."""
    requeues: int = 0
    """How often a timeout of ``WaitForPodsReady`` has evicted it."""
    requeued_at: int = 0
    """When such a timeout last evicted it, in microseconds since 1970. 0 if none did."""
    backoff: str = ""
    """When it returns to its queue after that eviction. Empty if it has."""
    is_nominated: bool = False
    """Whether the scheduler has chosen it and only waits for ``blockAdmission``. It is then admitted first."""
    has_uncreated_pods: bool = False
    """Whether its gang shows only the pods that exist, so that the pod sets alone have its size."""
    preempted_at: int = 0
    """When it was preempted under ``borrowWithinCohort``, if it has had no new quota since. Otherwise 0."""


@dataclass(frozen=True, slots=True)
class WaitForPodsReady:
    """Evicts and requeues an admitted Workload whose pods are not all ready in time."""

    timeout_seconds: int
    block_admission: bool = False
    """Whether no Workload of any queue is admitted while another one has quota and is not ready."""
    recovery_timeout_seconds: int = 0
    """The timeout of a Workload that was ready and has lost a pod. 0 for none."""
    keeps_position: bool = False
    """Whether a requeued Workload is ordered by its creation, and not by its eviction."""
    backoff_limit: int | None = None
    """The number of requeues after which the next timeout deactivates the Workload."""
    backoff_base_seconds: int = 60
    backoff_max_seconds: int = 3600


@dataclass(frozen=True, slots=True)
class Transformation:
    """Charges other resources for a request of ``input``, in addition or, with ``replaces``, instead."""

    input: str
    outputs: tuple[tuple[str, int, int], ...] = ()
    """Each resource with the numerator and denominator of its amount per unit of input, in base units."""
    replaces: bool = False
    multiply_by: str = ""
    multiplier_unit: int = 1
    """The amount of ``multiply_by`` that counts as a factor of 1."""


class KueueChange(enum.Enum):
    """A rule that Kueue got after 0.17.8. The release table says which releases have it."""

    TRANSFORMS_EXCLUDED_RESOURCES = "transforms_excluded_resources"
    """A resource with an excluded prefix is still an input of ``resources.transformations``."""
    COMBINES_BORROWING_AND_PREEMPTION = "combines_borrowing_and_preemption"
    """A flavor ranks by the worst mode and the deepest borrowing of its resources, and not by its worst resource."""
    PREEMPTS_IN_QUEUE_TO_BORROW = "preempts_in_queue_to_borrow"
    """A Workload that is larger than its queue's nominal quota may evict Workloads of that queue."""
    RECLAIMS_AT_NOMINAL_QUOTA = "reclaims_at_nominal_quota"
    """A queue that uses all its nominal quota may evict its own Workloads and borrowers together."""
    RECLAIMS_FROM_STOPPED_QUEUES = "reclaims_from_stopped_queues"
    FAIR_VICTIMS_BORROW_WHAT_IS_CONTESTED = "fair_victims_borrow_what_is_contested"
    """Borrowing another resource or flavor does not expose a queue or a cohort to preemption."""
    FAIR_NOMINAL_COVERS_ALL_REQUESTS = "fair_nominal_covers_all_requests"
    """A preemptor is within its nominal quota only if it borrows nothing that it requests."""
    FAIR_NOMINAL_OF_COHORTS = "fair_nominal_of_cohorts"
    """That nominal quota is the one of the preemptor's largest cohort without the victim."""
    FAIR_TIES_GO_BY_VICTIM = "fair_ties_go_by_victim"
    """Among equal shares, the next victim decides. Earlier, a cohort went before a queue."""
    FAIR_VERIFIES_VICTIMS = "fair_verifies_victims"
    """Each eviction must still be fair once the needless victims are spared."""
    FAIR_RETRIES_SPARED_VICTIMS = "fair_retries_spared_victims"
    """Evictions in the preemptor's own queue lower its share, so the Workloads that were spared are judged again."""
    FAIR_FALLS_BACK_TO_OWN_QUEUE = "fair_falls_back_to_own_queue"
    """If the victims fail that verification, the search is repeated in the preemptor's own queue."""
    CHECKS_NODES_OF_DOMAINS = "checks_nodes_of_domains"
    """The room, taints and labels of single nodes count even if a Topology does not end with the hostname."""
    PACKS_PARENT_DOMAINS = "packs_parent_domains"
    """Among topology domains with equal room, the one in the fullest parent goes first."""


@dataclass(frozen=True, slots=True)
class KueueSettings:
    """The defaults are those of a stock installation."""

    flavors: tuple[ResourceFlavor, ...] = ()
    queues: tuple[QueueSpec, ...] = ()
    workloads: tuple[Workload, ...] = ()
    fair_sharing: tuple[FairStrategy, ...] = ()
    """The preemption strategies of fair sharing. Empty if fair sharing is off."""
    excluded_prefixes: tuple[str, ...] = ()
    """Resources with these prefixes need no quota."""
    is_configured: bool = False
    """Whether the input has Kueue's Configuration."""
    ignores_undeclared: bool = False
    """Whether resources that a ClusterQueue does not cover need no quota."""
    transformations: tuple[Transformation, ...] = ()
    pods_ready: WaitForPodsReady | None = None
    sorts_cohort_by_priority: bool = True
    preempts_within_nominal: bool = True
    """With fair sharing, whether a Workload within its nominal quota preempts borrowers whatever their share."""
    prefers_non_borrowing: bool = True
    """With fair sharing, whether heads that do not borrow go first."""
    prefers_viable_flavors: bool = False
    """Whether a flavor without victims ranks last even under PreemptionOverBorrowing."""
    local_queues: tuple[tuple[str, str], ...] = ()
    """The full name of the ClusterQueue behind each LocalQueue that is not stopped, by ``namespace/name``."""
    changes: tuple[KueueChange, ...] = ()
    """The newer rules that the running release has."""

    def added_tolerations(self) -> tuple[Toleration, ...]:
        """Return all tolerations that Kueue may add to a pod: those of the flavors that a queue or a Workload has."""
        tolerant = [flavor for flavor in self.flavors if flavor.tolerations]
        if not tolerant:
            return ()
        used = {quota.flavor for queue in self.queues for group in queue.resource_groups for quota in group.flavors}
        for workload in self.workloads:
            used.update(flavor for assignment in workload.admission for _, flavor in assignment.flavors)
        return tuple(toleration for flavor in tolerant if flavor.name in used for toleration in flavor.tolerations)

    @property
    def preempts(self) -> bool:
        """Whether any ClusterQueue may preempt."""
        policies = (policy for q in self.queues for policy in (q.within_cluster_queue, q.reclaim_within_cohort))
        return any(policy is not PreemptionPolicy.NEVER for policy in policies)
