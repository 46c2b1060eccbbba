"""Random workloads of copies of a cluster's waiting gangs, for rankings and allocation curves."""

import itertools
import random
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence, Set
from dataclasses import replace

from gangproof.runtime.errors import UsageError
from reference.cluster import Application, Cluster, Settings
from reference.cluster.neighbours import NAMESPACE, InterPodConstraints, PodAffinityTerm, Selector, SpreadConstraint
from reference.cluster.settings.kueue import Workload

_Label = tuple[str, str]


def draw_shapes(sizes: Mapping[str, int], room: int, chance: random.Random) -> Iterator[str]:
    """Draw names until the size of the next would exceed ``room``."""
    names = list(sizes)
    while sizes[name := chance.choice(names)] <= room:
        yield name
        room -= sizes[name]


def at_most(limit: int, shapes: Iterator[str]) -> list[str]:
    """Return the shapes of a draw. Raises UsageError if there are more than ``limit``."""
    drawn = list(itertools.islice(shapes, limit + 1))
    if len(drawn) > limit:
        raise UsageError(f"the gangs ask for so little that a workload needs more than {limit:,} of them")
    return drawn


class Shapes:
    """Copies the waiting gangs of ``cluster``, each with its queue, its PodGroup and its Workload."""

    def __init__(self, cluster: Cluster, weights: Mapping[str, int]) -> None:
        self.cluster = cluster
        self._weights = weights
        self._gangs = {gang.name: gang for gang in cluster.applications}
        self._job_labels = _job_labels(cluster)

    def workload(self, shape_of: Mapping[str, str]) -> Cluster:
        """Return the cluster in which these gangs wait, in this order. One with its shape's name is the original."""
        gangs = []
        for position, (name, shape) in enumerate(shape_of.items()):
            gang = replace(self._gangs[shape], name=name, weight=self._weights[shape], submitted=position, created=0)
            gangs.append(gang if name == shape else _as_new_job(gang, self._job_labels[shape]))
        return replace(self.cluster, applications=tuple(gangs), settings=self._settings(shape_of))

    def _settings(self, shape_of: Mapping[str, str]) -> Settings:
        settings = self.cluster.settings
        absent = self._gangs.keys() - shape_of.keys() - {status.name for status in self.cluster.statuses}
        copies = [(name, shape) for name, shape in shape_of.items() if name != shape]
        if settings.kueue:
            workloads = {workload.name: workload for workload in settings.kueue.workloads}
            for name, shape in copies:
                if shape in workloads:
                    workloads[name] = replace(as_submitted(workloads[shape], self._gangs[shape]), name=name)
            present = tuple(workload for name, workload in workloads.items() if name not in absent)
            settings = replace(settings, kueue=replace(settings.kueue, workloads=present))
        if settings.volcano:
            groups = {group.name: group for group in settings.volcano.pod_groups}
            for name, shape in copies:
                if shape in groups:
                    groups[name] = replace(groups[shape], name=name, phase="", pending=(), uncreated=())
            pod_groups = tuple(group for name, group in groups.items() if name not in absent)
            settings = replace(settings, volcano=replace(settings.volcano, pod_groups=pod_groups))
        return settings


def as_submitted(workload: Workload, gang: Application) -> Workload:
    """Return a Workload without its history. The pods of an admitted one select their flavor, so it asks for that."""
    injected = {group.name: group.constraints for group in gang.task_groups} if workload.admission else {}
    pod_sets = []
    for pod_set in workload.pod_sets:
        constraints = next((injected[name] for name in pod_set.task_groups if name in injected), pod_set.constraints)
        pod_sets.append(replace(pod_set, constraints=constraints))
    return Workload(workload.name, workload.queue, tuple(pod_sets))


def _job_labels(cluster: Cluster) -> dict[str, set[_Label]]:
    """Return the labels by which each gang's rules find its own pods, and which mean nothing to other pods.

    Suppose that the pods of a job avoid nodes with ``job-name=train``. A copy needs another value there, or it would
    also avoid the other copies. The copy of a single pod is one more replica, and keeps its labels.
    """
    users = Counter[_Label]()
    for pod in (*cluster.running, *cluster.foreign):
        users.update({*pod.neighbours.labels, *_selected_labels(pod.neighbours)})
    own: dict[str, set[_Label]] = {}
    for gang in cluster.applications:
        carried = {label for group in gang.task_groups for label in group.neighbours.labels}
        selected = {label for group in gang.task_groups for label in _selected_labels(group.neighbours)}
        users.update(carried | selected)
        own[gang.name] = carried & selected if gang.members > 1 else set()
    return {name: {label for label in labels if users[label] == 1} for name, labels in own.items()}


def _selected_labels(pod: InterPodConstraints) -> Iterator[_Label]:
    rules: Sequence[PodAffinityTerm | SpreadConstraint]
    rules = (
        *pod.affinity,
        *pod.anti_affinity,
        *pod.spread,
        *pod.preferred_spread,
        *(term for _, term in pod.preferred),
    )
    for selector in (pod.default_spread, *(rule.selector for rule in rules)):
        for requirement in selector:
            if requirement.key != NAMESPACE:
                yield from ((requirement.key, value) for value in requirement.values)


def _as_new_job(gang: Application, job_labels: Set[_Label]) -> Application:
    """Give the ``job_labels`` new values, on the pods and in their rules."""

    def value_of(key: str, value: str) -> str:
        return f"{value}-copy-{gang.submitted}" if (key, value) in job_labels else value

    def selector_of(selector: Selector) -> Selector:
        return tuple(
            replace(requirement, values=tuple(value_of(requirement.key, value) for value in requirement.values))
            for requirement in selector
        )

    def rule_of[Rule: (PodAffinityTerm, SpreadConstraint)](rule: Rule) -> Rule:
        return replace(rule, selector=selector_of(rule.selector))

    def relabelled(pod: InterPodConstraints) -> InterPodConstraints:
        return replace(
            pod,
            labels=tuple((key, value_of(key, value)) for key, value in pod.labels),
            affinity=tuple(map(rule_of, pod.affinity)),
            anti_affinity=tuple(map(rule_of, pod.anti_affinity)),
            spread=tuple(map(rule_of, pod.spread)),
            preferred=tuple((weight, rule_of(term)) for weight, term in pod.preferred),
            preferred_spread=tuple(map(rule_of, pod.preferred_spread)),
            default_spread=selector_of(pod.default_spread),
        )

    if not job_labels:
        return gang
    groups = (replace(group, neighbours=relabelled(group.neighbours)) for group in gang.task_groups)
    return replace(gang, task_groups=tuple(groups))
