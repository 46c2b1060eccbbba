"""Future gangs under Volcano."""

from collections.abc import Mapping
from dataclasses import replace

from gangproof.analysis.arrivals import Arrivals
from reference.cluster import Cluster
from reference.cluster.settings.volcano import VolcanoSettings


class VolcanoArrivals(Arrivals):
    """Each copy has a new PodGroup."""

    def with_settings(self, cluster: Cluster, models: Mapping[str, str]) -> Cluster:
        """Copy the roles of each PodGroup, but not its phase or its pods."""
        if (settings := cluster.settings.volcano) is None:
            return cluster
        known = {each.name: each for each in settings.pod_groups}
        groups = (replace(known[old], name=new, phase="", pending=()) for new, old in models.items() if old in known)
        return replace(cluster, settings=replace(cluster.settings, volcano=replace(settings, pod_groups=tuple(groups))))

    def may_starve(self) -> bool:
        """Under the proportion plugin, a queue's share shrinks as other queues ask for more."""
        settings = self.cluster.settings.volcano or VolcanoSettings()
        queues = {each.definition.queue for each in self.shapes.values()} | {pod.queue for pod in self.idle.running}
        return settings.plugin("proportion") is not None and len(queues) > 1
