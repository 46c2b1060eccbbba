"""What controllers do after a patch of a workload that has pods."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from gangproof.editing.edits import Edit, delete
from gangproof.editing.source import Source
from reference.cluster import Caveat, Effect
from reference.manifests.core.objects import Object
from reference.manifests.core.pods import Pod
from reference.manifests.kueue.management import QUEUE_NAME
from reference.manifests.workloads import ADAPTERS, Workload

_ANYTHING: Final = Effect.BLOCKS | Effect.ADMITS | Effect.EVICTS
_ROLLS_OUT: Final = ("Deployment", "LeaderWorkerSet", "RayService", "StatefulSet")
_GROWS: Final = ("Deployment", "ReplicaSet", "StatefulSet")
"""The reader adds the missing replicas of these."""


def follow_patches(before: Source, after: Source) -> tuple[list[Edit], list[Caveat]]:
    """Return the deletion of the objects that are sure to go, and a caveat for each workload that does more."""
    edits, caveats = list[Edit](), list[Caveat]()
    patched = {(each.group, each.kind, each.full_name): each for each in after.objects()}
    for old, pods in _live_workloads(before):
        new = patched.get((old.group, old.kind, old.full_name))
        if new is None or new.spec.value == old.spec.value:
            continue
        workloads = {each.name: each for each in ADAPTERS[new.group, new.kind](new, after.collection.index)}
        gone, doubt = _surplus(old, pods, workloads)
        edits += _deletion(before, old, gone, is_whole=len(gone) == len(pods))
        if doubt:
            text = f"the patch makes {old.kind} {old.full_name} {doubt}, which is not modelled"
            caveats.append(Caveat("patched workload", text, effects=_ANYTHING))
    return edits, caveats


def _live_workloads(source: Source) -> Iterator[tuple[Object, list[Pod]]]:
    found: dict[int, list[Pod]] = {}
    for pod in source.collection.pods:
        if pod.workload and pod.is_active and not pod.is_template and not pod.is_terminating:
            found.setdefault(pod.workload.source.number, []).append(pod)
    return ((pods[0].workload.source, pods) for pods in found.values() if pods[0].workload)


def _surplus(owner: Object, pods: Sequence[Pod], workloads: dict[str, Workload]) -> tuple[list[Pod], str]:
    """Return the pods that the controller deletes, and what else it does."""
    gone, doubt = list[Pod](), ""
    sets: dict[tuple[str, str], list[Pod]] = {}
    for pod in pods:
        sets.setdefault((pod.workload.name if pod.workload else "", pod.role), []).append(pod)
    for (name, role), own in sets.items():
        surplus, other = _resized(owner.kind, own, role, workloads.get(name))
        gone, doubt = [*gone, *surplus], other or doubt
    roles = {each.name for pod in pods if pod.workload for each in pod.workload.pod_sets}
    if any(each.name not in roles for workload in workloads.values() for each in workload.pod_sets):
        doubt = "add a group of pods"
    if gone and QUEUE_NAME in owner.labels():
        return [], "change its Workload in Kueue"
    return gone, doubt


def _resized(kind: str, pods: Sequence[Pod], role: str, now: Workload | None) -> tuple[list[Pod], str]:
    """Return the same for the pods of one role. ``now`` is their workload after the patch."""
    was = pods[0].workload
    old, new = (next((each for each in w.pod_sets if each.name == role), None) if w else None for w in (was, now))
    if was is None or old is None:
        return [], ""
    count = new.count if now and new and (was.suspended or not now.suspended) else 0
    if count < min(old.count, len(pods)):
        if count and kind != "StatefulSet":
            return [], "delete some of its pods"
        return sorted(pods, key=lambda pod: (len(pod.name), pod.name))[count:], ""
    if count > old.count and kind not in _GROWS:
        return [], "create more pods"
    return [], "replace its pods" if new and new.template.value != old.template.value and kind in _ROLLS_OUT else ""


def _deletion(source: Source, owner: Object, pods: Sequence[Pod], *, is_whole: bool) -> list[Edit]:
    """A pod takes along what it owns. Kubeflow's operators also delete the PodGroup of a suspended job."""
    objects = [each for pod in pods if (each := source.object_at(pod.source))]
    objects += [below for each in objects for below in source.dependents(each)]
    if pods and is_whole and owner.group == "kubeflow.org":
        objects += source.dependents(owner)
    return [delete(each.field) for each in {each.number: each for each in objects}.values()]
