"""Counts what is idle on the nodes that a gang may use: in all, and as whole places for its pods."""

import functools
import itertools
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace

from reference.cluster import (
    PODS,
    VCORE,
    Application,
    Cluster,
    Constraints,
    Node,
    Resources,
    RunningPod,
    TaskGroup,
    total,
)
from reference.cluster.distinct_nodes import needs_distinct_nodes
from reference.cluster.edits import without_pods
from reference.cluster.status import required_pods
from solver_placement.comparison.repacking import Repacking
from solver_placement.comparison.scarce_resource import CPU, amount_of
from solver_placement.disruption import was_placed


@dataclass(frozen=True, slots=True)
class Shortage:
    """A gang needs ``pods`` equal pods, each with ``size`` of the resource. The nodes have ``places`` for them.

    What is idle of the resource is on ``nodes`` nodes. ``lacking`` names another resource, if that is the limit.
    On some of the nodes, the limit is instead one of ``also_lacking``.
    """

    pods: int
    size: int
    places: int
    nodes: int
    lacking: str = ""
    also_lacking: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Deficit:
    """What a gang needs of a resource, and what its nodes have idle. If that is enough, there is a ``shortage``."""

    resource: str
    needed: int
    idle: int
    shortage: Shortage | None = None


class IdleRoom:
    """``started`` is always a number of the policy's gangs, which have their pods where the policy puts them."""

    def __init__(self, repacking: Repacking) -> None:
        self._repacking = repacking
        self.nodes = functools.cache(self._find_nodes)
        self.free = functools.cache(self._find_free)
        self._totals = functools.cache(self._add_up)
        self._places = functools.cache(self._count_places)

    def adds_up(self, gang: Application, started: int) -> bool:
        """Return whether the gang would fit if the nodes that it may use were one."""
        pods = list(least_pods(gang))
        used = frozenset(group.constraints for group, _ in pods)
        for constraints in {used, *(frozenset([own]) for own in used)}:
            asked = total(group.min_resource * count for group, count in pods if group.constraints in constraints)
            if not asked.fits_in(self._totals(constraints)[started]):
                return False
        return bool(pods)

    def amount(self, gangs: Iterable[Application], resource: str, started: int) -> int:
        """Return what is idle on the nodes that the pods of these gangs which ask for the resource may use."""
        groups = [group for gang in gangs for group in gang.task_groups if amount_of(resource, group.pod_resource)]
        return amount_of(resource, self._totals(frozenset(group.constraints for group in groups))[started])

    def deficit(self, gang: Application, preferred: str) -> Deficit | None:
        """Return what is lacking after all the policy's starts, if possible in the ``preferred`` resource."""
        pods = list(least_pods(gang))
        # Another choice of the gang's optional groups may need less, and without nodes the cause is a selector.
        has_choice = gang.task_groups[1:] and (gang.composites or any(count > own.min_member for own, count in pods))
        if has_choice or not all(self.nodes(group.constraints) for group, _ in pods):
            return None
        started = len(self._repacking.started)
        asked = total(group.min_resource * count for group, count in pods)
        names = (preferred, *(CPU if name == VCORE else name for name in asked))
        amounts = [Deficit(name, amount_of(name, asked), self.amount([gang], name, started)) for name in names]
        if lacking := next((amount for amount in amounts if amount.needed > max(amount.idle, 0)), None):
            return lacking
        shortage = self.shortage(gang, preferred, started)
        return replace(amounts[0], shortage=shortage) if shortage else None

    def has_places(self, gang: Application, started: int) -> bool:
        """Return False if the nodes have too few places for one of the task groups."""
        return not any(self._short_groups(gang, started))

    def has_places_when_emptied(self, gang: Application) -> bool:
        """Like ``has_places``, on the nodes of ``emptied`` with the gang's own pods."""
        free = dict(self._free_when_emptied)
        for pod in self.own_pods(gang):
            free[pod.node] -= pod.resources
        return all(self._sum_places(group, free) >= group.min_member for group in gang.task_groups)

    def own_pods(self, gang: Application) -> tuple[RunningPod, ...]:
        """Return the pods that a partial gang already has, and that ``emptied`` lacks."""
        return tuple(self._placed_by_gang.get(gang.name, ()))

    @functools.cached_property
    def _placed_by_gang(self) -> dict[str, list[RunningPod]]:
        pods: dict[str, list[RunningPod]] = {}
        for pod in filter(was_placed, self._repacking.cluster.running):
            pods.setdefault(pod.application, []).append(pod)
        return pods

    @functools.cached_property
    def placed(self) -> dict[str, list[RunningPod]]:
        """By node, the running pods that do not belong to it."""
        cluster = self._repacking.cluster
        pods: dict[str, list[RunningPod]] = {}
        for pod in filter(was_placed, (*cluster.running, *cluster.foreign)):
            pods.setdefault(pod.node, []).append(pod)
        return pods

    @functools.cached_property
    def emptied(self) -> Cluster:
        """The cluster without those pods."""
        return without_pods(self._repacking.cluster, {pod.name for pods in self.placed.values() for pod in pods})

    @functools.cached_property
    def _free_when_emptied(self) -> Mapping[str, Resources]:
        return self.emptied.free_by_node()

    def shortage(self, gang: Application, resource: str, started: int) -> Shortage | None:
        """Describe the first task group with too few places, if it asks for the resource."""
        group = next(self._short_groups(gang, started), None)
        if group is None or not (size := amount_of(resource, group.pod_resource)):
            return None
        free = self.free(started)
        nodes = self.nodes(group.constraints)
        idle = [max(amount_of(resource, free[node.name]), 0) for node in nodes]
        lacking = Counter[str]()
        most_on_node = 1 if needs_distinct_nodes(group.neighbours) else group.min_member
        if sum(min(amount // size, most_on_node) for amount in idle) >= group.min_member:
            for node in (node for node, amount in zip(nodes, idle, strict=True) if amount >= size):
                request = node.counted(group.pod_resource)
                most = {name: free[node.name].amount(name) // amount for name, amount in request.items() if amount}
                lacking[min(most, key=most.__getitem__)] += 1
        first, *rest = [name for name, _ in lacking.most_common() if not amount_of(resource, {name: 1})] or [""]
        return Shortage(group.min_member, size, self._places(group, started), sum(map(bool, idle)), first, tuple(rest))

    def _short_groups(self, gang: Application, started: int) -> Iterator[TaskGroup]:
        groups = joint_groups((group, group.min_member) for group in required_groups(gang))
        groups += (group for group in required_groups(gang) if needs_distinct_nodes(group.neighbours))
        return (group for group in groups if self._places(group, started) < group.min_member)

    def _count_places(self, group: TaskGroup, started: int) -> int:
        return self._sum_places(group, self.free(started))

    def _sum_places(self, group: TaskGroup, free: Mapping[str, Resources]) -> int:
        return sum(places(group, node, free[node.name]) for node in self.nodes(group.constraints))

    def _find_nodes(self, constraints: Constraints) -> list[Node]:
        return [node for node in self._repacking.cluster.nodes if node.admits(constraints)]

    def _find_free(self, started: int) -> Mapping[str, Resources]:
        if not started:
            return self._repacking.cluster.free_by_node()
        free = dict(self.free(0))
        for gang in self._repacking.started[:started]:
            for node, amounts in self._taken_by(gang):
                free[node] -= amounts
        return free

    def _add_up(self, constraints: frozenset[Constraints]) -> list[Resources]:
        """Return the sum over the nodes that any of the constraints allows, after each number of started gangs."""
        nodes = {node.name for own in constraints for node in self.nodes(own)}
        free = self.free(0)
        idle = total(Resources({name: max(amount, 0) for name, amount in free[node].items()}) for node in nodes)
        taken = (
            total(amounts for node, amounts in self._taken_by(gang) if node in nodes)
            for gang in self._repacking.started
        )
        return list(itertools.accumulate(taken, Resources.__sub__, initial=idle))

    def _taken_by(self, gang: str) -> Iterator[tuple[str, Resources]]:
        groups = {group.name: group for group in self._repacking.gangs[gang].task_groups}
        for cell in self._repacking.cells[gang]:
            yield cell.node, groups[cell.task_group].pod_resource * cell.count


def places(group: TaskGroup, node: Node, free: Resources) -> int:
    """Return how many pods of the group fit into ``free``, up to its minimum."""
    request = group.pod_resource if PODS in node.capacity else group.min_resource
    fitting = (free.amount(name) // amount for name, amount in request.items() if amount)
    most = 1 if needs_distinct_nodes(group.neighbours) else group.min_member
    return max(min([most, *fitting]), 0)


def required_groups(gang: Application) -> list[TaskGroup]:
    """Return the task groups without which the gang cannot start."""
    choices = (group for group in gang.composites if group.min_children < len(group.children))
    optional = {child for group in choices for child in group.children}
    for _ in gang.composites:  # what is below an optional composite is optional too
        optional |= {child for group in gang.composites if group.name in optional for child in group.children}
    return [group for group in gang.task_groups if group.min_member and group.name not in optional]


def joint_groups(pods: Iterable[tuple[TaskGroup, int]]) -> list[TaskGroup]:
    """Return one task group for all pods that compete for the same places."""
    counts = Counter[tuple[Resources, Constraints]]()
    for group, count in pods:
        counts[group.min_resource, group.constraints] += count
    return [TaskGroup("", count, request, constraints) for (request, constraints), count in counts.items()]


def least_pods(gang: Application) -> Iterator[tuple[TaskGroup, int]]:
    """Yield the pods of the gang's minimum. Where it has a choice, the groups are taken in their order."""
    required = required_groups(gang)
    lacking = required_pods(gang) - sum(group.min_member for group in required)
    for group in gang.task_groups:
        count = group.min_member if group in required else 0
        more = max(min(lacking, group.max_pods - count), 0)
        lacking -= more
        if count + more:
            yield group, count + more
