"""Validates Kueue's reservations: the quota of each flavor, and the nodes that a flavor allows."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from fractions import Fraction

from reference.cluster import NOTHING, PODS, Application, Assignment, Cluster, Constraints, Node, Placement, TaskGroup
from reference.cluster.amounts import resource_name, show
from reference.cluster.placement import FlavorAssignment
from reference.cluster.settings.kueue import KueueSettings, PodSet, QueueSpec, ResourceFlavor, Workload
from reference.validate.gangs import Fault
from reference.validate.matching import why_not

_Usage = defaultdict[tuple[str, str], Counter[str]]
"""By flavor and resource, then by ClusterQueue."""


def flavor_faults(cluster: Cluster, placement: Placement) -> Iterator[Fault]:
    """Yield new pods without a valid reservation, and reservations beyond a quota."""
    settings = cluster.settings.kueue or KueueSettings()
    queues = {each.name: each for each in settings.queues}
    workloads = {each.name: each for each in settings.workloads}
    gangs = {each.name: each.definition for each in cluster.statuses} | {app.name: app for app in cluster.applications}
    staying, nodes = _keeping_pods(cluster, placement), {node.name: node for node in cluster.nodes}
    yield from ((name, "releases its quota, but keeps pods") for name in placement.released if name in staying)
    holders = {name for name, each in workloads.items() if each.admission and name in gangs} - {*placement.released}
    held = _held(workloads[name] for name in holders)
    reserved, placed = _by_gang(placement)
    added: _Usage = defaultdict(Counter)
    for name in sorted(reserved.keys() | placed.keys()):
        if name not in gangs or gangs[name].queue not in queues or name in holders or name in staying:
            if reserved[name]:
                yield name, "gets quota, but does not wait in a ClusterQueue"
            continue
        queue = queues[gangs[name].queue]
        for pod_set in _pod_sets(gangs[name], workloads[name].pod_sets if name in workloads else ()):
            own = [each for each in reserved[name] if each.pod_set == pod_set.name]
            for text in _pod_set_faults(settings, queue, pod_set, own, _on_nodes(placed[name], pod_set, nodes)):
                yield f"{name}/{pod_set.name}", text
            for each in own:
                amount = 1 if each.resource == PODS else _quota_request(settings, pod_set).get(each.resource, 0)
                added[each.flavor, each.resource][queue.name] += amount * each.count
    for key, new in sorted(added.items()):
        yield from _exceeded(queues, *key, held[key], new)


def _keeping_pods(cluster: Cluster, placement: Placement) -> set[str]:
    """Return the gangs that still have a running pod after the evictions."""
    victims = {each.victim for each in placement.evictions}
    return {pod.application for pod in cluster.running if pod.name not in victims and not pod.is_terminating}


def _held(workloads: Iterable[Workload]) -> _Usage:
    held: _Usage = defaultdict(Counter)
    for workload in workloads:
        for assignment in workload.admission:
            for resource, flavor in assignment.flavors:
                held[flavor, resource][workload.queue] += assignment.usage.get(resource, 0)
    return held


def _by_gang(placement: Placement) -> tuple[dict[str, list[FlavorAssignment]], dict[str, list[Assignment]]]:
    """Return the new reservations and the new pods of each gang. A gang without any has empty lists."""
    reserved, placed = defaultdict[str, list[FlavorAssignment]](list), defaultdict[str, list[Assignment]](list)
    for each in placement.flavors:
        reserved[each.application].append(each)
    for cell in (*placement.assignments, *placement.partial):
        placed[cell.application].append(cell)
    return reserved, placed


def _on_nodes(cells: Iterable[Assignment], pod_set: PodSet, nodes: Mapping[str, Node]) -> list[tuple[Node, int]]:
    return [(nodes[a.node], a.count) for a in cells if a.task_group in pod_set.task_groups and a.node in nodes]


def with_flavor_labels(cluster: Cluster, placement: Placement) -> Iterator[tuple[tuple[str, str], TaskGroup]]:
    """Yield the task groups that get quota, by gang and name, with the labels that Kueue adds to their nodeSelector."""
    settings = cluster.settings.kueue or KueueSettings()
    labels = {flavor.name: flavor.node_labels for flavor in settings.flavors}
    known = {each.name: each.pod_sets for each in settings.workloads}
    added = defaultdict[str, defaultdict[str, set[tuple[str, str]]]](lambda: defaultdict(set))
    for each in placement.flavors:
        added[each.application][each.pod_set].update(labels.get(each.flavor, ()))
    for app in (each for each in cluster.applications if each.name in added):
        owners = {name: each.name for each in _pod_sets(app, known.get(app.name, ())) for name in each.task_groups}
        for group in app.task_groups:
            selector = tuple(sorted({*group.constraints.node_selector, *added[app.name][owners[group.name]]}))
            yield (app.name, group.name), replace(group, constraints=replace(group.constraints, node_selector=selector))


def _pod_sets(gang: Application, known: tuple[PodSet, ...]) -> Iterator[PodSet]:
    groups = {group.name: group for group in gang.task_groups}
    for each in known:
        own = [groups.pop(name) for name in each.task_groups if name in groups]
        yield replace(each, request=own[0].min_resource) if own else each
    yield from (
        PodSet(g.name, (g.name,), g.max_pods, g.min_member, g.min_resource, g.constraints) for g in groups.values()
    )


def _quota_request(settings: KueueSettings, pod_set: PodSet) -> dict[str, int]:
    """Return what one pod is charged, after exclusions and transformations."""
    asked = {name: n for name, n in pod_set.request.items() if not name.startswith(settings.excluded_prefixes)}
    rules = [each for each in settings.transformations if each.input in asked]
    charged = {name: n for name, n in asked.items() if not any(r.replaces and r.input == name for r in rules)}
    for name in {output for rule in rules for output, _, _ in rule.outputs}:
        amount = sum(
            Fraction(asked[r.input] * asked.get(r.multiply_by, r.multiplier_unit) * above, r.multiplier_unit * below)
            for r in rules
            for output, above, below in r.outputs
            if output == name
        )
        charged[name] = charged.get(name, 0) + max(-(-amount // 1), 0)
    return charged


def _pod_set_faults(
    settings: KueueSettings,
    queue: QueueSpec,
    pod_set: PodSet,
    own: list[FlavorAssignment],
    pods: list[tuple[Node, int]],
) -> Iterator[str]:
    """Yield what is wrong with the reservations ``own`` for these pods of one pod set."""
    if not (own or pods):
        return
    for group in queue.resource_groups:
        if len({each.flavor for each in own if each.resource in group.resources}) > 1:
            yield f"{', '.join(map(resource_name, group.resources))} must come from one flavor"
    yield from _unreserved(settings, queue, pod_set, own, sum(n for _, n in pods))
    offered = {(q.flavor, name) for group in queue.resource_groups for q in group.flavors for name in group.resources}
    for each in own:
        if (each.flavor, each.resource) not in offered:
            yield f"{queue.name} has no {resource_name(each.resource)} of flavor {each.flavor}"
    names = {each.flavor for each in own}
    yield from _outside_flavors([f for f in settings.flavors if f.name in names], pod_set, pods)


def _unreserved(
    settings: KueueSettings, queue: QueueSpec, pod_set: PodSet, own: list[FlavorAssignment], count: int
) -> Iterator[str]:
    """Yield each resource that is reserved for fewer than the ``count`` placed pods."""
    covered = {name for group in queue.resource_groups for name in group.resources}
    needed = {name for name, amount in _quota_request(settings, pod_set).items() if amount}
    if settings.ignores_undeclared:
        needed &= covered
    counts = {each.resource: each.count for each in own}
    for name in sorted(needed | ({PODS} & covered)):
        if counts.get(name, 0) < count and not (name == PODS and name.startswith(settings.excluded_prefixes)):
            yield f"{count} pods are placed, but {resource_name(name)} is reserved for {counts.get(name, 0)}"


def _outside_flavors(flavors: list[ResourceFlavor], pod_set: PodSet, pods: list[tuple[Node, int]]) -> Iterator[str]:
    """Yield each node that lacks a flavor's labels, and each taint that the pods do not tolerate."""
    tolerations = (*pod_set.constraints.tolerations, *(each for f in flavors for each in f.tolerations))
    for flavor in flavors:
        described = Node(flavor.name, NOTHING, labels=dict(flavor.node_labels), taints=flavor.node_taints)
        for node in (described, *(node for node, _ in pods)):
            if why := why_not(node, Constraints(flavor.node_labels, tolerations)):
                yield f"with flavor {flavor.name} on {node.name}: {why}"


def _exceeded(
    queues: Mapping[str, QueueSpec], flavor: str, resource: str, held: Counter[str], new: Counter[str]
) -> Iterator[Fault]:
    """Each queue passes its balance, quota less usage, to its cohort, up to its lending limit.

    A balance may fall to minus the borrowing limit, and at the top to zero.
    """
    before, after = Counter[str](), Counter[str]()
    for name in sorted(queues, key=lambda each: (-len(each), each)):  # children first
        queue = queues[name]
        quotas = (q for g in queue.resource_groups if resource in g.resources for q in g.flavors if q.flavor == flavor)
        quota = next(quotas, None)
        nominal, borrowing, lending = (
            (quota.nominal, quota.borrowing_limit, quota.lending_limit) if quota else [NOTHING] * 3
        )
        before[name] += nominal.get(resource, 0) - held[name]
        after[name] += nominal.get(resource, 0) - held[name] - new[name]
        limit = borrowing.get(resource) if queue.cohort else 0
        if limit is not None and after[name] < min(-limit, before[name]):
            over = show(resource, -limit - after[name])
            yield name, f"{resource_name(resource)} of flavor {flavor} exceeds the quota by {over}"
        for balance in (before, after):
            balance[queue.cohort] += min(balance[name], lending.get(resource, balance[name]))
