"""The pods that an ask may evict by queue preemption, and the order in which it considers them.

A *candidate* is a pod of another leaf that is not protected by its guarantee, and its priority is at most that of the
ask. Priorities are compared across the tree: each queue adds its offset on the way up, and subtracts it on the way
down. An ask of priority 5 in root.a, which has an offset of 10, may thus evict pods of up to priority 15 in root.b.
That number is the *ceiling* of root.b. A *priority fence* hides the priorities inside a queue behind its offset, and a
*preemption fence* keeps the asks inside a queue from evicting pods outside.

Source: apache/yunikorn-core at be3bb487, pkg/scheduler/objects/queue.go (FindEligiblePreemptionVictims).
"""

import itertools
import math
from collections.abc import Hashable, Iterator
from functools import cached_property
from typing import cast

from reference.cluster import NOTHING
from reference.cluster.settings.yunikorn import PreemptionPolicy
from reference.framework.choices import Choices
from reference.schedulers.yunikorn.current.application import Request
from reference.schedulers.yunikorn.current.guarantees import Guarantees
from reference.schedulers.yunikorn.current.partition_state import PartitionState
from reference.schedulers.yunikorn.current.queue import QueueState


def candidates_for(partition: PartitionState, leaf: QueueState, ask: Request) -> Candidates:
    """Return the candidates of an ask in ``leaf``. Similar asks share them until a pod changes."""
    fence, resource_names = _fence(partition, leaf, ask), frozenset(ask.resources)
    known = cast(dict[object, Candidates], partition.shortcuts.victim_searches)
    key = (leaf, ask.priority, fence, resource_names)
    if key not in known:
        known[key] = Candidates(partition, leaf, ask.priority, fence, resource_names)
    return known[key]


def _fence(partition: PartitionState, leaf: QueueState, ask: Request) -> QueueState:
    """Return the queue below which the search stays: the first preemption fence or full queue above the ask."""
    for queue in leaf.path():
        if queue.parent is None:
            break
        projected = queue.allocated + ask.resources
        has_room = projected.fits_in_limit(queue.quota.max_set() or NOTHING)
        has_room = has_room and projected.fits_in_limit(partition.root.config.maximum or NOTHING)
        if not has_room or queue.config.preemption_policy is PreemptionPolicy.FENCE:
            break
    return queue


class Candidates:
    """The pods below ``fence`` that an ask of this leaf and priority may evict, if they hold any of ``names``."""

    def __init__(
        self, partition: PartitionState, leaf: QueueState, priority: int, fence: QueueState, names: frozenset[str]
    ) -> None:
        self._partition, self._leaf, self._fence, self._names = partition, leaf, fence, names
        self._priorities: dict[QueueState, int] = {}
        """For each queue on the ask's path, the ask's priority as that queue's parent sees it."""
        for queue in leaf.path():
            priority = queue.shifted(priority)
            self._priorities[queue] = priority
        self.unmoved = Guarantees(leaf)
        """The guarantees before any eviction."""
        self._on_node: dict[str, list[Request]] = {}

    def __iter__(self) -> Iterator[Request]:
        for leaf, ceiling in self._ceilings.items():
            for app in leaf.applications.values():
                for pod in app.allocations.values():
                    if pod.priority <= ceiling and self._is_evictable(pod):
                        yield pod

    @cached_property
    def exist(self) -> bool:
        return any(self)

    @cached_property
    def hosts(self) -> set[str]:
        """The nodes that may have one."""
        found: set[str] = set()
        for leaf, ceiling in self._ceilings.items():
            found.update(*(nodes for priority, nodes in leaf.hosts.items() if priority <= ceiling))
        return found

    @cached_property
    def in_order(self) -> list[Request]:
        return sorted(self, key=_victim_order)

    def on(self, node: str) -> list[Request]:
        """Return those on a node, in order."""
        found = self._on_node.get(node)
        if found is None:
            partition = self._partition
            apps, ceilings, pods = partition.applications, self._ceilings, partition.on_node[node].values()
            found = [pod for pod in pods if pod.priority <= ceilings.get(apps[pod.application].queue, -math.inf)]
            if found:
                found = sorted(filter(self._is_evictable, found), key=_victim_order)
            if partition.steering.choices:
                found = list(_with_ties_drawn(found, partition.steering.choices, partition.steering.max_preemptions))
            self._on_node[node] = found
        return found

    def _is_evictable(self, pod: Request) -> bool:
        is_taken = pod.required_node or pod.released or pod.preempted or pod.link
        return not is_taken and not self._names.isdisjoint(pod.resources)

    @cached_property
    def _ceilings(self) -> dict[QueueState, float]:
        return dict(self._victim_leaves(self._fence, self._priorities[self._fence], fenced=False))

    def _victim_leaves(self, queue: QueueState, priority: int, fenced: bool) -> Iterator[tuple[QueueState, float]]:
        """Yield each leaf that may lose pods, with its ceiling. Behind a priority fence, any pod may go."""
        if queue.hosts and queue is not self._leaf and (fenced or min(queue.hosts) <= priority):
            if queue.config.preemption_policy is not PreemptionPolicy.DISABLED and self.unmoved.has_excess(queue):
                yield queue, math.inf if fenced else priority
        for child in queue.children:
            if not (child.children or child.hosts) or child.allocated.is_zero():
                continue
            if child in self._priorities:
                yield from self._victim_leaves(child, self._priorities[child], fenced)
            elif not child.config.priority_fence:
                yield from self._victim_leaves(child, priority - child.config.priority_offset, fenced)
            elif child.config.priority_offset <= priority:
                yield from self._victim_leaves(child, priority, fenced=True)


def _victim_order(pod: Request) -> tuple[bool, bool, int, int]:
    """The youngest goes first. An application's first pod (its originator) and pods that opt out come last."""
    return not pod.preemptable, pod.originator, -pod.created, -pod.arrival


def _with_ties_drawn(ordered: list[Request], choices: Choices, limit: int | None) -> Iterator[Request]:
    """Creation times have whole seconds, and pods of the same age come in the order of a Go map."""
    for _, equals in itertools.groupby(ordered, lambda pod: _victim_order(pod)[:-1]):
        tied = list(equals)
        while tied:
            kinds: dict[Hashable, int] = {}
            for position, pod in enumerate(tied):
                kinds.setdefault((pod.application, pod.task_group, pod.resources), position)
            question = limit, tuple(pod.key for pod in tied)  # a repeated run with a limit reuses keys for other pods
            yield tied.pop(choices.break_tie(list(kinds.values()), question))
