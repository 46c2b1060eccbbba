"""Volcano's gangs: PodGroups, and the PodGroups that controllers will create for workloads.

``minMember`` counts the pods of all roles together. A partitioned task or a sub-group policy becomes a composite of
equal slices.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from reference.cluster import (
    Application,
    Caveat,
    CompositeGroup,
    Reason,
    ReasonCode,
    Resources,
    total,
)
from reference.manifests.amounts import kubernetes_resources
from reference.manifests.builder import ClusterBuilder, short_of_pods
from reference.manifests.gangs import Part, pod_count, split_by_shape, task_groups, workload_parts
from reference.manifests.objects import Object, whole_number
from reference.manifests.pods import Pod, PodState
from reference.manifests.queue_system import Groups, by_workload
from reference.manifests.queue_tree import NamedQueues
from reference.manifests.slices import Slices, slice_part
from reference.manifests.volcano.hypernodes import HyperNodes
from reference.manifests.volcano.queues import DEFAULT, GROUP
from reference.parsing.document import Field

GROUP_NAMES: Final = ("scheduling.k8s.io/group-name", "scheduling.volcano.sh/group-name")
TASK: Final = "volcano.sh/task-spec"
QUEUE_NAME: Final = "scheduling.volcano.sh/queue-name"
QUEUE_LABEL: Final = "volcano.sh/queue-name"
MIN_MEMBER: Final = "scheduling.volcano.sh/group-min-member"


@dataclass(slots=True)
class PodGroup:
    """A PodGroup that exists or will be created, with its pods."""

    source: Object | Pod
    name: str
    pods: list[Pod]
    minimum: int = 1
    queue: str = DEFAULT
    priority: int = 0
    role_minima: Mapping[str, int] = field(default_factory=dict)
    min_resources: Resources | None = None
    topology: Field | None = None
    sub_groups: Sequence[Field] = ()
    partitions: Mapping[str, Field] = field(default_factory=dict)
    phase: str = ""
    message: str = ""
    hold: Reason | None = None


def pod_groups(builder: ClusterBuilder, pods: Sequence[Pod]) -> list[PodGroup]:
    """Sort pods into PodGroups."""
    groups = Groups(builder.index.of(GROUP, "PodGroup"))
    members, rest = groups.sort(
        pods, lambda pod: named.string() if (named := pod.annotations.first(*GROUP_NAMES)) else None
    )
    found: list[PodGroup] = []
    for name, own in members.items():
        if name in groups.objects:
            with builder.isolated(groups.objects[name], name, own):
                found.append(_stored(groups.objects[name], own, builder))
        else:
            hold = Reason(f"PodGroup {name} is not in the input", ReasonCode.MISSING_OBJECT, name=name)
            found.append(replace(_implied(name, own, builder), hold=hold))
    for (namespace, _, name), own in by_workload(rest).items():
        with builder.isolated(own[0], f"{namespace}/{name}", own):
            found.append(_implied(f"{namespace}/{name}", own, builder))
    return found


def _stored(group: Object, pods: list[Pod], builder: ClusterBuilder) -> PodGroup:
    spec, workload = group.spec, pods[0].workload if pods else None
    if workload and (workload.gang is None or (workload.source.kind, workload.name) not in group.owners()):
        workload = None
    minima, condition = spec.get("minTaskMember"), group.condition("Unschedulable")
    partitions = _partitions(pods) if workload else {}
    return PodGroup(
        group,
        workload.full_name if workload else group.full_name,
        pods,
        whole_number(spec.get("minMember"), 1),
        spec.optional("queue", Field.string, "") or group.annotations().raw.get(QUEUE_NAME) or DEFAULT,
        builder.priorities.value(spec),
        {role: whole_number(count, 0) for role, count in minima.members()} if minima else {},
        spec.optional("minResources", kubernetes_resources, None),
        spec.get("networkTopology"),
        () if partitions else spec.list_of("subGroupPolicy"),
        partitions,
        group.status.optional("phase", Field.string, ""),
        condition.optional("message", Field.string, "") if condition else "",
    )


def _implied(name: str, pods: list[Pod], builder: ClusterBuilder) -> PodGroup:
    """Return the PodGroup that the workload's controller creates, or else Volcano's own PodGroup controller."""
    first, workload = pods[0], pods[0].workload
    request = workload.gang if workload else None
    queue = (request.queue if request else None) or first.annotation(QUEUE_NAME) or first.label(QUEUE_LABEL)
    group = PodGroup(workload.source if workload else first, name, pods, queue=(queue and queue.string()) or DEFAULT)
    if workload is None or (request is None and len(workload.pod_sets) == 1):
        stated = workload.source.annotations().raw.get(MIN_MEMBER, "") if workload else ""
        group.minimum = int(stated) if stated.isdecimal() and len(stated) < 10 else 1
        group.priority = builder.priorities.value(first.spec)
        group.min_resources = builder.shapes.of(first).request * group.minimum
        return group
    parts, group.minimum = workload_parts(pods, builder.shapes)
    group.role_minima = {each.name: each.count if each.minimum is None else each.minimum for each in workload.pod_sets}
    group.partitions = _partitions(pods)
    groups, _ = task_groups(parts, group.minimum)
    group.min_resources = total(each.min_resource * each.min_member for each in groups)
    group.priority = builder.priorities.default
    if request is not None:
        group.topology = request.topology
        if request.min_resources is not None:
            group.min_resources = request.min_resources
        if request.priority_class is not None:
            group.priority = builder.priorities.named(request.priority_class)
    return group


def _partitions(pods: Sequence[Pod]) -> dict[str, Field]:
    pod_sets = pods[0].workload.pod_sets if pods[0].workload else ()
    return {each.name: each.partition_policy for each in pod_sets if each.partition_policy}


class VolcanoGangs:
    """Adds PodGroups to the cluster."""

    def __init__(self, builder: ClusterBuilder, queues: NamedQueues, hypernodes: HyperNodes) -> None:
        self._builder, self._queues, self._hypernodes, self._notices = builder, queues, hypernodes, builder.notices

    def add(self, group: PodGroup) -> None:
        """Add one PodGroup. Succeeded pods count towards its minimum, and terminating pods do not."""
        roles: dict[str, list[Pod]] = {}
        for pod in group.pods:
            if (pod.is_active and not pod.is_terminating) or pod.state is PodState.SUCCEEDED:
                has_roles = pod.workload is not None and (
                    pod.role in group.role_minima or len(pod.workload.pod_sets) > 1
                )
                stated = pod.annotations.raw.get(TASK) or pod.labels.raw.get(TASK)
                role = pod.role if pod.role in group.role_minima else stated or (pod.role if has_roles else "")
                roles.setdefault(role or group.name.partition("/")[2], []).append(pod)
        minima, hold = group.role_minima, group.hold
        if group.minimum < sum(minima.values()):
            minima = {}  # Volcano then checks the total alone
        for role, needed in minima.items():
            if (present := pod_count(roles.get(role, ()))) < needed:
                hold = hold or short_of_pods(present, needed, f"pods of {role}")
        parts: list[Part] = []
        composites: list[CompositeGroup] = []
        for role, own in roles.items():
            found = split_by_shape(role, own, minima.get(role, 0), self._builder.shapes)
            if (policy := group.partitions.get(role)) and len(found) == 1 and found[0].size > 1 and hold is None:
                found, composite = slice_part(found[0], self._partition(policy, found[0].size), self._notices, policy)
                composites.append(composite)
            elif policy and len(found) > 1:
                text = f"the partitionPolicy of {role} is not modelled because its pods differ"
                self._notices.caveat(policy, Caveat("partitionPolicy", text, group.name))
            parts += found
        for policy in group.sub_groups if parts else ():
            parts, more = self._sub_groups(policy, parts, group.name)
            composites += more
        header = Application(
            group.name,
            self._queues.resolve(group.queue),
            (),
            topology=self._hypernodes.constraint(group.topology, self._notices),
            composites=tuple(composites),
            priority=group.priority,
            min_resources=group.min_resources,
        )
        self._builder.add(
            group.source,
            header,
            parts,
            group.pods,
            minimum=group.minimum,
            hold=hold,
            holds_quota=group.phase in ("Inqueue", "Running", "Unknown"),
            finished=group.phase == "Completed",
            message=group.message,
        )

    def _partition(self, field: Field, size: int) -> Slices:
        count = field.need("totalPartitions", "how many partitions").integer(1, 2**31 - 1)
        each = field.need("partitionSize", "the pods of a partition").integer(1, 2**31 - 1)
        if count * each != size:
            found = f"{count} partitions of {each} for {size} replicas"
            raise field.error("partitions that make up the replicas", found)
        fewest = field.get("minPartitions")
        least = count if fewest is None else fewest.integer(1, count, f"1 to {count}, the partitions")
        return Slices(each, least, self._hypernodes.constraint(field.get("networkTopology"), self._notices))

    def _sub_groups(self, policy: Field, parts: list[Part], gang: str) -> tuple[list[Part], list[CompositeGroup]]:
        """Sub-groups of equal size: only where all pods are alike can they be told from each other here."""
        size = policy.get("subGroupSize")
        near = self._hypernodes.constraint(policy.get("networkTopology"), self._notices)
        if size is None or len(parts) != 1 or parts[0].size % size.integer(1, 2**31 - 1):
            text = "a subGroupPolicy is dropped: its sub-groups are not equal parts of pods that are all alike"
            self._notices.caveat(policy, Caveat("spec.subGroupPolicy", text, gang))
            return parts, []
        each = size.integer(1, 2**31 - 1)
        count = parts[0].size // each
        fewest = policy.get("minSubGroups")
        least = 1 if fewest is None else fewest.integer(1, count, f"1 to {count}, the sub-groups")
        inner, composite = slice_part(parts[0], Slices(each, least, near), self._notices, policy)
        return list(inner), [composite]
