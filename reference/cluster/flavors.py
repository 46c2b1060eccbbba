"""Matches Kueue's pod sets with flavors, and applies the flavors' labels and tolerations."""

import math
from collections import defaultdict
from collections.abc import Hashable, Iterable, Mapping, Sequence, Set
from dataclasses import replace
from fractions import Fraction

from reference.cluster.gang import Application
from reference.cluster.node import Constraints, TaintEffect
from reference.cluster.resources import PODS
from reference.cluster.settings.kueue import (
    KueueChange,
    KueueSettings,
    PodSet,
    QueueSpec,
    ResourceFlavor,
    ResourceGroup,
    Transformation,
    Workload,
)


class Flavors:
    """Lookups in ``KueueSettings``. Equal questions share one answer, which the caller must not change."""

    def __init__(self, settings: KueueSettings) -> None:
        self.queues = {each.name: each for each in settings.queues}
        self.workloads = {each.name: each for each in settings.workloads}
        self._flavors = {each.name: each for each in settings.flavors}
        self.have_topology = any(each.levels for each in settings.flavors)
        self._settings = settings
        self._charged: dict[Hashable, dict[str, int]] = {}
        self._options: dict[Hashable, tuple[QueueSpec, dict[ResourceGroup, list[ResourceFlavor]]]] = {}

    def __getitem__(self, name: str) -> ResourceFlavor:
        return self._flavors.get(name) or self._flavors.setdefault(name, ResourceFlavor(name))

    def workload(self, app: Application) -> Workload:
        """Return the Workload of a gang. Until it is admitted, the task groups decide its size and its requests."""
        known = self.workloads.get(app.name) or Workload(app.name, app.queue, ())
        if known.admission or known.has_uncreated_pods:
            return known
        left = {group.name: group for group in app.task_groups}
        pod_sets = []
        for each in known.pod_sets:
            if groups := [left.pop(name) for name in each.task_groups if name in left]:
                count, least = sum(g.max_pods for g in groups), sum(g.min_member for g in groups)
                pod_sets.append(replace(each, count=count, min_count=least, request=groups[0].min_resource))
        for g in left.values():
            least = g.max_pods if app.min_members or app.composites else g.min_member  # minCount cannot state those
            pod_sets.append(PodSet(g.name, (g.name,), g.max_pods, least, g.min_resource, g.constraints))
        return replace(known, queue=app.queue, pod_sets=tuple(pod_sets))

    def charged(self, queue: QueueSpec, request: Mapping[str, int]) -> dict[str, int]:
        """Return the part of one pod's request that needs quota. Pods count only if the queue covers them."""
        if (key := (*request.items(), *[group.resources for group in queue.resource_groups])) in self._charged:
            return self._charged[key]
        covered = {name for group in queue.resource_groups for name in group.resources}
        settings = self._settings
        whole = {**request, PODS: 1}
        excluded = {name for name in whole if name.startswith(settings.excluded_prefixes)}
        if KueueChange.TRANSFORMS_EXCLUDED_RESOURCES not in settings.changes:
            whole = {name: amount for name, amount in whole.items() if name not in excluded}
        self._charged[key] = {
            name: amount
            for name, amount in transformed(whole, settings.transformations, excluded).items()
            if name in covered or (amount and name != PODS and not settings.ignores_undeclared)
        }
        return self._charged[key]

    def options(self, queue: QueueSpec, pod_set: PodSet) -> dict[ResourceGroup, list[ResourceFlavor]]:
        """Return the eligible flavors of each resource group that the pod set needs."""
        key = queue.name, pod_set.request, pod_set.constraints, pod_set.topology
        if (known := self._options.get(key)) and known[0] is queue:
            return known[1]
        request = self.charged(queue, pod_set.request)
        found = {
            group: [self[q.flavor] for q in group.flavors if not self.mismatch(queue, group, q.flavor, pod_set)]
            for group in queue.resource_groups
            if request.keys() & group.resources
        }
        self._options[key] = queue, found
        return found

    def mismatch(self, queue: QueueSpec, group: ResourceGroup, name: str, pod_set: PodSet) -> str:
        """Return why the pod set cannot get the flavor ``name``, or an empty string. Quota is not checked."""
        flavor, wanted, own = self[name], pod_set.topology, pod_set.constraints
        if wanted is None:
            if flavor.levels and not all(self[q.flavor].levels for g in queue.resource_groups for q in g.flavors):
                return f"flavor {name} takes only pod sets with a topology request"
        elif not flavor.levels:
            if pod_set.request.keys() & group.resources:
                return f"flavor {name} has no topology"
        elif missing := {wanted.level, wanted.slice_level} - {"", *flavor.levels}:
            return f"the topology of flavor {name} has no level {min(missing)}"
        for taint in flavor.node_taints:
            is_soft = taint.effect is TaintEffect.PREFER_NO_SCHEDULE
            if not is_soft and not any(t.tolerates(taint) for t in (*own.tolerations, *flavor.tolerations)):
                return f"taint {taint.key} of flavor {name} is not tolerated"
        labels = dict(flavor.node_labels)  # Kueue ignores the keys that the flavor does not set
        for key, value in own.node_selector:
            if labels.get(key, value) != value:
                return f"flavor {name} does not match nodeSelector {key}={value}"
        if not any(all(r.matches(labels) for r in term if r.key in labels) for term in own.affinity_terms or [()]):
            return f"flavor {name} does not match the required node affinity"
        return ""


def transformed(request: Mapping[str, int], rules: Sequence[Transformation], excluded: Set[str]) -> Mapping[str, int]:
    """Return a pod's request after ``resources.transformations``. Negative outputs offset only other outputs.

    The ``excluded`` resources can be inputs, but need no quota themselves.
    """
    result = {name: amount for name, amount in request.items() if name not in excluded}
    generated = defaultdict[str, Fraction](Fraction)
    for rule in (each for each in rules if each.input in request):
        factor = Fraction(request.get(rule.multiply_by, rule.multiplier_unit), rule.multiplier_unit or 1)
        for name, numerator, denominator in rule.outputs:
            generated[name] += request[rule.input] * factor * Fraction(numerator, denominator or 1)
        if rule.replaces:
            result.pop(rule.input, None)
    return result | {name: result.get(name, 0) + max(math.ceil(amount), 0) for name, amount in generated.items()}


def with_flavors(constraints: Constraints, pod_set: PodSet, flavors: Iterable[ResourceFlavor]) -> Constraints:
    """Return the constraints of a task group of ``pod_set`` once it has ``flavors``.

    Until then it carries the tolerations of all eligible flavors, so they are rebuilt from the pod set's own.
    """
    labels, tolerations = set(constraints.node_selector), list(pod_set.constraints.tolerations)
    for flavor in flavors:
        labels.update(flavor.node_labels)
        tolerations += flavor.tolerations
    return replace(constraints, node_selector=tuple(sorted(labels)), tolerations=tuple(dict.fromkeys(tolerations)))


def flavor_groups(pod_sets: Iterable[PodSet]) -> list[list[PodSet]]:
    """Return the pod sets in order, with those of one ``podSetGroupName`` together."""
    groups: dict[str | int, list[PodSet]] = {}
    for i, each in enumerate(pod_sets):
        groups.setdefault(each.topology.group if each.topology and each.topology.group else i, []).append(each)
    return list(groups.values())
