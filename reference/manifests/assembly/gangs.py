"""Turns the pods of a gang into task groups. All queue systems share these steps."""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from operator import attrgetter
from typing import Final

from reference.cluster import (
    Application,
    Caveat,
    CompositeGroup,
    Effect,
    Reason,
    ReasonCode,
    TaskGroup,
    Topology,
    TopologyConstraint,
)
from reference.cluster.job_labels import REPLICATED_JOB
from reference.cluster.status import required_pods
from reference.manifests.core.pods import Pod
from reference.manifests.core.shape import Shape
from reference.manifests.core.shapes import Shapes
from reference.manifests.diagnostics import Diagnostics
from reference.manifests.workloads.base import PodSet, Workload
from reference.parsing.document import Field

WEIGHT: Final = "gangproof.dev/weight"
"""Annotation: the value of admitting the gang, a whole number of at least 1."""
MAX_WEIGHT: Final = 10**9
MAX_REPLICAS: Final = 200_000
"""The most pods of one template that become a gang each. Kubernetes supports 150,000 pods in a whole cluster."""
_count_of: Final = attrgetter("count")


@dataclass(slots=True, unsafe_hash=True)
class Part:
    """``size`` identical pods of a gang, of which ``least`` must run."""

    name: str
    least: int
    size: int
    shape: Shape
    topology: tuple[TopologyConstraint, ...] = ()
    pods: tuple[Pod, ...] = ()
    """The pods that count as its members. Those that are bound or have succeeded need no node."""
    role: str = ""


def replicas(pod: Pod) -> list[Pod]:
    """Return the single pods that a template stands for."""
    if pod.count > MAX_REPLICAS:
        raise pod.source.invalid(f"{pod.count:,} replicas exceed the limit of {MAX_REPLICAS:,}")
    return [pod] if pod.count == 1 else [replace(pod, name=f"{pod.name}-{i}", count=1) for i in range(pod.count)]


def pod_count(pods: Iterable[Pod]) -> int:
    """Count pods, including those that templates stand for."""
    return sum(map(_count_of, pods))


def split_by_shape(name: str, pods: Sequence[Pod], least: int | None, shapes: Shapes) -> list[Part]:
    """Return one part for each shape and stage among ``pods``. ``least`` of them must run, or all if it is None.

    The minimum is charged first to pods that are placed, and last to pods that are on hold.
    """
    classes: dict[tuple[int, bool, str], list[Pod]] = {}
    for pod in pods:
        stage = (
            pod.labels.raw.get(REPLICATED_JOB, "")
            if pod.workload and pod.workload.controller.creation.has_stages
            else ""
        )
        classes.setdefault((id(shapes.key(pod)), pod.hold is not None, stage), []).append(pod)
    members = list(classes.values())
    minima, size = [0] * len(members), pod_count(pods)
    left = size if least is None else least
    if len(members) == 1:
        return [Part(name, min(left, size), size, shapes.common(pods), pods=tuple(pods))]
    ranked = ((pod.is_waiting, pod.hold is not None, i, pod.count) for i, own in enumerate(members) for pod in own)
    for *_, i, count in sorted(ranked):
        minima[i] += min(left, count)
        left -= min(left, count)
    return [
        Part(f"{name}-{i}", minima[i], pod_count(own), shapes.common(own), pods=tuple(own), role=name)
        for i, own in enumerate(members)
    ]


def leaf_group(
    name: str, pods: Sequence[Pod], least: int, near: tuple[TopologyConstraint, ...], shapes: Shapes
) -> tuple[list[Part], list[CompositeGroup]]:
    """Return a leaf of a tree of groups: one part called ``name``, or a composite of that name if its pods differ."""
    parts = split_by_shape(name, pods, least, shapes)
    if len(parts) == 1:
        return [replace(parts[0], topology=near)], []
    return parts, [CompositeGroup(name, tuple(part.name for part in parts), len(parts), near)]


def workload_parts(pods: Sequence[Pod], shapes: Shapes, *, may_shrink: bool = False) -> tuple[list[Part], int]:
    """Return the parts of the one workload that ``pods`` belong to, and how many of its pods must run.

    With ``may_shrink``, an elastic training job needs only its ``minReplicas``. Its PodGroup would ask for all.
    """
    workload = pods[0].workload
    assert workload is not None
    minima = {each.name: each.required for each in workload.pod_sets}
    if may_shrink and workload.source.group == "kubeflow.org":
        for each in workload.pod_sets:
            if each.elastic_minimum is not None:
                minima[each.name] = min(each.required, each.elastic_minimum)
    roles: dict[str, list[Pod]] = {name: [] for name in minima}
    for pod in pods:
        if pod.is_active:
            roles.setdefault(pod.role or workload.name, []).append(pod)
    parts = [part for name, own in roles.items() for part in split_by_shape(name, own, minima.get(name, 0), shapes)]
    stated = workload.gang.minimum if workload.gang else None
    if stated is None:
        return parts, sum(minima.values())
    return [replace(part, least=0) for part in parts] if stated < sum(minima.values()) else parts, stated


def startup_deadlock(pods: Sequence[Pod], minimum: int, role_minima: Mapping[str, int] | None = None) -> Reason | None:
    """Return a reason if a gang needs pods that its controller creates only after the gang has started.

    ``role_minima`` are the minima of single roles that the scheduler requires beside the total.
    """
    workload = pods[0].workload if pods else None
    if workload is None or not all(pod.is_waiting and pod.workload is workload for pod in pods):
        return None
    if any(each.completed and each.count for each in workload.pod_sets):
        return None
    existing = [pod for pod in pods if not pod.is_template]
    roles = {pod.role for pod in pods}
    role_minima = role_minima or {}
    own = [each for each in workload.pod_sets if each.name in roles or each.name in role_minima]
    size = sum(each.count for each in own)
    if any(each.in_order for each in own) and len(existing) <= 1 < minimum <= size:
        text = f"it needs {minimum} pods to start, but podManagementPolicy OrderedReady creates one at a time"
        return Reason(text, ReasonCode.SHORT_OF_PODS, needed=minimum, available=1, limit=1)
    late = _waiting_for_own(workload, own)
    early = size - sum(each.count for each in own if each.name in late)
    if not early or minimum > size or any(pod.role in late for pod in existing):
        return None
    required = [name for name in late if role_minima.get(name)]
    # A total below the sum of the roles' minima switches those off.
    limit = min(early, sum(role_minima.values()) - 1) if required else early
    if early < minimum:
        text = (
            f"it needs {minimum} pods to start{_default_note(workload, minimum)}, "
            f"but {', '.join(late)} is created only after the first {early} have started"
        )
    elif required:
        task = next(each for each in own if each.name == required[0])
        is_default = task.minimum is None and role_minima[task.name] == task.count
        share = (
            f"all pods of {task.name} (the default)"
            if is_default
            else f"{role_minima[task.name]} of the pods of {task.name}"
        )
        text = (
            f"it needs {share} to start, but those are created only after others have started. "
            f"The minimum of each task applies because the total of {minimum}"
            f"{_default_note(workload, minimum)} is not below their sum"
        )
    else:
        return None
    return Reason(text, ReasonCode.SHORT_OF_PODS, needed=minimum, available=early, limit=limit)


def unset_minimum(workload: Workload | None, minimum: int) -> str:
    """Return the field that the user has left out, if this minimum is its default."""
    if workload is None or workload.gang is None:
        return ""
    stated = workload.gang.minimum
    own = sum(each.required for each in workload.pod_sets) if stated is None else stated
    return workload.gang.default_for if own == minimum else ""


def _default_note(workload: Workload, minimum: int) -> str:
    unset = unset_minimum(workload, minimum)
    return f" (the default, as {unset} is not set)" if unset else ""


def _waiting_for_own(workload: Workload, pod_sets: Sequence[PodSet]) -> list[str]:
    """Return those of a gang's pod sets that are created only after others of them have started."""
    if not workload.controller.creation.depends_on:
        return [each.name for each in pod_sets if each.starts_late]
    own, later = {each.selector[REPLICATED_JOB] for each in pod_sets}, set[str]()
    for each in workload.controller.creation.depends_on:  # a job can depend only on earlier ones
        if each.earlier in own or each.earlier in later:
            later.add(each.job)
    return [each.name for each in pod_sets if each.selector[REPLICATED_JOB] in later]


def task_groups(
    parts: Iterable[Part], total: int | None = None, composites: Sequence[CompositeGroup] = ()
) -> tuple[tuple[TaskGroup, ...], int | None]:
    """Return the task groups and the gang's own minimum, in their simplest equivalent form.

    ``total`` is how many pods must run, by default the sum of the parts' minima. Empty parts are dropped. If every pod
    must run, no group is elastic.
    """
    kept = [part for part in parts if part.size]
    if composites:
        rigid = tuple(TaskGroup(part.name, part.least, part.shape.request) for part in kept)
        needed = required_pods(Application("", "", rigid, composites=tuple(composites)))
        total = None if total is None or total <= needed else min(total, sum(part.size for part in kept))
    elif total is not None and total >= sum(part.size for part in kept):
        kept, total = [replace(part, least=part.size) for part in kept], None
    elif total is not None and len(kept) == 1:
        kept, total = [replace(kept[0], least=max(kept[0].least, total))], None
    elif total is not None and total <= sum(part.least for part in kept):
        total = None
    groups = tuple(
        TaskGroup(
            part.name,
            part.least,
            part.shape.request,
            part.shape.constraints,
            None if part.least == part.size else part.size,
            part.topology,
            part.shape.neighbours,
            part.role,
        )
        for part in kept
    )
    return groups, total


def levels_down_to(label: Field, topology: Topology | None, missing: str, diagnostics: Diagnostics) -> tuple[str, ...]:
    """Return the levels down to ``label``. Without a topology, use the label alone, with the caveat ``missing``."""
    name = label.name("a node label")
    if topology is None:
        diagnostics.caveat(
            label,
            Caveat(f"Topology {name}", f"{missing}: each value of {name} counts as one domain", effects=Effect.ASSUMES),
        )
        return (name,)
    if name not in topology.levels:
        raise label.error(f"a level of the Topology {topology.name!r} ({', '.join(topology.levels)})")
    return topology.down_to(name)


def weight_of(stated: Iterable[Field | None]) -> int:
    """Read a gang's weight from its annotations, which must agree. The default is 1."""
    weights = [weight for weight in stated if weight]
    for weight in weights:
        text = weight.string()
        if not re.fullmatch(r"[1-9][0-9]{0,9}", text) or int(text) > MAX_WEIGHT:
            raise weight.error(f"a whole number from 1 to {MAX_WEIGHT}")
        if text != weights[0].string():
            raise weight.invalid(f"weight {text} conflicts with weight {weights[0].value} at {weights[0].location}")
    return int(weights[0].string()) if weights else 1
