"""Makes steps of the solver's moves, in three ways that leave ever less to the scheduler.

Suppose that pods of 4 and 1 GPUs must leave node a, and that b and c have 4 and 1 free.

1. Cordon a, and evict both. If the small pod returns first, it may take b, and the large one finds no node.
2. Evict one workload at a time, the largest pod first. That is enough here.
3. Also cordon c for the large pod, and b for the small one. Each pod then has only the solver's node to go to.
"""

from collections import Counter
from collections.abc import Hashable, Iterator, Mapping, Sequence
from typing import Final

from gangproof.systems.moves.pods import BoundPods
from gangproof.systems.moves.results import EvictionBatch
from reference.cluster import Cluster, Placement, RunningPod, total
from reference.cluster.harm import service_of
from reference.cluster.resources import dominant_share

_MAX_STEERING_CORDONS: Final = 16
"""The third way cordons every node that has room. On more nodes than this, it would hold up the whole cluster."""

Batches = tuple[EvictionBatch, ...]


class BatchMaker:
    """``room`` is the solver's placement on ``cluster``. ``pods`` are those that it moves, the largest first."""

    def __init__(self, cluster: Cluster, room: Placement, bound: BoundPods) -> None:
        self._cluster = cluster
        self._bound = bound
        self._targets = {move.pod: move.target for move in room.moves}
        self._open = {node.name: node for node in cluster.nodes if node.schedulable}
        # The gang's other nodes are often empty, which makes them the scheduler's first choice for a replacement.
        needed = {move.source for move in room.moves} | {cell.node for cell in room.assignments}
        self._needed = needed & self._open.keys()
        capacity = total(node.capacity for node in cluster.nodes)
        pods = (bound.by_name[name] for name in self._targets)
        self.pods = sorted(pods, key=lambda pod: -dominant_share(pod.resources.without_pods(), capacity))

    def at_once(self) -> Batches:
        """Evict as many pods together as the budgets and services allow."""
        return tuple(self._split(self._needed, self.pods))

    def by_workload(self) -> Batches:
        """Give each workload a batch of its own."""
        groups: dict[str, list[RunningPod]] = {}
        for pod in self.pods:
            groups.setdefault(self._bound.work_of(pod), []).append(pod)
        return tuple(batch for pods in groups.values() for batch in self._split(self._needed, pods))

    def by_target(self) -> Batches:
        """Leave only one node open in each batch. Return no batches if pods must swap, or too many nodes have room."""
        free = self._cluster.free_by_node()
        roomy = {
            name
            for name, node in self._open.items()
            for pod in self.pods
            if node.admits(pod.constraints) and node.counted(pod.resources).fits_in(free[name])
        }
        if len(roomy - self._needed) > _MAX_STEERING_CORDONS:
            return ()
        batches: list[EvictionBatch] = []
        left = self.pods
        while left:
            # A node takes new pods only after its own have left.
            sources = {pod.node for pod in left}
            target = next((self._targets[pod.name] for pod in left if self._targets[pod.name] not in sources), None)
            if target is None:
                return ()
            arriving = [pod for pod in left if self._targets[pod.name] == target]
            batches += self._split((roomy | self._needed) - {target}, arriving)
            left = [pod for pod in left if self._targets[pod.name] != target]
        return tuple(batches)

    def exceeded_budgets(self) -> Mapping[str, Sequence[RunningPod]]:
        """Return the budgets that need several batches, each with its pods."""
        counts = Counter(budget for pod in self.pods for budget in self._bound.budgets_of(pod))
        return {
            budget.name: [pod for pod in self.pods if budget in self._bound.budgets_of(pod)]
            for budget, count in counts.items()
            if count > budget.allowed
        }

    def _split(self, cordoned: set[str], pods: Sequence[RunningPod]) -> Iterator[EvictionBatch]:
        """Put each pod into the first batch in which it exceeds no limit."""
        batches: dict[int, list[str]] = {}
        down = Counter[tuple[int, Hashable]]()
        for pod in pods:
            limits = self._limits(pod)
            number = 0
            while any(down[number, group] >= limit for group, limit in limits.items()):
                number += 1
            down.update((number, group) for group in limits)
            batches.setdefault(number, []).append(pod.name)
        return (EvictionBatch(tuple(sorted(cordoned)), tuple(names)) for names in batches.values())

    def _limits(self, pod: RunningPod) -> dict[Hashable, int]:
        """Return how many pods of its budget, and of its service, may be down at once. Each limit is at least 1."""
        limits: dict[Hashable, int] = {budget: budget.allowed for budget in self._bound.budgets_of(pod)}
        if service := service_of(pod):
            all_but_one = max(self._bound.ready_replicas[service] - 1, 1)
            limits[service] = all_but_one if limits and not self._bound.restarts_others(pod) else 1
        return limits
