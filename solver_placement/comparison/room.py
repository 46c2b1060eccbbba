"""Shows by counting that a gang cannot fit at a turn, on any nodes. That spares the solver most of a backlog.

A *turn* is a moment in a policy's run, with the gangs that had started by then. Those gangs may be packed in any way,
so we count only what they take wherever they go. A *slot* is a place for a given amount of a resource on one node.

For example, two nodes with 6 free GPUs each have two slots of 4 GPUs. A started pod of 4 takes one of them, so a gang
of two such pods cannot fit, although 8 GPUs are free in all. Slots of size 1 give the plain sum.

Quotas are counted likewise. Passing these tests does not show that a gang fits: fitting.py then asks the solver.
"""

import functools
import itertools
from collections import Counter
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from reference.cluster import PODS, Application, Assignment, Cluster, Constraints, Reason, RunningPod, TaskGroup, total
from reference.framework.quotas import Quotas
from reference.manifests.quantity import is_gpu
from solver_placement.comparison.repacking import Repacking
from solver_placement.comparison.turns import Turn

Pods = list[tuple[TaskGroup, int]]
"""Task groups, each with a number of pods."""


class _Slots(NamedTuple):
    """The places for ``size`` of ``resource`` on the nodes that ``constraints`` allow."""

    constraints: Constraints
    resource: str
    size: int


class Room:
    """The counts for one placement. ``snapshot`` is the cluster before the policy's evictions."""

    def __init__(self, repacking: Repacking, snapshot: Cluster) -> None:
        self._repacking = repacking
        self._free = repacking.cluster.free_by_node()
        self._bound = {pod.name: pod for pod in (*snapshot.running, *snapshot.foreign)}
        self._groups = {
            (name, group.name): group for name, gang in repacking.gangs.items() for group in gang.task_groups
        }
        self._first_pods = [
            _minimum(repacking.gangs[name]) if name in repacking.end.grown else self._pods(repacking.cells[name])
            for name in repacking.started
        ]
        """For each started gang, in order, the pods that it starts with. An elastic gang may get more later."""
        # Cached methods, because thousands of gangs ask the same questions
        self._nodes = functools.cache(self._find_nodes)
        self._is_confined = functools.cache(self._find_is_confined)
        self._left_after = functools.cache(self._count_slots)
        self._left_at = functools.cache(self._count_slots_at)
        self._quotas = functools.cache(self._charge_quotas)
        self._quotas_at = functools.cache(self._charge_other_pods)

    def has_nodes(self, gang: str, turn: Turn) -> bool:
        """Return False if the nodes lack the room, however the earlier gangs are packed."""
        pods = _minimum(self._repacking.gangs[gang])
        return all(self._taken(slots, pods) <= self._left_at(slots, turn) for slots in _slots_of(pods))

    def why_no_quota(self, gang: str, turn: Turn, *, keeps_shares: bool = True) -> Reason | None:
        """Return a limit of the queue tree that the earlier gangs have used up."""
        app = self._repacking.gangs[gang]
        if app.composites or self._repacking.cluster.settings.kueue:  # the tree only approximates Kueue's quota
            return None
        return self._quotas_at(keeps_shares, turn).why_not(app)

    def may_fit(self, gang: str, turn: Turn, *, keeps_shares: bool = True) -> bool:
        """Return False if the nodes or the quotas rule the gang out."""
        return self.has_nodes(gang, turn) and not self.why_no_quota(gang, turn, keeps_shares=keeps_shares)

    def competes(self, assignment: Assignment, gang: str) -> bool:
        """Return whether these pods take something that the gang asks for, on a node that it may use."""
        return any(
            group.min_resource.amount(slots.resource)
            and (not assignment.node or assignment.node in self._nodes(slots.constraints, slots.resource))
            for group, _ in self._pods([assignment])
            for slots in _slots_of([(own, 1) for own in self._repacking.gangs[gang].task_groups])
        )

    def _pods(self, assignments: Iterable[Assignment]) -> Pods:
        counts = [
            (self._groups.get((assignment.application, assignment.task_group)), assignment.count)
            for assignment in assignments
        ]
        return [(group, count) for group, count in counts if group]

    def _later_victims(self, turn: Turn) -> list[RunningPod]:
        return [self._bound[name] for name in turn.victims]

    def _find_nodes(self, constraints: Constraints, resource: str) -> frozenset[str]:
        offering = (node for node in self._repacking.cluster.nodes if self._free[node.name].amount(resource) > 0)
        return frozenset(node.name for node in offering if node.admits(constraints))

    def _find_is_confined(self, constraints: Constraints, slots: _Slots) -> bool:
        """Return whether pods with these constraints can get the resource only from the nodes of ``slots``."""
        return self._nodes(constraints, slots.resource) <= self._nodes(slots.constraints, slots.resource)

    def _taken(self, slots: _Slots, pods: Pods) -> int:
        """Return the slots that pods take wherever they go. Those that may use other nodes take none."""
        sizes = ((group, group.min_resource.amount(slots.resource) // slots.size * count) for group, count in pods)
        return sum(size for group, size in sizes if size and self._is_confined(group.constraints, slots))

    def _count_slots(self, slots: _Slots) -> list[int]:
        """Return the slots that are left after each number of started gangs."""
        nodes = self._nodes(slots.constraints, slots.resource)
        offered = sum(self._free[node][slots.resource] // slots.size for node in nodes)
        return list(itertools.accumulate((-self._taken(slots, pods) for pods in self._first_pods), initial=offered))

    def _count_slots_at(self, slots: _Slots, turn: Turn) -> int:
        """Return the slots left at a turn: after the started gangs, what pending ones hold, and later victims."""
        left = self._left_after(slots)[turn.started] - self._taken(slots, self._pods(turn.held_pods))
        for name in turn.grown & self._repacking.end.grown:
            left += self._taken(slots, _minimum(self._repacking.gangs[name]))
            left -= self._taken(slots, self._pods(self._repacking.cells[name]))
        still_used = Counter[str]()
        for pod in self._later_victims(turn):
            still_used[pod.node] += pod.resources.amount(slots.resource)
        for node in self._nodes(slots.constraints, slots.resource).intersection(still_used):
            free = self._free[node][slots.resource]
            left -= free // slots.size - max(free - still_used[node], 0) // slots.size
        return left

    def _charge_quotas(self, keeps_shares: bool) -> list[Quotas]:
        """Return the usage after each number of started gangs."""
        repacking = self._repacking
        usages = [Quotas(repacking.within_shares if keeps_shares else repacking.cluster)]
        for name, pods in zip(repacking.started, self._first_pods, strict=True):
            gang = repacking.gangs[name]
            quotas = usages[-1].copy()
            quotas.charge(gang.queue, total(group.pod_resource * count for group, count in pods))
            quotas.count(gang)
            usages.append(quotas)
        return usages

    def _charge_other_pods(self, keeps_shares: bool, turn: Turn) -> Quotas:
        """Add the pods of gangs that have not started, and the victims that still run."""
        quotas = self._quotas(keeps_shares)[turn.started].copy()
        for assignment in turn.held_pods:
            for group, count in self._pods([assignment]):
                quotas.charge(self._repacking.gangs[assignment.application].queue, group.pod_resource * count)
        for pod in self._later_victims(turn):
            if not pod.is_terminating:
                quotas.charge(pod.queue, pod.resources)
        return quotas


def _minimum(gang: Application) -> Pods:
    """Return the pods that the gang needs in any case. A child of a composite may be left out."""
    optional = {child for composite in gang.composites for child in composite.children}
    return [(group, group.min_member) for group in gang.task_groups if group.min_member and group.name not in optional]


def _slots_of(pods: Pods) -> Iterator[_Slots]:
    """Yield the slots worth counting: of size 1 for each resource, and of the pod's size for GPUs."""
    for group, _ in pods:
        for resource, amount in sorted(group.min_resource.items(), key=lambda item: not is_gpu(item[0])):
            if amount > 0 and resource != PODS:
                yield _Slots(group.constraints, resource, 1)
                if is_gpu(resource):
                    yield _Slots(group.constraints, resource, amount)
