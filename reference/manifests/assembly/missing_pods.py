"""The pods that a workload's controller has yet to create."""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from reference.cluster import Caveat, Effect
from reference.cluster.controller import Needs
from reference.cluster.loss_rules import RESTARTS, PodLoss
from reference.manifests.core.admission import admitted, rejection
from reference.manifests.core.index import Index
from reference.manifests.core.lifetimes import LASTING, container_failure, lifetime_when_healthy
from reference.manifests.core.objects import CORE, texts, whole_number
from reference.manifests.core.pod_reading import template_pod
from reference.manifests.core.pods import DEFAULT_SCHEDULER, TEMPLATE_HASH, Pod, PodState
from reference.manifests.core.templates import merged, patched, text_at
from reference.manifests.volcano import MIN_MEMBER, QUEUE_NAME
from reference.manifests.workloads import PodSet, Workload

# Operators and admission controllers add these labels or annotations to all pods of a workload.
_GROUP_KEYS: Final[tuple[str, ...]] = (
    "applicationId", "pod-group-name", "queue", "scheduling.k8s.io/group-name", "scheduling.x-k8s.io/pod-group",
    "spark-app-selector", "yunikorn.apache.org/app-id", "yunikorn.apache.org/queue", "yunikorn.apache.org/user.info",
)  # fmt: skip
_MISSING_PODS: Final = Caveat(
    "replicas", "some workloads have fewer pods than replicas, and only the existing pods count", effects=Effect.ASSUMES
)
_KEEP_POD_NAMES: Final = ("LeaderWorkerSet", "StatefulSet")
"""These replace a pod only once it is gone."""


def missing_pods(workload: Workload, pods: Sequence[Pod], index: Index) -> Iterator[Pod]:
    """Yield a template pod for each pod set that has no existing pods, or whose other pods are to come."""
    source = workload.source
    if pods and _has_all_pods(workload, pods):
        return
    present = _present(workload, pods)
    if "" in present or (pods and workload.finished) or source.metadata.get("deletionTimestamp"):
        return
    if not pods and any(source.status.mapping().get(key) for key in ("active", "readyReplicas", "running")):
        text = f"{source.kind} {source.full_name} reports running pods that are not in the input: they count as waiting"
        workload = replace(workload, caveats=(*workload.caveats, Caveat("status", text, effects=Effect.ASSUMES)))
    for pod_set in workload.pod_sets:
        if pod_set.completed and not workload.finished:
            continue
        if present and pod_set.starts_late and not _is_to_come(workload, pod_set, pods):
            yield from _refused_late_pods(workload, pod_set, pods, index)
        elif pod := _of_pod_set(workload, pod_set, pods, present, index):
            yield pod


def _has_all_pods(workload: Workload, pods: Sequence[Pod]) -> bool:
    roles = [pod.role for pod in pods if pod.is_active and not pod.is_terminating]
    return all(0 < max(each.count, each.required) <= roles.count(each.name) for each in workload.pod_sets)


def _present(workload: Workload, pods: Sequence[Pod]) -> Counter[str]:
    """Count, by role, the pods that the controller will not replace."""
    kept = (pod for pod in pods if pod.state is not PodState.FAILED or workload.leaves_failed_pods)
    return Counter(pod.role for pod in kept if not pod.is_terminating)


def _of_pod_set(
    workload: Workload, pod_set: PodSet, pods: Sequence[Pod], present: Counter[str], index: Index
) -> Pod | None:
    """Return the template of the pods that one pod set is still to get."""
    missing, own = pod_set.count - present[pod_set.name], [pod for pod in pods if pod.role == pod_set.name]
    if missing > 0 and _awaits_lost_pod(workload, own):
        own[0].troubles = replace(own[0].troubles, missing_replicas=missing)
        return None
    reaction = _reaction_to_loss(workload, pod_set, own) if present and own and missing > 0 else None
    if reaction in (PodLoss.REPLACE, *RESTARTS):
        return _replacement(own, missing)
    # The next pods of an ordered StatefulSet follow as soon as the waiting one is ready.
    if not (pod_set.in_order and any(pod.is_waiting for pod in pods)):
        if 0 < missing < pod_set.count:
            return _of_partial_set(workload, pod_set, pods, missing, index)
        if present and own:
            _mark_missing_peers(workload, pod_set, pods)
    if missing <= 0 or (reaction and not present[pod_set.name]):
        return None
    return _template(workload, pod_set, missing, index, pods if present else ())


def _of_partial_set(workload: Workload, pod_set: PodSet, pods: Sequence[Pod], missing: int, index: Index) -> Pod | None:
    """Return the template for a pod set that has some of its pods, if the input explains why it lacks the others."""
    source, own = workload.source, [pod for pod in pods if pod.role == pod_set.name]
    newest = max(own, key=lambda each: (each.is_bound, each.created or 0, each.number))
    if source.group == "apps" and not _is_stalled(workload, pod_set, own):
        pod = _template(workload, pod_set, missing, index, pods)
        return replace(pod, future=replace(pod.future, follows=newest))
    may_stay = lifetime_when_healthy(newest) in LASTING
    newest.troubles = replace(newest.troubles, missing_replicas=missing if may_stay else 0)
    _mark_missing_peers(workload, pod_set, pods)
    text = (
        f"{source.kind} {workload.full_name} has {pod_set.count - missing} of the {pod_set.count} pods "
        f"of {pod_set.name}: the others are not counted"
    )
    index.diagnostics.add(source.field, text, "fewer pods than replicas")
    index.diagnostics.caveats[_MISSING_PODS] = None
    if not _may_be_refused(workload, pod_set, index):
        return None
    pod = _template(workload, pod_set, missing, index, ())
    pod.future = replace(pod.future, is_overdue=True)
    return pod


def _awaits_lost_pod(workload: Workload, pods: Sequence[Pod]) -> bool:
    return workload.source.kind in _KEEP_POD_NAMES and any(
        pod.is_terminating and pod.troubles.is_on_lost_node for pod in pods
    )


def _mark_missing_peers(workload: Workload, pod_set: PodSet, pods: Sequence[Pod]) -> None:
    if _lacks_needed_pods(workload, pod_set, pods):
        for pod in pods:
            pod.troubles = replace(pod.troubles, has_missing_peer=True)


def _template(workload: Workload, pod_set: PodSet, count: int, index: Index, earlier: Sequence[Pod]) -> Pod:
    namespace = workload.source.namespace
    pod = template_pod(workload, pod_set, admitted(pod_set.template, namespace, index))
    pod.count = count
    if earlier:
        _follow(pod, earlier)
    if pod.is_waiting:
        pod.hold = rejection(pod.spec, namespace, index) or pod.hold
    return pod


def _is_stalled(workload: Workload, pod_set: PodSet, pods: Sequence[Pod]) -> bool:
    """Return whether the controller of a service may be unable to create its next pod."""
    created, ready = (whole_number(workload.source.status.get(key), 0) for key in ("replicas", "readyReplicas"))
    is_blocked = pod_set.in_order and (
        ready < created or any(container_failure(pod) or pod.troubles.is_on_lost_node for pod in pods)
    )
    known = sum(pod.state is not PodState.LOST for pod in pods)
    is_partial = max(len(pods), created) > known
    return is_blocked or is_partial or workload.source.has_condition("ReplicaFailure")


def _reaction_to_loss(workload: Workload, pod_set: PodSet, pods: Sequence[Pod]) -> PodLoss | None:
    """Return what follows if the input shows that some of a set's pods have been lost. A Job first backs off."""
    lost = sum((pod.is_terminating and pod.is_bound) or pod.state is PodState.FAILED for pod in pods)
    if not (lost or workload.failed) or workload.suspended or pod_set.may_have_ended:
        return None
    # A failure that the status counts has not failed the workload.
    return workload.controller.losses.reaction([pod_set.name], max(lost - workload.failed, 0))[0]


def _lacks_needed_pods(workload: Workload, pod_set: PodSet, pods: Sequence[Pod]) -> bool:
    alive = [pod.role for pod in pods if pod.state is not PodState.FAILED and not pod.is_terminating]
    minimum = workload.gang.minimum if workload.gang and workload.controller.may_need is not Needs.ALL_PODS else None
    is_short = alive.count(pod_set.name) < pod_set.required and (minimum is None or len(alive) < minimum)
    return is_short and not pod_set.may_have_ended


def _replacement(pods: Sequence[Pod], count: int) -> Pod:
    """Return new pods like the newest of these, which shows what operators and webhooks add to the template."""
    last = max(pods, key=lambda each: (not each.is_waiting, each.created or 0, each.number))
    spec = patched(last.spec, nodeName=None)
    source, name = patched(last.source, spec=spec.value, status=None), f"{last.name}-replacement"
    new = replace(last, source=source, spec=spec, name=name, state=PodState.WAITING, node="", is_terminating=False)
    return replace(new, is_template=True, count=count, future=replace(last.future, has_predecessor=True))


def _is_to_come(workload: Workload, late: PodSet, pods: Sequence[Pod]) -> bool:
    """Return whether a late pod set must be added to a workload's pods. YuniKorn's placeholders stand in for it."""
    peers = (pod for pod in pods if _shares_group(workload, late.name, pod))
    if any(pod.role == late.name or "yunikorn.apache.org/task-groups" in pod.annotations for pod in peers):
        return False
    return not late.may_have_ended or all(pod.is_waiting for pod in pods)


def _follow(pod: Pod, earlier: Sequence[Pod]) -> None:
    """Make a template the newest pod of its workload, in the scheduler and the group that the others were given."""
    last = max(earlier, key=lambda each: (each.created or 0, each.number))
    pod.created, pod.number = last.created, last.number
    if pod.workload and not _shares_group(pod.workload, pod.role, last):
        return
    pod.scheduler = last.scheduler or pod.scheduler
    pod.future = replace(pod.future, has_predecessor=bool(last.scheduler))
    marks = {"labels": last.labels.raw, "annotations": last.annotations.raw}
    shared = {kind: {key: own[key] for key in _GROUP_KEYS if key in own} for kind, own in marks.items()}
    if TEMPLATE_HASH in pod.labels and TEMPLATE_HASH in last.labels:  # it joins the newest ReplicaSet
        shared["labels"][TEMPLATE_HASH] = last.labels.raw[TEMPLATE_HASH]
    metadata = merged(pod.source, {"metadata": shared}).get("metadata")
    pod.labels, pod.annotations = texts(metadata, "labels"), texts(metadata, "annotations")


def _shares_group(workload: Workload, role: str, pod: Pod) -> bool:
    """Return whether a late pod set joins the scheduler and the group of a pod. A JobSet's may name its own."""
    own = (each for each in workload.pod_sets if each.name in (role, pod.role))
    return not workload.controller.creation.depends_on or len({*map(_group_of, own)}) < 2


def _group_of(pod_set: PodSet) -> tuple[str, ...]:
    if MIN_MEMBER in texts(pod_set.owner_metadata, "annotations"):
        return (pod_set.name,)
    template = pod_set.template
    queue = text_at(template, "metadata", "annotations", QUEUE_NAME)
    marks = (text_at(template, "metadata", kind, key) for kind in ("labels", "annotations") for key in _GROUP_KEYS)
    return text_at(template, "spec", "schedulerName") or DEFAULT_SCHEDULER, queue, *marks


def _may_be_refused(workload: Workload, pod_set: PodSet, index: Index) -> bool:
    """Return whether a ResourceQuota could be why the pod set lacks pods."""
    is_due = not (pod_set.in_order or pod_set.starts_late or workload.suspended)
    return is_due and bool(index.in_namespace(CORE, "ResourceQuota", workload.source.namespace))


def _refused_late_pods(workload: Workload, late: PodSet, pods: Sequence[Pod], index: Index) -> Iterator[Pod]:
    """Yield the rest of a late pod set that its controller has begun to create, if a ResourceQuota could refuse it."""
    own = [pod for pod in pods if pod.role == late.name]
    if not 0 < len(own) < late.count or late.may_have_ended or not all(pod.is_active for pod in own):
        return
    has_placeholders = any("yunikorn.apache.org/task-groups" in pod.annotations for pod in pods)
    if not has_placeholders and _may_be_refused(workload, replace(late, starts_late=False), index):
        overdue = _template(workload, late, late.count - len(own), index, own)
        yield replace(overdue, future=replace(overdue.future, is_overdue=True))
