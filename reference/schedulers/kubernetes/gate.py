"""When a root enters and leaves kube-scheduler's queue.

A *root* is the top of a tree of groups, or a pod without a group.

A gang that lacks pods cannot be placed, so trying it would waste a cycle. The step PreEnqueue therefore keeps it
*gated*, outside activeQ, which is the queue of roots to try. For example, a PodGroup with a ``minCount`` of 2 is gated
while it has one pod, enters activeQ with the second, and leaves the queue once both have a node.
"""

from reference.schedulers.kubernetes.groups import Registry
from reference.schedulers.kubernetes.options import Edition
from reference.schedulers.kubernetes.queue import Place, SchedulingQueue


class Gate:
    """Moves roots into and out of ``queue``, as their pods and groups in ``registry`` change."""

    def __init__(self, registry: Registry, queue: SchedulingQueue, edition: Edition) -> None:
        self._registry = registry
        self._queue = queue
        self._edition = edition

    def open_if_ready(self, root: str) -> tuple[str, ...]:
        """Move a gated root to activeQ if it has enough pods. Return the roots that have moved: this one, or none.

        A queued root is not checked again. If it has lost pods since, its cycle fails.
        """
        registry, queue = self._registry, self._queue
        is_gated = queue.place(root) is Place.GATED
        if not (is_gated and registry.is_ready(root, self._edition) and registry.has_pending(root)):
            return ()
        entry = queue.entry(root, registry.priority(root))
        queue.activate(entry, registry.shape(root))
        return (root,)

    def open_above(self, group: str) -> tuple[str, ...]:
        """Call ``open_if_ready`` for the root above a group that has changed."""
        registry = self._registry
        pod_groups = registry.leaves_of(group) if group in registry.composites else [group]
        roots = {root for root in map(registry.root_of, pod_groups) if root is not None}
        return tuple(moved for root in sorted(roots) for moved in self.open_if_ready(root))

    def drop_if_done(self, root: str) -> None:
        """Dequeue a root without pending pods. One whose cycle is running stays, until that cycle ends."""
        if self._queue.place(root) is not Place.POPPED and not self._registry.has_pending(root):
            self._queue.drop(root)
