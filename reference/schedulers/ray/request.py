"""The input of one decision: node types, instances and demand."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum
from functools import cached_property

from reference.schedulers.ray.arithmetic import DOUBLES, Amount, Arithmetic

IMPLICIT_PREFIX = "node:__internal_implicit_resource_"
"""Every node has one unit of each resource with this prefix."""
GPU = "GPU"
PLACEMENT_GROUP_LABEL = "_PG_"
"""The prefix of the label that keeps the bundles of a STRICT_SPREAD group apart. The group's ID follows it."""


class Operator(Enum):
    """The operator of a label constraint. A missing label is in no list."""

    IN = "in"
    NOT_IN = "not_in"


@dataclass(frozen=True, slots=True)
class LabelConstraint:
    """One condition on a node's label; ``values`` are sorted."""

    key: str
    operator: Operator
    values: tuple[str, ...]

    def holds(self, labels: Mapping[str, str]) -> bool:
        """Return whether ``labels`` satisfy it."""
        return (labels.get(self.key) in self.values) is (self.operator is Operator.IN)


LabelSelector = tuple[LabelConstraint, ...]
"""A conjunction of constraints. An empty one matches every node."""


@dataclass(frozen=True)
class ResourceRequest:
    """A request for resources on one node. ``bundle`` is sorted by name and may have amounts of zero.

    ``label_selectors`` are alternatives, best first. At most one of ``affinity`` and ``anti_affinity`` is set, to the
    label of the request's gang.
    """

    bundle: tuple[tuple[str, Amount], ...]
    label_selectors: tuple[LabelSelector, ...] = ()
    affinity: str = ""
    anti_affinity: str = ""

    @property
    def placement_constraints(self) -> int:
        """The number of placement constraints: 0 or 1."""
        return int(bool(self.affinity or self.anti_affinity))

    @cached_property
    def asked(self) -> frozenset[str]:
        """The resources with a positive amount."""
        return frozenset(name for name, amount in self.bundle if amount > 0)

    @cached_property
    def labels(self) -> frozenset[str]:
        """The node labels that it depends on."""
        kept_apart = frozenset({self.anti_affinity} if self.anti_affinity else ())
        return kept_apart.union(c.key for selector in self.label_selectors for c in selector)

    @cached_property
    def names_gpu(self) -> bool:
        """Whether the bundle lists GPUs, even zero."""
        return any(name == GPU for name, _ in self.bundle)

    def label_match(self, labels: Mapping[str, str]) -> int:
        """Return the rank of the first matching selector, from n for the first to 1 for the last, or 0."""
        for behind, selector in enumerate(self.label_selectors):
            if all(constraint.holds(labels) for constraint in selector):
                return len(self.label_selectors) - behind
        return 0


Counted = tuple[ResourceRequest, int]
"""A request and its count."""


class Strategy(Enum):
    """A placement group's strategy. The autoscaler ignores PACK and SPREAD."""

    PACK = "PACK"
    SPREAD = "SPREAD"
    STRICT_PACK = "STRICT_PACK"
    STRICT_SPREAD = "STRICT_SPREAD"


@dataclass(frozen=True, slots=True)
class GangResourceRequest:
    """A pending placement group, placed whole or not at all. ``requests`` carry the constraints of ``strategy``."""

    name: str
    strategy: Strategy
    requests: tuple[ResourceRequest, ...]
    group_id: str = field(default="", compare=False)
    """Its ID in a running cluster. The bundles that it holds while it is rescheduled are named after it."""

    @property
    def details(self) -> str:
        """Its name in a list of infeasible gangs."""
        return f"{self.name}:{self.strategy.value}"


class InstanceStatus(Enum):
    """The states of an instance in the instance manager."""

    UNKNOWN = "UNKNOWN"
    QUEUED = "QUEUED"
    REQUESTED = "REQUESTED"
    ALLOCATED = "ALLOCATED"
    RAY_INSTALLING = "RAY_INSTALLING"
    RAY_RUNNING = "RAY_RUNNING"
    RAY_STOP_REQUESTED = "RAY_STOP_REQUESTED"
    RAY_STOPPING = "RAY_STOPPING"
    RAY_STOPPED = "RAY_STOPPED"
    TERMINATING = "TERMINATING"
    TERMINATED = "TERMINATED"
    ALLOCATION_FAILED = "ALLOCATION_FAILED"
    RAY_INSTALL_FAILED = "RAY_INSTALL_FAILED"
    TERMINATION_FAILED = "TERMINATION_FAILED"
    ALLOCATION_TIMEOUT = "ALLOCATION_TIMEOUT"

    @property
    def may_run_ray(self) -> bool:
        """Whether RAY_RUNNING is reachable. The scheduler ignores other instances."""
        return self in _MAY_RUN_RAY

    @property
    def is_pending(self) -> bool:
        """Whether it can be given up before Ray runs. A launch in progress (REQUESTED) cannot."""
        return self in _PENDING


_PENDING = frozenset({InstanceStatus.QUEUED, InstanceStatus.ALLOCATED, InstanceStatus.RAY_INSTALLING})
_MAY_RUN_RAY = _PENDING | {
    InstanceStatus.REQUESTED,
    InstanceStatus.RAY_RUNNING,
    InstanceStatus.RAY_STOP_REQUESTED,
}


class NodeKind(Enum):
    """The role of an instance. It is ``UNMANAGED`` until it has a cloud instance."""

    UNMANAGED = "UNMANAGED"
    HEAD = "HEAD"
    WORKER = "WORKER"


@dataclass(frozen=True, slots=True)
class NodeTypeConfig:
    """A worker group: the resources of each node, and the bounds on their number."""

    name: str
    resources: Mapping[str, Amount]
    max_workers: int
    min_workers: int = 0
    labels: Mapping[str, str] = field(default_factory=dict)
    priority: int = 0
    idle_timeout_s: float | None = None
    launch_config_hash: str = ""


@dataclass(frozen=True, slots=True)
class Instance:
    """An instance. The fields from ``total`` on come from its Ray node, and its type's apply until that runs."""

    name: str
    node_type: str
    status: InstanceStatus = InstanceStatus.RAY_RUNNING
    total: Mapping[str, Amount] = field(default_factory=dict)
    available: Mapping[str, Amount] = field(default_factory=dict)
    labels: Mapping[str, str] = field(default_factory=dict)
    dynamic_labels: Mapping[str, str] = field(default_factory=dict)
    idle_ms: int = 0
    kind: NodeKind = NodeKind.WORKER
    launch_config_hash: str = ""
    node_id: str = field(default="", compare=False)


@dataclass(frozen=True, slots=True)
class Export:
    """What the input shows beyond the autoscaler's own view, and what it cannot show. No decision depends on it."""

    is_live: bool = False
    """Whether a running Ray lists the demand as pending."""
    autoscales: bool = True
    is_status: bool = False
    """Whether it is the text of ``ray status``, which hides the ``node:*`` resources."""
    hides_usage: bool = False
    """Whether work that is not in the input may use the nodes."""
    hides_nodes: bool = False
    hidden_selectors: frozenset[str] = frozenset()
    """The groups whose label selectors are not shown."""
    unknown: Mapping[str, str] = field(default_factory=dict)
    """The groups whose bundles or strategy are guessed, with the reason."""
    in_groups: tuple[Counted, ...] = ()
    """Tasks and actors that wait inside placement groups that are not named."""
    names: Mapping[str, str] = field(default_factory=dict)
    """The names of placement groups by ID."""
    lasting_groups: frozenset[str] = frozenset()
    """The placement groups that may never be removed, such as detached ones."""
    lasting_work: tuple[tuple[str, str, tuple[tuple[str, Amount], ...]], ...] = ()
    """The name, instance and resources of other work that may never end."""
    topologies: Mapping[str, str] = field(default_factory=dict)
    """The groups with a ``topology_strategy``, which is not modelled, each with its label."""
    hides_node_types: bool = False
    """Whether no configuration is given, so that the nodes are all that is known."""
    reserved: Mapping[str, tuple[tuple[str, Amount], ...]] = field(default_factory=dict)
    """By instance, the resources of placement groups that are not named."""
    instance_types: Mapping[str, str] = field(default_factory=dict)
    """The node types that may have more resources than they declare, each with its instance type."""
    fills_in_resources: bool = field(default=True, kw_only=True)
    """Whether the provider tells the autoscaler those resources."""
    prices: Mapping[str, int] = field(default_factory=dict)
    """By node type, in millionths. Ray does not use them."""
    mistake: str = field(default="", kw_only=True)
    """A mistake in the manifest of the cluster, because of which its node types may not be the intended ones."""


@dataclass(frozen=True, slots=True)
class SchedulingRequest:
    """The input of one decision. Of node types with equal scores, the first in ``node_types`` is launched.

    ``idle_timeout_s`` applies to running nodes, and ``pending_idle_timeout_s`` to pending ones. ``constraints`` comes
    from ``request_resources``. Availabilities score node types from 0 (a recent launch failure) to 1 (the default).
    ``max_num_nodes`` includes the head.
    """

    node_types: Mapping[str, NodeTypeConfig]
    instances: tuple[Instance, ...] = ()
    requests: tuple[Counted, ...] = ()
    gangs: tuple[GangResourceRequest, ...] = ()
    constraints: tuple[Counted, ...] = ()
    max_num_nodes: int | None = None
    idle_timeout_s: float | None = None
    pending_idle_timeout_s: float | None = None
    disable_launch_config_check: bool = True
    conserve_gpu_nodes: bool = True
    recoverable_availabilities: Mapping[str, float] = field(default_factory=dict)
    cloud_availabilities: Mapping[str, float] = field(default_factory=dict)
    arithmetic: Arithmetic = DOUBLES
    export: Export = field(default_factory=Export, compare=False)
    release: str = field(default="", compare=False)
    """The version of Ray that the input names, if any."""

    @property
    def asked(self) -> frozenset[str]:
        """The resources that the demand and ``request_resources`` ask for."""
        counted = (ask for ask, _ in (*self.requests, *self.constraints))
        bundles = (*counted, *(ask for gang in self.gangs for ask in gang.requests))
        return frozenset(name for ask in bundles for name in ask.asked)
