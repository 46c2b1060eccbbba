"""KubeRay's RayCluster."""

from __future__ import annotations

from collections.abc import Iterator

from reference.manifests.index import Index
from reference.manifests.objects import Object, whole_number
from reference.manifests.templates import pod_template
from reference.manifests.workloads.base import GangRequest, PodSet, Workload
from reference.parsing.document import Field


def cluster(obj: Object, index: Index) -> Iterator[Workload]:
    """Read the head and a pod set for each worker group. With autoscaling only ``minReplicas`` must run."""
    spec, selector = obj.spec, {"ray.io/cluster": obj.name}
    passed_on = {key: text for key, text in obj.labels().raw.items() if key.startswith("yunikorn.apache.org/")}

    def pod_set(name: str, group: Field, count: int, minimum: int | None) -> PodSet:
        role = {"ray.io/group": name}
        return PodSet(name, count, pod_template(group, passed_on | selector | role), minimum, role)

    elastic = spec.optional("enableInTreeAutoscaling", Field.boolean, False)
    pod_sets = [pod_set("headgroup", spec.need("headGroupSpec", "the head's group"), 1, None)]
    for group in spec.list_of("workerGroupSpecs"):
        name = group.need("groupName", "the group's name")
        if any(name.name() == each.name for each in pod_sets):
            raise name.error("each group once", f"the group {name.value!r} a second time")
        if not group.optional("suspend", Field.boolean, False):
            hosts, fewest = whole_number(group.get("numOfHosts"), 1, 1), whole_number(group.get("minReplicas"), 0)
            wanted = min(whole_number(group.get("replicas"), fewest), whole_number(group.get("maxReplicas"), 2**31))
            pod_sets.append(
                pod_set(name.name(), group, max(wanted, fewest) * hosts, fewest * hosts if elastic else None)
            )
    gang = GangRequest(priority_class=obj.labels().first("ray.io/priority-class-name"))
    yield Workload(
        obj, obj.name, tuple(pod_sets), gang, selector, suspended=spec.optional("suspend", Field.boolean, False)
    )
