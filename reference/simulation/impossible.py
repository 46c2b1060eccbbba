"""Finds the jobs that do not fit even on the idle nodes. It only counts pods and amounts, so it may miss some."""

from collections import Counter
from collections.abc import Mapping

from reference.cluster import PODS, Application, Cluster, Constraints, Resources, TaskGroup, TopologyConstraint, total
from reference.simulation.workload import Workload

_Domains = list[Counter[Resources]]
"""For each topology domain, how many of its nodes have each amount of room."""


def impossible_jobs(cluster: Cluster, workload: Workload, room: Mapping[str, Resources]) -> list[str]:
    """Return the names of those jobs. ``room`` is the most that each node can give them."""
    nodes = _Nodes(cluster, room)
    fits: dict[object, bool] = {}
    names = []
    for job in workload.jobs:
        gang = job.application
        if (key := (id(gang.task_groups), gang.topology, gang.composites)) not in fits:
            fits[key] = nodes.may_hold(gang)
        if not fits[key]:
            names.append(job.name)
    return names


class _Nodes:
    def __init__(self, cluster: Cluster, room: Mapping[str, Resources]) -> None:
        self._cluster = cluster
        self._room = room
        self._total = total(room.values())
        self._domains: dict[object, _Domains] = {}

    def may_hold(self, gang: Application) -> bool:
        if gang.composites:  # they may do without any one task group
            return True
        if not gang.placeholder_ask.without_pods().fits_in(self._total):
            return False
        return all(self._may_hold_group(group, gang.topology) for group in gang.task_groups if group.min_member)

    def _may_hold_group(self, group: TaskGroup, outer: tuple[TopologyConstraint, ...]) -> bool:
        required = next((each for each in (*group.topology, *outer) if each.required), None)
        if (key := (group.constraints, required)) not in self._domains:
            self._domains[key] = self._usable(*key)
        return any(
            sum(nodes * _pods_in(room, group) for room, nodes in domain.items()) >= group.min_member
            for domain in self._domains[key]
        )

    def _usable(self, constraints: Constraints, required: TopologyConstraint | None) -> _Domains:
        has_flavors = self._cluster.settings.kueue is not None  # a flavor may add tolerations
        domains: dict[object, Counter[Resources]] = {}
        for node in self._cluster.nodes:
            domain = required.domain(node.labels) if required else ()
            if domain is not None and (has_flavors or node.admits(constraints)):
                domains.setdefault(domain, Counter())[self._room[node.name]] += 1
        return list(domains.values())


def _pods_in(room: Resources, group: TaskGroup) -> int:
    request = group.pod_resource if PODS in room else group.pod_resource.without_pods()
    counts = (max(room.amount(name), 0) // amount for name, amount in request.items() if amount)
    return min(counts, default=group.min_member)
