"""Turns a tree of groups below a CompositePodGroup into the task groups of one gang.

Suppose ``serve`` needs 2 of its children ``prefill`` and ``decode``. If both have enough pods, each becomes a task
group, and a `CompositeGroup` says that 2 of them must start. If ``decode`` has fewer pods than its minimum, it is left
out. ``serve`` is then short of children and on hold, so the pods of ``prefill`` wait too.

A `Part` is a number of pods with equal requests and rules, and becomes a task group. ``least`` is always a minimum, and
``near`` the topology domain that a group's pods must share. Groups are known by ``namespace/name``.
"""

from dataclasses import dataclass, field, replace
from typing import Final

from reference.cluster import (
    CompositeGroup,
    Reason,
)
from reference.errors import sample
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.census import short_of_pods
from reference.manifests.assembly.gangs import (
    Part,
    leaf_group,
    pod_count,
    replicas,
    split_by_shape,
)
from reference.manifests.core.objects import Object
from reference.manifests.core.pods import Pod
from reference.manifests.kubernetes.group_forest import GroupForest
from reference.manifests.kubernetes.group_holds import most_after_success
from reference.manifests.kubernetes.group_specs import (
    Group,
    least_of,
    topology_of,
)

MAX_SINGLE_PODS: Final = 256
"""The most pods of one PodGroup that get a task group each."""


@dataclass(slots=True)
class GangContents:
    """What has been collected for one gang."""

    parts: list[Part] = field(default_factory=list)
    composites: list[CompositeGroup] = field(default_factory=list)
    pods: list[Pod] = field(default_factory=list)
    hold: Reason | None = None
    """Why no scheduler considers its waiting pods."""
    descendants: list[Object] = field(default_factory=list)
    """The objects of all groups below its root."""


def composite_gang(root: str, forest: GroupForest, builder: ClusterBuilder) -> GangContents:
    """Return the gang of a top CompositePodGroup."""
    gang = GangContents()
    gang.hold = _descend(root, gang, forest, builder)
    if gang.hold:  # no child was kept, but the pods below the root still belong to the gang
        active = [pod for pod in gang.pods if pod.is_active]
        gang.parts = split_by_shape(forest.composites[root].name, active, None, builder.shapes)
    return gang


def _descend(name: str, gang: GangContents, forest: GroupForest, builder: ClusterBuilder) -> Reason | None:
    """Add a composite to ``gang``, with those children that have enough pods. Return a reason if they are too few."""
    composite = forest.composites[name]
    least = _least_children(composite)
    first_composite = len(gang.composites)
    first_part = len(gang.parts)
    complete: list[str] = []
    oldest_first = sorted(forest.children.get(name, ()), key=lambda child: (forest.source(child).created or 0, child))
    for child in oldest_first:
        gang.descendants.append(forest.source(child))
        if child in forest.groups:
            if _add_leaf(child, forest.groups[child], gang, builder):
                complete.append(forest.groups[child].name)
        elif _descend(child, gang, forest, builder) is None:
            complete.append(forest.composites[child].name)
    if len(complete) < least:
        # A composite that is not complete contributes nothing, so take back what its children have added.
        del gang.composites[first_composite:], gang.parts[first_part:]
        return _too_few_children(name, len(complete), least, forest)
    near = topology_of(composite.spec.get("schedulingConstraints"))
    gang.composites.insert(first_composite, CompositeGroup(composite.name, tuple(complete), least, near))
    return None


def _add_leaf(name: str, group: Group, gang: GangContents, builder: ClusterBuilder) -> bool:
    """Add a PodGroup to ``gang``, and return whether it has enough pods. If not, it gets no task group."""
    gang.pods += group.pods
    size = pod_count(group.members)
    if size < max(group.least, 1):
        builder.diagnostics.add(group.source.field, f"PodGroup {name}: {short_of_pods(size, group.least)}")
        return False
    parts, composites = leaf_group(group.name, group.members, group.least, group.near, builder.shapes)
    has_unequal_pods = bool(composites)
    if has_unequal_pods and group.least < size <= MAX_SINGLE_PODS:
        # Any ``least`` of its pods are enough, whichever they are. A minimum for each part cannot say that, so each pod
        # becomes a part of its own, below a composite that needs ``least`` of them.
        singles = [(part, replica) for part in parts for pod in part.pods for replica in replicas(pod)]
        parts = [
            replace(part, name=f"{group.name}/{number}", least=1, size=1, pods=(replica,))
            for number, (part, replica) in enumerate(singles)
        ]
        composites = [CompositeGroup(group.name, tuple(part.name for part in parts), group.least, group.near)]
    gang.parts += parts
    gang.composites += composites
    return True


def _too_few_children(name: str, complete: int, least: int, forest: GroupForest) -> Reason:
    """Return why a composite is short of groups, and whether those that are missing can still come."""
    short = short_of_pods(complete, least, "complete groups")
    children = forest.children.get(name, [])
    ended = [child for child in children if _has_ended(child, forest)]
    left = len(children) - len(ended)
    if not ended or left >= least:
        return short
    text = f"{short}, and {sample(ended, 3)} can no longer count: succeeded pods do not"
    return Reason(text, short.code, **short.details, limit=left)


def _has_ended(name: str, forest: GroupForest) -> bool:
    """Return whether a group has run, and its controllers will never again give it enough pods."""
    group = forest.groups.get(name)
    if group is not None:
        return most_after_success(group.pods, group.least) is not None
    # A composite has ended once more children have ended than it can spare.
    children = forest.children.get(name, [])
    spare_children = len(children) - _least_children(forest.composites[name])
    return 0 <= spare_children < sum(_has_ended(child, forest) for child in children)


def _least_children(composite: Object) -> int:
    return least_of(composite.spec.need("schedulingPolicy", "basic or gang"), "minGroupCount")
