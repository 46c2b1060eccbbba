"""Kueue's quota arithmetic per flavor and resource: cohorts, borrowing limits and lending limits."""

import itertools
import sys
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace

from reference.cluster.cluster import Cluster, RunningPod
from reference.cluster.flavors import Flavors
from reference.cluster.resources import PODS, Resources
from reference.cluster.settings.kueue import PodSet, PodSetAssignment, QueueSpec, Workload

FlavorResource = tuple[str, str]
UNLIMITED = sys.maxsize**2


class QuotaNode:
    """A ClusterQueue or a Cohort. What a child does not lend is in neither the quota nor the usage of its parent."""

    def __init__(self, spec: QueueSpec) -> None:
        self.spec = spec
        self.parent: QuotaNode | None = None
        self.children: list[QuotaNode] = []
        self.height = 0
        self.weight = 1
        self.nominal: Counter[FlavorResource] = Counter()
        self.unlent: Counter[FlavorResource] = Counter()
        self.ceiling: dict[FlavorResource, int] = {}
        self.usage: Counter[FlavorResource] = Counter()

    def path(self) -> list[QuotaNode]:
        """Return this node and the cohorts above it, nearest first."""
        return [self, *self.parent.path()] if self.parent else [self]

    def walk(self) -> Iterator[QuotaNode]:
        """Yield this node and all below it."""
        yield self
        for child in self.children:
            yield from child.walk()

    def unlent_free(self, key: FlavorResource) -> int:
        """Return the unused quota that only this node can use."""
        return max(self.unlent[key] - self.usage[key], 0) if self.unlent else 0

    def available(self, key: FlavorResource) -> int:
        """Return the unused quota, including what can be borrowed. It is negative if the quota is exceeded."""
        own = self.ceiling.get(key, UNLIMITED) - self.usage.get(key, 0)
        return min(own, self.unlent_free(key) + self.parent.available(key)) if self.parent else own

    def capacity(self, key: FlavorResource) -> int:
        """Return what would be available if nothing were admitted."""
        own = self.ceiling.get(key, UNLIMITED)
        return min(own, self.unlent.get(key, 0) + self.parent.capacity(key)) if self.parent else own

    def fits(self, usage: Mapping[FlavorResource, int]) -> bool:
        """Return whether all of ``usage`` is available."""
        return all(amount <= 0 or amount <= self.available(key) for key, amount in usage.items())

    def borrows(self, key: FlavorResource, more: int = 0) -> bool:
        """Return whether the usage plus ``more`` exceeds the nominal quota."""
        return self.usage.get(key, 0) + more > self.nominal.get(key, 0)

    def lender(self, key: FlavorResource, amount: int) -> QuotaNode:
        """Return the nearest node whose nominal quota covers ``amount`` more, or the root."""
        if self.parent and self.borrows(key, amount):
            return self.parent.lender(key, amount - self.unlent_free(key))
        return self

    def charge(self, usage: Mapping[FlavorResource, int], sign: int = 1) -> None:
        """Add ``usage``, or remove it if ``sign`` is -1."""
        for key, amount in usage.items():
            change = sign * amount
            node: QuotaNode | None = self
            while node and change:
                used = node.usage.get(key, 0)
                node.usage[key] = used + change
                if key in node.unlent:
                    shared = used - node.unlent[key]
                    change = max(shared + change, 0) - max(shared, 0)
                node = node.parent


def quota_tree(specs: Iterable[QueueSpec]) -> dict[str, QuotaNode]:
    """Return the nodes by name, without usage."""
    nodes = {spec.name: QuotaNode(spec) for spec in specs}
    for node in nodes.values():
        # a full name extends its parent's, which also rules out cycles in a stored file
        if node.spec.cohort in nodes and node.spec.name.startswith(node.spec.cohort + "."):
            node.parent = nodes[node.spec.cohort]
            node.parent.children.append(node)
    for node in sorted(nodes.values(), key=lambda each: -len(each.path())):
        for covered, quota in ((g.resources, quota) for g in node.spec.resource_groups for quota in g.flavors):
            for resource, amount in {**dict.fromkeys(covered, 0), **quota.nominal}.items():
                key = (quota.flavor, resource)
                node.nominal[key] += amount
                if resource in quota.lending_limit:
                    node.unlent[key] = max(node.nominal[key] - quota.lending_limit[resource], 0)
                if resource in quota.borrowing_limit:
                    node.ceiling[key] = node.nominal[key] + quota.borrowing_limit[resource]
        if node.parent:
            node.parent.nominal.update({key: amount - node.unlent[key] for key, amount in node.nominal.items()})
            node.parent.height = max(node.parent.height, node.height + 1)
        else:
            node.ceiling = dict(node.nominal)
    return nodes


def usage_of(admission: Iterable[PodSetAssignment]) -> Counter[FlavorResource]:
    """Return the quota that an admission holds."""
    usage: Counter[FlavorResource] = Counter()
    for each in admission:
        for resource, flavor in each.flavors:
            usage[flavor, resource] = usage.get((flavor, resource), 0) + each.usage.amount(resource)
    return usage


def charge_admitted(cluster: Cluster, flavors: Flavors, tree: Mapping[str, QuotaNode]) -> list[Workload]:
    """Charge ``tree`` with all quota in use, and return the Workloads that hold it.

    Bound pods without a known admission, as in a simulation, hold quota in a flavor that matches their nodes.
    """
    gangs = {each.name for each in cluster.statuses} | {app.name for app in cluster.applications}
    held = {name: w for name, w in flavors.workloads.items() if w.admission and w.queue in tree and name in gangs}
    for each in held.values():
        tree[each.queue].charge(usage_of(each.admission))
    alike = _pods_without_admission(cluster, flavors, tree, held)
    labels = {node.name: node.labels for node in cluster.nodes} if alike else {}

    def admit(workload: Workload, queue: str, pod_set: PodSet, pods: Iterable[RunningPod]) -> None:
        assignment = infer_assignment(flavors, tree[queue], pod_set, [labels[pod.node] for pod in pods])
        pod_sets, admission = (*workload.pod_sets, pod_set), (*workload.admission, assignment)
        held[workload.name] = replace(workload, pod_sets=pod_sets, admission=admission)

    for (name, queue, group, resources), pods in alike.items():
        pod_set = PodSet(group, (group,), len(pods), len(pods), resources.without_pods(), pods[0].constraints)
        known = held.get(name) or Workload(name, queue, (), reserved_at=pods[0].started, is_queued=False)
        admit(known, queue, pod_set, pods)
    for app in cluster.applications:
        if app.name in held and app.name not in flavors.workloads:  # Kueue admits all pods of a Workload at once
            for pod_set in flavors.workload(app).pod_sets:
                own = (pods for (name, _, group, _), pods in alike.items() if (name, group) == (app.name, pod_set.name))
                admit(held[app.name], app.queue, pod_set, itertools.chain.from_iterable(own))
    return list(held.values())


def _pods_without_admission(
    cluster: Cluster, flavors: Flavors, tree: Mapping[str, QuotaNode], admitted: Mapping[str, Workload]
) -> dict[tuple[str, str, str, Resources], list[RunningPod]]:
    """Return the other pods that use quota, by workload, queue, task group and request."""
    alike: dict[tuple[str, str, str, Resources], list[RunningPod]] = {}
    for pod in cluster.running:
        # Kueue does not charge a terminating or unmanaged pod, but the queues of other systems do.
        is_free = cluster.settings.kueue is not None and (pod.is_terminating or pod.queue not in flavors.queues)
        if pod.application not in admitted and pod.queue in tree and not is_free:
            alike.setdefault((pod.application or pod.name, pod.queue, pod.task_group, pod.resources), []).append(pod)
    return alike


def infer_assignment(
    flavors: Flavors, queue: QuotaNode, pod_set: PodSet, nodes: list[Mapping[str, str]]
) -> PodSetAssignment:
    """Charge a running pod set to the first flavors that match the labels of its ``nodes`` and have room."""
    usage = Resources(flavors.charged(queue.spec, pod_set.request)) * pod_set.count
    chosen: dict[str, str] = {}
    for group in queue.spec.resource_groups:
        resources = usage.keys() & group.resources
        if len(group.flavors) == 1:
            chosen |= dict.fromkeys(resources, group.flavors[0].flavor)
            continue
        ranks = {
            quota.flavor: (
                all(labels.get(key) == value for labels in nodes for key, value in flavors[quota.flavor].node_labels),
                not flavors.mismatch(queue.spec, group, quota.flavor, pod_set),
                queue.fits({(quota.flavor, name): usage[name] for name in resources}),
            )
            for quota in group.flavors
        }
        if ranks:
            chosen |= dict.fromkeys(resources, max(ranks, key=ranks.__getitem__))
    assignment = PodSetAssignment(pod_set.name, pod_set.count, tuple(sorted(chosen.items())), usage)
    queue.charge(usage_of([assignment]))
    return assignment


def needs_flavors(cluster: Cluster) -> bool:
    """Return whether the queue tree, which sums the flavors and charges bound pods, can differ from Kueue's quota."""
    settings = cluster.settings.kueue
    if settings is None or not settings.queues:
        return False
    if settings.transformations:
        return True
    flavors, tree = Flavors(settings), quota_tree(settings.queues)
    if not all(_is_plain_sum(node, settings.excluded_prefixes) for node in tree.values()):
        return True
    for app in cluster.applications:
        workload = flavors.workload(app)
        options = (flavors.options(tree[app.queue].spec, each) for each in workload.pod_sets if app.queue in tree)
        if workload.admission or not all(all(each.values()) for each in options):
            return True
    charge_admitted(cluster, flavors, tree)
    return _differs_from_bound_pods(cluster, tree)


def _is_plain_sum(node: QuotaNode, excluded_prefixes: tuple[str, ...]) -> bool:
    """Return whether each resource has one flavor and is charged, and all children count pods if the node does."""
    resources = [resource for _, resource in node.nominal]
    if len(set(resources)) < len(resources) or any(name.startswith(excluded_prefixes) for name in resources):
        return False
    return PODS not in resources or all(any(name == PODS for _, name in each.nominal) for each in node.children)


def _differs_from_bound_pods(cluster: Cluster, tree: Mapping[str, QuotaNode]) -> bool:
    """Return whether the charged quota is not the sum of the bound pods, or exceeds what a cohort has."""
    bound = {name: Counter[str]() for name, node in tree.items() if not node.children}
    for pod in cluster.running:
        if pod.queue in bound:
            bound[pod.queue].update(pod.resources)
    return any(
        tree[name].usage[key] != amounts[key[1]] or tree[name].path()[-1].available(key) < 0
        for name, amounts in bound.items()
        for key in tree[name].path()[-1].nominal
    )
