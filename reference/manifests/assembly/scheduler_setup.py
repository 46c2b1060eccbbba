"""What the reader for a scheduler finds out besides its gangs: the queues and the configuration.

The defaults describe a cluster without a gang scheduler, which has one queue without limits. Volcano's reader, for
example, replaces ``queues`` with the tree of its Queue objects, and adds its plugins to ``settings``.
"""

from dataclasses import dataclass, field
from typing import Final

from reference.cluster import Queue, QueueTree, Settings, Topology
from reference.cluster.resource_quota import ResourceQuota

DEFAULT_QUEUE: Final = "root.default"


def _one_queue() -> QueueTree:
    return QueueTree(Queue("root", children=(Queue(DEFAULT_QUEUE),), is_parent=True))


@dataclass(slots=True, kw_only=True)
class SchedulerSetup:
    """All but ``ties_by_name`` become the fields of the same names in the ``Cluster``."""

    system: str = ""
    """The scheduler, such as "volcano". It is empty if nothing in the input points to one."""
    queues: QueueTree = field(default_factory=_one_queue)
    topologies: tuple[Topology, ...] = ()
    settings: Settings = field(default_factory=Settings)
    node_sort_policy: str = "fair"
    namespace_weights: dict[str, int] = field(default_factory=dict)
    resource_quotas: tuple[ResourceQuota, ...] = ()
    ties_by_name: bool = False
    """Whether gangs with the same creation time are ordered by name."""
