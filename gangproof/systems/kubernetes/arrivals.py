"""Future gangs under kube-scheduler."""

from collections.abc import Mapping
from dataclasses import replace

from gangproof.analysis.arrivals import Arrivals
from reference.cluster import Cluster


class KubernetesArrivals(Arrivals):
    """Only a higher priority preempts."""

    def with_settings(self, cluster: Cluster, models: Mapping[str, str]) -> Cluster:
        """Copy the disruptionMode of each group."""
        if (settings := cluster.settings.kubernetes) is None:
            return cluster
        known = settings.disruption_groups
        groups = (replace(each, gang=new) for new, old in models.items() for each in known if each.gang == old)
        settings = replace(settings, disruption_groups=(*known, *groups))
        return replace(cluster, settings=replace(cluster.settings, kubernetes=settings))

    def may_evict(self) -> bool:
        """Return whether the shapes and the work that stays have more than one priority."""
        gangs = [each.definition for each in self.shapes.values()]
        own = {gang.priority if g.priority is None else g.priority for gang in gangs for g in gang.task_groups}
        return len(own) > 1 or any(pod.priority < max(own) for pod in self.idle.running)
