"""Validates evictions, and gives the cluster that remains after them."""

from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import replace

from reference.cluster import NOTHING, Application, Cluster, Eviction, EvictionRule, Placement, Resources, RunningPod
from reference.cluster.status import remainder
from reference.validate.gangs import Fault


def eviction_faults(cluster: Cluster, placement: Placement) -> Iterator[Fault]:
    """Yield the evictions that their rule does not allow."""
    pods = {pod.name: pod for pod in (*cluster.running, *cluster.foreign)} if placement.evictions else {}
    gangs = {each.name: each.definition for each in cluster.statuses} | {app.name: app for app in cluster.applications}
    for each in placement.evictions:
        victim = pods.pop(each.victim, None)
        if victim is None:
            yield each.victim, "no such pod is bound, or it is evicted twice"
        elif fault := _fault(each, victim, gangs, cluster.system):
            yield each.victim, fault


def _fault(eviction: Eviction, victim: RunningPod, gangs: dict[str, Application], system: str) -> str | None:
    if eviction.rule is EvictionRule.PLACEHOLDER_TIMEOUT:
        return None if victim.is_placeholder else "only placeholders time out"
    if eviction.rule is EvictionRule.DRAIN:
        return None if victim.queue else "the pod is in no queue"
    preemptor = gangs.get(eviction.preemptor)
    if preemptor is None:
        return f"no gang is named {eviction.preemptor!r}"
    if eviction.rule is EvictionRule.RECLAIM:
        return "a queue reclaims only from other queues" if victim.queue in ("", preemptor.queue) else None
    # Volcano and Kueue also preempt by share or age, and ignore a pod's preemptionPolicy in some cases.
    if system in ("kubernetes", "coscheduling", "ray"):
        highest = max([preemptor.priority, *(each.priority or preemptor.priority for each in preemptor.task_groups)])
        owner = gangs.get(victim.application)
        if min(victim.priority, owner.priority if owner else victim.priority) >= highest:
            return f"its priority {victim.priority} is not below that of {preemptor.name}"
        if not preemptor.can_preempt:
            return f"{preemptor.name} has preemptionPolicy Never"
    return None


def after_evictions(cluster: Cluster, placement: Placement) -> Cluster:
    """Return the cluster without the victims. A partly placed gang must replace the pods that it loses."""
    victims = {each.victim for each in placement.evictions}
    if not victims:
        return cluster
    freed: dict[str, Resources] = {}
    for pod in cluster.foreign:
        if pod.name in victims:
            freed[pod.node] = freed.get(pod.node, NOTHING) + pod.resources
    lost: dict[str, Counter[str]] = {}
    for pod in cluster.running:
        if pod.name in victims:
            lost.setdefault(pod.application, Counter())[pod.task_group] += 1
    whole = {each.name: each.definition for each in cluster.statuses if each.name in lost}
    labels = {node.name: node.labels for node in cluster.nodes}
    staying = [
        (pod, labels[pod.node]) for pod in cluster.running if pod.application in lost and pod.name not in victims
    ]
    return replace(
        cluster,
        nodes=tuple(replace(n, occupied=n.occupied - freed[n.name]) if n.name in freed else n for n in cluster.nodes),
        applications=tuple(
            _regrown(_repinned(a, whole[a.name], staying), whole[a.name], lost[a.name]) if a.name in whole else a
            for a in cluster.applications
        ),
        running=tuple(pod for pod in cluster.running if pod.name not in victims),
        foreign=tuple(pod for pod in cluster.foreign if pod.name not in victims),
    )


def _repinned(
    left: Application, whole: Application, staying: list[tuple[RunningPod, Mapping[str, str]]]
) -> Application:
    """Only the pods that stay tie the rest of a gang to their topology domain."""
    if not whole.all_topology:
        return left
    own = [(pod.task_group, labels) for pod, labels in staying if pod.application == left.name]
    rest = remainder(whole, Counter(group for group, _ in own), dict(own)) or left
    pins = {group.name: group.constraints for group in rest.task_groups}
    return replace(
        left, task_groups=tuple(replace(g, constraints=pins.get(g.name, g.constraints)) for g in left.task_groups)
    )


def _regrown(left: Application, whole: Application, lost: Counter[str]) -> Application:
    groups = {group.name: group for group in left.task_groups}
    optional = {child for each in whole.composites for child in each.children}
    for group in whole.task_groups:
        if lost[group.name] and group.name not in optional:
            most = min(lost[group.name] + (groups[group.name].max_pods if group.name in groups else 0), group.max_pods)
            least = max(group.min_member - (group.max_pods - most), 0)
            groups[group.name] = replace(groups.get(group.name, group), min_member=least, size=most)
    return replace(left, task_groups=tuple(groups.values()))
