"""Collects what the model of kube-scheduler needs to know about gangs, beyond their task groups.

- The pods below a group with ``disruptionMode: all`` are preempted together.
- The waiting pods of a gang are tried oldest first, each on its nominated node if preemption has cleared one.

A `Part` is a number of identical pods of a gang, and has the name of their task group.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field

from reference.cluster.settings.kubernetes import (
    DisruptionGroup,
    DisruptionUnit,
    WaitingPods,
)
from reference.manifests.assembly.gangs import (
    Part,
)
from reference.manifests.core.pods import Pod
from reference.manifests.kubernetes.group_forest import GroupForest
from reference.manifests.kubernetes.group_specs import (
    is_disrupted_whole,
)


@dataclass(slots=True)
class GroupSettings:
    """These lists become part of ``KubernetesSettings``."""

    units: list[DisruptionUnit] = field(default_factory=list)
    """The bound pods that are preempted together."""
    disrupted: list[DisruptionGroup] = field(default_factory=list)
    """The task groups that are preempted together, whether or not their pods are bound."""
    waiting: list[WaitingPods] = field(default_factory=list)

    def find_units(self, forest: GroupForest, gang: str, parts: Sequence[Part], name: str) -> None:
        """Record the highest groups with ``disruptionMode: all``, from the group ``name`` of ``gang`` downwards."""
        is_composite = name not in forest.groups
        if is_disrupted_whole(forest.source(name).spec.get("disruptionMode")):
            below = forest.pods_below(name)
            names = {pod.full_name for pod in below}
            within = [part for part in parts if name == gang or any(pod.full_name in names for pod in part.pods)]
            self.add_unit(gang, within, below, is_composite=is_composite)
        elif is_composite:
            for child in forest.children.get(name, ()):
                self.find_units(forest, gang, parts, child)

    def add_unit(self, gang: str, parts: Sequence[Part], pods: Sequence[Pod], *, is_composite: bool) -> None:
        """Record that these parts of a gang, with these pods, are preempted together."""
        self.disrupted.append(DisruptionGroup(gang, tuple(part.name for part in parts), is_composite))
        bound = tuple(pod.full_name for pod in pods if pod.is_bound)
        if bound:
            self.units.append(DisruptionUnit(bound, is_composite))

    def note_order(self, gang: str, parts: Sequence[Part]) -> None:
        """Record a gang's waiting pods by age, if they are in different parts or one has a nominated node."""
        part_of = {pod: part.name for part in parts for pod in part.pods if pod.is_waiting and not pod.is_template}
        oldest_first = sorted(part_of, key=lambda pod: (pod.created or 0, pod.number))
        order = tuple((part_of[pod], pod.nominated_node) for pod in oldest_first)
        if len(set(order)) > 1 or any(node for _, node in order):
            self.waiting.append(WaitingPods(gang, order))
