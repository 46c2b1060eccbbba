"""Future gangs under Kueue."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cached_property

from gangproof.analysis.arrivals import Arrivals
from reference.cluster import Application, Cluster, GangStatus, Node, TaskGroup
from reference.cluster.settings.kueue import KueueSettings, Workload
from reference.dynamics.workloads import launchers


class KueueArrivals(Arrivals):
    """An admitted Workload has all its quota, so only the nodes can stop its pods."""

    reserves_whole_gangs = True

    @property
    def is_counted(self) -> bool:  # type: ignore[override]
        """The count has neither topologies nor partial admission, and gives each pod one flavor."""
        settings = self._settings
        is_partial = any(s.min_count < s.count for each in settings.workloads for s in each.pod_sets)
        is_split = any(len(each.resource_groups) > 1 for each in settings.queues)
        return not (is_partial or is_split or any(each.levels for each in settings.flavors))

    @property
    def _settings(self) -> KueueSettings:
        return self.cluster.settings.kueue or KueueSettings()

    @cached_property
    def _workloads(self) -> dict[str, Workload]:
        return {each.name: each for each in self._settings.workloads}

    def as_submitted(self, gang: GangStatus) -> Application:
        """Take back the labels and tolerations of the flavors."""
        own = self._workloads.get(gang.name)
        rules = {name: each.constraints for each in own.pod_sets for name in each.task_groups} if own else {}
        groups = (replace(g, constraints=rules.get(g.name, g.constraints)) for g in gang.definition.task_groups)
        return replace(gang.definition, task_groups=tuple(groups))

    def with_settings(self, cluster: Cluster, models: Mapping[str, str]) -> Cluster:
        """Give each copy a Workload without quota."""
        staying = [self._workloads[each.name] for each in self.idle.statuses if each.name in self._workloads]
        copies = (
            replace(self._workloads[old], name=new, admission=(), reserved_at=0, is_evicted=False, uid="")
            for new, old in models.items()
            if old in self._workloads
        )
        settings = replace(self._settings, workloads=(*staying, *copies))
        return replace(cluster, settings=replace(cluster.settings, kueue=settings))

    def admits_one_at_a_time(self) -> bool:
        """With equal pod priorities, a Workload that was ready does not lose pods to a later one."""
        ready, own = self._settings.pods_ready, [self._workloads.get(name) for name in self.shapes]
        priorities = {each.pod_priority for workload in own if workload for each in workload.pod_sets}
        if any(map(launchers, self.shapes.values())):  # a job can be ready before its late pods exist
            return False
        return bool(ready and ready.block_admission) and all(own) and len(priorities) == 1

    def node_sets(self, gang: Application, group: TaskGroup) -> Iterator[Sequence[Node]]:
        """Yield the nodes of each flavor of the gang's queue."""
        rules = next(
            g.constraints for g in self.as_submitted(self.shapes[gang.name]).task_groups if g.name == group.name
        )
        specs = (each for each in self._settings.queues if each.name == gang.queue)
        names = [quota.flavor for spec in specs for each in spec.resource_groups for quota in each.flavors]
        flavors, own = {each.name: each for each in self._settings.flavors}, dict(rules.node_selector)
        for flavor in [flavors.get(name) for name in names] or [None]:
            labels, tolerations = (flavor.node_labels, flavor.tolerations) if flavor else ((), ())
            if all(own.get(key, value) == value for key, value in labels):
                placed = replace(
                    rules, node_selector=(*rules.node_selector, *labels), tolerations=(*rules.tolerations, *tolerations)
                )
                yield [node for node in self.idle.nodes if node.admits(placed)]
