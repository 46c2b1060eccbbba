"""Applies a ResourceQuota's limits on the number of objects, such as ``count/jobs.batch``."""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from reference.cluster import PODS, Reason, ReasonCode
from reference.manifests.core.amounts import amount_of
from reference.manifests.core.index import Index
from reference.manifests.core.objects import CORE, Object, is_stored, whole_number
from reference.manifests.core.pods import Pod
from reference.manifests.core.templates import section
from reference.manifests.workloads import Workload
from reference.manifests.workloads.cron import RUN_KINDS

_CHILDREN: Final = {
    "Deployment": {"replicasets.apps": 1},
    "LeaderWorkerSet": {"statefulsets.apps": 2},
    "MPIJob": {"jobs.batch": 1},
    "RayCronJob": {"jobs.batch": 1, "rayclusters.ray.io": 1},
    "RayJob": {"jobs.batch": 1, "rayclusters.ray.io": 1},
    "RayService": {"rayclusters.ray.io": 1},
}
"""What the controller of a kind may create for one workload."""
_DEPENDENTS: Final = ("services", "configmaps", "secrets")
_GROUPS: Final = ("podgroups", "workloads")


def refused_objects(index: Index, workloads: Sequence[Workload], pods: Sequence[Pod]) -> Iterator[tuple[int, Reason]]:
    """Yield the numbers of the new workloads that the API server refuses if they are applied in reading order."""
    limits = [(quota, key) for quota in index.of(CORE, "ResourceQuota") for key in _count_keys(quota)]
    new = {each.source.number for each in workloads if _is_new(each.source)} if limits else set()
    new -= {pod.workload.source.number for pod in pods if pod.workload} if new else set()
    if not new:
        return
    for quota, key in limits:
        objects = _counted(index, quota, key)
        if not (coming := [each for each in objects if each.number in new]):
            continue
        limit, used = _amount(quota, key), max(len(objects) - len(coming), _amount(quota, key, is_used=True))
        for each in coming[max(limit - used, 0) :]:
            text = f"ResourceQuota {quota.full_name} refuses the {each.kind}: {key} is at its limit of {limit}"
            hold = Reason(text, ReasonCode.REJECTED, name=quota.full_name, key=key, objects=used + len(coming))
            yield each.number, hold


def short_of_objects(index: Index, quota: Object, key: str, workloads: Mapping[str, Workload]) -> list[str]:
    """Return the gangs whose controllers may find no room in ``key`` for the objects that they have yet to create."""
    wanted = {gang: count for gang, each in workloads.items() if (count := _most_objects(each, _resource(key)))}
    if not wanted or _has_scope(quota):
        return []
    objects = _counted(index, quota, key)
    exist = Counter(owner for each in objects for owner in each.owners())
    lacking = {
        gang: count - exist[workloads[gang].source.kind, workloads[gang].source.name] for gang, count in wanted.items()
    }
    lacking = {gang: count for gang, count in lacking.items() if count > 0}
    used = max(len(objects), _amount(quota, key, is_used=True) + sum(map(_is_new, objects)))
    if not lacking or used + sum(lacking.values()) <= _amount(quota, key):
        return []
    rivals = {each.number for each in objects if _is_new(each)}  # a controller may take their room first
    return [gang for gang, each in workloads.items() if gang in lacking or each.source.number in rivals]


def _most_objects(workload: Workload, resource: str) -> int:
    """Return how many objects of a resource, such as ``jobs.batch``, the controllers of a workload may create."""
    if resource.partition(".")[0] in _GROUPS:
        return 1
    pods, count = sum(each.count for each in workload.pod_sets), 0
    for obj in (workload.source, *workload.embedded):
        count += _CHILDREN.get(obj.kind, {}).get(resource, 0)
        count += obj is not workload.source and resource == _plural(obj.group, obj.kind)
        count += obj.kind in RUN_KINDS and resource == _plural(obj.group, RUN_KINDS[obj.kind])
        if (obj.kind, resource) == ("JobSet", "jobs.batch"):
            count += sum(whole_number(each.get("replicas"), 1) for each in obj.spec.list_of("replicatedJobs"))
        elif (obj.kind, resource) == ("StatefulSet", "persistentvolumeclaims"):
            count += pods * len(obj.spec.list_of("volumeClaimTemplates"))
        elif resource in _DEPENDENTS and obj.group not in ("batch", "apps"):
            count += pods if (obj.group, resource) == ("kubeflow.org", "services") else 1
    return count


def _count_keys(quota: Object) -> list[str]:
    return (
        [] if _has_scope(quota) else [key for key in section(quota.spec, "hard").mapping() if key.startswith("count/")]
    )


def _has_scope(quota: Object) -> bool:
    """A quota with a scope counts only pods."""
    return bool(quota.spec.list_of("scopes") or section(quota.spec, "scopeSelector").list_of("matchExpressions"))


def _counted(index: Index, quota: Object, key: str) -> list[Object]:
    """Return the objects of the input that a key of the quota counts."""
    kinds = (kind for kind in index.kinds() if _plural(*kind) == _resource(key))
    return [each for kind in kinds for each in index.in_namespace(*kind, quota.namespace)]


def _amount(quota: Object, key: str, *, is_used: bool = False) -> int:
    stated = (section(quota.status, "used") if is_used else section(quota.spec, "hard")).get(key)
    return amount_of(stated, PODS) if stated else 0


def _resource(key: str) -> str:
    return key.removeprefix("count/")


def _plural(group: str, kind: str) -> str:
    return f"{kind.lower()}s.{group}".removesuffix(".")


def _is_new(obj: Object) -> bool:
    """Return whether an object shows no sign of having been in a cluster."""
    return not (is_stored(obj.field) or obj.created or obj.status.mapping())
