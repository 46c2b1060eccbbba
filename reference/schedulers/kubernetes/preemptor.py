"""Starts the search for victims when a root does not fit. A root is a tree of groups, or a pod without a group.

kube-scheduler calls this step PodGroupPostFilter, and postfilter.py has the search itself. It needs the *candidates*,
which are the pods that a root of this priority could evict. Listing them is slow, and a backlog of equal gangs asks for
the same list each time, so the last list is kept.
"""

from reference.framework.ties import NodeChoices
from reference.schedulers.kubernetes.groups import Group, Registry
from reference.schedulers.kubernetes.options import Options
from reference.schedulers.kubernetes.postfilter import Preemption, post_filter, why_not_eligible
from reference.schedulers.kubernetes.snapshot import Cache, Snapshot
from reference.schedulers.kubernetes.victims import Candidates


class Preemptor:
    """Looks for victims in ``snapshot``, which is the view of a cycle. ``cache`` has the nodes as of now."""

    def __init__(self, registry: Registry, cache: Cache, snapshot: Snapshot) -> None:
        self._registry = registry
        self._cache = cache
        self._snapshot = snapshot
        self._last_candidates: Candidates | None = None

    def find_victims(self, tree: Group, options: Options, ties: NodeChoices | None) -> Preemption:
        """Return the victims whose eviction lets the root of ``tree`` fit, or why there are none. No pod changes."""
        registry, root = self._registry, tree.name
        if not registry.is_group(root) and root not in registry.pods:
            return Preemption(failure="the pod was deleted")
        refusal = why_not_eligible(registry, self._snapshot, root, options)
        if refusal:
            return Preemption(failure=refusal)
        candidates = self._candidates(registry.priority(root), options)
        return post_filter(candidates, tree, self._busy_nodes(), options, ties)

    def group_changed(self, group: str) -> None:
        """Forget the candidates if the group has scheduled pods, whose priority as victims depends on it."""
        if any(self._snapshot.scheduled_of(leaf) for leaf in self._registry.leaves_of(group)):
            self._last_candidates = None

    def _candidates(self, priority: int, options: Options) -> Candidates:
        last = self._last_candidates
        # A snapshot's ``shape`` counts the changes to its set of nodes.
        if last is not None and last.priority == priority and last.shape == self._snapshot.shape:
            return last
        self._last_candidates = Candidates(self._registry, self._snapshot, priority, options)
        return self._last_candidates

    def _busy_nodes(self) -> set[str]:
        """Return the nodes that have changed since the snapshot, or have a pod that is still coming or going."""
        registry, cache = self._registry, self._cache
        busy = set(self._snapshot.by_name if cache.nodes_changed else cache.changed_nodes)
        busy.update(registry.pods[name].node for name in registry.assumed | registry.terminating)
        return busy
