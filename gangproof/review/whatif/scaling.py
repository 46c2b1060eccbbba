"""What controllers do after a patch of a workload that has pods or a PodGroup, or of a disruption budget."""

from collections.abc import Iterable, Sequence
from typing import Final

from gangproof.analysis.editing.edits import Edit, delete, remove
from gangproof.analysis.editing.source import Source
from gangproof.review.whatif.groups import follow_group, pod_group_of
from reference.cluster import Caveat, Effect
from reference.manifests import volcano
from reference.manifests.core.objects import BUDGET, Object, whole_number
from reference.manifests.core.pods import Pod
from reference.manifests.core.templates import text_at
from reference.manifests.kueue.management import QUEUE_NAME
from reference.manifests.workloads import ADAPTERS, Workload
from reference.parsing.document import Field

_ANYTHING: Final = Effect.BLOCKS | Effect.ADMITS | Effect.EVICTS
_ROLLS_OUT: Final = ("Deployment", "LeaderWorkerSet", "RayService", "StatefulSet")
_ROLLOUT_FIELDS: Final = ("strategy", "updateStrategy", "rolloutStrategy", "paused")
_GROWS: Final = ("Deployment", "ReplicaSet", "StatefulSet")
"""The reader adds the missing replicas of these."""
_BUDGET_FIELDS: Final = ("selector", "minAvailable", "maxUnavailable")
"""The status of a PodDisruptionBudget follows from these."""


def follow_patches(before: Source, after: Source, *, has_new_work: bool) -> tuple[list[Edit], list[Caveat]]:
    """Return what the controllers are sure to delete and update, and a caveat for each workload that does more.

    ``has_new_work`` says whether new workloads arrive with the patches.
    """
    edits, caveats = list[Edit](), list[Caveat]()
    objects = {(each.group, each.kind, each.full_name): each for each in after.objects()}

    def patched(old: Object) -> Object | None:
        new = objects.get((old.group, old.kind, old.full_name), old)
        return None if new.spec.value == old.spec.value else new

    for budget in before.collection.index.of(*BUDGET):
        if (new := patched(budget)) and any(new.spec.peek(key) != budget.spec.peek(key) for key in _BUDGET_FIELDS):
            edits.append(remove(new.field, "status"))  # the reader then counts the pods, as the controller would
    for was, pods in _workloads(before):
        old, group, doubt = was.source, pod_group_of(before, was), ""
        if new := patched(old):
            workloads = {each.name: each for each in ADAPTERS[new.group, new.kind](new, after.collection.index)}
            gone, doubt = _surplus(old, pods, workloads)
            if len(gone) < len(pods) and _may_change_rollout(old, new, pods):
                doubt = doubt or "change the course of its rollout"
            if group and (now := workloads.get(was.name)):
                updates, other = follow_group(group, was, now)
                edits, doubt = [*edits, *updates], doubt or other
                if old.kind == "RayJob" and group.group == volcano.GROUP and now.suspended and not was.suspended:
                    doubt = "keep the quota of its PodGroup under KubeRay 1.5 and 1.6"  # 1.4 gives it another owner
            edits += _deletion(before, old, gone, is_whole=len(gone) == len(pods))
            if has_new_work and group and old.kind == "RayCluster" and gone and len(gone) == len(pods):
                doubt = "race the new workloads for the quota of its empty PodGroup"
        elif group and patched(group):
            doubt = "set its PodGroup back"
        if doubt:
            text = f"the patch makes {old.kind} {old.full_name} {doubt}, which is not modelled"
            caveats.append(Caveat("patched workload", text, effects=_ANYTHING))
    return edits, caveats


def _workloads(source: Source) -> Iterable[tuple[Workload, list[Pod]]]:
    """Return the first workload of each object, with the live pods of the object."""
    found: dict[int, tuple[Workload, list[Pod]]] = {}
    for pod in source.collection.derived.pods:
        if pod.workload:
            _, pods = found.setdefault(pod.workload.source.number, (pod.workload, []))
            if pod.is_active and not pod.is_template and not pod.is_terminating:
                pods.append(pod)
    return found.values()


def _may_change_rollout(old: Object, new: Object, pods: Sequence[Pod]) -> bool:
    """A rollout that is paused, partitioned or refused may have no new pod yet. Only the status shows it then."""
    if old.group == "ray.io":  # its pods show no revision
        return old.spec.peek("upgradeStrategy") != new.spec.peek("upgradeStrategy")
    updated, total = (whole_number(old.status.get(key), 0) for key in ("updatedReplicas", "replicas"))
    # The API omits a count of 0. Earlier snapshots omit every count, but they have no strategy either.
    is_counted = updated > 0 or any(each.spec.mapping().get(key) for each in (old, new) for key in _ROLLOUT_FIELDS)
    return old.kind in _ROLLS_OUT and (
        (is_counted and updated < total) or any(pod.troubles.is_rolling_out for pod in pods)
    )


def _surplus(owner: Object, pods: Sequence[Pod], workloads: dict[str, Workload]) -> tuple[list[Pod], str]:
    """Return the pods that the controller deletes, and what else it does."""
    gone, doubt = list[Pod](), ""
    sets: dict[tuple[str, str], list[Pod]] = {}
    for pod in pods:
        sets.setdefault((pod.workload.name if pod.workload else "", pod.role), []).append(pod)
    for (name, role), own in sets.items():
        surplus, other = _resized(owner, own, role, workloads.get(name))
        gone, doubt = [*gone, *surplus], other or doubt
    roles = {each.name for pod in pods if pod.workload for each in pod.workload.pod_sets}
    if pods and any(each.name not in roles for workload in workloads.values() for each in workload.pod_sets):
        doubt = "add a group of pods"
    if gone and QUEUE_NAME in owner.labels():
        return [], "change its Workload in Kueue"
    return gone, doubt


def _resized(owner: Object, pods: Sequence[Pod], role: str, now: Workload | None) -> tuple[list[Pod], str]:
    """Return the same for the pods of one role. ``now`` is their workload after the patch."""
    was, kind = pods[0].workload, owner.kind
    old, new = (next((each for each in w.pod_sets if each.name == role), None) if w else None for w in (was, now))
    if was is None or old is None or was.finished or text_at(owner.status, "jobDeploymentStatus") == "Waiting":
        return [], ""  # neither a finished job nor a RayJob that awaits its user acts on a patch
    count = new.count if now and new and (was.suspended or not now.suspended) else 0
    if count < min(old.count, len(pods)):
        if not ((now and now.suspended) or _is_known(owner, pods, count)):
            return [], "delete some of its pods"
        return sorted(pods, key=lambda pod: (len(pod.name), pod.name))[count:], ""
    if count > old.count and kind not in _GROWS:
        return [], "create more pods"
    rolls_out = kind in _ROLLS_OUT or text_at(owner.spec, "upgradeStrategy", "type") == "Recreate"
    return [], "replace its pods" if new and new.template.value != old.template.value and rolls_out else ""


def _is_known(owner: Object, pods: Sequence[Pod], count: int) -> bool:
    """Return whether the last pods of a role go if it is scaled down to ``count``, or others that are like them."""
    if owner.kind in ("RayJob", "RayService") or owner.spec.optional("enableInTreeAutoscaling", Field.boolean, False):
        return False  # the patch does not reach the RayCluster, or the autoscaler names the pods
    if owner.kind == "RayCluster":
        return not count or len({pod.node for pod in pods}) == 1
    return not count or owner.kind == "StatefulSet" or owner.group in ("kubeflow.org", "batch.volcano.sh")


def _deletion(source: Source, owner: Object, pods: Sequence[Pod], *, is_whole: bool) -> list[Edit]:
    """A pod takes along what it owns. The PodGroup of a suspended Kubeflow job is deleted, and a RayJob's emptied."""
    objects = [each for pod in pods if (each := source.object_at(pod.source))]
    objects += [below for each in objects for below in source.dependents(each)]
    if pods and is_whole and (owner.group == "kubeflow.org" or owner.kind == "RayJob"):
        objects += source.dependents(owner)
    elif pods and is_whole and owner.group == "apps":  # Volcano deletes the PodGroup of a set without replicas
        objects += [each for each in source.dependents(owner) if each.group == volcano.GROUP]
    return [delete(each.field) for each in {each.number: each for each in objects}.values()]
