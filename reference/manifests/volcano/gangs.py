"""Turn Volcano's PodGroups into gangs.

``minMember`` counts the pods of all roles together. A partitioned task or a sub-group policy becomes a composite of
equal slices.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import (
    Application,
    Caveat,
    CompositeGroup,
    Effect,
    GangState,
    Reason,
)
from reference.cluster.neighbours import matches_all
from reference.cluster.settings.volcano import PendingPod, PodGroupStatus, pod_index
from reference.manifests.assembly.builder import ClusterBuilder
from reference.manifests.assembly.census import short_of_pods
from reference.manifests.assembly.gangs import Part, pod_count, split_by_shape
from reference.manifests.assembly.queue_tree import NamedQueues
from reference.manifests.assembly.slices import Slices, slice_part
from reference.manifests.core.neighbours import read_label_selector
from reference.manifests.core.objects import CORE, whole_number
from reference.manifests.core.pods import Pod, PodState
from reference.manifests.core.release_table import VOLCANO_GROUPS_WITHOUT_LABEL_KEYS
from reference.manifests.kubernetes.resource_quotas import is_over_quota
from reference.manifests.volcano import QUEUE_NAME
from reference.manifests.volcano.configuration import parse_bool
from reference.manifests.volcano.hypernodes import HyperNodes
from reference.manifests.volcano.pod_groups import TASK, PodGroup
from reference.manifests.volcano.queues import DEFAULT
from reference.parsing.document import Field

_PREEMPTABLE: Final = "volcano.sh/preemptable"
_PARTITIONS: Final = ("partitionPolicy", "partitionSize", "minPartitions")
_SUB_GROUPS: Final = ("spec.subGroupPolicy", "subGroupSize", "minSubGroups")
"""A policy that divides pods into equal slices, and its keys for their size and their minimum number."""


class VolcanoGangs:
    """Adds PodGroups to the cluster."""

    def __init__(self, builder: ClusterBuilder, queues: NamedQueues, hypernodes: HyperNodes) -> None:
        self._builder, self._queues, self._hypernodes, self._diagnostics = (
            builder,
            queues,
            hypernodes,
            builder.diagnostics,
        )
        self.statuses: list[PodGroupStatus] = []

    def add(self, group: PodGroup) -> None:
        """Add one PodGroup. Succeeded pods count towards its minimum, and terminating pods do not."""
        roles = _pods_by_role(group)
        minima = group.required_role_minima
        hold = group.hold
        for role, needed in minima.items():
            if (present := pod_count(roles.get(role, ()))) < needed:
                hold = hold or short_of_pods(present, needed, f"pods of {role}")
        parts, composites = self._parts(group, roles, minima, hold)
        header = Application(
            group.name,
            self._queues.resolve(group.queue),
            (),
            topology=self._hypernodes.constraint(group.topology, self._diagnostics),
            composites=tuple(composites),
            priority=group.priority,
            min_resources=group.min_resources,
        )
        status = self._builder.add(
            group.source,
            header,
            parts,
            group.pods,
            minimum=group.minimum,
            hold=hold or group.hold,
            holds_quota=group.phase in ("Inqueue", "Running", "Unknown"),
            finished=group.phase == "Completed" and not any(p.is_active and not p.is_template for p in group.pods),
            message=group.message,
            outlives_owner=group.outlives_owner,
        )
        running = self._builder.bound.running
        for pod in group.pods:
            if not _is_preemptable(pod) and pod.full_name in running:
                running[pod.full_name] = replace(running[pod.full_name], preemptable=False)
        if status.state is not GangState.FINISHED:  # a running gang needs its record once it loses a pod
            stored = _status(status.name, group, parts, composites)
            is_settled = status.state is GangState.RUNNING and group.phase == "Running"
            self.statuses.append(replace(stored, phase="") if is_settled else stored)
            self._note_namespace_queue(status.name, group)

    def _parts(
        self, group: PodGroup, roles: Mapping[str, list[Pod]], minima: Mapping[str, int], hold: Reason | None
    ) -> tuple[list[Part], list[CompositeGroup]]:
        """Divide the roles by the shape of their pods and, unless the gang is on hold, into slices."""
        parts: list[Part] = []
        composites: list[CompositeGroup] = []
        for role, own in roles.items():
            found = split_by_shape(role, own, minima.get(role, 0), self._builder.shapes)
            if len(found) > 1 and 0 < minima.get(role, 0) < pod_count(own):
                # Any pods of the role will do, so each shape needs only those that the others cannot supply.
                spare = pod_count(own) - minima[role]
                found = [replace(part, least=max(part.size - spare, 0)) for part in found]
                if len(roles) > 1 and any(pod.is_waiting for pod in own):
                    text = f"the pods of {role} differ, so only the policy volcano enforces all of its minTaskMember"
                    self._diagnostics.caveat(group.place, Caveat("role minimum", text, group.name, effects=Effect.NONE))
            if (policy := group.partitions.get(role)) and hold is None:
                _check_partitions(policy, own)
                found = self._sliced(policy, _PARTITIONS, found, composites, group)
            parts += found
        if hold is None:
            for policy in group.sub_groups:
                parts = self._with_sub_groups(policy, parts, composites, group)
        return parts, composites

    def _with_sub_groups(
        self, policy: Field, parts: list[Part], composites: list[CompositeGroup], group: PodGroup
    ) -> list[Part]:
        selector = read_label_selector(policy.get("labelSelector")) if policy.get("labelSelector") else ()
        chosen = [p for p in parts if any(matches_all(selector, pod.labels.raw) for pod in p.pods)]
        rest = [part for part in parts if part not in chosen]
        if not policy.get("matchLabelKeys"):
            self._note_missing_label_keys(policy, sum(part.size for part in chosen), group)
        return [*rest, *self._sliced(policy, _SUB_GROUPS, chosen, composites, group)]

    def _note_missing_label_keys(self, policy: Field, pods: int, group: PodGroup) -> None:
        """The model divides the pods by their number, but Volcano does so by the values of these labels."""
        if self._builder.release not in VOLCANO_GROUPS_WITHOUT_LABEL_KEYS:
            formed = f"no sub-group before release {VOLCANO_GROUPS_WITHOUT_LABEL_KEYS.first}"
        elif pods > whole_number(policy.get("subGroupSize"), 1, 1):
            formed = "a single sub-group of all its pods"
        else:
            return
        text = f"of a subGroupPolicy without matchLabelKeys, Volcano forms {formed}"
        effects = Effect.BLOCKS | Effect.ADMITS_IF_POSSIBLE
        self._diagnostics.caveat(policy, Caveat("spec.subGroupPolicy", text, group.name, effects=effects))

    def _note_namespace_queue(self, gang: str, group: PodGroup) -> None:
        namespace = self._builder.index.find(CORE, "Namespace", group.source.namespace)
        queue = namespace.annotations().raw.get(QUEUE_NAME, DEFAULT) if namespace else DEFAULT
        if group.queue == DEFAULT != queue and not group.phase:
            text = f"its namespace names queue {queue}, which applies only with the optional /podgroups/mutate webhook"
            self._diagnostics.caveat(group.place, Caveat(QUEUE_NAME, text, gang))

    def _sliced(
        self, policy: Field, keys: tuple[str, ...], parts: list[Part], composites: list[CompositeGroup], group: PodGroup
    ) -> list[Part]:
        """Divide the parts that a policy selects into slices, and add the group of those to ``composites``."""
        subject, size, fewest = keys[0], whole_number(policy.get(keys[1]), 1, 1), whole_number(policy.get(keys[2]), 0)
        pods = sum(part.size for part in parts)
        if pods < fewest * size:
            group.hold = group.hold or short_of_pods(pods, fewest * size, f"pods of {fewest} slices")
            return parts
        if len(parts) > 1 or pods % size:
            text = f"{subject} is not applied: its pods differ, or their number is not a multiple of {keys[1]}"
            self._diagnostics.caveat(policy, Caveat(subject, text, group.name))
            return parts
        if pods <= 1:
            return parts
        near = self._hypernodes.constraint(policy.get("networkTopology"), self._diagnostics)
        slices, composite = slice_part(parts[0], Slices(size, max(fewest, 1), near), self._diagnostics, policy)
        composites.append(composite)
        return slices


def _pods_by_role(group: PodGroup) -> dict[str, list[Pod]]:
    """Return the pods that count towards the minimum."""
    roles: dict[str, list[Pod]] = {}
    for pod in group.pods:
        if (pod.is_active and not pod.is_terminating) or pod.state is PodState.SUCCEEDED:
            has_roles = pod.workload is not None and (group.has_role(pod.role) or len(pod.workload.pod_sets) > 1)
            stated = pod.annotations.raw.get(TASK) or pod.labels.raw.get(TASK)
            role = pod.role if group.has_role(pod.role) else stated or (pod.role if has_roles else "")
            roles.setdefault(role or group.name.partition("/")[2], []).append(pod)
    return roles


def _check_partitions(policy: Field, pods: Sequence[Pod]) -> None:
    """Apply the validation of Volcano's webhook to a task without pods. In a running task, some may be missing."""
    count = whole_number(policy.need("totalPartitions", "the number of partitions"), 1, 1)
    size = whole_number(policy.need("partitionSize", "the number of pods in a partition"), 1, 1)
    if all(pod.is_template for pod in pods) and count * size != pod_count(pods):
        raise policy.invalid(f"{count} partitions of {size} pods do not add up to the {pod_count(pods)} replicas")
    if (fewest := policy.get("minPartitions")) is not None:
        fewest.integer(0, count, f"0 to totalPartitions ({count})")


def _is_preemptable(pod: Pod) -> bool:
    stated = pod.annotations.raw.get(_PREEMPTABLE) or pod.labels.raw.get(_PREEMPTABLE)
    inherits = pod.is_template and pod.workload is not None and pod.workload.source.group == "batch.volcano.sh"
    if inherits and (inherited := pod.annotation(_PREEMPTABLE) or pod.label(_PREEMPTABLE)):
        stated = inherited.string()
    return not stated or bool(parse_bool(stated))


def _is_protected(part: Part) -> bool:
    """Return whether the next pods of a part cannot be evicted. A replacement is like the pods that run."""
    if waiting := [pod for pod in part.pods if pod.is_waiting]:
        return not all(map(_is_preemptable, waiting))
    return bool(part.pods) and not any(map(_is_preemptable, part.pods))


def _status(name: str, group: PodGroup, parts: Sequence[Part], composites: Sequence[CompositeGroup]) -> PodGroupStatus:
    sliced = {child: each.name for each in composites for child in each.children}
    waiting = [(part.name, pod) for part in parts for pod in part.pods if pod.is_waiting]
    existing = sorted((pair for pair in waiting if not pair[1].is_template), key=lambda pair: _uid(pair[1]))
    owner = group.pods[0].workload if group.pods else None
    rules = owner.gang.volcano if owner and owner.gang else None
    is_delayed = rules.awaits_enqueue if rules else owner is not None and owner.source.group == "batch.volcano.sh"
    return PodGroupStatus(
        name,
        group.phase,
        tuple(sorted(group.role_minima.items())),
        tuple(sorted((part.name, _role(part, group, sliced.get(part.name, ""))) for part in parts)),
        tuple(PendingPod(part, pod_index(pod.name), pod.created or 0, pod.nominated_node) for part, pod in existing),
        tuple(sorted(part.name for part in parts if _is_protected(part))),
        is_delayed and all(pod.is_template for pod in group.pods),
        group.topology is not None,
        tuple((part.name, count) for part in parts if (count := pod_count(filter(is_over_quota, part.pods)))),
        has_no_minimum=group.minimum == 0,
    )


def _role(part: Part, group: PodGroup, whole: str) -> str:
    """``whole`` is the part that a slice was cut from."""
    if group.has_role(name := whole or part.role or part.name):
        return name
    return next((pod.annotations.raw.get(TASK) or pod.labels.raw.get(TASK, "") for pod in part.pods), "")


def _uid(pod: Pod) -> str:
    return pod.source.need("metadata", "metadata").optional("uid", Field.string, "") or pod.name
