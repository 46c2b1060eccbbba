"""Queue preemption: an ask of a queue below its guarantee evicts pods of queues above theirs.

Source: apache/yunikorn-core at be3bb487, pkg/scheduler/objects/preemption.go, predicates.go and queue.go
(FindEligiblePreemptionVictims). Gangs get no special treatment: each placeholder preempts for itself, at most once,
and any member of a running gang can be a victim.
"""

from __future__ import annotations

import itertools
import math
import operator
from collections.abc import Hashable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property, reduce
from typing import Final, cast

from reference.cluster import NOTHING, Resources
from reference.cluster.settings.yunikorn import PreemptionPolicy
from reference.framework.choices import Choices
from reference.schedulers.yunikorn.current.application import Obstacle, Request
from reference.schedulers.yunikorn.current.partition_state import PartitionState
from reference.schedulers.yunikorn.current.queue import QueueState
from reference.schedulers.yunikorn.current.reservations import RESERVATION_TIMEOUT_MS, cancel_if_stale
from reference.schedulers.yunikorn.current.result import Result, ResultType
from reference.schedulers.yunikorn.current.room import passes

RETRY_MS: Final = 15_000
_ORIGINATOR, _OPTED_OUT, _NO_VICTIMS = 1, 2, 4


def can_preempt(partition: PartitionState, leaf: QueueState) -> bool:
    """Return whether any ask of ``leaf`` can ever preempt."""
    return partition.options.preemption and leaf.limits.has_guarantee


def next_attempt(leaf: QueueState, ask: Request, earliest: int) -> int | None:
    """Return the first time from ``earliest`` on at which ``ask`` tries to preempt, or None if it never does."""
    if not ask.can_preempt or ask.triggered_preemption or ask.required_node:
        return None
    if ask.preemption_checked is None:
        return max(earliest, ask.created + leaf.config.preemption_delay_ms)
    # The virtual clock skips the attempts that would fail like the last one, but they keep their period.
    return max(earliest + (ask.preemption_checked - earliest) % RETRY_MS, ask.preemption_checked + RETRY_MS)


def try_preemption(partition: PartitionState, leaf: QueueState, ask: Request, nodes_tried: bool) -> Result | None:
    """Evict victims for ``ask`` if an attempt is due. The result reserves the node for it."""
    if next_attempt(leaf, ask, partition.now) != partition.now:
        return None
    ask.preemption_checked = partition.now
    if partition.preemptions == partition.max_preemptions:
        return None
    unused = leaf.unused_guarantee()
    for name, amount in ask.resources.items():
        if amount > unused.get(name, amount):
            ask.obstacle = Obstacle.GUARANTEE_USED  # no victim changes a leaf's own guarantee
            return None
    own_node = partition.applications[ask.application].reservations.get(ask.key)
    key, state = (leaf, ask.shape, ask.priority, own_node), (partition.epoch, partition.nodes.changes)
    known = partition.failed_preemptions.get(key)
    plan = known[1] if known and known[0] == state else _search(partition, leaf, ask).plan(ask, nodes_tried)
    if isinstance(plan, Obstacle):
        ask.obstacle = plan
        partition.failed_preemptions[key] = state, plan
        return None
    partition.evict(plan.victims, ask)
    return Result(ResultType.RESERVED, ask, plan.node)


@dataclass(slots=True, unsafe_hash=True)
class _Plan:
    node: str
    victims: list[Request]
    penalty: int = 0


class _Guarantees:
    """The unused guarantees of the queues after hypothetical moves, as seen from the leaf that asks."""

    def __init__(self, asking: QueueState) -> None:
        self._asking = asking
        self._moved: dict[QueueState, dict[str, int]] = {}
        self._known: dict[QueueState, dict[str, int]] = {}
        self.has_moves = False

    def move(self, leaf: QueueState, resources: Resources, sign: int) -> None:
        self._known, self.has_moves = {}, True
        for queue in leaf.path():
            if own := self._moved.get(queue) or queue.unused_guarantee():
                own = self._moved[queue] = own.copy()
                for name, amount in resources.items():
                    if name in own:
                        own[name] -= sign * amount

    def remaining(self, queue: QueueState) -> dict[str, int]:
        """Return guaranteed minus used by resource. It is empty if no guarantee applies."""
        if (found := self._known.get(queue)) is None:
            found = self._known[queue] = self._remaining(queue)
        return found

    def _remaining(self, queue: QueueState) -> dict[str, int]:
        own, asking = self._moved.get(queue) or queue.unused_guarantee(), self._asking.config
        # Upstream tests for an ancestor by string prefix, so root.a loses its guarantee against root.ab too.
        if own and queue is not self._asking and asking.name.startswith(queue.config.name) and asking.guaranteed:
            return {}
        above = self.remaining(queue.parent) if queue.parent else {}
        if not own or not above:
            return own or above
        if queue is self._asking:
            return above | own
        return above | {name: min(amount, above.get(name, amount)) for name, amount in own.items()}

    def has_excess(self, leaf: QueueState) -> bool:
        """Return whether ``remaining`` of another leaf is empty or has an amount below 0, before any move."""
        is_protected, asking = False, self._asking.config
        for queue in leaf.path():
            if own := queue.unused_guarantee():
                if asking.name.startswith(queue.config.name) and asking.guaranteed:
                    break
                if min(own.values()) < 0:
                    return True
                is_protected = True
        return not is_protected

    def is_exceeded(self, queue: QueueState, ask: Resources) -> bool:
        """Return whether ``queue`` has no guarantee, or exceeds it in a resource of ``ask``."""
        left = self.remaining(queue)
        for name, amount in left.items():
            if amount < 0 and name in ask:
                return True
        return not left

    def covers(self, resources: Resources) -> bool:
        """Return whether the asking leaf stays within its guarantee with ``resources`` more."""
        left = self.remaining(self._asking)
        for name, amount in resources.items():  # noqa: SIM110  # a hot path
            if amount > left.get(name, amount):
                return False
        return True


def _search(partition: PartitionState, leaf: QueueState, ask: Request) -> _Search:
    searches = cast(dict[object, _Search], partition.until_pods_change)
    if (key := (leaf, ask.priority, ask.resources)) not in searches:
        searches[key] = _Search(partition, leaf, ask)
    return searches[key]


def _candidates(partition: PartitionState, leaf: QueueState, ask: Request) -> _Candidates:
    """The search stays below the first fence or full queue above the ask."""
    for fence in leaf.path():
        if fence.parent is None:
            break
        projected = fence.allocated + ask.resources
        full = not projected.fits_in_limit(fence.max_set() or NOTHING)
        full = full or not projected.fits_in_limit(partition.root.config.maximum or NOTHING)
        if full or fence.config.preemption_policy is PreemptionPolicy.FENCE:
            break
    known = cast(dict[object, _Candidates], partition.until_pods_change)
    if (key := (leaf, ask.priority, fence, names := frozenset(ask.resources))) not in known:
        known[key] = _Candidates(partition, leaf, ask.priority, fence, names)
    return known[key]


class _Candidates:
    """The pods below ``fence`` that an ask of this leaf and priority may evict, if they hold one of ``names``."""

    def __init__(
        self, partition: PartitionState, leaf: QueueState, priority: int, fence: QueueState, names: frozenset[str]
    ) -> None:
        self._partition, self._leaf, self._fence, self._names = partition, leaf, fence, names
        self._priorities: dict[QueueState, int] = {}
        for queue in leaf.path():
            priority = self._priorities[queue] = queue.shifted(priority)
        self.unmoved = _Guarantees(leaf)
        self._on_node: dict[str, list[Request]] = {}

    def __iter__(self) -> Iterator[Request]:
        for leaf, ceiling in self._ceilings.items():
            for app in leaf.applications.values():
                for pod in app.allocations.values():
                    if pod.priority <= ceiling and self._is_free(pod):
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
        if (found := self._on_node.get(node)) is None:
            apps, ceilings, pods = self._partition.applications, self._ceilings, self._partition.on_node[node].values()
            below = [pod for pod in pods if pod.priority <= ceilings.get(apps[pod.application].queue, -math.inf)]
            found = below and sorted(filter(self._is_free, below), key=_victim_order)
            if self._partition.choices:
                found = list(_with_ties_drawn(found, self._partition.choices, self._partition.max_preemptions))
            self._on_node[node] = found
        return found

    def _is_free(self, pod: Request) -> bool:
        is_taken = pod.required_node or pod.released or pod.preempted or pod.link
        return not is_taken and not self._names.isdisjoint(pod.resources)

    @cached_property
    def _ceilings(self) -> dict[QueueState, float]:
        return dict(self._victim_leaves(self._fence, self._priorities[self._fence], fenced=False))

    def _victim_leaves(self, queue: QueueState, priority: int, fenced: bool) -> Iterator[tuple[QueueState, float]]:
        """Yield each leaf that may lose pods, with the highest priority of a victim there."""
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


class _Search:
    """The attempts of equal asks. Its results hold until a pod changes, whatever nodes are reserved."""

    def __init__(self, partition: PartitionState, leaf: QueueState, ask: Request) -> None:
        self._partition, self._leaf, self._wanted = partition, leaf, ask.resources
        self._candidates = _candidates(partition, leaf, ask)
        self._plans: dict[str, _Plan | None] = {}
        self._failures: dict[str, Obstacle] = {}

    def plan(self, ask: Request, nodes_tried: bool) -> _Plan | Obstacle:
        if not self._is_within_guarantee:
            return Obstacle.GUARANTEE_USED
        if self._partition.now > RESERVATION_TIMEOUT_MS:
            for node in list(self._partition.node_reservations):
                cancel_if_stale(self._partition, node, ask)
        if not self._candidates.exist:
            return Obstacle.NO_VICTIMS
        best = self._best_node(ask, nodes_tried)
        if best is None:
            return Obstacle.NO_NODE
        found = self._failures.get(best.node) or self._completed(best)
        if isinstance(found, Obstacle):
            self._failures[best.node] = found
        return found

    def _completed(self, best: _Plan) -> _Plan | Obstacle:
        additional = self._additional_victims(best.victims)
        if additional is None:
            return Obstacle.GUARANTEE_USED
        victims: list[Request] = []
        freed = NOTHING
        for victim in best.victims + additional:
            if best.victims and victim.node != best.node:
                continue
            victims.append(victim)
            freed += victim.resources
            if not _falls_short(freed, self._wanted):
                return _Plan(best.node, victims)
        return Obstacle.SHORTFALL

    def _queue_of(self, pod: Request) -> QueueState:
        return self._partition.applications[pod.application].queue

    @cached_property
    def _is_within_guarantee(self) -> bool:
        """A guarantee inherited from a parent may be freed by victims below that parent."""
        if self._candidates.unmoved.covers(self._wanted):
            return True
        guarantees = _Guarantees(self._leaf)
        if self._leaf.config.guaranteed:
            return False
        for victim in self._candidates:
            guarantees.move(self._queue_of(victim), victim.resources, -1)
            if guarantees.covers(self._wanted):
                return True
        return False

    def _best_node(self, ask: Request, nodes_tried: bool) -> _Plan | None:
        """Return the plan with the least penalty, then with the fewest victims, then of the first node by name."""
        partition, plans, kept = self._partition, self._plans, self._partition.node_reservations
        own = partition.applications[ask.application].reservations.get(ask.key)
        usable = partition.nodes.admitting(ask.resources, ask.constraints)
        best, to_beat = None, (_NO_VICTIMS + 1, 0)
        if not nodes_tried:
            for node in usable:
                if (node not in kept or node == own) and not partition.nodes.lacking(node, ask.resources):
                    if self._candidates.on(node):
                        if passes(partition, ask, node):
                            return _Plan(node, [])
                    elif best is None and passes(partition, ask, node):
                        best, to_beat = _Plan(node, [], _NO_VICTIMS), (_NO_VICTIMS, 0)
        for node in filter(self._candidates.hosts.__contains__, usable):
            if (node in kept and node != own) or not (candidates := self._candidates.on(node)):
                continue
            if (_penalty(candidates[0]), 1) >= to_beat:  # no plan on this node costs less
                continue
            plan = plans[node] if node in plans else plans.setdefault(node, self._plan_on(node, candidates))
            if plan and (plan.penalty, len(plan.victims)) < to_beat and passes(partition, ask, node):
                best, to_beat = plan, (plan.penalty, len(plan.victims))
                if to_beat == (0, 1):
                    break
        return best

    def _plan_on(self, node: str, candidates: list[Request]) -> _Plan | None:
        lacking = self._partition.nodes.lacking(node, self._wanted)
        for name, short in lacking.items():
            if sum([pod.resources.amount(name) for pod in candidates]) < short:
                return None
        if not lacking:
            return None
        guarantees, victims = _Guarantees(self._leaf), []
        for victim in self._affordable(candidates, guarantees):
            if any(map(victim.resources.amount, lacking)):
                victims.append(victim)
                lacking = {
                    n: rest for n, amount in lacking.items() if (rest := amount - victim.resources.amount(n)) > 0
                }
                if not lacking:
                    # Upstream scores the first candidates, whether or not they are the victims.
                    return _Plan(node, victims, reduce(operator.or_, map(_penalty, candidates[: len(victims)])))
                self._transfer(victim, guarantees)
        return None

    def _affordable(self, candidates: Iterable[Request], guarantees: _Guarantees) -> Iterator[Request]:
        """Yield the candidates of queues above their guarantee, until one is too large for the asking queue's."""
        for victim in candidates:
            queue, now = self._queue_of(victim), guarantees if guarantees.has_moves else self._candidates.unmoved
            if now.is_exceeded(queue, self._wanted):
                if self._leaf.config.guaranteed:  # then no other queue counts for it
                    covered = now.covers(victim.resources)
                else:
                    guarantees.move(queue, victim.resources, -1)
                    covered = guarantees.covers(victim.resources)
                    guarantees.move(queue, victim.resources, 1)
                if not covered:
                    return
                yield victim

    def _transfer(self, victim: Request, guarantees: _Guarantees) -> None:
        guarantees.move(self._queue_of(victim), victim.resources, -1)
        guarantees.move(self._leaf, victim.resources, 1)

    def _additional_victims(self, chosen: list[Request]) -> list[Request] | None:
        """Return victims on any node that free quota, or None if the asking queue ends above its guarantee."""
        guarantees, ask, freed = _Guarantees(self._leaf), self._wanted, NOTHING
        for victim in chosen:
            guarantees.move(self._queue_of(victim), victim.resources, -1)
            freed += victim.resources
        # If the queue starts within its guarantee it also ends so, and only victims that ``plan`` takes matter.
        is_safe = not guarantees.is_exceeded(self._leaf, ask)
        nearby = {*self._candidates.on(chosen[0].node)} if chosen else None
        if is_safe and (not _falls_short(freed, ask) or nearby == {*chosen}):
            return []
        guaranteed = guarantees.remaining(self._leaf)
        victims = []
        for victim in self._affordable((pod for pod in self._candidates.in_order if pod not in chosen), guarantees):
            if any(map(victim.resources.amount, guaranteed)):
                self._transfer(victim, guarantees)
                victims.append(victim)
                if nearby is None or victim in nearby:
                    freed += victim.resources
                    if is_safe and not _falls_short(freed, ask):
                        break
        return None if victims and guarantees.is_exceeded(self._leaf, ask) else victims


def _penalty(pod: Request) -> int:
    return (_ORIGINATOR if pod.originator else 0) | (0 if pod.preemptable else _OPTED_OUT)


def _victim_order(pod: Request) -> tuple[bool, bool, int, int]:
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


def _falls_short(freed: Mapping[str, int], ask: Resources) -> bool:
    """Upstream stops once the victims exceed the ask in any resource. As ``pods`` is one, it takes two at most."""
    gaps = [amount - freed[name] for name, amount in ask.items() if name in freed]
    return not gaps or (min(gaps) >= 0 and max(gaps) > 0)
