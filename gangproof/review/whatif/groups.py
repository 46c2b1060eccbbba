"""How a controller updates its PodGroup after a patch of its workload."""

from gangproof.analysis.editing.edits import Edit, assign
from gangproof.analysis.editing.source import Source
from reference.manifests.core.objects import Object
from reference.manifests.core.templates import at
from reference.manifests.quantity import kubernetes_quantity
from reference.manifests.workloads import Workload
from reference.manifests.workloads.base import GangRequest


def pod_group_of(source: Source, workload: Workload) -> Object | None:
    """Return the PodGroup that a workload's own controller has created."""
    owner = workload.source
    groups = (each for each in source.dependents(owner) if each.kind == "PodGroup") if workload.gang else ()
    return next((each for each in groups if (owner.kind, owner.name) in each.owners()), None)


def follow_group(group: Object, was: Workload, now: Workload) -> tuple[list[Edit], str]:
    """Return the edits that give a PodGroup the new size of its workload, and what else the controller may do."""
    doubt = "change its PodGroup"
    if was.gang is None or now.gang is None or _settings(was.gang) != _settings(now.gang):
        return [], doubt
    minima = {each.name: each.required for each in now.pod_sets}
    minimum, resources = _minimum(now), now.gang.min_resources
    has_same_roles = minima == {each.name: each.required for each in was.pod_sets}
    if has_same_roles and (minimum, resources) == (_minimum(was), was.gang.min_resources):
        return [], ""
    if at(group.spec, "schedulingPolicy", "gang"):
        return [assign(group.spec, ("schedulingPolicy", "gang", "minCount"), minimum)], ""
    # KubeRay sizes the PodGroup of a RayJob only when it creates the cluster.
    if group.group != "scheduling.volcano.sh" or resources is None or was.source.kind == "RayJob":
        return [], doubt
    amounts = dict(kubernetes_quantity(*each) for each in resources.items())
    edits = [assign(group.spec, "minMember", minimum), assign(group.spec, "minResources", amounts)]
    return edits if now.gang.volcano else [*edits, assign(group.spec, "minTaskMember", minima)], ""


def _minimum(workload: Workload) -> int:
    stated = workload.gang.minimum if workload.gang else None
    return sum(each.required for each in workload.pod_sets) if stated is None else stated


def _settings(request: GangRequest) -> list[object]:
    queue = request.volcano.queue if request.volcano else request.queue
    return [each and each.value for each in (queue, request.priority_class, request.topology, request.disruption_mode)]
