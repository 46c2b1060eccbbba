"""Encode "at most one per node" anti-affinity as a resource of which each node has one unit.

Every method and bound then handles it, and nodes stay in their classes despite distinct host names.
"""

import functools
from collections import Counter
from collections.abc import Mapping
from dataclasses import replace

from reference.cluster import Cluster, InterPodConstraints, PodAffinityTerm, Resources, RunningPod, TaskGroup
from reference.cluster.features import repelling_terms
from reference.framework.neighbourhood import selects_labels
from solver_placement.classes.host_ports import ports_as_anti_affinity

MAX_RESOURCES = 16
"""The most terms to encode, in order of pod count. Each adds a dimension to every knapsack."""


def as_resources(cluster: Cluster) -> Cluster:
    """Return an equivalent cluster with such terms encoded, and without terms that affect no waiting pod."""
    cluster = ports_as_anti_affinity(cluster)
    groups = [group for app in cluster.applications for group in app.task_groups]
    pods: Counter[PodAffinityTerm] = Counter()
    for group in groups:
        pods.update(dict.fromkeys(group.neighbours.anti_affinity, group.max_pods))
    if not pods and not repelling_terms(cluster):
        has_rules = any(group.neighbours.has_required_rules for group in groups)
        return cluster if has_rules else replace(cluster, foreign=())
    waiting = {group.neighbours for group in groups}
    names: dict[PodAffinityTerm, str] = {}
    for term, _ in pods.most_common():
        mutual = ((term in each.anti_affinity) == selects_labels(term.selector, each.labels) for each in waiting)
        if len(names) < MAX_RESOURCES and all(mutual) and _names_nodes(cluster, term.topology_key):
            names[term] = f"pod anti-affinity {len(names) + 1} ({term.topology_key})"
    relevant = repelling_terms(cluster) - names.keys()
    taken: set[tuple[str, PodAffinityTerm]] = set()

    @functools.cache
    def blocked(own: InterPodConstraints) -> list[PodAffinityTerm]:
        return [term for term in names if term in own.anti_affinity or selects_labels(term.selector, own.labels)]

    def bound(pod: RunningPod) -> RunningPod:
        own = pod.neighbours
        if names:
            taken.update((pod.node, term) for term in blocked(own))
        if relevant.issuperset(own.anti_affinity):
            return pod
        kept = tuple(term for term in own.anti_affinity if term in relevant)
        return replace(pod, neighbours=replace(own, anti_affinity=kept))

    running, foreign = tuple(map(bound, cluster.running)), tuple(map(bound, cluster.foreign))
    nodes = (
        replace(n, capacity=n.capacity + Resources({name: int((n.name, t) not in taken) for t, name in names.items()}))
        for n in cluster.nodes
    )
    apps = (replace(a, task_groups=tuple(_asking(g, names) for g in a.task_groups)) for a in cluster.applications)
    if kueue := cluster.settings.kueue:  # the new resources need no quota
        kueue = replace(kueue, excluded_prefixes=(*kueue.excluded_prefixes, *names.values()))
        cluster = replace(cluster, settings=replace(cluster.settings, kueue=kueue))
    return replace(cluster, nodes=tuple(nodes), applications=tuple(apps), running=running, foreign=foreign)


def _names_nodes(cluster: Cluster, key: str) -> bool:
    return len({node.labels[key] for node in cluster.nodes if key in node.labels}) == len(cluster.nodes)


def _asking(group: TaskGroup, names: Mapping[PodAffinityTerm, str]) -> TaskGroup:
    terms = group.neighbours.anti_affinity
    request = group.min_resource + Resources({names[term]: 1 for term in terms if term in names})
    left = replace(group.neighbours, anti_affinity=tuple(term for term in terms if term not in names))
    return replace(group, min_resource=request, neighbours=left)
