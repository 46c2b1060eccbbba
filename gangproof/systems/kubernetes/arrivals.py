"""Future gangs under kube-scheduler."""

from __future__ import annotations

from gangproof.analysis.arrivals import Arrivals


class KubernetesArrivals(Arrivals):
    """Only a higher priority preempts."""

    def may_evict(self) -> bool:
        """Return whether the shapes and the work that stays have more than one priority."""
        gangs = [each.definition for each in self.shapes.values()]
        own = {gang.priority if g.priority is None else g.priority for gang in gangs for g in gang.task_groups}
        return len(own) > 1 or any(pod.priority < max(own) for pod in self.idle.running)
