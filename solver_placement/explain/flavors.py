"""Kueue's flavors in an explanation: their constraints, and whether the gang fits with some choice of them.

Every cluster here has one waiting gang, which needs new quota.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Any

import numpy as np

from reference.cluster import Application, Cluster, Placement, Resources
from reference.cluster.amounts import show
from reference.cluster.flavor_quota import FlavorResource, usage_of
from reference.cluster.flavors import Flavors
from reference.cluster.node import ANYWHERE, Toleration, taint_text
from reference.cluster.settings.kueue import FlavorQuota, KueueSettings, PodSet, ResourceFlavor
from reference.errors import sample
from solver_placement.classes.flavors import Quota, resource_name
from solver_placement.classes.options import minimal_counts
from solver_placement.classes.problem import flavor_assignments
from solver_placement.effort import Effort
from solver_placement.explain.constraints import Constraint, Kind
from solver_placement.explain.fit import Answer, Fit, decide
from solver_placement.explain.ground import Question
from solver_placement.reservations import with_reservations


def decide_with_flavors(
    cluster: Cluster, question: Question, effort: Effort, under: Callable[[Application], Question] | None = None
) -> Answer:
    """Like ``decide``, for each choice of flavors that has quota. ``cluster`` has the same constraints lifted.

    ``under`` asks the question again for a gang with its flavors' labels, which narrow the domains of a spread.
    """
    (app,), quota, fit = cluster.applications, Quota(cluster), Fit.NO
    admitting = functools.cache(lambda constraints: [node.admits(constraints) for node in cluster.nodes])
    for narrowed, choice in quota.choices(app):
        question = under(narrowed) if under else question
        for counts in minimal_counts(app):
            if quota.shortages(app.queue, choice, counts.items()):
                continue
            admits = question.admits & np.array([admitting(g.constraints) for g in narrowed.task_groups], np.bool_)
            groups = tuple(replace(g, min_member=counts.get(g.name, 0), size=None) for g in app.task_groups)
            rigid = replace(app, task_groups=groups, composites=(), min_members=None)
            answer = decide(replace(question, app=rigid, admits=admits), effort)
            if answer.fit is Fit.YES:
                return replace(answer, flavors=flavor_assignments((app.name, choice[g], n) for g, n in counts.items()))
            if effort.left() <= 0:
                return Answer(Fit.UNKNOWN)
            fit = Fit.UNKNOWN if answer.fit is Fit.UNKNOWN else fit
    return Answer(fit)


def before_flavors(cluster: Cluster) -> Cluster:
    """Open the task groups to every flavor, so that a flavor's labels are not reported as the gang's nodeSelector."""
    (app,), quota = cluster.applications, Quota(cluster)
    pod_sets, offered = quota.pod_sets(app), _offered(cluster, quota)
    owners = {name: each for each in pod_sets for name in each.task_groups}
    groups = []
    for group in app.task_groups:
        own = owners[group.name].constraints
        # The selector also decides which domains a topology spread counts.
        selector = group.constraints.node_selector if group.neighbours.spread else own.node_selector
        tolerations = (*own.tolerations, *(each for flavor in offered for each in flavor.tolerations))
        rules = replace(group.constraints, node_selector=selector, tolerations=tolerations)
        groups.append(replace(group, constraints=rules))
    return replace(_with_pod_sets(cluster, *pod_sets), applications=(replace(app, task_groups=tuple(groups)),))


def follow_edits(before: Cluster, edited: Cluster) -> Cluster:
    """Carry edits of pods and nodes over to Kueue's objects. For example, a gang that ends releases its quota."""
    ended = {pod.application for pod in before.running} - {pod.application for pod in edited.running}
    tolerated = {t for node in before.nodes for t in node.taints} - {t for node in edited.nodes for t in node.taints}
    flavors = tuple(
        replace(each, node_taints=tuple(t for t in each.node_taints if t not in tolerated))
        for each in _settings(edited).flavors
    )
    (app,) = edited.applications
    pod_sets = []
    for each in _pod_sets(edited):
        left = next(group.constraints for group in app.task_groups if group.name in each.task_groups)
        pod_sets.append(replace(each, constraints=replace(left, tolerations=each.constraints.tolerations)))
    return with_reservations(_with_pod_sets(_edited(edited, flavors=flavors), *pod_sets), (), ended)


def flavor_constraints(cluster: Cluster) -> Iterator[Constraint]:
    """Yield the quotas and the properties of flavors that may block the gang."""
    (app,), quota = cluster.applications, Quota(cluster)
    yield from _quota_constraints(cluster, quota)
    queue, offered = quota.tree[app.queue].spec, _offered(cluster, quota)
    for flavor in offered:
        rules = [f"nodeLabel {key}={value}" for key, value in flavor.node_labels]
        rules += [f"nodeTaint {taint_text(each)}" for each in flavor.node_taints]
        tolerations = tuple(each for other in offered for each in other.tolerations)
        if not rules and set(tolerations) - set(flavor.tolerations):
            rules = ["fewer tolerations than other flavors"]
        if rules:
            text, relax = f"flavor {flavor.name}: {', '.join(rules)}", f"let flavor {flavor.name} use any node"
            if flavor.node_labels and any(group.neighbours.spread for group in app.task_groups):
                relax += ", and remove the topology spread"
            opened = functools.partial(_with_flavor, name=flavor.name, tolerations=tolerations)
            yield Constraint(Kind.FLAVOR, "", flavor.name, text, relax, opened)
    untainted = Quota(_edited(cluster, flavors=tuple(replace(f, node_taints=()) for f in _settings(cluster).flavors)))
    causes = {
        untainted.flavors.mismatch(queue, group, each.flavor, replace(pod_set, constraints=ANYWHERE))
        for pod_set in quota.pod_sets(app)
        for group in quota.flavors.options(queue, pod_set)
        for each in group.flavors
    }
    if text := "; ".join(sorted(causes - {""})):
        relax = f"match the topology request of {app.name} to the flavors"
        yield Constraint(Kind.FLAVOR, app.name, "topology", text, relax, _without_levels)


def _quota_constraints(cluster: Cluster, quota: Quota) -> Iterator[Constraint]:
    (app,) = cluster.applications
    node, pod_sets = quota.tree[app.queue], quota.pod_sets(app)
    for name in quota.uncovered(app):
        text = f"queue {app.queue} has no quota for {resource_name(name)}"
        relax = f"add quota for {resource_name(name)} to queue {app.queue}"
        yield Constraint(Kind.FLAVOR, app.queue, name, text, relax, functools.partial(_excluding, resource=name))
    scarce = set()
    for key in node.nominal:
        flavor, name = key
        most = sum(quota.flavors.charged(node.spec, each.request).get(name, 0) * each.count for each in pod_sets)
        if most > (room := quota.available(app.queue, key)):
            scarce.add(key)
            what = f"{resource_name(name)} in flavor {flavor}"
            text = f"queue {app.queue}: {what}, nominalQuota {show(name, node.nominal[key])}"
            enough = node.nominal[key] + most + sum(each.usage[key] for each in quota.tree.values())
            yield Constraint(
                Kind.FLAVOR_QUOTA,
                app.queue,
                f"{flavor}/{name}",
                f"{text}, {show(name, room)} available",
                f"raise the nominalQuota of {what} of queue {app.queue}",
                functools.partial(_with_nominal, key=key, amount=enough),
            )
    running, cohort = {p.application or p.name for p in cluster.running}, {n.spec.name for n in node.path()[-1].walk()}
    idle = [
        name
        for name, each in quota.holders.items()
        if name not in running and each.queue in cohort and scarce & usage_of(each.admission).keys()
    ]
    if idle:
        text, relax = f"quota held by {sample(idle)}, with no bound pod", f"release the quota of {sample(idle)}"
        yield Constraint(Kind.FLAVOR, "", "held quota", text, relax, lambda c: with_reservations(c, (), idle))


def quota_step(constraint: Constraint, before: Cluster, lifted: Cluster, placement: Placement) -> str:
    """Return the step for a FLAVOR_QUOTA constraint, with the smallest nominalQuota that allows ``placement``."""
    flavor, _, name = constraint.what.partition("/")
    key, queue = (flavor, name), constraint.where
    admitted = Quota(with_reservations(lifted, placement.flavors, ())).holders[lifted.applications[0].name]
    needed, old = usage_of(admitted.admission)[key], Quota(before).tree[queue].nominal[key]
    low, high = old, Quota(lifted).tree[queue].nominal[key]
    while low < high:
        middle = (low + high) // 2
        fits = Quota(_with_nominal(lifted, key, middle)).tree[queue].fits({key: needed})
        low, high = (low, middle) if fits else (middle + 1, high)
    return f"{constraint.relax} from {show(name, old)} to {show(name, low)}"


def _offered(cluster: Cluster, quota: Quota) -> list[ResourceFlavor]:
    (app,) = cluster.applications
    queue = quota.tree[app.queue].spec
    groups = (group for each in quota.pod_sets(app) for group in quota.flavors.options(queue, each))
    return list(dict.fromkeys(quota.flavors[each.flavor] for group in groups for each in group.flavors))


def _settings(cluster: Cluster) -> KueueSettings:
    return cluster.settings.kueue or KueueSettings()


def _edited(cluster: Cluster, **changes: Any) -> Cluster:
    return replace(cluster, settings=replace(cluster.settings, kueue=replace(_settings(cluster), **changes)))


def _pod_sets(cluster: Cluster) -> tuple[PodSet, ...]:
    return Flavors(_settings(cluster)).workload(cluster.applications[0]).pod_sets


def _with_pod_sets(cluster: Cluster, *pod_sets: PodSet) -> Cluster:
    flavors = Flavors(_settings(cluster))
    own = replace(flavors.workload(cluster.applications[0]), pod_sets=pod_sets)
    return _edited(cluster, workloads=tuple((flavors.workloads | {own.name: own}).values()))


def _with_flavor(cluster: Cluster, name: str, tolerations: tuple[Toleration, ...]) -> Cluster:
    (app,) = cluster.applications
    if Flavors(_settings(cluster))[name].node_labels:  # with more domains, a spread could fit less
        groups = tuple(replace(g, neighbours=replace(g.neighbours, spread=())) for g in app.task_groups)
        cluster = replace(cluster, applications=(replace(app, task_groups=groups),))
    opened = ResourceFlavor(name, tolerations=tolerations, levels=Flavors(_settings(cluster))[name].levels)
    return _edited(cluster, flavors=(*(each for each in _settings(cluster).flavors if each.name != name), opened))


def _without_levels(cluster: Cluster) -> Cluster:
    cluster = _edited(cluster, flavors=tuple(replace(each, levels=()) for each in _settings(cluster).flavors))
    return _with_pod_sets(cluster, *(replace(each, topology=None) for each in _pod_sets(cluster)))


def _excluding(cluster: Cluster, resource: str) -> Cluster:
    return _edited(cluster, excluded_prefixes=(*_settings(cluster).excluded_prefixes, resource))


def _with_nominal(cluster: Cluster, key: FlavorResource, amount: int) -> Cluster:
    def raised(quota: FlavorQuota) -> FlavorQuota:
        is_meant = quota.flavor == key[0] and key[1] in quota.nominal
        return replace(quota, nominal=Resources({**quota.nominal, key[1]: amount})) if is_meant else quota

    queues = {each.name: each for each in _settings(cluster).queues}
    own = queues[cluster.applications[0].queue]
    groups = tuple(replace(group, flavors=tuple(map(raised, group.flavors))) for group in own.resource_groups)
    return _edited(cluster, queues=tuple((queues | {own.name: replace(own, resource_groups=groups)}).values()))
