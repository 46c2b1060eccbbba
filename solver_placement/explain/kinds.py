"""A `Constraint`: one rule that may block a gang, in words and with the edit of the cluster that lifts it."""

import enum
from collections.abc import Callable
from dataclasses import dataclass, field

from reference.cluster import Cluster


class Kind(enum.Enum):
    """The kind of a constraint. The values are part of the JSON output."""

    QUEUE_MAXIMUM = "queue maximum"
    MAX_APPLICATIONS = "queue maxapplications"
    QUEUE_RESERVED = "queue reserved"
    NODE_SELECTOR = "node selector"
    NODE_AFFINITY = "node affinity"
    TAINT = "taint"
    CORDON = "cordon"
    TOPOLOGY = "topology"
    POD_AFFINITY = "pod affinity"
    POD_ANTI_AFFINITY = "pod anti-affinity"
    SPREAD = "topology spread"
    NODE_CAPACITY = "node capacity"
    RUNNING_PODS = "running pods"
    NO_NODES = "no nodes"
    HOST_PORT = "host port"
    SCHEDULER = "scheduler"
    """A rule of the scheduler, such as a fair share, where no other constraint blocks the gang."""
    FLAVOR_QUOTA = "flavor quota"
    FLAVOR = "flavor"
    """Any other rule of Kueue's flavors: their nodes, a resource without one, or a reservation without pods."""


@dataclass(frozen=True, slots=True)
class Constraint:
    """One rule that may block a gang.

    ``where`` is its queue, task group, composite or gang, or "" for nodes. ``what`` is the resource, label, taint or
    topology keys. ``text`` describes the rule and ``relax`` how to lift it. ``lift`` is that edit, if one exists.
    """

    kind: Kind
    where: str
    what: str
    text: str
    relax: str
    lift: Callable[[Cluster], Cluster] | None = field(repr=False, compare=False)
