"""Reads the gangs of kube-scheduler: PodGroups of Kubernetes (scheduling.k8s.io) or of the coscheduling plugin.

A PodGroup with ``minCount: 4`` and six pods is a gang that starts once four have nodes. The steps are these:

1. `GroupForest` reads the groups. A CompositePodGroup is a gang of groups, so they form trees.
2. Each pod joins the group that it names.
3. Each tree becomes one gang. Most trees are a lone PodGroup, and ``composites`` walks the others.
4. `UngroupedPods` makes gangs of the remaining pods.
5. kube-scheduler's profile, and what `GroupSettings` has collected on the way, become the ``KubernetesSettings``.

Gangs go to the ``builder``, with their pods sorted into *parts* of equal requests and rules. A *hold* is the reason why
no scheduler considers a gang's waiting pods. Groups are known by ``namespace/name``.
"""

from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass, replace

from reference.cluster import (
    Application,
    Reason,
    TopologyConstraint,
)
from reference.cluster.settings.kubernetes import (
    KubernetesSettings,
    Profile,
)
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.gangs import (
    split_by_shape,
    startup_deadlock,
)
from reference.manifests.core.objects import Object
from reference.manifests.core.pods import DEFAULT_SCHEDULER, Pod
from reference.manifests.field_caveats import object_caveats
from reference.manifests.kubernetes.composites import GangContents, composite_gang
from reference.manifests.kubernetes.configuration import modelled_scheduler, read_profiles
from reference.manifests.kubernetes.gang_plugins import GangPlugins
from reference.manifests.kubernetes.group_forest import GroupForest
from reference.manifests.kubernetes.group_holds import left_behind, mismatch, missing
from reference.manifests.kubernetes.group_settings import GroupSettings
from reference.manifests.kubernetes.group_specs import (
    has_own_priority,
)
from reference.manifests.kubernetes.hierarchies import invalid_hierarchy
from reference.manifests.kubernetes.resource_quotas import within_quotas
from reference.manifests.kubernetes.ungrouped import UngroupedPods
from reference.parsing.document import Field


def read_gangs(
    builder: ClusterBuilder, pods: Sequence[Pod], queue_of: Callable[[str], str], claimed: Collection[Pod] = ()
) -> set[str]:
    """Add kube-scheduler's gangs and settings to ``builder``. Return the names of its configured profiles.

    ``queue_of`` gives a namespace's queue. The groups of ``claimed`` pods are skipped, because Kueue has read them.
    """
    plugins = GangPlugins(builder)
    with_quota_holds = within_quotas(builder, pods)
    forest = GroupForest(builder)
    settings = GroupSettings()
    groups = _GroupReader(builder=builder, queue_of=queue_of, forest=forest, plugins=plugins, settings=settings)
    groups.skip_groups_of(claimed)
    ungrouped = groups.assign(with_quota_holds)
    groups.add_trees()
    UngroupedPods(builder=builder, queue_of=queue_of, forest=forest, plugins=plugins, settings=settings).add(ungrouped)
    return _add_settings(builder, settings, [*pods, *claimed])


def _add_settings(builder: ClusterBuilder, of_groups: GroupSettings, pods: Sequence[Pod]) -> set[str]:
    """Only one profile is modelled, that of most waiting pods. Return the names of all that are configured."""
    profile, names = read_profiles(builder, pods)
    scheduler = modelled_scheduler(pods)
    others = (pod for pod in builder.pods if pod.is_bound and (pod.scheduler or DEFAULT_SCHEDULER) != scheduler)
    settings = KubernetesSettings(
        profile=profile or Profile(),
        is_configured=profile is not None,
        disruption_units=tuple(of_groups.units),
        waiting=tuple(of_groups.waiting),
        disruption_groups=tuple(of_groups.disrupted),
        placed_by_others=frozenset(pod.full_name for pod in others),
    )
    builder.setup.settings = replace(builder.setup.settings, kubernetes=settings)
    return names


@dataclass(frozen=True, slots=True, kw_only=True)
class _GroupReader:
    builder: ClusterBuilder
    queue_of: Callable[[str], str]
    forest: GroupForest
    plugins: GangPlugins
    """Tells whether the scheduler profile of a group's pods has the plugin that enforces the group."""
    settings: GroupSettings

    def skip_groups_of(self, claimed: Iterable[Pod]) -> None:
        """Remove the groups of these pods from the forest. A missing plugin is still reported for them."""
        members, _ = self.forest.stored.sort(claimed, self.forest.group_of)
        for name, pods in members.items():
            if pods:
                self.forest.groups.pop(name, None)
                self.plugins.report(pods)

    def assign(self, pods: Sequence[Pod]) -> list[Pod]:
        """Give each group its pods, and return the pods that are in none."""
        groups = self.forest.groups
        # No controller moves a pod that exists into a group, so such a pod must name one.
        members, ungrouped = self.forest.stored.sort(pods, self.forest.group_of, adopts_pods=False)
        for name, of_group in members.items():
            if not self.plugins.keeps_gang(name, of_group):  # nothing enforces the group, so they are plain pods
                groups.pop(name, None)
                ungrouped += of_group
            elif name in groups:
                groups[name].pods = of_group
            elif of_group:
                self._add_missing_group(name, of_group)
        return ungrouped

    def add_trees(self) -> None:
        """Add a gang for each tree. ``isolated`` reports an unreadable live gang, and lets the others be read."""
        for name, hold in self.forest.roots().items():
            with self.builder.isolated(self.forest.source(name), name):
                if name not in self.forest.groups:
                    self._add_composite(name, hold)
                elif not self.forest.is_only_a_template(name):
                    self._add_lone_group(name, hold)

    def _add_missing_group(self, name: str, pods: list[Pod]) -> None:
        """Pods wait for as long as the PodGroup that they name does not exist."""
        parts = split_by_shape("pods", [pod for pod in pods if pod.is_active], least=None, shapes=self.builder.shapes)
        self._add(name, pods[0], None, GangContents(parts=parts, pods=pods, hold=missing("PodGroup", name)))

    def _add_lone_group(self, name: str, hold: Reason | None) -> None:
        group = self.forest.groups[name]
        # Any of its pods count towards the group's minimum, so no part has a minimum of its own.
        parts = split_by_shape(group.name, group.members, least=0, shapes=self.builder.shapes)
        self.settings.find_units(self.forest, name, parts, name)
        # It may never reach its minimum: too few pods are left to run, or some are created only after it has started.
        hold = hold or left_behind(group.pods, group.least) or startup_deadlock(group.pods, group.least)
        gang = GangContents(parts=parts, pods=group.pods, hold=hold)
        self._add(name, group.source, group.spec, gang, minimum=group.least, topology=group.near)

    def _add_composite(self, name: str, hold: Reason | None) -> None:
        root = self.forest.composites[name]
        gang = composite_gang(name, self.forest, self.builder)
        gang.hold = hold or invalid_hierarchy(name, self.forest, self.builder.priorities) or gang.hold
        self.settings.find_units(self.forest, name, gang.parts, name)
        self._add(name, root, root.spec, gang)

    def _add(
        self,
        name: str,
        source: Object | Pod,
        spec: Field | None,
        gang: GangContents,
        *,
        minimum: int | None = None,
        topology: tuple[TopologyConstraint, ...] = (),
    ) -> None:
        """Pass a gang to the builder. ``spec`` states its priority, and is None if its PodGroup is missing."""
        priorities = self.builder.priorities
        hold = gang.hold
        # A group that states no priority takes that of its first pod. From Kubernetes 1.37 it never does, and its pods
        # must match its own.
        priority = priorities.value(spec, *(pod.spec for pod in gang.pods[:1]))
        if isinstance(source, Object) and has_own_priority(source):
            priority = priorities.value(spec)
            hold = hold or mismatch(priority, gang.pods, priorities)
        queue = self.queue_of(source.namespace)
        header = Application(name, queue, (), topology=topology, composites=tuple(gang.composites), priority=priority)
        if spec is not None and spec.optional("preemptionPolicy", Field.string, "") == "Never":
            header = replace(header, can_preempt=False)
        status = self.builder.add(
            source, header, gang.parts, gang.pods, minimum=minimum, hold=hold, counts_succeeded=False
        )
        self.settings.note_order(status.name, gang.parts)
        if any(pod.is_waiting for pod in gang.pods):
            # The builder looks for fields that are not modelled only in ``source``, and not in the groups below it.
            for descendant in gang.descendants:
                for caveat in object_caveats(descendant):
                    self.builder.diagnostics.caveat(descendant.field, replace(caveat, gang=status.name))
