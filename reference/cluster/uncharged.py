"""Compares Kueue's books with the pods. Kueue charges a Workload's admission, whatever its pods request later."""

from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from reference.cluster.amounts import resource_name, show
from reference.cluster.cluster import Cluster, RunningPod
from reference.cluster.flavor_quota import FlavorResource, usage_of
from reference.cluster.flavors import Flavors
from reference.cluster.settings.kueue import Workload


@dataclass(frozen=True, slots=True)
class Uncharged:
    """The bound pods of a Workload hold more of one quota than it was admitted with."""

    workload: Workload
    key: FlavorResource
    held: int
    admitted: int

    def __str__(self) -> str:
        _, resource = self.key
        return (
            f"the pods of {self.workload.name} hold {resource_name(resource)} {show(resource, self.held)}, "
            f"but Kueue has admitted only {show(resource, self.admitted)}"
        )


def uncharged_usage(cluster: Cluster) -> Iterator[Uncharged]:
    """Yield each quota of which pods hold more than their admission. Terminating pods do not count."""
    if (settings := cluster.settings.kueue) is None:
        return
    flavors = Flavors(settings)
    bound = cluster.pods_by_gang()
    for workload in settings.workloads:
        if workload.admission and not workload.is_evicted and workload.queue in flavors.queues:
            admitted = usage_of(workload.admission)
            for key, held in sorted(_held(workload, bound.get(workload.name, ()), flavors).items()):
                if held > admitted[key]:
                    yield Uncharged(workload, key, held, admitted[key])


def _held(workload: Workload, pods: Iterable[RunningPod], flavors: Flavors) -> Counter[FlavorResource]:
    queue = flavors.queues[workload.queue]
    pod_sets = {group: pod_set.name for pod_set in workload.pod_sets for group in pod_set.task_groups}
    assignments = {assignment.name: assignment for assignment in workload.admission}
    held: Counter[FlavorResource] = Counter()
    alike = Counter((pod.task_group, pod.resources) for pod in pods if not pod.is_terminating)
    for (task_group, request), count in alike.items():
        assigned = dict(assignments.get(pod_sets.get(task_group, ""), workload.admission[0]).flavors)
        charged = flavors.charged(queue, request.without_pods())
        for group in (group for group in queue.resource_groups if group.flavors):
            # A resource that the admission lacks has the flavor of the others in its group.
            usual = next((assigned[name] for name in group.resources if name in assigned), group.flavors[0].flavor)
            for resource in charged.keys() & group.resources:
                held[assigned.get(resource, usual), resource] += charged[resource] * count
    return held
