"""Translates a gang into one PodGroup, or into a tree of CompositePodGroups.

A PodGroup's minCount ignores roles. A gang whose task groups have their own minimum or topology therefore becomes a
CompositePodGroup with one PodGroup for each.
"""

import functools
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from reference.cluster import (
    Application,
    CompositeGroup,
    Constraints,
    InterPodConstraints,
    Resources,
    TaskGroup,
    TopologyConstraint,
)
from reference.schedulers.domains import Keys, label_of, together
from reference.schedulers.kubernetes.api import (
    NO_AFFINITY,
    CompositePodGroup,
    Pod,
    PodAffinity,
    PodGroup,
    PodSpec,
    PreemptionPolicy,
    TopologySpreadConstraint,
    WeightedPodAffinityTerm,
    WhenUnsatisfiable,
)
from reference.schedulers.names import group_name, pod_name

Member = tuple[Pod, TaskGroup]
Members = tuple[Member, ...]


@dataclass(slots=True, unsafe_hash=True)
class Plan:
    """The objects of a gang, roots first.

    ``least`` are the required pods and ``extra`` the optional ones. ``later`` are groups without a minimum: each is a
    separate root, tried once the gang runs.
    """

    root: str
    groups: tuple[PodGroup | CompositePodGroup, ...]
    least: Members
    extra: Members = ()
    later: tuple[Plan, ...] = ()


def plan_of(app: Application) -> Plan:
    """Return the objects of a gang.

    An optional task group outside any composite waits for the rest of the gang. If the gang has a topology constraint,
    that group is never scheduled, because a separate root could not follow the constraint.
    """
    if is_pooled(app):
        pool = PodGroup(app.name, app.min_members, app.priority, label_of(together(app.topology)))
        return Plan(app.name, (pool,), *_members(app, app.task_groups, app.name))
    optional = [group for group in app.task_groups if _may_be_empty(app, group)]
    needed = [group for group in app.task_groups if group not in optional]
    plain = not app.composites and not any(map(_is_its_own, needed))
    if (len(needed) == 1 and not app.composites) or plain:
        least = max(sum(group.min_member for group in needed), 1)
        alone = needed[0].topology if len(needed) == 1 else ()
        topology = label_of(together([*app.topology, *alone]))
        root: Plan = Plan(
            app.name, (PodGroup(app.name, least, app.priority, topology),), *_members(app, needed, app.name)
        )
    else:
        root = _tree(app, needed)
    may_wait = [] if together(app.topology) else optional
    return Plan(root.root, root.groups, root.least, root.extra, tuple(_later(app, group) for group in may_wait))


def is_pooled(app: Application) -> bool:
    """Return whether any ``min_members`` of the gang's pods will do, as in one PodGroup of unequal pods."""
    has_roles = app.composites or any(group.min_member or together(group.topology) for group in app.task_groups)
    return app.min_members is not None and not has_roles


@functools.lru_cache(maxsize=4096)  # equal pods share a spec and what it caches
def pod_spec(
    request: Resources,
    neighbours: InterPodConstraints,
    constraints: Constraints,
    priority: int,
    *,
    can_preempt: bool = True,
    is_terminating: bool = False,
) -> PodSpec:
    """Return the spec of a pod of the cluster model."""
    spread = [
        TopologySpreadConstraint(each.max_skew, each.topology_key, kind, each.selector, each.min_domains)
        for kind, rules in (
            (WhenUnsatisfiable.DO_NOT_SCHEDULE, neighbours.spread),
            (WhenUnsatisfiable.SCHEDULE_ANYWAY, neighbours.preferred_spread),
        )
        for each in rules
    ]
    near = tuple(WeightedPodAffinityTerm(weight, term) for weight, term in neighbours.preferred if weight > 0)
    apart = tuple(WeightedPodAffinityTerm(-weight, term) for weight, term in neighbours.preferred if weight < 0)
    return PodSpec(
        request,
        constraints,
        pod_affinity=PodAffinity(neighbours.affinity, near) if neighbours.affinity or near else NO_AFFINITY,
        pod_anti_affinity=PodAffinity(repelled, apart)
        if (repelled := neighbours.anti_affinity) or apart
        else NO_AFFINITY,
        topology_spread_constraints=tuple(spread),
        labels=neighbours.label_map,
        priority=priority,
        preemption_policy=PreemptionPolicy.PREEMPT_LOWER_PRIORITY if can_preempt else PreemptionPolicy.NEVER,
        host_ports=neighbours.host_ports,
        is_terminating=is_terminating,
        default_spread=neighbours.default_spread,
    )


def plain_pods(app: Application) -> Plan:
    """Return the pods of a workload that is no gang. Each is a root of its own."""
    return Plan("", (), *_members(app, app.task_groups, ""))


def keys_of(app: Application) -> Iterator[Keys]:
    """Yield every set of topology keys that ``plan_of`` may combine into one label."""
    yield together(app.topology)
    for near in (*(g.topology for g in app.task_groups), *(c.topology for c in app.composites)):
        yield together(near)
        yield together([*app.topology, *near])


def _may_be_empty(app: Application, group: TaskGroup) -> bool:
    inside = any(group.name in composite.children for composite in app.composites)
    return group.min_member == 0 and not inside and len(app.task_groups) > 1


def _is_its_own(group: TaskGroup) -> bool:
    return group.max_pods > group.min_member or bool(together(group.topology))


def _later(app: Application, group: TaskGroup) -> Plan:
    name = group_name(app.name, group.name)
    basic = PodGroup(name, None, app.priority, label_of(together(group.topology)))
    return Plan(name, (basic,), *_members(app, [group], name))


def _tree(app: Application, needed: Sequence[TaskGroup]) -> Plan:
    parent = {child: each.name for each in app.composites for child in each.children}
    tops = [name for name in (*(g.name for g in needed), *(c.name for c in app.composites)) if name not in parent]
    composites = {each.name: each for each in app.composites}
    is_single = len(tops) == 1 and tops[0] in composites

    def name_of(name: str) -> str:
        return app.name if is_single and name == tops[0] else group_name(app.name, name)

    def parent_of(name: str) -> str:
        if name in parent:
            return name_of(parent[name])
        return "" if is_single else app.name

    def label(own: Sequence[TopologyConstraint], name: str) -> str:
        whole = app.topology if is_single and name == tops[0] else ()
        return label_of(together([*whole, *own]))

    groups: list[PodGroup | CompositePodGroup] = []
    if not is_single:
        groups.append(CompositePodGroup(app.name, len(tops), app.priority, label_of(together(app.topology))))
    age = {child: i for each in app.composites for i, child in enumerate(each.children)}
    by_name = {group.name: group for group in needed}
    leaves: list[tuple[str, int, str, list[TaskGroup]]] = []
    for each in app.composites:
        key = label(each.topology, each.name)
        if count := _min_count(each, by_name):
            leaves.append((each.name, count, key, [by_name.pop(child) for child in each.children]))
        else:
            name, above, created = name_of(each.name), parent_of(each.name), age.get(each.name, 0)
            groups.append(CompositePodGroup(name, each.min_children or None, app.priority, key, above, created=created))
    leaves += [(g.name, g.min_member, label_of(together(g.topology)), [g]) for g in by_name.values()]
    least: Members = ()
    extra: Members = ()
    for own, count, key, members in leaves:
        groups.append(PodGroup(name_of(own), count or None, app.priority, key, parent_of(own), created=age.get(own, 0)))
        mine, more = _members(app, members, name_of(own))
        least, extra = (*least, *mine), (*extra, *more)
    return Plan(app.name, tuple(groups), least, extra)


def _min_count(composite: CompositeGroup, groups: Mapping[str, TaskGroup]) -> int:
    """Return the minCount of a composite that stands for one PodGroup of unequal pods, or 0 for any other."""
    parts = [groups[child] for child in composite.children if child in groups]
    if len(parts) < len(composite.children) or any(p.role != composite.name or _is_its_own(p) for p in parts):
        return 0
    if all(part.max_pods == 1 for part in parts):
        return composite.min_children
    return sum(part.max_pods for part in parts) if composite.min_children == len(parts) else 0


def _members(app: Application, groups: Sequence[TaskGroup], pod_group: str) -> tuple[Members, Members]:
    """Return the required pods and the optional pods."""
    least: list[tuple[Pod, TaskGroup]] = []
    extra: list[tuple[Pod, TaskGroup]] = []
    for group in groups:
        spec = pod_spec(
            group.min_resource, group.neighbours, group.constraints, app.priority, can_preempt=app.can_preempt
        )
        for i in range(group.max_pods):
            pod = Pod(pod_name(app.name, group.name, i), spec, pod_group)
            (least if i < group.min_member else extra).append((pod, group))
    return tuple(least), tuple(extra)
