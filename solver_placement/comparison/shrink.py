"""Reduction passes for delta debugging.

A pass removes one kind of item for as long as the predicate holds. It returns the same object if nothing can be
removed.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace

from reference.cluster import Application, Cluster, Queue, QueueTree, RunningPod, TaskGroup
from solver_placement.comparison.resize import resizable, with_groups

Judge = Callable[[Cluster], bool]
"""Whether a smaller cluster still shows the difference."""

Pass = Callable[[Cluster, Judge], Cluster]


def passes() -> tuple[Pass, ...]:
    """Return the passes in order: gangs first, because they cost most, and cosmetic ones last."""
    return (
        fewer_gangs,
        fewer_nodes,
        fewer_task_groups,
        fewer_members,
        fewer_members_on_fewer_nodes,
        fewer_running_pods,
        fewer_limits,
        fewer_queues,
    )


def _fewer[Item](items: Sequence[Item], keeps: Callable[[tuple[Item, ...]], bool]) -> tuple[Item, ...]:
    """Remove halves, quarters and finally single items while ``keeps`` holds for the rest."""
    kept = tuple(items)
    chunk = max(len(kept) // 2, 1)
    while kept:
        start = 0
        while start < len(kept):
            rest = kept[:start] + kept[start + chunk :]
            if keeps(rest):
                kept = rest
            else:
                start += chunk
        if chunk == 1:
            break
        chunk //= 2
    return kept


def with_gangs(cluster: Cluster, apps: tuple[Application, ...]) -> Cluster:
    """Keep only these waiting gangs, and the status of the gangs that still have a pod."""
    names = {app.name for app in apps} | {pod.application for pod in cluster.running}
    return replace(cluster, applications=apps, statuses=tuple(s for s in cluster.statuses if s.name in names))


def fewer_gangs(cluster: Cluster, judge: Judge) -> Cluster:
    """Remove applications."""
    kept = _fewer(cluster.applications, lambda apps: judge(with_gangs(cluster, apps)))
    return cluster if len(kept) == len(cluster.applications) else with_gangs(cluster, kept)


def _with_pods(cluster: Cluster, pods: tuple[RunningPod, ...]) -> Cluster:
    """Keep only these bound pods. The rest of a gang that loses one goes too, because its minimum counts on them."""
    if len(pods) == len(cluster.running):
        return cluster
    kept = {pod.name for pod in pods}
    broken = {pod.application for pod in cluster.running if pod.name not in kept} & {s.name for s in cluster.statuses}
    gone = broken - {pod.application for pod in pods}
    return replace(
        cluster,
        running=pods,
        applications=tuple(app for app in cluster.applications if app.name not in broken),
        statuses=tuple(each for each in cluster.statuses if each.name not in gone),
    )


def on_nodes(cluster: Cluster, names: set[str]) -> Cluster:
    """Keep only these nodes and their pods."""
    return replace(
        _with_pods(cluster, tuple(p for p in cluster.running if p.node in names)),
        nodes=tuple(n for n in cluster.nodes if n.name in names),
        foreign=tuple(p for p in cluster.foreign if p.node in names),
    )


def fewer_nodes(cluster: Cluster, judge: Judge) -> Cluster:
    """Remove nodes with their running pods."""
    kept = _fewer(cluster.nodes, lambda nodes: judge(on_nodes(cluster, {n.name for n in nodes})))
    return cluster if len(kept) == len(cluster.nodes) else on_nodes(cluster, {n.name for n in kept})


def _lowered(group: TaskGroup, least: int) -> TaskGroup:
    """Lower the size with the minimum, because the policy may not support elastic groups."""
    size = None if group.size is None else group.size - (group.min_member - least)
    return replace(group, min_member=least, size=size)


def fewer_task_groups(cluster: Cluster, judge: Judge) -> Cluster:
    """Remove task groups, leaving at least one in each gang."""
    for name in [app.name for app in resizable(cluster) if len(app.task_groups) > 1]:
        app = next(a for a in cluster.applications if a.name == name)
        at = cluster

        def keeps(groups: tuple[TaskGroup, ...], app: Application = app, at: Cluster = at) -> bool:
            gone = {g.name for g in app.task_groups} - {g.name for g in groups}
            if not groups or any(gone.intersection(each.children) for each in app.composites):
                return False
            candidate = with_groups(at, app, groups)
            return not candidate.problems() and judge(candidate)

        kept = _fewer(app.task_groups, keeps)
        if len(kept) < len(app.task_groups):
            cluster = with_groups(cluster, app, kept)
    return cluster


def fewer_members(cluster: Cluster, judge: Judge) -> Cluster:
    """Lower minMember: to 1, else by halves, else by one."""
    for name, group_name in [(a.name, g.name) for a in resizable(cluster) for g in a.task_groups]:
        step = True
        while step:
            step = False
            app = next(a for a in cluster.applications if a.name == name)
            now = next(g.min_member for g in app.task_groups if g.name == group_name)
            for fewer in sorted({1, now // 2, now - 1}):
                if not 1 <= fewer < now:
                    continue
                groups = tuple(_lowered(g, fewer) if g.name == group_name else g for g in app.task_groups)
                candidate = with_groups(cluster, app, groups)
                if judge(candidate):
                    cluster, step = candidate, True
                    break
    return cluster


def fewer_members_on_fewer_nodes(cluster: Cluster, judge: Judge) -> Cluster:
    """Remove a node and a member together. A gang as wide as the cluster allows neither alone."""
    step = True
    while step:
        step = False
        for candidate in _narrower(cluster):
            if judge(candidate):
                cluster, step = candidate, True
                break
    return cluster


def _narrower(cluster: Cluster) -> Iterator[Cluster]:
    """Yield each cluster with one node fewer, by node kind, and one member fewer in a task group."""
    kinds = {
        (n.capacity, n.occupied, n.taints, n.schedulable, tuple(sorted(n.labels.items()))): n.name
        for n in cluster.nodes
    }
    for name in kinds.values():
        part = on_nodes(cluster, {n.name for n in cluster.nodes} - {name})
        for app in resizable(part):
            for group in app.task_groups:
                if group.min_member > 1:
                    fewer = _lowered(group, group.min_member - 1)
                    yield with_groups(part, app, tuple(fewer if g is group else g for g in app.task_groups))


def fewer_running_pods(cluster: Cluster, judge: Judge) -> Cluster:
    """Remove running pods."""
    kept = _fewer(cluster.running, lambda pods: judge(_with_pods(cluster, pods)))
    return cluster if len(kept) == len(cluster.running) else _with_pods(cluster, kept)


def fewer_limits(cluster: Cluster, judge: Judge) -> Cluster:
    """Remove maxima, guarantees and application limits, one at a time."""
    from solver_placement.explain.edits import without_guarantee, without_max_applications, without_maximum

    if cluster.settings.kueue:  # the tree must keep matching the quota of the flavors
        return cluster
    for queue in list(cluster.queues):
        edits = [without_maximum(queue.name, resource) for resource in queue.maximum]
        edits += [without_guarantee(queue.name, resource) for resource in queue.guaranteed]
        if queue.max_applications is not None:
            edits.append(without_max_applications(queue.name))
        for edit in edits:
            candidate = edit(cluster)
            if judge(candidate):
                cluster = candidate
    return cluster


def without_idle_queues(cluster: Cluster) -> Cluster:
    """Remove the queues that have no waiting gang or running pod, except the root."""
    if cluster.settings.kueue:  # an idle ClusterQueue lends its quota
        return cluster
    busy = {a.queue for a in cluster.applications} | {p.queue for p in cluster.running}

    def visit(queue: Queue) -> Queue:
        kept = tuple(visit(c) for c in queue.children if any(q.name in busy for q in c.walk()))
        # a parent that loses all its children must not turn into a leaf
        return replace(queue, children=kept, is_parent=queue.is_parent or bool(queue.children))

    return replace(cluster, queues=QueueTree(visit(cluster.queues.root)))


def fewer_queues(cluster: Cluster, judge: Judge) -> Cluster:
    """Remove all idle queues at once."""
    candidate = without_idle_queues(cluster)
    return candidate if candidate.queues != cluster.queues and judge(candidate) else cluster
