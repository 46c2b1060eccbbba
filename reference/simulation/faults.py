"""Random failures of pods and nodes, drawn from named streams of the seed."""

import random

from reference.simulation.chance import exponential_ms, stream
from reference.simulation.jobs import TrackedJob
from reference.simulation.settings import Settings


class Faults:
    """Poisson failures. There are none if the settings give no mean time between failures."""

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._nodes: dict[str, random.Random] = {}

    def first_failure(self, job: TrackedJob, now: int) -> tuple[int, int] | None:
        """Return the time and number of the first starting pod to fail, or None if all finish first.

        The draws depend only on the job and attempt, so they are the same under every policy.
        """
        mean = self._settings.pod_mtbf_ms
        if mean is None:
            return None
        draw = stream(self._settings.seed, "pods", job.name, job.epoch)
        found: list[tuple[int, int]] = []
        for group, duration in zip(job.rest.application.task_groups, job.rest.durations, strict=True):
            members = (pod for pod in job.pods.values() if pod.task_group == group.name and not pod.placeholder)
            for pod in members:
                after = exponential_ms(draw, mean)
                if after < duration:
                    found.append((now + after, pod.number))
        return min(found, default=None)

    def late_failure(self, job: TrackedJob, group: str, now: int) -> int | None:
        """Return when a pod that has just joined a running ``group`` fails, or None if the group ends first."""
        mean = self._settings.pod_mtbf_ms
        if mean is None:
            return None
        draw = stream(self._settings.seed, "late pods", job.name, job.epoch, group, job.bound[group])
        time = now + exponential_ms(draw, mean)
        return time if time < job.ends[group] else None

    def node_breaks(self, node: str, now: int) -> int | None:
        """Return when a node that arrives now fails, or None."""
        mean = self._settings.node_mtbf_ms
        if mean is None:
            return None
        draw = self._nodes.get(node)
        if draw is None:
            draw = self._nodes[node] = stream(self._settings.seed, "nodes", node)
        return now + exponential_ms(draw, mean)
