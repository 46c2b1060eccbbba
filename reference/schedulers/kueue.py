"""Kueue's admission with its default settings, followed by kube-scheduler.

A cycle takes the head of every ClusterQueue (by priority, then age) and tries them in the order of upstream's
``classicalIterator``: those that do not borrow first, then by priority and age. A head that does not fit steps aside
(BestEffortFIFO); one with a ``minCount`` gets as many pods as fit. Quota says nothing of nodes: the reference of
Kubernetes places what was admitted, in that order. ``LEFT_OUT`` lists the rest.

Unlike the schedulers of ``POLICIES`` it has no events, is bound to no spec, and was not run against upstream's tests.
"""

from __future__ import annotations

import bisect
from collections import deque
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import Application, Caveat, Cluster, Placement, Queue, Resources, total
from reference.cluster.features import Feature, features, reduce_to, refuse
from reference.framework.policy import Policy, reject_options
from reference.schedulers import kubernetes
from reference.schedulers.amounts import show
from reference.schedulers.result import ScheduleResult

KNOWS: Final = frozenset({Feature.TOPOLOGY, Feature.ELASTIC, Feature.RESERVED, Feature.PRIORITY, Feature.SHARES})

LEFT_OUT: Final = (
    "kueue admits with its default settings: no preemption, no fair sharing weights, no StrictFIFO, no admission "
    "checks, no choice between flavors",
    "kueue: nodes and topology domains are chosen by kube-scheduler's PodGroup cycle, not by Kueue's own "
    "topology-aware scheduling",
)


def place(cluster: Cluster) -> Placement:
    """Admit and place the gangs of ``cluster``. Raises InputError for rules that are not in ``KNOWS``.

    A workload that gets quota and finds no nodes keeps the quota, unless it requires a topology: Kueue looks at the
    nodes before it admits those.
    """
    refuse(cluster, KNOWS, "kueue")
    nodes_only, _ = reduce_to(cluster, KNOWS - {Feature.RESERVED}, "kube-scheduler")
    no_domain: dict[str, str] = {}
    while True:
        admitted, pending = _admit(cluster, [a for a in cluster.applications if a.name not in no_domain])
        in_order = tuple(replace(app, submitted=i, priority=0) for i, app in enumerate(admitted))
        placed = kubernetes.schedule(replace(nodes_only, applications=in_order)).placement
        withdrawn = {
            app.name: f"no topology domain has room: {placed.pending[app.name]}"
            for app in admitted
            if app.name in placed.pending and Feature.TOPOLOGY in features(replace(cluster, applications=(app,)))
        }
        if not withdrawn:
            pending |= {name: f"has quota, but no nodes: {why}" for name, why in placed.pending.items()}
            return replace(placed, pending=dict(sorted((pending | no_domain).items())))
        no_domain |= withdrawn


def _admit(cluster: Cluster, workloads: Sequence[Application]) -> tuple[list[Application], dict[str, str]]:
    """The workloads that get quota, in order and at their admitted size; and why each of the others does not."""
    quota = _Quota(cluster)
    lines: dict[str, deque[Application]] = {}
    for app in sorted(workloads, key=_rank):
        lines.setdefault(app.queue, deque()).append(app)
    admitted: list[Application] = []
    pending: dict[str, str] = {}
    while heads := [line.popleft() for line in lines.values() if line]:
        for head in sorted(heads, key=lambda app: (quota.borrows(quota.largest(app)), _rank(app))):
            sized = quota.largest(head)
            if reason := quota.lacks(sized):
                pending[head.name] = reason
            else:
                quota.used[head.queue] += sized.placeholder_ask
                admitted.append(sized)
    return admitted, pending


def _rank(app: Application) -> tuple[int, int, str]:
    return -app.priority, app.submitted, app.name


def _with_extra(app: Application, extra: int) -> Application:
    """``app`` as a rigid gang with ``extra`` pods beyond its minima."""
    groups = []
    for group in app.task_groups:
        more = min(extra, group.most - group.min_member)
        extra -= more
        if group.min_member + more:
            groups.append(replace(group, min_member=group.min_member + more, size=None))
    return replace(app, task_groups=tuple(groups), min_members=None)


class _Quota:
    """What each ClusterQueue uses."""

    def __init__(self, cluster: Cluster) -> None:
        self._tree = cluster.queues
        self.used = {q.name: total(p.resources for p in cluster.running if p.queue == q.name) for q in cluster.queues}

    def largest(self, app: Application) -> Application:
        """``app`` with as many pods as fit, and at least its minimum."""
        extras = range(1, sum(group.most for group in app.task_groups) - app.members + 1)
        return _with_extra(app, bisect.bisect_left(extras, True, key=lambda n: bool(self.lacks(_with_extra(app, n)))))

    def borrows(self, app: Application) -> bool:
        """Whether it would take its ClusterQueue beyond the nominal quota."""
        return not (self.used[app.queue] + app.placeholder_ask).fits_in_limit(self._tree.path(app.queue)[-1].deserved)

    def lacks(self, app: Application) -> str:
        """Which quota is too small for it; "" if none is."""
        after = {**self.used, app.queue: self.used[app.queue] + app.placeholder_ask}
        for queue in reversed(self._tree.path(app.queue)):
            for resource, most in queue.maximum.items():
                if app.placeholder_ask.amount(resource) and (taken := _taken(queue, resource, after)) > most:
                    return f"insufficient quota in {queue.name}: {resource} {show(resource, taken - most)} more needed"
        return ""


def _taken(queue: Queue, resource: str, used: dict[str, Resources]) -> int:
    """What a child does not lend counts as taken, whether it uses it or not."""
    below = (max(_taken(child, resource, used), child.reserved.amount(resource)) for child in queue.children)
    return used[queue.name].amount(resource) + sum(below)


def _schedule(cluster: Cluster, **options: object) -> ScheduleResult:
    reject_options("kueue", options)
    return ScheduleResult("kueue", place(cluster), caveats=tuple(Caveat("scheduler", text) for text in LEFT_OUT))


POLICY = Policy("kueue", _schedule, KNOWS)
