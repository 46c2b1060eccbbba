"""The queue hierarchy, with YuniKorn's names and rules.

A queue's full name is its path, such as ``root.batch.gang``. Only leaves run applications. A maximum applies to the
whole subtree, and a resource that it does not list is unlimited.
"""

import enum
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from typing import Final

from reference.cluster.printing import print_without_defaults
from reference.cluster.resources import NOTHING, Resources

WILDCARD: Final = "*"


class SortPolicy(enum.Enum):
    """Order of applications in a leaf queue (queues.yaml: ``application.sort.policy``)."""

    FIFO = "fifo"
    STATE_AWARE = "stateaware"
    FAIR = "fair"


@dataclass(frozen=True, slots=True)
class Limit:
    """An entry of ``limits`` in queues.yaml: the maximum for each listed user and group in a subtree.

    Zero is unlimited. The user ``*`` is every user that the queue's limits do not name. An application counts for one
    group: from its leaf upwards, the first of its user's groups that a limit names, or that queue's shared group ``*``.
    """

    users: tuple[str, ...] = ()
    groups: tuple[str, ...] = ()
    resources: Resources = NOTHING
    applications: int = 0


@dataclass(frozen=True, slots=True)
class Queue:
    """One queue. ``name`` is the full path. Raises ValueError for a negative weight.

    ``maximum`` and ``reserved`` are limits. Other queues never use a reserved amount: each child counts against its
    parent's maximum with the larger of its usage and its reservation. In Kueue that is nominalQuota minus lendingLimit.

    The other fields only affect order and eviction. A queue below ``guaranteed`` is served first (YuniKorn, Volcano).
    It may reclaim up to ``deserved`` (Volcano's capacity plugin, Kueue's nominalQuota) from ``reclaimable`` queues.
    ``weight`` is its share relative to its siblings, and a higher ``priority`` goes first.
    """

    name: str
    maximum: Resources = NOTHING
    guaranteed: Resources = NOTHING
    sort_policy: SortPolicy = SortPolicy.FIFO
    max_applications: int | None = None
    children: tuple[Queue, ...] = ()
    is_parent: bool = False
    weight: int = 1
    deserved: Resources = NOTHING
    reserved: Resources = NOTHING
    priority: int = 0
    reclaimable: bool = True
    limits: tuple[Limit, ...] = ()
    """YuniKorn's limits of users and groups. Each name appears at most once."""

    def __post_init__(self) -> None:
        if self.weight < 0:
            raise ValueError(f"queue {self.name!r}: the weight {self.weight} is below 0")

    @property
    def is_leaf(self) -> bool:
        """Whether applications may run here: no children, and not declared ``parent: true``."""
        return not self.children and not self.is_parent

    def walk(self) -> Iterator[Queue]:
        """Yield this queue and its descendants, parents first, in file order."""
        yield self
        for child in self.children:
            yield from child.walk()


@dataclass(frozen=True, slots=True)
class QueueTree:
    """All queues of a partition."""

    root: Queue

    _repr_pretty_ = print_without_defaults

    def __iter__(self) -> Iterator[Queue]:
        return self.root.walk()

    def find(self, name: str) -> Queue | None:
        """Return the queue with this full name, if any."""
        path = self.path(name)
        return path[-1] if path else None

    def path(self, name: str) -> tuple[Queue, ...]:
        """Return the queues from the root to ``name``, or () if it does not exist."""
        found: list[Queue] = []
        level: tuple[Queue, ...] = (self.root,)
        while True:
            step = next((q for q in level if name == q.name or name.startswith(q.name + ".")), None)
            if step is None:
                return ()
            found.append(step)
            if step.name == name:
                return tuple(found)
            level = step.children

    def leaves(self) -> tuple[Queue, ...]:
        """Return the leaf queues, in file order."""
        return tuple(q for q in self if q.is_leaf)

    def map(self, change: Callable[[Queue], Queue]) -> QueueTree:
        """Return the tree with ``change`` applied to each queue."""

        def visit(queue: Queue) -> Queue:
            return change(replace(queue, children=tuple(visit(child) for child in queue.children)))

        return QueueTree(visit(self.root))

    def effective_maximum(self, name: str) -> Resources:
        """Return the lowest maximum of each resource on the path to ``name``, as YuniKorn's GetMaxQueueSet does."""
        limit = NOTHING
        for queue in self.path(name):
            limit = limit.min_limit(queue.maximum)
        return limit
