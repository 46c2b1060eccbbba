"""Minimises a generated cluster field by field, after the coarse passes of ``comparison.shrink``."""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from dataclasses import MISSING, fields, is_dataclass, replace
from typing import Any, Final

from reference.cluster import (
    PODS,
    Application,
    Cluster,
    GangState,
    GangStatus,
    Queue,
    QueueTree,
    Resources,
    TaskGroup,
    total,
)
from reference.cluster.status import remainder
from reference.strategies.boundaries.shape import UNITS
from solver_placement.comparison.shrink import Judge, on_nodes, passes

MAX_ATTEMPTS: Final = 3000
_MAX_NODES_TRIED: Final = 4


def minimise(cluster: Cluster, judge: Judge, should_stop: Callable[[], bool] = lambda: False) -> tuple[Cluster, bool]:
    """Return a smaller cluster that ``judge`` accepts, and whether no single step can make it smaller."""
    attempts = 0

    def is_over() -> bool:
        return attempts >= MAX_ATTEMPTS or should_stop()

    def keeps(candidate: Cluster) -> bool:
        nonlocal attempts
        candidate = _with_running_gangs(candidate)
        if is_over() or not _is_consistent(candidate) or _empty_requests(candidate) > _empty_requests(cluster):
            return False
        attempts += 1
        return judge(candidate)

    while not is_over():
        before = cluster
        if cluster.statuses and keeps(plain := replace(cluster, statuses=())):
            cluster = plain
        for shrink in passes():
            cluster = shrink(cluster, keeps)
        position = 0  # after a success, go on from the same position instead of repeating the failures before it
        while not is_over():
            later = ((index, each) for index, each in enumerate(_candidates(cluster)) if index >= position)
            if (found := next((each for each in later if keeps(each[1])), None)) is None:
                break
            position, cluster = found
        if cluster == before:
            break
    return _with_running_gangs(cluster), not is_over()


def _candidates(cluster: Cluster) -> Iterator[Cluster]:
    for name in sorted(UNITS.keys() - {PODS}):
        if (smaller := _mapped(cluster, lambda value, name=name: _without(value, name))) != cluster:  # type: ignore[misc]
            yield smaller
    for queue in cluster.queues:
        if queue is not cluster.queues.root and len(queue.children) == 1 and not cluster.settings.kueue:
            yield _without_level(cluster, queue)
    for index, other in enumerate(cluster.nodes[1:]):
        kept = cluster.nodes[index]
        merged = replace(kept, capacity=kept.capacity + other.capacity)
        yield on_nodes(
            replace(cluster, nodes=tuple(merged if n is kept else n for n in cluster.nodes)),
            {n.name for n in cluster.nodes} - {other.name},
        )
    # A limit at its boundary stays there only if it falls together with the demand.
    for pod in cluster.running:
        running = tuple(each for each in cluster.running if each is not pod)
        yield _lowered(replace(cluster, running=running), pod.node, pod.queue, pod.resources)
    for index, app in enumerate(cluster.applications):
        for group in app.task_groups:
            for smaller, freed in _smaller_groups(group):
                groups = tuple(smaller if each is group else each for each in app.task_groups)
                gangs = list(cluster.applications)
                gangs[index] = replace(app, task_groups=groups, min_members=None)
                for node in cluster.nodes[:_MAX_NODES_TRIED]:
                    yield _lowered(replace(cluster, applications=tuple(gangs)), node.name, app.queue, freed)
    yield from simpler(cluster)


def _smaller_groups(group: TaskGroup) -> Iterator[tuple[TaskGroup, Resources]]:
    """Yield the group with fewer or smaller pods, and the demand that this removes."""
    for fewer in sorted({group.min_member // 2, 1} - {0, group.min_member}, reverse=True):
        if fewer < group.min_member:
            size = group.size and group.size - fewer
            yield replace(group, min_member=group.min_member - fewer, size=size), group.pod_resource * fewer
    for name, amount in group.min_resource.items():
        if amount > UNITS[name]:
            freed = Resources({name: amount - UNITS[name]})
            yield replace(group, min_resource=group.min_resource - freed), freed * group.min_member


def _lowered(cluster: Cluster, node: str, leaf: str, freed: Resources) -> Cluster:
    """Subtract ``freed`` from the capacity of a node, and from the maxima above a queue."""

    def less(limit: Resources) -> Resources:
        return Resources({name: n - freed.amount(name) if n > freed.amount(name) else n for name, n in limit.items()})

    def queue(each: Queue) -> Queue:
        if not f"{leaf}.".startswith(f"{each.name}."):
            return each
        return replace(each, maximum=less(each.maximum))

    nodes = tuple(replace(each, capacity=less(each.capacity)) if each.name == node else each for each in cluster.nodes)
    return replace(cluster, nodes=nodes, queues=cluster.queues.map(queue))


def _without(value: object, name: str) -> object:
    return Resources({key: n for key, n in value.items() if key != name}) if isinstance(value, Resources) else value


def _without_level(cluster: Cluster, parent: Queue) -> Cluster:
    """Merge a queue with its only child. A queue keeps the maximum of the parent if that has one."""
    (child,) = parent.children

    def change(value: object) -> object:
        if isinstance(value, str) and f"{value}.".startswith(f"{child.name}."):
            return parent.name + value.removeprefix(child.name)
        return value

    def merged(queue: Queue) -> Queue:
        if queue is parent:
            return replace(child, maximum=parent.maximum or child.maximum)
        return replace(queue, children=tuple(map(merged, queue.children)))

    smaller: Cluster = _mapped(replace(cluster, queues=QueueTree(merged(cluster.queues.root))), change)
    return smaller


def _mapped(value: Any, change: Callable[[Any], Any]) -> Any:
    """Apply ``change`` to every value that is no dataclass or tuple."""
    if is_dataclass(value) and not isinstance(value, type):
        return replace(value, **{each.name: _mapped(getattr(value, each.name), change) for each in fields(value)})
    return tuple(_mapped(each, change) for each in value) if isinstance(value, tuple) else change(value)


def simpler(value: Any) -> Iterator[Any]:
    """Yield the values that differ in one place: a default, one item fewer, or a smaller number."""
    if isinstance(value, Resources):
        for name, amount in value.items():
            yield _without(value, name)
            unit = UNITS[name]
            for fewer in sorted({1, amount // unit // 2, (amount - 1) // unit}):
                if 0 < fewer * unit < amount:
                    yield Resources({**value, name: fewer * unit})
    elif isinstance(value, Mapping):
        yield from ({key: each for key, each in value.items() if key != gone} for gone in value)
    elif isinstance(value, tuple) and not (value and isinstance(value[0], str | int)):
        yield from (value[:i] + value[i + 1 :] for i in range(len(value)))
        yield from ((*value[:i], other, *value[i + 1 :]) for i, each in enumerate(value) for other in simpler(each))
    elif type(value) is int:
        yield from sorted(each for each in {1, value // 2, value - 1} if 0 < each < value)
    elif is_dataclass(value) and not isinstance(value, type | GangStatus):
        for field in fields(value):
            current = getattr(value, field.name)
            if field.default == current:
                continue
            for other in (*([] if field.default is MISSING else [field.default]), *simpler(current)):
                try:
                    yield replace(value, **{field.name: other})
                except ValueError:  # such as a size below the minimum
                    continue


def _with_running_gangs(cluster: Cluster) -> Cluster:
    """Define each running gang by the pods that it has left."""
    bound, statuses = cluster.pods_by_gang(), []
    for status in cluster.statuses:
        if status.state is not GangState.RUNNING:
            statuses.append(status)
        elif pods := [pod for pod in bound.get(status.name, ()) if pod.task_group]:
            groups = []
            for old in status.definition.task_groups:
                if own := [pod for pod in pods if pod.task_group == old.name]:
                    size = len(own) if len(own) > old.min_member else None
                    groups.append(
                        TaskGroup(old.name, min(old.min_member, len(own)), own[0].resources.without_pods(), size=size)
                    )
            gang = Application(status.name, pods[0].queue, tuple(groups), priority=max(pod.priority for pod in pods))
            statuses.append(GangStatus(gang, GangState.RUNNING, gang.members))
    return replace(cluster, statuses=tuple(statuses))


def _empty_requests(cluster: Cluster) -> int:
    """Count the groups that request nothing. They would suggest a cause that the failure does not have."""
    return sum(not group.min_resource for app in cluster.applications for group in app.task_groups)


def _is_consistent(cluster: Cluster) -> bool:
    """Return whether a real cluster could be like this."""
    leaves = {queue.name for queue in cluster.queues.leaves()}
    if not cluster.nodes or not cluster.applications or cluster.problems():
        return False
    if any(pod.queue not in leaves for pod in cluster.running):
        return False
    if any(pod.resources.amount(PODS) != 1 for pod in (*cluster.running, *cluster.foreign)):
        return False
    nodes = {node.name: node for node in cluster.nodes}
    for name in {pod.node for pod in cluster.foreign}:
        held = total(pod.resources for pod in cluster.foreign if pod.node == name)
        if name not in nodes or not held.fits_in(nodes[name].occupied):
            return False
    for status in cluster.statuses:
        pods = cluster.pods_by_gang().get(status.name, [])
        labels = {pod.task_group: nodes[pod.node].labels for pod in pods}
        rest = remainder(status.definition, Counter(pod.task_group for pod in pods), labels)
        if not pods or not (status.state is GangState.RUNNING or rest in cluster.applications):
            return False
    return True
