"""The released estimate of the allocations of YuniKorn's core, and its exhaustive search."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Hashable, Iterator
from typing import NamedTuple

from gangproof.analysis.verification.bounds import Room
from gangproof.analysis.verification.budget import Budget
from gangproof.analysis.verification.quotas import Quota
from gangproof.analysis.verification.results import Event, Question
from gangproof.systems.yunikorn.rules import Victim, YuniKornRules
from reference.cluster import GangStyle, InterPodConstraints, Resources, total
from reference.schedulers.yunikorn.current.snapshot import empty_nodes


class Move(NamedTuple):
    """A gang gets a pod of the task group with the index ``group``, finishes or times out."""

    event: Event
    gang: str
    group: int = 0
    node: str = ""


class _Pod(NamedTuple):
    node: str
    size: Resources
    neighbours: InterPodConstraints
    quotas: tuple[Quota, ...]
    application: str
    queue: str
    priority: int


class Allocations:
    """Starts as the snapshot. ``moves`` is the run so far."""

    def __init__(self, room: Room, rejected: Collection[str]) -> None:
        now, cluster = room.inventory, room.inventory.cluster
        self._now, self._overrun = now, room.overrun
        self._nodes = empty_nodes(cluster)
        self.apps = {name: app for name, app in now.left.items() if name not in rejected}
        has_rules = any(group.neighbours.has_required_rules for app in self.apps.values() for group in app.task_groups)
        for foreign in cluster.foreign:
            if (has_rules or foreign.neighbours.anti_affinity) and foreign.node in self._nodes.index:
                self._nodes.around.change(foreign.node, foreign.neighbours, 1)
        self._quotas = {name: room.quotas.of(app.queue, app.user) for name, app in self.apps.items()}
        self._used: defaultdict[Quota, dict[str, int]] = defaultdict(lambda: defaultdict(int))
        self._started: defaultdict[Quota, Counter[str]] = defaultdict(Counter)
        self.counts = {name: [0] * len(app.task_groups) for name, app in self.apps.items()}
        self.moves: list[Move] = []
        self.ended: dict[str, list[_Pod]] = {}
        self.pods = {
            name: [
                _Pod(
                    p.node,
                    p.resources,
                    p.neighbours,
                    room.quotas.of(p.queue, p.user),
                    p.application,
                    p.queue,
                    p.priority,
                )
                for p in pods
            ]
            for name, pods in now.pods.items()
        }
        self._settled = now.services - self.apps.keys()
        for pods in self.pods.values():
            self._count(pods, 1)

    def _count(self, pods: Collection[_Pod], sign: int) -> None:
        for pod in pods:
            (self._nodes.take if sign > 0 else self._nodes.give)(pod.node, pod.size, pod.neighbours)
            for quota in pod.quotas:
                used = self._used[quota]
                for name, amount in pod.size.items():
                    used[name] += sign * amount
                if quota.applications is None:
                    continue
                started = self._started[quota]
                started[pod.application] += sign
                if not (pod.application and started[pod.application]):
                    del started[pod.application]

    def apply(self, move: Move) -> None:
        """Make a move that is enabled."""
        self.moves.append(move)
        if move.event is Event.BIND:
            app = self.apps[move.gang]
            group = app.task_groups[move.group]
            lowest = min(app.priority, app.priority if group.priority is None else group.priority)
            pod = _Pod(
                move.node,
                group.pod_resource,
                group.neighbours,
                self._quotas[app.name],
                app.counts_as,
                app.queue,
                lowest,
            )
            self.pods.setdefault(app.name, []).append(pod)
            self.counts[app.name][move.group] += 1
            self._count([pod], 1)
        else:
            self.ended[move.gang] = self.pods.pop(move.gang)
            self._count(self.ended[move.gang], -1)

    def rewind(self, length: int) -> None:
        """Undo all moves after the first ``length``."""
        while len(self.moves) > length:
            move = self.moves.pop()
            if move.event is Event.BIND:
                self._count([self.pods[move.gang].pop()], -1)
                self.counts[move.gang][move.group] -= 1
                if not self.pods[move.gang]:
                    del self.pods[move.gang]
            else:
                self.pods[move.gang] = self.ended.pop(move.gang)
                self._count(self.pods[move.gang], 1)

    def active(self) -> list[str]:
        """Return the owners of pods, without the services that ask for no more."""
        return [name for name in self.pods if name not in self._settled]

    def can_finish(self, name: str) -> bool:
        """Return whether an owner of pods has its minimum and is not a service."""
        return name not in self._now.services and self.is_whole(name)

    def holders(self) -> list[str]:
        """Return the gangs that hold a part of their minimum."""
        return sorted(name for name in self.pods if name in self._now.waiting and not self.is_whole(name))

    def is_whole(self, name: str) -> bool:
        """Return whether an owner of pods has its minimum."""
        app = self._now.waiting.get(name)
        if app is None or not app.is_gang:
            return True
        return all(count >= group.min_member for group, count in zip(app.task_groups, self.counts[name], strict=True))

    def _may_ask(self, name: str, index: int) -> bool:
        """Return whether the task group has a pod to request, and maxapplications lets the gang start."""
        app = self.apps[name]
        group, count = app.task_groups[index], self.counts[name][index]
        if name in self.ended or count >= group.max_pods:
            return False
        if count >= group.min_member and self.has_timer(name) and not self.is_whole(name):
            return False
        return all(
            len(self._started[quota]) < quota.applications or app.counts_as in self._started[quota]
            for quota in self._quotas[name]
            if quota.applications is not None and quota not in self._overrun
        )

    def _exceeded(self, name: str, size: Resources) -> Iterator[Quota]:
        for quota in self._quotas[name]:
            used = self._used[quota]
            if any(size.amount(resource) > max(limit - used[resource], 0) for resource, limit in quota.maximum.items()):
                yield quota

    def request(self, name: str, index: int) -> Move | None:
        """Return the allocation of the next pod of a task group, or None if there is no such pod or no room."""
        group = self.apps[name].task_groups[index]
        if not self._may_ask(name, index) or any(self._exceeded(name, group.pod_resource)):
            return None
        node = self._nodes.first(group.pod_resource, group.constraints, group.neighbours)
        return None if node is None else Move(Event.BIND, name, index, node)

    def requests(self, name: str) -> Iterator[Move]:
        """Yield the allocations that a gang can get now."""
        return filter(None, (self.request(name, index) for index in range(len(self.counts.get(name, ())))))

    def is_stuck(self) -> bool:
        """Return whether no owner of pods can finish or grow."""
        return not any(self.can_finish(name) or any(self.requests(name)) for name in self.active())

    def has_timer(self, name: str) -> bool:
        """Return whether the gang reserves with placeholders. One that already runs real pods never times out."""
        return self.apps[name].is_gang and all(pod.is_placeholder for pod in self._now.pods.get(name, ()))

    def affected(self, question: Question) -> list[str]:
        """Return the gangs for which this state violates the property."""
        if not self.is_stuck():
            return []
        if not (holders := self.holders()):
            unplaced = (name for name in self.apps if name not in self.pods and name not in self.ended)
            return [n for n in unplaced if not any(self.requests(n))] if question is Question.NEVER_STARTS else []
        if question is Question.BELOW_MINIMUM:
            return [name for name in holders if self.has_timer(name) and self.apps[name].style is GangStyle.SOFT]
        hopeless = self._stuck_alone(holders)
        if question is Question.DEADLOCK:
            return holders if len(hopeless) < len(holders) else []
        return hopeless if any(map(self.has_timer, holders)) else holders

    def _stuck_alone(self, holders: list[str]) -> list[str]:
        everyone, found = [pod for name in holders for pod in self.pods[name]], []
        self._count(everyone, -1)
        for name in holders:
            self._count(pods := self.pods[name], 1)
            if not any(self.requests(name)):
                found.append(name)
            self._count(pods, -1)
        self._count(everyone, 1)
        return found

    def may_preempt(self, rules: YuniKornRules) -> bool:
        """Return whether a pod that finds no room in this state may evict another."""
        pods, queues = [pod for own in self.pods.values() for pod in own], self._now.cluster.queues
        usage = {q.name: total(pod.size for pod in pods if f"{pod.queue}.".startswith(f"{q.name}.")) for q in queues}
        for name, app in self.apps.items():
            for index, group in enumerate(app.task_groups):
                size = group.pod_resource
                if not self._may_ask(name, index) or self.request(name, index):
                    continue
                full = list(self._exceeded(name, size))
                if any(quota.whose for quota in full):
                    continue
                victims = [p for p in pods if rules.may_evict(app, size, Victim(p.queue, p.priority, p.size), usage)]
                # The predicates run before the eviction, and only the victims on the chosen node make room there.
                for node in self._nodes.index if victims else ():
                    freed = total(pod.size for pod in victims if pod.node == node)
                    if (
                        self._nodes.admits(node, group.constraints)
                        and self._nodes.suits(node, group.constraints, group.neighbours)
                        and Resources(self._nodes.lacking(node, size)).fits_in(freed)
                    ):
                        return True
        return False

    def enabled(self) -> list[Move]:
        """Return all moves. A Hard gang times out only when it is stuck."""
        moves = [Move(Event.FINISH, name) for name in self.pods if self.can_finish(name)]
        if self.is_stuck():
            hard = (name for name in self.holders() if self.has_timer(name) and self.apps[name].style is GangStyle.HARD)
            moves += [Move(Event.TIMEOUT, name) for name in hard]
        return moves + [move for name in self.apps for move in self.requests(name)]

    def key(self) -> Hashable:
        """Return a value that is equal for states with the same future."""
        return frozenset(self.ended), tuple(sorted(move[1:] for move in self.moves if move.gang not in self.ended))


def explore(state: Allocations, budget: Budget) -> Iterator[None]:
    """Visit every state that is reachable from the snapshot, depth first."""
    state.rewind(0)
    seen, stack = {state.key()}, [iter(state.enabled())]
    yield
    while stack:
        state.rewind(len(stack) - 1)
        move = next(stack[-1], None)
        if move is None:
            stack.pop()
            continue
        state.apply(move)
        if (key := state.key()) not in seen:
            budget.spend()
            seen.add(key)
            yield
            stack.append(iter(state.enabled()))
