"""Which child of a queue a cycle tries first, and which application in a fair leaf.

Children go by the priority of their best pending ask, then by the smaller *share*, and then by more pending resources.
A queue's share is its usage over its guarantee, or else over its maximum, in the resource in which that is largest.
With equal priorities, a queue that uses 2 of 8 guaranteed GPUs goes before one that uses 1 of 2.

Source: apache/yunikorn-core at be3bb487, pkg/scheduler/objects/queue.go and sorters.go. Shares of queues are floats, as
upstream, and decide only the order.
"""

from __future__ import annotations

import functools
from collections.abc import Iterable
from fractions import Fraction
from itertools import groupby, islice
from typing import TYPE_CHECKING, Final

from reference.cluster import Resources
from reference.framework.choices import Choices
from reference.framework.seeded_ties import SeededTies

if TYPE_CHECKING:
    from reference.schedulers.yunikorn.current.application import Application
    from reference.schedulers.yunikorn.current.queue import QueueState

WHO_GOES_FIRST: Final = "first"
"""Marks the choices among tied queues or applications, so that a search can tell them from others."""
_SMALL_MAP: Final = 8
"""Go iterates a map of up to this size in insertion order, from a random start."""
_MIN_PRIORITY: Final = -(2**31)
_MAX_PRIORITY: Final = 2**31 - 1
"""Upstream's priorities are int32."""

_Rank = tuple[float, float]
"""The negated priority and the share, in the order in which the parent compares them. Smaller goes first."""


class QueueOrder:
    """The order of one queue's children, and its own standing among its siblings. All fields but one are caches."""

    __slots__ = ("_queue", "_sorted", "_rank", "_priority", "_shares", "_fair_maximum")

    def __init__(self, queue: QueueState) -> None:
        self._queue = queue
        self._sorted: list[QueueState] | None = None
        self._rank: _Rank | None = None
        self._priority: int | None = None
        self._shares: dict[int, float] = {}
        """By the ``id`` of the maximum that it is measured by. ``configuration_changed`` drops both together."""
        self._fair_maximum: Resources | None = None

    def pending_changed(self) -> None:
        self._rank = self._sorted = self._priority = None

    def usage_changed(self) -> None:
        self._rank = self._sorted = self._priority = None
        self._shares.clear()

    def configuration_changed(self) -> None:
        self._fair_maximum = None
        self.usage_changed()

    # --- its children ---

    def sorted_children(self, choices: Choices | None = None) -> list[QueueState]:
        """Return the children with pending asks, in the order in which they are tried.

        Upstream's insertion sort starts from the order of a Go map. A simulation draws that order. Any other run
        starts from the most likely one, and then lets ``choices`` say which of some tied children goes first.
        """
        if self._sorted is None:
            children = [child for child in self._queue.children if not child.pending.is_zero()]
            if len(children) > 1 and isinstance(choices, SeededTies):
                children = [child for child in self._in_map_order(choices) if not child.pending.is_zero()]
            if len(self._queue.children) > _SMALL_MAP:
                children.sort(key=self._cached_rank)
                ties = groupby(children, self._cached_rank)
                self._sorted = [child for _, tied in ties for child in _by_pending(tied)]
            else:
                self._sorted = self._insertion_sort(children) if len(children) > 1 else children
        if choices is None or isinstance(choices, SeededTies) or len(self._sorted) < 2:
            return self._sorted
        ties = groupby(self._sorted, self._cached_rank)
        return [child for _, tied in ties for child in _with_chosen_queue(list(tied), choices)]

    def _in_map_order(self, ties: SeededTies) -> list[QueueState]:
        children = self._queue.children
        if len(children) <= _SMALL_MAP:
            for _ in ("copying the map", "reading the copy"):
                start = ties.break_tie(range(_SMALL_MAP))
                children = children[start:] + children[:start]
            return children
        left = list(children)
        return [left.pop(ties.break_tie(range(len(left)))) for _ in children]

    def _insertion_sort(self, children: list[QueueState]) -> list[QueueState]:
        # Upstream swaps the queues but not their maxima, so a queue that has moved is measured by a sibling's.
        maxima = [child.order.fair_maximum() for child in children]
        for end in range(1, len(children)):
            for i in range(end, 0, -1):
                later, earlier = children[i], children[i - 1]
                rank, other = self._rank_of(later, maxima[i]), self._rank_of(earlier, maxima[i - 1])
                if rank > other or (rank == other and not _has_more_pending(later, earlier)):
                    break
                children[i - 1], children[i] = later, earlier
        return children

    def _cached_rank(self, child: QueueState) -> _Rank:
        own = child.order
        if own._rank is None:
            own._rank = self._rank_of(child, own.fair_maximum())
        return own._rank

    def _rank_of(self, child: QueueState, maximum: Resources) -> _Rank:
        own = child.order
        share = own._shares.get(id(maximum))
        if share is None:
            share = own._shares[id(maximum)] = own.share(maximum)
        priority = own.priority() if own._priority is None else own._priority  # saves a call on a hot path
        return (-priority, share) if self._queue.config.priority_sort else (share, -priority)

    # --- the queue itself ---

    def priority(self) -> int:
        """Return the highest priority of a pending ask here or below, as the parent sees it."""
        if self._priority is None:
            queue = self._queue
            below = [child.order.priority() for child in queue.children if not child.pending.is_zero()]
            enough = 1 if queue.config.priority_sort else None  # in that order, the first has the highest
            below += [app.priority for app in islice(queue.backlog.waiting, enough)]
            highest = queue.shifted(max(below, default=0))
            self._priority = min(max(highest, _MIN_PRIORITY), _MAX_PRIORITY)
        return self._priority

    def share(self, maximum: Resources) -> float:
        """Return the dominant share: usage over the guarantee, or else over ``maximum``."""
        wholes = dict(maximum.items())
        wholes.update(self._queue.config.guaranteed.items())
        largest = 0.0
        for name, amount in self._queue.allocated.items():
            if amount > 0 and name in wholes:
                share = amount / wholes[name] if wholes[name] > 0 else 1.0
                if share > largest:
                    largest = share
        return largest

    def fair_maximum(self) -> Resources:
        """GetFairMaxResource: return the root's maximum, overridden by each lower queue on the path."""
        if self._fair_maximum is None:
            self._fair_maximum = _overridden(*(queue.config.maximum for queue in reversed(self._queue.path())))
        return self._fair_maximum

    # --- its applications ---

    def by_fairness(self, apps: Iterable[Application], choices: Choices | None) -> list[Application]:
        """Sort the applications of a fair leaf: by priority, then by the smaller shares of the guarantee.

        Upstream leaves ties in the order of a Go map. Here the oldest goes first, unless a search asks for another.
        """
        guaranteed = self._queue.config.guaranteed

        def rank(app: Application) -> tuple[int, list[Fraction], int]:
            return (app.order[0], _shares_of(app.allocated, guaranteed), -app.priority)

        ordered = sorted(apps, key=lambda app: (rank(app), app.order))
        if choices is None or isinstance(choices, SeededTies):
            return ordered
        ties = [list(tied) for _, tied in groupby(ordered, rank)]
        return [app for tied in ties for app in _with_first(_chosen(tied, [app.id for app in tied], choices), tied)]


def _shares_of(allocated: Resources, guaranteed: Resources) -> list[Fraction]:
    """Return the shares of the guarantee, largest first. A resource without one counts with its raw amount."""
    shares = [Fraction(amount, max(guaranteed.amount(name), 1)) for name, amount in allocated.items() if amount]
    return sorted(shares, reverse=True)


@functools.lru_cache(maxsize=1024)
def _overridden(root: Resources | None, *lower: Resources | None) -> Resources:
    maxima = (root, *lower) if root else ()
    return Resources({name: amount for maximum in maxima if maximum for name, amount in maximum.items()})


def _has_more_pending(queue: QueueState, other: QueueState) -> bool:
    return other.pending.fits_in(queue.pending) and not queue.pending.fits_in(other.pending)


def _chosen[T](rivals: list[T], names: list[str], choices: Choices) -> T:
    """Return the one of some tied queues or applications that goes first.

    The same rivals get the same answer throughout a run, or each pod would multiply the outcomes. After a pod, the
    winner has a larger share, so each of the others can still be next.
    """
    return choices.break_tie(rivals, (WHO_GOES_FIRST, *names))


def _with_first[T](first: T, tied: list[T]) -> list[T]:
    return [first, *(other for other in tied if other is not first)]


def _with_chosen_queue(tied: list[QueueState], choices: Choices) -> list[QueueState]:
    """Of queues with one rank, any can go first unless another has more pending."""
    rivals = [queue for queue in tied if queue is tied[0] or not any(_has_more_pending(other, queue) for other in tied)]
    return _with_first(_chosen(rivals, [queue.name for queue in rivals], choices), tied)


def _by_pending(queues: Iterable[QueueState]) -> list[QueueState]:
    tied = list(queues)
    return tied if len(tied) == 1 else sorted(tied, key=lambda queue: -sum(queue.pending.values()))
