"""Counts the pods of a gang, and derives its state from the counts."""

from collections.abc import Sequence

from reference.cluster import (
    GangState,
    Reason,
    ReasonCode,
)
from reference.manifests.assembly.gangs import Part, pod_count
from reference.manifests.core.pods import Pod, PodState


class Census:
    """The pods of one gang by state. `ClusterBuilder.add` describes the arguments."""

    def __init__(self, parts: Sequence[Part], pods: Sequence[Pod], minimum: int, counts_succeeded: bool) -> None:
        self.pods, self.minimum = pods, minimum
        self.bound = [pod for pod in pods if pod.is_bound]
        self.unbound = [pod for pod in pods if pod.is_waiting]
        self.placed = {part.name: pod_count([p for p in part.pods if not p.is_waiting]) for part in parts}
        self.size = sum(part.size for part in parts)
        self.unplaced = sum(max(part.size - self.placed[part.name], 0) for part in parts)
        self.succeeded = self._succeeded(counts_succeeded)

    def _succeeded(self, counts_succeeded: bool) -> int:
        bound, unbound = self.bound, self.unbound
        has_inactive = len(bound) + len(unbound) < len(self.pods)
        count = pod_count(pod for pod in self.pods if pod.state is PodState.SUCCEEDED) if has_inactive else 0
        if bound and bound[0].workload and not unbound:
            # A scheduler counts only existing pods, but it has none of this gang left to place.
            return max(count, bound[0].workload.succeeded)
        if unbound and not counts_succeeded and (not bound or len(bound) + pod_count(unbound) < self.minimum):
            return 0
        return count

    @property
    def has_ended(self) -> bool:
        """Whether it has pods, none of them is active, and no more are expected."""
        return bool(self.pods) and not (self.bound or self.unbound) and (not self.unplaced or self.pods[0].is_template)

    @property
    def is_losing_pods(self) -> bool:
        """Whether terminating pods take it below its minimum. Spark goes on with fewer executors."""
        staying = [pod for pod in self.bound if not pod.is_terminating]
        if not 0 < len(staying) < min(len(self.bound), self.minimum - self.succeeded):
            return False
        return "spark-role" not in staying[0].labels and not (staying[0].workload and staying[0].workload.finished)

    def state(self, hold: Reason | None) -> tuple[GangState, Reason | None]:
        """Return the state of a gang that has not finished, and its hold."""
        if self.bound and not self.unbound and not self.unplaced and len(self.bound) + self.succeeded >= self.minimum:
            return GangState.RUNNING, hold
        needed = max(self.minimum, 1)
        if self.size < needed or (hold is not None and hold.code is ReasonCode.SHORT_OF_PODS):
            hold = hold or next((pod.hold for pod in self.pods if pod.hold), None)
            return GangState.SHORT_OF_PODS, hold or _too_few(self.pods, self.size, needed)
        if not self.unplaced:
            return GangState.RUNNING, hold
        return GangState.PARTLY_PLACED if self.bound else GangState.WAITING, hold


def short_of_pods(present: int, needed: int, what: str = "pods") -> Reason:
    """Return the reason for a gang that has fewer pods than its minimum."""
    text = f"only {present} of the {needed} required {what} exist"
    return Reason(text, ReasonCode.SHORT_OF_PODS, needed=needed, available=present)


def _too_few(pods: Sequence[Pod], present: int, needed: int) -> Reason:
    """Return why a gang is short of pods, and whether its controller will ever create enough."""
    workload = pods[0].workload if pods else None
    if workload is None or any(pod.workload is not workload for pod in pods):
        return short_of_pods(present, needed)
    # Spark and Ray add pods on demand. Succeeded pods of a Job count beside the next ones.
    may_grow = workload.gang is None and workload.source.group in ("sparkoperator.k8s.io", "ray.io")
    ended = pod_count(pod for pod in pods if pod.state is PodState.SUCCEEDED) if workload.gang is None else 0
    if may_grow or (most := sum(each.count for each in workload.pod_sets)) + ended >= needed:
        return short_of_pods(present, needed)
    text = f"it needs {needed} pods, but its {workload.source.kind} creates only {most}"
    return Reason(text, ReasonCode.SHORT_OF_PODS, needed=needed, available=present, limit=most)
