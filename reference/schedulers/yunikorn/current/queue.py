"""YuniKorn's tree of queues: what each queue uses, and how much more it may take.

Applications run in the leaves, and an *ask* is one pod that waits for a node. Each queue limits all that is below it,
so every change is applied along the *path* from a leaf up to the root, and a leaf's *headroom* is the least room on
that path. If root.a allows 8 GPUs and has 6 in use, root.a.x has a headroom of 2, even with an unused maximum of 4.

A *guarantee* is no limit. It decides who goes first (queue_order.py) and who may preempt (preemption.py).

A queue also counts its applications, to enforce ``max_applications``. An application takes a slot before it runs: as
soon as it holds a pod or has reserved a node, while YuniKorn still calls its state Accepted.

*Upstream* is the source: apache/yunikorn-core at be3bb487, pkg/scheduler/objects/queue.go. Names such as GetMaxQueueSet
are those of its Go functions.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Final, NamedTuple

from reference.cluster import NOTHING, Limit, Resources, SortPolicy
from reference.cluster.settings.yunikorn import DEFAULT_PROPERTIES, PreemptionPolicy
from reference.schedulers.yunikorn.current.backlog import Backlog
from reference.schedulers.yunikorn.current.queue_order import QueueOrder

if TYPE_CHECKING:
    from reference.schedulers.yunikorn.current.application import Application

ROOT: Final = "root"


@dataclass(frozen=True, slots=True)
class QueueConfig:
    """A queue of queues.yaml, by full name. A ``maximum`` of None and ``max_applications`` of 0 mean no limit.

    ``maximum`` and ``guaranteed`` apply only to the resources that they list.
    """

    name: str
    maximum: Resources | None = None
    guaranteed: Resources = NOTHING
    sort_policy: SortPolicy = SortPolicy.FIFO
    priority_sort: bool = True
    """Whether priority comes before ``sort_policy`` in the order of what is inside the queue."""
    max_applications: int = 0
    limits: tuple[Limit, ...] = ()
    """The maxima for single users and groups. They are not the ``PathLimits`` of ``QueueState.limits``."""
    priority_offset: int = 0
    priority_fence: bool = False
    """Whether the parent sees only ``priority_offset``. Otherwise it sees that plus the priority inside."""
    preemption_policy: PreemptionPolicy = PreemptionPolicy.DEFAULT
    preemption_delay_ms: int = DEFAULT_PROPERTIES.preemption_delay_ms


class PathLimits(NamedTuple):
    """What the configurations of a queue and its ancestors say together."""

    has_guarantee: bool
    has_max_applications: bool
    max_set: Resources | None
    """The least maximum, or None if there is none. That of the root is left out: it is the capacity of the nodes."""


_NO_LIMITS: Final = PathLimits(has_guarantee=False, has_max_applications=False, max_set=None)


@dataclass(slots=True, eq=False)
class QueueState:
    """A queue. Its amounts and counts include all queues below it."""

    config: QueueConfig
    parent: QueueState | None = None
    children: list[QueueState] = field(default_factory=list)

    allocated: Resources = NOTHING
    pending: Resources = NOTHING
    """What the waiting asks request."""
    preempting: Resources = NOTHING
    """The part of ``allocated`` whose pods are being evicted."""
    running: int = 0
    """The number of running applications."""
    allocating_accepted: set[str] = field(default_factory=set)
    """The applications that hold something but do not run yet. ``max_applications`` limits these plus ``running``."""
    order: QueueOrder = field(init=False, repr=False)
    """The order in which its children are tried. It caches, so it must be told of each change."""

    # Only in a leaf
    applications: dict[str, Application] = field(default_factory=dict)
    reserved: dict[str, int] = field(default_factory=dict)
    """By application, the number of its asks that have reserved a node."""
    backlog: Backlog = field(default_factory=Backlog, repr=False)
    """The applications that a scheduling cycle has to look at."""
    hosts: dict[int, set[str]] = field(default_factory=dict, repr=False)
    """By priority, the nodes that have had a pod of this leaf. Preemption looks for victims only there."""

    # Caches, which are None until they are needed
    _path: list[QueueState] | None = field(default=None, repr=False)
    _limits: PathLimits | None = field(default=None, repr=False)
    _unused_guarantee: dict[str, int] | None = field(default=None, repr=False)
    _below_maximum: Resources | None = field(default=None, repr=False)

    def __post_init__(self) -> None:
        self.order = QueueOrder(self)

    @property
    def name(self) -> str:
        """The full name."""
        return self.config.name

    @property
    def is_leaf(self) -> bool:
        """Whether applications may run here."""
        return not self.children and self.parent is not None

    def path(self) -> list[QueueState]:
        """Return the queues from this one up to the root."""
        if self._path is None:
            self._path = [self, *(self.parent.path() if self.parent else ())]
        return self._path

    def walk(self) -> Iterator[QueueState]:
        """Yield this queue and all below it."""
        yield self
        for child in self.children:
            yield from child.walk()

    # --- quotas ---

    def head_room(self) -> Resources | None:
        """Return the least room on the path for each limited resource (``ComponentWiseMin``), or None if unlimited."""
        room: Resources | None = None
        for queue in self.path():
            if queue._below_maximum is None and queue.config.maximum is not None:
                queue._below_maximum = queue.config.maximum.left_of_limit(queue.allocated)
            if queue._below_maximum is not None:
                room = queue._below_maximum if room is None else queue._below_maximum.min_limit(room)
        return room

    def unused_guarantee(self) -> dict[str, int]:
        """Return guaranteed minus used for each guaranteed resource. Pods that are being preempted do not count."""
        if self._unused_guarantee is None:
            staying = self.allocated - self.preempting
            self._unused_guarantee = dict(self.config.guaranteed.left_of_limit(staying).items())
        return self._unused_guarantee

    def max_set(self) -> Resources | None:
        """GetMaxQueueSet: return the least maximum on the path without the root, or None if unlimited."""
        return self.limits.max_set

    @property
    def limits(self) -> PathLimits:
        """What the configurations of this queue and its ancestors say together."""
        if self._limits is None:
            config, above = self.config, self.parent.limits if self.parent else _NO_LIMITS
            least_maximum = above.max_set
            if self.parent and config.maximum is not None:
                least_maximum = config.maximum if least_maximum is None else config.maximum.min_limit(least_maximum)
            self._limits = PathLimits(
                has_guarantee=above.has_guarantee or bool(config.guaranteed),
                has_max_applications=above.has_max_applications or bool(config.max_applications),
                max_set=least_maximum,
            )
        return self._limits

    def supports_task_groups(self) -> bool:
        """Return whether gangs may run here. They need a leaf with the sort policy fifo, or its alias stateaware."""
        return self.is_leaf and self.config.sort_policy is not SortPolicy.FAIR

    def increase(self, resources: Resources) -> None:
        """Add to the allocation of this queue and its ancestors."""
        for queue in self.path():
            queue.allocated = queue.allocated + resources
            queue._unused_guarantee = queue._below_maximum = None
            queue.order.usage_changed()

    def decrease(self, resources: Resources) -> None:
        """Subtract from the allocation of this queue and its ancestors."""
        for queue in self.path():
            queue.allocated = queue.allocated - resources
            queue._unused_guarantee = queue._below_maximum = None
            queue.order.usage_changed()

    def change_pending(self, delta: Resources, sign: int = 1) -> None:
        """Add to the pending amount of this queue and its ancestors, or subtract if ``sign`` is -1."""
        for queue in self.path():
            queue.pending = queue.pending + delta if sign > 0 else queue.pending - delta
            queue.order.pending_changed()

    def change_preempting(self, delta: Resources) -> None:
        """Change the amount that is being preempted from this queue and its ancestors."""
        for queue in self.path():
            queue.preempting = queue.preempting + delta
            queue._unused_guarantee = None

    # --- running applications ---

    def can_run(self, application: str) -> bool:
        """Return whether every queue on the path has a slot for ``application``, or already counts it."""
        for queue in self.path():
            limit = queue.config.max_applications
            if limit and application not in queue.allocating_accepted:
                if queue.running + len(queue.allocating_accepted) + 1 > limit:
                    return False
        return True

    def set_allocating(self, application: str) -> None:
        """Count an Accepted application that has an allocation or reservation."""
        for queue in self.path():
            queue.allocating_accepted.add(application)

    def start_running(self, application: str) -> None:
        """Count a running application. As upstream, the count is capped at the maximum."""
        for queue in self.path():
            queue.allocating_accepted.discard(application)
            limit = queue.config.max_applications
            queue.running = min(queue.running + 1, limit) if limit else queue.running + 1

    def stop_running(self) -> None:
        """Stop counting a running application."""
        for queue in self.path():
            queue.running = max(queue.running - 1, 0)

    def forget(self, app: Application) -> None:
        """Remove ``app`` from the queue."""
        self.applications.pop(app.id, None)
        self.reserved.pop(app.id, None)
        self.backlog.discard(app)
        for queue in self.path():
            queue.allocating_accepted.discard(app.id)

    # --- configuration ---

    def reconfigure(self) -> None:
        """Drop the caches after a change of configuration. They also depend on that of other queues."""
        self._limits = self._unused_guarantee = self._below_maximum = None
        self.order.configuration_changed()

    def shifted(self, priority: int) -> int:
        """Return a priority inside this queue as its parent sees it: plus the offset, or only that with a fence."""
        return self.config.priority_offset + (0 if self.config.priority_fence else priority)


def build(configs: Iterable[QueueConfig]) -> dict[str, QueueState]:
    """Return the queues by full name. A parent must precede its children in ``configs``."""
    queues: dict[str, QueueState] = {}
    for config in configs:
        above, _, _ = config.name.rpartition(".")
        state = QueueState(config, queues[above] if above else None)
        if state.parent is not None:
            state.parent.children.append(state)
        queues[config.name] = state
    return queues
