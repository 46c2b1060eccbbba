"""Finds quotas that promise more than the nodes have."""

from collections import Counter
from collections.abc import Iterable, Iterator

from reference.cluster import PODS, Cluster, total
from reference.cluster.amounts import resource_name, show
from reference.cluster.edits import is_expected_to_finish
from reference.cluster.flavor_quota import quota_tree
from reference.cluster.flavors import Flavors
from reference.cluster.settings.kueue import KueueSettings


def unbacked_quotas(cluster: Cluster) -> Iterator[str]:
    """Describe each flavor and resource whose nominal quotas exceed what the pods outside Kueue leave of its nodes."""
    settings = cluster.settings.kueue or KueueSettings()
    flavors, promised, free = Flavors(settings), _nominal_quotas(settings), _room_for_kueue(cluster)
    nodes = {name: _selected(cluster, flavors[name].node_labels) for name in {flavor for flavor, _ in promised}}
    reported = set[tuple[str, ...]]()
    unlimited = _unlimited(cluster, settings)
    for flavor, resource in sorted(each for each in +promised if each[1] not in unlimited):
        # Flavors that select the same nodes share them.
        sharing = sorted(
            name for name, own in nodes.items() if promised[name, resource] and own and own <= nodes[flavor]
        )
        sharing = sharing or [flavor]
        # With a topology, Kueue admits only what fits the nodes.
        if (resource, *sharing) in reported or all(flavors[name].levels for name in sharing):
            continue
        reported.add((resource, *sharing))
        amount = sum(promised[name, resource] for name in sharing)
        if amount > (offered := sum(free[name][resource] for name in nodes[flavor])):
            amounts = f"quota {show(resource, amount)}, nodes {show(resource, offered)}"
            yield f"{resource_name(resource)} of {' and '.join(sharing)} ({amounts})"


def _nominal_quotas(settings: KueueSettings) -> Counter[tuple[str, str]]:
    """Return the sum over all queues and cohorts, by flavor and resource."""
    promised = Counter[tuple[str, str]]()
    for group in (group for node in quota_tree(settings.queues).values() for group in node.spec.resource_groups):
        promised.update({(each.flavor, name): n for each in group.flavors for name, n in each.nominal.items()})
    return promised


def _room_for_kueue(cluster: Cluster) -> dict[str, Counter[str]]:
    free = {node.name: Counter(node.available) for node in cluster.nodes if node.schedulable}
    for pod in (pod for pod in cluster.foreign if is_expected_to_finish(pod) and pod.node in free):
        free[pod.node].update(pod.resources)
    return free


def _selected(cluster: Cluster, labels: Iterable[tuple[str, str]]) -> set[str]:
    wanted = set(labels)
    return {node.name for node in cluster.nodes if node.schedulable and node.labels.items() >= wanted}


def _unlimited(cluster: Cluster, settings: KueueSettings) -> set[str]:
    """Return the resources that have a quota, but that no node counts."""
    virtual = {name for rule in settings.transformations for name, _, _ in rule.outputs}
    return virtual if PODS in total(node.capacity for node in cluster.nodes) else virtual | {PODS}
