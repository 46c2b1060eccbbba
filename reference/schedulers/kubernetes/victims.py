"""The pods that a preemptor may evict, their order of importance, and the cluster without them."""

import itertools
import operator
from collections import Counter
from collections.abc import Iterable

from reference.schedulers.kubernetes.algorithm import Assignment
from reference.schedulers.kubernetes.api import Pod
from reference.schedulers.kubernetes.groups import Phase, Registry, Unit
from reference.schedulers.kubernetes.index import Index
from reference.schedulers.kubernetes.nodeinfo import NodeInfo
from reference.schedulers.kubernetes.options import Options
from reference.schedulers.kubernetes.snapshot import Cache, Snapshot


class Candidates:
    """All units below ``priority``. ``cleared`` is the ``source`` snapshot without their pods.

    Both are kept between cycles and updated node by node, so that a cycle does not pay for every pod of the cluster.
    """

    def __init__(self, registry: Registry, source: Snapshot, priority: int, options: Options) -> None:
        self.registry, self.source, self.priority = registry, source, priority
        self.shape = source.shape
        self.cleared = Snapshot(options.seed)
        self.index = Index(self.cleared, options)
        self.pods: dict[Unit, dict[tuple[str, str], Pod]] = {}
        self._on_node: dict[str, list[tuple[Unit, Pod]]] = {}
        self._seen: dict[str, NodeInfo] = {}
        self._updates = -1
        self._budgets: dict[str, list[int]] = {}
        self._cache = Cache()
        self._cache.nodes_changed = True

    def update(self, busy_nodes: Iterable[str] = ()) -> None:
        """Catch up with the source, which replaces the NodeInfo of each node that has changed.

        A pod on ``busy_nodes`` whose binding has failed since the snapshot keeps its room, and belongs to no unit.
        """
        for name in busy_nodes:
            if any(self._is_pending(pod) for _, pod in self._on_node.get(name, ())):
                self._seen.pop(name, None)
                self._updates = -1
        infos = self.source.by_name if self._updates != self.source.updates else {}
        self._updates = self.source.updates
        for name in list(
            itertools.compress(infos, map(operator.is_not, infos.values(), map(self._seen.get, infos), strict=True))
        ):
            info = self._seen[name] = infos[name]
            for unit, pod in self._on_node.get(name, ()):
                del self.pods[unit][pod.name, name]
                self._budgets.pop(pod.name, None)
                if not self.pods[unit]:
                    del self.pods[unit]
            self._on_node[name] = [
                (unit, pod)
                for pod in info.pods.values()
                if (unit := self.registry.unit_of(pod)).priority < self.priority and not self._is_pending(pod)
            ]
            cleared = self._cache.infos[name] = info.copy()
            self._cache.changed_nodes.add(name)
            for unit, pod in self._on_node[name]:
                self.pods.setdefault(unit, {})[pod.name, name] = pod
                cleared.remove(pod)
        self.cleared.update(self._cache)
        self.cleared.share_rules(self.source)
        self.cleared.nominated, self.cleared.nominated_node = self.source.nominated, self.source.nominated_node

    def _is_pending(self, pod: Pod) -> bool:
        tracked = self.registry.pods.get(pod.name)
        return tracked is not None and tracked.phase is Phase.PENDING

    def members(self, *units: Unit) -> list[Assignment]:
        """Return the pods of the units, with their nodes."""
        return [(pod, node) for unit in units for (_, node), pod in sorted(self.pods[unit].items())]

    def on(self, nodes: Iterable[str]) -> set[Unit]:
        """Return the units that have a pod on any of the nodes."""
        return {unit for node in nodes for unit, _ in self._on_node.get(node, ())}

    def is_settled(self, unit: Unit) -> bool:
        """Return False if a pod of the unit is being bound, is leaving, or has left since the snapshot."""
        pods, leaving = self.registry.pods, self.registry.terminating
        return all(n in pods and pods[n].phase is Phase.BOUND and n not in leaving for n, _ in self.pods[unit])

    def importance(self, unit: Unit) -> tuple[int, int, int, int, str]:
        """Sort key, most important first: higher priority, groups before pods, more pods, earlier start."""
        started = min(self.registry.pods[name].started for name, _ in self.pods[unit])
        return -unit.priority, -unit.kind, -len(self.pods[unit]), started, unit.name

    def violations(self, units: Iterable[Unit]) -> Counter[Unit]:
        """Count each unit's pods that exceed a disruption budget if all ``units`` leave, most important first."""
        allowed = [budget.allowed for budget in self.registry.budgets]
        found: Counter[Unit] = Counter()
        covered = [u for u in units if any(map(self._budgets_of, self.pods[u].values()))] if allowed else []
        for unit in sorted(covered, key=self.importance):
            for pod, _ in self.members(unit):
                for i in self._budgets_of(pod):
                    allowed[i] -= 1
                    if allowed[i] < 0:
                        found[unit] += 1
                        break
        return found

    def _budgets_of(self, pod: Pod) -> list[int]:
        if pod.name not in self._budgets:
            budgets = enumerate(self.registry.budgets)
            self._budgets[pod.name] = [i for i, budget in budgets if budget.counts_victim(pod.name, pod.spec.labels)]
        return self._budgets[pod.name]
