"""Queues: usage, headroom, running applications and scheduling order.

Source: apache/yunikorn-core at be3bb487, pkg/scheduler/objects/queue.go and sorters.go. Shares of queues are floats, as
upstream, and decide only the order.
"""

from __future__ import annotations

import bisect
import functools
from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from fractions import Fraction
from itertools import groupby, islice
from typing import TYPE_CHECKING, Final, NamedTuple

from reference.cluster import NOTHING, Limit, Resources, SortPolicy
from reference.cluster.settings.yunikorn import DEFAULT_PROPERTIES, PreemptionPolicy
from reference.framework.choices import Choices
from reference.framework.seeded_ties import SeededTies

if TYPE_CHECKING:
    from reference.schedulers.yunikorn.current.application import Application

ROOT: Final = "root"
_SMALL_MAP: Final = 8
"""Go iterates a map of up to this size in insertion order, from a random start."""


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
    max_applications: int = 0
    limits: tuple[Limit, ...] = ()
    priority_offset: int = 0
    priority_fence: bool = False
    preemption_policy: PreemptionPolicy = PreemptionPolicy.DEFAULT
    preemption_delay_ms: int = DEFAULT_PROPERTIES.preemption_delay_ms


class PathLimits(NamedTuple):
    """What the configurations of a queue and its ancestors say together."""

    has_guarantee: bool
    has_max_applications: bool
    max_set: Resources | None


class InOrder:
    """Applications sorted by ``Application.order``. Call ``add`` again after that changes."""

    def __init__(self) -> None:
        self._keys: list[tuple[int, int, int]] = []
        self.apps: list[Application] = []
        self._key_of: dict[str, tuple[int, int, int]] = {}

    def add(self, app: Application) -> None:
        if (key := app.order) == self._key_of.get(app.id):
            return
        self.discard(app)
        self._key_of[app.id] = key
        at = bisect.bisect_left(self._keys, key)
        self._keys.insert(at, key)
        self.apps.insert(at, app)

    def discard(self, app: Application) -> None:
        if (key := self._key_of.pop(app.id, None)) is not None:
            at = bisect.bisect_left(self._keys, key)
            del self._keys[at], self.apps[at]

    def clear(self) -> None:
        self._keys, self.apps, self._key_of = [], [], {}

    def become(self, other: InOrder) -> None:
        """Copy the contents of ``other``."""
        self._keys, self.apps, self._key_of = other._keys[:], other.apps[:], dict(other._key_of)

    def __iter__(self) -> Iterator[Application]:
        return iter(self.apps)

    def first(self) -> Application | None:
        return self.apps[0] if self.apps else None


@dataclass(slots=True, eq=False)
class QueueState:
    """A queue, with the totals of its subtree. ``max_applications`` limits ``running`` plus ``allocating_accepted``.

    In a leaf, ``waiting`` has the applications with pending asks, and ``untried`` those that have not failed a cycle
    since the partition's ``epoch``. ``replacing`` has those with placeholders and pending real asks.
    """

    config: QueueConfig
    parent: QueueState | None = None
    children: list[QueueState] = field(default_factory=list)
    allocated: Resources = NOTHING
    pending: Resources = NOTHING
    preempting: Resources = NOTHING
    running: int = 0
    allocating_accepted: set[str] = field(default_factory=set)
    applications: dict[str, Application] = field(default_factory=dict)
    reserved: dict[str, int] = field(default_factory=dict)
    waiting: InOrder = field(default_factory=InOrder)
    untried: InOrder = field(default_factory=InOrder)
    replacing: InOrder = field(default_factory=InOrder)
    epoch: int = 0
    ask_sizes: Counter[Resources] = field(default_factory=Counter, repr=False, kw_only=True)
    """Counts the pending asks of a leaf by their size."""
    untried_reserved: set[Application] = field(default_factory=set)
    """Like ``untried``, for asks with a reservation, since ``reserved_epoch``."""
    reserved_epoch: int = 0
    _path: list[QueueState] | None = field(default=None, repr=False, kw_only=True)
    _rank: tuple[float, float] | None = None
    _sorted: list[QueueState] | None = None
    _priority: int | None = None
    _unused: dict[str, int] | None = None
    _left: Resources | None = field(default=None, repr=False, kw_only=True)
    _shares_of: dict[int, float] = field(default_factory=dict, repr=False, kw_only=True)
    _fair_maximum: Resources | None = field(default=None, repr=False, kw_only=True)
    _limits: PathLimits | None = field(default=None, repr=False, kw_only=True)
    hosts: dict[int, set[str]] = field(default_factory=dict, repr=False, kw_only=True)
    """By priority, the nodes that have had a pod of this leaf."""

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
            if queue._left is None and (maximum := queue.config.maximum) is not None:
                queue._left = maximum.left_of_limit(queue.allocated)
            if queue._left is not None:
                room = queue._left if room is None else queue._left.min_limit(room)
        return room

    def unused_guarantee(self) -> dict[str, int]:
        """Return guaranteed minus used for each guaranteed resource. Pods that are being preempted do not count."""
        if self._unused is None:
            self._unused = dict(self.config.guaranteed.left_of_limit(self.allocated - self.preempting).items())
        return self._unused

    def max_set(self) -> Resources | None:
        """GetMaxQueueSet: return the least maximum on the path without the root, or None if unlimited."""
        return self.limits.max_set

    @property
    def limits(self) -> PathLimits:
        """The limits on its path."""
        if self._limits is None:
            config, above = self.config, self.parent.limits if self.parent else PathLimits(False, False, None)
            own = config.maximum if self.parent else None
            self._limits = PathLimits(
                above.has_guarantee or bool(config.guaranteed),
                above.has_max_applications or bool(config.max_applications),
                above.max_set if own is None else own if above.max_set is None else own.min_limit(above.max_set),
            )
        return self._limits

    def supports_task_groups(self) -> bool:
        """Return whether gangs may run here. They need a fifo leaf, and stateaware is an alias of fifo."""
        return self.is_leaf and self.config.sort_policy is not SortPolicy.FAIR

    def increase(self, resources: Resources) -> None:
        """Add to the allocation of this queue and its ancestors."""
        for queue in self.path():
            queue.allocated = queue.allocated + resources
            queue.reorder()

    def decrease(self, resources: Resources) -> None:
        """Subtract from the allocation of this queue and its ancestors."""
        for queue in self.path():
            queue.allocated = queue.allocated - resources
            queue.reorder()

    def change_pending(self, delta: Resources, sign: int = 1) -> None:
        """Add to the pending amount of this queue and its ancestors, or subtract if ``sign`` is -1."""
        for queue in self.path():
            queue.pending = queue.pending + delta if sign > 0 else queue.pending - delta
            queue._rank = queue._sorted = queue._priority = None

    def change_preempting(self, delta: Resources) -> None:
        """Change the amount that is being preempted from this queue and its ancestors."""
        for queue in self.path():
            queue.preempting, queue._unused = queue.preempting + delta, None

    # --- running applications ---

    def can_run(self, application: str) -> bool:
        """Return whether every queue on the path has a slot for ``application``, or already counts it."""
        for queue in self.path():
            most = queue.config.max_applications
            if most and application not in queue.allocating_accepted:
                if queue.running + len(queue.allocating_accepted) + 1 > most:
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
            most = queue.config.max_applications
            queue.running = min(queue.running + 1, most) if most else queue.running + 1

    def stop_running(self) -> None:
        """Stop counting a running application."""
        for queue in self.path():
            queue.running = max(queue.running - 1, 0)

    # --- order ---

    def index(self, app: Application) -> None:
        """Update the scheduling lists after the asks or allocations of ``app`` have changed."""
        app.has_changed = True
        if app.reservations:
            self.untried_reserved.add(app)
        if app.waiting:
            self.waiting.add(app)
            self.untried.add(app)
        else:
            self.waiting.discard(app)
            self.untried.discard(app)
        (self.replacing.add if app.wants_placeholders else self.replacing.discard)(app)

    def count_asks(self, size: Resources, change: int) -> None:
        """Count asks that become pending, or that stop if ``change`` is negative."""
        self.ask_sizes[size] += change
        if not self.ask_sizes[size]:
            del self.ask_sizes[size]

    def forget(self, app: Application) -> None:
        """Remove ``app`` from the queue."""
        self.applications.pop(app.id, None)
        self.reserved.pop(app.id, None)
        for queue in self.path():
            queue.allocating_accepted.discard(app.id)
        for listed in (self.waiting, self.untried, self.replacing):
            listed.discard(app)

    def reconfigure(self) -> None:
        """Drop all that follows from the configuration of any queue."""
        self._fair_maximum = self._limits = None
        self.reorder()

    def reorder(self) -> None:
        """Drop the cached order after a change of usage or pending asks."""
        self._rank = self._sorted = self._priority = self._unused = self._left = None
        self._shares_of.clear()

    def sorted_children(self, choices: Choices | None = None) -> list[QueueState]:
        """Return the children with pending asks: by priority, then smallest share, then more pending.

        Upstream's insertion sort starts from the order of a Go map. A simulation draws that order. Any other run
        starts from the most likely one.
        """
        if self._sorted is None:
            children = [child for child in self.children if not child.pending.is_zero()]
            if len(children) > 1 and isinstance(choices, SeededTies):
                children = [child for child in self._in_map_order(choices) if not child.pending.is_zero()]
            if len(self.children) > _SMALL_MAP:
                children.sort(key=self._cached_rank)
                self._sorted = [
                    child for _, tied in groupby(children, self._cached_rank) for child in _by_pending(tied)
                ]
            else:
                self._sorted = self._insertion_sort(children) if len(children) > 1 else children
        return self._sorted

    def _in_map_order(self, ties: SeededTies) -> list[QueueState]:
        if len(self.children) <= _SMALL_MAP:
            start = ties.break_tie(range(_SMALL_MAP))
            return self.children[start:] + self.children[:start]
        left = list(self.children)
        return [left.pop(ties.break_tie(range(len(left)))) for _ in self.children]

    def _insertion_sort(self, children: list[QueueState]) -> list[QueueState]:
        # Upstream swaps the queues but not their maxima, so a queue that has moved is measured by a sibling's.
        maxima = [child.fair_maximum() for child in children]
        for end in range(1, len(children)):
            for i in range(end, 0, -1):
                later, earlier = children[i], children[i - 1]
                rank, other = self._rank_of(later, maxima[i]), self._rank_of(earlier, maxima[i - 1])
                if rank > other or (rank == other and not _has_more_pending(later, earlier)):
                    break
                children[i - 1], children[i] = later, earlier
        return children

    def _cached_rank(self, child: QueueState) -> tuple[float, float]:
        if child._rank is None:
            child._rank = self._rank_of(child, child.fair_maximum())
        return child._rank

    def _rank_of(self, child: QueueState, maximum: Resources) -> tuple[float, float]:
        if (share := child._shares_of.get(id(maximum))) is None:  # ``reconfigure`` drops the maxima with the shares
            share = child._shares_of[id(maximum)] = child.share(maximum)
        priority = -(child.priority() if child._priority is None else child._priority)
        return (priority, share) if self.config.priority_sort else (share, priority)

    def shifted(self, priority: int) -> int:
        """Return a priority inside this queue as its parent sees it."""
        return self.config.priority_offset + (0 if self.config.priority_fence else priority)

    def priority(self) -> int:
        """Return the highest priority of a pending ask here or below, as the parent sees it."""
        if self._priority is None:
            below = [child.priority() for child in self.children if not child.pending.is_zero()]
            below += [app.priority for app in islice(self.waiting, 1 if self.config.priority_sort else None)]
            self._priority = min(max(self.shifted(max(below, default=0)), -(2**31)), 2**31 - 1)
        return self._priority

    def share(self, maximum: Resources | None = None) -> float:
        """Return the dominant share: usage over the guarantee, or else over ``maximum`` (default: the fair maximum)."""
        wholes = dict((self.fair_maximum() if maximum is None else maximum).items())
        wholes.update(self.config.guaranteed.items())
        largest = 0.0
        for name, amount in self.allocated.items():
            if amount > 0 and (whole := wholes.get(name)) is not None:
                if (share := amount / whole if whole > 0 else 1.0) > largest:
                    largest = share
        return largest

    def fair_maximum(self) -> Resources:
        """GetFairMaxResource: return the root's maximum, overridden by each lower queue on the path."""
        if self._fair_maximum is None:
            self._fair_maximum = _overridden(*(queue.config.maximum for queue in reversed(self.path())))
        return self._fair_maximum

    def by_fairness(self, apps: Iterable[Application]) -> list[Application]:
        """Sort the applications of a fair leaf: by priority, then by the smaller shares of the guarantee."""

        def key(app: Application) -> tuple[int, list[Fraction], int, tuple[int, int, int]]:
            return (app.order[0], self._shares(app.allocated), -app.priority, app.order)

        return sorted(apps, key=key)

    def _shares(self, allocated: Resources) -> list[Fraction]:
        """Return the shares of the guarantee, largest first. A resource without one counts with its raw amount."""
        total = self.config.guaranteed
        shares = [Fraction(amount, total[name]) if total.amount(name) > 0 else Fraction(amount)
                  for name, amount in allocated.items() if amount]  # fmt: skip
        return sorted(shares, reverse=True)


@functools.lru_cache(maxsize=1024)
def _overridden(root: Resources | None, *lower: Resources | None) -> Resources:
    maxima = (root, *lower) if root else ()
    return Resources({name: amount for each in maxima if each for name, amount in each.items()})


def _has_more_pending(queue: QueueState, other: QueueState) -> bool:
    return other.pending.fits_in(queue.pending) and not queue.pending.fits_in(other.pending)


def _by_pending(queues: Iterable[QueueState]) -> list[QueueState]:
    tied = list(queues)
    return tied if len(tied) == 1 else sorted(tied, key=lambda queue: -sum(queue.pending.values()))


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
